/** A comparison has two *sides*: the checkouts of `--against`, or the only two variants of a sweep. */
import type { Figure } from "./series.ts";

/** `label` is part of the variant's label. Ratios divide the second side by the first. */
export type Side = { readonly label: string; readonly isSecond: boolean };

/** One run of one load on one side. */
export type Turn = {
  readonly side: Side;
  /** Of the measurement, including the side's label. */
  readonly name: string;
  readonly run: number;
  /** The verdict is about the first figure that all turns of the load have. */
  readonly figures: readonly Figure[];
  /** With `--regions`. */
  readonly leaderRegion?: string | undefined;
};

/** The name that both sides of a measurement share. */
export function withoutSide(name: string, side: Side | undefined): string {
  return side === undefined ? name : `, ${name}, `.replace(`, ${side.label}, `, ", ").slice(2, -2);
}
