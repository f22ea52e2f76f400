/** The sentences that say under which conditions a run was measured, and what limited it. Pictures show the limits in one line. */

import { isDeepStrictEqual } from "node:util";
import { at } from "../data/at.ts";
import type { ClusterRecord, Observation, Usage } from "../data/journal.ts";
import type { RunFile } from "../data/run-file.ts";
import { labelled, spreadOf } from "../data/series.ts";
import { inMemoryMark } from "../data/storage.ts";
import { type Measurement, variantLabel, withoutSwept } from "../data/traits.ts";
import { lineCharactersMax } from "./charts.ts";
import { longFloodText } from "./long-flood.ts";
import { refusalLine } from "./refusal-report.ts";
import { findWorkBound } from "./work-bounds.ts";

/** A closed loop leaves short gaps, so a resource that limits it is not busy all the time. */
export const fullShare = 0.85;
/** Batches wait for their syncs in sequence, so the disk dominates once they take half of the time. */
const diskShare = 0.5;
/** Batches cross a link in bursts, so from this share on, more commands in flight may only wait for it. A guess. */
const busyLinkShare = 0.5;
const driftMax = 0.15;
/** The usual level of significance. */
const driftChanceMax = 0.05;
const otherProgramsMax = 0.2;
const namesMax = 6;
/** A caption with more lines of limits would leave too little room for its picture. */
const limitLinesMax = 3;

/** The resource that limits a load; undefined if none is exhausted. */
export function limitOf(usage: Usage): keyof Usage | undefined {
  const resources = ["cores", "generator", "thread", "relays", "link"] as const;
  const busiest = resources.reduce((most, name) => (usage[name] > usage[most] ? name : most));
  if (usage[busiest] >= fullShare) return busiest;
  return usage.disk >= diskShare ? "disk" : undefined;
}

/** Whether the cost of a command moves in one direction from run to run, and by more than `driftMax` in all. */
export function drifts(costs: readonly number[]): boolean {
  // Any two different runs have a direction.
  if (costs.length < 3) return false;
  const directions = new Set(costs.slice(1).map((cost, i) => Math.sign(cost - (costs[i] ?? 0))));
  return directions.size === 1 && Math.min(...costs) < (1 - driftMax) * Math.max(...costs);
}

/**
 * The series whose drift is not noise. Three noisy runs rise or fall in a row in a third of all series. So a drift counts if more series
 * share its direction than chance explains, or if the cost has doubled or halved.
 */
export function driftingSeries(costsByName: ReadonlyMap<string, readonly number[]>): string[] {
  const drifting = [...costsByName].filter(([, costs]) => drifts(costs));
  const byDirection = Map.groupBy(drifting, ([, costs]) => costs[0] === Math.min(...costs));
  return [...byDirection.values()].flatMap((group) => {
    const orders = Math.min(...group.map(([, costs]) => costs.reduce((product, _, i) => product * (i + 1), 1)));
    const isSignificant = 2 * binomialTail(group.length, costsByName.size, 1 / orders) < driftChanceMax;
    return group
      .filter(([, costs]) => isSignificant || Math.max(...costs) >= 2 * Math.min(...costs))
      .map(([name]) => name);
  });
}

/** The chance of at least `successes` in independent trials. */
function binomialTail(successes: number, trials: number, chance: number): number {
  let tail = 1;
  let term = (1 - chance) ** trials;
  for (let count = 0; count < successes; count++) {
    tail -= term;
    term *= ((trials - count) / (count + 1)) * (chance / (1 - chance));
  }
  return tail;
}

export function findingsOf(file: RunFile): string[] {
  const facts = Object.entries(factsOf(file)).filter(([, text]) => text !== undefined);
  return [
    ...(file.refusals ? [refusalLine(file)] : []),
    ...limitLines(file),
    ...new Set(
      limitsOf(file)
        .map(({ advice }) => advice)
        .filter((advice) => advice !== undefined),
    ),
    ...(facts.length > 0 ? [`Conditions: ${facts.map(([name, text]) => `${name} ${text}`).join("; ")}.`] : []),
    ...[longFloodText(file)].filter((text) => text !== undefined),
    ...warningsOf(file).map(({ long }) => long),
  ];
}

/** For a caption: the nodes' layouts unless `load` names them, and the length of a long flood. */
export function conditionsLine(file: RunFile, load: string): string {
  const layouts = new Set(file.conditions.clusters.flatMap((cluster) => cluster.layouts));
  layouts.delete("unknown");
  const isNamed = layouts.size === 0 || load.includes("layout");
  const names = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(layouts);
  return [isNamed ? "" : `Layout of threads: ${names}.`, longFloodText(file)].filter(Boolean).join(" ");
}

