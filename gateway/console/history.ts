/** The last two minutes: how many commands were committed each second, and when nodes failed or took the lead. */
import type { ClusterView } from "./cluster-view.ts";
import { addTiming, type Timing } from "./commit-latency.ts";

export type Mark = { readonly time: number; readonly text: string; readonly kind: "bad" | "good" };

export type History = {
  /** In seconds since 1970, with the rate at that time; null where it is not known. */
  readonly times: readonly number[];
  readonly rates: readonly (number | null)[];
  readonly marks: readonly Mark[];
  /** When each node was last seen down, by id. */
  readonly downAt: ReadonlyMap<number, number>;
  readonly timings: readonly Timing[];
  /** The last one known: a view has none if its status comes late. */
  readonly leader: number | undefined;
  readonly last: ClusterView | undefined;
};

export const shownSeconds = 120;

export const emptyHistory: History = {
  times: [],
  rates: [],
  marks: [],
  downAt: new Map(),
  timings: [],
  last: undefined,
  leader: undefined,
};

/** Adds a view of the cluster, taken at `time`. */
export function advance(history: History, view: ClusterView, time: number): History {
  const { last } = history;
  const rate = last === undefined ? null : rateOf(last, view);
  const from = time - shownSeconds - 2;
  const kept = history.times.findIndex((one) => one >= from);
  const start = kept < 0 ? history.times.length : kept;
  const downAt = new Map(history.downAt);
  for (const { id, role } of view.nodes) if (role === "down") downAt.set(id, time);
  return {
    times: [...history.times.slice(start), time],
    // Nodes share one status for a second: between two of them there is no new rate.
    rates: [...history.rates.slice(start), rate ?? history.rates.at(-1) ?? null],
    marks: [...history.marks.filter((mark) => mark.time >= from), ...marksOf(history, view, time)],
    downAt,
    timings: addTiming(history.timings, view, time),
    last: view,
    leader: view.leader?.id ?? history.leader,
  };
}

/**
 * Entries committed per second, by the clock of the node that is furthest, so that late answers do not matter. Undefined
 * if that node's status is the same as before.
 */
function rateOf(last: ClusterView, view: ClusterView): number | undefined {
  const rates = view.nodes.flatMap((node) => {
    const before = last.nodes.find(({ id }) => id === node.id);
    if (node.behind > 0 || before === undefined || before.pid !== node.pid) return [];
    const seconds = (node.uptimeMs - before.uptimeMs) / 1000;
    return seconds > 0 ? [(node.commitIndex - before.commitIndex) / seconds] : [];
  });
  return rates[0];
}

function marksOf({ last, leader: known }: History, view: ClusterView, time: number): Mark[] {
  if (last === undefined) return [];
  const marks: Mark[] = view.nodes.flatMap((node): Mark[] => {
    const before = last.nodes.find(({ id }) => id === node.id);
    if (before === undefined || before.role === "down") return [];
    // A node that its launcher starts again at once may never be seen down, but has another process.
    const hasEnded = node.role === "down" || (before.pid !== undefined && node.pid !== before.pid);
    return hasEnded ? [{ time, text: `${node.name} down`, kind: "bad" }] : [];
  });
  const { leader } = view;
  if (leader !== undefined && known !== leader.id) marks.push({ time, text: `${leader.name} leads`, kind: "good" });
  return marks;
}
