/** Replaces the key of client 4 in the cluster of shop.ts as a stolen one, which moves its name. Both functions return its new principal. */
import { execFileSync } from "node:child_process";
import { readIdentity } from "../../client/open-client.ts";
import { principalOf } from "../../sdk/sign-call.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { junoEntry } from "../e2e/cluster-processes.ts";

/** From this long after a change was answered, no call may use the former key. */
export const promisedMs = 1000;

export function presentKey(dir: string): string {
  return principalOf(accepted(readIdentity({ dir, client: 4 }, {})).publicKey);
}

export async function replaceKey(dir: string): Promise<string> {
  const { code, stderr } = await runJunoHere(["keys", "rotate", "client4", "--stolen", "--dir", dir]);
  if (code !== 0) throw new Error(stderr);
  return presentKey(dir);
}

/** This thread reads no connection from before the change until `promisedMs` after it, like a program that computes or is suspended. */
export function replaceKeyWhilePaused(dir: string): string {
  execFileSync(process.execPath, [junoEntry, "keys", "rotate", "client4", "--stolen", "--dir", dir], { stdio: "pipe" });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, promisedMs);
  return presentKey(dir);
}
