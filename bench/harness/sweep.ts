/** A sweep measures each combination of the listed values, a *variant*, on a cluster of its own. */
import { faultyMax } from "../../wire/quorum.ts";
import type { Settings } from "../report/run-file.ts";
import { labelled } from "../report/series.ts";
import { type BenchCluster, startLoadedCluster } from "./bench-cluster.ts";
import type { SweepFlags } from "./flags.ts";
import { generatorOf } from "./generator.ts";
import type { Generated } from "./measure-flood.ts";
import type { NodeSettings } from "./node-settings.ts";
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
export function variantsOf(flags: SweepFlags, settings: NodeSettings): Variant[] {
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
  return variants;
}

/** For the run file. A list of one value is recorded as that value. */
export function sweepSettings(flags: SweepFlags): Settings {
  const given = swept.flatMap((name) =>
    flags[name] === undefined ? [] : [[name, flags[name].length > 1 ? flags[name] : flags[name][0]]],
  );
  return { nodes: 4, ...Object.fromEntries(given), ...(flags.threads && { threads: flags.threads }) };
}

/** It has a `driver` if its clients run in this process. */
export type SweptCluster = BenchCluster & Generated & { readonly driver?: Driver };

/** Starts a variant's cluster, prepares its ledger, stops followers if asked, and lets `measure` use it. */
export async function withVariant(
  { nodes, set, payload, down = 0 }: Variant,
  {
    workload: base,
    threads,
    gateway = false,
  }: SweepFlags & { readonly workload: Workload; readonly gateway?: boolean },
  session: Session,
  measure: (cluster: SweptCluster) => Promise<void>,
): Promise<void> {
  const workload = { ...base, payload };
  await using cluster = await startLoadedCluster({ nodes, threads, gateway }, workload, { ...session, set });
  const leader = await cluster.leader();
  for (let i = 1; i <= down; i++) cluster.kill((leader + nodes - i) % nodes, "SIGKILL");
  await measure({ ...cluster, generators: [generatorOf(cluster.driver, cluster.signal)] });
}
