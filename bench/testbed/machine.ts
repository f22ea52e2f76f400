/** The node processes of a benchmark on one machine. Arguments and results are plain data, so that the launcher can call them over SSH. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { auditInParallel } from "../../cli/storage/parallel-audit.ts";
import { nodeEnvironment } from "../../cluster/ops/launch/node-environment.ts";
import { groupName } from "../../cluster/ops/launch/process-groups.ts";
import { askToStop, canSignal, launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import type { CommittedCommand } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { junoEntry } from "../data/installation.ts";
import { namedThreadsMs, processUs, threadsObstacle } from "./thread-times.ts";

type Start = {
  /** As for `--set`. */
  readonly settings: readonly string[];
  /** The command that enters the node's network. */
  readonly enter: readonly string[];
  readonly checkout: string | undefined;
  /** Further nodes of its process. Its name stands for the process in `cpuMs`, `log` and `stop`. */
  readonly neighbours?: readonly string[];
  /** The node takes the machine to have so many. */
  readonly processors?: number | undefined;
};

/** The running totals of a node, and of all cores of its machine. */
export type NodeReading = {
  readonly status: NodeStatus;
  readonly threadsMs: Readonly<Record<string, number>>;
  readonly coresBusyMs: number;
  readonly coresIdleMs: number;
};

/** One client's entries: distinct commands after a log index, and the copies of commands in the whole log, which must take no effect. */
export type Logged = { commands: number; repeats: number };

/** Each function takes a node's name. */
export type Machine = {
  /** Starts a node, and resolves with the reason when it has ended. */
  readonly run: (name: string, start: Start) => Promise<string>;
  readonly status: (name: string) => Promise<NodeStatus>;
  readonly cpuMs: (name: string) => Promise<number>;
  readonly reading: (name: string) => Promise<NodeReading>;
  /** The messages that it has logged. */
  readonly log: (name: string) => Promise<string>;
  /** Signals at once, and waits for the end. */
  readonly stop: (name: string, by: "SIGKILL" | "SIGTERM") => Promise<void>;
  /** Audits a stopped node's log, and counts each client's commands after a log index. */
  readonly audit: (name: string, after: number) => Promise<Logged[]>;
};

export const canSuspend: boolean = canSignal;

/** A node that takes longer to stop is killed. */
const stopMs = 10_000;
/** Each try waits a quarter of a second for busy actors. */
const freshTries = 20;

/** `dir` has the cluster's files. */
export function machineAt(dir: string, signal: AbortSignal, children: Map<string, ChildProcess> = new Map()): Machine {
  const status = async (name: string): Promise<NodeStatus> => {
    const read = await readStatus(join(dir, name, "data"), 10_000, "brief");
    if (!read.ok) throw new Error(read.reason);
    return read.value;
  };
  /** A brief status repeats the previous times of an actor that is late. */
  const freshStatus = async (name: string, triesLeft = freshTries): Promise<NodeStatus> => {
    const read = await status(name);
    return read.busy?.length && triesLeft > 1 ? freshStatus(name, triesLeft - 1) : read;
  };
  return {
    run: async (name, { settings, enter, checkout, neighbours = [], processors }) => {
      const log = join(dir, `${name}.log`);
      const configs = [name, ...neighbours].flatMap((node) => ["--config", join(dir, node, "config.toml")]);
      const preload = processors === undefined ? [] : ["--import", reportingProcessors(processors)];
      const command = [...enter, process.execPath, ...preload, junoEntry(checkout), "start", ...configs];
      const child = spawnLogged([...command, ...settings.flatMap((one) => ["--set", one])], log);
      children.set(name, child);
      const [code, by] = await once(child, "exit");
      const lastWords = lastWordsIn(readFileSync(log, "utf8"));
      return `${groupName([name, ...neighbours])} ${endText(code, by)}${lastWords && `: ${lastWords}`}`;
    },
    status,
    reading: async (name) => readingOf(await (threadsObstacle() ? freshStatus(name) : status(name))),
    log: async (name) => readFileSync(join(dir, `${name}.log`), "utf8"),
    audit: (name, after) => countAudited(dir, name, after, signal),
    // Asking would disturb the node.
    cpuMs: async (name) =>
      threadsObstacle() === undefined ? processUs(children.get(name)?.pid ?? 0) / 1000 : (await status(name)).cpuMs,
    stop: async (name, by) => {
      const child = children.get(name);
      if (child !== undefined) await endChild(child, by);
    },
  };
}

/** A module that makes Node.js report so many processors. Nodes have no setting for that, since more threads than cores only slow them. */
function reportingProcessors(count: number): string {
  const imports = 'import os from "node:os"; import { syncBuiltinESMExports } from "node:module";';
  return `data:text/javascript,${imports} os.availableParallelism = () => ${count}; syncBuiltinESMExports();`;
}

/** Why a node or gateway has ended that the benchmark did not stop. They exit with 0 only if they were asked to stop. */
export function endText(code: number | null, signal: NodeJS.Signals | null): string {
  return code === 0
    ? "was stopped from outside, by a signal or the end of its input"
    : `ended by itself (${signal ?? code})`;
}

