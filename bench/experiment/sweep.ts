/** A sweep measures each combination of the listed values, a *variant*, on a cluster of its own. */

import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { Stop } from "../../cli/stop.ts";
import { processCount, timeoutScaleIn } from "../../cluster/ops/launch/process-groups.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import type { Layout } from "../../config/layouts.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { ownRoot } from "../data/installation.ts";
import { pairRuns, runsMin } from "../data/ratio-interval.ts";
import { equalDelays } from "../data/regions.ts";
import type { Settings } from "../data/run-file.ts";
import { readStorage } from "../data/storage.ts";
import { type Traits, variantLabel } from "../data/traits.ts";
import type { Side } from "../data/turn.ts";
import { generatorOf, type LoadGenerator } from "../load/generator.ts";
import type { SweepFlags } from "../load/load-flags.ts";
import type { Target } from "../load/measure-flood.ts";
import { loadWorkload } from "../load/own-workload.ts";
import { p99MsMaxIn } from "../load/saturation.ts";
import type { Workload } from "../load/workloads.ts";
import {
  type BenchCluster,
  type BenchClusterOptions,
  type Host,
  startBenchCluster,
  startLoadedCluster,
} from "../testbed/bench-cluster.ts";
import { freshStatuses } from "../testbed/fresh-statuses.ts";
import { startGenerators } from "../testbed/generator-calls.ts";
import { relayOptions } from "../testbed/links/delay-links.ts";
import { startGeneratorThreads } from "../testbed/local-generators.ts";
import { sharedLayout } from "../testbed/shared-layout.ts";
import { connectSpareClient } from "../testbed/spare-client.ts";
import type { SweptCluster } from "../testbed/swept-cluster.ts";
import type { Observable } from "./observe.ts";
import { quietCommand } from "./quiet-client.ts";
import type { CommonFlags, Session } from "./session.ts";

const swept = ["nodes", "down", "payload", "open", "batch", "delay"] as const;

export type Variant = { readonly [Name in (typeof swept)[number]]?: number } & {
  /** Names the values that differ between the variants; empty if there is only one. */
  readonly label: string;
  readonly traits?: Traits;
  readonly nodes: number;
  readonly set: readonly string[];
  /** The layout that the benchmark has chosen for all sizes. */
  readonly layout?: Layout;
  /** With `--processes`: how many the nodes share. */
  readonly processes?: number;
  /** In a comparison. */
  readonly side?: Side;
  /** The folder of `--against`, for the side that runs its nodes. */
  readonly checkout?: string;
};

/** The most nodes in one process. */
export function processNodesOf({
  nodes,
  down = 0,
  processes = nodes,
}: Pick<Variant, "nodes" | "down" | "processes">): number {
  return Math.ceil((nodes - down) / processes);
}

/** The latency up to which a variant's cluster sustains a steady rate. */
export function p99MsMaxOf(
  { nodes, processes = nodes, delay }: Variant,
  { regions, hosts }: Pick<Session, "regions" | "hosts">,
): number {
  return p99MsMaxIn(delay ? equalDelays(delay) : regions, hosts === undefined ? timeoutScaleIn(nodes, processes) : 1);
}

/** Throws if a variant stops more nodes than its cluster tolerates. */
export function variantsOf(flags: SweepFlags, { settings, hosts }: Pick<Session, "settings" | "hosts">): Variant[] {
  let variants: Variant[] = [{ label: "", nodes: 4, set: [] }];
  const vary = <Value>(
    name: string,
    values: readonly Value[],
    change: (value: Value, of: Variant) => Partial<Variant>,
  ): void => {
    variants = variants.flatMap((one) =>
      values.map((value) => ({
        ...one,
        ...change(value, one),
        ...(values.length > 1 && withMoreTraits(one, { swept: { ...one.traits?.swept, [name]: String(value) } })),
      })),
    );
  };
  for (const name of swept) if (flags[name] !== undefined) vary(name, flags[name], (value) => ({ [name]: value }));
  for (const [key, values] of settings)
    vary(key.replace(/^consensus\./, ""), values, (value, { set }) => ({ set: [...set, `${key}=${value}`] }));
  variants = withSides(variants, flags.against);
  for (const { nodes, down = 0 } of variants) requireQuorum(nodes, down);
  if (hosts && flags.delay !== undefined)
    throw new Stop("the relays of --delay run on this machine only; leave out --delay or --hosts");
  if (flags.regions !== undefined && flags.delay !== undefined)
    throw new Stop("the file of --regions gives all delays; leave out --delay or --regions");
  const largest = Math.max(...variants.map(({ nodes }) => nodes));
  if (hosts && largest > hosts.nodesMax)
    throw new Stop(
      `${flags.hosts} lists too few nodes for a cluster of ${largest}; list more, or use --nodes ${hosts.nodesMax}`,
    );
  const { processes } = flags;
  if (processes !== undefined)
    return variants.map((variant) => ({
      ...variant,
      processes: processCount(processes, variant.nodes - (variant.down ?? 0)),
    }));
  return withOneLayout(variants, { settings, hosts });
}

