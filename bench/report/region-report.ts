/** The table and the picture of latencies by region, which every run with `--regions` has. */

import { at } from "../data/at.ts";
import { regionMetrics } from "../data/metrics.ts";
import { type Regions, regionOf } from "../data/regions.ts";
import type { RunFile, Settings } from "../data/run-file.ts";
import { labelled, type Summary } from "../data/series.ts";
import { type Panel, type Picture, type Point, picture, pointsOf } from "./charts.ts";
import { loadTitle } from "./titles.ts";

type Line = { readonly region: string } & Readonly<Record<keyof ReturnType<typeof regionMetrics>, Summary | undefined>>;
type Measurement = { readonly title: string; readonly lines: readonly Line[] };

/** For the run file: the names, and each round trip above zero. */
export function regionSettings({ names, roundTripMs }: Regions): Settings {
  const pairs = roundTripMs.flatMap((row, from) => row.map((ms, to) => ({ from, to, ms })));
  const given = pairs.filter(({ from, to, ms }) => from <= to && ms > 0);
  return { regions: names, roundTripMs: given.map(({ from, to, ms }) => `${names[from]}/${names[to]}=${ms}`) };
}

/** For the run file: the region of each member that `--down` leaves out. In a sweep, an item has those of one variant. */
export function downSettings(regions: Regions, { nodes = [], down = [] }: Settings): Settings {
  const variants = [nodes]
    .flat()
    .flatMap((size) => [down].flat().map((count) => ({ size: Number(size), count: Number(count) })));
  const regionsDown = variants
    .filter(({ count }) => count > 0)
    .map(({ size, count }) => {
      const ids = [...Array(size).keys()].slice(-count);
      const names = [...Map.groupBy(ids, (id) => regionOf(regions, id))].map(
        ([name, { length }]) => `${length} in ${name}`,
      );
      return `${names.join(" and ")}${variants.length > 1 ? ` (of ${size} nodes)` : ""}`;
    });
  return regionsDown.length > 0 ? { regionsDown } : {};
}

function namesOf({ regions = [] }: Settings): string[] {
  return [regions].flat().map(String);
}

export function isRegionFigure({ metric }: Summary, settings: Settings): boolean {
  return namesOf(settings).some((region) => Object.values(regionMetrics(region)).includes(metric));
}

function measurementsOf({ settings, summary }: RunFile): Measurement[] {
  const figures = summary
    .filter((figure) => isRegionFigure(figure, settings))
    .sort((a, b) => Number(a.x) - Number(b.x));
  const when = settings.fault === undefined ? "" : "before the fault";
  const groups = Map.groupBy(figures, ({ series, xName, x }) =>
    labelled(`${x.toLocaleString("en")} ${xName}`.trim(), series, when),
  );
  return [...groups].map(([name, own]) => {
    const lines = namesOf(settings).map((region): Line => {
      const find = (kind: Exclude<keyof Line, "region">) =>
        own.find(({ metric }) => metric === regionMetrics(region)[kind]);
      return {
        region,
        p50: find("p50"),
        p99: find("p99"),
        least: find("least"),
        ratio: find("ratio"),
        leader: find("leader"),
      };
    });
    const leading = lines.filter(({ leader }) => leader !== undefined).map(({ region }) => region);
    return {
      title: labelled(name, leading.length > 0 ? `leader in ${leading.join(" or ")}` : ""),
      lines: lines.filter(({ p50 }) => p50 !== undefined),
    };
  });
}

/** A table for each measurement, each after an empty line. */
export function regionTables(file: RunFile, cellOf: (figure: Summary | undefined) => string): string[][] {
  return measurementsOf(file).flatMap(({ title, lines }) => [
    [],
    [title, "p50 in ms", "p99 in ms", "least possible", "p50 over the least", ""],
    ...lines.map(({ region, p50, p99, least, ratio }) => [
      `clients in ${region}`,
      ...[p50, p99, least, ratio].map(cellOf),
      "",
    ]),
  ]);
}

/** Empty for a run without regions. */
export function regionPictures(file: RunFile): Picture[] {
  const panels = measurementsOf(file).map(({ title, lines }): Panel => {
    const points = lines.flatMap(barsOf);
    const axis = { title: "median latency in ms, by the client's region" };
    return { title, width: 560, height: 18 * points.length, x: axis, y: axis, marks: [{ kind: "bar", points }] };
  });
  if (panels.length === 0) return [];
  const rate = file.settings.rate === undefined ? "" : `${file.settings.rate} a second of `;
  const heading = {
    question: "How close is latency to what the distances allow?",
    load: `${rate}${loadTitle(file.settings)}. Pale bars are the least that the round trips allow`,
  };
  const name = file.benchmark === "regions" ? "regions" : `${file.benchmark}-regions`;
  return [picture(name, file.setup, heading, panels, panels.length > 3 ? 2 : 1)];
}

function barsOf({ region, p50, least }: Line): Point[] {
  return [p50, least]
    .filter((figure) => figure !== undefined)
    .map((figure) => ({
      ...at(pointsOf([figure]), 0),
      series: `${region}, ${figure === least ? "least" : "measured"}: ${Math.round(figure.median).toLocaleString("en")} ms`,
      group: region,
      isEstimate: figure === least,
    }));
}
