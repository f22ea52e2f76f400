/**
 * Sends the payloads of jobs as fast as the window of requests allows, and gives each agreement to the job that it belongs to.
 *
 * Each turn of the event loop sends a few hundred commands, so that answers are read in between. A command that can no longer take
 * effect, because another process has used its number or a much higher one, is signed again under a new number.
 */
import { batchBytesMax } from "../../wire/limits.ts";
import { reasonStart } from "../../wire/refusal.ts";
import type { NodeId, RequestId } from "../../wire/types.ts";
import {
  ConflictingChanges,
  type Job,
  nextPayload,
  ReadOnly,
  RequestTaken,
  type SignedCommand,
  StillPending,
  TooOldToTell,
} from "../job.ts";
import type { Identity } from "./identity.ts";
import type { Agreement } from "./matching.ts";
import { clockMicros } from "./next-number.ts";
import { type Numbering, renewNumbers, renewNumbersAfterRest, whenNumbered } from "./numbering.ts";
import { addEarlierRequest, addRequest, dropRequest, numberFor, type Pending, roomFor } from "./pending.ts";
import { chosenNode, type Preference } from "./preference.ts";
import { type Retry, startSilence } from "./retry.ts";

type PumpParts = {
  readonly pending: Pending;
  readonly retry: Retry;
  readonly preference: Preference;
  readonly identity: Identity;
  readonly numbering: Numbering;
  readonly send: (node: NodeId, frame: Uint8Array) => boolean;
};

/** The place of a command in its job, and how often the command was refused. */
type Owner = { readonly job: Job; readonly position: number; readonly refusals: number };

export type Pump = PumpParts & {
  /** Jobs with payloads left; they take turns. */
  readonly queue: Job[];
  /** By request under way. */
  readonly owners: Map<RequestId, Owner>;
  /** Commands to be signed again, under new numbers. */
  refused: { readonly owner: Owner; readonly payload: Uint8Array }[];
  /** Unfinished jobs, each with the function that stops listening to its signal. */
  readonly live: Map<Job, () => void>;
  /** The next turn is scheduled. */
  isWoken: boolean;
  /** Why it accepts no more jobs. */
  stopReason: Error | undefined;
};

/** Commands of one batch; each batch also costs a signature. */
const batchCommandsMax = 1000;
/** Single commands signed in one turn: some 6 ms. */
const singlesPerTurn = 256;
/** Upper bound of what the envelope adds to a payload. */
const envelopeBytes = 256;

/** Signed commands that are sent once the caller's record of them is durable. */
type Held = { readonly job: Job; readonly signed: readonly SignedCommand[]; readonly makeDurable: () => void };

/** Numbers that a command may lose to other processes before its caller gets an error. */
const refusalsMax = 20;

export function createPump(parts: PumpParts): Pump {
  const jobs = { queue: [], owners: new Map(), refused: [], live: new Map() };
  return { ...parts, ...jobs, isWoken: false, stopReason: undefined };
}

/** Starts a job; its signal cancels it. */
export function startJob(pump: Pump, job: Job, signal: AbortSignal | undefined): void {
  if (!addJob(pump, job, signal)) return;
  if (job.next === undefined) {
    finish(pump, job);
    job.onDone();
    return;
  }
  pump.queue.push(job);
  if (pump.owners.size > 0 || pump.isWoken) {
    wakePump(pump);
    return;
  }
  // A command alone leaves in this turn of the event loop, with others that the caller sends at the same time.
  pump.isWoken = true;
  queueMicrotask(() => takeTurn(pump));
}

/**
 * Sends a command again that this client has signed before, such as in a process that was killed, or in read-only mode. It takes effect at
 * most once, since its bytes are the same. `job` has no payloads. If no validator is connected, the first ones get it when they are.
 */
export function passCommand(
  pump: Pump,
  job: Job,
  { request, envelope }: { readonly request: RequestId; readonly envelope: Uint8Array },
  signal: AbortSignal | undefined,
): void {
  const { pending, retry, owners, preference } = pump;
  if (!addJob(pump, job, signal)) return;
  const now = performance.now();
  if (pending.requests.size === 0) startSilence(retry, now);
  addEarlierRequest(pending, request, envelope, now);
  owners.set(request, { job, position: 0, refusals: 0 });
  job.openRequests++;
  const node = chosenNode(preference);
  if (node !== undefined) pump.send(node, envelope);
}

