/** Fuzzes one target: first its examples and corpus, then the requested number of changed inputs. */
import { seededTape } from "../sim/tape.ts";
import { mutate } from "./mutate.ts";
import type { Target, Verdict } from "./target.ts";

export type Watched =
  | { readonly ok: true; readonly verdict: Verdict; readonly ms?: number }
  | { readonly ok: false; readonly flaw: string };

export type FuzzReport = {
  readonly target: string;
  readonly inputs: number;
  /** Kinds of verdicts, and how many inputs had each. */
  readonly verdicts: ReadonlyMap<string, number>;
  /** 0 unless `watch` measures it. */
  readonly slowestMs: number;
  /** The first input that broke a rule, and how. */
  readonly failure: { readonly input: Uint8Array; readonly flaw: string } | undefined;
  /** One input for each kind of verdict that neither examples nor corpus had. */
  readonly fresh: readonly Uint8Array[];
};

export type FuzzOptions = {
  readonly inputs: number;
  readonly seed: number;
  readonly corpus: readonly Uint8Array[];
  /** Runs the target on one input, and may refuse its costs. Without it, only an exception is a failure. */
  readonly watch?: (target: Target, input: Uint8Array) => Watched;
  /** Ends the search early, but not before the examples and the corpus have run. */
  readonly isOver?: () => boolean;
  readonly onProgress?: (done: number) => void;
};

/** Bounds the kinds: reasons may contain parts of the input. */
const freshMax = 40;

export function fuzzTarget(target: Target, options: FuzzOptions): FuzzReport {
  const { seed, isOver = () => false } = options;
  const random = seededTape(seed, false).stream(target.name);
  const pool = [...target.examples, ...options.corpus];
  const verdicts = new Map<string, number>();
  const fresh: Uint8Array[] = [];
  let inputs = 0;
  let slowestMs = 0;
  const known = pool.length;
  while (inputs < known + options.inputs && (inputs < known || !isOver())) {
    const input = pool[inputs] !== undefined && inputs < known ? pool[inputs] : mutate(target, pool, random);
    inputs++;
    if (input === undefined) continue;
    const outcome = runInput(target, input, options);
    if (!outcome.ok) {
      return { target: target.name, inputs, verdicts, slowestMs, failure: { input, flaw: outcome.flaw }, fresh };
    }
    slowestMs = Math.max(slowestMs, outcome.ms ?? 0);
    const kind = kindOf(outcome.verdict);
    const count = verdicts.get(kind) ?? 0;
    if (count === 0 && inputs > known && fresh.length < freshMax) {
      // An input with a new verdict is a good start for further changes.
      pool.push(input);
      fresh.push(input);
    }
    verdicts.set(kind, count + 1);
    if (inputs % 500 === 0) options.onProgress?.(inputs);
  }
  return { target: target.name, inputs, verdicts, slowestMs, failure: undefined, fresh };
}

function runInput(target: Target, input: Uint8Array, { watch }: FuzzOptions): Watched {
  try {
    return watch?.(target, input) ?? { ok: true, verdict: target.take(input) };
  } catch (error) {
    return { ok: false, flaw: error instanceof Error ? `threw ${error.stack ?? error.message}` : `threw ${error}` };
  }
}

/** A verdict without the parts that depend on its input. */
function kindOf(verdict: string): string {
  return verdict
    .replaceAll(/"(?:[^"\\]|\\.)*"/gs, '"…"')
    .replaceAll(/[0-9a-f]{8,}|\d+/g, "#")
    .slice(0, 60);
}
