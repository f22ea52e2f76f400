/** A client's repeats on a full link, as plain functions that throw: retry.test.ts runs them, and so do the mutants. */
import assert from "node:assert/strict";
import { addRequest, createPending, dropRequest, type Pending } from "../../client/core/pending.ts";
import { createRetry, dueRequests, needsCopies, type Retry, startSilence } from "../../client/core/retry.ts";
import type { RequestId } from "../../wire/types.ts";

const first = 1 as RequestId;
const second = 2 as RequestId;

/** A client that has sent one command of this size at time 0. */
function waitingFor(bytes: number): { pending: Pending; retry: Retry } {
  const pending = createPending({ requestsMax: 10, bytesMax: 1e6 });
  const retry = createRetry({ minMs: 2000, maxMs: 2000, lateMs: 250, chunkRequestsMax: 10, chunkBytesMax: 1e6 });
  startSilence(retry, 0);
  addRequest(pending, first, new Uint8Array(bytes), 0);
  return { pending, retry };
}

export const repeatCases: Readonly<Record<string, () => void>> = {
  "only the first repeat of a large command leaves out the validators that have it": () => {
    for (const [bytes, copies] of [
      [4096, [true, true]],
      [4097, [false, true]],
    ] as const) {
      const { pending, retry } = waitingFor(bytes);
      const due = [2000, 4000].flatMap((now) =>
        dueRequests(retry, pending, now).requests.map((request) => needsCopies(pending, request)),
      );
      assert.deepEqual(due, copies);
    }
  },
  "a silence begins no earlier than the first send of the oldest open request": () => {
    const { pending, retry } = waitingFor(100);
    addRequest(pending, second, new Uint8Array(100), 1500);
    // As after the answer to a late request, which ends no silence.
    dropRequest(pending, first);
    assert.deepEqual(dueRequests(retry, pending, 3499).requests, []);
    assert.deepEqual(dueRequests(retry, pending, 3500).requests, [second]);
  },
};
