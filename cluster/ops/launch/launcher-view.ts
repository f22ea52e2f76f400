/** The launcher's output: a live table below the logs on a terminal, plain lines elsewhere. */

import { addPoll, type Commits, currentRate, isCurrent } from "../../status/commit-rate.ts";
import type { NodeStatus } from "../../status/node-status.ts";
import { printable } from "../../status/printable.ts";
import { missingQuorum } from "../../status/quorum-line.ts";
import type { StatusRow } from "../../status/status-table.ts";
import { statusWarnings, type Warnings } from "../../status/status-warnings.ts";
import { childLog } from "./child-log.ts";
import { screenLines } from "./cluster-screen.ts";
import { type LiveScreen, liveScreen, type Terminal, tableHeight, wrappedRows } from "./live-screen.ts";
import type { Watched } from "./node-polling.ts";
import { startProgressOf, stepsOfStart } from "./start-progress.ts";

/** `process.stdout`, or a stream like it. */
export type Output = Terminal &
  Pick<NodeJS.WriteStream, "on" | "removeListener" | "hasColors"> & { readonly isTTY?: boolean };

type ViewOptions = {
  /** The nodes' names, in their order. */
  readonly names: readonly string[];
  readonly stdout: Output;
  readonly stderr: Output;
  readonly summaryMs: number;
  /** Lines that a terminal keeps above the table while the cluster runs, such as the console's address. */
  readonly pinned?: readonly string[];
  /** Pauses the nodes' output, or resumes it. */
  readonly hold: (held: boolean) => void;
};

export type View = {
  /** A line of the node at an index, or of the launcher itself. */
  readonly log: (node: number | undefined, line: string) => void;
  /** To be called after each round of polling. */
  readonly watch: (nodes: readonly Watched[], ending: boolean) => void;
  /** To be called once, when the cluster has become ready. */
  readonly ready: () => void;
  readonly close: () => void;
};

const readyText = "The cluster is ready.";

/** A live table where `stdout` is a terminal, otherwise lines. */
export function launcherView(options: ViewOptions): View {
  return options.stdout.isTTY === true ? terminalView(options) : plainView(options);
}

function terminalView({ names, stdout, pinned = [] }: ViewOptions): View {
  const colour = stdout.hasColors();
  const lines = childLog(names, { pretty: true, colour });
  const screen: LiveScreen = liveScreen(stdout);
  const summarise = summariser();
  let commits: readonly (Commits | undefined)[] = [];
  let hasStarted = false;
  let isReady = false;
  let draw: () => void = () => undefined;
  return {
    log: (node, line) => screen.log(lines.show(node, line).text),
    watch: (watched, ending) => {
      const time = performance.now() / 1000;
      commits = watched.map(({ status }, i) => {
        if (status === undefined) return commits[i];
        return isCurrent(status) ? addPoll(commits[i], [status], time) : undefined;
      });
      const rows = watched.map((node, i) => rowOf(node, currentRate(commits[i], time)));
      const { roster, numbers } = summarise(watched);
      draw = () => {
        const progress = ending || hasStarted || isReady ? [] : startProgress(watched);
        hasStarted = progress.length === 0;
        const noQuorum = hasStarted && !ending ? quorumWarning(watched) : [];
        const warnings: Warnings[] = [...statusWarnings(rows), { texts: noQuorum, colour: "red" }];
        const works = isReady && noQuorum.length === 0 && leaderOf(watched) !== undefined;
        const hint = ending
          ? "Stopping; a second Ctrl-C kills."
          : `${works ? `${readyText} ` : ""}Ctrl-C stops all nodes.`;
        const head = [...(ending ? [] : pinned), ...progress];
        const columns = stdout.columns ?? 80;
        const height = tableHeight((stdout.rows ?? 24) - wrappedRows(pinned, columns));
        const room = { width: columns - 1, height, colour };
        screen.table(screenLines({ head, rows, warnings, foot: [roster, numbers, hint] }, room), pinned);
      };
      draw();
    },
    ready: () => {
      isReady = true;
      draw();
    },
    close: screen.close,
  };
}

