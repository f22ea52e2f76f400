/**
 * The host of the client's core (core/step.ts): it has the sockets, timers and clocks, and calls the callers' functions. The library, the
 * operators' client and the gateway's relayed clients all run in it.
 *
 * In    connections, frames and timers; jobs and queries
 * Out   frames to nodes; receipts, errors and answers to callers
 * Owns  the connections
 * Rule  the core handles one event at a time: an event that a caller's function causes waits for the effects of the present one
 */

import { type Links, openLinks } from "../config/links.ts";
import type { SignerPool } from "../pools/signer-pool.ts";
import type { TlsOptions } from "../transport/credentials.ts";
import { runSoon } from "../transport/turn.ts";
import { clientsUrlOf, type InForce } from "../wire/configuration.ts";
import type { Configuration, ConfigurationProof, NodeId } from "../wire/types.ts";
import { createJob, type Job, type SignedCommand } from "./core/command.ts";
import type { Agreement } from "./core/matching.ts";
import type { MembersWait } from "./core/member-check.ts";
import { type Effect, type Event, tickMs } from "./core/protocol.ts";
import type { Answer, Query } from "./core/queries.ts";
import { type Config, createState, newestOf, type State } from "./core/state.ts";
import { step } from "./core/step.ts";
import {
  ClusterReplaced,
  ConflictingChanges,
  errorOf,
  errorOfJob,
  type OnSigned,
  requestsOf,
  StillPending,
  withDetails,
} from "./job.ts";

export type SessionConfig = {
  readonly core: Omit<Config, "dialed">;
  /** The nodes to dial under a configuration. */
  readonly urlsOf: (configuration: Configuration) => ReadonlyMap<NodeId, string>;
  /** The URLs that the caller chose: an error in one of them is thrown. */
  readonly given: ReadonlyMap<NodeId, string>;
  readonly tls: TlsOptions | undefined;
  /** The first frame on each connection. */
  readonly hello: (node: NodeId) => Uint8Array;
  /** The second frame, which asks for keep-alives. */
  readonly keepAliveHello: (node: NodeId) => Uint8Array | undefined;
  /** Carries out the effect `sign`, and is closed with the session. */
  readonly signer?: SignerPool | undefined;
  /** Sees each connection that opens or closes, and each frame, before the core does. */
  readonly onLink?: (event: Extract<Event, { readonly node: NodeId }>) => void;
  readonly onConfigured?: (proof: ConfigurationProof) => void;
  /** Gets each newer configuration that f+1 of its validators confirm. */
  readonly onConfirmed?: ((newest: InForce) => void) | undefined;
};

export type JobHandlers = {
  /** Cancels the job. */
  readonly signal?: AbortSignal | undefined;
  readonly onSigned?: OnSigned | undefined;
  readonly onResult: (agreement: Agreement, position: number) => void;
  /** Without it, the first refusal cancels the job. */
  readonly onRefusal?: ((error: Error, position: number, agreement: Agreement) => void) | undefined;
  /** If a caller's function throws, this gets each command that was sent and has no end. Without it, the thrown error lists them. */
  readonly onPending?: ((error: StillPending, position: number) => void) | undefined;
};

/** Payloads to sign, or commands that are signed already. */
export type Work =
  | {
      readonly payloads: Iterable<Uint8Array>;
      readonly batched: boolean;
      readonly isShort?: boolean;
      readonly isStream?: boolean;
    }
  | { readonly commands: readonly SignedCommand[] };

type Running = JobHandlers & {
  readonly done: PromiseWithResolvers<void>;
  readonly onAbort: () => void;
  readonly begunAt: number;
  /** The errors of refused commands, if there is no `onRefusal`. */
  readonly refused: Error[];
  /** True once one of its commands has ended. */
  isBegun: boolean;
  /** It is cancelled because another cluster answers. */
  isReplaced?: true;
  /** The error of a caller's function. */
  thrown: Error | undefined;
};