/** A fact is undefined if the run file does not have it. */
export function factsOf(file: RunFile): Record<string, string | undefined> {
  const { setup, conditions } = file;
  const { clusters } = conditions;
  const distinct = (values: readonly (string | number)[]): string | undefined =>
    new Intl.ListFormat("en-GB").format(new Set(values.map(String))) || undefined;
  const changes = leaderChangesOf(file);
  const where = listed(changes.filter(({ count }) => count > 0).map(({ name }) => name));
  const total = changes.reduce((sum, { count }) => sum + count, 0);
  return {
    storage: setup.storage,
    sync: setup.syncMs === undefined ? undefined : `${setup.syncMs} ms`,
    layout: distinct(choiceTexts(clusters, ({ layouts }) => layouts)),
    votes: distinct(choiceTexts(clusters, ({ voting }) => voting)),
    "batch delay": distinct(choiceTexts(clusters, ({ batchDelaysMs }) => batchDelaysMs.map((ms) => `${ms} ms`))),
    processes: distinct(clusters.flatMap(({ processes }) => processes ?? [])),
    timeoutScale: distinct(clusters.map(({ timeoutScale }) => timeoutScale)),
    "leader changes": changes.length === 0 ? undefined : `${total}${where && ` (${where})`}`,
  };
}

/** A text for each choice that nodes have made. If the clusters differ, it names those with that choice. */
function choiceTexts(
  clusters: readonly ClusterRecord[],
  choicesOf: (cluster: ClusterRecord) => readonly string[],
): string[] {
  const groups = Map.groupBy(clusters, (cluster) => choicesOf(cluster).join("+"));
  return [...groups]
    .filter(([choice]) => choice !== "")
    .map(([choice, all]) => {
      const names = all.map(({ name }) => name).filter((name) => name !== "" && !name.includes(choice));
      return groups.size === 1 || names.length === 0 ? choice : `${choice} (${listed(names)})`;
    });
}

/** During each measurement; for a run that observes none, or only the time before a fault, during each cluster's life. */
export function leaderChangesOf({
  conditions,
  settings,
}: RunFile): { readonly name: string; readonly count: number }[] {
  const { clusters, observations } = conditions;
  return observations.length > 0 && settings.fault === undefined
    ? observations.map(({ name, leaderChanges }) => ({ name, count: leaderChanges }))
    : clusters.map(({ name, elections, handOvers }) => ({ name, count: elections + handOvers }));
}

/** Whole sentences: `short` is for a caption, and `long` adds the series and the explanation for the output. */
export type Warning = { readonly short: string; readonly long: string };

/** Reasons to doubt the figures of a run. */
export function warningsOf({ setup, settings, conditions }: RunFile): Warning[] {
  const { warmUps, observations, clusters, parts } = conditions;
  const warnings: Warning[] = [];
  const where = (names: readonly string[]): string => listed(names) && ` (${listed(names)})`;
  const cold = warmUps.filter(({ isWarm }) => !isWarm).map(({ name }) => name);
  if (cold.length > 0)
    warnings.push({
      short: "The nodes were not warm.",
      long: `Not warm${where(cold)}: the warm-up ended before the cost of a command was steady.`,
    });
  const floods = Map.groupBy(
    observations.filter(({ load }) => load === "flood"),
    ({ name }) => name,
  );
  const drifting = driftingSeries(
    new Map([...floods].map(([name, runs]) => [name, runs.map((run) => run.cpuUsPerCommand)])),
  );
  if (drifting.length > 0)
    warnings.push({
      short: "The cost of a command drifted.",
      long: `Still drifting${where(drifting)}: the cost of a command kept rising or falling, by over ${100 * driftMax} % in all.`,
    });
  const withoutGateway = observations.filter(
    ({ traits, isGatewayDeducted }) => isGatewayDeducted || (traits?.via ?? "library") === "library",
  );
  // A minority of disturbed runs cannot move a flood's median outside the range of the others. Steady rates share one name, so each counts.
  const disturbed = [...floods.values()].filter(
    (runs) => 2 * runs.filter(({ otherPrograms }) => otherPrograms > otherProgramsMax).length >= runs.length,
  );
  const counted = [
    ...disturbed.flat(),
    ...withoutGateway.filter(({ load }) => load !== "flood"),
    ...clusters,
    ...parts,
  ];
  const others = Math.max(...counted.map(({ otherPrograms = 0 }) => otherPrograms));
  if (others > otherProgramsMax) {
    const short = `Other programs used up to ${Math.round(100 * others)} % of ${disturbedPlace(counted)}.`;
    warnings.push({ short, long: short });
  }
  const sweepsLayouts = /threads\.layout=\w+,\w+(,|$)/.test(String(settings.set));
  const sweepsSizes = [settings.nodes].flat().length > 1;
  if (sweepsSizes && !sweepsLayouts && new Set(clusters.flatMap(({ layouts }) => layouts)).size > 1) {
    const short = "The sizes had different layouts of threads.";
    warnings.push({ short, long: `${short} To compare them, choose one with --set threads.layout.` });
  }
  const machines = setup.hosts?.filter(({ role }) => role.startsWith("node")) ?? [setup];
  if (clusters.length > 0 && machines.some(({ storage }) => storage?.includes(inMemoryMark))) {
    const short = "The ledgers were in memory, where syncs cost nothing.";
    warnings.push({
      short,
      long: `${short} To measure a disk, set ${setup.hosts ? "folder in the hosts file" : "TMPDIR"}.`,
    });
  }
  return warnings;
}

