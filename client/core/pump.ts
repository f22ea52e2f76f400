/**
 * Signs and sends the commands of jobs as fast as the window of requests allows, and ends each command at its agreement.
 *
 * Each turn sends a few hundred commands, so that answers are read in between. A command that can no longer take effect, because
 * another process has used its number or a much higher one, is signed again under a new number.
 */

import { maySignAgain } from "../../wire/claim.ts";
import { batchBytesMax } from "../../wire/limits.ts";
import type { NodeId, RequestId } from "../../wire/types.ts";
import { type Command, type Job, readPayload, type SignedCommand } from "./command.ts";
import { addDraft, type Draft, isSignerBusy, releaseSigned, type Signers } from "./drafts.ts";
import type { Identity } from "./identity.ts";
import type { Agreement } from "./matching.ts";
import { type Numbering, renewNumbers, renewNumbersAfterRest } from "./numbering.ts";
import { addEarlierRequest, addRequest, dropRequest, numberFor, type Pending, roomFor } from "./pending.ts";
import { chosenNode, type Preference } from "./preference.ts";
import type { Emit } from "./protocol.ts";
import { type Retry, startSilence } from "./retry.ts";
import { batchCommandsMax, type Chunk, sendFirst, sendSigned } from "./send-in-order.ts";

/** The parts of a client that has its key. */
export type Signing = {
  readonly identity: Identity;
  readonly numbering: Numbering;
  readonly signers: Signers | undefined;
};

type PumpParts = {
  readonly pending: Pending;
  readonly retry: Retry;
  readonly preference: Preference;
  /** Undefined if the client only carries commands that others have signed. */
  readonly signing: Signing | undefined;
  readonly emit: Emit;
};

export type Pump = PumpParts & {
  /** Jobs with unsigned commands, in the order in which they were given. */
  readonly queue: Set<Job>;
  /** The commands of `pending`, by number. */
  readonly numbered: Map<RequestId, Command>;
  /** Carried commands that wait because a command under way has the same number. */
  blocked: Command[];
  /** Numbered commands that wait for signatures, in the order of their numbers. */
  drafts: Draft[];
  /** Signed commands that have not left yet, in the order of their numbers. */
  readonly chunks: Chunk[];
  /** The present connection to each node has carried all commands under way up to this number. */
  readonly sentUpTo: Map<NodeId, number>;
  newestSent: number;
  /** The next turn is scheduled. */
  isWoken: boolean;
};

/** Single commands signed in one turn: some 6 ms. */
const singlesPerTurn = 256;
/** Upper bound of what the envelope adds to a payload. */
const envelopeBytes = 256;

export function createPump(parts: PumpParts): Pump {
  return {
    ...parts,
    queue: new Set(),
    numbered: new Map(),
    blocked: [],
    drafts: [],
    chunks: [],
    sentUpTo: new Map(),
    newestSent: 0,
    isWoken: false,
  };
}

export function startJob(pump: Pump, job: Job): void {
  try {
    readPayload(job);
  } catch (error) {
    cancelJob(pump, job, error);
    return;
  }
  if (job.unsigned.length > 0) pump.queue.add(job);
  finishIfComplete(pump, job);
  // A command alone leaves in this turn of the event loop, with others that the caller sends at the same time.
  wakePump(pump, pump.numbered.size === 0);
}

/** Sends commands that were signed before. Each takes effect at most once, since its bytes are the same. */
export function carryCommands(pump: Pump, job: Job, commands: readonly SignedCommand[], now: number): void {
  for (const { position, request, envelope } of commands.toSorted((a, b) => a.request - b.request)) {
    const command: Command = { job, position, lost: 0, state: { kind: "signed", request, envelope } };
    job.open.add(command);
    if (!carry(pump, command, now)) pump.blocked.push(command);
  }
  finishIfComplete(pump, job);
}

/** To all validators: if the command has taken effect, only those that get it again answer. False if its number is under way. */
function carry(pump: Pump, command: Command, now: number): boolean {
  const { pending, retry, numbered, preference } = pump;
  const { state } = command;
  if (state.kind === "unsigned" || numbered.has(state.request)) return false;
  if (pending.requests.size === 0) startSilence(retry, now);
  addEarlierRequest(pending, state.request, state.envelope, now);
  numbered.set(state.request, command);
  sendFirst(pump, [{ ...state, position: command.position }], preference.connected, false);
  return true;
}

/** To be called when commands have ended, or there may be a new connection. */
export function resumePump(pump: Pump, now: number): void {
  carryBlocked(pump, now);
  wakePump(pump, false);
}

function carryBlocked(pump: Pump, now: number): void {
  if (pump.blocked.length > 0) pump.blocked = pump.blocked.filter((command) => !carry(pump, command, now));
}

function wakePump(pump: Pump, isUrgent: boolean, hasWork: boolean = pump.queue.size > 0): void {
  if (pump.isWoken || !hasWork) return;
  pump.isWoken = true;
  pump.emit({ kind: "wake", isUrgent });
}

