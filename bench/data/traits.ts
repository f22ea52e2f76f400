/**
 * The facts that tell a run's measurements apart, as fields of its rows and observations.
 *
 * Rule  findings, tables and pictures decide by traits. A label is made from them, is only shown, and may be reworded
 */

import type { Fault, Via } from "./axes.ts";
import { titles, validatorSeries } from "./metrics.ts";

export type Traits = {
  /** In a picture of several runs: the label of the run. */
  readonly source?: string;
  readonly fault?: Fault;
  /** Of the client that a faulty leader ignores. */
  readonly isVictim?: true;
  /** The flags and settings that differ between the variants of a sweep, with this one's values. */
  readonly swept?: Readonly<Record<string, string>>;
  /** With `--against`. */
  readonly checkout?: "this" | "other";
  /** Who gathers the commands of a flood into batches. */
  readonly batching?: "client" | "leader";
  /** Commands a second of a steady load, unless they are the row's x. */
  readonly rate?: number;
  /** One command at a time. */
  readonly isAlone?: true;
  /** What is measured, in a run that has more than Juno's clusters. */
  readonly system?: string;
  /** In a workload that has both. */
  readonly kind?: "commands" | "queries";

  // Of `latency`.
  readonly via?: Via;
  readonly percentile?: number;
  /** A position in `stageNames`. */
  readonly stage?: number;

  // Of `cores`.
  readonly subject?: "validator" | "cluster";
  /** The size of a subject that is a cluster. */
  readonly nodes?: number;
  readonly layout?: string;
  readonly cores?: number;
  /** Verifying threads, which vary where cores cannot be chosen. */
  readonly threads?: number;

  // Of `hosts`: the rate of each node's link in each direction (0 is unlimited), and the delay one way.
  readonly mbit?: number;
  readonly delayMs?: number;

  // Of `hosts` and `peers`.
  readonly workload?: string;

  // Of `peers`. `inFlight` is only for one client's single commands, and `batch` for its batches.
  readonly clients?: number;
  readonly inFlight?: number;
  readonly batch?: number;
};

/** A row, an observation, or the record of a cluster or a warm-up. */
export type WithTraits = { readonly traits?: Traits | undefined };

export type Measurement = WithTraits & { readonly name: string };

/** Names the run, the fault and the variant of a sweep. Empty if there is only one of each. */
export function variantLabel({ source, fault, swept = {}, checkout }: Traits = {}): string {
  const values = Object.entries(swept).map(([name, value]) => `${name}=${value}`);
  return [source, fault, ...values, checkout && `${checkout} checkout`].filter(Boolean).join(", ");
}

/** The name of a cluster, a warm-up or a measurement. Limits, warnings and verdicts are given for each name. */
export function nameOf(traits: Traits = {}): string {
  const { system, subject, nodes, layout, mbit, delayMs, via, cores, threads, rate } = traits;
  return [
    system,
    subject && (subject === "validator" ? validatorSeries : `${nodes} nodes`),
    layout,
    variantLabel(traits),
    mbit !== undefined && `${mbit === 0 ? "unlimited" : `${mbit} Mbit/s`}, ${delayMs} ms`,
    ...loadWords(traits),
    via && titles[via],
    cores && `cores=${cores}`,
    threads && `verifying threads=${threads}`,
    rate && `steady ${rate}/s`,
  ]
    .filter(Boolean)
    .join(", ");
}

function loadWords({ workload, clients, inFlight, batch, batching, isAlone }: Traits): (string | 0 | undefined)[] {
  const title = workload === "money" ? "std/money" : workload;
  if (isAlone) return [title, "one at a time"];
  return [
    title,
    clients && (clients === 1 ? "one client" : `${clients} clients`),
    inFlight && `${inFlight} requests in flight`,
    batch && `batches of ${batch}`,
    batching && (batching === "client" ? "batched" : "single"),
  ];
}

export function isSameVariant(first: WithTraits, second: WithTraits): boolean {
  return variantLabel(first.traits) === variantLabel(second.traits);
}

export function withoutSwept(traits: Traits, name: string): Traits {
  const { [name]: _, ...swept } = traits.swept ?? {};
  return { ...traits, swept };
}

/** The variant as tables and pictures name it. */
export function variantTitle({ name, traits = {} }: Measurement): string {
  const open = traits.swept?.open;
  const isOnlyOpen = open !== undefined && variantLabel(withoutSwept(traits, "open")) === "";
  return isOnlyOpen ? `${Number(open).toLocaleString("en")} in flight` : name;
}
