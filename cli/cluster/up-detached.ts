/** `juno up --detach`: runs `juno up` as a process of its own, and returns when the cluster is ready. */

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  isClusterReady,
  isLate,
  isQuorumLost,
  type ReadinessWait,
  type Statuses,
} from "../../cluster/ops/launch/cluster-readiness.ts";
import { givenUpIn } from "../../cluster/ops/launch/given-up.ts";
import { junoEntry } from "../../cluster/ops/launch/launcher.ts";
import { layoutLine } from "../../cluster/ops/launch/layout-line.ts";
import { launchScale, timeoutScaleIn } from "../../cluster/ops/launch/process-groups.ts";
import { startProgressOf } from "../../cluster/ops/launch/start-progress.ts";
import { createStartWatch, lookAtNodes, lookMs } from "../../cluster/ops/launch/start-watch.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { commandLine } from "../../config/juno-command.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { createProgress, type Progress } from "../progress.ts";

export type Launch = {
  /** Its config.toml, if it is to run. */
  readonly gateway: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  /** Undefined for a process for each node. */
  readonly processes: number | undefined;
};

type Cluster = Launch & {
  readonly dir: string;
  readonly nodes: readonly NodeConfig[];
  /** The names of the nodes' folders. */
  readonly names: readonly string[];
};

/** The launcher's process, and the lines that it has written so far. */
type Launcher = { readonly child: ChildProcess; readonly readLog: () => string };

const readyWithinMs = 120_000;
const answerMs = 2_000;
/** Without a terminal, the progress is a line this often. */
const lineMs = 10_000;
/** Enough for the reasons of several processes, or for one stack trace. */
const quotedLinesMax = 30;

export async function upDetached(context: Context, cluster: Cluster): Promise<void> {
  const { dir, gateway, env, processes } = cluster;
  const log = join(dir, "up.log");
  using held = new DisposableStack();
  const output = held.adopt(openSync(log, "a", 0o600), closeSync);
  inheritOwner(log);
  const input = held.adopt(openSync(log, "r"), closeSync);
  const earlierBytes = fstatSync(output).size;
  const args = [junoEntry(), "up", "--dir", dir, ...(gateway === undefined ? ["--no-gateway"] : [])];
  if (processes !== undefined) args.push("--processes", `${processes}`);
  // The nodes' lines go to stdout, and are in their own logs too.
  const child = spawn(process.execPath, args, {
    env,
    detached: true,
    windowsHide: true,
    stdio: ["ignore", "ignore", output],
  });
  const readLog = (): string => textFrom(input, earlierBytes);
  const stopping = commandLine("down", "--dir", dir);
  const progress = createProgress(context.process.stderr, "nodes", lineMs);
  const end = await untilReady(cluster, { child, readLog }, progress).finally(() => {
    progress.finish();
    child.unref();
  });
  if (end === "stopped") {
    fail(context, exitCodes.failed, `the cluster stopped while it was starting:\n${readLog().trimEnd()}`);
  } else if (end === "no quorum") {
    const next = `The launcher still restarts nodes that crash. To stop it: ${stopping}`;
    fail(context, exitCodes.failed, `too few nodes can start for a quorum. ${givenUpText(readLog(), log)}\n${next}`);
  } else if (end === "late") {
    fail(context, exitCodes.pending, `the cluster runs, but does not answer yet; see ${log}. To stop it: ${stopping}`);
  } else {
    const layout = layoutLine(end.filter((status) => status !== undefined));
    if (layout !== undefined) context.process.stderr.write(`${layout}\n`);
    if (givenUpIn(readLog()).length > 0) context.process.stderr.write(`${givenUpText(readLog(), log)}\n`);
    const late = cluster.nodes.filter((_, at) => isLate(end[at])).map(({ node }) => node.name);
    if (late.length > 0)
      context.process.stderr.write(
        `Down or behind: ${late.join(", ")}. For details: ${commandLine("status", "--dir", dir)}\n`,
      );
    context.process.stderr.write(`The cluster is ready, and runs in the background. To stop it: ${stopping}\n`);
  }
}

function textFrom(file: number, offset: number): string {
  const bytes = Buffer.alloc(Math.max(0, fstatSync(file).size - offset));
  return bytes.toString("utf8", 0, readSync(file, bytes, { position: offset }));
}

/** Quotes the processes' lines without the launcher's summaries. A process that keeps crashing repeats its reason, which is quoted once. */
function givenUpText(text: string, log: string): string {
  const lines = text.split("\n").filter((line) => line.includes(" | ") && !line.endsWith(" commands/s"));
  const distinct = new Set(lines.reverse());
  return [`Some processes failed; from ${log}:`, ...[...distinct].slice(0, quotedLinesMax).reverse()].join("\n");
}

/** Resolves to each node's status, if it answers, once the cluster is ready. */
async function untilReady(
  { nodes, names, processes, gateway, env }: Cluster,
  { child, readLog }: Launcher,
  progress: Progress,
): Promise<Statuses | "stopped" | "no quorum" | "late"> {
  const scale = launchScale(nodes, processes);
  const until = performance.now() + readyWithinMs * scale;
  const givenUp = new Set<string>();
  const wait: ReadinessWait = { gateway, env, scale, names, givenUp };
  const ids = nodes.map(({ node }) => node.id);
  const asks = nodes.map(
    ({ node }) =>
      () =>
        readStatus(node.data, answerMs * scale, "brief"),
  );
  const watch = createStartWatch(asks, timeoutScaleIn(nodes.length, processes));
  for (; ; await sleep(lookMs)) {
    for (const name of givenUpIn(readLog())) givenUp.add(name);
    await lookAtNodes(watch);
    const { statuses, steps } = watch;
    const { part, text } = startProgressOf(steps);
    const awaited = gateway === undefined || statuses.some(isLate) ? "the nodes to catch up" : "the gateway";
    progress.update(part, 1, text ?? `waiting for ${awaited}`);
    if (await isClusterReady(wait, statuses)) return statuses;
    if ((child.exitCode ?? child.signalCode) !== null) return "stopped";
    if (isQuorumLost(wait, statuses, ids)) return "no quorum";
    if (performance.now() > until) return "late";
  }
}
