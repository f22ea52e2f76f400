/**
 * Checks end users' signatures in committed entries on other threads. The applier's mail is held back meanwhile, in order, so its thread
 * never waits. The threads start with the first such command. No outcome depends on them: where they have no result, the state machine
 * checks by itself.
 *
 * Slices of a backlog wait in the same queue, so that the thread serves its sockets and timers between two of them. So do entries
 * that need another version of the application.
 */
import { extname } from "node:path";
import type { Piscina } from "piscina";
import { charge } from "../../../actors/applier/time-spent.ts";
import type { State as Applier, Mail } from "../../../actors/applier.ts";
import { because } from "../../../config/files/because.ts";
import { standingOf } from "../../../consensus/request-window.ts";
import { countPoolThreads, countTask } from "../../../pools/pool-times.ts";
import { createThreadPool } from "../../../pools/thread-pool.ts";
import { beginsSigned } from "../../../state-machine/contract-command.ts";
import type { Verified } from "../../../state-machine/signed-command.ts";
import { runSlow } from "../../../transport/turn.ts";
import type { Entries, Segment } from "../../../wire/entries.ts";
import type { ClientId, RequestId } from "../../../wire/types.ts";
import type { NodeSetup } from "../boot.ts";
import { sharedPart } from "../shared-parts.ts";
import type { SignedReply, SignedTask, SignedWorkerData } from "./signed-thread.ts";

/** Threads, and the pools of the nodes that use them. */
export type SignedThreads = { readonly piscina: Piscina<SignedTask, SignedReply>; readonly users: Set<SignedPool> };

type SignedPoolConfig = {
  /** The threads that pools on this thread have started, by their settings. */
  readonly shared?: Map<string, SignedThreads>;
  readonly setup: Pick<NodeSetup, "engine" | "cluster" | "self" | "verifierThreads">;
  readonly warn: (text: string) => void;
  /** Gives the applier mail that was held back, and has handled it when it returns. */
  readonly deliver: (mail: Mail) => void;
  /** If it returns a promise, these entries wait for it too. */
  readonly prepare?: (segments: readonly Segment[]) => Promise<unknown> | undefined;
};

type Held = {
  readonly mail: Mail;
  readonly applier: Books;
  /** The time that the checks took, by client. */
  readonly ms: Map<ClientId, number>;
  /** Results by entries and row. */
  readonly found: Map<Entries, (Verified | undefined)[]>;
  openTasks: number;
};

export type SignedPool = SignedPoolConfig & {
  readonly shared: Map<string, SignedThreads>;
  threads: Piscina<SignedTask, SignedReply> | undefined;
  isEnded: boolean;
  readonly held: Held[];
  /** The mail that is being delivered. */
  current: Held | undefined;
};

/** The applier's request windows, and the time that it charges to clients. */
type Books = Pick<Applier, "clients" | "spent">;

/** Fewer rows are not worth waking another thread. */
const rowsPerThreadMin = 8;

export function createSignedPool(config: SignedPoolConfig): SignedPool {
  return { shared: new Map(), ...config, threads: undefined, isEnded: false, held: [], current: undefined };
}

/** Mail that is still held is lost. */
export async function closeSignedPool(pool: SignedPool): Promise<void> {
  pool.isEnded = true;
  pool.held.length = 0;
  for (const [key, { piscina, users }] of pool.shared) {
    if (!users.delete(pool) || users.size > 0) continue;
    pool.shared.delete(key);
    await piscina.destroy();
  }
}

/** To be called with all mail before the applier gets it. True if the pool keeps it, to deliver it later. */
export function holdsBack(pool: SignedPool, applier: Books, mail: Mail): boolean {
  const hasEntries = mail.kind === "apply" || mail.kind === "replay";
  // The answer to a repeat depends on all entries before it.
  if ((!hasEntries && mail.kind !== "repeat") || mail === pool.current?.mail) return false;
  const held: Held = { mail, applier, ms: new Map(), found: new Map(), openTasks: 0 };
  if (hasEntries) for (const segment of mail.segments) startChecks(pool, held, segment);
  const preparing = hasEntries ? pool.prepare?.(mail.segments) : undefined;
  if (preparing !== undefined) addTask(pool, held, preparing);
  if (held.openTasks === 0 && pool.held.length === 0) {
    if (mail.kind !== "apply" || mail.isSlice !== true) return false;
    runSlow(() => deliverFirst(pool));
  }
  pool.held.push(held);
  return true;
}

/** The results for entries of the mail that is being delivered, by row. */
export function verifiedIn({ current }: SignedPool, entries: Entries): readonly (Verified | undefined)[] | undefined {
  return current?.found.get(entries);
}

