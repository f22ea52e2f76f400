/** Runs all nodes of a cluster on this machine: starts them, shows their output and state, and stops them. */

import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { because } from "../../../config/files/because.ts";
import { readNodeConfig } from "../../../config/node-config.ts";
import type { Environment } from "../../../config/settings/layers.ts";
import { stopScale } from "../../../config/shared-processors.ts";
import { gatewayDrainMs } from "../../http/limits.ts";
import { leftOutText, nodeOfLine } from "../../text-log.ts";
import { type BackOff, backOffDefault } from "./back-off.ts";
import { isClusterReady } from "./cluster-readiness.ts";
import { crashesMax, gatewayName, givenUpLine } from "./given-up.ts";
import { launcherView, type Output, type View } from "./launcher-view.ts";
import { layoutLine } from "./layout-line.ts";
import { openNodeLog } from "./node-log.ts";
import { isStarted, poll, type Watched } from "./node-polling.ts";
import { groupName, launchScale, processGroups, timeoutScaleIn } from "./process-groups.ts";
import { type End, type Supervisor, supervise } from "./supervisor.ts";

export type UpOptions = {
  /** The name and the config.toml of each node. */
  readonly nodes: readonly { readonly name: string; readonly config: string }[];
  /** The gateway's config.toml, to run it too. The cluster does not depend on it: its end changes no exit code. */
  readonly gateway?: string;
  /** The environment of the nodes. */
  readonly env: Environment;
  /** The number of processes that the nodes share. Default: one for each. */
  readonly processes?: number | undefined;
  /** Stops the cluster in order. */
  readonly stop: AbortSignal;
  /** Kills it. */
  readonly kill?: AbortSignal;
  readonly stdout: Output;
  readonly stderr: Output;
  /** The program that runs nodes when called with `start` and a `--config FILE` for each, and the gateway with `gateway`. Default: the `juno` command. */
  readonly entry?: string;
  readonly backOff?: BackOff;
  /** Milliseconds from SIGTERM to SIGKILL. */
  readonly stopMs?: number;
  readonly pollMs?: number;
  /** How often a line reports the state if there is no terminal. */
  readonly summaryMs?: number;
  /** Lines that stay visible on a terminal while the logs scroll. */
  readonly pinned?: readonly string[];
};

export type UpReport = {
  /** 0: all nodes ended in order; 1: one did not; 2: one has a wrong configuration. */
  readonly exitCode: 0 | 1 | 2;
  readonly nodes: readonly { readonly name: string; readonly restarts: number; readonly end: End }[];
};

/** Runs the cluster until it is stopped or every node is down for good. Starts nothing if a configuration is wrong. */
export async function up(options: UpOptions): Promise<UpReport> {
  const folders = options.nodes.map(({ config }) => readNodeConfig(config, options.env, {}));
  const flaws = folders.flatMap((config) => (config.ok ? [] : [config.reason]));
  if (flaws.length > 0) {
    options.stderr.write(`${flaws.join("\n")}\n`);
    return { exitCode: 2, nodes: [] };
  }
  const watched: Watched[] = [];
  let gateway: Supervisor | undefined;
  const hold = (held: boolean) => {
    for (const { supervisor } of watched) supervisor.hold(held);
    gateway?.hold(held);
  };
  const { stdout, stderr, summaryMs = 10_000, pinned = [] } = options;
  const names = [...options.nodes.map(({ name }) => name), ...(options.gateway === undefined ? [] : [gatewayName])];
  const view = launcherView({ names, stdout, stderr, summaryMs, pinned, hold });
  // The terminal was closed, or a reader such as `head` has read enough: stop the cluster. A full disk only loses lines.
  const closed = new AbortController();
  const onError = ({ code }: NodeJS.ErrnoException) => {
    if (code !== "ENOSPC" && code !== "EDQUOT") closed.abort();
  };
  for (const output of [options.stdout, options.stderr]) output.on("error", onError);
  const configs = folders.filter((config) => config.ok).map(({ value }) => value);
  const start: Start = { isReady: false, givenUp: new Set(), scale: launchScale(configs, options.processes) };
  const nodes = configs.map(({ node }, index) => ({ name: "", config: "", ...options.nodes[index], index, node }));
  for (const group of processGroups(nodes, options.processes)) {
    const members = group.map(({ node, ...member }) => ({ ...member, logName: node.name }));
    const { supervisor: shared, leftOut } = superviseProcess(options, view, start, "start", members);
    for (const { name, node, index } of group) {
      const state: Supervisor["state"] = () =>
        leftOut.has(index) ? { kind: "down", end: leftOutEnd } : shared.state();
      watched.push({
        name,
        dataFolder: node.data,
        supervisor: { ...shared, state },
        status: undefined,
        before: undefined,
      });
    }
  }
  if (options.gateway !== undefined)
    gateway = superviseProcess(options, view, start, "gateway", [
      { name: gatewayName, config: options.gateway, index: watched.length },
    ]).supervisor;
  await run(options, watched, gateway, view, start, AbortSignal.any([options.stop, closed.signal]));
  view.close();
  for (const output of [options.stdout, options.stderr]) output.removeListener("error", onError);
  return report(watched);
}

