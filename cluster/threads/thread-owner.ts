/**
 * Owns the actors' threads of one node, or of several nodes that share them. V8 optimises code for each thread, so only nodes on one thread
 * share that work. A thread starts with its first node and ends with its last.
 */

import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { memoryOfThread } from "../../pools/thread-memory.ts";
import { threadOptions } from "../../pools/thread-options.ts";
import type { ThreadBoot, ThreadData } from "./boot.ts";

export type ThreadOwner = {
  /** The first part of the threads' names. */
  readonly name: string;
  /** The number of nodes that it serves. */
  readonly nodes: number;
  /** By the names that the layout gives them. */
  readonly threads: Map<string, Thread>;
  /** Called if a node has left a thread without stopping its actors. Only the thread's end stops them, so all its nodes must stop. */
  readonly onAbandoned: () => void;
};

type Thread = {
  readonly worker: Worker;
  readonly users: Set<ThreadUser>;
  readonly ended: PromiseWithResolvers<void>;
};

type ThreadUser = { readonly onFailure: (error: Error, hasThrown: boolean) => void };

/** One node's use of a thread. */
export type ThreadUse = {
  /** Of all nodes on the thread, since its start. */
  readonly busySeconds: () => number;
  /** Resolves when none of this node's actors runs there any more. Unless they have stopped, that takes until the thread's end. */
  readonly leave: (hasStopped: boolean) => Promise<void>;
};

/** `names` are those of the nodes. */
export function createThreadOwner(names: readonly string[], onAbandoned: () => void = () => undefined): ThreadOwner {
  return { name: `${names[0]}${names.length > 1 ? "+" : ""}`, nodes: names.length, threads: new Map(), onAbandoned };
}

/** Starts a node's actors on the thread of this name. `onFailure` is called if the thread ends before the node has left it. */
export function useThread(
  owner: ThreadOwner,
  name: string,
  boot: ThreadBoot,
  onFailure: ThreadUser["onFailure"],
): ThreadUse {
  const thread = owner.threads.get(name) ?? startThread(owner, name);
  const user: ThreadUser = { onFailure };
  thread.users.add(user);
  thread.worker.postMessage(
    boot,
    boot.seats.flatMap((seat) => [...seat.ports.values(), seat.notes, seat.control]),
  );
  return {
    busySeconds: () => thread.worker.performance.eventLoopUtilization().active / 1000,
    leave: async (hasStopped) => {
      thread.users.delete(user);
      if (thread.users.size === 0) {
        forget(owner, name, thread);
        await thread.worker.terminate();
      } else if (!hasStopped) {
        owner.onAbandoned();
        await thread.ended.promise;
      }
    },
  };
}

function startThread(owner: ThreadOwner, name: string): Thread {
  const workerData: ThreadData = { owner: owner.name, name };
  const worker = new Worker(new URL(`./actor-thread${extname(import.meta.filename)}`, import.meta.url), {
    name: `${owner.name}/${name}`,
    workerData,
    ...threadOptions,
    resourceLimits: memoryOfThread(owner.nodes),
  });
  const thread: Thread = { worker, users: new Set(), ended: Promise.withResolvers() };
  const fail = (error: Error, hasThrown: boolean): void => {
    forget(owner, name, thread);
    for (const { onFailure } of thread.users) onFailure(error, hasThrown);
  };
  worker.on("error", (error: Error) => fail(error, true));
  worker.on("exit", (code) => {
    fail(new Error(`its thread ended with code ${code}`), false);
    thread.ended.resolve();
  });
  owner.threads.set(name, thread);
  return thread;
}

/** The next node gets a new thread. */
function forget({ threads }: ThreadOwner, name: string, thread: Thread): void {
  if (threads.get(name) === thread) threads.delete(name);
}
