/**
 * How far a node has come, in a small file next to its key. With it a node notices before it votes that its data folder was restored
 * from an old backup. Peers reveal this later too, but only if they kept a certificate with the node's signature.
 *
 * A copy may be newer than this record, and a machine that is rolled back as a whole has an old record too. Such a
 * node usually rejoins unnoticed once its peers have moved on.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { isTable } from "../../config/settings/layers.ts";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import { committedPoint, type Durable } from "../../wire/durable.ts";

/**
 * The commit index never decreases in a node's store, and the term only when the configuration changes: at `changeIndex`, which is 0 for
 * the genesis.
 */
export type Reached = { readonly term: number; readonly commitIndex: number; readonly changeIndex?: number };

export function reachedFile(keyFile: string): string {
  return `${keyFile}.reached`;
}

/** `reached` must be durable, so that the file never says more than the newest store. If the disk refuses, only this check is lost. */
export function noteReached(keyFile: string, reached: Reached | undefined): void {
  if (reached === undefined) return;
  const { term, commitIndex, changeIndex = 0 } = reached;
  try {
    writeFileSync(reachedFile(keyFile), `${JSON.stringify({ term, commitIndex, changeIndex })}\n`);
    inheritOwner(reachedFile(keyFile));
  } catch {
    // The next call may succeed.
  }
}

/** Why this store must not be used, in one line with the way out; undefined if it is as new as the file says. */
export function flawOfOldStore(keyFile: string, durable: Durable): string | undefined {
  const reached = readReached(reachedFile(keyFile));
  const { term } = durable;
  const commitIndex = committedPoint(durable)?.index ?? 0;
  if (reached === undefined) return undefined;
  const isLaterConfiguration = (durable.origin?.index ?? 0) > (reached.changeIndex ?? 0);
  if ((isLaterConfiguration || term >= reached.term) && commitIndex >= reached.commitIndex) return undefined;
  return (
    `the data folder is an old copy: it ends at index ${commitIndex} in term ${term}, and this node was at index ` +
    `${reached.commitIndex} in term ${reached.term}. It could contradict its own votes, which counts as a lie. Restore ` +
    `its newest data folder; only if that is lost forever and no other node is faulty, remove ${reachedFile(keyFile)}`
  );
}

/** Undefined if there is no file, or a power cut has cut it off. */
function readReached(file: string): Reached | undefined {
  try {
    const read: unknown = JSON.parse(readFileSync(file, "utf8"));
    if (!isTable(read) || typeof read.term !== "number" || typeof read.commitIndex !== "number") return undefined;
    const changeIndex = typeof read.changeIndex === "number" ? read.changeIndex : 0;
    return { term: read.term, commitIndex: read.commitIndex, changeIndex };
  } catch {
    return undefined;
  }
}
