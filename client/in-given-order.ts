/** Hands commands to the client in the order in which they were given, although a call may first have to wait for its module. */
import { unlessAborted } from "../pools/unless-aborted.ts";
import { StillPending } from "./job.ts";

/** Calls `send` once `encoded` is ready and all earlier commands were sent or have failed. */
export type InTurn = <Payload, Sent>(
  encoded: Payload | Promise<Payload>,
  signal: AbortSignal | undefined,
  send: (payload: Payload) => Promise<Sent>,
) => Promise<Sent>;

export function inGivenOrder(): InTurn {
  /** Resolves when the newest waiting command has had its turn. */
  let last: Promise<unknown> | undefined;
  return async (encoded, signal, send) => {
    const before = last;
    if (before === undefined && !(encoded instanceof Promise)) return send(encoded);
    const { promise, resolve } = Promise.withResolvers<unknown>();
    last = promise;
    try {
      const [payload] = await unlessAborted(Promise.all([encoded, before]), signal, nothingSent);
      if (last === promise) last = undefined;
      return send(payload);
    } finally {
      // After an error, later commands still have to wait for the earlier ones.
      resolve(before);
    }
  };
}

function nothingSent(reason: unknown): StillPending {
  return new StillPending([], reason);
}
