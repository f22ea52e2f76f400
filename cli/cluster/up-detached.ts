/** `juno up --detach`: runs `juno up` as a process of its own, and returns when the cluster answers. */
import { spawn } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { junoEntry } from "../../cluster/ops/launch/launcher.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { commandLine } from "../../config/juno-command.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

/** `gateway` is its config.toml, if it is to run. */
type Cluster = {
  readonly dir: string;
  readonly nodes: readonly NodeConfig[];
  readonly gateway: string | undefined;
  readonly env: NodeJS.ProcessEnv;
};

const readyWithinMs = 120_000;
const lookMs = 200;
const answerMs = 2_000;

export async function upDetached(context: Context, cluster: Cluster): Promise<void> {
  const { dir, gateway, env } = cluster;
  const log = join(dir, "up.log");
  const output = openSync(log, "w", 0o600);
  const args = [junoEntry(), "up", "--dir", dir, ...(gateway === undefined ? ["--no-gateway"] : [])];
  // The nodes' lines go to stdout, and are in their own logs too.
  const child = spawn(process.execPath, args, { env, detached: true, stdio: ["ignore", "ignore", output] });
  closeSync(output);
  const stopping = commandLine("down", "--dir", dir);
  try {
    for (const until = performance.now() + readyWithinMs; !(await isReady(cluster)); await sleep(lookMs)) {
      if ((child.exitCode ?? child.signalCode) !== null)
        return fail(
          context,
          exitCodes.failed,
          `the cluster stopped while it was starting:\n${readFileSync(log, "utf8").trimEnd()}`,
        );
      if (performance.now() > until)
        return fail(
          context,
          exitCodes.pending,
          `the cluster runs, but does not answer yet; see ${log}. To stop it: ${stopping}`,
        );
    }
    context.process.stderr.write(`The cluster is ready, and runs in the background. To stop it: ${stopping}\n`);
  } finally {
    child.unref();
  }
}

async function isReady({ nodes, gateway, env }: Cluster): Promise<boolean> {
  const statuses = await Promise.all(nodes.map(({ node }) => readStatus(node.data, answerMs, "brief")));
  if (!statuses.some((status) => status.ok && status.value.role === "leader")) return false;
  const config = gateway === undefined ? undefined : readGatewayConfig(gateway, env, {});
  // This process may not trust the certificate of a gateway with https.
  if (config?.ok !== true || !config.value.gateway.listen.startsWith("http:")) return true;
  const probe = new URL("readyz", config.value.gateway.listen);
  const answer = await fetch(probe, { signal: AbortSignal.timeout(answerMs) }).catch(() => undefined);
  await answer?.body?.cancel();
  return answer?.ok === true;
}
