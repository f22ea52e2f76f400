/** Starts the cluster of a variant, with its relays and its load generators. */

import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { ownRoot } from "../data/installation.ts";
import { equalDelays } from "../data/regions.ts";
import { generatorOf, type LoadGenerator } from "../load/generator.ts";
import type { SweepFlags } from "../load/load-flags.ts";
import type { Target } from "../load/measure-flood.ts";
import type { Workload } from "../load/workloads.ts";
import {
  type BenchCluster,
  type BenchClusterOptions,
  startBenchCluster,
  startLoadedCluster,
} from "../testbed/bench-cluster.ts";
import { freshStatuses } from "../testbed/fresh-statuses.ts";
import { startGenerators } from "../testbed/generator-calls.ts";
import { type Relays, startRelays } from "../testbed/links/delay-links.ts";
import { bridgeAddress, type LinkedHost, limitLink } from "../testbed/links/network-namespace.ts";
import { startGeneratorThreads } from "../testbed/local-generators.ts";
import { connectSpareClient } from "../testbed/spare-client.ts";
import type { SweptCluster } from "../testbed/swept-cluster.ts";
import type { Observable } from "./observe.ts";
import { quietCommand } from "./quiet-client.ts";
import type { Session } from "./session.ts";
import { p99MsMaxOf, type Variant } from "./sweep.ts";
import type { ClusterSource, Subject } from "./treatment.ts";

export type Use = Pick<SweepFlags, "threads" | "audit" | "otherClient"> & {
  readonly workload: Workload;
  readonly gateway?: boolean;
  readonly quietClient?: boolean;
  readonly processors?: BenchClusterOptions["processors"];
  /** The keys and relays of a faulty member. */
  readonly faulty?: Pick<BenchClusterOptions, "spareClients" | "prepare">;
  /** The cluster gets `setSplit`. */
  readonly splits?: boolean | undefined;
  /** Replaces the ordinary generators of a cluster on this machine. It adds the processes that it starts to `pids`. */
  readonly feed?: (
    cluster: BenchCluster & Target,
    cleaning: AsyncDisposableStack,
    pids: Set<number>,
  ) => Promise<LoadGenerator>;
  /** Network namespaces for the nodes. This process must be in the namespace of their bridge. */
  readonly namespaces?: readonly LinkedHost[];
};

export type VariantCluster = SweptCluster &
  Observable &
  Required<Subject> &
  Pick<Relays, "setSplit"> & {
    /** With `--quiet-client`: sends one of its commands. */
    readonly sendQuiet?: (() => Promise<void>) | undefined;
  };

/** The part of a treatment that gives it a cluster without faults. */
export function healthyCluster(variant: Variant, use: Use, session: Session): ClusterSource<VariantCluster> {
  return { variant, workload: use.workload, lifetime: "kept", start: () => startVariant(variant, use, session) };
}

/** Resumed processes first run their overdue timers, which may close idle connections. */
const resumeMs = 200;

/** Starts a variant's cluster, and prepares its ledger. */
export async function startVariant(variant: Variant, use: Use, session: Session): Promise<VariantCluster> {
  const { nodes } = variant;
  await using cleaning = new AsyncDisposableStack();
  const pids = new Set<number>();
  const delays = variant.delay ? equalDelays(variant.delay) : use.workload.regions;
  const network = { regions: delays, splits: use.splits, host: use.namespaces && bridgeAddress };
  const { options: relays, setSplit } = startRelays(network, cleaning);
  const cluster = await startCluster(variant, { ...use, relays }, session, cleaning, pids);
  await cluster.leader();
  const auditedAfter = use.audit ? (await furthestOf(cluster)).commitIndex : 0;
  if (session.hosts === undefined) for (const { pid } of await cluster.statuses()) pids.add(pid);
  let isSuspended = false;
  const signalAll = (signal: "SIGSTOP" | "SIGCONT"): void => {
    cluster.signal.throwIfAborted();
    isSuspended = signal === "SIGSTOP";
    for (const pid of pids) process.kill(pid, signal);
  };
  cleaning.defer(() => {
    if (isSuspended && !cluster.signal.aborted) signalAll("SIGCONT");
  });
  const resume = async (): Promise<void> => {
    signalAll("SIGCONT");
    await sleep(resumeMs);
    await cluster.leader();
  };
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
    hasRelays: delays !== undefined,
    mbit: variant.mbit,
    p99MsMax: p99MsMaxOf(variant, session),
  };
  const kept = cleaning.move();
  return {
    ...cluster,
    ...place,
    ...(setSplit && { setSplit }),
    generators,
    suspend: () => signalAll("SIGSTOP"),
    resume,
    sendQuiet,
    finish,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

async function startCluster(
  { traits, nodes, down = 0, layout, processes, set, payload, mbit = 0, checkout }: Variant,
  use: Use & { readonly relays: Relays["options"] },
  session: Session,
  cleaning: AsyncDisposableStack,
  pids: Set<number>,
): Promise<SweptCluster> {
  const { threads, gateway = false, relays } = use;
  const hosts = use.namespaces?.slice(0, nodes);
  const { engine, signal, journal } = session;
  const workload = { ...use.workload, payload };
  const options = {
    traits,
    nodes,
    down,
    layout,
    threads,
    processors: use.processors,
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
  for (const host of hosts ?? []) limitLink(host, { upMbit: mbit, downMbit: mbit });
  const { signingThreads } = relays;
  const prepare: BenchClusterOptions["prepare"] = async (layout) => {
    await relays.prepare?.(layout);
    await use.faulty?.prepare?.(layout);
  };
  const local = { ...options, processes, ...relays, ...use.faulty, prepare, ...(hosts && { hosts }) };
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
