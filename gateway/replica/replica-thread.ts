/**
 * The replica's thread. It does all that runs contracts or reads the ledger, so that none of it delays the thread that answers HTTP, and
 * no flood of requests delays the replica.
 *
 * In    calls by Comlink from replica-link.ts: requests of its routes, commands to encode, searches of the log
 * Out   their results, and the replica's standing whenever that changes
 * Owns  the replica: its state, its files, and its connections to the nodes; the checker's thread
 */

import { setImmediate as nextTurn } from "node:timers/promises";
import { type MessagePort, workerData } from "node:worker_threads";
import { expose, wrap } from "comlink";
import { createVersionWatch } from "../../client/contracts/later-versions.ts";
import { publishedModules } from "../../client/contracts/published-modules.ts";
import type { Answer as Agreed, QueryOptions } from "../../client/queries.ts";
import type { Prover } from "../../client/receipts/with-receipt.ts";
import { printDirectly } from "../../cluster/direct-output.ts";
import { isWhole } from "../../cluster/http/server.ts";
import type { ClientConfig } from "../../config/client-config.ts";
import type { GatewayConfig } from "../../config/gateway-config.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Receipt } from "../../sdk/check-receipt.ts";
import type { InForce } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Checked } from "../../wire/types.ts";
import { nobody } from "../callers/callers.ts";
import type { MemberSource } from "../current-members.ts";
import type { RowQuestion, readPublicRows } from "../deals/public-rows.ts";
import type { Failure } from "../http/command-answers.ts";
import { type ApiPart, describeRoutes } from "../http/openapi.ts";
import type { Answer, RawCall, Route, ServedRoute } from "../http/route.ts";
import { completeReceipt } from "./complete-receipt.ts";
import { type ContractBody, encodeContractBodies } from "./contract-call.ts";
import { waitForEntry } from "./fresh-reads.ts";
import type { Progress } from "./replica.ts";
import { type Found, logSearcher, type SearchLog, type Sought, searchBeforeKey } from "./search-log.ts";
import { replicaRoutes, type StartedReplica, startReplica, withVolumes } from "./start-replica.ts";

export type ReplicaBoot = {
  readonly port: MessagePort;
  readonly client: ClientConfig;
  readonly gateway: Pick<GatewayConfig["gateway"], "data" | "keepEntries">;
};

/** `newest` is present at first, and when it has changed. */
export type Standing = { readonly progress: Progress; readonly newest?: InForce };

/** The functions of the thread that answers HTTP. */
export type Host = {
  readonly onNote: (level: "info" | "warn", text: string) => void;
  readonly onStanding: (standing: Standing) => void;
  /** See `restart` of the replica. */
  readonly onRestart: (reason: string) => void;
  readonly askValidators: (question: string | Uint8Array, options: Omit<QueryOptions, "signal">) => Promise<Agreed>;
  readonly askMembersIndex: MemberSource["askMembersIndex"];
};

/** Identifies a piece of work for `abort`. `written` is the host's at the time of the request (fresh-reads.ts). */
export type Job = { readonly id: number; readonly written: number };

export type EncodeJob = Job & { readonly bodies: readonly ContractBody[] };
export type Encoded = readonly (Uint8Array | Failure)[];

export type PostedCall = Omit<RawCall, "search" | "signal" | "caller" | "onIndexes"> & { readonly search: string };
/** A stream has no `content`: its pieces come from `nextPiece`. */
export type PostedAnswer = Omit<Answer, "content"> & { readonly content: Answer["content"] | undefined };
export type RouteHead = Omit<ServedRoute, "handle" | "effectIfUnread">;

/** The functions of this thread. */
export type ReplicaService = {
  readonly open: () => Promise<Checked<{ readonly routes: readonly RouteHead[] } & Required<Standing>>>;
  readonly ping: () => void;
  readonly describe: () => ApiPart;
  /** `route` is a position in the routes of `open`. */
  readonly answer: (job: Job, route: number, call: PostedCall) => Promise<PostedAnswer>;
  /** Undefined at the end of the stream, and null if it was aborted. */
  readonly nextPiece: (id: number) => Promise<string | Uint8Array | undefined | null>;
  readonly abort: (id: number) => void;
  /** Returns within a turn, so that no job waits for another. For an unfinished one it has undefined: its result comes from `encoded`. */
  readonly encode: (jobs: readonly EncodeJob[]) => Promise<readonly (Encoded | undefined)[]>;
  readonly encoded: (id: number) => Promise<Encoded>;
  readonly completeReceipt: (job: Job, draft: Receipt, index: number | undefined) => Promise<Checked<Receipt>>;
  readonly waitForEntry: (index: number) => Promise<boolean>;
  readonly searchLog: SearchLog;
  readonly searchBeforeKey: (publicKey: Uint8Array, commands: readonly Sought[]) => Promise<readonly Found[]>;
  readonly readDeals: (job: Job, question: RowQuestion) => ReturnType<typeof readPublicRows>;
  readonly close: () => Promise<void>;
};

/** A replica with its routes. */
type Opened = { readonly replica: StartedReplica; readonly routes: readonly Route[]; readonly searchLog: SearchLog };

/** The standing can also change without a new entry. */
const standingMs = 100;

