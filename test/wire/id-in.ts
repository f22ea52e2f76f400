import * as proto from "../../wire/gen/juno.ts";
import type { Digest } from "../../wire/types.ts";

/** The id of the cluster or configuration in a frame that `open` refuses because of it. */
export function idIn(frame: Uint8Array): Digest {
  return proto.Signed.decode(proto.Envelope.decode(frame).signed).cluster as Digest;
}
