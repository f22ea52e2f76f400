/** `juno restore`: makes the folder of a new node, with the log and state of a backup. */

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { flawOfState } from "../../cluster/replica/check-state.ts";
import { because } from "../../config/files/because.ts";
import { readGenesisFile, renderGenesis } from "../../config/files/genesis-file.ts";
import {
  configurationIn,
  readKnownConfiguration,
  writeKnownConfiguration,
} from "../../config/files/known-configuration.ts";
import { type Backup, configurationOfBackup, readBackup, restoreBackup } from "../../ledger/backup/restore.ts";
import { loadEngine } from "../../pools/engine.ts";
import { type Checked, type NodeId, sameBytes, type VerifySignature } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { makeCard, type NodeCardFlags } from "../members/card.ts";

export async function restore(this: Context, flags: NodeCardFlags, file: string): Promise<void> {
  const backup = readBackup(file);
  const { verify } = await loadEngine("openssl");
  const flaw = backup.ok ? flawOfState(file, { genesis: backup.value.genesis, verify }) : undefined;
  if (flaw !== undefined) return fail(this, exitCodes.verification, `${flaw}; restore another backup`);
  const prepared = backup.ok ? placeMembers(flags.dir, backup.value, verify) : backup;
  if (!backup.ok || !prepared.ok) return fail(this, exitCodes.usage, prepared.ok ? "" : prepared.reason);
  await makeCard(this, flags, "node", ({ member, folder }) =>
    restoreBackup(backup.value, join(folder, "data"), member.id as NodeId),
  );
}

/** A new machine gets the genesis and the members from the backup; an existing folder must be of the same cluster. */
function placeMembers(dir: string, backup: Backup, verify: VerifySignature): Checked<void> {
  const { genesis, owner } = backup;
  const file = join(dir, "genesis.json");
  try {
    if (!existsSync(file)) {
      mkdirSync(dir, { recursive: true });
      writeFileSync(file, renderGenesis(genesis), { flag: "wx" });
    }
  } catch (error) {
    return { ok: false, reason: because(error, file) };
  }
  const founding = readGenesisFile(file);
  if (!founding.ok) return founding;
  if (!sameBytes(founding.value.clusterId, owner.cluster))
    return { ok: false, reason: `${file}: belongs to a different cluster than the backup; choose another --dir` };
  const inForce = configurationOfBackup(backup, verify);
  if (!inForce.ok) return inForce;
  const known = readKnownConfiguration(configurationIn(dir), owner.cluster);
  if ((known?.origin.index ?? 0) < inForce.value.origin.index)
    writeKnownConfiguration(configurationIn(dir), owner.cluster, inForce.value);
  return { ok: true, value: undefined };
}