/** Names each host on which other programs have used too much. */
function disturbedPlace(counted: readonly Pick<Observation, "name" | "otherProgramsByHost">[]): string {
  const hosts = counted
    .flatMap(({ otherProgramsByHost = {} }) => Object.entries(otherProgramsByHost))
    .filter(([, share]) => share > otherProgramsMax)
    .map(([host]) => host);
  if (hosts.length === 0) return "the machine";
  return `${new Set(hosts).size === 1 ? "the host" : "the hosts"} ${listed(hosts)}`;
}

/** The name of each limit in a sentence. */
const resourceNames = {
  cores: "the machine's cores",
  core: "one core",
  generator: "the load generator",
  thread: "one thread of a node",
  disk: "the disk",
  relays: "the relays that delay the links",
  link: "a node's link",
  none: "no single resource",
  prices: "the followers' bound on the work in a round",
  applier: "the leader's bound on the work ahead",
  window: "the bound on the work in each batch",
  inFlight: "the commands in flight",
  roundTrips: "round trips or the gateway",
} as const;

export type Limit = Measurement & {
  readonly resource: keyof typeof resourceNames;
  /** From 0 to 1. */
  readonly share: number;
  /** Says what was busy for that share of the time, as in "its thread was". */
  readonly subject: string;
  /** For a bound on work, a sentence that says what helps. */
  readonly advice?: string;
  readonly long: string;
};

/** The limit of each flood, and of each series of rates that were not all sustained. */
export function limitsOf(file: RunFile): Limit[] {
  const groups = Map.groupBy(observationsByLoad(file), ({ name }) => name);
  const limited = [...groups.values()]
    .map((runs) => runs.filter(({ load }) => load !== "sustained"))
    .filter((runs) => runs.length > 0);
  return limited.map((runs) => {
    const limit = findLimit(runs, limited);
    const { name, traits } = at(runs, 0);
    return { name, ...(traits && { traits }), ...limit, long: resourceNames[limit.resource] };
  });
}

/** The floods before different faults have the same load, so they share a name, and get one verdict. */
function observationsByLoad({ conditions }: RunFile): Observation[] {
  return conditions.observations.map((observation) => {
    const { fault, ...traits } = observation.traits ?? {};
    return fault === undefined ? observation : { ...observation, name: variantLabel(traits), traits };
  });
}

/** Nodes are not observed under a fault, since a faulty one may not answer. */
function limitedBy({ settings }: RunFile): string {
  return settings.fault === undefined ? "Limited by" : "Before the fault, the rate was limited by";
}

function limitLines(file: RunFile): string[] {
  const limits = limitsOf(file);
  const names = new Set(observationsByLoad(file).map(({ name }) => name));
  if (names.size > 0 && limits.length === 0) return ["No limit was reached: every rate was sustained."];
  return [...Map.groupBy(limits, ({ resource, subject }) => `${resource} ${subject}`).values()].map((all) => {
    const { long, subject, advice } = at(all, 0);
    const { min, max } = spreadOf(all.map(({ share }) => Math.min(100, Math.round(100 * share))));
    const where =
      all.length === names.size
        ? ""
        : `: ${listed(
            all.map(({ name }) => name),
            all.length,
          )}`;
    const unit = advice === undefined ? "busy" : "of the time";
    return `${limitedBy(file)} ${long} (${subject} ${min === max ? min : `${min} to ${max}`} % ${unit})${where}.`;
  });
}

/**
 * For a caption: each limit with its measurements, which the limit of the majority leaves unnamed. If the names do not fit, it counts
 * them. Empty if nothing was observed.
 */
