/**
 * Decides which actors share a thread.
 *
 * Waking a thread costs some 40 µs of processor time, and one command alone wakes each thread of a node several times:
 * with fewer processors than threads that is most of its latency. With processors to spare, threads of their own let
 * actors work at the same time.
 */
import type { ActorName } from "../../actors/mailbox.ts";
import type { Layout } from "../../config/layouts.ts";

export type ThreadPlan = { readonly name: string; readonly actors: readonly ActorName[] };

type Placement = {
  /** Its thread in the layout `packed`. */
  readonly packed: string;
  /** Its mail may take long, because of a slow disk or a long contract. On a shared thread it comes last in each turn. */
  readonly mayBlock: boolean;
  /** Actors that it exchanges mail with, in either direction. Each pair is listed once. */
  readonly partners: readonly ActorName[];
};

/** All lists of actors are derived from this one, so the compiler reports an actor that is missing. */
const placements: { readonly [Name in ActorName]: Placement } = {
  receiver: { packed: "protocol", mayBlock: false, partners: ["consensus", "commit-tracker", "sender", "applier"] },
  consensus: { packed: "protocol", mayBlock: false, partners: ["log", "sender", "commit-tracker", "applier"] },
  log: { packed: "log", mayBlock: true, partners: ["commit-tracker", "sender", "applier"] },
  "commit-tracker": { packed: "protocol", mayBlock: false, partners: ["sender"] },
  applier: { packed: "applier", mayBlock: true, partners: ["sender"] },
  sender: { packed: "protocol", mayBlock: false, partners: [] },
};

// The type of `placements` allows no other keys.
export const actorNames = Object.keys(placements) as readonly ActorName[];

/** Pairs of actors that exchange messages. */
export const edges: readonly (readonly [ActorName, ActorName])[] = actorNames.flatMap((name) =>
  placements[name].partners.map((partner) => [name, partner] as const),
);

export const mayBlock: ReadonlySet<ActorName> = new Set(actorNames.filter((name) => placements[name].mayBlock));

const plans: { readonly [L in Layout]: readonly ThreadPlan[] } = {
  single: groupedBy(() => "actors"),
  packed: groupedBy((name) => placements[name].packed),
  spread: groupedBy((name) => name),
};

function groupedBy(threadOf: (actor: ActorName) => string): readonly ThreadPlan[] {
  return [...Map.groupBy(actorNames, threadOf)].map(([name, actors]) => ({ name, actors }));
}

/** The threads of a node; every actor is on exactly one. */
export function threadsOf(layout: Layout): readonly ThreadPlan[] {
  return plans[layout];
}
