/** `juno bench hosts`: a cluster whose nodes are hosts in network namespaces, over limited and delayed links. */

import { Stop } from "../../cli/stop.ts";
import type { Checked } from "../../wire/types.ts";
import { at } from "../data/at.ts";
import type { ClusterRecord } from "../data/journal.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { type Figure, ofMetric, type Row } from "../data/series.ts";
import { nameOf, type WithTraits, withoutSwept } from "../data/traits.ts";
import { type FloodPreset, floodTreatment, sendingTraits } from "../experiment/flood-treatment.ts";
import type { Observed } from "../experiment/observe.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import type { Use, VariantCluster } from "../experiment/start-variant.ts";
import { type Variant, variantsOf, withMoreTraits } from "../experiment/sweep.ts";
import type { Treatment } from "../experiment/treatment.ts";
import type { ExtentFlags, WorkloadFlags } from "../load/load-flags.ts";
import { extentsOf } from "../load/measure-flood.ts";
import { demoOf, settingsOf, workloadOf } from "../load/workloads.ts";
import { dotPanel, type Panel, type Picture, picture, pointsOf } from "../report/charts.ts";
import type { Report } from "../report/report.ts";
import { runsTitle } from "../report/titles.ts";
import { type LinkedHost, namespacesObstacle, usualTcp } from "../testbed/links/network-namespace.ts";
import { sharedLayout } from "../testbed/shared-layout.ts";
import { type OutsideSizes, outsideFigures, outsideFloods, sendingNames } from "./outside-floods.ts";

export type HostsFlags = CommonFlags &
  WorkloadFlags &
  ExtentFlags & {
    readonly nodes?: readonly number[];
    readonly down?: number;
    readonly open?: number;
    readonly mbit?: number;
    readonly delay?: number;
    readonly tcp?: string;
  };

/** The rate of each node's link in each direction (0 is unlimited), and the time one way between any two nodes or clients. */
type Network = { readonly mbit: number; readonly delayMs: number };

const busiestMetric = "busiest node's bytes per command";
const limitMetric = "limit with whole copies";

/** Each differs from the first in either bandwidth or delay. */
const networks: readonly Network[] = [
  { mbit: 0, delayMs: 0 },
  { mbit: 100, delayMs: 0 },
  { mbit: 10, delayMs: 0 },
  { mbit: 0, delayMs: 40 },
];
/** Few accounts, since the outcomes of opening them pass the narrow links too. */
const full = { alone: 30, runs: 3, accounts: 2000 };
const quick = { alone: 3, runs: 1, accounts: 100 };

export const hostsReport: Report = { name: "hosts", headline: /^(rate|elections|limit|busiest)/, pictures };

/** `juno bench all` saves its run over several sizes under this name. */
export const hostSizesReport: Report = { ...hostsReport, name: "host-sizes" };

/** Enough for several large batches at once, whose parts then keep the links full. */
const openBySize = 2048;

/** `namespaces` has a host for each node of the largest cluster, or the reason why there are none. */
export async function measureOnHosts(
  namespaces: Checked<readonly LinkedHost[]>,
  flags: HostsFlags,
  session: Session,
): Promise<Measured | undefined> {
  const { accounts, ...base } = flags.quick ? quick : full;
  const { nodes: counts = [4], down = 0, mbit, delay, tcp = usualTcp, runs = base.runs } = flags;
  const sizeVariants = variantsOf({ nodes: counts, down: [down] }, session);
  if (!namespaces.ok) {
    // Every kernel has Reno. So a machine without namespaces is skipped, and an algorithm that it lacks is refused.
    if (namespacesObstacle("reno") === undefined) throw new Stop(namespaces.reason);
    session.say(`hosts: skipped, since ${namespaces.reason}`);
    return undefined;
  }
  const isBySize = counts.length > 1;
  const open = flags.open ?? (isBySize ? openBySize : undefined);
  const extents = extentsOf(flags);
  const sizes = { ...base, runs, ...(open && { open }), ...extents.settings };
  const workload = workloadOf(
    flags.workload === "demo" ? flags : { ...flags, accounts: flags.accounts ?? Math.max(accounts, flags.keys ?? 0) },
  );
  const workloads = flags.workload === undefined ? [demoOf(1), ...(isBySize ? [] : [workload])] : [workload];
  const isChosen = isBySize || mbit !== undefined || delay !== undefined;
  const chosen = { mbit: mbit ?? (isBySize ? 10 : 1000), delayMs: delay ?? 0 };
  // Each node has its own address, so it would choose its threads as if it had this machine to itself.
  const layout = session.settings.has("threads.layout") ? {} : { layout: sharedLayout(Math.max(...counts)) };
  const plan = { sizes, isBySize, rows: session.keptRows(), terms: session.keptRows() };
  const treatments = (isChosen ? [chosen] : networks).flatMap((network) =>
    workloads.flatMap((load) =>
      // Sizes never take turns here, so two of them are no sides of a comparison.
      sizeVariants.map(({ side: _, ...size }) => {
        const linked = { ...size, ...layout, mbit: network.mbit, delay: network.delayMs };
        const variant = withMoreTraits(linked, { ...network, workload: load.name });
        return treatmentOf(variant, { workload: load, namespaces: namespaces.value }, plan, session);
      }),
    ),
  );
  const settings = {
    ...settingsOf(isBySize ? at(workloads, 0) : workload),
    ...(isBySize ? { nodes: counts, ...chosen } : { nodes: at(counts, 0) }),
    tcp,
    ...(isBySize && layout.layout && { sharedLayout: layout.layout }),
    ...(down && { down }),
    ...sizes,
  };
  const measured = await runExperiment({ settings, treatments, runs, warmUp: extents.warmUp }, session);
  const notes = [
    "each node's link has this rate in each direction; the clients' is not limited. All hosts share this machine's processors.",
    `TCP's congestion control was ${tcp}.`,
    "relays on a thread of their own delay every connection, one way by the time given; they lose nothing.",
    "elections and planned hand-overs include those of the warm-up; leader changes are those of the measured floods.",
  ];
  return { ...measured, notes };
}

