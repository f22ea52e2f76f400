/**
 * Gets the state at a checkpoint for a new gateway whose cluster no longer has its first entries. The gateway then goes on from there, and
 * has no older entries.
 */
import { setTimeout } from "node:timers/promises";
import { because } from "../cluster/files/because.ts";
import { checkSnapshotHead } from "../cluster/learner/check-snapshot.ts";
import { fetchSnapshot } from "../cluster/learner/fetch-snapshot.ts";
import type { FollowOptions } from "../cluster/learner/follow-log.ts";
import { openNodeCalls } from "../cluster/learner/node-calls.ts";
import { readSnapshotPart, removeSnapshots } from "../ledger/snapshot-files.ts";
import { readProofs, removeProofs } from "../ledger/snapshot-proofs.ts";
import { checksFor } from "../pools/change-checks.ts";
import { sha256 } from "../pools/sha256.ts";
import { type InForce, inForceAtFirst } from "../wire/configuration.ts";
import { followProof } from "../wire/configuration-proof.ts";
import { clusterIdOf, originIndexOf } from "../wire/genesis.ts";
import type { Body, Digest, LogIndex } from "../wire/types.ts";
import { firstAnswerMs, firstStateMs } from "./limits.ts";
import type { Results } from "./results.ts";

type Asker = Pick<FollowOptions, "genesis" | "client" | "sign" | "verify" | "urls" | "tls">;

/** Where a copy of the log begins that lacks the first entries. */
export type Beginning = {
  /** The last entry that is missing, and the chain hash there. */
  readonly index: LogIndex;
  readonly hash: Digest;
  /** All configurations up to there but that of the genesis. */
  readonly configurations: readonly InForce[];
};

type Options = Asker & { readonly folder: string; readonly warn: (text: string) => void };

/** Looks until the log's first entries have come, or a state in their place; resolves only in the second case. */
export async function firstState(options: Options, results: Results, stop: AbortSignal): Promise<void> {
  const { folder, warn } = options;
  while (results.last === 0) {
    try {
      const beginning = await getFirstState(options, folder, stop, warn);
      if (stop.aborted || beginning === "not needed") break;
      if (beginning !== undefined) return results.begin(beginning);
    } catch (error) {
      if (!stop.aborted) warn(because(error));
    }
    await setTimeout(firstStateMs, undefined, { signal: stop, ref: false }).catch(() => undefined);
    if (stop.aborted) break;
  }
  return new Promise(() => undefined);
}

/**
 * Puts the state into the folder as `checkpoint`, unless some node still has the log's first entry ("not needed") or none answers
 * (undefined). Rejects if no node sends its state.
 */
async function getFirstState(
  asker: Asker,
  folder: string,
  stop: AbortSignal,
  note: (text: string) => void,
): Promise<Beginning | "not needed" | undefined> {
  const { genesis, verify } = asker;
  const cluster = clusterIdOf(sha256, genesis);
  const first = inForceAtFirst(genesis, cluster);
  const isGone = await isBeginningGone(asker, cluster, first);
  if (isGone === false) return "not needed";
  if (isGone === undefined || stop.aborted) return undefined;
  const index = await fetchSnapshot({
    ...{ ...asker, cluster, folder, inForce: first, above: originIndexOf(genesis) },
    originRoot: genesis.origin?.root,
    stop,
    onNote: note,
  });
  if (stop.aborted) return undefined;
  if (index === undefined) throw new Error("no node has the log's first entries, and none sends its state");
  const head = checkSnapshotHead(readSnapshotPart(folder, index, 0).content, cluster, first.configuration, verify);
  if (!head.ok) throw new Error(head.reason);
  const configurations = [first];
  for (const proof of readProofs(folder, index) ?? []) {
    const next = followProof(sha256, checksFor(cluster), configurations.at(-1) ?? first, proof);
    if (!next.ok) throw new Error(next.reason);
    configurations.push(next.value);
  }
  removeProofs(folder);
  removeSnapshots(folder);
  return { index, hash: head.value.manifest.logHash as Digest, configurations: configurations.slice(1) };
}

/** Whether all nodes that answer lack the log's first entry; undefined if none answers. */
async function isBeginningGone(
  { genesis, ...asker }: Asker,
  cluster: Digest,
  { configuration }: InForce,
): Promise<boolean | undefined> {
  const { client } = asker;
  const fromIndex = (originIndexOf(genesis) + 1) as LogIndex;
  const calls = openNodeCalls({ ...asker, cluster }, configuration);
  try {
    const answers = await Promise.all(
      calls.nodes().map((node) => {
        const body: Body = { $case: "logRequest", value: { client, node, fromIndex, wait: 0 } };
        return calls.ask(node, body, firstAnswerMs);
      }),
    );
    const logs = answers.flatMap((body) => (body?.$case === "logResponse" ? [body.value] : []));
    if (logs.length === 0) return undefined;
    return logs.every(({ entries, commitIndex }) => entries.length === 0 && commitIndex >= fromIndex);
  } finally {
    await calls.close();
  }
}
