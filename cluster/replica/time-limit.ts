/** Ends a synchronous function that runs for too long. Only `node:vm` can do that without ending the thread. */
import { type Context, createContext, Script } from "node:vm";

export class TimedOut extends Error {}

/** Times on the clock of `performance.now`. */
export type Sampling = {
  /** Every call before this time gets the limit. */
  strictUntil?: number;
  /** A token bucket: each later limit moves this forward by `intervalMs`. */
  usedUntil?: number;
};

/** After a restart, the call that hung comes again within this time. */
const strictMs = 30_000;
const intervalMs = 5;
const burstMs = 5000;

/** Each limit starts and joins a thread, which takes 0.2 ms or more. So a lasting flood of calls gets only 200 limits a second. */
export function isLimitDue(sampling: Sampling, now: number): boolean {
  sampling.strictUntil ??= now + strictMs;
  if (now < sampling.strictUntil) return true;
  const usedUntil = Math.max(sampling.usedUntil ?? 0, now - burstMs) + intervalMs;
  if (usedUntil > now) return false;
  sampling.usedUntil = usedUntil;
  return true;
}

let runner: { readonly context: Context; readonly script: Script } | undefined;

/** Throws `TimedOut` after `ms` milliseconds. The function's `finally` blocks do not run then. */
export function withTimeLimit<T>(ms: number, run: () => T): T {
  runner ??= { context: createContext(), script: new Script("run()") };
  const { context, script } = runner;
  context.run = run;
  try {
    return script.runInContext(context, { timeout: ms, displayErrors: false });
  } catch (error) {
    throw Object(error).code === "ERR_SCRIPT_EXECUTION_TIMEOUT" ? new TimedOut() : error;
  } finally {
    context.run = undefined;
  }
}
