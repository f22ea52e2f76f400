/** Counts the refused commands and queries of a workload that exports `allowRefusals`, and turns the counts into figures. */
import { printable } from "../../cluster/status/printable.ts";
import type { Figure } from "./series.ts";

/** Of one or several measurements. `reasons` begins with the most frequent one, and may leave out rare ones. */
export type Refusals = {
  /** All answered commands and queries, including the refused ones. */
  readonly requests: number;
  readonly refused: number;
  readonly reasons: readonly { readonly reason: string; readonly count: number }[];
};

/** The refusals of one generator since its last measurement ended. */
export type RefusalCounter = { refused: number; readonly byReason: Map<string, number> };

/** An application can give each refusal a text of its own, so both the number of texts and their length are bounded. */
export const reasonsMax = 100;
const reasonCharactersMax = 120;

export const refusalMetrics = {
  total: "total throughput",
  successful: "successful throughput",
  share: "refused share",
} as const;

export function createRefusalCounter(): RefusalCounter {
  return { refused: 0, byReason: new Map() };
}

/** `text` is that of the outcome. */
export function countRefusal(counter: RefusalCounter, text: string): void {
  const { byReason } = counter;
  const reason = reasonIn(text);
  counter.refused++;
  if (!byReason.has(reason) && byReason.size === reasonsMax) {
    // Dropping the rarest keeps room for a frequent reason that first appears late.
    const [rarest] = [...byReason].reduce((least, entry) => (entry[1] < least[1] ? entry : least));
    byReason.delete(rarest);
  }
  byReason.set(reason, (byReason.get(reason) ?? 0) + 1);
}

/** Refusals that differ only in their gas, or in numbers such as amounts, have the same reason. */
function reasonIn(text: string): string {
  const line = printable(text.split("\n", 1)[0] ?? "");
  const reason = /^Fault .*(?=, for \d+ gas)/.exec(line)?.[0] ?? line.replaceAll(/\d+/g, "N");
  return reason.slice(0, reasonCharactersMax).toWellFormed();
}

/** Ends a measurement of so many requests, and resets the counter. Empty for a workload that allows no refusals. */
export function collectRefusals(
  counter: RefusalCounter | undefined,
  requests: number,
): { readonly refusals?: Refusals } {
  if (counter === undefined) return {};
  const refusals = { requests, refused: counter.refused, reasons: sortedReasons(counter.byReason) };
  counter.refused = 0;
  counter.byReason.clear();
  return { refusals };
}

/** Undefined if none of the measurements has counted refusals. */
export function mergeRefusals(all: readonly (Refusals | undefined)[]): Refusals | undefined {
  const counted = all.filter((refusals) => refusals !== undefined);
  if (counted.length === 0) return undefined;
  const byReason = new Map<string, number>();
  for (const { reason, count } of counted.flatMap(({ reasons }) => reasons))
    byReason.set(reason, (byReason.get(reason) ?? 0) + count);
  return {
    requests: counted.reduce((sum, { requests }) => sum + requests, 0),
    refused: counted.reduce((sum, { refused }) => sum + refused, 0),
    reasons: sortedReasons(byReason).slice(0, reasonsMax),
  };
}

function sortedReasons(byReason: ReadonlyMap<string, number>): Refusals["reasons"] {
  return [...byReason].map(([reason, count]) => ({ reason, count })).sort((a, b) => b.count - a.count);
}

export function refusedPercentOf({ requests, refused }: Refusals): number {
  return (100 * refused) / Math.max(1, requests);
}

/** Empty for a workload that allows no refusals. */
export function refusalFigures({
  commandsPerSecond,
  refusals,
}: {
  readonly commandsPerSecond: number;
  readonly refusals?: Refusals | undefined;
}): Figure[] {
  if (refusals === undefined) return [];
  const percent = refusedPercentOf(refusals);
  return [
    [refusalMetrics.total, "commands/s", commandsPerSecond],
    [refusalMetrics.successful, "commands/s", commandsPerSecond * (1 - percent / 100)],
    [refusalMetrics.share, "%", percent],
  ];
}

export function isRefusalFigure({ metric }: { readonly metric: string }): boolean {
  return Object.values<string>(refusalMetrics).includes(metric);
}
