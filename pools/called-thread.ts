/**
 * Starts a thread that exposes functions through Comlink, and calls them. Comlink alone would wait forever for a thread that has failed.
 *
 *     const thread = startCalledThread<Service>(file, "gateway/deals", { folder });
 *     const opened = await thread.call((service) => service.open());
 *     await thread.end();
 */
import { addAbortListener } from "node:events";
import { MessageChannel, Worker, type WorkerOptions } from "node:worker_threads";
import { type Endpoint, type Remote, wrap } from "comlink";
import { endpointOf } from "./endpoint.ts";
import { threadOptions } from "./thread-options.ts";
import { unlessAborted } from "./unless-aborted.ts";

export type CalledThread<Calls> = {
  readonly worker: Worker;
  /** For exposing functions to the thread. */
  readonly endpoint: Endpoint;
  readonly remote: Remote<Calls>;
  /** Aborts at an uncaught error of the thread, and if it exits other than by `end`. */
  readonly failed: AbortSignal;
  /** Rejects if the thread fails first. */
  readonly call: <Result>(work: (remote: Remote<Calls>) => Promise<Result>) => Promise<Result>;
  /** A call that is under way never settles. */
  readonly end: () => Promise<void>;
};

/** The thread's `workerData` is `given` and a `port`. */
export function startCalledThread<Calls>(
  file: URL | string,
  name: string,
  given: object,
  options: WorkerOptions = threadOptions,
): CalledThread<Calls> {
  const { port1, port2: port } = new MessageChannel();
  const worker = new Worker(file, { name, workerData: { ...given, port }, transferList: [port], ...options });
  const failure = new AbortController();
  const onExit = (code: number): void =>
    failure.abort(new Error(`the thread ${name} ended with code ${code}; code on it must not call process.exit`));
  worker.on("error", (error) => failure.abort(error)).on("exit", onExit);
  const endpoint = endpointOf(port1);
  const remote = wrap<Calls>(endpoint);
  return {
    worker,
    endpoint,
    remote,
    failed: failure.signal,
    call: (work) => unlessAborted(work(remote), failure.signal),
    end: async () => void (await worker.off("exit", onExit).terminate()),
  };
}

/** Makes a failure of the thread an uncaught error of the calling one. */
export function escalateFailure({ failed }: Pick<CalledThread<unknown>, "failed">): void {
  addAbortListener(failed, () => failed.throwIfAborted());
}
