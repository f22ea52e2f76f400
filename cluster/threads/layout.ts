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

/** Pairs of actors that exchange messages. */
export const edges: readonly (readonly [ActorName, ActorName])[] = [
  ["receiver", "consensus"],
  ["receiver", "commit-tracker"],
  ["receiver", "sender"],
  ["receiver", "applier"],
  ["consensus", "log"],
  ["consensus", "sender"],
  ["consensus", "commit-tracker"],
  ["consensus", "applier"],
  ["commit-tracker", "log"],
  ["commit-tracker", "sender"],
  ["log", "sender"],
  ["log", "applier"],
  ["applier", "sender"],
];

export const actorNames: readonly ActorName[] = ["receiver", "consensus", "log", "commit-tracker", "applier", "sender"];

/** Actors whose mail may take long, because of a slow disk or a long contract. On a shared thread they come last in each turn. */
export const mayBlock: ReadonlySet<ActorName> = new Set(["log", "applier"]);

const plans: { readonly [L in Layout]: readonly ThreadPlan[] } = {
  single: [{ name: "actors", actors: actorNames }],
  packed: [
    { name: "protocol", actors: ["receiver", "consensus", "commit-tracker", "sender"] },
    { name: "log", actors: ["log"] },
    { name: "applier", actors: ["applier"] },
  ],
  spread: actorNames.map((name) => ({ name, actors: [name] })),
};

/** The threads of a node; every actor is on exactly one. */
export function threadsOf(layout: Layout): readonly ThreadPlan[] {
  return plans[layout];
}
