/**
 * One life of a simulated node, from its start to its crash. Mail between its actors is delivered one piece at a time, at random moments, in
 * order for each pair of actors. A crash may come between any two pieces, and between the frames that one piece sends.
 */

import * as applier from "../../actors/applier.ts";
import * as commitTracker from "../../actors/commit-tracker.ts";
import * as consensus from "../../actors/consensus.ts";
import * as log from "../../actors/log.ts";
import type { ActorName, Mailbox, Post } from "../../actors/mailbox.ts";
import { intervalMs } from "../../actors/receiver/repeats.ts";
import * as receiver from "../../actors/receiver.ts";
import * as sender from "../../actors/sender.ts";
import { actorNames } from "../../cluster/threads/layout.ts";
import type { Pace } from "./schedule.ts";
import type { Actors, SimNode, Surroundings } from "./sim-node.ts";
import { createWorker, type Worker } from "./worker.ts";

export type Life = {
  readonly node: SimNode;
  /** The node's count of lives when this one began. */
  readonly number: number;
  readonly around: Surroundings;
  readonly pace: Pace;
  /** Threads whose work takes virtual time under load. */
  readonly verifier: Worker;
  readonly applier: Worker;
  /** Actors that will soon be told that no more mail waits. */
  readonly draining: Set<ActorName>;
  /** The receiver's interval has begun. */
  intervalDue: boolean;
  /** The monotonic clock at the end of the last interval. */
  intervalEndedAt: number;
  /** Virtual milliseconds that commands have taken the applier. */
  appliedMs: number;
};

/** The node's actors are not running yet. */
export function beginLife(node: SimNode, around: Surroundings): Life {
  const number = ++node.life;
  const pace = around.paceOf(node);
  const paceWhileAlive: Pace = (way, delay, run) => later(life, way, delay, run);
  const life: Life = {
    ...{ node, number, around, pace },
    verifier: createWorker(paceWhileAlive, "verify"),
    applier: createWorker(paceWhileAlive, "apply"),
    draining: new Set(),
    intervalDue: false,
    intervalEndedAt: around.clock?.(node).now ?? 0,
    appliedMs: 0,
  };
  return life;
}

export function isAlive({ node, number }: Life): boolean {
  return node.life === number && node.actors !== undefined;
}

/** Runs a function after a delay, unless the node has crashed by then. */
export function later(life: Life, way: string, delay: number, run: () => void): void {
  life.pace(way, delay, () => {
    if (isAlive(life)) run();
  });
}

export function beginIntervalLater(life: Life): void {
  if (life.intervalDue) return;
  life.intervalDue = true;
  const delayMs = intervalMs * (0.5 + life.around.random.next());
  later(life, "later", delayMs, () => {
    // As on a real host, the time without any frames counts too.
    const now = life.around.clock?.(life.node).now ?? life.intervalEndedAt + delayMs;
    const passedMs = now - life.intervalEndedAt;
    life.intervalDue = false;
    life.intervalEndedAt = now;
    deliver(life, "receiver", { kind: "later", passedMs });
  });
}

function drainLater(life: Life, actor: "log" | "applier"): void {
  if (life.draining.has(actor)) return;
  life.draining.add(actor);
  later(life, `${actor} drains`, life.around.random.next() * 2, () => {
    life.draining.delete(actor);
    deliver(life, actor, { kind: "drained" });
  });
}

export function deliver<Name extends ActorName>(life: Life, actor: Name, mail: Mailbox[Name]): void {
  const { stalledMail, actors } = life.node;
  if (actor === "log" && stalledMail !== undefined && (actors?.log.writes.length ?? 0) > 0) {
    stalledMail.push(() => deliver(life, actor, mail));
    return;
  }
  if (actor !== "applier" || life.around.load === undefined) {
    pass(life, actor, mail, handle(life, actor, mail));
    return;
  }
  let posts: readonly Post[] = [];
  const work = (): number => {
    const before = life.appliedMs;
    posts = handle(life, actor, mail);
    return life.appliedMs - before;
  };
  life.applier.add(work, () => pass(life, actor, mail, posts));
}

function handle<Name extends ActorName>(life: Life, actor: Name, mail: Mailbox[Name]): readonly Post[] {
  const { node, around } = life;
  around.onMoment?.(node, "before", actor, mail);
  if (!isAlive(life) || node.actors === undefined) return [];
  if (actor === "log" && mail.kind === "drained" && node.actors.log.writes.length > 0)
    around.load?.onWork(node, "sync");
  try {
    return receiveBy(node.actors, { to: actor, mail } as Post);
  } catch (error) {
    if (around.onThrow === undefined) throw error;
    around.onThrow(node, error);
    return [];
  }
}

/** Sends an actor's posts on their way. */
function pass<Name extends ActorName>(life: Life, actor: Name, mail: Mailbox[Name], posts: readonly Post[]): void {
  if (!isAlive(life)) return;
  const { node, around } = life;
  for (const post of posts) {
    later(life, ways[actor][post.to], around.random.next() * 0.3, () => deliver(life, post.to, post.mail));
  }
  if ((actor === "log" || actor === "applier") && mail.kind !== "drained") drainLater(life, actor);
  around.onStep(node, actor, mail);
  around.onMoment?.(node, "after", actor, mail);
}

/** Names of the ways between actors, made once: mail on one way stays in order. */
const ways: Record<ActorName, Record<ActorName, string>> = byActor((from) => byActor((to) => `${from} to ${to}`));

function byActor<T>(of: (name: ActorName) => T): Record<ActorName, T> {
  return Object.fromEntries(actorNames.map((name) => [name, of(name)])) as Record<ActorName, T>;
}

function receiveBy(actors: Actors, post: Post): readonly Post[] {
  switch (post.to) {
    case "receiver":
      return receiver.receive(actors.receiver, post.mail);
    case "consensus":
      return consensus.receive(actors.consensus, post.mail);
    case "log":
      return log.receive(actors.log, post.mail);
    case "commit-tracker":
      return commitTracker.receive(actors.tracker, post.mail);
    case "applier":
      return applier.receive(actors.applier, post.mail);
    case "sender":
      return sender.receive(actors.sender, post.mail);
  }
}
