/**
 * Estimates the ratio of two sides from the ratios of neighbouring turns, in which the machine's drift cancels.
 *
 * The estimate is a trimmed mean of their logarithms. Its interval is Student's, with the winsorized variance (Tukey and McLaughlin).
 * It is widened for the lasting difference between two clusters, which their turns cannot show.
 */
import { runsMax } from "./axes.ts";

export type Interval = { readonly ratio: number; readonly low: number; readonly high: number };

export type Verdict = {
  readonly verdict: "higher" | "lower" | "same" | "unknown";
  /** With `unknown`: the runs that might tell. Absent if `runsMax` would not. */
  readonly runsNeeded?: number;
};

export type Method = {
  /** The chance that the interval misses the true ratio. */
  readonly risk: number;
  /** The pairs of clusters that these runs have used. */
  readonly pairs: number;
};

/** The chance that equal sides are said to differ under any load. */
export const comparisonRisk = 0.05;
/** Two runs say next to nothing about their variance. */
export const runsMin = 3;
/** A pair of clusters serves at least so many runs, since a warm-up takes longer than a turn. Also the default of `--against`. */
export const pairRuns = 10;
/** Sides count as the same if the whole interval is within this factor. */
export const sameWithin = 1.1;
/**
 * The standard deviation of the lasting ratio between two clusters of the same code. It is a guess: half of the largest such difference
 * seen, 6 %. Many long comparisons of unchanged code would settle it.
 */
const pairDeviation = 0.03;
/** At each end, so that one disturbed turn in ten does not decide. */
const trimmedShare = 0.1;
/** An interval that is expected to just suffice fails in half of all tries. With this margin, it fails in a fifth. */
const widthMargin = 1.43;

/** The pair of clusters, counted from 1, that serves this run. */
export function pairOf(run: number, runs: number): number {
  return Math.ceil((run * Math.max(1, Math.floor(runs / pairRuns))) / runs);
}

/** Needs `runsMin` ratios above zero. */
export function intervalOf(ratios: readonly number[], method: Method): Interval {
  const { center, deviation } = estimate(ratios);
  const half = halfWidth(deviation, ratios.length, method);
  return { ratio: Math.exp(center), low: Math.exp(center - half), high: Math.exp(center + half) };
}

export function verdictOf(ratios: readonly number[], method: Method): Verdict {
  const { low, high } = intervalOf(ratios, method);
  if (low > 1) return { verdict: "higher" };
  if (high < 1) return { verdict: "lower" };
  if (low >= 1 / sameWithin && high <= sameWithin) return { verdict: "same" };
  const { center, deviation } = estimate(ratios);
  const sufficient = Math.max(Math.abs(center), Math.log(sameWithin) - Math.abs(center));
  for (let runs = pairRuns; runs <= runsMax; runs += pairRuns) {
    const pairs = method.pairs >= ratios.length ? runs : pairOf(runs, runs);
    if (runs > ratios.length && widthMargin * halfWidth(deviation, runs, { ...method, pairs }) <= sufficient)
      return { verdict: "unknown", runsNeeded: runs };
  }
  return { verdict: "unknown" };
}

/** Of the logarithms. The standard error of `center` is `deviation` divided by the root of their number. */
function estimate(ratios: readonly number[]): { center: number; deviation: number } {
  const logs = ratios.map(Math.log).sort((a, b) => a - b);
  const cut = trimmedCount(logs.length);
  const kept = logs.slice(cut, logs.length - cut);
  const winsorized = logs.map((log) => Math.min(Math.max(...kept), Math.max(Math.min(...kept), log)));
  const mean = sum(winsorized) / logs.length;
  const squares = sum(winsorized.map((log) => (log - mean) ** 2));
  return {
    center: sum(kept) / kept.length,
    deviation: Math.sqrt((logs.length * squares) / (kept.length * (kept.length - 1))),
  };
}

/** With so many degrees of freedom, Student's distribution is the normal one to within a percent. */
const normalFreedom = 150;

function halfWidth(deviation: number, runs: number, { risk, pairs }: Method): number {
  const ofTurns = (studentQuantile(risk, runs - 2 * trimmedCount(runs) - 1) * deviation) / Math.sqrt(runs);
  // If each run has new clusters, the turns' variance already includes their differences.
  if (pairs >= runs) return ofTurns;
  return Math.hypot(ofTurns, (studentQuantile(risk, normalFreedom) * pairDeviation) / Math.sqrt(pairs));
}

function trimmedCount(runs: number): number {
  return Math.floor(runs * trimmedShare);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** The value that Student's t exceeds, in either direction, with this chance. */
export function studentQuantile(risk: number, freedom: number): number {
  let low = 0;
  let high = Math.PI / 2;
  while (high - low > 1e-7) {
    const angle = (low + high) / 2;
    if (chanceWithin(angle, freedom) < 1 - risk) low = angle;
    else high = angle;
  }
  return Math.sqrt(freedom) * Math.tan(high);
}

/** The chance that |t| is below sqrt(freedom) * tan(angle). For whole degrees of freedom, it is a finite series in the cosine. */
function chanceWithin(angle: number, freedom: number): number {
  const cosine = Math.cos(angle);
  const isOdd = freedom % 2 === 1;
  let term = isOdd ? cosine : 1;
  let series = 0;
  for (let power = freedom % 2; power < freedom; power += 2) {
    series += term;
    term *= (cosine * cosine * (power + 1)) / (power + 2);
  }
  return isOdd ? (2 / Math.PI) * (angle + Math.sin(angle) * series) : Math.sin(angle) * series;
}