export type Session = {
  readonly config: SessionConfig;
  readonly core: State;
  readonly links: Links;
  readonly jobs: Map<Job, Running>;
  readonly queries: Map<Query, PromiseWithResolvers<Answer>>;
  readonly membersWaits: Map<MembersWait, PromiseWithResolvers<Configuration>>;
  /** They see each frame first, while receipts are completed. */
  readonly watchers: Set<(node: NodeId, frame: Uint8Array) => void>;
  /** The event that the core handles now, and those that wait for it. */
  readonly events: Event[];
  /** Cancellations that wait for the present event. They go ahead of the others, which could send their jobs' commands. */
  readonly cancels: Event[];
  /** Frames of this turn of the event loop. Handling those of all sockets in a row keeps the code in the processor's caches. */
  readonly arrived: Extract<Event, { readonly kind: "frame" }>[];
  closeReason: Error | undefined;
  closing: Promise<void> | undefined;
};

/** A validator with a longer backlog gets no repeats on top. */
const backlogBytesMax = 4 * 1024 * 1024;

/** The open sessions of this process share one timer. */
const ticking = new Set<Session>();
let ticker: NodeJS.Timeout | undefined;

function tickAll(): void {
  for (const session of ticking) dispatch(session, { kind: "tick" });
}

/** Starts to dial the nodes. Throws one line that says what to correct if a URL is wrong. */
export function openSession(config: SessionConfig): Session {
  const { given, tls, hello, keepAliveHello, onLink } = config;
  const urls = config.urlsOf(config.core.inForce.configuration);
  const core = createState({ ...config.core, dialed: urls.size });
  const handleFrames = (): void => {
    for (const event of session.arrived.splice(0)) {
      for (const watch of session.watchers) watch(event.node, event.frame);
      onLink?.(event);
      dispatch(session, event);
    }
  };
  const onEvent: NonNullable<SessionConfig["onLink"]> = (event) => {
    handleFrames();
    onLink?.(event);
    dispatch(session, event);
  };
  const links = openLinks({
    ...{ urls, given, hello, ...(tls && { tls }) },
    checkMs: config.core.limits.checkMs,
    timeoutScale: config.core.limits.timeoutScale,
    idleCheckMs: config.core.limits.idleCheckMs,
    otherwise: (node) => clientsUrlOf(newestOf(core).configuration, node),
    askKeepAlives: keepAliveHello,
    onOpen: (node) => onEvent({ kind: "opened", node }),
    onClose: (node) => onEvent({ kind: "closed", node }),
    onFrame: (node, frame) => {
      if (session.arrived.push({ kind: "frame", node, frame }) === 1) runSoon(handleFrames);
    },
  });
  const session: Session = {
    ...{ config, core, links, jobs: new Map(), queries: new Map(), watchers: new Set(), events: [] },
    membersWaits: new Map(),
    cancels: [],
    arrived: [],
    closeReason: undefined,
    closing: undefined,
  };
  ticking.add(session);
  ticker ??= setInterval(tickAll, tickMs);
  return session;
}

/** Ends the connections; what is under way fails. May be called again. */
export function closeSession(session: Session, reason: Error = new Error("the client is closed")): Promise<void> {
  session.closeReason ??= reason;
  ticking.delete(session);
  if (ticking.size === 0) {
    clearInterval(ticker);
    ticker = undefined;
  }
  cancelAll(session, reason);
  session.closing ??= Promise.all([session.links.close(0), session.config.signer?.close()]).then(() => undefined);
  return session.closing;
}

function cancelAll(session: Session, reason: Error): void {
  for (const job of [...session.jobs.keys()]) dispatch(session, { kind: "cancel", job });
  for (const [query, { reject }] of session.queries) {
    dispatch(session, { kind: "forget", query });
    reject(reason);
  }
  for (const { reject } of session.membersWaits.values()) reject(reason);
  session.membersWaits.clear();
}

