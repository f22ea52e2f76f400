/** Compares ratios with their bounds. Both sides of a ratio come from one run, so it depends little on the machine. */
import { readFileSync } from "node:fs";
import { matchesSchema } from "../../../config/settings/matches-schema.ts";
import type { Checked } from "../../../wire/types.ts";
import { renderTable, shown } from "../../report/result-table.ts";

/** `goal` is a lower maximum that is not reached, or not on every machine. Only `min` and `max` fail a check. */
export type Bound = { readonly min?: number; readonly max?: number; readonly goal?: number; readonly why: string };
export type Bounds = Readonly<Record<string, Bound>>;

/** The spread over several runs, or the reason for skipping it on this machine. Without the runs' `values`, the median counts. */
export type Ratio = { readonly name: string } & (
  | { readonly median: number; readonly min: number; readonly max: number; readonly values?: readonly number[] }
  | { readonly skipped: string }
);

export type Verdict = { readonly ratio: Ratio; readonly bound: Bound; readonly kept: boolean };

export const boundsFile: URL = new URL("../../bounds.json", import.meta.url);

const boundsSchema = {
  type: "object",
  additionalProperties: {
    type: "object",
    properties: { min: { type: "number" }, max: { type: "number" }, goal: { type: "number" }, why: { type: "string" } },
    required: ["why"],
    additionalProperties: false,
    minProperties: 2,
  },
} as const;

export function readBounds(file: string | URL): Checked<Bounds> {
  try {
    const document: unknown = JSON.parse(readFileSync(file, "utf8"));
    if (!matchesSchema(boundsSchema, document))
      return { ok: false, reason: `${file}: each ratio needs min or max, and why` };
    // The schema checks what the type says.
    return { ok: true, value: document as Bounds };
  } catch (error) {
    return { ok: false, reason: `${file}: ${error instanceof Error ? error.message : String(error)}` };
  }
}

/** A user's file may be older than some ratios, which then keep their usual bounds. */
export function boundsWith(file: string | undefined): Checked<Bounds> {
  const usual = readBounds(boundsFile);
  if (file === undefined || !usual.ok) return usual;
  const own = readBounds(file);
  return own.ok ? { ok: true, value: { ...usual.value, ...own.value } } : own;
}

/**
 * A ratio fails if at least two thirds of its runs are out of bounds: a regression shows in nearly all runs, a burst of other load only in
 * some. Throws for a ratio without a bound, which could never fail.
 */
export function judge(ratios: readonly Ratio[], bounds: Bounds): Verdict[] {
  return ratios.map((ratio) => {
    const bound = bounds[ratio.name];
    if (bound === undefined) throw new Error(`no bound for ${ratio.name}; add it to bench/bounds.json`);
    const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = bound;
    if ("skipped" in ratio) return { ratio, bound, kept: true };
    const { values = [ratio.median] } = ratio;
    // NaN fails both comparisons, so it breaks its bound.
    const within = values.filter((value) => value >= min && value <= max);
    return { ratio, bound, kept: 3 * within.length > values.length };
  });
}

/** Renders a table and a line for each broken bound. */
export function renderVerdicts(verdicts: readonly Verdict[]): string {
  const lines = verdicts.map(({ ratio, bound, kept }) => {
    const name = ratio.name;
    if ("skipped" in ratio) return [name, "", "", "", boundText(bound), `skipped: ${ratio.skipped}`];
    return [name, shown(ratio.median), shown(ratio.min), shown(ratio.max), boundText(bound), kept ? "ok" : "FAILED"];
  });
  const broken = verdicts.filter(({ kept }) => !kept);
  return [
    ...renderTable([["ratio", "median", "min", "max", "bound", ""], ...lines]),
    ...broken.map(({ ratio, bound }) => `FAILED: ${ratio.name} is not ${boundText(bound)}: ${bound.why}`),
    "",
  ].join("\n");
}

export function boundText({ min, max, goal }: Bound): string {
  const limits = [min === undefined ? "" : `>= ${min}`, max === undefined ? "" : `<= ${max}`].filter(Boolean);
  return `${limits.join(" and ")}${goal === undefined ? "" : `, goal ${goal}`}`;
}
