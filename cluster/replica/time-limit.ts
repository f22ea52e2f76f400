/** Ends a synchronous function that runs for too long. Only `node:vm` can do that without ending the thread. */
import { type Context, createContext, Script } from "node:vm";

export class TimedOut extends Error {}

let runner: { readonly context: Context; readonly script: Script } | undefined;

/**
 * Throws `TimedOut` after `ms` milliseconds. The function's `finally` blocks do not run then.
 * Each call starts and joins a thread. That takes 0.2 ms, and several milliseconds while the processors are busy.
 */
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
