/** Recovers the traits of run files up to version 0.13, which have only labels. The words here are theirs, and never change. */
import { faultNames } from "./axes.ts";
import type { RunFile } from "./run-file.ts";
import type { Row } from "./series.ts";
import type { Measurement, Traits, WithTraits } from "./traits.ts";

const stages = ["sent late", "waiting for a batch", "syncs and votes", "applying", "client and back (the rest)"];

const words: ReadonlyMap<string, Traits> = new Map<string, Traits>([
  ...faultNames.map((fault) => [fault, { fault }] as const),
  ...stages.map((name, stage) => [name, { stage }] as const),
  ...[50, 90, 99, 99.9].map((percentile) => [`p${percentile}`, { percentile }] as const),
  ["max", { percentile: 100 }],
  ["censored client", { isVictim: true }],
  ["this checkout", { checkout: "this" }],
  ["other checkout", { checkout: "other" }],
  ...["client batching (batch test)", "client batching", "batched"].map(
    (name) => [name, { batching: "client" }] as const,
  ),
  ...["leader batching (many test)", "leader batching", "single"].map(
    (name) => [name, { batching: "leader" }] as const,
  ),
  ["one at a time", { isAlone: true }],
  ["open loop", { via: "library" }],
  ["library", { via: "library" }],
  ["gateway", { via: "gateway" }],
  ["gateway with keys", { via: "keyed" }],
  ["commands", { kind: "commands" }],
  ["queries", { kind: "queries" }],
  ["one validator", { subject: "validator" }],
  ["std/money", { workload: "money" }],
  ["demo", { workload: "demo" }],
  ["one client", { clients: 1 }],
]);

const patterns: readonly (readonly [RegExp, (value: number) => Traits])[] = [
  [/^(\d+) nodes$/, () => ({ subject: "cluster" })],
  [/^cores=(\d+)$/, (cores) => ({ cores })],
  [/^(\d+) clients$/, (clients) => ({ clients })],
  [/^(\d+) .*in flight$/, (inFlight) => ({ inFlight })],
  [/^(?:steady )?(\d+)\/s$/, (rate) => ({ rate })],
];

export function withTraits(file: RunFile): RunFile {
  const { benchmark, conditions } = file;
  // A newer file's labels may have been reworded, so none of them is read.
  if ([...file.rows, ...conditions.observations].some(({ traits }) => traits !== undefined)) return file;
  const labelOf = ({ series, x }: Pick<Row, "series" | "x">): string => (benchmark === "peers" ? String(x) : series);
  const ofRows = <Item extends WithTraits & Pick<Row, "series" | "x">>(items: readonly Item[] = []): Item[] =>
    items.map((item) => completed(item, labelOf(item)));
  const ofNamed = <Item extends Measurement>(items: readonly Item[] = []): Item[] =>
    items.map((item) => completed(item, item.name));
  return {
    ...file,
    rows: ofRows(file.rows),
    samples: ofRows(file.samples),
    summary: ofRows(file.summary),
    conditions: {
      ...conditions,
      clusters: ofNamed(conditions.clusters),
      warmUps: ofNamed(conditions.warmUps),
      observations: ofNamed(conditions.observations),
    },
  };
}

function completed<Item extends WithTraits>(item: Item, label: string): Item {
  const traits = traitsOfLabel(label);
  return Object.keys(traits).length === 0 ? item : { ...item, traits };
}

export function traitsOfLabel(label = ""): Traits {
  const traits: Traits = {};
  for (const part of label.split(", ")) Object.assign(traits, traitsOfPart(part, traits));
  return traits;
}

function traitsOfPart(part: string, before: Traits): Traits | undefined {
  if (before.subject !== undefined && ["single", "packed", "spread"].includes(part)) return { layout: part };
  for (const [pattern, traitsOf] of patterns) {
    const digits = pattern.exec(part)?.[1];
    if (digits !== undefined) return traitsOf(Number(digits));
  }
  const [, name, value] = /^([\w.]+)=(.+)$/.exec(part) ?? [];
  return name === undefined || value === undefined ? words.get(part) : { swept: { ...before.swept, [name]: value } };
}
