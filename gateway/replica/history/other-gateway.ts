/**
 * Another gateway's data folder as a source of an import. That gateway may be running.
 *
 * Rule  nothing in it is trusted: its changes of the members are proved again, and its results are computed again
 */

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { base64 } from "@scure/base";
import type { Trust } from "../../../cluster/replica/known-log.ts";
import { type LogCopy, unlessDamaged } from "../../../cluster/replica/log-copy.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { flawOfPublicKey } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { type InForce, inForceAtFirst } from "../../../wire/configuration.ts";
import { followProof } from "../../../wire/configuration-proof.ts";
import { decode, open } from "../../../wire/envelope.ts";
import * as proto from "../../../wire/gen/juno.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import type { ConfigurationProof, Digest, Genesis } from "../../../wire/types.ts";
import { openResultsCopies } from "./results-copy.ts";
import { eraFolder, readChanges, resultsName } from "./volume-files.ts";

export function isGatewayData(path: string): boolean {
  return existsSync(join(path, resultsName)) || genesesIn(path).length > 0;
}

/** Those of the gateway's cluster, and of the clusters from which that was recovered. */
export function genesesIn(data: string): readonly Genesis[] {
  return (unlessDamaged(() => readdirSync(join(data, "history"))) ?? [])
    .map((name) => readGenesisFile(join(data, "history", name, "genesis.json")))
    .filter((read) => read.ok)
    .map(({ value }) => value.genesis);
}

/** Its files with entries of this cluster. `opened` closes them. */
export function openGatewayCopies(
  data: string,
  { genesis, verify }: Trust,
  opened: DisposableStack,
): readonly LogCopy[] {
  const cluster = clusterIdOf(sha256, genesis);
  const checks = { cluster, verify, flawOfKey: flawOfPublicKey };
  const changes: InForce[] = [];
  const proofs: ConfigurationProof[] = [];
  for (const proof of unlessDamaged(() => savedProofs(data, cluster)) ?? []) {
    const next = followProof(sha256, checks, changes.at(-1) ?? inForceAtFirst(genesis, cluster), proof);
    if (!next.ok) continue;
    changes.push(next.value);
    proofs.push(proof);
  }
  return openResultsCopies(data, cluster, opened).map((copy) => ({ ...copy, changes, proofs }));
}

/** By index, unchecked, and with repeats. */
function savedProofs(data: string, cluster: Digest): readonly ConfigurationProof[] {
  const { changes, proofs = [] } = readChanges({ folder: eraFolder(data, cluster) });
  const inAnswers = changes.flatMap((frame) => {
    const answer = open(base64.decode(frame), cluster);
    return answer.ok && answer.value.body.$case === "configurationResponse" ? answer.value.body.value.proofs : [];
  });
  const bare = proofs.map(
    (text) => decode(proto.ConfigurationProof, base64.decode(text)) as ConfigurationProof | undefined,
  );
  return [...inAnswers, ...bare]
    .filter((proof) => proof !== undefined)
    .sort((a, b) => (a.commit?.index ?? 0) - (b.commit?.index ?? 0));
}
