/** Checks that a recovered cluster continues the one before: the same log up to its origin, and the state that follows from it. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { because } from "../../../config/files/because.ts";
import { historyUpTo } from "../../../ledger/backup/history-to-continue.ts";
import { openSurvivor, type Survivor } from "../../../ledger/backup/survivor.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import { type Digest, type Genesis, type LogIndex, sameBytes, type VerifySignature } from "../../../wire/types.ts";
import { continueState } from "./continue-state.ts";

type Options = {
  /** Of the recovered cluster. */
  readonly successor: Genesis;
  /** Of the cluster before, with ledgers of its stopped nodes or backups. */
  readonly genesis: Genesis;
  readonly ledgers: readonly string[];
  readonly verify: VerifySignature;
  readonly onProgress: (applied: number, total: number) => void;
  /** Called with the reason for each checkpoint that is refused. */
  readonly onWarning?: (text: string) => void;
};

/** Resolves with what is wrong, in one line; undefined if all is right. */
export async function flawOfOrigin(options: Options): Promise<string | undefined> {
  const { successor, genesis, ledgers, verify } = options;
  const { origin } = successor;
  if (origin === undefined) return "this cluster was not recovered from another one";
  if (!sameBytes(origin.cluster, clusterIdOf(sha256, genesis)))
    return "the cluster was recovered from a different cluster than this one";
  const survivors: Survivor[] = [];
  const scratch = mkdtempSync(join(tmpdir(), "juno-origin-"));
  try {
    for (const file of ledgers) {
      const survivor = openSurvivor(file, genesis, verify);
      if (!survivor.ok) return survivor.reason;
      survivors.push(survivor.value);
    }
    const end = { index: origin.index as LogIndex, hash: origin.hash as Digest };
    const history = historyUpTo(survivors, end);
    if (history === undefined)
      return `none of these ledgers has the entry at index ${origin.index} that the genesis names`;
    const state = continueState({ ...options, history, survivors, scratch });
    try {
      const root = await state.write(join(scratch, "checkpoint"), configurationOf(successor));
      return sameBytes(root, origin.root)
        ? undefined
        : `replaying the log up to index ${end.index} gives a different state`;
    } finally {
      state.close();
    }
  } catch (error) {
    return because(error);
  } finally {
    for (const { close } of survivors) close();
    rmSync(scratch, { recursive: true, force: true });
  }
}