function quorumWarning(watched: readonly Watched[]): string[] {
  const known = watched.map(({ status, busy }) => status ?? busy?.last).filter((status) => status !== undefined);
  const line = missingQuorum(known, []);
  return line === undefined ? [] : [line];
}

/** Empty once all nodes know the leader. */
function startProgress(watched: readonly Watched[]): string[] {
  const steps = watched.map(({ status, busy }) => stepsOfStart(status ?? busy?.last ?? busy !== undefined));
  const { part, text } = startProgressOf(steps);
  return text === undefined ? [] : [`${Math.floor(100 * part)}%: ${text}`];
}

function rowOf({ name, status, before, busy, supervisor }: Watched, rate: number | undefined): StatusRow {
  const notes = { running: busy === undefined ? "starting" : "busy", waiting: "crashed", down: "down" } as const;
  const note = notes[supervisor.state().kind];
  return { name, status, before, rate, restarts: supervisor.restarts(), note, last: busy?.last };
}

/** Writes nodes' JSON lines to stdout unchanged, everything else to stderr; a slow reader of stdout slows the nodes down. */
function plainView({ names, stdout, stderr, summaryMs, hold }: ViewOptions): View {
  const lines = childLog(names, { pretty: false, colour: false });
  const onDrain = () => hold(false);
  stdout.on("drain", onDrain);
  const summarise = summariser();
  let last = { roster: "", numbers: "", at: 0 };
  const log = (node: number | undefined, line: string) => {
    const { kind, text } = lines.show(node, line);
    if (kind === "talk") stderr.write(text);
    else if (!stdout.write(text)) hold(true);
  };
  return {
    log,
    watch: (watched, ending) => {
      const now = { ...summarise(watched), at: performance.now() };
      const due = now.at - last.at >= summaryMs && now.numbers !== last.numbers;
      if (ending || (now.roster === last.roster && !due)) return;
      last = now;
      log(undefined, `${now.roster}, ${now.numbers}`);
    },
    ready: () => log(undefined, readyText),
    close: () => stdout.removeListener("drain", onDrain),
  };
}

/** Which nodes answer and lead, whose changes are printed at once, and numbers, which always change. */
type Summary = { readonly roster: string; readonly numbers: string };

/** The returned function is to be called after each round of polling. */
function summariser(): (watched: readonly Watched[]) => Summary {
  let hasElected = false;
  let commits: Commits | undefined;
  return (watched) => {
    const up = watched.map(({ status }) => status).filter((status) => status !== undefined);
    const busy = watched.filter((node) => node.busy !== undefined).length;
    const leader = leaderOf(watched);
    hasElected ||= leader !== undefined;
    const time = performance.now() / 1000;
    commits = addPoll(commits, up, time);
    const isStopped = up.length + busy === 0 || quorumWarning(watched).length > 0;
    const rate = isStopped ? 0 : (currentRate(commits, time) ?? 0);
    const commit = Math.max(commits?.index ?? 0, ...up.map(({ commitIndex }) => commitIndex));
    const led = leader === undefined ? "no leader" : `leader ${printable(leader.name)}, term ${leader.term}`;
    const starting = up.filter((status) => status.starting !== undefined).length;
    const answering = `${up.length} of ${watched.length} nodes answer${busy === 0 ? "" : `, ${busy} busy`}`;
    return {
      // Until the first election, it is normal to have no leader.
      roster: hasElected
        ? `${answering}${starting === 0 ? "" : `, ${starting} starting`}, ${led}`
        : `starting: ${answering} so far`,
      numbers: `commit index ${commit}, ${rate.toFixed(0)} commands/s`,
    };
  };
}

/** A leader that is too busy to answer counts until the nodes that answer stop following it. */
function leaderOf(watched: readonly Watched[]): NodeStatus | undefined {
  const up = watched.map(({ status }) => status).filter((status) => status !== undefined);
  const followed = watched
    .map(({ busy }) => busy?.last)
    .filter((last) => last !== undefined)
    .filter(({ id }) => up.length === 0 || up.some(({ leader }) => leader === id));
  // A former leader may not know that it was replaced: the newest term counts.
  return [...up, ...followed].filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term)[0];
}