export function takeTurn(pump: Pump, now: number): void {
  const { preference, signing, queue } = pump;
  pump.isWoken = false;
  // These may have waited for a job that was cancelled.
  carryBlocked(pump, now);
  releaseSigned(pump);
  sendSigned(pump);
  // A connection, or the answers about used numbers, wake the pump again.
  if (chosenNode(preference) === undefined || signing === undefined) return;
  renewNumbersAfterRest(signing.numbering, now);
  if (!signing.numbering.isReady) return;
  let commands = 0;
  // Many jobs have a single command. Together they cost one write, and making records durable only once.
  for (const job of queue) {
    if (commands >= singlesPerTurn || !hasRoom(pump, job) || isSignerBusy(pump)) break;
    try {
      const drafted = draftChunk(pump, signing, job, now);
      addDraft(pump, signing, job, drafted);
      commands += drafted.length;
      if (job.unsigned.length > 0 && !job.isStream) break;
      queue.delete(job);
      if (job.unsigned.length > 0) queue.add(job);
    } catch (error) {
      // The caller's iterator has failed, or has returned a payload that is too long.
      cancelJob(pump, job, error);
    }
  }
  sendSigned(pump);
  if (commands > 0) wakePump(pump, false);
}

/** The bytes that a job's next command may take. */
function reserveOf({ unsigned: [next] }: Job): number {
  return (next?.state.kind === "unsigned" ? next.state.payload.length : 0) + envelopeBytes;
}

/** A batch waits until there is room for a full one: many small batches would cost more than they gain. */
function hasRoom({ pending }: Pump, job: Job): boolean {
  const bytes = reserveOf(job);
  const full = job.batched
    ? Math.min(batchCommandsMax, Math.floor(batchBytesMax / bytes), pending.limits.requestsMax)
    : 1;
  return pending.requests.size === 0 || roomFor(pending, bytes) >= Math.max(1, full);
}

/** Gives the job's next commands their numbers, and counts them as under way. */
function draftChunk(pump: Pump, { identity, numbering }: Signing, job: Job, now: number): SignedCommand[] {
  const { pending, retry, numbered } = pump;
  // Recording commands takes as long again as signing them, and the caller has other work too.
  const countMax = job.batched && !job.isRecorded ? batchCommandsMax : singlesPerTurn;
  const drafted: SignedCommand[] = [];
  let bytes = 0;
  for (let command = job.unsigned[0]; command?.state.kind === "unsigned"; command = job.unsigned[0]) {
    const reserve = reserveOf(job);
    const isFull = drafted.length === countMax || roomFor(pending, reserve) < 1 || bytes + reserve > batchBytesMax;
    if (drafted.length > 0 && isFull) break;
    job.unsigned.shift();
    if (job.unsigned.length === 0) readPayload(job);
    if (pending.requests.size === 0) startSilence(retry, now);
    const request = numberFor(pending, numbering.used.command, numbering.clockMicros());
    const envelope = identity.draft(request, command.state.payload);
    addRequest(pending, request, envelope, now, job.isShort, true);
    numbered.set(request, command);
    command.state = { kind: "drafted", request, envelope };
    drafted.push({ position: command.position, request, envelope });
    bytes += envelope.length;
  }
  return drafted;
}

/** Ends the command of an agreement, or lets it wait for a new number. */
export function settleRequest(pump: Pump, agreement: Agreement, now: number): void {
  const { numbered, signing, queue, emit } = pump;
  const command = numbered.get(agreement.request);
  if (command === undefined || command.state.kind === "unsigned") return;
  numbered.delete(agreement.request);
  const { job, position } = command;
  if (signing === undefined || !maySignAgain(agreement.refusal, command.lost)) {
    job.open.delete(command);
    emit({ kind: "ended", job, position, agreement });
    finishIfComplete(pump, job);
    return;
  }
  // Commands that are refused together get their new numbers together.
  if (signing.numbering.isReady) renewNumbers(signing.numbering, now);
  command.lost++;
  command.state = { kind: "unsigned", payload: signing.identity.read(command.state.envelope).payload };
  job.unsigned.splice(job.unsigned.findLastIndex((other) => other.position < position) + 1, 0, command);
  queue.add(job);
}

function finishIfComplete({ emit }: Pump, job: Job): void {
  if (job.open.size === 0) emit({ kind: "finished", job, isComplete: true, requests: [], sent: [] });
}

/**
 * Stops signing and repeating a job's commands. Commands that waited for them leave only in the next turn, since the same signal may be
 * about to cancel those too.
 */
export function cancelJob(pump: Pump, job: Job, error?: unknown): void {
  const { numbered, pending, queue, emit } = pump;
  const requests: RequestId[] = [];
  const sent: SignedCommand[] = [];
  for (const command of job.open) {
    if (command.state.kind === "unsigned") continue;
    const { kind, request, envelope } = command.state;
    const isBlocked = numbered.get(request) !== command;
    if (kind !== "drafted") requests.push(request);
    // A blocked command was signed earlier, and may have been sent then.
    if (kind === "sent" || isBlocked) sent.push({ position: command.position, request, envelope });
    if (isBlocked) continue;
    numbered.delete(request);
    dropRequest(pending, request);
  }
  job.open.clear();
  queue.delete(job);
  pump.blocked = pump.blocked.filter((command) => command.job !== job);
  pump.drafts = pump.drafts.filter((draft) => draft.job !== job);
  emit({ kind: "finished", job, isComplete: false, requests, sent, error });
  wakePump(pump, false, queue.size + pump.drafts.length + pump.blocked.length > 0);
}
