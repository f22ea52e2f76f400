/** The replica as the thread that answers HTTP sees it: starts replica-thread.ts, passes work to it, and keeps a copy of its standing. */
import { addAbortListener } from "node:events";
import { extname } from "node:path";
import { expose, type Remote } from "comlink";
import type { Prover } from "../../client/receipts/with-receipt.ts";
import { stuckMs } from "../../cluster/http/limits.ts";
import { stuckText } from "../../cluster/http/readiness.ts";
import { because } from "../../config/files/because.ts";
import { escalateFailure, startCalledThread } from "../../pools/called-thread.ts";
import type { Checked } from "../../wire/types.ts";
import type { EncodeContracts } from "../commands/read-command.ts";
import type { RowQuestion } from "../deals/public-rows.ts";
import type { ApiPart } from "../http/openapi.ts";
import type { Answer, RawCall, ServedRoute } from "../http/route.ts";
import { atLeastMs } from "../limits.ts";
import type { Freshness } from "./fresh-reads.ts";
import type { Replica } from "./replica.ts";
import type { Encoded, EncodeJob, Host, Job, ReplicaBoot, ReplicaService, Standing } from "./replica-thread.ts";

/** `progress` and `newest` never wait: they are as the thread last sent them. */
export type ReplicaLink = Pick<Replica, "progress" | "newest" | "restart" | "onNews" | "close" | "timeoutScale"> &
  Pick<Freshness, "written"> &
  Pick<Prover, "completeReceipt"> &
  Pick<Host, "askMembersIndex"> &
  Pick<ReplicaService, "waitForEntry" | "searchLog" | "searchBeforeKey"> & {
    /** All routes that read the ledger. */
    readonly routes: readonly ServedRoute[];
    readonly describe: () => Promise<ApiPart>;
    readonly encodeContracts: EncodeContracts;
    readonly readDeals: (question: RowQuestion) => ReturnType<ReplicaService["readDeals"]>;
  };

type Options = Omit<ReplicaBoot, "port"> & Pick<Host, "onNote" | "askMembersIndex"> & Pick<Prover, "query">;

type Own = {
  readonly remote: Remote<ReplicaService>;
  readonly written: { index: number };
  lastJob: number;
  /** The commands to encode that share the next message. */
  toEncode: { readonly job: EncodeJob; readonly signal: AbortSignal; readonly done: PromiseWithResolvers<Encoded> }[];
};

/** Resolves once the replica has opened its files. After that, an uncaught error of its thread ends the process. */
export async function startReplicaThread({
  onNote,
  query,
  askMembersIndex,
  ...boot
}: Options): Promise<Checked<ReplicaLink>> {
  const file = new URL(`./replica-thread${extname(import.meta.filename)}`, import.meta.url);
  const thread = startCalledThread<ReplicaService>(file, "gateway/replica", boot);
  const { remote } = thread;
  const { timeoutScale = 1 } = boot.client.client;
  const listeners = new Set<() => void>();
  const restart = Promise.withResolvers<string>();
  let standing: Partial<Standing> = {};
  const host: Host = {
    onNote,
    onStanding: (news) => {
      standing = { ...standing, ...news };
      for (const listener of listeners) listener();
    },
    onRestart: restart.resolve,
    askMembersIndex,
    askValidators: (question, options) =>
      query(question, { ...options, signal: AbortSignal.timeout(atLeastMs * timeoutScale) }),
  };
  expose(host, thread.endpoint);
  const opened = await thread
    .call(async () => await remote.open())
    .catch((error: unknown) => ({ ok: false as const, reason: `the replica cannot start: ${because(error)}` }));
  if (!opened.ok) {
    await thread.end();
    return opened;
  }
  escalateFailure(thread);
  const { routes, progress, newest } = opened.value;
  const own: Own = { remote, written: { index: 0 }, lastJob: 0, toEncode: [] };
  const watch = watchThread(remote);
  const link: ReplicaLink = {
    progress: () => ({ ...(standing.progress ?? progress), ...(watch.isStuck() ? stuck : {}) }),
    newest: () => standing.newest ?? newest,
    restart: restart.promise,
    onNews: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    timeoutScale,
    written: own.written,
    askMembersIndex,
    routes: routes.map((head, position) => ({ ...head, handle: (call) => answer(own, position, call) })),
    describe: () => remote.describe(),
    encodeContracts: (bodies, signal) => encodeContracts(own, bodies, signal),
    completeReceipt: (draft, { index, signal }) =>
      runJob(own, signal, async (job) => await remote.completeReceipt(job, draft, index)),
    waitForEntry: (index) => remote.waitForEntry(index).catch(() => false),
    searchLog: ({ client, request, envelope }) =>
      remote.searchLog({ client, request, envelope }).catch(() => "unknown"),
    readDeals: (question) => runJob(own, undefined, async (job) => await remote.readDeals(job, question)),
    searchBeforeKey: (publicKey, commands) => remote.searchBeforeKey(publicKey, commands),
    close: async () => {
      watch.stop();
      await remote.close();
      await thread.end();
    },
  };
  return { ok: true, value: link };
}

