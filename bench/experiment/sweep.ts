/** A sweep measures each combination of the listed values, a *variant*, on a cluster of its own. */

import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { Stop } from "../../cli/stop.ts";
import { processCount, timeoutScaleIn } from "../../cluster/ops/launch/process-groups.ts";
import type { Layout } from "../../config/layouts.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { pairRuns, runsMin } from "../data/ratio-interval.ts";
import { equalDelays } from "../data/regions.ts";
import type { Settings } from "../data/run-file.ts";
import { readStorage } from "../data/storage.ts";
import { type Traits, variantLabel } from "../data/traits.ts";
import type { Side } from "../data/turn.ts";
import type { SweepFlags } from "../load/load-flags.ts";
import { p99MsMaxIn } from "../load/saturation.ts";
import { sharedLayout } from "../testbed/shared-layout.ts";
import type { CommonFlags, Session } from "./session.ts";

const swept = ["nodes", "down", "payload", "open", "batch", "delay"] as const;

export type Variant = { readonly [Name in (typeof swept)[number]]?: number } & {
  /** The values that differ between the variants. */
  readonly traits?: Traits;
  readonly nodes: number;
  readonly set: readonly string[];
  /** In network namespaces: the rate of each node's link in each direction; 0 is unlimited. */
  readonly mbit?: number;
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
  let variants: Variant[] = [{ nodes: 4, set: [] }];
  const vary = <Value>(
    name: string,
    values: readonly Value[],
    change: (value: Value, of: Variant) => Partial<Variant>,
  ): void => {
    variants = variants.flatMap((one) =>
      values.map((value) => ({
        ...(values.length > 1 ? withMoreTraits(one, { swept: { ...one.traits?.swept, [name]: String(value) } }) : one),
        ...change(value, one),
      })),
    );
  };
  for (const name of swept) if (flags[name] !== undefined) vary(name, flags[name], (value) => ({ [name]: value }));
  for (const [key, values] of settings)
    vary(key.replace(/^consensus\./, ""), values, (value, { set }) => ({ set: [...set, `${key}=${value}`] }));
  variants = withSides(variants, flags.against);
  for (const { nodes, down = 0 } of variants) requireQuorum(nodes, down);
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

export function withMoreTraits(variant: Variant, more: Traits): Variant {
  return { ...variant, traits: { ...variant.traits, ...more } };
}

/** With `--against`, each variant runs on both checkouts. Otherwise a sweep of just two variants compares those. */
function withSides(variants: Variant[], against: string | undefined): Variant[] {
  if (against === undefined)
    return variants.length === 2
      ? variants.map((variant, place) => ({
          ...variant,
          side: { label: variantLabel(variant.traits), isSecond: place === 1 },
        }))
      : variants;
  const onSide = (variant: Variant, checkout: "this" | "other"): Variant => ({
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

function requireQuorum(nodes: number, down: number): void {
  if (down > faultyMax(nodes))
    throw new Stop(
      `--down ${down}: a cluster of ${nodes} tolerates ${faultyMax(nodes)} stopped nodes; use --nodes ${3 * down + 1} or more`,
    );
}
