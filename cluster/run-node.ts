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
import { setFlagsFromString } from "node:v8";
import { type Logger, pino } from "pino";
import { lockFolder } from "../ledger/store/lock.ts";
import type { Checked } from "../wire/types.ts";
import { endFirstStart } from "./files/first-start.ts";
import { flawOfOldStore, noteReached } from "./files/reached.ts";
import { openHttp } from "./http/open-http.ts";
import { startLastingNode } from "./node/lasting-node.ts";
import { setUpNode } from "./node/node-setup.ts";
import { isAbortedStart, type NodeEvents, type RunningNode } from "./node/start-node.ts";
import type { NodeConfig } from "./node-config.ts";
import { controlPath } from "./status/control-path.ts";
import { startingStatus } from "./status/idle-status.ts";
import type { NodeStatus, Replayed, Wanted } from "./status/node-status.ts";
import { type Closable, serveControl } from "./status/serve-control.ts";
import { watchExpiry } from "./tls/expiry.ts";

export type NodeProcess = {
  readonly addresses: RunningNode["addresses"];
  /** Stops the node; may be called again. */
  readonly stop: () => Promise<void>;
  /** Resolves with the reason if the node fails; it is stopped then. */
  readonly failed: Promise<string>;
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
export async function runNode(config: NodeConfig, stop?: AbortSignal): Promise<NodeStart> {
  const logger = loggerOf(config);
  const setup = setUpNode(config);
  if (!setup.ok) return { ok: false, reason: setup.reason, configuration: true };
  const lock = lockFolder(config.node.data);
  if (!lock.ok) return { ok: false, reason: lock.reason, configuration: false };
  let node: RunningNode | undefined;
  let replayed: Replayed = { applied: 0, total: 0 };
  const status = async (wanted?: Wanted): Promise<NodeStatus> =>
    node === undefined ? startingStatus(setup.value, replayed) : node.status(wanted);
  let control: Closable | undefined;
  let http: Closable | undefined;
  const showReplay = progressOf(logger);
  try {
    control = await serveControl(controlPath(config.node.data), status);
    http = await openHttp(config, setup.value, () => status("brief"), logger);
    const events: Omit<NodeEvents, "onRestart"> = {
      onNote: ({ level, text, facts }) => logger[level](facts, text),
      onStore: (durable) => {
        const flaw = flawOfOldStore(config.node.key, durable);
        if (flaw !== undefined) throw new Error(flaw);
        const ended = endFirstStart(config.node.key, config.node.data);
        if (!ended.ok) throw new Error(ended.reason);
      },
      onReplay: (applied, total) => {
        replayed = { applied, total };
        showReplay(applied, total);
      },
    };
    node = await startLastingNode(setup.value, events, stop);
  } catch (error) {
    await Promise.all([control?.close(), http?.close()]);
    lock.value.release();
    if (isAbortedStart(error, stop)) return "stopped";
    return { ok: false, reason: error instanceof Error ? error.message : String(error), configuration: false };
  }
  const tuning = tuneHeapLater();
  const running = node;
  const report = (): void => {
    running.status().then(
      (status) => logger.info({ status }, "status, as asked for by SIGUSR2"),
      () => undefined,
    );
  };
  process.on("SIGUSR2", report);
  const note = async (): Promise<void> => noteReached(config.node.key, (await running.status("brief")).durable);
  const noting = setInterval(() => void note().catch(() => undefined), reachedEveryMs).unref();
  const stopWarning = watchExpiry(setup.value.tls, (text) => logger.warn(text));
  const stopNode = async (): Promise<void> => {
    stopWarning();
    process.off("SIGUSR2", report);
    clearInterval(noting);
    clearInterval(tuning);
    // An actor that has failed answers no more.
    await Promise.race([note(), running.failed]).catch(() => undefined);
    await Promise.all([control?.close(), http?.close()]);
    await running.stop();
    lock.value.release();
  };
  if (running.addresses.peers !== "") logger.info({ ...running.addresses, ...config.verifier }, "listening");
  const failed = running.failed.catch(async (error: Error) => {
    logger.fatal(error.message);
    await stopNode();
    return error.message;
  });
  return { ok: true, value: { addresses: running.addresses, stop: stopNode, failed } };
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

function loggerOf(config: NodeConfig): Logger {
  const { level, pretty } = config.log;
  const readable = pretty === "always" || (pretty === "auto" && process.stderr.isTTY);
  const base = { node: config.node.name };
  if (!readable) return pino({ level, base }, pino.destination({ dest: 2, sync: true }));
  return pino({
    level,
    base,
    transport: { target: "pino-pretty", options: { destination: 2, ignore: "pid,hostname" } },
  });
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