/** The configuration in which a call that begins now may look up names (core/member-check.ts). Rejects if the session is closed. */
export function currentConfiguration(session: Session): Promise<Configuration> {
  if (session.closeReason !== undefined) return Promise.reject(session.closeReason);
  const wait: MembersWait = {};
  const known = Promise.withResolvers<Configuration>();
  session.membersWaits.set(wait, known);
  dispatch(session, { kind: "members", wait });
  return known.promise;
}

/** Resolves when each command has its end. Rejects with `StillPending` if the signal or `closeSession` ends the waiting. */
export function runJob(session: Session, work: Work, handlers: JobHandlers): Promise<void> {
  const { signal, onSigned } = handlers;
  if (session.closeReason !== undefined || signal?.aborted === true)
    return Promise.reject(cancelError(session, handlers, [], false));
  const isSigned = "commands" in work;
  const job = isSigned
    ? createJob([], false, onSigned !== undefined)
    : createJob(work.payloads, work.batched, onSigned !== undefined, work.isShort, work.isStream);
  const onAbort = (): void => dispatch(session, { kind: "cancel", job });
  const done = Promise.withResolvers<void>();
  session.jobs.set(job, {
    ...handlers,
    done,
    onAbort,
    begunAt: performance.now(),
    refused: [],
    isBegun: false,
    thrown: undefined,
  });
  signal?.addEventListener("abort", onAbort, { once: true });
  dispatch(session, isSigned ? { kind: "carry", job, commands: work.commands } : { kind: "start", job });
  return done.promise;
}

export function dispatch(session: Session, event: Event): void {
  const { events, cancels } = session;
  if (event.kind === "cancel" && events.length > 0) {
    cancels.push(event);
    return;
  }
  if (events.push(event) > 1) return;
  try {
    // The loop also visits the events that are added meanwhile.
    for (const next of events) {
      handle(session, next);
      while (cancels.length > 0) for (const cancel of cancels.splice(0)) handle(session, cancel);
    }
  } finally {
    // Setting the length would free the array's memory for each event.
    while (events.length > 0) events.pop();
  }
}

function handle(session: Session, event: Event): void {
  const effects = step(session.core, event, performance.now());
  for (const effect of effects) carryOut(session, effect);
  if (event.kind === "woken" || event.kind === "signed") record(session, effects);
}

function carryOut(session: Session, effect: Effect): void {
  const { links, config } = session;
  switch (effect.kind) {
    case "send":
      if (session.closeReason !== undefined) return;
      // A frame that is not accepted counts as lost: the core sends it again.
      if (!effect.isRepeat || links.backlogBytes(effect.node) < backlogBytesMax) links.send(effect.node, effect.frame);
      return;
    case "wake":
      (effect.isUrgent ? queueMicrotask : setImmediate)(() => dispatch(session, { kind: "woken" }));
      return;
    case "alarm":
      // A timer may fire up to a millisecond early by the core's clock.
      setTimeout(() => dispatch(session, { kind: "alarm" }), effect.ms + 1);
      return;
    case "sign": {
      const { draft } = effect;
      const envelopes = draft.commands.map(({ envelope }) => envelope);
      config.signer?.sign(envelopes, (seals) => dispatch(session, { kind: "signed", draft, seals }));
      return;
    }
    case "record":
      return;
    case "ended":
      endCommand(session, effect);
      return;
    case "finished":
      finishJob(session, effect);
      return;
    case "answered":
      session.queries.get(effect.query)?.resolve(effect.answer);
      return;
    case "membersKnown":
      session.membersWaits.get(effect.wait)?.resolve(newestOf(session.core).configuration);
      session.membersWaits.delete(effect.wait);
      return;
    case "configured":
      config.onConfigured?.(effect.proof);
      if (session.closeReason === undefined) links.follow(config.urlsOf(effect.inForce.configuration));
      return;
    case "confirmed":
      config.onConfirmed?.(effect.inForce);
      return;
    case "replaced":
      for (const running of session.jobs.values()) running.isReplaced = true;
      cancelAll(session, new ClusterReplaced([]));
      return;
    case "conflict":
      void closeSession(session, new ConflictingChanges(effect.reason));
      return;
    default:
      effect satisfies never;
  }
}