/** The time between two rounds of polling, and the wait for each status, at `timeoutScale` 1. */
const statusMs = 500;

const leftOutEnd: End = { code: 2, signal: null, how: "left out of its process" };

/** `givenUp` names the members that kept crashing, or went down for good, before the cluster was ready. `scale` multiplies the waits. */
type Start = { isReady: boolean; readonly givenUp: Set<string>; readonly scale: number };

function giveUp(start: Start, view: View, members: readonly Member[]): void {
  const names = members.map(({ name }) => name).filter((name) => !start.givenUp.has(name));
  if (start.isReady || names.length === 0) return;
  for (const name of names) start.givenUp.add(name);
  view.log(undefined, givenUpLine(names));
}

/** A node or the gateway. */
type Member = {
  readonly name: string;
  readonly config: string;
  /** Its place among the names of the view. */
  readonly index: number;
  /** Its name in its log lines, which may differ from that of its folder. */
  readonly logName?: string;
};

/** `leftOut` has the indexes of the members that the running process has not started. */
function superviseProcess(
  options: UpOptions,
  view: View,
  start: Start,
  verb: "start" | "gateway",
  members: readonly Member[],
): { readonly supervisor: Supervisor; readonly leftOut: ReadonlySet<number> } {
  // In a checkout the gateway removes the types from its page's modules, which Node.js calls experimental.
  const flags = verb === "gateway" ? ["--disable-warning=ExperimentalWarning"] : [];
  const isShared = members.length > 1;
  const scale = Math.max(start.scale, stopScale(members.length));
  const command = {
    args: [...flags, options.entry ?? junoEntry(), verb, ...members.flatMap(({ config }) => ["--config", config])],
    // Only a line of JSON says which node has written it.
    env: { ...options.env, ...(isShared && { JUNO_LOG_PRETTY: "never" }) },
    backOff: options.backOff ?? backOffDefault,
    // A gateway waits for open requests, and then still answers them.
    stopMs: options.stopMs ?? (verb === "gateway" ? gatewayDrainMs + 3_000 : 5_000) * scale,
  };
  const logs = members.map((member) => ({
    ...member,
    ...openNodeLog(join(dirname(member.config), verb === "start" ? "node.log" : "gateway.log"), (error) =>
      view.log(undefined, `${member.name}: its log cannot be written to its file: ${because(error)}`),
    ),
  }));
  const name = groupName(members.map((member) => member.name));
  const subject = isShared ? `the process of ${name}` : name;
  const leftOut = new Set<number>();
  const supervisor = supervise(command, {
    onLine: (line) => {
      const writer = isShared ? nodeOfLine(line) : undefined;
      const own = logs.find(({ logName }) => writer !== undefined && logName === writer);
      // A line of the process itself, such as the reason for its end, concerns all its nodes.
      for (const log of own === undefined ? logs : [own]) log.write(line);
      if (isShared && own === undefined) view.log(undefined, `${subject}: ${line}`);
      else view.log((own ?? logs[0])?.index, line);
      if (own === undefined || !line.includes(`"msg":"${leftOutText}`)) return;
      leftOut.add(own.index);
      giveUp(start, view, [own]);
    },
    onCrash: ({ how }, livedMs, waitMs) => {
      leftOut.clear();
      view.log(undefined, `${subject} crashed (${how}) after ${seconds(livedMs)}; restarts in ${seconds(waitMs)}`);
      if (supervisor.restarts() + 1 >= crashesMax) giveUp(start, view, members);
    },
    onGone: ({ code, how }) => {
      const wrong = isShared ? "the file that it names" : members[0]?.config;
      const next =
        code === 0 ? "another program or person stopped it" : `correct ${wrong}, then start the cluster again`;
      view.log(undefined, `${subject} is down and will not be restarted (${how}): ${next}`);
      giveUp(start, view, members);
    },
  });
  for (const log of logs) void supervisor.down.then(log.close);
  return { supervisor, leftOut };
}

