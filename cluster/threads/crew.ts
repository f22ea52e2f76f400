/**
 * Starts a node's actors on their threads and connects them. The main thread only starts, stops and asks them; messages go directly from
 * actor to actor.
 */
import { MessageChannel, type MessagePort } from "node:worker_threads";
import { type Remote, wrap } from "comlink";
import type { ActorName } from "../../actors/mailbox.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import type { Controls, NodeSetup, Note, Seat } from "./boot.ts";
import { actorNames, edges, type ThreadPlan, threadsOf } from "./layout.ts";
import { createThreadOwner, type ThreadOwner, useThread } from "./thread-owner.ts";

export type Crew = {
  /** Comlink proxies; referenced here, since calls of a garbage-collected proxy are lost. */
  readonly controls: { readonly [Name in ActorName]: Remote<Controls[Name]> };
  /** Rejects with the reason when a thread ends unexpectedly. */
  readonly failed: Promise<never>;
  /** Seconds that each thread was busy since its start, without the verifier's threads, which the receiver starts. */
  readonly busySeconds: () => Record<string, number>;
  /** Ends the actors wherever they are, by ending their threads. A thread that other nodes use ends when these have stopped too. */
  readonly terminate: () => Promise<void>;
  /** To be called instead of `terminate` when all actors have stopped: other nodes then keep the threads. */
  readonly release: () => Promise<void>;
};

/** Makes a channel for each pair of actors that exchange messages between threads; returns the ports of each actor. */
function connectThreads(
  threadOf: ReadonlyMap<ActorName, ThreadPlan>,
): ReadonlyMap<ActorName, Map<ActorName, MessagePort>> {
  const ports = new Map<ActorName, Map<ActorName, MessagePort>>(actorNames.map((name) => [name, new Map()]));
  for (const [a, b] of edges) {
    if (threadOf.get(a) === threadOf.get(b)) continue;
    const { port1, port2 } = new MessageChannel();
    ports.get(a)?.set(b, port1);
    ports.get(b)?.set(a, port2);
  }
  return ports;
}

export function startCrew(
  setup: NodeSetup,
  onNote: (note: Note) => void,
  owner: ThreadOwner = createThreadOwner([setup.name]),
): Crew {
  const plans = threadsOf(setup.layout);
  const threadOf = new Map(plans.flatMap((plan) => plan.actors.map((actor) => [actor, plan] as const)));
  const ports = connectThreads(threadOf);
  const mainPorts: MessagePort[] = [];
  const { promise: failed, reject } = Promise.withResolvers<never>();
  // Without this handler a rejection that nobody awaits would crash the process.
  failed.catch(() => undefined);

  const seats = new Map(
    actorNames.map((actor) => {
      const control = new MessageChannel();
      const notes = new MessageChannel();
      notes.port1.on("message", onNote);
      mainPorts.push(notes.port1, control.port1);
      const seat: Seat = { actor, ports: ports.get(actor) ?? new Map(), notes: notes.port2, control: control.port2 };
      return [actor, { seat, control: control.port1 }] as const;
    }),
  );

  const uses = plans.map((plan) => {
    const own = plan.actors.flatMap((actor) => seats.get(actor)?.seat ?? []);
    const localEdges = edges.filter((edge) => edge.every((actor) => threadOf.get(actor) === plan));
    return useThread(owner, plan.name, { setup, seats: own, localEdges }, (error, hasThrown) => {
      const thread = plans.length === 1 && hasThrown ? "" : `${plan.name}: `;
      // The error does not say which node's actor has thrown it.
      const where = owner.nodes > 1 ? `one of the ${owner.nodes} nodes of this process has failed: ` : thread;
      reject(new Error(`${where}${error.message}`, { cause: error }));
    });
  });
  const leave = async (hasStopped: boolean): Promise<void> => {
    await Promise.all(uses.map((use) => use.leave(hasStopped)));
    for (const port of mainPorts) port.close();
  };

  function controlOf<Name extends ActorName>(actor: Name): Remote<Controls[Name]> {
    const seat = seats.get(actor);
    if (seat === undefined) throw new Error(`no seat for ${actor}`);
    return wrap<Controls[Name]>(endpointOf(seat.control));
  }

  return {
    controls: {
      receiver: controlOf("receiver"),
      consensus: controlOf("consensus"),
      log: controlOf("log"),
      "commit-tracker": controlOf("commit-tracker"),
      applier: controlOf("applier"),
      sender: controlOf("sender"),
    },
    failed,
    busySeconds: () => Object.fromEntries(plans.map(({ name }, i) => [name, uses[i]?.busySeconds() ?? 0])),
    terminate: () => leave(false),
    release: () => leave(true),
  };
}
