/** The ledger of a stopped node whose cluster has lost its quorum, read without changing it. */
import { resolve } from "node:path";
import { sha256 } from "../../pools/sha256.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { Durable } from "../../wire/durable.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Genesis, NodeId, VerifySignature } from "../../wire/types.ts";
import { openForAudit } from "../audit/audit-source.ts";
import { type Database, explain, resultCodeOf } from "../sqlite.ts";
import { readConfigurations } from "../store/configuration-rows.ts";
import { loadDurable } from "../store/load-durable.ts";
import { type LogRows, logRows } from "../store/log-rows.ts";
import { kindOf, ownerOf } from "../store/schema.ts";

export type Survivor = {
  readonly file: string;
  readonly db: Database;
  readonly node: NodeId;
  /** False for a backup, which does not know what its node has signed. */
  readonly isStore: boolean;
  readonly durable: Durable;
  /** All configurations, the genesis first. */
  readonly configurations: readonly InForce[];
  readonly log: Pick<LogRows, "read" | "hashAt" | "base">;
  readonly close: () => void;
};

type Refused = { readonly ok: false; readonly reason: string; readonly isDamaged: boolean };

/** Opens the ledger of a stopped node, or a backup, and checks its newest certificates, and all its hashes or those at its end. */
export function openSurvivor(
  path: string,
  genesis: Genesis,
  verify: VerifySignature,
  part: "all" | "end" = "all",
): { readonly ok: true; readonly value: Survivor } | Refused {
  const file = resolve(path);
  const allocate = (bytes: number): Uint8Array => new Uint8Array(bytes);
  let close: (() => void) | undefined;
  const refuse = (reason: string, isDamaged = true): Refused => {
    close?.();
    return { ok: false, reason, isDamaged };
  };
  try {
    const source = openForAudit(file, "stopped");
    if (!source.ok) return refuse(source.reason, /write-ahead/.test(source.reason));
    const { db } = source.value;
    close = source.value.close;
    const cluster = clusterIdOf(sha256, genesis);
    const owner = ownerOf(db, cluster);
    if (!owner.ok) return refuse(`${file} ${owner.reason}`, owner.reason.startsWith("is damaged"));
    const durable = loadDurable({
      db,
      genesis,
      owner: owner.value,
      verify,
      allocate,
      from: part === "all" ? 0 : Number.MAX_SAFE_INTEGER,
    });
    if (!durable.ok) return refuse(`${file}: ${durable.reason}`);
    const configurations = readConfigurations(db, genesis, cluster, verify);
    if (!configurations.ok) return refuse(`${file}: ${configurations.reason}`);
    const value: Survivor = {
      file,
      db,
      node: owner.value.node,
      isStore: kindOf(db) === undefined,
      durable: durable.value.durable,
      configurations: configurations.value,
      log: logRows(db, file, cluster, allocate),
      close,
    };
    return { ok: true, value };
  } catch (error) {
    return refuse(explain(error, file), isDamage(error));
  }
}

/** SQLite's ERROR (of a changed schema), CORRUPT and NOTADB. Other failures, such as a missing permission, can be fixed. */
export function isDamage(error: unknown): boolean {
  return [1, 11, 26].includes(resultCodeOf(error) ?? 0);
}