function startChecks(pool: SignedPool, held: Held, { first, entries }: Segment): void {
  const rows = pool.isEnded ? [] : rowsToCheck(held.applier, entries);
  const threads = rows.length === 0 ? undefined : threadsOf(pool);
  if (threads === undefined) return;
  const found = Array<Verified | undefined>(entries.count).fill(undefined);
  held.found.set(entries, found);
  const parts = Math.min(pool.setup.verifierThreads, Math.ceil(rows.length / rowsPerThreadMin));
  for (let part = 0; part < parts; part++) {
    const own = rows.filter((_, i) => i % parts === part);
    const keep = (reply: SignedReply): void => {
      countTask(reply.time);
      for (const [i, row] of own.entries()) {
        found[row] = reply.found[i];
        const client = (entries.clients[row] ?? 0) as ClientId;
        held.ms.set(client, (held.ms.get(client) ?? 0) + (reply.ms[i] ?? 0) / parts);
      }
    };
    addTask(
      pool,
      held,
      threads.run({ first, entries, rows: own }).then(keep, (error: unknown) => fail(pool, error)),
    );
  }
}

function addTask(pool: SignedPool, held: Held, task: Promise<unknown>): void {
  held.openTasks++;
  void task.then(() => {
    if (--held.openTasks === 0 && held === pool.held[0]) runSlow(() => deliverFirst(pool));
  });
}

/** The rows that may be signed commands, without requests that have taken effect or come twice. */
function rowsToCheck({ clients }: Books, entries: Entries): number[] {
  const { count, data, payloadStarts } = entries;
  const rows: number[] = [];
  const seen = new Map<number, Set<number>>();
  for (let row = 0; row < count; row++) {
    if (!beginsSigned(data[payloadStarts[row] ?? 0])) continue;
    const client = (entries.clients[row] ?? 0) as ClientId;
    const request = (entries.requests[row] ?? 0) as RequestId;
    const window = clients.get(client)?.window;
    const requests = seen.get(client) ?? new Set();
    if (requests.has(request) || (window !== undefined && standingOf(window, request) !== "fresh")) continue;
    seen.set(client, requests.add(request));
    rows.push(row);
  }
  return rows;
}

/** One piece of mail in each turn of the event loop, so that votes on this thread pass between them. */
function deliverFirst(pool: SignedPool): void {
  pool.current = pool.held.shift();
  if (pool.current === undefined) return;
  const { mail, applier, ms } = pool.current;
  // Leaders size batches by this time, and later entries wait for the checks as they do for the applier.
  for (const [client, more] of ms) charge(applier.spent, client, more);
  pool.deliver(mail);
  pool.current = undefined;
  if (pool.held[0]?.openTasks === 0) runSlow(() => deliverFirst(pool));
}

function threadsOf(pool: SignedPool): SignedPool["threads"] {
  if (pool.threads !== undefined) return pool.threads;
  const { engine, cluster, verifierThreads } = pool.setup;
  const key = `${Buffer.from(cluster).toString("hex")} ${engine} ${verifierThreads}`;
  try {
    const { piscina, users } = sharedPart(pool.shared, key, () => startThreads(pool.setup));
    users.add(pool);
    pool.threads = piscina;
  } catch (error) {
    fail(pool, error);
  }
  return pool.threads;
}

function startThreads({ engine, cluster, self, verifierThreads: threads }: SignedPool["setup"]): SignedThreads {
  const workerData: SignedWorkerData = { engine, cluster, name: `node${self}/verify` };
  const file = new URL(`./signed-thread${extname(import.meta.filename)}`, import.meta.url);
  const piscina = createThreadPool<SignedTask, SignedReply>({
    file,
    name: "verifySigned",
    threadName: workerData.name,
    threads,
    workerData,
  });
  countPoolThreads(piscina.threads);
  const users = new Set<SignedPool>();
  piscina.on("error", (error: unknown) => {
    for (const pool of users) fail(pool, error);
  });
  return { piscina, users };
}

function fail(pool: SignedPool, error: unknown): void {
  if (pool.isEnded) return;
  pool.isEnded = true;
  pool.warn(`the applier checks end users' signatures itself from now on: ${because(error)}; restart the node`);
  for (const [key, { piscina, users }] of pool.shared) {
    if (!users.has(pool)) continue;
    pool.shared.delete(key);
    for (const other of users) fail(other, error);
    // This rejects all open tasks, so their mail is delivered.
    piscina.destroy().catch(() => undefined);
  }
}
