/** Ends the wait for work that takes no signal itself, or that several callers share. */
import { addAbortListener } from "node:events";

/** Rejects with the signal's reason, or with what `errorOf` makes of it. The work goes on. */
export function unlessAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal | undefined,
  errorOf: (reason: unknown) => unknown = (reason) => reason,
): Promise<Result> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const listener = addAbortListener(signal, () => reject(errorOf(signal.reason)));
    work.then(resolve, reject).finally(listener[Symbol.dispose]);
  });
}
