/** A sweep measures each combination of the listed values, a *variant*, on a cluster of its own. */

import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { Settings } from "../report/run-file.ts";
import { labelled } from "../report/series.ts";
import { type BenchCluster, startLoadedCluster } from "./bench-cluster.ts";
import type { SweepFlags } from "./flags.ts";
import { generatorOf, type LoadGenerator } from "./generator.ts";
import type { Generated, Target } from "./measure-flood.ts";
import { loadWorkload } from "./own-workload.ts";
import type { Session } from "./session.ts";
import type { Driver, Workload } from "./workloads.ts";

const swept = ["nodes", "down", "payload", "open", "batch"] as const;

export type Variant = { readonly [Name in (typeof swept)[number]]?: number } & {
  /** Names the values that differ between the variants; empty if there is only one. */
  readonly label: string;
  readonly nodes: number;
  readonly set: readonly string[];
};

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
        label: labelled(one.label, values.length > 1 ? `${name}=${value}` : ""),
      })),
    );
  };
  for (const name of swept) if (flags[name] !== undefined) vary(name, flags[name], (value) => ({ [name]: value }));
  for (const [key, values] of settings)
    vary(key.replace(/^consensus\./, ""), values, (value, { set }) => ({ set: [...set, `${key}=${value}`] }));
  for (const { nodes, down = 0 } of variants)
    if (down > faultyMax(nodes))
      throw new Error(
        `--down ${down}: a cluster of ${nodes} tolerates ${faultyMax(nodes)} stopped nodes; use --nodes ${3 * down + 1} or more`,
      );
  const largest = Math.max(...variants.map(({ nodes }) => nodes));
  if (hosts && largest > hosts.nodesMax)
    throw new Error(
      `${flags.hosts} lists too few nodes for a cluster of ${largest}; list more, or use --nodes ${hosts.nodesMax}`,
    );
  return variants;
}

/** For the run file. A list of one value is recorded as that value. */
export function sweepSettings(flags: SweepFlags): Settings {
  const given = swept.flatMap((name) =>
    flags[name] === undefined ? [] : [[name, flags[name].length > 1 ? flags[name] : flags[name][0]]],
  );
  return {
    nodes: 4,
    ...Object.fromEntries(given),
    ...(flags.threads && { threads: flags.threads }),
    ...(flags.audit && { audit: true }),
  };
}

/** It has a `driver` if its clients run in this process. */
export type SweptCluster = BenchCluster & Generated & { readonly driver?: Driver };

export type Use = Pick<SweepFlags, "threads" | "audit"> & {
  readonly workload: Workload;
  readonly gateway?: boolean;
  /** Replaces the ordinary generator of a cluster on this machine. */
  readonly feed?: (cluster: BenchCluster & Target, cleaning: AsyncDisposableStack) => Promise<LoadGenerator>;
};

/** Starts a variant's cluster, prepares its ledger, stops followers if asked, lets `measure` use it, and audits it if asked. */
export async function withVariant(
  { nodes, set, payload, down = 0 }: Variant,
  use: Use,
  session: Session,
  measure: (cluster: SweptCluster) => Promise<void>,
): Promise<void> {
  const { threads, gateway = false } = use;
  const workload = { ...use.workload, payload };
  if (use.audit && workload.name === "balances") throw new Error("queries leave nothing in the log; leave out --audit");
  if (workload.file !== undefined) await loadWorkload(workload);
  await using cleaning = new AsyncDisposableStack();
  const options = { nodes, threads, gateway, set, engine: session.engine, signal: session.signal };
  const startHere = async (): Promise<SweptCluster> => {
    const here = cleaning.use(await startLoadedCluster(options, workload, { ...session, set }));
    return { ...here, generators: [(await use.feed?.(here, cleaning)) ?? generatorOf(here.driver, here.signal)] };
  };
  const cluster = session.hosts ? cleaning.use(await session.hosts.start(options, workload)) : await startHere();
  const [leader, { commitIndex }] = [await cluster.leader(), await furthestOf(cluster)];
  for (let i = 1; i <= down; i++) cluster.kill((leader + nodes - i) % nodes, "SIGKILL");
  let counted = 0;
  const generators = cluster.generators.map(
    (send): LoadGenerator =>
      async (...args) => {
        const tally = await send(...args);
        counted += tally.commands;
        return tally;
      },
  );
  await measure({ ...cluster, generators });
  if (!use.audit) return;
  const logged = await cluster.audit((await furthestOf(cluster)).id, commitIndex);
  if (logged !== counted) throw new Error(`${counted} commands were counted, but the audited log has ${logged}`);
  session.say(`audit: the log is valid, and has exactly the ${counted} commands counted, including the warm-up`);
}

async function furthestOf(cluster: BenchCluster): Promise<NodeStatus> {
  return (await cluster.statuses()).reduce((best, one) => (one.commitIndex > best.commitIndex ? one : best));
}
