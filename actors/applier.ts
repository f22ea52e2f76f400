/**
 * Applier: runs the committed commands on the state machine, in order, each request at most once.
 *
 * In    `apply`, `repeat`, `measured` from consensus; `replay` and `apply` from log; `query`, `timeWanted` from receiver; `later`, `hashState`, `hashed`
 *       from its host; `repeatsSigned` from sender; `drained` from its shell
 * Out   `results` to sender, for many clients together, and `repeatsEnd` after large repeated ones; `queryResponse` to sender and `queried` to receiver for each
 *       query; `charge` to receiver for repeats; `applied` to consensus, if it asks for progress, and `missed` for a checkpoint
 * Owns  the state machine, request windows, results, queries, checkpoints, the right edge of the outcome tree
 * Rule  docs/internals/requests.md, Clients
 */

import type { Measured } from "../consensus/catch-up/manifest-request.ts";
import type { RepeatedCommand } from "../consensus/protocol.ts";
import type { Segment } from "../wire/entries.ts";
import type { LogIndex, Query } from "../wire/types.ts";
import { addOrDropQuery, answerQueries } from "./applier/answer-queries.ts";
import { answerRepeats } from "./applier/answer-repeats.ts";
import type { Config, Io, State } from "./applier/applier-state.ts";
import { applySegment } from "./applier/apply-segment.ts";
import { addOwnHash, alignCheckpoints, createCheckpoints } from "./applier/checkpoints.ts";
import { collectAnswers } from "./applier/collect-answers.ts";
import { createComparisons, disagreementOf, mayAnswer } from "./applier/disagreement.ts";
import { compare, createPace, encode, encodeWait, endTurn } from "./applier/encode-state.ts";
import { expiryDefault } from "./applier/expire-results.ts";
import {
  answerLargeRepeats,
  createLargeRepeats,
  excuseCommands,
  largeRepeatsWait,
  payForStep,
} from "./applier/large-repeats.ts";
import { createQueries, msUntilDue } from "./applier/queries.ts";
import { dropAnswers } from "./applier/results-kept.ts";
import { createResultsMemory } from "./applier/results-memory.ts";
import { createStateHashes, wantHash } from "./applier/state-hash.ts";
import { createTimeSpent, removeSpent, spendOn } from "./applier/time-spent.ts";
import { type Post, tally, unreachable } from "./mailbox.ts";

export type { Config, Io, State, StateMachine } from "./applier/applier-state.ts";

export type Mail =
  /**
   * With `tell`, consensus gets `applied` when this is done, with the time that it took. With `isSlice`, this is one of many pieces
   * that arrive together, and the host lets other work pass between them.
   */
  | { readonly kind: "apply"; readonly segments: readonly Segment[]; readonly tell?: true; readonly isSlice?: true }
  /** From log, at the start of the node: entries applied and answered before the restart. */
  | { readonly kind: "replay"; readonly segments: readonly Segment[] }
  | { readonly kind: "repeat"; readonly requests: readonly RepeatedCommand[] }
  /** From sender: its answer to `repeatsEnd`. */
  | { readonly kind: "repeatsSigned" }
  /** From receiver; the signature is valid. */
  | { readonly kind: "query"; readonly query: Query }
  /** From receiver: it holds commands until the agreed time is fresh. */
  | { readonly kind: "timeWanted" }
  /** The answer to `io.later`. */
  | { readonly kind: "later" }
  /** Requests the hash of the state at index `at`, or at a later one if that has passed. */
  | { readonly kind: "hashState"; readonly at: LogIndex }
  /** The hashes of a checkpoint whose state was written before. */
  | { readonly kind: "hashed"; readonly index: number; readonly hash: Uint8Array; readonly plainHash: Uint8Array }
  /** From consensus: its answer to `missed`. */
  | Measured
  /** No more mail waits: answers are sent now. */
  | { readonly kind: "drained" };

export function start({ restored, checkpointEvery, expiry = expiryDefault }: Config, io: Io): State {
  const appliedIndex = restored?.index ?? (0 as LogIndex);
  const checkpoints = createCheckpoints(checkpointEvery, restored, io.machine.boundsStorage?.());
  const clients = new Map(restored?.clients);
  return {
    io,
    counters: {},
    clients,
    owed: new Map(),
    queries: createQueries(),
    checkpoints,
    hashes: createStateHashes(),
    pace: createPace(),
    reports: new Map(),
    certified: new Map(),
    tree: restored?.tree,
    comparisons: createComparisons(),
    lastToReport: appliedIndex,
    isTimeWanted: false,
    expiry,
    results: restored?.results ?? createResultsMemory(io.spill),
    spent: createTimeSpent(),
    answered: [],
    repeatCounts: new Map(),
    repeats: createLargeRepeats(),
    appliedIndex,
  };
}

