/** Starts a thread that exposes functions through Comlink. */
import { MessageChannel, Worker } from "node:worker_threads";
import { type Remote, wrap } from "comlink";
import { endpointOf } from "../../pools/endpoint.ts";
import { unlessAborted } from "./unless-aborted.ts";

/** Rejects if the thread has ended. */
export type CallThread<Calls> = <Result>(work: (calls: Remote<Calls>) => Promise<Result>) => Promise<Result>;

/** The thread's `workerData` is `given` and a `port`. It ends with `cleaning`. */
export function startCalledThread<Calls>(
  file: string,
  name: string,
  given: object,
  cleaning: AsyncDisposableStack,
): CallThread<Calls> {
  const { port1, port2: port } = new MessageChannel();
  const thread = new Worker(file, { name, workerData: { ...given, port }, transferList: [port] });
  cleaning.defer(async () => void (await thread.terminate()));
  const ended = new AbortController();
  thread.on("error", (error) => ended.abort(new Error(`${name}: ${Object(error).message ?? error}`)));
  thread.on("exit", (code) => ended.abort(new Error(`${name} ended by itself (${code})`)));
  const calls = wrap<Calls>(endpointOf(port1));
  return (work) => unlessAborted(work(calls), ended.signal);
}
