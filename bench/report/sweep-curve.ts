/** Turns a sweep over numbers into curves. Run files name its variants in their series, as in `open=16, delay=20`. */
import type { Panel } from "./charts.ts";
import type { RunFile } from "./run-file.ts";
import { labelled, type Summary } from "./series.ts";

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

/** Moves the swept number with the most values from the series to x; undefined if no number was swept. */
export function sweepCurve({ settings, summary }: RunFile): Curve | undefined {
  const flags = Object.entries(settings).map(([name, values]) => `${name}=${values}`);
  const lists = [...flags, ...[settings.set ?? []].flat().map(String)].filter((text) =>
    /^[\w.]+=[\d.]+(,[\d.]+)+$/.test(text),
  );
  const names = lists
    .sort((a, b) => b.split(",").length - a.split(",").length)
    .map((text) => text.replace(/^consensus\.|=.*/g, ""));
  const partOf = (series: string, key: string): string | undefined =>
    series.split(", ").findLast((part) => part.startsWith(`${key}=`));
  const numberOf = (series: string, key: string): number => Number(partOf(series, key)?.split("=")[1]);
  const name = names.find((key) => summary.every(({ series }) => Number.isFinite(numberOf(series, key))));
  if (name === undefined) return undefined;
  const moved = summary.map((figure) => ({
    ...figure,
    x: numberOf(figure.series, name),
    series: labelled(...figure.series.split(", ").filter((part) => part !== partOf(figure.series, name))),
  }));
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
