/**
 * The replica's thread. It does all that runs contracts or reads the ledger, so that none of it delays the thread that answers HTTP, and
 * no flood of requests delays the replica.
 *
 * In    calls by Comlink from replica-link.ts: requests of its routes, commands to encode, searches of the log
 * Out   their results, and the replica's standing whenever that changes
 * Owns  the replica: its state, its files, and its connections to the nodes; the checker's thread
 */
import { type MessagePort, workerData } from "node:worker_threads";
import { expose, wrap } from "comlink";
import type { Answer as Agreed, AskOptions } from "../../client/queries.ts";
import type { Prover } from "../../client/receipts/with-receipt.ts";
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
import type { Failure } from "../http/command-answers.ts";
import { type ApiPart, describeRoutes } from "../http/openapi.ts";
import type { Answer, RawCall, Route, ServedRoute } from "../http/route.ts";
import { completeReceipt } from "./complete-receipt.ts";
import { type ContractBody, encodeContractBodies } from "./contract-call.ts";
import { waitForEntry } from "./fresh-reads.ts";
import type { Progress } from "./replica.ts";
import { type Found, logSearcher, type SearchLog, type Sought, searchBeforeKey } from "./search-log.ts";
import { replicaRoutes, type StartedReplica, startReplica } from "./start-replica.ts";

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
  readonly askValidators: (question: string | Uint8Array, options: Omit<AskOptions, "signal">) => Promise<Agreed>;
};

/** Identifies a piece of work for `abort`. `written` is the host's at the time of the request (fresh-reads.ts). */
export type Job = { readonly id: number; readonly written: number };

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
  /** Undefined at the end of the stream. */
  readonly nextPiece: (id: number) => Promise<string | Uint8Array | undefined>;
  readonly abort: (id: number) => void;
  readonly encode: (job: Job, bodies: readonly ContractBody[]) => Promise<readonly (Uint8Array | Failure)[]>;
  readonly completeReceipt: (job: Job, draft: Receipt, index: number | undefined) => Promise<Checked<Receipt>>;
  readonly waitForEntry: (index: number) => Promise<boolean>;
  readonly searchLog: SearchLog;
  readonly searchBeforeKey: (publicKey: Uint8Array, commands: readonly Sought[]) => Promise<readonly Found[]>;
  readonly close: () => Promise<void>;
};

type Opened = { readonly replica: StartedReplica; readonly routes: readonly Route[]; readonly searchLog: SearchLog };

/** The standing can also change without a new entry. */
const standingMs = 100;

const { port, client, gateway }: ReplicaBoot = workerData;
const endpoint = endpointOf(port);
const host = wrap<Host>(endpoint);
const jobs = new Map<number, AbortController>();
const streams = new Map<number, AsyncIterator<string | Uint8Array>>();
let current: Opened | undefined;
let sent = { progress: "", newest: -1 };

function opened(): Opened {
  if (current === undefined) throw new Error("assert: the replica is opened first");
  return current;
}

async function open(): ReturnType<ReplicaService["open"]> {
  const started = await startReplica(client, gateway, (level, text) => void host.onNote(level, text));
  if (!started.ok) return started;
  const replica = started.value;
  const prover: Prover = {
    query: (question, { signal: _, ...options } = {}) => host.askValidators(question, options),
    completeReceipt: (draft, options) => completeReceipt(replica, draft, options),
  };
  const routes = replicaRoutes(replica, prover);
  current = { replica, routes, searchLog: logSearcher(replica, clusterIdOf(sha256, replica.state.genesis)) };
  replica.onNews(sendStanding);
  setInterval(sendStanding, standingMs);
  void replica.restart.then((reason) => host.onRestart(reason));
  const heads = routes.map(({ method, path, scope }) => ({ method, path, scope }));
  return { ok: true, value: { routes: heads, progress: replica.progress(), newest: replica.newest() } };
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

async function runJob<T>({ id, written }: Job, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { replica } = opened();
  replica.written.index = Math.max(replica.written.index, written);
  const controller = new AbortController();
  jobs.set(id, controller);
  try {
    return await work(controller.signal);
  } finally {
    if (!streams.has(id)) jobs.delete(id);
    // Before the result, so that no probe shows less than an answer has.
    sendStanding();
  }
}

function answer(job: Job, position: number, call: PostedCall): Promise<PostedAnswer> {
  return runJob(job, async (signal) => {
    const route = opened().routes[position];
    if (route === undefined) throw new Error("assert: the host knows only these routes");
    // The host has checked the caller's scope, and these routes send no command.
    const search = new URLSearchParams(call.search);
    const found = await route.handle({ ...call, search, signal, caller: nobody, onIndexes: () => undefined });
    if (isWhole(found.content)) return found;
    if (!signal.aborted) streams.set(job.id, found.content[Symbol.asyncIterator]());
    return { ...found, content: undefined };
  });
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
  nextPiece: async (id) => (await streams.get(id)?.next())?.value,
  abort,
  encode: (job, bodies) => runJob(job, (signal) => encodeContractBodies(opened().replica, bodies, signal)),
  completeReceipt: (job, draft, index) =>
    runJob(job, (signal) =>
      completeReceipt(opened().replica, draft, { signal, ...(index !== undefined && { index }) }),
    ),
  waitForEntry: (index) => waitForEntry(opened().replica, index),
  searchLog: (command) => opened().searchLog(command),
  searchBeforeKey: (publicKey, commands) => searchBeforeKey(opened().replica, publicKey, commands),
  close: async () => {
    const { replica } = opened();
    current = undefined;
    for (const id of jobs.keys()) abort(id);
    await replica.close();
  },
};

expose(service, endpoint);
