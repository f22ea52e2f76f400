/**
 * Loaded into a node by `importing`. After a stop signal, each timer of a second or more on the main thread is printed and never fires.
 * So the node can only end in order, however slow the machine is, and a test sees which deadlines would have ended it.
 */
import { isMainThread } from "node:worker_threads";

const neverMs = 2 ** 31 - 1;
const start = globalThis.setTimeout;

function startHeld(run: (...args: unknown[]) => void, ms = 0, ...args: unknown[]): NodeJS.Timeout {
  if (ms < 1_000) return start(run, ms, ...args);
  process.stderr.write(`deadline of ${ms} ms\n`);
  return start(run, neverMs, ...args);
}

if (isMainThread) {
  for (const signal of ["SIGTERM", "SIGINT"]) {
    process.once(signal, () => Object.assign(globalThis, { setTimeout: startHeld }));
  }
}
