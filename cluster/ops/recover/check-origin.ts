/** Checks that a recovered cluster continues the one before: the same log up to its origin, and the state that follows from it. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MissingApplication } from "../../../config/files/application-file.ts";
import { because } from "../../../config/files/because.ts";
import { historyUpTo } from "../../../ledger/backup/history-to-continue.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import { type Digest, type Genesis, type LogIndex, sameBytes, type VerifySignature } from "../../../wire/types.ts";
import { soundLogs } from "../../replica/sound-logs.ts";
import { continueState, noStateText } from "./continue-state.ts";
import { copiesOn, openOldSources } from "./old-sources.ts";

type Options = {
  /** Of the recovered cluster. */
  readonly successor: Genesis;
  /** Of the cluster before, with ledgers of its stopped nodes or backups. */
  readonly genesis: Genesis;
  readonly ledgers: readonly string[];
  readonly archives: readonly string[];
  readonly verify: VerifySignature;
  readonly onProgress: (applied: number, total: number) => void;
  /** Called with the reason for each checkpoint that is refused. */
  readonly onWarning?: (text: string) => void;
};

/** Resolves with what is wrong, in one line; undefined if all is right. Rejects with `MissingApplication`. */
export async function flawOfOrigin(options: Options): Promise<string | undefined> {
  const { successor, genesis, verify } = options;
  const { origin } = successor;
  if (origin === undefined) return "this cluster was not recovered from another one";
  if (!sameBytes(origin.cluster, clusterIdOf(sha256, genesis)))
    return "the cluster was recovered from a different cluster than this one";
  try {
    using opened = new DisposableStack();
    const scratch = opened.use(mkdtempDisposableSync(join(tmpdir(), "juno-origin-"))).path;
    const sources = openOldSources(options, opened);
    const known = { index: origin.index as LogIndex, hash: origin.hash as Digest, isEnd: true };
    const history = historyUpTo(sources.survivors, known);
    const copies = copiesOn(history, sources.copies);
    const { logs, folders } = soundLogs({ ...sources, genesis, verify, copies, scratch, known });
    const [log] = logs;
    using state = log && continueState({ ...options, log, folders, scratch });
    if (state === undefined && history !== undefined) return noStateText(history.source.file, log?.base ?? 0);
    if (state === undefined)
      return `none of these ledgers has the entry at index ${origin.index} that the genesis names; add the old cluster's other nodes with --origin`;
    const root = await state.write(join(scratch, "checkpoint"), configurationOf(successor));
    return sameBytes(root, origin.root)
      ? undefined
      : `replaying the log up to index ${known.index} gives a different state`;
  } catch (error) {
    if (error instanceof MissingApplication) throw error;
    return because(error);
  }
}
