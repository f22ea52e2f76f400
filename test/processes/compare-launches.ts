/**
 * Measures `juno up` with and without `--processes`, one launch after the other:
 *
 *     node test/processes/compare-launches.ts --nodes 20 [--warm] [--sync-ms 5] [--seconds 30] [each auto 4 ...]
 *
 * `each` is a process for each node. The first launch is the base of the ratios. Needs Linux and a quiet machine, and `cc` for `--sync-ms`.
 */

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { junoEntry } from "../../bench/data/installation.ts";
import { mustHave } from "../../bench/data/must-have.ts";
import { equalFloods } from "../../bench/experiment/flood-treatment.ts";
import { silentSession } from "../../bench/experiment/session.ts";
import { warmUp } from "../../bench/experiment/warm-up.ts";
import { measureFlood, measureOneByOne } from "../../bench/load/measure-flood.ts";
import { demoOf, startDriver } from "../../bench/load/workloads.ts";
import { connectSenders } from "../../bench/testbed/bench-cluster.ts";
import { endChild } from "../../bench/testbed/machine.ts";
import { processUs } from "../../bench/testbed/thread-times.ts";
import { endedTerms } from "../../bench/testbed/watch-nodes.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { builtShim } from "../ledger/faults/shim.ts";

const { values, positionals } = parseArgs({
  options: {
    nodes: { type: "string", default: "20" },
    seconds: { type: "string", default: "30" },
    "sync-ms": { type: "string" },
    checkout: { type: "string" },
    warm: { type: "boolean" },
  },
  allowPositionals: true,
});
const nodes = Number(values.nodes);
const loneCommands = 20;
const idleMs = 4_000;
const session = {
  ...silentSession(new AbortController().signal, 1),
  engine: "simd",
  set: [],
  settings: new Map(),
} as const;

function slowSyncs(): Record<string, string> {
  if (values["sync-ms"] === undefined) return {};
  const shim = builtShim("slow-syncs.c");
  if (shim === undefined) throw new Error("--sync-ms needs cc");
  return { LD_PRELOAD: shim, SLOW_SYNC_MS: values["sync-ms"] };
}

async function measure(processes: string): Promise<Record<string, number>> {
  await using cleaning = new AsyncDisposableStack();
  const dir = mkdtempSync(join(tmpdir(), "juno-launch-"));
  cleaning.defer(() => rmSync(dir, { recursive: true, force: true }));
  const layout = mustHave(await initCluster({ dir, nodes, clients: 1, admins: 1, gateway: true, basePort: 0 }));
  const flags = processes === "each" ? [] : ["--processes", processes];
  const startedAt = performance.now();
  const launcher = spawn(process.execPath, [junoEntry(values.checkout), "up", "--dir", dir, ...flags], {
    stdio: ["ignore", "ignore", "pipe"],
    env: { ...process.env, ...slowSyncs() },
  });
  let messages = "";
  launcher.stderr.on("data", (data) => (messages += data));
  const onEarlyEnd = (): never => {
    throw new Error(`juno up has ended:\n${messages}`);
  };
  launcher.once("close", onEarlyEnd);
  cleaning.defer(() => endChild(launcher.off("close", onEarlyEnd)));
  const senders = await connectSenders(layout, 1, {});
  cleaning.defer(async () => void (await senders[0]?.client.close()));
  const driver = await startDriver(senders, demoOf(1), session);
  const firstAnswer = (performance.now() - startedAt) / 1000;
  const statuses = (): Promise<NodeStatus[]> =>
    Promise.all(layout.nodes.map((node) => statusOf(join(node.dir, "data"))));
  const first = await statuses();
  const pids = [...new Set(first.map(({ pid }) => pid))];
  const cpuMs = async (): Promise<number> => pids.reduce((sum, pid) => sum + processUs(pid) / 1000, 0);
  const target = { driver, signal: session.signal, cpuMs };
  const startCpuSeconds = (await cpuMs()) / 1000;
  const { single } = equalFloods(demoOf(1), { seconds: Number(values.seconds) });
  const flood = await measureFlood(target, single);
  const memories = new Map((await statuses()).map(({ pid, rssBytes }) => [pid, rssBytes / 2 ** 20]));
  const processNodes = Math.ceil(nodes / pids.length);
  if (values.warm) await warmUp(target, { floods: [single], extent: "steady", processNodes }, session);
  const warmed = values.warm ? await measureFlood(target, { ...single, seconds: 15 }) : undefined;
  const last = await statuses();
  const lone = await measureOneByOne(target, loneCommands);
  const beforeIdleMs = await cpuMs();
  await sleep(idleMs);
  const ended = (all: NodeStatus[]): number => endedTerms(all, "failed") + endedTerms(all, "planned");
  return {
    processes: pids.length,
    "first answer, s": firstAnswer,
    "processor seconds of the start": startCpuSeconds,
    "first flood, commands/s": flood.commandsPerSecond,
    "µs for a command and node": flood.cpuUsPerCommand / nodes,
    "memory after it, MiB": memories.values().reduce((sum, mebibytes) => sum + mebibytes, 0),
    ...(warmed && { "warmed flood, commands/s": warmed.commandsPerSecond }),
    "leader changes": ended(last) - ended(first),
    "lone command, median ms": lone.p50Ms,
    "idle, % of a processor": (100 * ((await cpuMs()) - beforeIdleMs)) / idleMs,
  };
}

/** A quorum answers before the last node has started. */
async function statusOf(folder: string): Promise<NodeStatus> {
  for (;;) {
    const status = await readStatus(folder, 60_000, "brief");
    if (status.ok && status.value.starting === undefined) return status.value;
    await sleep(200);
  }
}

let base: Record<string, number> | undefined;
for (const processes of positionals.length > 0 ? positionals : ["each", "auto"]) {
  const figures = await measure(processes);
  console.log(`${nodes} nodes, ${processes === "each" ? "a process for each" : `--processes ${processes}`}`);
  for (const [name, value] of Object.entries(figures)) {
    const ratio = base?.[name] ? `  ${(value / base[name]).toFixed(2)} x` : "";
    console.log(`  ${name.padEnd(32)}${Number(value.toPrecision(4)).toLocaleString("en").padStart(8)}${ratio}`);
  }
  base ??= figures;
}
