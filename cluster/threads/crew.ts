/**
 * Starts a node's actors on their threads and connects them. The main thread only starts, stops and asks them; messages go directly from
 * actor to actor.
 */
import { MessageChannel, type MessagePort } from "node:worker_threads";
import { type Remote, wrap } from "comlink";
import type { ActorName } from "../../actors/mailbox.ts";
import { busyMsOf, createBusyMeter } from "../../actors/runtime/busy-meter.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import type { Load } from "../status/bottleneck.ts";
import type { Controls, NodeSetup, Note, Seat } from "./boot.ts";
import { actorNames, edges, type ThreadPlan, threadsOf } from "./layout.ts";
import { countArrival } from "./mail-trace.ts";
import { createThreadOwner, type ThreadOwner, useThread } from "./thread-owner.ts";

export type Crew = {
  /** Comlink proxies; referenced here, since calls of a garbage-collected proxy are lost. */
  readonly controls: { readonly [Name in ActorName]: Remote<Controls[Name]> };
  /** Rejects with the reason when a thread ends unexpectedly. */
  readonly failed: Promise<never>;
  /** Seconds that each of the actors' threads was busy since its start. */
  readonly busySeconds: () => Record<string, number>;
  /** Seconds that each actor has spent on its mail, and its thread. */
  readonly actorSeconds: () => Load["actors"];
  /** Ends the actors wherever they are, by ending their threads. A thread that other nodes use ends when these have stopped too. */
  readonly terminate: () => Promise<void>;
  /** To be called instead of `terminate` when all actors have stopped: other nodes then keep the threads. */
  readonly release: () => Promise<void>;
};

/** WebAssembly reserves 10 GiB of addresses on each thread, and V8 blames the heap if they run out. */
const memoryAdvice =
  "raise NODE_OPTIONS=--max-old-space-size=MiB, or under ulimit -v set NODE_OPTIONS=--disable-wasm-trap-handler";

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
      notes.port1.on("message", (note: Note) => {
        countArrival(setup.traceBacklog, note);
        onNote(note);
      });
      mainPorts.push(notes.port1, control.port1);
      const seat: Seat = {
        actor,
        ports: ports.get(actor) ?? new Map(),
        notes: notes.port2,
        meter: createBusyMeter(),
        control: control.port2,
      };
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
      const advice = /out of memory/i.test(error.message) ? `; ${memoryAdvice}` : "";
      reject(new Error(`${where}${error.message}${advice}`, { cause: error }));
    });
  });
  const leave = async (hasStopped: boolean): Promise<void> => {
    await Promise.all(uses.map((use) => use.leave(hasStopped)));
    for (const port of mainPorts) port.close();
  };

  const secondsOf = ({ actor, meter }: Seat): Load["actors"][string] => ({
    busy: busyMsOf(meter, performance.now()) / 1000,
    thread: threadOf.get(actor)?.name ?? "",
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
    busySeconds: () => Object.fromEntries(plans.map(({ name }, i) => [name, uses[i]?.busySeconds() ?? 0])),
    actorSeconds: () => Object.fromEntries([...seats].map(([actor, { seat }]) => [actor, secondsOf(seat)])),
    terminate: () => leave(false),
    release: () => leave(true),
  };
}
