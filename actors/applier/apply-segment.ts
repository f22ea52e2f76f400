/** Runs committed entries on the state machine, each request at most once, and queues the answers. */
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import { createRequestWindow, mark, standingOf, tookNoEffect } from "../../consensus/request-window.ts";
import { tagAt } from "../../wire/answer-trailer.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { digestAt, type Entries, lastOf, payloadAt, type Segment } from "../../wire/entries.ts";
import type { ClientId, Digest, LogIndex, RequestId } from "../../wire/types.ts";
import { tally } from "../mailbox.ts";
import { answerDue } from "./answer-queries.ts";
import type { State } from "./applier-state.ts";
import { addGas, addReported, isCheckpointDue } from "./checkpoint-schedule.ts";
import { type Checkpoint, followAgreed, keepPace } from "./checkpoints.ts";
import { addStateReport, compareRoot, forgetReports } from "./disagreement.ts";
import { startCheckpoint, startHash } from "./encode-state.ts";
import { expireResults } from "./expire-results.ts";
import { addLeaf, beginLeaves, createRecentTree, endLeaves } from "./recent-tree.ts";
import { keepCertificate, keepReport } from "./reported-states.ts";
import { addResult, createResultsKept, dropResults, queueRefusal, queueResultAgain } from "./results-kept.ts";
import type { Client } from "./snapshot.ts";
import { spendOn } from "./time-spent.ts";

/** A larger result is sent again only if a client asks: a peer or leader could flood the client with it. */
export const unaskedBytesMax = 1024;

const noOutcome = new Uint8Array();

/** Runs the next entries of the log. */
export function applySegment(state: State, segment: Segment): void {
  const { first, entries, hashes } = segment;
  if (first !== state.appliedIndex + 1) throw new Error(`entry ${first} does not follow on ${state.appliedIndex}`);
  const verified = state.io.verifiedIn?.(entries);
  if (state.tree !== undefined) beginLeaves(state.tree, entries.count, state.io.startHasher);
  for (const last = lastOf(segment); state.appliedIndex < last;) {
    applyUpTo(state, segment, nextStop(state, last), verified);
    const index = state.appliedIndex;
    if (index % state.expiry.entries === 0 && state.io.machine.boundsStorage?.())
      expireResults(state.clients, index, state.expiry);
    if (index === state.queries.next) answerDue(state, index);
    keepPace(state.checkpoints, index);
    if (isCheckpointDue(state.checkpoints, index)) startCheckpoint(state, index, digestAt(hashes, index - first));
    const agreed = newlyAgreed(state);
    if (agreed) followAgreed(state.checkpoints, agreed, index, state.io.machine.boundsStorage?.() ?? false);
    if (index === state.hashes.next) startHash(state);
  }
  if (state.tree !== undefined) endLeaves(state.tree);
}

function newlyAgreed({ io, checkpoints }: State): Checkpoint | undefined {
  const agreed = io.machine.agreed();
  return agreed !== undefined && agreed.index > checkpoints.agreedAt ? agreed : undefined;
}

/** The next index after which there may be other work. That work is rare, and in the loop over entries it would make V8 compile the loop again. */
function nextStop(
  { appliedIndex, queries, checkpoints, hashes, expiry: { entries } }: State,
  last: LogIndex,
): LogIndex {
  const expiry = appliedIndex + entries - (appliedIndex % entries);
  const piece = Math.max(Math.ceil(checkpoints.underWay?.due ?? last), appliedIndex + 1);
  let stop = Math.min(last, expiry, piece);
  for (const next of [queries.next, checkpoints.next, hashes.next]) if (next > appliedIndex && next < stop) stop = next;
  return stop as LogIndex;
}

/** The most gas between two looks at the checkpoint in progress: that of one expensive command. */
const gasPerStop = 10_000_000;

