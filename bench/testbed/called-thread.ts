/** A called thread that lasts as long as a part of a benchmark. */

import type { Remote } from "comlink";
import { startCalledThread as startThread } from "../../pools/called-thread.ts";
import { unlessAborted } from "../../pools/unless-aborted.ts";

/** Rejects if the thread has ended. */
export type CallThread<Calls> = <Result>(work: (calls: Remote<Calls>) => Promise<Result>) => Promise<Result>;

/** The thread's `workerData` is `given` and a `port`. It ends with `cleaning`. */
export function startCalledThread<Calls>(
  file: string,
  name: string,
  given: object,
  cleaning: AsyncDisposableStack,
): CallThread<Calls> {
  // A node's limits on memory do not apply to the load.
  const { remote, failed, end } = startThread<Calls>(file, name, given, {});
  const ended = new AbortController();
  failed.onabort = () => ended.abort(new Error(`${name}: ${Object(failed.reason).message ?? failed.reason}`));
  cleaning.defer(() => end().then(() => ended.abort(new Error(`${name} has ended`))));
  return (work) => unlessAborted(work(remote), ended.signal);
}