/** Lists a job, so that its signal or `stopPump` cancels it. False if that has happened already. */
function addJob(pump: Pump, job: Job, signal: AbortSignal | undefined): boolean {
  const { stopReason } = pump;
  if (stopReason !== undefined || signal?.aborted === true) {
    job.onFailed(failureOf([], stopReason ?? signal?.reason));
    return false;
  }
  const onAbort = () => cancel(pump, job, signal?.reason);
  signal?.addEventListener("abort", onAbort, { once: true });
  pump.live.set(job, () => signal?.removeEventListener("abort", onAbort));
  return true;
}

/** To be called when there may be room for more requests, or a new connection. */
export function wakePump(pump: Pump): void {
  if (pump.isWoken || pump.stopReason !== undefined || pump.queue.length + pump.refused.length === 0) return;
  pump.isWoken = true;
  setImmediate(takeTurn, pump);
}

/** Cancels all jobs, and accepts no more. */
export function stopPump(pump: Pump, reason: Error): void {
  pump.stopReason ??= reason;
  for (const job of [...pump.live.keys()]) cancel(pump, job, reason);
}

function takeTurn(pump: Pump): void {
  const { preference, numbering, queue } = pump;
  pump.isWoken = false;
  const node = chosenNode(preference);
  // An agreement or a connection wakes the pump again.
  if (node === undefined) return;
  renewNumbersAfterRest(numbering);
  if (!numbering.isReady) {
    whenNumbered(numbering, () => wakePump(pump));
    return;
  }
  if (pump.refused.length > 0) {
    sendRefusedAgain(pump, node);
    wakePump(pump);
    return;
  }
  const held: Held[] = [];
  let isMore = false;
  let commands = 0;
  do {
    const [job] = queue;
    if (job === undefined || !hasRoom(pump, job)) break;
    queue.shift();
    isMore = true;
    try {
      const { signed, makeDurable } = sendChunk(pump, job, node);
      if (makeDurable !== undefined) held.push({ job, signed, makeDurable });
      commands += signed.length;
    } catch (error) {
      // The caller's iterator failed or returned a payload that is too long, or its onSigned threw.
      fail(pump, job, error);
    }
    if (pump.live.has(job) && job.next !== undefined) queue.push(job);
    // Many jobs have a single command. Together they cost one write, and making records durable only once.
  } while (commands < singlesPerTurn);
  sendHeld(pump, held, node);
  if (isMore) wakePump(pump);
}

/** A batch waits until there is room for a full one: many small batches would cost more than they gain. */
function hasRoom({ pending }: Pump, job: Job): boolean {
  const bytes = (job.next?.length ?? 0) + envelopeBytes;
  const full = job.batched
    ? Math.min(batchCommandsMax, Math.floor(batchBytesMax / bytes), pending.limits.requestsMax)
    : 1;
  return pending.requests.size === 0 || roomFor(pending, bytes) >= Math.max(1, full);
}

/** Signs the job's next commands, and sends them unless they have to wait for `makeDurable`. */
function sendChunk(pump: Pump, job: Job, node: NodeId): Omit<Held, "job" | "makeDurable"> & Partial<Held> {
  const { pending } = pump;
  const now = performance.now();
  const signed: SignedCommand[] = [];
  // Recording commands takes as long again as signing them, and the caller has other work too.
  const countMax = job.batched && job.onSigned === undefined ? batchCommandsMax : singlesPerTurn;
  const isSentAlone = !job.batched && job.onSigned === undefined;
  let bytes = 0;
  while (job.next !== undefined && signed.length < countMax) {
    const reserve = job.next.length + envelopeBytes;
    if (roomFor(pending, reserve) < 1 || (signed.length > 0 && bytes + reserve > batchBytesMax)) break;
    const { payload, position } = nextPayload(job);
    const command = sign(pump, { job, position, refusals: 0 }, payload, now);
    job.openRequests++;
    signed.push(command);
    bytes += command.envelope.length;
    // A frame that is not accepted counts as lost: the retry sends it again.
    if (isSentAlone) pump.send(node, command.envelope);
  }
  if (signed.length === 0 || isSentAlone) return { signed };
  const makeDurable = job.onSigned?.(signed);
  if (makeDurable !== undefined) return { signed, makeDurable };
  sendSigned(pump, job, signed, node);
  return { signed };
}

function sendSigned({ identity, send }: Pump, { batched }: Job, signed: readonly SignedCommand[], node: NodeId): void {
  if (batched) send(node, identity.batch(signed.map(({ envelope }) => envelope)));
  else for (const { envelope } of signed) send(node, envelope);
}

/** Gives a command its number, and counts it as under way. */
function sign(pump: Pump, owner: Owner, payload: Uint8Array, now: number): SignedCommand {
  const { pending, retry, numbering, identity, owners } = pump;
  if (pending.requests.size === 0) startSilence(retry, now);
  const request = numberFor(pending, numbering.usedByCommands, clockMicros());
  const envelope = identity.command(request, payload);
  addRequest(pending, request, envelope, now);
  owners.set(request, owner);
  return { position: owner.position, request, envelope };
}

