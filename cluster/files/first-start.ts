/**
 * The permit for a node's first start: a file next to its key which says that the key has never signed. `juno init` writes it with the
 * key, and the node removes it before it signs. Without the permit a node does not start with an empty store, since it would have
 * forgotten its votes. If `init` has committed the log's first entry (init/first-change.ts), the permit holds that entry.
 *
 * Peers cannot repair a lost store: they have its committed entries, but a vote may have reached only a candidate that
 * is now offline. The opposite marker, "this key has signed", would be lost together with the data.
 */

import { accessSync, constants, existsSync, unlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { because } from "../../config/files/because.ts";
import type { Founding } from "../../config/files/genesis-file.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { syncFolder } from "../../ledger/sync-folder.ts";
import { checksFor } from "../../pools/change-checks.ts";
import { sha256 } from "../../pools/sha256.ts";
import { chained, leafHash } from "../../wire/chain.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { followProof } from "../../wire/configuration-proof.ts";
import type { Write } from "../../wire/durable.ts";
import { emptyColumns } from "../../wire/entries.ts";
import { decode } from "../../wire/envelope.ts";
import * as proto from "../../wire/gen/juno.ts";
import { originIndexOf } from "../../wire/genesis.ts";
import type { Checked, ConfigurationProof } from "../../wire/types.ts";

export function permitOf(keyFile: string): string {
  return `${keyFile}.unused`;
}

const permitText =
  "This key has never signed, so its node may start with an empty store. The node removes this file before it signs.\n";
const entryLabel = "The log begins with this entry:";

/** Writes the permit for a new key; throws if the disk refuses. */
export function permitFirstStart(keyFile: string, firstChange?: ConfigurationProof): void {
  const bytes = firstChange && proto.ConfigurationProof.encode(firstChange).finish();
  const entry = bytes === undefined ? "" : `${entryLabel} ${Buffer.from(bytes).toString("base64")}\n`;
  writeFileSync(permitOf(keyFile), permitText + entry, { flag: "wx" });
}

/** The write that puts the permit's entry into an empty store; undefined without a permit, or if it has no entry. */
export function readFirstWrite(keyFile: string, founding: Founding): Checked<Write | undefined> {
  const permit = permitOf(keyFile);
  try {
    const entry = existsSync(permit) ? readTextFile(permit).split(entryLabel)[1] : undefined;
    if (entry === undefined) return { ok: true, value: undefined };
    const proof = decode(proto.ConfigurationProof, Uint8Array.from(Buffer.from(entry, "base64")));
    const write = proof && writeOfProof(proof as ConfigurationProof, founding);
    if (write !== undefined) return { ok: true, value: write };
    return { ok: false, reason: `${permit}: is damaged, or from another cluster; copy the node's folder again` };
  } catch (error) {
    return { ok: false, reason: because(error, permit) };
  }
}

function writeOfProof(proof: ConfigurationProof, { genesis, clusterId }: Founding): Write | undefined {
  const { entry, commit } = proof;
  const configured = followProof(sha256, checksFor(clusterId), inForceAtFirst(genesis, clusterId), proof);
  if (!configured.ok || entry === undefined || commit?.index !== originIndexOf(genesis) + 1) return undefined;
  // The store keeps only these columns, and reads the others from the command.
  const entries = { ...emptyColumns(1), count: 1, data: entry.command };
  entries.ends[0] = entry.command.length;
  entries.terms[0] = entry.term;
  entries.leaves.set(leafHash(sha256, entry.command));
  const append = chained(sha256, clusterId, commit.index, entries);
  return { term: entry.term, append, commit, configured: configured.value };
}

export function mayStartEmpty(keyFile: string): boolean {
  return existsSync(permitOf(keyFile));
}

/**
 * Removes the permit, if it exists, and syncs that to the disk; the key may sign from then on. To be called once the store exists. The
 * data folder is synced first: otherwise a power cut could leave a node with neither store nor permit, which would be refused although
 * it lost nothing.
 */
export function endFirstStart(keyFile: string, data: string): Checked<void> {
  const permit = permitOf(keyFile);
  try {
    if (!existsSync(permit)) return { ok: true, value: undefined };
    for (const folder of [data, dirname(data)]) if (isReadable(folder)) syncFolder(folder);
    unlinkSync(permit);
    syncFolder(dirname(permit));
    return { ok: true, value: undefined };
  } catch (error) {
    return {
      ok: false,
      reason: `${because(error, permit)}; the node must delete this file before it signs: give this user permission to delete it`,
    };
  }
}

function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}
