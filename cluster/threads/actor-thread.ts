/** The entry point of every thread: runs the actors that it is sent with their real I/O, and loads nothing else. */

import { parentPort, workerData } from "node:worker_threads";
import type { ActorName } from "../../actors/mailbox.ts";
import { localPorts, type Port, threadPort } from "../../actors/runtime/port.ts";
import { nameThread } from "../../pools/name-thread.ts";
import { runSlow, runSoon } from "../../transport/turn.ts";
import { printDirectly } from "../direct-output.ts";
import type { Boot, Control, ThreadBoot, ThreadData } from "./boot.ts";
import { endThread, exposeActor } from "./expose-actor.ts";
import { mayBlock } from "./layout.ts";
import { traceMail } from "./mail-trace.ts";
import { createSharedParts } from "./shared-parts.ts";
import { readThreadTimes } from "./thread-times.ts";

type Host = (boot: Boot) => Control | Promise<Control>;

const hosts: { readonly [Name in ActorName]: () => Promise<{ host: Host }> } = {
  receiver: () => import("./receiver/receiver-host.ts"),
  consensus: () => import("./consensus/consensus-host.ts"),
  log: () => import("./log/log-host.ts"),
  "commit-tracker": () => import("./commit-tracker-host.ts"),
  applier: () => import("./applier/applier-host.ts"),
  sender: () => import("./sender/sender-host.ts"),
};

const deferOf = (actor: ActorName): typeof runSoon => (mayBlock.has(actor) ? runSlow : runSoon);

const { owner, name }: ThreadData = workerData;
nameThread(`${owner}/${name}`);
printDirectly();
const shared = createSharedParts(owner);
parentPort?.on("message", (boot: ThreadBoot) => startActors(boot).catch(endThread));

async function startActors({ setup, seats, localEdges }: ThreadBoot): Promise<void> {
  const portsOf = new Map<ActorName, Map<ActorName, Port>>();
  for (const { actor, ports } of seats) {
    portsOf.set(actor, new Map([...ports].map(([other, port]) => [other, threadPort(port, deferOf(actor))])));
  }
  for (const [a, b] of localEdges) {
    const [portOfA, portOfB] = localPorts(deferOf(a), deferOf(b));
    portsOf.get(a)?.set(b, portOfA);
    portsOf.get(b)?.set(a, portOfB);
  }
  for (const { actor, notes, meter, control } of seats) {
    const { host } = await hosts[actor]();
    const observer = { meter, trace: setup.traceBacklog && traceMail(actor, notes, setup.traceBacklog) };
    const hosted = await host({ setup, ports: portsOf.get(actor) ?? new Map(), notes, observer, shared });
    const status: Control["status"] = async () => {
      const [own, threadTimes] = await Promise.all([hosted.status(), readThreadTimes(name)]);
      return { ...own, threadTimes };
    };
    exposeActor({ ...hosted, status }, control);
  }
}
