/**
 * Processors that simulated nodes share. Each node is one thread, as in the layout `single`. In a turn it handles all input that has
 * arrived and the mail that follows from it, and keeps its processor for as long as that work costs.
 */
import type { Pace, Schedule } from "./schedule.ts";

/** Estimates in milliseconds for a warm node. Checking and applying commands cost extra (`Load` in sim-node.ts). */
export const costsMs = { turn: 0.04, frameIn: 0.015, frameOut: 0.02, sign: 0.03, check: 0.06, sync: 0.25 } as const;

export type Processors = {
  readonly schedule: Schedule;
  /** Multiplies all costs. Slow processors are overloaded by fewer commands, which keeps a test quick. */
  readonly slowness: number;
  free: number;
  readonly waiting: Thread[];
};

export type Thread = {
  readonly processors: Processors;
  /** Called in each turn after the input. */
  readonly onDrained: () => void;
  readonly input: (() => void)[];
  readonly mail: (() => void)[];
  /** Actors that wait until there is no more mail. */
  readonly draining: (() => void)[];
  /** It has a processor, or waits for one. */
  isActive: boolean;
  /** The cost of the present turn so far. */
  spentMs: number;
};

export function createThread(processors: Processors, onDrained: () => void): Thread {
  return { processors, onDrained, input: [], mail: [], draining: [], isActive: false, spentMs: 0 };
}

export function spend(thread: Thread, ms: number): void {
  thread.spentMs += ms * thread.processors.slowness;
}

export function addInput(thread: Thread, handle: () => void): void {
  thread.input.push(handle);
  if (thread.isActive) return;
  thread.isActive = true;
  thread.processors.waiting.push(thread);
  startTurns(thread.processors);
}

/** A frame leaves once the work before it is done. */
export function sendOut(thread: Thread, leave: () => void): void {
  spend(thread, costsMs.frameOut);
  thread.processors.schedule.after(thread.spentMs, leave);
}

const timers: ReadonlySet<string> = new Set(["clock", "later", "statements", "answers"]);

/** Runs the ways of life.ts on this thread. */
export function paceOn(thread: Thread): Pace {
  return (way, delay, run) => {
    if (way === "verify") spend(thread, costsMs.check + delay);
    if (way === "apply") spend(thread, delay);
    if (timers.has(way)) thread.processors.schedule.after(delay, () => addInput(thread, run));
    else (way.endsWith("drains") ? thread.draining : thread.mail).push(run);
  };
}

function startTurns(processors: Processors): void {
  while (processors.free > 0) {
    const thread = processors.waiting.shift();
    if (thread === undefined) return;
    processors.free--;
    runTurn(thread);
    processors.schedule.after(thread.spentMs, () => {
      processors.free++;
      thread.isActive = thread.input.length > 0;
      if (thread.isActive) processors.waiting.push(thread);
      startTurns(processors);
    });
  }
}

function runTurn(thread: Thread): void {
  const { input, mail, draining } = thread;
  thread.spentMs = 0;
  spend(thread, costsMs.turn);
  for (const handle of input.splice(0)) handle();
  thread.onDrained();
  while (mail.length + draining.length > 0) for (const run of (mail.length > 0 ? mail : draining).splice(0)) run();
}
