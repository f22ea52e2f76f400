/** The blocks of docs/internals/scaling-model.md that are generated from the run file of `juno bench scaling`. */
import { nodeDefaults } from "../../config/node-config.ts";
import { markdownTable } from "../report/figure-blocks.ts";
import { shown } from "../report/result-table.ts";
import type { RunFile } from "../report/run-file.ts";
import { ofMetric, type Summary } from "../report/series.ts";
import { threadNames, workKinds } from "./model.ts";
import { fittedModel, limitName, placeName, predictedFor, sites } from "./places.ts";
import { busiestThread } from "./prediction.ts";

const [coresShown, coresMore] = predictedFor.cores;
const nodesFewest = predictedFor.nodes[0];
const nodesMost = predictedFor.nodes[5];
const gigabitsMost = predictedFor.gigabits[1];

/** Blocks by their names in the page. */
export const scalingBlocks: Readonly<Record<string, (file: RunFile) => string>> = { predictions, costs };

/** `cells` has one text for each of `predictedFor.nodes`; `error` says how far checks of such predictions were off. */
type Column = { readonly head: string; readonly cells: readonly string[]; readonly error: string };

/** Rates in thousands with what limits them, and latencies; the last line has the errors. */
function predictions({ summary }: RunFile): string {
  const columns = [
    ...predictedFor.gigabits.flatMap((gigabits) => sites.map(({ site }) => rateColumn(summary, gigabits, site))),
    ...sites.map(({ site }) => latencyColumn(summary, site)),
  ];
  const lines = predictedFor.nodes.map((nodes, i) => [String(nodes), ...columns.map(({ cells }) => cells[i] ?? "")]);
  return [
    markdownTable([
      ["nodes", ...columns.map(({ head }) => head)],
      ...lines,
      ["error where checked", ...columns.map(({ error }) => error)],
    ]),
    `That is for ${coresShown} cores. With ${coresMore} cores the rates rise by at most ${gainText(summary)}.`,
  ].join("\n\n");
}

function rateColumn(summary: readonly Summary[], gigabits: number, site: string): Column {
  const limits = predictedFor.nodes.map((nodes) => limitedBy(summary, placeName(coresShown, gigabits), site, nodes));
  const errors = [...new Set(limits.map(checksOfLimit))].flatMap((checks) => checkErrors(summary, checks));
  return {
    head: `${gigabits} Gbit/s, ${site}`,
    cells: predictedFor.nodes.map((nodes, i) => {
      const perSecond = predictedRate(summary, site, coresShown, gigabits, nodes);
      return `${Math.round(perSecond / 1000)} ${limits[i]}`;
    }),
    error: errorText(errors),
  };
}

/** Only long ways were checked. */
function latencyColumn(summary: readonly Summary[], site: string): Column {
  const series = `${site}, ${placeName(coresShown, gigabitsMost)}`;
  return {
    head: `one command, ${site}`,
    cells: predictedFor.nodes.map(
      (nodes) => `${shown(medianOf(summary, "predicted latency of a command alone", series, nodes))} ms`,
    ),
    error: errorText(site === "regions" ? checkErrors(summary, /p50 of a command alone/) : []),
  };
}

function gainText(summary: readonly Summary[]): string {
  const gains = sites.map(({ site }) => {
    const ratios = predictedFor.gigabits.flatMap((gigabits) =>
      predictedFor.nodes.map(
        (nodes) =>
          predictedRate(summary, site, coresMore, gigabits, nodes) /
          predictedRate(summary, site, coresShown, gigabits, nodes),
      ),
    );
    return `${Math.round(100 * (Math.max(...ratios) - 1))} % in ${site === "one site" ? site : "several regions"}`;
  });
  return gains.join(" and ");
}

function predictedRate(
  summary: readonly Summary[],
  site: string,
  cores: number,
  gigabits: number,
  nodes: number,
): number {
  return medianOf(summary, `predicted throughput, ${site}`, placeName(cores, gigabits), nodes);
}

const uplinkChecks = /Mbit\/s: rate/;
const windowChecks = /one way, batches of/;
const floodChecks = /in a flood: rate/;

/** The names of the checks in which the same thing limited the rate. */
function checksOfLimit(limit: string): RegExp {
  if (limit === "uplink") return uplinkChecks;
  return limit === "window" ? windowChecks : floodChecks;
}

/** Percent by which predictions were too high. */
function checkErrors(summary: readonly Summary[], checks: RegExp): number[] {
  const all = ofMetric(summary, "check").filter(({ x }) => checks.test(String(x)));
  return all
    .filter(({ series }) => series === "predicted")
    .map(({ x, median: predicted }) => {
      const measured = all.find((one) => one.series === "measured" && one.x === x)?.median ?? Number.NaN;
      return Math.round((predicted / measured - 1) * 100);
    });
}

function errorText(errors: readonly number[]): string {
  if (errors.length === 0) return "not checked";
  const [least, most] = [Math.min(...errors), Math.max(...errors)];
  return `${least === most ? signed(least) : `${signed(least)} to ${signed(most)}`} %`;
}

/** Costs of a command, a batch and a vote for a node, by the fitted model. */
function costs({ summary }: RunFile): string {
  const model = fittedModel(summary);
  const [command = 0, batch = 0, vote = 0] = workKinds.map((_, i) =>
    threadNames.reduce((sum, thread) => sum + (model[thread][i] ?? 0), 0),
  );
  const full = batchCommands();
  const votesAt = (nodes: number) => shown((2 * (nodes - 1) * vote) / full);
  return [
    `A command takes ${shown(command)} µs of a node's processor time, ${Math.round((100 * (model.verifier[0] ?? 0)) / command)} % of it for the signature check.`,
    `A batch costs as much as ${shown(batch / command)} commands, and a vote as ${shown(vote / command)}:`,
    `with batches of ${shown(full)}, votes add ${votesAt(nodesFewest)} µs to each command at ${nodesFewest} nodes and ${votesAt(nodesMost)} µs at ${nodesMost}.`,
  ].join("\n");
}

/** The lowest limit, in one word. */
function limitedBy(summary: readonly Summary[], place: string, site: string, nodes: number): string {
  const named = [
    ["uplink", "the leader's uplink"],
    ["window", "window of batches"],
    ["processors", "processors"],
    ["verifying threads", "verifying threads"],
    ["thread", "thread "],
  ] as const;
  const limits = named.map(([word, name]) => ({
    word,
    value: medianOf(summary, "limit", limitName(name, place, site), nodes),
  }));
  const { word } = limits.reduce((lowest, one) => (one.value < lowest.value ? one : lowest));
  if (word !== "thread") return word;
  const leader = { nodes, leads: true, commands: batchCommands(), batches: 1 };
  return busiestThread(fittedModel(summary), [leader, { ...leader, leads: false }]).thread;
}

function batchCommands(): number {
  return nodeDefaults(0, "node0").consensus.batchCommandsMax;
}

/** Throws if the run file lacks the figure, so that no page shows an invented one. */
function medianOf(summary: readonly Summary[], metric: string, series: string, x: number | string = ""): number {
  const found = summary.find((one) => one.metric === metric && one.series === series && one.x === x);
  if (found === undefined) {
    throw new RangeError(`the run file lacks: ${[metric, series, x].filter((part) => part !== "").join(", ")}`);
  }
  return found.median;
}

function signed(percent: number): string {
  return percent > 0 ? `+${percent}` : String(percent);
}
