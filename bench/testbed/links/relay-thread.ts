/**
 * Runs slow links (slow-link.ts) on a thread of their own. Hundreds of clients can keep their thread busy for longer than an election
 * timeout, and relays on that thread would cut the nodes off from each other meanwhile.
 *
 * In    a route: the URL of a target, and its delay
 * Out   the port that leads to it
 */
import { parentPort, workerData } from "node:worker_threads";
import { type SlowLinkOptions, startSlowLink, tcpTarget } from "./slow-link.ts";

export type RelayJob = Pick<SlowLinkOptions, "host">;
export type Route = { readonly url: string; readonly delayMs: number };

const job: RelayJob = workerData;

parentPort?.on("message", async ({ url, delayMs }: Route) => {
  const { port } = await startSlowLink({ ...job, delayMs, target: tcpTarget(url) });
  parentPort?.postMessage(port);
});