export function limitLine(
  file: RunFile,
  labelOf: (measurement: Measurement) => string = shortLabels(observationsByLoad(file)),
): string {
  const limits = limitsOf(file);
  const groups = [...Map.groupBy(limits, ({ long }) => long)].sort(([, a], [, b]) => b.length - a.length);
  const lines = limitLines(file);
  if (lines.length <= 1) return lines.join("");
  const when = file.settings.fault === undefined ? "" : " before the fault";
  const named = groups.map(([long, all]) => {
    if (2 * all.length > limits.length) return `${limitedBy(file)} ${long}.`;
    const verdict = long === resourceNames.none ? `nothing is full${when}` : `the limit${when} is ${long}`;
    return `With ${all.map(labelOf).join(" or ")}, ${verdict}.`;
  });
  const line = named.join(" ");
  if (line.length <= limitLinesMax * lineCharactersMax) return line;
  const counted = groups.map(
    ([resource, all], i) => `${resource} in ${all.length}${i === 0 ? ` of ${limits.length} cases` : ""}`,
  );
  return `${limitedBy(file)} ${counted.join(", by ")}.`;
}

/** Names a measurement without the parts that all names have. */
function shortLabels(all: readonly Measurement[]): (measurement: Measurement) => string {
  const isShared = (part: string): boolean => all.every(({ name }) => name.split(", ").includes(part));
  return ({ name }) => labelled(...name.split(", ").filter((part) => !isShared(part))) || name;
}

/** Small batches keep the cores busy with votes. A sweep shows that: with more messages in flight, a command costs less than half. */
function isCheaperWithMore(runs: readonly Observation[], all: readonly (readonly Observation[])[]): boolean {
  const loadOf = (group: readonly Observation[]): { rest: object; open: number; cost: number } => {
    const { traits = {} } = at(group, 0);
    const cost = spreadOf(group.map((run) => run.cpuUsPerCommand)).median;
    return { rest: withoutSwept(traits, "open"), open: Number(traits.swept?.open), cost };
  };
  const own = loadOf(runs);
  return all
    .map(loadOf)
    .some(({ rest, open, cost }) => open > own.open && cost < own.cost / 2 && isDeepStrictEqual(rest, own.rest));
}

/** By the median use of each resource. */
function findLimit(
  runs: readonly Observation[],
  all: readonly (readonly Observation[])[],
): Pick<Limit, "resource" | "share" | "subject" | "advice"> {
  const median = (resource: keyof Usage): number => spreadOf(runs.map(({ usage }) => usage[resource])).median;
  const usage = {
    cores: median("cores"),
    generator: median("generator"),
    thread: median("thread"),
    disk: median("disk"),
    relays: median("relays"),
    link: median("link"),
  };
  const { traits, threadName, load, omitsWaits } = runs.at(-1) ?? {};
  const subjects: Record<keyof Usage, string> = {
    cores: "they were",
    generator: "its thread was",
    thread: `${threadName} was`,
    disk: "it was",
    relays: "their thread was",
    link: "it was",
  };
  const limit = limitOf(usage);
  if (limit === "cores" && isCheaperWithMore(runs, all))
    return { resource: "inFlight", subject: "small batches kept the cores", share: usage.cores };
  // In the layout single, all actors share the thread that syncs the log, and none runs during a sync.
  const withSyncs = usage.thread + usage.disk;
  if (limit === undefined && omitsWaits && threadName === "actors" && withSyncs >= fullShare)
    return { resource: "thread", subject: "with its syncs, actors was", share: withSyncs };
  // If that thread shares one core with all others, the core is idle only during its syncs.
  const isOneCore = traits?.cores === 1;
  if (limit === undefined && isOneCore && threadName === "actors" && usage.cores + usage.disk >= fullShare)
    return { resource: "core", subject: "with the waits for syncs, it was", share: usage.cores + usage.disk };
  if (limit !== undefined) return { resource: limit, subject: subjects[limit], share: usage[limit] };
  const bound = findWorkBound(runs);
  if (bound !== undefined) return { ...bound, subject: "commands were held back for" };
  if (usage.link >= busyLinkShare) return { resource: "none", subject: "the busiest link was", share: usage.link };
  return {
    resource: load === "flood" ? "inFlight" : "roundTrips",
    subject: usage.link > 0 ? "the cores and the links were at most" : "the cores were only",
    share: Math.max(usage.cores, usage.link),
  };
}

function listed(all: readonly string[], countMax = namesMax): string {
  // The unnamed measurement is the main one, so a list of the others would mislead.
  const names = all.includes("") ? [] : [...new Set(all)];
  const more = names.length > countMax ? [`and ${names.length - countMax} more`] : [];
  return [...names.slice(0, countMax), ...more].join("; ");
}
