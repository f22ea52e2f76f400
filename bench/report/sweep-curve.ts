/** Turns a sweep over numbers into curves. */

import type { RunFile } from "../data/run-file.ts";
import type { Summary } from "../data/series.ts";
import { type Traits, variantLabel, withoutSwept } from "../data/traits.ts";
import type { Panel } from "./charts.ts";

export type Curve = { readonly x: Panel["x"]; readonly summary: readonly Summary[] };

const titles: Readonly<Record<string, string>> = {
  open: "requests in flight",
  batch: "commands in a client's batch",
  delay: "delay of each link, ms one way",
  down: "members down",
  payload: "payload of a command, bytes",
};
/** Values that span this factor get a logarithmic axis. */
const logFactor = 32;
/** A label such as 60,000 needs this share of an axis. */
const labelShare = 0.13;

/** Moves the swept number with the most values from the series to x; undefined if no number was swept. `labelOf` names the curves. */
export function sweepCurve(
  { summary }: RunFile,
  labelOf: (traits: Traits) => string = variantLabel,
): Curve | undefined {
  const numbersOf = (key: string): number[] => summary.map(({ traits }) => Number(traits?.swept?.[key]));
  const [name] = Object.keys(summary[0]?.traits?.swept ?? {})
    .filter((key) => numbersOf(key).every(Number.isFinite))
    .sort((a, b) => new Set(numbersOf(b)).size - new Set(numbersOf(a)).size);
  if (name === undefined) return undefined;
  const moved = summary.map(({ traits = {}, ...figure }) => {
    const rest = withoutSwept(traits, name);
    return { ...figure, x: Number(traits.swept?.[name]), series: labelOf(rest), traits: rest };
  });
  const values = [...new Set(moved.map(({ x }) => x))].sort((a, b) => a - b);
  return { x: { title: titles[name] ?? name, values, scale: scaleOf(values) }, summary: moved };
}

/** A scale on which each of these ascending values has room for its label. */
function scaleOf(values: readonly number[]): "linear" | "log" | "even" {
  const least = Math.min(...values);
  const isWide = least > 0 && Math.max(...values) >= logFactor * least;
  const places = isWide ? values.map(Math.log) : values;
  const gaps = places.slice(1).map((place, i) => place - (places[i] ?? 0));
  if (Math.min(...gaps) < labelShare * (Math.max(...places) - Math.min(...places))) return "even";
  return isWide ? "log" : "linear";
}
