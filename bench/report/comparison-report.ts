/** The table, the verdicts and the picture of a comparison. */

import { at } from "../data/at.ts";
import { runsMax } from "../data/axes.ts";
import { type ComparedLoad, type Comparison, isSecondFaster } from "../data/comparison.ts";
import { comparisonRisk, type Interval, pairRuns, runsMin, sameWithin } from "../data/ratio-interval.ts";
import type { RunFile } from "../data/run-file.ts";
import { commitText } from "../data/setup.ts";
import { type Panel, type Picture, picture } from "./charts.ts";
import { loadTitle } from "./titles.ts";

const confidence = `${100 * (1 - comparisonRisk)} %`;

/** A table for each load, each after an empty line. */
export function comparisonTables({ comparison }: RunFile, shown: (value: number) => string): string[][] {
  if (comparison === undefined) return [];
  return comparison.loads.flatMap(({ name, figures }) => [
    [],
    [name, ...comparison.sides.map(({ label }) => label), `ratio (${confidence} interval)`, ""],
    ...figures.map((figure) => [figure.metric, ...figure.medians.map(shown), intervalText(figure), figure.unit]),
  ]);
}

/** Empty for a run without two sides. */
export function verdictLines({ comparison, settings }: RunFile): string[] {
  if (comparison === undefined) return [];
  const verdicts = comparison.loads.map((load) => verdictLine(load, comparison));
  const tooFew = `Verdict: cannot tell from fewer than ${runsMin} runs. --runs ${pairRuns} might tell.`;
  return [
    ...checkoutLines(comparison, settings),
    ...leaderWarnings(comparison).map((warning) => `Warning: ${warning}`),
    ...(verdicts.length > 0 ? [methodText(comparison), ...verdicts] : [tooFew]),
  ];
}

/** For a sentence. */
function nameOf({ label }: { readonly label: string }): string {
  return label.replace(/^other /, "the other ");
}

function checkoutLines({ sides }: Comparison, { otherClient }: RunFile["settings"]): string[] {
  const texts = sides.map((side) => side.revision && `${nameOf(side)} is ${commitText(side.revision)}`);
  const clients = otherClient ? "Each runs its own client." : "Both share this checkout's client.";
  return texts.includes(undefined) ? [] : [`Sides: ${texts.join("; ")}. ${clients}`];
}

function leaderWarnings({ loads }: Comparison): string[] {
  const runs = Math.max(0, ...loads.map(({ runsWithOtherLeaders = 0 }) => runsWithOtherLeaders));
  if (runs === 0) return [];
  return [
    `In ${runs} of the runs, the sides had their leaders in different regions, which alone can cause a difference.`,
  ];
}

function methodText({ loads }: Comparison): string {
  const together = loads.length > 1 ? " Those of the verdicts are wider, and hold together." : "";
  return `Ratios are of neighbouring turns. One interval in ${1 / comparisonRisk} can miss by chance.${together}`;
}

function verdictLine(load: ComparedLoad, comparison: Comparison): string {
  return `Verdict${load.name && ` (${load.name})`}: ${verdictText(load, comparison)}`;
}

function verdictText({ verdict, runsNeeded, refusesMore, figures }: ComparedLoad, { sides }: Comparison): string {
  const figure = at(figures, 0);
  const [first, second] = sides.map(nameOf);
  const ratio = `${figure.metric} is ${intervalText(figure)} times that of ${first}`;
  if (refusesMore !== undefined) {
    const { side, percents } = refusesMore;
    const [more, less] = [side, 1 - side].map((place) => `${Number(at(percents, place).toPrecision(3))} %`);
    const cause = `${nameOf(at(sides, side))} refuses more (${more} against ${less}), so the sides did different work`;
    return `cannot tell whether ${second} differs: ${cause}. If refusals grow with the ledger's age, use --commands.`;
  }
  if (verdict === "unknown") {
    const advice =
      runsNeeded === undefined
        ? `Even --runs ${runsMax} may not tell; try more --seconds, or a quieter machine.`
        : `--runs ${runsNeeded} might tell.`;
    return `cannot tell whether ${second} differs. Its ${ratio}. ${advice}`;
  }
  if (verdict === "same") return `${second} is as fast, within ${Math.round(100 * (sameWithin - 1))} %. Its ${ratio}.`;
  const isFaster = isSecondFaster(verdict, figure.unit);
  return `${second} is ${isFaster ? "faster" : "slower"}. Its ${ratio}.`;
}

function intervalText({ ratio, low, high }: Interval): string {
  const text = (value: number): string => (value < 0.1 ? value.toPrecision(2) : value.toFixed(2));
  return `${text(ratio)} (${text(low)} to ${text(high)})`;
}

/** Empty for a run without ratios. */
export function comparisonPictures({ benchmark, setup, settings, comparison }: RunFile): Picture[] {
  if (comparison === undefined || comparison.loads.length === 0) return [];
  const [first, second] = comparison.sides.map(nameOf);
  const axis = ratioAxis(comparison.loads, `${second} divided by ${first} (logarithmic)`);
  const panels = comparison.loads.map((load): Panel => {
    const points = load.figures.map((figure, place) => ({
      series: `${figure.metric}: ${intervalText(figure)}`,
      x: "",
      y: figure.ratio,
      min: figure.low,
      max: figure.high,
      group: place === 0 ? "verdict" : "other",
    }));
    return {
      title: verdictLine(load, comparison).replaceAll(". ", ".\n"),
      width: 460,
      height: 24 * points.length,
      x: axis,
      y: axis,
      marks: [{ kind: "ratios", points }],
    };
  });
  const heading = {
    question: `Is ${second} faster than ${first}?`,
    load: loadTitle(settings),
    whiskers: `Whiskers are ${confidence} intervals.`,
    warnings: leaderWarnings(comparison),
    note: checkoutLines(comparison, settings).join(" "),
  };
  return [picture(`${benchmark}-ratio`, setup, heading, panels, 1)];
}

/** Symmetric around 1. It has all ratios and the verdicts' intervals; other intervals may be cut off. */
function ratioAxis(loads: readonly ComparedLoad[], title: string): Panel["x"] {
  const shown = loads.flatMap(({ figures }) => [
    at(figures, 0).low,
    at(figures, 0).high,
    ...figures.map(({ ratio }) => ratio),
  ]);
  const needed = Math.sqrt(sameWithin * Math.max(...shown.map((value) => Math.max(value, 1 / value))));
  const step = [1.25, 1.5, 2, 4].find((factor) => factor >= needed) ?? 10 ** Math.ceil(Math.log10(needed));
  const values = [-2, -1, 0, 1, 2].map((power) => Number((step ** power).toPrecision(power < 0 ? 2 : 3)));
  return { title, scale: "log", values, min: at(values, 0), max: at(values, 4) };
}
