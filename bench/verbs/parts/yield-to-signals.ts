import { setImmediate } from "node:timers/promises";

/** Call this between long synchronous steps: lets the event loop handle Ctrl-C, and rejects if it was pressed. */
export async function yieldToSignals(signal: AbortSignal): Promise<void> {
  await setImmediate();
  signal.throwIfAborted();
}