/** Stops earlier after an entry whose gas may make a checkpoint, or a piece of one, due, and after an agreement on one. */
function applyUpTo(
  state: State,
  { first, entries }: Segment,
  last: LogIndex,
  verified?: readonly (string | undefined)[],
): void {
  const { checkpoints } = state;
  const gasMax = Math.min(checkpoints.gasDue, checkpoints.gas + gasPerStop);
  let applied = 0;
  // Neighbouring entries are mostly of one client.
  let lastId: ClientId | undefined;
  let client: Client | undefined;
  let hashesOutcomes = state.io.machine.rootQuorum?.() !== undefined;
  for (let row = state.appliedIndex + 1 - first; row <= last - first; row++) {
    const index = (first + row) as LogIndex;
    const request = (entries.requests[row] ?? 0) as RequestId;
    const id = (entries.clients[row] ?? 0) as ClientId;
    if (client === undefined || id !== lastId) client = clientOf(state, id);
    lastId = id;
    if (id !== state.spent.client) spendOn(state.spent, id, state.io.now());
    const standing = standingOf(client.window, request);
    let outcome: Uint8Array = noOutcome;
    // Its answer is that of a repeat; the change itself must not be lost.
    if (standing !== "fresh" && state.io.machine.isChange?.(id))
      outcome = state.io.machine.apply(payloadAt(entries, row), id, index);
    switch (standing) {
      case "fresh": {
        mark(client.window, request);
        outcome = state.io.machine.apply(payloadAt(entries, row), id, index, verified?.[row]);
        addResult(client.results, request, tagAt(entries.leaves, row * 32), index, outcome);
        addGas(checkpoints, index, state.io.machine.lastGas?.() ?? 0);
        applied++;
        if (id >= validatorClientsFrom) readReport(state, entries, row, outcome);
        break;
      }
      case "repeat":
        tally(state.counters, "repeats");
        queueResultAgain(client.results, request, digestAt(entries.leaves, row), unaskedBytesMax);
        break;
      case "stale":
        tally(state.counters, "stale");
        refuseStale(client, request, digestAt(entries.leaves, row));
        break;
    }
    if (state.io.machine.isChange?.(id)) {
      renumber(state);
      client = undefined;
      forgetReports(state);
      hashesOutcomes = state.io.machine.rootQuorum?.() !== undefined;
    }
    if (hashesOutcomes) {
      state.tree ??= createRecentTree(index);
      addLeaf(state.tree, entries.leaves, row, outcome);
    }
    if (id < validatorClientsFrom) state.lastToReport = index;
    state.appliedIndex = index;
    if (checkpoints.gas >= gasMax || (id >= validatorClientsFrom && newlyAgreed(state))) break;
  }
  if (applied > 0) tally(state.counters, "applied", applied);
}

/** For the validator's command that follows the applied entries. */
function readReport(state: State, entries: Entries, row: number, outcome: Uint8Array): void {
  const { decode, isAccepted } = state.io.machine.reportCodec;
  const command = decode(payloadAt(entries, row));
  if (command?.kind === "state") {
    keepReport(state.reports, command, entries, row);
    const agreed = state.io.machine.agreed();
    if (agreed && state.io.holdsCheckpoint(agreed.index)) keepCertificate(state.certified, state.reports, agreed);
    addReported(state.checkpoints, command.index);
    addStateReport(state, (entries.clients[row] ?? 0) as ClientId, command);
  }
  if (command?.kind !== "clock" || !isAccepted(outcome)) return;
  // A clock without an index asks all validators to report.
  if (command.applied === undefined) {
    state.lastToReport = state.appliedIndex + 1;
    state.lastAsked = state.lastToReport;
  } else compareRoot(state, (entries.clients[row] ?? 0) as ClientId, command);
}

/** Forgets the numbers and results of the clients whose stolen keys a change has replaced. */
function renumber(state: State): void {
  for (const id of state.io.machine.renumbered?.() ?? []) {
    state.queries.highestOf.delete(id);
    const before = state.clients.get(id);
    if (before === undefined) continue;
    dropResults(before.results);
    state.clients.delete(id);
    // The change's own answer may be among them.
    clientOf(state, id).results.answers = before.results.answers;
  }
}

/**
 * A request that consensus saw as a repeat has taken effect here or is stale. In read-only mode, it sends all requests.
 * Returns the size of a result that is left out because of `bytesMax`, or 0.
 */
export function repeatAnswer(state: State, { client: id, request, leaf }: RepeatedCommand, bytesMax?: number): number {
  const client = clientOf(state, id);
  const standing = standingOf(client.window, request);
  if (standing === "repeat") return queueResultAgain(client.results, request, leaf, bytesMax);
  if (standing === "stale") refuseStale(client, request, leaf);
  const reason = state.io.machine.readOnly?.() ?? "";
  if (standing === "fresh" && reason !== "") queueRefusal(client.results, request, leaf, "readOnly", reason);
  return 0;
}

/**
 * The refusal says whether the client may sign the command again under a new number, or whether it may have taken
 * effect long ago.
 */
function refuseStale({ window, results }: Client, request: RequestId, leaf: Digest): void {
  queueRefusal(results, request, leaf, tookNoEffect(window, request) ? "void" : "old");
}

/** Returns the client's state, and marks the client for answers. */
function clientOf(state: State, id: ClientId): Client {
  let client = state.clients.get(id);
  if (client === undefined) {
    client = { window: createRequestWindow(), results: createResultsKept(state.results) };
    state.clients.set(id, client);
  }
  state.owed.set(id, client.results);
  return client;
}
