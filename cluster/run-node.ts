/**
 * Runs one node in this process, with its log lines, control socket and HTTP server.
 *
 *     const config = readNodeConfig("juno-data/node0/config.toml", process.env, {});
 *     if (!config.ok) throw new Error(config.reason);
 *     const node = await runNode(config.value);
 *     if (node === "stopped" || !node.ok) throw new Error("the node did not start");
 *     console.log("listening on", node.value.addresses.clients);
 *     await node.value.stop();
 *
 * It logs its status on SIGUSR2, installs no other signal handlers, and never ends the process.
 */

import { addAbortListener } from "node:events";
import { setFlagsFromString } from "node:v8";
import type { Logger } from "pino";
import { readVersion } from "../config/files/application-versions.ts";
import { isTemporary } from "../config/files/encrypted-key.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { lockFolder } from "../ledger/store/lock.ts";
import type { Checked } from "../wire/types.ts";
import { endFirstStart } from "./files/first-start.ts";
import { OldStoreError, oldStoreReason, unmarkRestoredStore } from "./files/old-store.ts";
import { flawOfOldStore, noteReached } from "./files/reached.ts";
import { recordOrderlyStop } from "./files/starts-file.ts";
import { stuckMs } from "./http/limits.ts";
import { openHttp } from "./http/open-http.ts";
import { stuckText } from "./http/readiness.ts";
import { startLastingNode } from "./node/lasting-node.ts";
import { openNodeHealth, resetParts, withHealth } from "./node/node-health.ts";
import { setUpNode } from "./node/node-setup.ts";
import { isAbortedStart, type NodeEvents, type RunningNode } from "./node/start-node.ts";
import { logStop } from "./ops/launch/stop-signals.ts";
import { controlPath } from "./status/control-path.ts";
import { startingStatus } from "./status/idle-status.ts";
import { healthReporter } from "./status/node-parts.ts";
import type { NodeStatus, Replayed, Wanted } from "./status/node-status.ts";
import { type Closable, serveControl } from "./status/serve-control.ts";
import { openTextLog } from "./text-log.ts";
import type { ThreadOwner } from "./threads/thread-owner.ts";
import { watchExpiry } from "./tls/expiry.ts";

export type NodeProcess = {
  /** Where it listens, with the real ports; "" while it has left the others. */
  readonly addresses: { readonly peers: string; readonly clients: string };
  /** Stops the node; may be called again. */
  readonly stop: () => Promise<void>;
  /** Resolves with the reason if the node fails; it is stopped then. */
  readonly failed: Promise<string>;
  /** The reason as soon as the node has failed, also during a stop, or was stopped while it was stuck. */
  readonly failure: () => string | undefined;
  /** Whether the store is in the middle of a write. */
  readonly waitsForDisk: () => boolean;
};

/**
 * Lets the heap of a thread grow to three times its live data, rather than two, before V8 marks it all. A flooded node's threads need
 * some 10 MB each and marked them twice a second, for a twentieth of all processor time.
 */
const heapFlags = "--heap-growing-percent=200";
/** With a changed flag V8 refuses all precompiled code, and a thread takes half a second longer to start. So only a node at work sets it. */
const workedMicros = 3_000_000;

/** How often the node writes down how far it has come. */
const reachedEveryMs = 60_000;

/**
 * Starts the node, unless `stop` aborts before it runs; after that the caller stops it. `configuration: true` marks a reason that a
 * change of the configuration removes.
 */
export function runNode(given: NodeConfig, stop?: AbortSignal): Promise<NodeStart> {
  return runNodeOn(undefined, given, stop);
}

/**
 * Like `runNode`, on threads that other nodes of this process may share.
 * @internal Its declaration would bring those of all actors into the package.
 */