/** A node whose state differs says where it keeps that state, and what its next start does. A benchmark deletes the folder instead. */
function lastWordsIn(log: string): string {
  const last = log.trimEnd().split("\n").at(-1) ?? "";
  return last.replace(/(differs from the one that validators agree on).*/, "$1");
}

function readingOf(status: NodeStatus): NodeReading {
  // Linux adds the verifying threads, and is also up to date for an actor that was too busy to report.
  const counted = threadsObstacle() === undefined ? namedThreadsMs(status.pid) : {};
  return {
    status,
    threadsMs: Object.keys(counted).length > 0 ? counted : (status.threadsCpuMs ?? {}),
    ...readCores(),
  };
}

function readCores(): Pick<NodeReading, "coresBusyMs" | "coresIdleMs"> {
  const cores = cpus().map(({ times }) => times);
  return {
    coresBusyMs: cores.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
    coresIdleMs: cores.reduce((sum, { idle }) => sum + idle, 0),
  };
}

/**
 * Returns a function that gives the share of this machine that other programs have used since this call. It takes the processor time
 * that the benchmark's nodes and gateway have used meanwhile.
 */
export function watchOtherPrograms(): (childrenMs: number) => number {
  const before = readProcessorUse(0);
  return (childrenMs) => otherProgramsBetween(before, readProcessorUse(childrenMs));
}

/** The running totals of a machine's processors. `ownMs` is the part that the benchmark has used. */
export type ProcessorUse = Pick<NodeReading, "coresBusyMs" | "coresIdleMs"> & {
  readonly processors: number;
  readonly ownMs: number;
  readonly atMs: number;
};

/** This process and `childrenMs` count as the benchmark's own. */
export function readProcessorUse(childrenMs: number): ProcessorUse {
  const { user, system } = process.cpuUsage();
  const ownMs = (user + system) / 1000 + childrenMs;
  return { ...readCores(), processors: cpus().length, ownMs, atMs: performance.now() };
}

export function otherProgramsBetween(before: ProcessorUse, after: ProcessorUse): number {
  const busyMs = after.coresBusyMs - before.coresBusyMs;
  const busy = busyMs / Math.max(1, busyMs + after.coresIdleMs - before.coresIdleMs);
  const own = (after.ownMs - before.ownMs) / Math.max(1, after.processors * (after.atMs - before.atMs));
  return Math.max(0, busy - own);
}

async function countAudited(dir: string, name: string, after: number, signal: AbortSignal): Promise<Logged[]> {
  const founding = readGenesisFile(join(dir, "genesis.json"));
  if (!founding.ok) throw new Error(founding.reason);
  const { genesis } = founding.value;
  const seen = genesis.clients.map(() => new Set<number>());
  const counts = genesis.clients.map((): Logged => ({ commands: 0, repeats: 0 }));
  const onCommitted = ({ index, client, request }: CommittedCommand): void => {
    signal.throwIfAborted();
    // Validators' reports are not counted.
    const logged = counts[client];
    if (logged === undefined) return;
    if (seen[client]?.has(request)) logged.repeats++;
    else if (index > after) logged.commands++;
    seen[client]?.add(request);
  };
  const engine = "simd";
  const { verify } = await loadEngine(engine);
  const files = [ledgerFileOf(dir, name)];
  const report = await auditInParallel({ files, genesis, verify, onCommitted, engine });
  signal.throwIfAborted();
  if (!report.ok) throw new Error(`the audit of ${name} failed: ${report.reason}`);
  if (report.first > 1) throw new Error(`${name} has pruned its log; leave out --audit or log.keepEntries`);
  return counts;
}

export function ledgerFileOf(dir: string, name: string): string {
  return join(dir, name, "data", "ledger.sqlite");
}

/** Nodes get the environment's settings as flags, which the run file records (node-settings.ts). */
export function environmentWithoutSettings(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("JUNO_")));
}

/** Starts a node or a gateway, whose messages go to a file. */
export function spawnLogged([program = "", ...args]: readonly string[], logFile: string): ChildProcess {
  const log = openSync(logFile, "a");
  try {
    // Nodes stop when this pipe closes, also if this process dies.
    return spawn(program, args, {
      stdio: ["pipe", "ignore", log],
      env: { ...nodeEnvironment, ...environmentWithoutSettings(), ...launchedMark },
    });
  } finally {
    closeSync(log);
  }
}

/** Stops a process that was started here, and waits for its end. */
export async function endChild(child: ChildProcess, by: NodeJS.Signals = "SIGTERM"): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null || child.pid === undefined) return;
  const ended = once(child, "exit");
  if (by === "SIGTERM") askToStop(child);
  else child.kill(by);
  // It may be suspended.
  if (canSuspend) child.kill("SIGCONT");
  const late = setTimeout(() => child.kill("SIGKILL"), stopMs);
  await ended;
  clearTimeout(late);
}
