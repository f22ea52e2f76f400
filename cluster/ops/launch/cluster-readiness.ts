/** Decides when `juno up` calls its cluster ready. */
import { readGatewayConfig } from "../../../config/gateway-config.ts";
import type { Environment } from "../../../config/settings/layers.ts";
import { connectedValidators, isValidator, readyChecks } from "../../http/readiness.ts";
import type { NodeStatus } from "../../status/node-status.ts";
import { gatewayName } from "./given-up.ts";
import { isStarted } from "./node-polling.ts";

/** One launch's wait for its cluster. */
export type ReadinessWait = {
  /** Its config.toml, if it is to run. */
  readonly gateway: string | undefined;
  readonly env: Environment;
  /** The factor for the launcher's waits. */
  readonly scale: number;
  /** The names of the nodes' folders, in the order of their statuses. */
  readonly names: readonly string[];
  /** The nodes, and perhaps the gateway, that keep crashing or are down for good. */
  readonly givenUp: ReadonlySet<string>;
  /** When the cluster first had a leader and a ready gateway, on the clock of `performance.now`. */
  usableAt?: number;
};

export type Statuses = readonly (NodeStatus | undefined)[];

/** A healthy follower is ready about a second after it has met the leader. */
const lateNodesMs = 5_000;
const probeMs = 2_000;

/**
 * True once a leader reaches a quorum, and the probes of the gateway and of all validators pass. A node that is down or behind delays that only
 * by `lateNodesMs`, and a member that is given up not at all. `statuses` has an item for each node, which is undefined if it did not answer.
 */
export async function isClusterReady(wait: ReadinessWait, statuses: Statuses): Promise<boolean> {
  if (!statuses.some(leadsQuorum) || !(await isGatewayReady(wait))) return false;
  wait.usableAt ??= performance.now();
  const isAwaited = statuses.some((status, at) => isLate(status) && !isLost(wait, statuses, at));
  return !isAwaited || performance.now() - wait.usableAt > lateNodesMs * wait.scale;
}

/** A node that keeps crashing may live just long enough to elect a leader. */
function leadsQuorum(status: NodeStatus | undefined): boolean {
  if (status?.role !== "leader") return false;
  const { connected, quorum } = connectedValidators(status);
  return connected >= quorum;
}

/** A node that was given up counts again once it has started after all. */
function isLost({ names, givenUp }: ReadinessWait, statuses: Statuses, at: number): boolean {
  return givenUp.has(names[at] ?? "") && !isStarted(statuses[at]);
}

/**
 * True if the nodes that are left cannot elect a leader. `ids` are the nodes' ids, in the order of their statuses.
 * A folder may also hold standbys and removed members, and only a node that has started knows who the validators are.
 */
export function isQuorumLost(wait: ReadinessWait, statuses: Statuses, ids: readonly number[]): boolean {
  const lostIds = ids.filter((_, at) => isLost(wait, statuses, at));
  const lacksQuorum = (status: NodeStatus): boolean => {
    const { validators, quorum } = connectedValidators(status);
    return validators - status.peers.filter(({ id }) => lostIds.includes(id)).length < quorum;
  };
  const others = statuses.filter((_, at) => !isLost(wait, statuses, at));
  return (
    lostIds.length > 0 && others.every((status) => status !== undefined && isStarted(status) && lacksQuorum(status))
  );
}

/** A standby's probe never passes, so it only has to answer. */
export function isLate(status: NodeStatus | undefined): boolean {
  return status === undefined || (isValidator(status) && readyChecks(status).some(({ ok }) => !ok));
}

async function isGatewayReady({ gateway, env, scale, givenUp }: ReadinessWait): Promise<boolean> {
  if (givenUp.has(gatewayName)) return true;
  const config = gateway === undefined ? undefined : readGatewayConfig(gateway, env, {});
  // This process may not trust the certificate of a gateway with https.
  if (config?.ok !== true || !config.value.gateway.listen.startsWith("http:")) return true;
  const probe = new URL("readyz", config.value.gateway.listen);
  const answer = await fetch(probe, { signal: AbortSignal.timeout(probeMs * scale) }).catch(() => undefined);
  await answer?.body?.cancel();
  return answer?.ok === true;
}
