/**
 * Runs slow links (slow-link.ts) on a thread of their own. Hundreds of clients can keep their thread busy for longer than an election
 * timeout, and relays on that thread would cut the nodes off from each other meanwhile.
 *
 * In    the URL of a target
 * Out   the port that leads to it
 */
import { parentPort, workerData } from "node:worker_threads";
import { type SlowLinkOptions, startSlowLink, tcpTarget } from "./slow-link.ts";

export type RelayJob = Omit<SlowLinkOptions, "target">;

const job: RelayJob = workerData;

parentPort?.on("message", async (url: string) => {
  const { port } = await startSlowLink({ ...job, target: tcpTarget(url) });
  parentPort?.postMessage(port);
});
