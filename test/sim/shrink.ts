/**
 * Shrinks a failing run: finds milder options and fewer, smaller choices that still break the same invariant. All choices that the failure
 * does not need become zeros, the mildest choices.
 */
import type { Adversary } from "./adversary.ts";
import { milder, type Options } from "./options.ts";
import type { Failure, Report, Run } from "./simulation.ts";
import { replayTape, seededTape, type Tape } from "./tape.ts";

type Streams = Readonly<Record<string, readonly number[]>>;

/** A run without random parts: all options and choices are fixed. */
export type Small = {
  readonly seed: number;
  readonly options: Options;
  readonly streams: Streams;
  readonly failure: Failure;
  readonly traceHash: number;
  readonly events: number;
};

export type Shrinking = {
  readonly seed: number;
  readonly options?: Partial<Options>;
  readonly adversary?: Adversary;
  /** More of the run that stays as it is: a broken rule, a watcher. */
  readonly rest?: Omit<Partial<Run>, "seed" | "options" | "tape" | "adversary">;
  /** Ends the shrinking early. Without it, shrinking goes on until no attempt is left. */
  readonly isOver?: () => boolean;
  /** The simulator: the one of this tree, or one with a broken rule. */
  readonly simulate: (run: Run) => Report;
  readonly onProgress?: () => void;
};

type State = {
  readonly shrinking: Shrinking;
  /** Only failures of this kind count. */
  readonly kind: string;
  best: Small;
};

/** Undefined where the run does not fail. */
export function shrink(shrinking: Shrinking): Small | undefined {
  const { seed, options } = shrinking;
  const tape = seededTape(seed, true);
  const first = run(shrinking, tape, options);
  if (first.failure === undefined) return undefined;
  // All options are written down: what they were drawn from is not asked any more.
  const best = smallOf(first, first.failure, { ...tape.recorded(), options: [] });
  const state: State = { shrinking, kind: kindOf(first.failure), best };

  milderOptions(state);
  const names = Object.keys(state.best.streams).sort((a, b) => valuesOf(state, b).length - valuesOf(state, a).length);
  for (const name of names) withStream(state, name, []);
  for (const name of names) thinOut(state, name);
  milderOptions(state);
  for (const name of [...names].reverse()) halve(state, name);
  return state.best;
}

function run({ seed, adversary, rest, simulate }: Shrinking, tape: Tape, options?: Partial<Options>): Report {
  const given = options === undefined ? {} : { options };
  return simulate({ ...rest, ...(adversary === undefined ? {} : { adversary }), ...given, seed, tape });
}

function isOver(state: State): boolean {
  return state.shrinking.isOver?.() ?? false;
}

function valuesOf({ best }: State, name: string): readonly number[] {
  return best.streams[name] ?? [];
}

/** Keeps the smaller run if it fails in the same way. */
function attempt(state: State, options: Options, streams: Streams): boolean {
  if (isOver(state)) return false;
  const report = run(state.shrinking, replayTape(streams), options);
  state.shrinking.onProgress?.();
  if (report.failure === undefined || kindOf(report.failure) !== state.kind) return false;
  state.best = smallOf(report, report.failure, streams);
  return true;
}

function withStream(state: State, name: string, values: readonly number[]): boolean {
  return attempt(state, state.best.options, { ...state.best.streams, [name]: values });
}

function milderOptions(state: State): void {
  for (let changed = true; changed && !isOver(state);) {
    changed = milder(state.best.options).some(
      (options) => options.faultMs >= 1 && attempt(state, options, state.best.streams),
    );
  }
}

/** Cuts chunks out, and where that fails sets them to zero; halves, quarters, and so on. */
function thinOut(state: State, name: string): void {
  const length = valuesOf(state, name).length;
  if (length === 0) return;
  for (let size = Math.ceil(length / 2); size >= 1 && !isOver(state); size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let from = 0; from < valuesOf(state, name).length && !isOver(state);) {
      if (!cutOut(state, name, from, size)) from += size;
    }
  }
}

/** Returns whether the chunk is gone; otherwise it may have become zeros. */
function cutOut(state: State, name: string, from: number, size: number): boolean {
  const values = valuesOf(state, name);
  const [before, chunk, after] = [values.slice(0, from), values.slice(from, from + size), values.slice(from + size)];
  if (chunk.every((value) => value === 0)) return false;
  if (withStream(state, name, [...before, ...after])) return true;
  withStream(state, name, [...before, ...chunk.map(() => 0), ...after]);
  return false;
}

function halve(state: State, name: string): void {
  for (let at = 0; at < valuesOf(state, name).length && !isOver(state); at++) {
    for (;;) {
      const values = valuesOf(state, name);
      const value = values[at] ?? 0;
      if (value === 0 || !withStream(state, name, values.with(at, value >>> 1))) break;
    }
  }
}

/** The failure's message without its numbers. */
export function kindOf({ invariant, message }: Pick<Failure, "invariant" | "message">): string {
  const isOneOfMany = invariant === "Liveness" || invariant === "NoThrow";
  return isOneOfMany ? (message.split("\n")[0] ?? "").replaceAll(/\d+/g, "#") : invariant;
}

function smallOf(report: Report, failure: Failure, streams: Streams): Small {
  const { seed, options, traceHash, events } = report;
  return { seed, options, streams: withoutZeros(streams), failure, traceHash, events };
}

/** A tape says zeros once it has come to its end. */
function withoutZeros(streams: Streams): Streams {
  return Object.fromEntries(
    Object.entries(streams).flatMap(([name, values]) => {
      const end = values.findLastIndex((value) => value !== 0) + 1;
      return end === 0 ? [] : [[name, values.slice(0, end)]];
    }),
  );
}
