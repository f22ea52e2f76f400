/**
 * The facts that tell a run's measurements apart, as fields of its rows and observations.
 *
 * Rule  findings, tables and pictures decide by traits. A label is made from them, is only shown, and may be reworded
 */
import type { Fault, Via } from "./axes.ts";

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
  /** In a workload that has both. */
  readonly kind?: "commands" | "queries";

  // Of `latency`.
  readonly via?: Via;
  readonly percentile?: number;
  /** A position in `stageNames`. */
  readonly stage?: number;

  // Of `cores`.
  readonly subject?: "validator" | "cluster";
  readonly layout?: string;
  readonly cores?: number;

  // Of `peers`. `inFlight` is only for one client's single commands.
  readonly workload?: string;
  readonly clients?: number;
  readonly inFlight?: number;
};

/** A row, an observation, or the record of a cluster or a warm-up. */
export type WithTraits = { readonly traits?: Traits | undefined };

export type Measurement = WithTraits & { readonly name: string };

/** Names the run, the fault and the variant of a sweep. Empty if there is only one of each. */
export function variantLabel({ source, fault, swept = {}, checkout }: Traits = {}): string {
  const values = Object.entries(swept).map(([name, value]) => `${name}=${value}`);
  return [source, fault, ...values, checkout && `${checkout} checkout`].filter(Boolean).join(", ");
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
