/** A cluster of real nodes that all tests of contracts.test.ts share, and the `juno contract` command on it. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runJunoHere } from "../cli/juno-here.ts";
import type { Ended } from "../cli/juno-process.ts";
import { makeCluster, rareHeartbeats, type TestCluster } from "./cluster-processes.ts";

export const cluster: TestCluster = await makeCluster(4, 2);
for (let node = 0; node < 4; node++) cluster.start(node, rareHeartbeats);
await cluster.leader();
const { dir } = cluster.layout;

/** Runs `juno contract ARGS`; the bank signs unless `--client 1` is given. */
export function juno(...args: string[]): Promise<Ended> {
  return runJunoHere(["contract", ...args, "--dir", dir]);
}

async function who(client: string): Promise<string> {
  return (await juno("who", "--client", client)).stdout.trim();
}

/** The principals of both clients. */
export const bank: string = await who("0");
export const alice: string = await who("1");

/** Writes a module into the cluster's folder; returns its path. */
export function file(name: string, text: string): string {
  const path = join(dir, `${name}.hop`);
  writeFileSync(path, text);
  return path;
}

/** Asks the store of a node that has stopped. */
export type AskStore = (...args: string[]) => Promise<Ended>;
