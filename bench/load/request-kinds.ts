/** The figures of a mixed load by kind of request. A query needs no round of votes, so the two differ too much for one latency. */
import { mergeHistograms } from "./hdr.ts";
import { type LoadFigures, loadFiguresOf } from "./keep-open.ts";

export const requestKinds = ["commands", "queries"] as const;
export type RequestKind = (typeof requestKinds)[number];

/** `commands` counts the requests of one kind. */
export type KindFigures = LoadFigures & { readonly unanswered: number };
export type Kinds = Readonly<Record<RequestKind, KindFigures>>;

/** Called when the requests of one kind in a message are sent; `answered` resolves when they are answered. */
export type OnPart = (kind: RequestKind, count: number, answered: Promise<void>) => void;

export function byKind<Value>(of: (kind: RequestKind) => Value): Record<RequestKind, Value> {
  return { commands: of("commands"), queries: of("queries") };
}

/** Of several generators. `rateOf` merges the rates of one kind. */
export function mergeKinds(all: readonly Kinds[], rateOf: (parts: readonly KindFigures[]) => number): Kinds {
  return byKind((kind) => {
    const parts = all.map((kinds) => kinds[kind]);
    const sum = (name: "commands" | "unanswered"): number => parts.reduce((total, part) => total + part[name], 0);
    const latencies = mergeHistograms(parts.map((part) => part.latencies));
    return { ...loadFiguresOf(sum("commands"), rateOf(parts), latencies), unanswered: sum("unanswered") };
  });
}

/** Empty unless the load had both kinds. */
export function mixedKindsOf({ kinds }: { readonly kinds?: Kinds }): (readonly [RequestKind, KindFigures])[] {
  if (kinds === undefined || requestKinds.some((kind) => kinds[kind].commands === 0)) return [];
  return requestKinds.map((kind) => [kind, kinds[kind]]);
}

/** The additional figures of a mixed flood. */
export function mixedFigures(tally: {
  readonly commands: number;
  readonly kinds?: Kinds;
}): (readonly [metric: string, unit: string, value: number])[] {
  return mixedKindsOf(tally).flatMap(([kind, { commands, commandsPerSecond, p50Ms, p99Ms }]) => [
    [`throughput of ${kind}`, `${kind}/s`, commandsPerSecond] as const,
    [`latency p50 of ${kind}`, "ms", p50Ms] as const,
    [`latency p99 of ${kind}`, "ms", p99Ms] as const,
    ...(kind === "queries" ? [["share of queries", "%", (100 * commands) / tally.commands] as const] : []),
  ]);
}
