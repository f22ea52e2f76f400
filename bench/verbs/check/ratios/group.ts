/** A group of ratios that are measured together, with both sides of each in turn. */

import { spreadOf } from "../../../data/series.ts";
import type { Session } from "../../../experiment/session.ts";
import { shown } from "../../../report/result-table.ts";

export type RatioSizes = {
  readonly runs: number;
  /** In one flood of the demo; dearer loads take a share of it. */
  readonly commands: number;
  /** Commands that are sent one at a time. */
  readonly alone: number;
  /** The length of the deal whose last steps are measured. */
  readonly dealSteps: number;
  /** Milliseconds of processor time for each engine. */
  readonly ms: number;
  /** Unmeasured runs: while V8 compiles the nodes' code, a command costs up to twice as much. */
  readonly warmUps: number;
  /** Nodes that answer while the client library is measured. Their work is not counted, but it takes most of the time. */
  readonly libraryNodes: number;
};

export type RatioGroup = {
  /** As in bench/bounds.json. */
  readonly names: readonly string[];
  /** Why this machine cannot measure them, if it cannot. */
  readonly obstacle?: () => string | undefined;
  /** For each name, its value in each run. */
  readonly measure: (session: Session, sizes: RatioSizes) => Promise<readonly (readonly number[])[]>;
};

/** Measures each side once in each run, in shuffled order, and reports the medians. */
export async function inTurn<Side extends string>(
  sides: Readonly<Record<Side, () => Promise<number>>>,
  unit: string,
  { runs, warmUps }: Pick<RatioSizes, "runs" | "warmUps">,
  session: Session,
): Promise<(side: Side) => number[]> {
  // The keys of the record.
  const names = Object.keys(sides) as Side[];
  const values = new Map(names.map((name): [Side, number[]] => [name, []]));
  const bar = session.bar("runs", warmUps + runs);
  for (let run = 0; run < warmUps + runs; run++) {
    for (const name of session.random.shuffled(names)) {
      const value = await sides[name]();
      if (run >= warmUps) values.get(name)?.push(value);
    }
    bar(run + 1);
  }
  session.say(`${unit}: ${[...values].map(([name, all]) => `${name} ${shown(spreadOf(all).median)}`).join("; ")}`);
  return (side) => values.get(side) ?? [];
}

/** Ratios run by run, so that whatever slowed a run down affects both sides. */
export function over(a: readonly number[], b: readonly number[]): number[] {
  return a.map((value, i) => value / (b[i] ?? Number.NaN));
}