export function receive(state: State, mail: Mail): readonly Post[] {
  switch (mail.kind) {
    case "apply": {
      const startedAt = state.io.now();
      for (const segment of mail.segments) applySegment(state, segment);
      state.pace.appliedAt = state.io.now();
      state.pace.turnMs += state.pace.appliedAt - startedAt;
      excuseCommands(state.repeats, state.pace.appliedAt - startedAt);
      spendOn(state.spent, undefined, state.pace.appliedAt);
      compare(state);
      // After a large batch, answers leave at once instead of when no more mail waits.
      return mail.tell ? [applied(state), ...answer(state)] : [];
    }
    case "replay":
      for (const segment of mail.segments) applySegment(state, segment);
      compare(state);
      state.spent = createTimeSpent();
      for (const results of state.owed.values()) dropAnswers(results);
      state.owed = new Map();
      return [];
    case "repeat":
      return answerRepeats(state, mail.requests);
    case "repeatsSigned":
      payForStep(state.repeats, state.io.now());
      return [];
    case "query":
      tally(state.counters, "queries");
      return addOrDropQuery(state, mail.query);
    case "timeWanted":
      state.isTimeWanted = true;
      return [];
    case "later":
      encode(state);
      compare(state);
      return [];
    case "hashState":
      wantHash(state.hashes, mail.at, state.appliedIndex);
      return [];
    case "hashed":
      addOwnHash(state.checkpoints, mail.index, mail.hash, mail.plainHash);
      compare(state);
      return [];
    case "measured":
      alignCheckpoints(state.checkpoints, mail, state.appliedIndex);
      return [];
    case "drained": {
      endTurn(state.pace);
      const afterResults = answerLargeRepeats(state);
      const posts = [...answer(state), ...afterResults, ...answerQueries(state), ...reportMissed(state)];
      for (const wait of [largeRepeatsWait(state), encodeWait(state), msUntilDue(state.queries, state.io.now())]) {
        if (wait !== undefined) state.io.later(wait);
      }
      return posts;
    }
    default:
      return unreachable(mail);
  }
}

function applied({ appliedIndex: index, spent }: State): Post {
  return { to: "consensus", mail: { kind: "applied", index, spent: removeSpent(spent) } };
}

function reportMissed({ checkpoints, io }: State): Post[] {
  if (checkpoints.unmeasured === undefined) return [];
  const { index, hash } = checkpoints.unmeasured;
  checkpoints.unmeasured = undefined;
  io.missed?.();
  return [{ to: "consensus", mail: { kind: "missed", index, hash } }];
}

function answer(state: State): Post[] {
  if (disagreementOf(state.comparisons) !== undefined)
    for (const [client, results] of state.owed) if (!mayAnswer(state.comparisons, client)) dropAnswers(results);
  const posts = collectAnswers(state.owed, state.io.isSenderNear).map(
    (answers): Post => ({ to: "sender", mail: { kind: "results", ...answers } }),
  );
  // Not `clear`: a cleared map would grow again in old memory, which only full collections free.
  if (state.owed.size > 0) state.owed = new Map();
  return posts;
}

/** Summary for `juno status`. It is read twice a second, so its cost must not depend on the size of the state. */
export function describe({ appliedIndex, checkpoints, comparisons, results, io }: State): object {
  const { sameAt: checkpointIndex, own } = checkpoints;
  const agreed = own.find(({ index }) => index === checkpointIndex);
  const checkpointHash = agreed === undefined ? "" : Buffer.from(agreed.hash, "latin1").toString("hex");
  const storage = {
    keptResultsBytes: results.bytes + results.end,
    checkpointBytes: checkpoints.shared.size,
    nextCheckpointIndex: checkpoints.next,
  };
  const disagreement = disagreementOf(comparisons);
  return {
    appliedIndex,
    checkpointIndex,
    checkpointHash,
    storage,
    ...(disagreement && { disagreement }),
    quotas: io.machine.fullestClients?.() ?? [],
  };
}
