/** Pairs the turns of two sides by their run, and gives each figure a ratio, and each load a verdict. */

import { at } from "./at.ts";
import {
  comparisonRisk,
  type Interval,
  intervalOf,
  pairOf,
  runsMin,
  type Verdict,
  verdictOf,
} from "./ratio-interval.ts";
import { refusalMetrics } from "./refusals.ts";
import { sideThatRefusesMore } from "./refuses-more.ts";
import type { Settings } from "./run-file.ts";
import { spreadOf } from "./series.ts";
import type { Revision } from "./setup.ts";
import { type Turn, withoutSide } from "./turn.ts";

export type FigureRatio = Interval & {
  readonly metric: string;
  readonly unit: string;
  /** Of the first side and of the second. */
  readonly medians: readonly number[];
  /** The ratio in each run. */
  readonly ratios: readonly number[];
};

/** The verdict is about the first of `figures`. */
export type ComparedLoad = Verdict & {
  /** Empty for a run's only flood. */
  readonly name: string;
  readonly figures: readonly FigureRatio[];
  /** The runs in which the sides had their leaders in different regions, if there are any. */
  readonly runsWithOtherLeaders?: number;
  /** Set if the verdict is `unknown` because this side refuses more. `percents` are the mean shares of both sides. */
  readonly refusesMore?: { readonly side: 0 | 1; readonly percents: readonly number[] };
};

export type Comparison = {
  /** Ratios divide the second side by the first. Checkouts have their revision. */
  readonly sides: readonly { readonly label: string; readonly revision?: Revision }[];
  /** Empty if no load has `runsMin` runs on both sides. */
  readonly loads: readonly ComparedLoad[];
};

type Pair = readonly [Turn, Turn];

/** Undefined unless two sides were measured. `revisions` are those of the checkouts, in the order of the sides. */
export function comparisonOf(
  turns: readonly Turn[],
  { runs, fault }: Settings,
  revisions: readonly Revision[] = [],
): Comparison | undefined {
  const paired = [...Map.groupBy(turns, ({ name, side }) => withoutSide(name, side))].map(([name, own]) => ({
    name,
    pairs: pairsOf(own),
  }));
  const [anyPair] = paired.flatMap(({ pairs }) => pairs);
  if (anyPair === undefined) return undefined;
  const judged = paired.filter(({ pairs }) => pairs.length >= runsMin);
  const loads: ComparedLoad[] = [];
  for (const { name, pairs } of judged) {
    // Each run with a fault has new clusters.
    const clusterPairs = fault === undefined ? pairOf(pairs.length, Number(runs)) : pairs.length;
    const alone = { risk: comparisonRisk, pairs: clusterPairs };
    // Bonferroni's correction: the verdicts share the risk.
    const shared = { ...alone, risk: comparisonRisk / judged.length };
    const figures = figuresOf(pairs).map((figure, place) => ({
      ...figure,
      ...intervalOf(figure.ratios, place === 0 ? shared : alone),
    }));
    if (figures.length === 0) continue;
    const unequal = pairs.filter(([first, second]) => first.leaderRegion !== second.leaderRegion).length;
    const judgedBy = at(figures, 0);
    const verdict = unlessRefusalsExplain(verdictOf(judgedBy.ratios, shared), judgedBy.unit, pairs);
    loads.push({ name, ...verdict, ...(unequal > 0 && { runsWithOtherLeaders: unequal }), figures });
  }
  const sides = anyPair.map(({ side }, place) => ({
    label: side.label,
    ...(revisions[place] && { revision: revisions[place] }),
  }));
  return { sides, loads };
}

/** A side that refuses more can be called slower, but neither faster nor as fast. */
function unlessRefusalsExplain(
  given: Verdict,
  unit: string,
  pairs: readonly Pair[],
): Verdict & Pick<ComparedLoad, "refusesMore"> {
  const percentIn = ({ figures }: Turn): number =>
    figures.find(([metric]) => metric === refusalMetrics.share)?.[2] ?? 0;
  const runs = pairs.map(([first, second]) => [percentIn(first), percentIn(second)] as const);
  const side = sideThatRefusesMore(runs);
  if (side === undefined) return given;
  const differs = given.verdict === "higher" || given.verdict === "lower";
  const slowerSide = isSecondFaster(given.verdict, unit) ? 0 : 1;
  if (differs && side === slowerSide) return given;
  const percents = [0, 1].map((place) => runs.reduce((sum, run) => sum + at(run, place), 0) / runs.length);
  return { verdict: "unknown", refusesMore: { side, percents } };
}

function pairsOf(turns: readonly Turn[]): Pair[] {
  const pairs: Pair[] = [];
  for (const first of turns.filter(({ side }) => !side.isSecond)) {
    const second = turns.find(({ side, run }) => side.isSecond && run === first.run);
    if (second !== undefined) pairs.push([first, second]);
  }
  return pairs;
}

/** Leaves out a rate or a latency that some turns lack. Those are the worst turns, so the others would mislead. */
function figuresOf(pairs: readonly Pair[]): Omit<FigureRatio, keyof Interval>[] {
  const units = new Map(pairs.flatMap(([first]) => first.figures.map(([metric, unit]) => [metric, unit])));
  const all = [...units].map(([metric, unit]) => {
    const valueIn = ({ figures }: Turn): number => figures.find(([name]) => name === metric)?.[2] ?? 0;
    const values = pairs.map((pair) => pair.map(valueIn)).filter((pair) => pair.every(isPositive));
    return { metric, unit, values };
  });
  const isSpeed = (unit: string): boolean => unit === "ms" || unit.endsWith("/s");
  const usable = all.filter(({ unit, values }) => values.length >= (isSpeed(unit) ? pairs.length : runsMin));
  return usable.map(({ metric, unit, values }) => ({
    metric,
    unit,
    medians: [0, 1].map((side) => spreadOf(values.map((pair) => at(pair, side))).median),
    ratios: values.map((pair) => at(pair, 1) / at(pair, 0)),
  }));
}

function isPositive(value: number): boolean {
  return value > 0 && Number.isFinite(value);
}

/** Whether a verdict of `higher` or `lower` about a figure with this unit favours the second side. */
export function isSecondFaster(verdict: ComparedLoad["verdict"], unit: string): boolean {
  return verdict === (unit.endsWith("/s") ? "higher" : "lower");
}
