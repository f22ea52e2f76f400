/** Signs as any validator of a benchmark's cluster, whose keys are all in its folder. */
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readNodeIdentity } from "../../config/identity.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { readConfigurations } from "../../ledger/store/configuration-rows.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { isOfConfiguration } from "../../wire/domain.ts";
import { encodeSigned, senderOf } from "../../wire/envelope.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, Digest } from "../../wire/types.ts";
import { at } from "../data/at.ts";
import { mustHave } from "../data/must-have.ts";
import { readLedger } from "./read-ledger.ts";

export type ValidatorKeys = {
  readonly clusterId: Digest;
  /** Batches and votes are signed under this id. It differs from that of the cluster once the log has set the rules. */
  readonly configurationId: Digest;
  readonly count: number;
  /** The frame of a message in the name of its body's sender, signed with the key of `node`. */
  readonly sign: (node: number, body: Body) => Uint8Array;
};

/** For the newest configuration in the ledger of `leader`. */
export async function readValidatorKeys(layout: ClusterLayout, leader: number): Promise<ValidatorKeys> {
  const { nodes } = layout;
  const identities = nodes.map(({ config }) => mustHave(readNodeIdentity(mustHave(readNodeConfig(config, {}, {})))));
  const { clusterId, genesis } = at(identities, 0);
  const engine = await loadEngine("simd");
  const configurations = readLedger(layout, leader, (db) => readConfigurations(db, genesis, clusterId, engine.verify));
  const configurationId = configurations.at(-1)?.origin.hash ?? clusterId;
  const idOf = ({ $case }: Body): Digest => (isOfConfiguration($case) ? configurationId : clusterId);
  return {
    clusterId,
    configurationId,
    count: nodes.length,
    sign: (node, body) =>
      seal(sha256, body.$case, encodeSigned(idOf(body), senderOf(body), body), (input) =>
        engine.sign(input, at(identities, node).secretSeed),
      ),
  };
}
