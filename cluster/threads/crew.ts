/**
 * Starts a node's actors on their threads and connects them. The main thread only starts, stops and asks them; messages go directly from
 * actor to actor.
 */
import { extname } from "node:path";
import { MessageChannel, type MessagePort, Worker } from "node:worker_threads";
import { type Remote, wrap } from "comlink";
import type { ActorName } from "../../actors/mailbox.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import { threadMemory } from "../../pools/thread-memory.ts";
import type { Controls, NodeSetup, Note, Seat, ThreadBoot } from "./boot.ts";
import { actorNames, edges, type ThreadPlan, threadsOf } from "./layout.ts";

export type Crew = {
  /** Comlink proxies; referenced here, since calls of a garbage-collected proxy are lost. */
  readonly controls: { readonly [Name in ActorName]: Remote<Controls[Name]> };
  /** Rejects with the reason when a thread ends unexpectedly. */
  readonly failed: Promise<never>;
  /** Seconds that each thread was busy since its start, without the verifier's threads, which the receiver starts. */
  readonly busySeconds: () => Record<string, number>;
  /** Ends every thread at once. */
  readonly terminate: () => Promise<void>;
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

export function startCrew(setup: NodeSetup, onNote: (note: Note) => void): Crew {
  const plans = threadsOf(setup.layout);
  const threadOf = new Map(plans.flatMap((plan) => plan.actors.map((actor) => [actor, plan] as const)));
  const ports = connectThreads(threadOf);
  let terminating = false;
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

  const workers = plans.map((plan) => {
    const name = `${setup.name}/${plan.name}`;
    const own = plan.actors.flatMap((actor) => seats.get(actor)?.seat ?? []);
    const localEdges = edges.filter((edge) => edge.every((actor) => threadOf.get(actor) === plan));
    const workerData: ThreadBoot = { name, setup, seats: own, localEdges };
    const worker = new Worker(new URL(`./actor-thread${extname(import.meta.filename)}`, import.meta.url), {
      name,
      workerData,
      resourceLimits: threadMemory,
      transferList: own.flatMap((seat) => [...seat.ports.values(), seat.notes, seat.control]),
    });
    const where = plans.length === 1 ? "" : `${plan.name}: `;
    worker.on("error", (error: Error) => {
      if (!terminating) reject(new Error(`${where}${error.message}`, { cause: error }));
    });
    worker.on("exit", (code) => {
      if (!terminating) reject(new Error(`${plan.name}: its thread ended with code ${code}`));
    });
    return worker;
  });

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
    busySeconds: () =>
      Object.fromEntries(
        plans.map(({ name }, i) => [name, (workers[i]?.performance.eventLoopUtilization().active ?? 0) / 1000]),
      ),
    terminate: async () => {
      terminating = true;
      await Promise.all(workers.map((worker) => worker.terminate()));
      for (const port of mainPorts) port.close();
    },
  };
}