/** The `juno` command of the same installation: compiled if this file is. */
export function junoEntry(): string {
  return fileURLToPath(new URL(`../../../cli/juno${extname(import.meta.filename)}`, import.meta.url));
}

async function run(
  options: UpOptions,
  watched: readonly Watched[],
  gateway: Supervisor | undefined,
  view: View,
  start: Start,
  stop: AbortSignal,
): Promise<void> {
  const nodes = watched.map(({ supervisor }) => supervisor);
  const supervisors = gateway === undefined ? nodes : [...nodes, gateway];
  const allDown = Promise.all(nodes.map(({ down }) => down));
  const onStop = () => {
    view.log(
      undefined,
      `stopping ${watched.length === 1 ? "the node" : `${watched.length} nodes`}; a second Ctrl-C kills`,
    );
    for (const supervisor of supervisors) supervisor.stop();
  };
  const onKill = () => {
    for (const supervisor of supervisors) supervisor.kill();
  };
  onAbort(stop, onStop);
  if (options.kill !== undefined) onAbort(options.kill, onKill);
  let isLayoutShown = false;
  const checkReady = readyCheck(options, watched, start, () => {
    start.isReady = true;
    if (!stop.aborted) view.ready();
  });
  const onRound = (): void => {
    if (!isLayoutShown) isLayoutShown = showLayout(watched, view);
    view.watch(watched, stop.aborted);
    void checkReady();
  };
  const { pollMs = statusMs * timeoutScaleIn(watched.length, options.processes) } = options;
  const polling = poll(watched, pollMs, onRound, Math.max(pollMs, statusMs * start.scale));
  await allDown;
  gateway?.stop();
  await gateway?.down;
  await polling.end();
  view.watch(watched, stop.aborted);
  stop.removeEventListener("abort", onStop);
  options.kill?.removeEventListener("abort", onKill);
}

/** The returned function is for each round of polling. It runs one check at a time, and none after the first that passes. */
function readyCheck(
  { gateway, env }: UpOptions,
  watched: readonly Watched[],
  { givenUp, scale }: Start,
  onReady: () => void,
): () => Promise<void> {
  const names = watched.map(({ name }) => name);
  const wait = { gateway, env, names, givenUp, scale };
  let isDue = true;
  return async () => {
    if (!isDue) return;
    isDue = false;
    const statuses = watched.map(({ status }) => status);
    if (await isClusterReady(wait, statuses)) onReady();
    else isDue = true;
  };
}

/** False while a running node has not reported its layout yet. */
function showLayout(watched: readonly Watched[], view: View): boolean {
  const running = watched.filter(({ supervisor }) => supervisor.state().kind === "running");
  const statuses = running.map(({ status, busy }) => status ?? busy?.last).filter((status) => status !== undefined);
  const line = statuses.filter(isStarted).length === running.length ? layoutLine(statuses) : undefined;
  if (line !== undefined) view.log(undefined, line);
  return line !== undefined;
}

function onAbort(signal: AbortSignal, act: () => void): void {
  if (signal.aborted) act();
  else signal.addEventListener("abort", act, { once: true });
}

async function report(watched: readonly Watched[]): Promise<UpReport> {
  const nodes = await Promise.all(
    watched.map(async ({ name, supervisor }) => ({
      name,
      restarts: supervisor.restarts(),
      end: await supervisor.down,
    })),
  );
  const orderly = ({ end }: { readonly end: End }) => end.code === 0 || end.signal === "SIGTERM";
  const exitCode = nodes.some(({ end }) => end.code === 2) ? 2 : nodes.every(orderly) ? 0 : 1;
  return { exitCode, nodes };
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;
}