/** Carries out the `record` effects of one turn together: jobs that return the same function share one call of it. */
function record(session: Session, effects: readonly Effect[]): void {
  const records = effects.filter((effect) => effect.kind === "record");
  const syncs = Map.groupBy(records, ({ job, commands }) =>
    guarded(session, [job], () => refuseIfAsync(unlessCancelled(session, job)?.onSigned?.(commands))),
  );
  for (const [makeDurable, sharing] of syncs) {
    const jobs = sharing.map(({ job }) => job);
    if (makeDurable !== undefined) guarded(session, jobs, () => refuseIfAsync(makeDurable()));
  }
  // After the events that cancel the jobs whose records have failed.
  for (const { job, commands } of records) dispatch(session, { kind: "recorded", job, commands });
}

/** The types accept an async function, whose record would not be durable before the commands are sent. */
function refuseIfAsync<T>(returned: T): T {
  if (typeof Object(returned).then !== "function") return returned;
  // The commands fail with the error below, so a later rejection must not end the process.
  Promise.resolve(returned).catch(() => undefined);
  throw new TypeError(
    "onSigned, or the function that it returns, returned a promise. Make both functions synchronous, for example with " +
      "writeSync and fsyncSync of node:fs",
  );
}

/** Undefined if the job has ended, or if its cancellation waits for the present event. */
function unlessCancelled({ jobs, closeReason }: Session, job: Job): Running | undefined {
  const running = jobs.get(job);
  return closeReason !== undefined || running?.thrown !== undefined || running?.signal?.aborted ? undefined : running;
}

/** Calls a caller's function. If it throws, the jobs end with its error. */
function guarded<T>(session: Session, jobs: readonly Job[], call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    for (const job of jobs) {
      const running = session.jobs.get(job);
      if (running !== undefined) running.thrown ??= asError(error);
      dispatch(session, { kind: "cancel", job });
    }
    return undefined;
  }
}

function endCommand(session: Session, { job, position, agreement }: Extract<Effect, { kind: "ended" }>): void {
  const running = session.jobs.get(job);
  if (running === undefined) return;
  const { onResult, onRefusal, refused } = running;
  const error = errorOf(agreement);
  running.isBegun = true;
  if (error === undefined) guarded(session, [job], () => onResult(agreement, position));
  else if (onRefusal !== undefined) guarded(session, [job], () => onRefusal(error, position, agreement));
  else if (refused.push(error) === 1) dispatch(session, { kind: "cancel", job });
}

function finishJob(
  session: Session,
  { job, isComplete, requests, sent, error }: Extract<Effect, { kind: "finished" }>,
): void {
  const running = session.jobs.get(job);
  if (running === undefined) return;
  const { signal, onAbort, done, refused, isBegun, thrown = error } = running;
  session.jobs.delete(job);
  signal?.removeEventListener("abort", onAbort);
  if (thrown !== undefined) done.reject(reportSent(running, sent, asError(thrown)));
  else if (refused.length > 0) done.reject(errorOfJob(refused, requests, job.count));
  else if (isComplete) done.resolve();
  else if (running.isReplaced) done.reject(new ClusterReplaced(requests));
  else done.reject(cancelError(session, running, requests, isBegun));
}

/** Reports the commands that may take effect although a caller's function has thrown, and returns the job's error. */
function reportSent({ onPending, refused, begunAt }: Running, sent: readonly SignedCommand[], thrown: Error): Error {
  if (onPending === undefined)
    return withDetails(thrown, { requests: [...requestsOf(refused), ...sent.map(({ request }) => request)] }, begunAt);
  for (const { request, position } of sent) onPending(new StillPending([request], thrown), position);
  return thrown;
}

function cancelError(
  { closeReason }: Session,
  { signal }: JobHandlers,
  requests: StillPending["requests"],
  isBegun: boolean,
): Error {
  if (closeReason instanceof ConflictingChanges) return closeReason;
  return new StillPending(requests, closeReason ?? signal?.reason, isBegun);
}

function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
