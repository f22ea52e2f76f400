/**
 * Answers nodes that catch up, with committed entries from the ledger or with the log up to this node's lock.
 * Source: docs/internals/catching-up.md.
 */
import type { Certificate, LogIndex, SyncRequest } from "../../wire/types.ts";
import { answerBytesMax, chargeAnswer, holdQuestion, mayAnswer, removeDueQuestions } from "../answers.ts";
import { answerOf, wireBounds } from "../bounds.ts";
import { holds } from "../log.ts";
import { beginPassing } from "../passing.ts";
import type { Effect } from "../protocol.ts";
import { commitIndexOf, comparePoints, endOfSegments, type State } from "../state.ts";
import { hashIn, partsBetween, slice } from "../tail.ts";

export function onSyncRequest(state: State, request: SyncRequest): Effect[] {
  const { node, fromIndex, want } = request;
  if (!mayAnswer(state, node)) {
    holdQuestion(state, request);
    return [];
  }
  if (fromIndex <= commitIndexOf(state)) {
    // A follower that is only a little behind may hear no quorum, although the others commit without it.
    if (fromIndex > state.tail.recent.from)
      beginPassing(state, node, (fromIndex - 1) as LogIndex, commitIndexOf(state));
    chargeAnswer(state, node, commitIndexOf(state) - fromIndex + 1);
    return [{ kind: "serve", to: node, fromIndex, bytesMax: answerBytesMax(state) }];
  }
  const { lock } = state;
  if (want === undefined || lock === undefined || comparePoints(want, lock) !== 0) return [];
  return serveLock(state, request, lock);
}

/** Answers held questions once their time has come. */
export function answerHeld(state: State): Effect[] {
  return removeDueQuestions(state).flatMap((question) => onSyncRequest(state, question));
}

/** Sends the entries up to the lock, whether they are in the log or displaced. */
function serveLock(state: State, { node, fromIndex }: SyncRequest, lock: Certificate): Effect[] {
  const { tail, displaced, config } = state;
  const first = (tail.base + 1) as LogIndex;
  const inLog = holds(state, lock);
  if (lock.index < first || (!inLog && endOfSegments(displaced) !== lock.index)) return [];
  const upTo = inLog ? lock.index : (((displaced[0]?.first ?? first) - 1) as LogIndex);
  const chain = [...slice(tail, first, upTo), ...(inLog ? [] : displaced)];
  const prevIndex = (fromIndex - 1) as LogIndex;
  const prevHash = prevIndex === tail.base ? tail.baseHash : hashIn(chain, prevIndex);
  if (prevHash === undefined) return [];
  chargeAnswer(state, node, lock.index - fromIndex + 1);
  const segments = answerOf(partsBetween(chain, fromIndex, lock.index), config.bounds ?? wireBounds);
  const end = { $case: "replication", value: lock } as const;
  return [{ kind: "send", message: { kind: "sync", to: [node], prevIndex, prevHash, segments, end } }];
}
