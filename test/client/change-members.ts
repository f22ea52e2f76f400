/** Changes the members of a test cluster, as its admin and new nodes do. */
import { signCard } from "../../cli/members/change/card.ts";
import { approve } from "../../cli/members/change/change-file.ts";
import { changeOf, stepsToAdd } from "../../cli/members/change/steps.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeChange, type Step } from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { changerIdOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { NodeId, RequestId } from "../../wire/types.ts";
import type { ChangeLog } from "./change-log.ts";
import type { TestCluster } from "./test-cluster.ts";

const { sign } = await loadEngine("sodium");

export function change(
  { genesis, adminKey, changes }: TestCluster,
  steps: readonly Step[],
  log: ChangeLog = changes,
): void {
  const cluster = clusterIdOf(sha256, genesis);
  const write = commandWriter(cluster, changerIdOf(0), (message) => sign(message, adminKey.secretSeed));
  const payload = encodeChange(approve(cluster, changeOf(log.newest().configuration, steps), []));
  const refusal = log.submit(write(1 as RequestId, payload));
  if (refusal !== undefined) throw new Error(refusal);
}

/** Another node takes the place of this one; returns its id. */
export async function replace(cluster: TestCluster, old: number): Promise<number> {
  const { validator, key, url } = await cluster.addNode();
  const { id } = validator;
  const member = { id, name: `node${id}`, peers: "tcp://127.0.0.1:1", clients: url };
  const card = signCard(clusterIdOf(sha256, cluster.genesis), "standby", member, key);
  const added = stepsToAdd(cluster.changes.newest().configuration, [card], false);
  if (!added.ok) throw new Error(added.reason);
  change(cluster, [...added.value, { $case: "join", value: { join: [id], leave: [old], ready: [] } }]);
  const refusal = cluster.changes.ready(id as NodeId, key);
  if (refusal !== undefined) throw new Error(refusal);
  return id;
}