/** The traits and the label of a variant that also has these traits. */
export function withMoreTraits(variant: Variant, more: Traits): { readonly traits: Traits; readonly label: string } {
  const traits = { ...variant.traits, ...more };
  return { traits, label: variantLabel(traits) };
}

/** With `--against`, each variant runs on both checkouts. Otherwise a sweep of just two variants compares those. */
function withSides(variants: Variant[], against: string | undefined): Variant[] {
  if (against === undefined)
    return variants.length === 2
      ? variants.map((variant, place) => ({ ...variant, side: { label: variant.label, isSecond: place === 1 } }))
      : variants;
  const onSide = (variant: Variant, checkout: "this" | "other"): Variant => ({
    ...variant,
    ...withMoreTraits(variant, { checkout }),
    side: { label: variantLabel({ checkout }), isSecond: checkout === "this" },
  });
  return variants.flatMap((variant) => [
    { ...onSide(variant, "other"), checkout: resolve(against) },
    onSide(variant, "this"),
  ]);
}

/** The runs of each variant. */
export function runsOf({ runs, quick, against }: CommonFlags & Pick<SweepFlags, "against">): number {
  if (against !== undefined) return runs ?? (quick ? runsMin : pairRuns);
  return runs ?? (quick ? 1 : 3);
}

/** Gives all sizes the layout of the largest. Their own choices would differ, and a picture would show that as an effect of the size. */
export function withOneLayout(
  variants: Variant[],
  { settings, hosts }: Pick<Session, "settings" | "hosts">,
  processors?: number,
): Variant[] {
  const sizes = new Set(variants.map(({ nodes }) => nodes));
  // Nodes that share processes have one layout anyway.
  if (variants[0]?.processes !== undefined) return variants;
  if (sizes.size === 1 || hosts !== undefined || settings.has("threads.layout")) return variants;
  const layout = sharedLayout(Math.max(...sizes), readStorage(tmpdir()).syncMs, processors);
  return variants.map((variant) => ({ ...variant, layout }));
}

/** For the run file. A list of one value is recorded as that value. */
export function sweepSettings(flags: SweepFlags, [first]: readonly Variant[]): Settings {
  const given = swept.flatMap((name) =>
    flags[name] === undefined ? [] : [[name, flags[name].length > 1 ? flags[name] : flags[name][0]]],
  );
  return {
    nodes: 4,
    ...Object.fromEntries(given),
    ...(first?.layout && { sharedLayout: first.layout }),
    ...(flags.threads && { threads: flags.threads }),
    ...(flags.audit && { audit: true }),
  };
}

export type Use = Pick<SweepFlags, "threads" | "audit" | "otherClient"> & {
  readonly workload: Workload;
  readonly gateway?: boolean;
  readonly quietClient?: boolean;
  /** The keys and relays of a faulty member. */
  readonly faulty?: Pick<BenchClusterOptions, "spareClients" | "prepare">;
  /** Replaces the ordinary generators of a cluster on this machine. It adds the processes that it starts to `pids`. */
  readonly feed?: (
    cluster: BenchCluster & Target,
    cleaning: AsyncDisposableStack,
    pids: Set<number>,
  ) => Promise<LoadGenerator>;
  /** Network namespaces for the nodes, the rate of their links, and this process's address there. */
  readonly network?: { readonly hosts: readonly Host[]; readonly mbit: number; readonly address: string };
};

export type VariantCluster = SweptCluster &
  Observable & {
    /** Suspends or resumes all its processes, which must be on this machine. */
    readonly signalAll: (signal: "SIGSTOP" | "SIGCONT") => void;
    /** With `--quiet-client`: sends one of its commands. */
    readonly sendQuiet?: (() => Promise<void>) | undefined;
    /** To be called after its last measurement: audits it if asked. */
    readonly finish: () => Promise<void>;
  };

export function requireQuorum(nodes: number, down: number): void {
  if (down > faultyMax(nodes))
    throw new Stop(
      `--down ${down}: a cluster of ${nodes} tolerates ${faultyMax(nodes)} stopped nodes; use --nodes ${3 * down + 1} or more`,
    );
}

/** Throws for mistakes that every variant would run into. */
export async function checkUse({ audit, workload }: Use): Promise<void> {
  if (audit && workload.name === "balances") throw new Stop("queries leave nothing in the log; leave out --audit");
  if (workload.file === undefined) return;
  await loadWorkload(workload).catch((error: Error) => {
    throw new Stop(error.message);
  });
}