function sendHeld(pump: Pump, held: readonly Held[], node: NodeId): void {
  const failures = new Map<() => void, unknown>();
  for (const makeDurable of new Set(held.map((one) => one.makeDurable))) {
    try {
      makeDurable();
    } catch (error) {
      failures.set(makeDurable, error);
    }
  }
  for (const { job, signed, makeDurable } of held) {
    if (failures.has(makeDurable)) fail(pump, job, failures.get(makeDurable));
    else sendSigned(pump, job, signed, node);
  }
}

function sendRefusedAgain(pump: Pump, node: NodeId): void {
  const now = performance.now();
  const commands: Uint8Array[] = [];
  let bytes = 0;
  while (commands.length < batchCommandsMax) {
    const [next] = pump.refused;
    bytes += (next?.payload.length ?? 0) + envelopeBytes;
    if (next === undefined || (commands.length > 0 && bytes > batchBytesMax)) break;
    pump.refused.shift();
    const { job } = next.owner;
    const command = sign(pump, next.owner, next.payload, now);
    try {
      job.onSigned?.([command])?.();
      commands.push(command.envelope);
    } catch (error) {
      fail(pump, job, error);
    }
  }
  if (commands.length > 0) pump.send(node, pump.identity.batch(commands));
}

/** Gives an agreement to its job as a receipt, or signs the command again where it was refused. */
export function settleRequest(pump: Pump, agreement: Agreement, now: number): void {
  const { owners } = pump;
  const { request, index, outcome, nodes, firstSentAt, refused } = agreement;
  const owner = owners.get(request);
  if (owner === undefined) return;
  const { job, position } = owner;
  owners.delete(request);
  if (refused !== undefined) {
    signAgainOrFail(pump, owner, request, refused, outcome);
    return;
  }
  job.openRequests--;
  job.onReceipt({ request, index, outcome, nodes, latencyMs: now - firstSentAt }, position);
  if (job.openRequests > 0 || job.next !== undefined) return;
  finish(pump, job);
  job.onDone();
}

function signAgainOrFail(
  pump: Pump,
  { job, position, refusals }: Owner,
  request: RequestId,
  { refusal, command }: NonNullable<Agreement["refused"]>,
  outcome: Uint8Array,
): void {
  if (refusal === "void" && refusals < refusalsMax) {
    // Commands refused together get their new numbers together.
    if (pump.refused.length === 0) renewNumbers(pump.numbering);
    const owner = { job, position, refusals: refusals + 1 };
    pump.refused.push({ owner, payload: pump.identity.read(command).payload });
    wakePump(pump);
    return;
  }
  finish(pump, job);
  const open = forget(pump, job);
  if (refusal === "readOnly") {
    const reason = new TextDecoder().decode(outcome.subarray(reasonStart));
    job.onFailed(new ReadOnly([request, ...open], reason));
    wakePump(pump);
    return;
  }
  const reason = refusal === "void" ? new RequestTaken(request) : new TooOldToTell(request);
  if (refusal === "old") open.push(request);
  const isAlone = open.every((one) => one === request);
  job.onFailed(isAlone ? reason : new StillPending(open, reason));
  wakePump(pump);
}

function cancel(pump: Pump, job: Job, reason: unknown): void {
  if (!pump.live.has(job)) return;
  finish(pump, job);
  job.onFailed(failureOf(forget(pump, job), reason));
  wakePump(pump);
}

function failureOf(requests: readonly RequestId[], reason: unknown): Error {
  return reason instanceof ConflictingChanges ? reason : new StillPending(requests, reason);
}

function fail(pump: Pump, job: Job, error: unknown): void {
  finish(pump, job);
  forget(pump, job);
  job.onFailed(error instanceof Error ? error : new Error(String(error)));
}

function finish({ live, queue }: Pump, job: Job): void {
  live.get(job)?.();
  live.delete(job);
  const place = queue.indexOf(job);
  if (place >= 0) queue.splice(place, 1);
}

/** Stops repeating a job's requests; returns those that were under way. */
function forget(pump: Pump, job: Job): RequestId[] {
  const { owners, pending } = pump;
  pump.refused = pump.refused.filter(({ owner }) => owner.job !== job);
  const requests = [...owners].flatMap(([request, owner]) => (owner.job === job ? [request] : []));
  for (const request of requests) {
    owners.delete(request);
    dropRequest(pending, request);
  }
  return requests;
}
