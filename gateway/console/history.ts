/** The last two minutes: how many commands were committed each second, and when nodes failed or took the lead. */

import { addPoll, type Commits, currentRate, keptSeconds, rateOf } from "../../cluster/status/commit-rate.ts";
import type { ClusterView } from "./cluster-view.ts";
import { addTiming, type Timing } from "./commit-latency.ts";

export type Mark = {
  readonly time: number;
  readonly text: string;
  readonly kind: "bad" | "good";
  /** The names of the nodes that it concerns. */
  readonly names: readonly string[];
};

export type History = {
  /** Of the last view, in seconds since 1970. */
  readonly time: number;
  readonly commits: Commits | undefined;
  readonly marks: readonly Mark[];
  /** When each node was last seen down, by id. */
  readonly downAt: ReadonlyMap<number, number>;
  readonly timings: readonly Timing[];
  /** The last one known: a view has none if its status comes late. */
  readonly leader: number | undefined;
  readonly last: ClusterView | undefined;
};

/** The nodes of one process may be missed in different polls. */
const togetherSeconds = 5;

export const emptyHistory: History = {
  time: 0,
  commits: undefined,
  marks: [],
  downAt: new Map(),
  timings: [],
  last: undefined,
  leader: undefined,
};

/** Adds a view of the cluster, taken at `time`. */
export function advance(history: History, view: ClusterView, time: number): History {
  const downAt = new Map(history.downAt);
  for (const { id, role } of view.nodes) if (role === "down") downAt.set(id, time);
  return {
    time,
    commits: addPoll(history.commits, view.statuses, time, view.gatewayIndex),
    marks: marksAfter(history, view, time).filter((mark) => mark.time >= time - keptSeconds),
    downAt,
    timings: addTiming(history.timings, view, time),
    last: view,
    leader: view.leader?.id ?? history.leader,
  };
}

/** Commands per second now; undefined if that is not known. */
export function headlineRate({ commits, time, last }: History): number | undefined {
  return last !== undefined && last.faultsLeft < 0 ? 0 : currentRate(commits, time);
}

/** The chart's points. They form steps, so that the area below them is the number of committed entries. */
export function curveOf({ commits }: History): [times: number[], rates: number[]] {
  const spans = commits?.spans ?? [];
  return [spans.flatMap(({ from, to }) => [from, to]), spans.flatMap((span) => [rateOf(span), rateOf(span)])];
}

function marksAfter({ last, leader: known, marks }: History, view: ClusterView, time: number): readonly Mark[] {
  if (last === undefined) return marks;
  const ended = view.nodes.filter((node) => {
    const before = last.nodes.find(({ id }) => id === node.id);
    if (before === undefined || before.role === "down") return false;
    // A node that its launcher starts again at once may never be seen down, but has another process.
    return node.role === "down" || (before.pid !== undefined && node.pid !== before.pid);
  });
  const names = ended.map(({ name }) => name);
  const next = names.length === 0 ? marks : addFailure(marks, names, time);
  const { leader } = view;
  if (leader === undefined || known === leader.id) return next;
  return [...next, { time, text: `${leader.name} leads`, kind: "good", names: [leader.name] }];
}

/** Nodes that fail together share one mark. */
function addFailure(marks: readonly Mark[], names: readonly string[], time: number): readonly Mark[] {
  const recent = marks.findLast((mark) => mark.kind === "bad" && time - mark.time <= togetherSeconds);
  if (recent === undefined || names.some((name) => recent.names.includes(name)))
    return [...marks, failureMark(names, time)];
  return marks.with(marks.indexOf(recent), failureMark([...recent.names, ...names], recent.time));
}

function failureMark(names: readonly string[], time: number): Mark {
  return { time, text: `${names.length === 1 ? names[0] : `${names.length} nodes`} down`, kind: "bad", names };
}
