/** Frames of the largest size that hold nothing but empty items. */
import { encodeEnvelope } from "../../wire/envelope.ts";
import { certificateBytesMax, frameBytesMax } from "../../wire/limits.ts";
import { cluster } from "./cluster.ts";
import { block, bytesOf, type Field, scalar, tag, text } from "./raw-message.ts";

// Decoded first, each would be two million objects before anybody counted them.
const flood = (item: Field): Field => {
  const length = frameBytesMax - 2000;
  const bytes = new Array<number>(length - (length % item.length));
  for (let at = 0; at < bytes.length; at++) bytes[at] = item[at % item.length] ?? 0;
  return bytes;
};
const nothing = (number: number): Field => [...tag(number, 2), 0];
const floods: readonly [string, number, string, Field][] = [
  ["entries of an AE", 20, "juno/ae", scalar(1, 5).concat(scalar(2, 2), flood(nothing(5)))],
  ["entries of an answer to SYNC", 28, "juno/sync!", flood(nothing(4))],
  ["commands of a relay", 14, "juno/relay", scalar(1, 2).concat(flood(nothing(2)))],
  ["commands of a batch", 11, "juno/cmdb", flood(nothing(2))],
  ["results", 13, "juno/cmdr", flood(nothing(3))],
  ["endorsements", 25, "juno/rv", block(4, flood(nothing(2)))],
  ["endorsements of the largest certificate", 25, "juno/rv", block(4, flood(nothing(2)).slice(0, certificateBytesMax))],
];

export const floodFrames: readonly (readonly [what: string, frame: Uint8Array])[] = floods.map(
  ([what, number, domain, content]) => {
    const signed = bytesOf(text(1, domain), block(2, cluster), scalar(3, 2), block(number, content));
    return [what, encodeEnvelope(signed, new Uint8Array(64))];
  },
);
