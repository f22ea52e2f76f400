/** Decides when `juno up` calls its cluster ready. */
import { readGatewayConfig } from "../../../config/gateway-config.ts";
import type { Environment } from "../../../config/settings/layers.ts";
import { isValidator, readyChecks } from "../../http/readiness.ts";
import type { NodeStatus } from "../../status/node-status.ts";

/** One launch's wait for its cluster. */
export type ReadinessWait = {
  /** Its config.toml, if it is to run. */
  readonly gateway: string | undefined;
  readonly env: Environment;
  /** The factor for the launcher's waits. */
  readonly scale: number;
  /** When the cluster first had a leader and a ready gateway, on the clock of `performance.now`. */
  usableAt?: number;
};

/** A healthy follower is ready about a second after it has met the leader. */
const lateNodesMs = 5_000;
const probeMs = 2_000;

/**
 * True once there is a leader, and the probes of the gateway and of all validators pass. A node that is down or behind delays that only
 * by `lateNodesMs`. `statuses` has an item for each node, which is undefined if it did not answer.
 */
export async function isClusterReady(
  wait: ReadinessWait,
  statuses: readonly (NodeStatus | undefined)[],
): Promise<boolean> {
  if (!statuses.some((status) => status?.role === "leader") || !(await isGatewayReady(wait))) return false;
  wait.usableAt ??= performance.now();
  return !statuses.some(isLate) || performance.now() - wait.usableAt > lateNodesMs * wait.scale;
}

/** A standby's probe never passes, so it only has to answer. */
export function isLate(status: NodeStatus | undefined): boolean {
  return status === undefined || (isValidator(status) && readyChecks(status).some(({ ok }) => !ok));
}

async function isGatewayReady({ gateway, env, scale }: ReadinessWait): Promise<boolean> {
  const config = gateway === undefined ? undefined : readGatewayConfig(gateway, env, {});
  // This process may not trust the certificate of a gateway with https.
  if (config?.ok !== true || !config.value.gateway.listen.startsWith("http:")) return true;
  const probe = new URL("readyz", config.value.gateway.listen);
  const answer = await fetch(probe, { signal: AbortSignal.timeout(probeMs * scale) }).catch(() => undefined);
  await answer?.body?.cancel();
  return answer?.ok === true;
}