const { port, client, gateway }: ReplicaBoot = workerData;
printDirectly();
const endpoint = endpointOf(port);
const host = wrap<Host>(endpoint);
const jobs = new Map<number, AbortController>();
const streams = new Map<number, AsyncIterator<string | Uint8Array>>();
const encoding = new Map<number, Promise<Encoded>>();
const onNote: Host["onNote"] = (level, text) => void host.onNote(level, text);
const query: Prover["query"] = (question, { signal: _, ...options } = {}) => host.askValidators(question, options);
const versions = createVersionWatch((question) => publishedModules({ query }, question));
let current: Opened | undefined;
let nextMembersIndex: Promise<number> | undefined;
let sent = { progress: "", newest: -1 };

function opened(): Opened {
  if (current === undefined) throw new Error("assert: the replica is opened first");
  return current;
}

async function open(): ReturnType<ReplicaService["open"]> {
  const started = await startReplica(client, gateway, onNote);
  if (!started.ok) return started;
  const replica = started.value;
  current = withRoutes(replica);
  setInterval(sendStanding, standingMs);
  void replica.restart.then((reason) => host.onRestart(reason));
  const heads = current.routes.map(({ method, path, scope }) => ({ method, path, scope }));
  return { ok: true, value: { routes: heads, progress: replica.progress(), newest: replica.newest() } };
}

function withRoutes(started: StartedReplica): Opened {
  const replica = withVolumes(started);
  const prover: Prover = {
    query,
    completeReceipt: (draft, options) => completeReceipt(replica, draft, options),
  };
  replica.onNews(sendStanding);
  const searchLog = logSearcher(replica, clusterIdOf(sha256, replica.state.genesis));
  return { replica, routes: replicaRoutes(started, prover, askMembersIndex), searchLog };
}

/** The requests of one turn share a message to the host, which leaves after all of them have begun. */
function askMembersIndex(): Promise<number> {
  nextMembersIndex ??= nextTurn().then(() => {
    nextMembersIndex = undefined;
    return host.askMembersIndex();
  });
  return nextMembersIndex;
}

function sendStanding(): void {
  if (current === undefined) return;
  const progress = current.replica.progress();
  // After a failure, the results may be unreadable.
  const newest = progress.failure === undefined ? current.replica.newest() : undefined;
  const now = { progress: JSON.stringify(progress), newest: newest?.origin.index ?? sent.newest };
  if (newest !== undefined && now.newest !== sent.newest) void host.onStanding({ progress, newest });
  else if (now.progress !== sent.progress) void host.onStanding({ progress });
  sent = now;
}

async function runJob<T>(job: Job, work: (by: Opened, signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const { written } = opened().replica;
  written.index = Math.max(written.index, job.written);
  jobs.set(job.id, controller);
  try {
    return await work(opened(), controller.signal);
  } finally {
    if (!streams.has(job.id)) jobs.delete(job.id);
    // Before the result, so that no probe shows less than an answer has.
    sendStanding();
  }
}

function answer(job: Job, position: number, call: PostedCall): Promise<PostedAnswer> {
  return runJob(job, async ({ routes }, signal) => {
    const route = routes[position];
    if (route === undefined) throw new Error("assert: the host knows only these routes");
    // The host has checked the caller's scope, and these routes send no command.
    const search = new URLSearchParams(call.search);
    const found = await route.handle({ ...call, search, signal, caller: nobody, onIndexes: () => undefined });
    if (isWhole(found.content)) return found;
    if (!signal.aborted) streams.set(job.id, found.content[Symbol.asyncIterator]());
    return { ...found, content: undefined };
  });
}

async function encode(all: readonly EncodeJob[]): Promise<readonly (Encoded | undefined)[]> {
  const finished = new Map<number, Encoded>();
  for (const job of all) {
    const result = runJob(job, ({ replica }, signal) => encodeContractBodies(replica, versions, job.bodies, signal));
    encoding.set(job.id, result);
    // `encoded` passes an error on.
    result.then(
      (payloads) => finished.set(job.id, payloads),
      () => undefined,
    );
  }
  await nextTurn();
  for (const id of finished.keys()) encoding.delete(id);
  return all.map(({ id }) => finished.get(id));
}

async function encoded(id: number): Promise<Encoded> {
  const result = encoding.get(id);
  if (result === undefined) throw new Error("assert: an unfinished job is asked for once");
  encoding.delete(id);
  return await result;
}

/** Also ends the job's stream. */
function abort(id: number): void {
  jobs.get(id)?.abort();
  void streams.get(id)?.return?.();
  jobs.delete(id);
  streams.delete(id);
}

const service: ReplicaService = {
  open,
  ping: () => undefined,
  describe: () => describeRoutes(opened().routes),
  answer,
  nextPiece: async (id) => {
    const next = await streams.get(id)?.next();
    // An abort also ends the wait for a piece.
    return streams.has(id) ? next?.value : null;
  },
  abort,
  encode,
  encoded,
  completeReceipt: (job, draft, index) =>
    runJob(job, ({ replica }, signal) =>
      completeReceipt(replica, draft, { signal, ...(index !== undefined && { index }) }),
    ),
  waitForEntry: (index) => waitForEntry(opened().replica, index),
  searchLog: (command) => opened().searchLog(command),
  readDeals: (job, question) =>
    runJob(job, async ({ replica }, signal) =>
      (await import("../deals/public-rows.ts")).readPublicRows(replica, question, signal),
    ),
  searchBeforeKey: (publicKey, commands) => searchBeforeKey(opened().replica, publicKey, commands),
  close: async () => {
    const closing = current;
    current = undefined;
    for (const id of jobs.keys()) abort(id);
    await closing?.replica.close();
  },
};

expose(service, endpoint);
