/** Requests for the hash of the state: requests at the same time share one computation. */
import { createHash } from "node:crypto";
import type { Sink } from "../../actors/applier/checkpoints.ts";
import type { LogIndex } from "../../wire/types.ts";

type StateHash = { readonly index: LogIndex; readonly hash: string };

export type HashRequests = {
  /** Resolves with the hash at index `at`, or at a later index if the applier has passed it. */
  readonly ask: (at: LogIndex, applied: LogIndex) => Promise<StateHash>;
  /** Hashes the state at a log index. */
  readonly begin: (index: LogIndex) => Sink;
  /** Answers the requests up to this index with an empty hash. */
  readonly fail: (index: LogIndex) => void;
};

/** `want` tells the applier which hash is needed. */
export function createHashRequests(want: (at: LogIndex) => void): HashRequests {
  let last: StateHash | undefined;
  let waiting: readonly { readonly at: LogIndex; readonly resolve: (hash: StateHash) => void }[] = [];
  const answer = (found: StateHash): void => {
    last = found;
    for (const { at, resolve } of waiting) if (at <= found.index) resolve(found);
    waiting = waiting.filter(({ at }) => at > found.index);
  };
  return {
    fail: (index) => answer({ index, hash: "" }),
    ask: (at, applied) => {
      if (last !== undefined && last.index === applied && at <= applied) return Promise.resolve(last);
      const asked = new Promise<StateHash>((resolve) => {
        waiting = [...waiting, { at, resolve }];
      });
      want(at);
      return asked;
    },
    begin: (index) => {
      const hash = createHash("sha256");
      return {
        write: (piece) => void hash.update(piece),
        isBusy: () => false,
        end: () => {
          answer({ index, hash: hash.digest("hex") });
          return undefined;
        },
      };
    },
  };
}
