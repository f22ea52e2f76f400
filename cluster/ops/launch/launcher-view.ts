/** The launcher's output: a live table below the logs on a terminal, plain lines elsewhere. */

import type { Environment } from "../../../config/settings/layers.ts";
import type { NodeStatus } from "../../status/node-status.ts";
import { renderStatusTable, type StatusRow, throughput } from "../../status/status-table.ts";
import { childLog } from "./child-log.ts";
import { type LiveScreen, liveScreen, type Terminal } from "./live-screen.ts";
import type { Watched } from "./node-polling.ts";
import { startProgressOf, stepsOfStart } from "./start-progress.ts";

/** `process.stdout`, or a stream like it. */
export type Output = Terminal & Pick<NodeJS.WriteStream, "on" | "removeListener"> & { readonly isTTY?: boolean };

type ViewOptions = {
  /** The nodes' names, in their order. */
  readonly names: readonly string[];
  /** NO_COLOR turns colours off. */
  readonly env: Environment;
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
  readonly close: () => void;
};

/** A live table where `stdout` is a terminal, otherwise lines. */
export function launcherView(options: ViewOptions): View {
  return options.stdout.isTTY === true ? terminalView(options) : plainView(options);
}

function terminalView({ names, env, stdout, pinned = [] }: ViewOptions): View {
  const colour = env.NO_COLOR === undefined || env.NO_COLOR === "";
  const lines = childLog(names, { pretty: true, colour });
  const screen: LiveScreen = liveScreen(stdout);
  let hasStarted = false;
  return {
    log: (node, line) => screen.log(lines.show(node, line).text),
    watch: (watched, ending) => {
      const width = (stdout.columns ?? 80) - 1;
      const table = renderStatusTable(watched.map(rowOf), { colour, width });
      const hint = ending ? "Stopping; a second Ctrl-C kills." : "Ctrl-C stops all nodes.";
      const progress = ending || hasStarted ? [] : startProgress(watched);
      hasStarted = progress.length === 0;
      screen.table(["", ...(ending ? [] : pinned), ...progress, ...table.split("\n"), hint]);
    },
    close: screen.close,
  };
}

/** Stands above the table, whose end may not fit on the screen. Empty once all nodes know the leader. */
function startProgress(watched: readonly Watched[]): string[] {
  const steps = watched.map(({ status, busy }) => stepsOfStart(status ?? busy?.last ?? busy !== undefined));
  const { part, text } = startProgressOf(steps);
  return text === undefined ? [] : [`${Math.floor(100 * part)}%: ${text}`];
}

function rowOf({ name, status, before, busy, supervisor }: Watched): StatusRow {
  const notes = { running: busy === undefined ? "starting" : "busy", waiting: "crashed", down: "down" } as const;
  const note = notes[supervisor.state().kind];
  return { name, status, before, restarts: supervisor.restarts(), note, last: busy?.last };
}

/** Writes nodes' JSON lines to stdout unchanged, everything else to stderr; a slow reader of stdout slows the nodes down. */
function plainView({ names, stdout, stderr, summaryMs, hold }: ViewOptions): View {
  const lines = childLog(names, { pretty: false, colour: false });
  const onDrain = () => hold(false);
  stdout.on("drain", onDrain);
  let hasStarted = false;
  let last = { roster: "", numbers: "", at: 0 };
  const log = (node: number | undefined, line: string) => {
    const { kind, text } = lines.show(node, line);
    if (kind === "talk") stderr.write(text);
    else if (!stdout.write(text)) hold(true);
  };
  return {
    log,
    watch: (watched, ending) => {
      hasStarted ||= watched.some(({ status }) => status?.role === "leader");
      const now = { ...summary(watched, hasStarted), at: performance.now() };
      const due = now.at - last.at >= summaryMs && now.numbers !== last.numbers;
      if (ending || (now.roster === last.roster && !due)) return;
      last = now;
      log(undefined, `${now.roster}${now.numbers}`);
    },
    close: () => stdout.removeListener("drain", onDrain),
  };
}

/** Which nodes answer, whose changes are printed at once, and numbers, which always change. Until the first election, it is normal to have no leader. */
function summary(
  watched: readonly Watched[],
  hasStarted: boolean,
): { readonly roster: string; readonly numbers: string } {
  const up = watched.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const leaders = up.filter(({ role }) => role === "leader");
  // A former leader may not know that it was replaced: the newest term counts.
  const leader = leaders.reduce<NodeStatus | undefined>(
    (best, it) => (best === undefined || it.term > best.term ? it : best),
    undefined,
  );
  const led = leader === undefined ? "no leader" : `leader ${leader.name}, term ${leader.term}`;
  const commit = Math.max(0, ...up.map(({ commitIndex }) => commitIndex));
  const rate = Math.max(
    0,
    ...watched.map(({ before, status }) => (status === undefined ? 0 : (throughput(before, status) ?? 0))),
  );
  const busy = watched.filter((node) => node.busy !== undefined).length;
  const answering = `${up.length} of ${watched.length} nodes answer${busy === 0 ? "" : `, ${busy} busy`}`;
  return {
    roster: hasStarted ? `${answering}, ${led}` : `starting: ${answering} so far`,
    numbers: `, commit index ${commit}, ${rate.toFixed(0)} commands/s`,
  };
}