/** Starts a variant's cluster, and prepares its ledger. */
export async function startVariant(variant: Variant, use: Use, session: Session): Promise<VariantCluster> {
  const { nodes } = variant;
  await using cleaning = new AsyncDisposableStack();
  const pids = new Set<number>();
  const cluster = await startCluster(variant, use, session, cleaning, pids);
  await cluster.leader();
  const auditedAfter = use.audit ? (await furthestOf(cluster)).commitIndex : 0;
  if (session.hosts === undefined) for (const { pid } of await cluster.statuses()) pids.add(pid);
  let isSuspended = false;
  const signalAll: VariantCluster["signalAll"] = (signal) => {
    cluster.signal.throwIfAborted();
    isSuspended = signal === "SIGSTOP";
    for (const pid of pids) process.kill(pid, signal);
  };
  cleaning.defer(() => {
    if (isSuspended && !cluster.signal.aborted) signalAll("SIGCONT");
  });
  let counted = 0;
  const generators = cluster.generators.map((send): LoadGenerator => {
    const counting: LoadGenerator = async (...args) => {
      const tally = await send(...args);
      counted += tally.commands - (tally.kinds?.queries.commands ?? 0);
      return tally;
    };
    return Object.assign(counting, send);
  });
  const quiet = use.quietClient ? await connectSpareClient({ cluster, spare: use.workload.keys }) : undefined;
  cleaning.defer(() => quiet?.close());
  const sendQuiet =
    quiet &&
    (async (): Promise<void> => {
      await quiet.send(quietCommand, { signal: cluster.signal });
      counted++;
    });
  const finish = async (): Promise<void> => {
    if (!use.audit) return;
    const clients = await cluster.audit((await furthestOf(cluster)).id, auditedAfter);
    const logged = clients.reduce((sum, { commands }) => sum + commands, 0);
    if (logged !== counted) throw new Error(`${counted} commands were counted, but the audited log has ${logged}`);
    session.say(`audit: the log is valid, and has exactly the ${counted} commands counted, including the warm-up`);
  };
  const { regions, name } = use.workload;
  const place = {
    ...(regions && { placed: { regions, nodes, hasOnlyQueries: name === "balances" } }),
    hasRelays: Boolean(regions ?? variant.delay),
    mbit: use.network?.mbit,
    p99MsMax: p99MsMaxOf(variant, session),
  };
  const kept = cleaning.move();
  return {
    ...cluster,
    ...place,
    generators,
    signalAll,
    sendQuiet,
    finish,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

async function startCluster(
  { label, traits, nodes, down = 0, layout, processes, set, payload, delay = 0, checkout }: Variant,
  use: Use,
  session: Session,
  cleaning: AsyncDisposableStack,
  pids: Set<number>,
): Promise<SweptCluster> {
  const { threads, gateway = false, network } = use;
  const { engine, signal, journal } = session;
  const workload = { ...use.workload, payload };
  const options = {
    name: label,
    traits,
    nodes,
    down,
    layout,
    threads,
    gateway,
    set,
    engine,
    signal,
    journal,
    nodesCheckout: checkout,
    ...(use.otherClient && { clientCheckout: checkout ?? ownRoot }),
    ...(use.quietClient && { spareClients: 1 }),
  };
  if (session.hosts) return cleaning.use(await session.hosts.start(options, workload));
  const relays = relayOptions(delay > 0 ? equalDelays(delay) : workload.regions, cleaning, network?.address);
  const { signingThreads } = relays;
  const prepare: BenchClusterOptions["prepare"] = async (layout) => {
    await relays.prepare?.(layout);
    await use.faulty?.prepare?.(layout);
  };
  const local = { ...options, processes, ...relays, ...use.faulty, prepare, ...(network && { hosts: network.hosts }) };
  if (workload.generators !== undefined && use.feed === undefined) {
    const { application, keys: clients } = workload;
    const cluster = cleaning.use(await startBenchCluster({ ...local, application, clients }));
    const links = startGeneratorThreads(workload.generators, { dir: cluster.layout.dir, signingThreads }, cleaning);
    return { ...cluster, generators: await startGenerators(links, cluster, workload, session) };
  }
  const here = cleaning.use(await startLoadedCluster(local, workload, { ...session, set }));
  return { ...here, generators: [(await use.feed?.(here, cleaning, pids)) ?? generatorOf(here.driver, here.signal)] };
}

/** This node has committed every command that was answered before the call. */
async function furthestOf(cluster: BenchCluster): Promise<NodeStatus> {
  return (await freshStatuses(cluster)).reduce((best, one) => (one.commitIndex > best.commitIndex ? one : best));
}
