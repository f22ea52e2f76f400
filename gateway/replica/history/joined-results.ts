/** The replica's entries and those of its volumes as one log, for routes. */
import { spansText, uncovered } from "../../../cluster/replica/spans.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { problem } from "../../http/problems.ts";
import type { Answer } from "../../http/route.ts";
import type { Results } from "../results.ts";
import { askVolumes, earlierChunkAt, type History, lackedBy, spanOf, volumesWith } from "./history.ts";

/** A read has reached a gap. */
export class Missing extends Error {
  readonly answer: Answer;

  constructor(history: History, index: number) {
    const gap = lackedBy(history).find(({ first, last }) => first <= index && index <= last);
    super(gap ? `this gateway lacks ${spansText([gap])}` : `this gateway lacks the certificate of entry ${index}`);
    const advice = "its operator can add archives or backups with juno gateway import";
    this.answer = problem("gone", `${this.message}; ${advice}`, { first: (gap?.last ?? index) + 1 });
  }
}

/** Its `chunkAt` throws `Missing` in a gap. `keptTime` knows the times of some pruned entries. */
export function joinedResults(history: History, keptTime: (index: number) => number | undefined): Results {
  const { live } = history;
  const joined: Partial<Results> = {
    history,
    get first(): LogIndex {
      return firstOf(history);
    },
    get firstTimed(): number | undefined {
      const all = [live, ...history.volumes.map(({ results }) => results)].flatMap((one) => one.firstTimed ?? []);
      return all.length === 0 ? undefined : Math.min(...all);
    },
    chunkAt: (index) => {
      if (index >= live.first || index < firstOf(history)) return live.chunkAt(index);
      const chunk = earlierChunkAt(history, index);
      if (chunk === undefined) throw new Missing(history, index);
      return chunk;
    },
    timeOf: (index) => timeOf(history, index) ?? (index < live.first ? keptTime(index) : undefined),
    nextChangeOf: (names, from) => nextChangeOf(history, names, from),
    lastCommandBefore: (index) => live.lastCommandBefore(index) || Math.max(0, Math.min(index, live.first) - 1),
  };
  return Object.setPrototypeOf(joined, live);
}

function firstOf({ live, volumes }: History): LogIndex {
  const firsts = volumes.map(spanOf).flatMap(({ first, last }) => (first <= last ? first : []));
  return Math.min(live.first, ...firsts) as LogIndex;
}

function timeOf(history: History, index: number): number | undefined {
  return history.live.timeOf(index) ?? askVolumes(history, index, ({ results }) => results.timeOf(index));
}

function nextChangeOf(history: History, names: readonly string[], from: number): number {
  let next = from;
  while (next < history.live.first) {
    const [volume] = volumesWith(history, next);
    if (volume === undefined || volume.isDamaged) return next;
    const found = volume.results.nextChangeOf(names, next);
    if (found <= spanOf(volume).last) return found;
    next = spanOf(volume).last + 1;
  }
  return history.live.nextChangeOf(names, next);
}

/** The first entry after the last gap. */
export function unbrokenFrom({ history, first }: Results): number {
  if (history === undefined) return first;
  const gaps = uncovered({ first, last: history.live.first - 1 }, history.volumes.map(spanOf));
  return (gaps.at(-1)?.last ?? first - 1) + 1;
}

/** The earliest or the latest time that an entry without a known time can have. Entries under rules before 4 count as the earliest. */
export function timeBound({ history, firstTimed = 0 }: Results, index: number, side: "earliest" | "latest"): number {
  if (history === undefined || index < firstTimed || index >= history.live.first) return Number.NEGATIVE_INFINITY;
  const ends = history.volumes.flatMap((one) => [one.results.first, Math.min(one.results.timedUpTo, spanOf(one).last)]);
  const times = [...ends, history.live.first]
    .filter((end) => (side === "earliest" ? end < index : end > index))
    .flatMap((end) => timeOf(history, end) ?? []);
  return side === "earliest" ? Math.max(...times) : Math.min(...times);
}
