/** Turns a node's running totals into its load in the last seconds. Each request for the status adds a sample. */
import type { Load } from "./bottleneck.ts";

export type LoadSample = {
  readonly atMs: number;
  /** Busy seconds since the start. */
  readonly threads: Readonly<Record<string, number>>;
  readonly actors: Load["actors"];
  /** How full each queue is at this moment. */
  readonly mailboxes: Load["mailboxes"];
};

/** The load covers at least this time, once the node has run for so long. */
export const loadWindowMs = 3_000;
/** Bounds the samples that are kept, however often the node is asked. */
const samplesApartMsMin = 200;

/** Returns the samples to keep, oldest first. The first one marks the beginning of the window. */
export function addSample(samples: readonly LoadSample[], sample: LoadSample): readonly LoadSample[] {
  const first = samples.findLastIndex(({ atMs }) => sample.atMs - atMs >= loadWindowMs);
  const kept = samples.slice(Math.max(0, first));
  const last = kept.at(-1);
  return last !== undefined && sample.atMs - last.atMs < samplesApartMsMin ? kept : [...kept, sample];
}

/** `samples` are those that `addSample` has returned for `now`. */
export function loadOf(samples: readonly LoadSample[], now: LoadSample): Load {
  const [first = now, ...later] = samples;
  const seconds = (now.atMs - first.atMs) / 1000;
  // A thread that the first sample lacks has started since.
  const busyShare = (total: number, before = 0): number => (seconds === 0 ? 0 : asShare((total - before) / seconds));
  const within = later.includes(now) ? later : [...later, now];
  const meanShare = (name: string): number =>
    asShare(within.reduce((sum, { mailboxes }) => sum + (mailboxes[name] ?? 0), 0) / within.length);
  return {
    seconds: Math.round(seconds * 10) / 10,
    threads: mapValues(now.threads, (total, name) => busyShare(total, first.threads[name])),
    actors: mapValues(now.actors, ({ busy, thread }, name) => ({
      busy: busyShare(busy, first.actors[name]?.busy),
      thread,
    })),
    mailboxes: mapValues(now.mailboxes, (_, name) => meanShare(name)),
  };
}

/** A helper's total is late while its actor is busy, and then grows by more than the time that has passed. */
function asShare(ratio: number): number {
  return Math.round(1000 * Math.min(1, Math.max(0, ratio))) / 1000;
}

export function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  map: (value: From, name: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value, name)]));
}