const pingMs = 1_000;
const stuck = { isReady: false, isBehind: true, failure: stuckText(["the replica"]) } as const;

/** Counts ticks rather than time, so that a standstill of this thread does not count against the other. */
function watchThread(remote: Remote<ReplicaService>): { readonly isStuck: () => boolean; readonly stop: () => void } {
  let unanswered = 0;
  const timer = setInterval(async () => {
    if (unanswered++ > 0) return;
    await remote.ping();
    unanswered = 0;
  }, pingMs).unref();
  return { isStuck: () => unanswered * pingMs > stuckMs, stop: () => clearInterval(timer) };
}

async function runJob<T>(own: Own, signal: AbortSignal | undefined, post: (job: Job) => Promise<T>): Promise<T> {
  const id = ++own.lastJob;
  const result = post({ id, written: own.written.index });
  using _ = signal && addAbortListener(signal, () => void own.remote.abort(id));
  return await result;
}

function encodeContracts(own: Own, bodies: EncodeJob["bodies"], signal: AbortSignal): Promise<Encoded> {
  const done = Promise.withResolvers<Encoded>();
  const job = { id: ++own.lastJob, written: own.written.index, bodies };
  // After the promises of this turn, so that the requests of one group (grouping.ts) are all there.
  if (own.toEncode.push({ job, signal, done }) === 1) process.nextTick(postToEncode, own);
  return done.promise;
}

function postToEncode(own: Own): void {
  const { remote, toEncode: all } = own;
  own.toEncode = [];
  const posted = remote.encode(all.map(({ job }) => job));
  for (const [i, { job, signal, done }] of all.entries()) {
    const later = async (): Promise<Encoded> => {
      using _ = addAbortListener(signal, () => void remote.abort(job.id));
      return await remote.encoded(job.id);
    };
    done.resolve(posted.then((finished) => finished[i] ?? later()));
  }
}

function answer(own: Own, route: number, { params, search, headers, bytes, signal }: RawCall): Promise<Answer> {
  // A copy, since a message would take the whole slab of a small Buffer with it.
  const call = { params, search: search.toString(), headers, bytes: new Uint8Array(bytes) };
  return runJob(own, signal, async (job) => {
    const { content, ...head } = await own.remote.answer(job, route, call);
    return { ...head, content: content ?? streamOf(own, job.id, signal) };
  });
}

/** No generator: that would not end the thread's stream if it is closed before its first piece. A stream that is cut short must not look complete. */
function streamOf({ remote }: Own, id: number, signal: AbortSignal): AsyncIterableIterator<string | Uint8Array> {
  const end = async (): Promise<IteratorReturnResult<undefined>> => {
    listener[Symbol.dispose]();
    await remote.abort(id);
    return { done: true, value: undefined };
  };
  const listener = addAbortListener(signal, () => void end());
  return {
    next: async () => {
      const value = await remote.nextPiece(id).catch((error: unknown) => end().then(() => Promise.reject(error)));
      if (value !== undefined && value !== null) return { value };
      const ended = await end();
      if (value === null && !signal.aborted) throw new Error("a stream was cut short by a change of the replica");
      return ended;
    },
    return: end,
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