/** `terms` has the rows of `termRows`. */
type Plan = { readonly sizes: OutsideSizes; readonly isBySize: boolean; readonly rows: Row[]; readonly terms: Row[] };

function treatmentOf(
  variant: Variant,
  use: Use,
  { sizes, isBySize, rows, terms }: Plan,
  session: Session,
): Treatment<VariantCluster> {
  const { batched, single, alone } = outsideFloods(sizes);
  // On a fast link, a fixed number of lone commands takes a fraction of a second, which is too short to measure.
  const timedAlone = sizes.seconds === undefined ? alone : { batched: false, open: 1, seconds: sizes.seconds };
  const floods = isBySize ? { single } : { batched, single, alone: timedAlone };
  const record: FloodPreset["record"] = (figures, sending, run) => {
    const same = {
      series: `${use.workload.name}, ${sendingNames[sending]}`,
      // The size is the row's x.
      traits: { ...withoutSwept(variant.traits ?? {}, "nodes"), ...sendingTraits[sending] },
      ...placeOf(variant),
      run,
    };
    for (const [metric, unit, value] of [
      ...outsideFigures(figures),
      ...(isBySize ? linkFigures(figures, variant) : []),
    ])
      rows.push({ ...same, metric, unit, value });
  };
  const treatment = floodTreatment({ variant, use, runs: sizes.runs, floods, record }, session);
  const start = async (): Promise<VariantCluster> => {
    const cluster = await treatment.start();
    const stop = async (): Promise<void> => {
      // A cluster counts its terms when it stops.
      await cluster[Symbol.asyncDispose]();
      terms.splice(0, terms.length, ...termRows(session.journal.clusters, rows));
    };
    return { ...cluster, [Symbol.asyncDispose]: stop };
  };
  // The clusters have the same addresses, so only one can exist at a time.
  return { ...treatment, start, block: nameOf(variant.traits) };
}

/** A run varies either the size or the links. */
function placeOf({ traits: { swept, mbit = 0, delayMs = 0 } = {} }: WithTraits): Pick<Row, "xName" | "x"> {
  return swept?.nodes === undefined
    ? { xName: "links", x: nameOf({ mbit, delayMs }) }
    : { xName: "nodes", x: Number(swept.nodes) };
}

function linkFigures({ linkBytes, entryBytes }: Observed, { nodes, down = 0, mbit = 0 }: Variant): Figure[] {
  const limit = (mbit * 1e6) / 8 / (entryBytes * (nodes - down - 1));
  const busiest: Figure = [busiestMetric, "bytes", linkBytes];
  return Number.isFinite(limit) ? [busiest, [limitMetric, "commands/s", limit]] : [busiest];
}

/** The terms that ended after the first leader's election. Those of all workloads on one network add up. */
function termRows(clusters: readonly ClusterRecord[], measured: readonly Row[]): Row[] {
  const groups = [...Map.groupBy(clusters, (cluster) => placeOf(cluster).x)];
  return groups
    .filter(([x]) => measured.some((row) => row.x === x))
    .flatMap(([, group]) => {
      const first = at(group, 0);
      const { mbit = 0, delayMs = 0 } = first.traits ?? {};
      const same = { series: "", traits: { mbit, delayMs }, ...placeOf(first), run: 1, unit: "terms" };
      const sum = (how: "elections" | "handOvers"): number => group.reduce((total, cluster) => total + cluster[how], 0);
      return [
        { ...same, metric: "elections", value: sum("elections") },
        { ...same, metric: "planned hand-overs", value: sum("handOvers") },
      ];
    });
}

function sizePicture({ benchmark, setup, settings, summary }: RunFile): Picture {
  const x = { title: "nodes", values: [settings.nodes].flat().map(Number) };
  const line = (metric: string, series: string) => {
    const points = pointsOf(ofMetric(summary, metric)).map((point) => ({ ...point, series }));
    return { kind: "line", dots: true, points } as const;
  };
  const panels: Panel[] = [
    {
      title: "Throughput",
      x,
      y: { title: "commands/s" },
      marks: [
        line("rate", "measured"),
        { ...line(limitMetric, "limit if the leader sent whole copies"), dashed: true },
      ],
    },
    {
      title: "The busiest node's link",
      x,
      y: { title: "bytes for a command" },
      marks: [line(busiestMetric, "measured")],
    },
  ];
  const heading = {
    question: "How does throughput change with cluster size, if each node has its own link?",
    load: `single commands over links of ${settings.mbit} Mbit/s, ${settings.open} in flight; ${runsTitle(settings)}`,
  };
  return picture(benchmark, setup, heading, panels, 2);
}

function pictures(file: RunFile): Picture[] {
  const { setup, settings, summary } = file;
  if (Array.isArray(settings.nodes)) return [sizePicture(file)];
  const of = (metric: string, isAlone: boolean) =>
    ofMetric(summary, metric).filter(({ traits }) => (traits?.isAlone ?? false) === isAlone);
  const panels = [
    dotPanel("Floods", of("rate", false)),
    dotPanel("Median latency of a command alone", of("latency p50", true)),
  ];
  const heading = {
    question: `How much do slow links cost a cluster of ${settings.nodes} hosts?`,
    load: `each row gives the links' bandwidth and one-way delay, each colour a load; ${runsTitle(settings)}`,
  };
  return [picture("hosts", setup, heading, panels, 1)];
}