export async function runNodeOn(
  threads: ThreadOwner | undefined,
  given: NodeConfig,
  stop?: AbortSignal,
): Promise<NodeStart> {
  const config = structuredClone(given);
  const logger = await loggerOf(config);
  if (stop !== undefined) logStop(stop, logger);
  const setup = setUpNode(config, threads?.nodes);
  if (!setup.ok) return { ok: false, reason: setup.reason, configuration: !isTemporary(setup) };
  const lock = lockFolder(config.node.data);
  if (!lock.ok) return { ok: false, reason: lock.reason, configuration: false };
  let node: RunningNode | undefined;
  let replayed: Replayed = { applied: 0, total: 0 };
  let needed: string | undefined;
  const health = openNodeHealth(config.node.data, (text) => logger.warn(text));
  const onNote: NodeEvents["onNote"] = ({ level, text, facts, health: part }) => {
    needed = Object(facts).startNeeds ?? needed;
    if (part !== undefined) health.parts.set(part.name, part);
    logger[level](facts, text);
  };
  const status = async (wanted?: Wanted): Promise<NodeStatus> => {
    if (needed !== undefined && readVersion(config.node.application ?? "", needed) !== undefined) needed = undefined;
    if (node !== undefined && needed === undefined) return withHealth(await node.status(wanted), health);
    return withHealth(startingStatus(setup.value, replayed, needed), health);
  };
  const report = (): void => {
    status(setup.value.application === undefined ? "everything" : "brief").then(
      (status) => logger.info({ status }, "status, as asked for by SIGUSR2"),
      () => undefined,
    );
  };
  process.on("SIGUSR2", report);
  let control: Closable | undefined;
  let http: Closable | undefined;
  const showReplay = progressOf(logger);
  const diskWait = new Int32Array(new SharedArrayBuffer(4));
  try {
    // At once: a slow start may be killed before it has unwound.
    using _ = stop && addAbortListener(stop, () => recordOrderlyStop(config.node.data));
    control = await serveControl(controlPath(config.node.data), status);
    http = await openHttp(config, setup.value, () => status("brief"), logger, healthReporter("http", onNote));
    const events: Omit<NodeEvents, "onRestart"> = {
      threads,
      onNote,
      onStore: (durable) => {
        resetParts(health);
        unmarkRestoredStore(config.node.data, durable);
        const flaw = oldStoreReason(config.node.data) ?? flawOfOldStore(config.node.key, durable);
        if (flaw !== undefined) throw new OldStoreError(flaw);
        const ended = endFirstStart(config.node.key, config.node.data);
        if (!ended.ok) throw new Error(ended.reason);
      },
      onReplay: (applied, total) => {
        replayed = { applied, total };
        showReplay(applied, total);
      },
    };
    node = await startLastingNode({ ...setup.value, diskWait }, events, stop);
  } catch (error) {
    process.off("SIGUSR2", report);
    await Promise.all([control?.close(), http?.close()]);
    lock.value.release();
    if (isAbortedStart(error, stop)) return "stopped";
    // A node on its own is restarted until its store is restored. Restarts of a shared process would keep the neighbours down.
    const configuration = error instanceof OldStoreError && (threads?.nodes ?? 1) > 1;
    return { ok: false, reason: error instanceof Error ? error.message : String(error), configuration };
  }
  const tuning = tuneHeapLater();
  const running = node;
  const note = async (): Promise<NodeStatus> => {
    const now = await running.status("brief");
    // An old store may have entered a later term, and a note of that would refuse the newest store.
    if (oldStoreReason(config.node.data) === undefined) noteReached(config.node.key, now.durable);
    return now;
  };
  const watching = watchActors(running, logger);
  let failure: string | undefined;
  const noting = setInterval(() => void note().catch(() => undefined), reachedEveryMs).unref();
  const stopWarning = watchExpiry(setup.value.tls, (text) => logger.warn(text));
  const stopNode = async (): Promise<void> => {
    if (failure === undefined) recordOrderlyStop(config.node.data);
    stopWarning();
    process.off("SIGUSR2", report);
    clearInterval(noting);
    clearInterval(tuning);
    clearInterval(watching);
    // An actor that has failed answers no more.
    const last = await Promise.race([note(), running.failed]).catch(() => undefined);
    if (last?.stuck?.includes("log")) {
      failure ??= stuckText(last.stuck);
      logger.fatal(failure);
    }
    await Promise.all([control?.close(), http?.close()]);
    await running.stop();
    lock.value.release();
  };
  if (running.addresses.peers !== "") logger.info({ ...running.addresses, ...config.verifier }, "listening");
  const failed = running.failed.catch(async (error: Error) => {
    failure = error.message;
    logger.fatal(error.message);
    await stopNode();
    return error.message;
  });
  const waitsForDisk = (): boolean => Atomics.load(diskWait, 0) === 1;
  return {
    ok: true,
    value: { addresses: running.addresses, stop: stopNode, failed, failure: () => failure, waitsForDisk },
  };
}

/** The node, the reason why it did not start, or "stopped" if it was stopped during its start. */
export type NodeStart =
  | "stopped"
  | Exclude<Checked<NodeProcess>, { ok: false }>
  | {
      readonly ok: false;
      readonly reason: string;
      readonly configuration: boolean;
    };

/** The flag applies to all threads. */
function tuneHeapLater(): NodeJS.Timeout {
  const atStart = process.cpuUsage();
  const timer = setInterval(() => {
    if (process.cpuUsage(atStart).user < workedMicros) return;
    clearInterval(timer);
    setFlagsFromString(heapFlags);
  }, 1_000);
  return timer.unref();
}

async function loggerOf({ node, log: { level, pretty } }: NodeConfig): Promise<Logger> {
  const readable = pretty === "always" || (pretty === "auto" && process.stderr.isTTY);
  if (!readable) return openTextLog(node.name, level);
  const { prettyFactory } = await import("pino-pretty");
  return openTextLog(node.name, level, prettyFactory({ ignore: "pid,hostname" }));
}

/** Keeps a question open at each actor, so that a stuck one is noticed although nobody asks. Logs each change. */
function watchActors(node: RunningNode, logger: Logger): NodeJS.Timeout {
  let before = "";
  const look = async (): Promise<void> => {
    const { stuck = [] } = await node.status("brief");
    if (stuck.join() === before) return;
    before = stuck.join();
    if (stuck.length > 0) logger.error(stuckText(stuck));
    else logger.info("all actors answer again");
  };
  return setInterval(() => void look().catch(() => undefined), stuckMs / 2).unref();
}

/** Logs the progress of a long replay, at most once a second. */
function progressOf(logger: Logger): (applied: number, total: number) => void {
  let loggedAt = Date.now();
  return (applied, total) => {
    if (applied < total && Date.now() - loggedAt < 1_000) return;
    loggedAt = Date.now();
    logger.info({ applied, total }, "replaying the log");
  };
}
