/** Checks the state that belongs to a ledger file, for `juno backup`, `restore` and `audit`. */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { explain } from "../../ledger/sqlite.ts";
import { openLedgerFile, type Trust } from "./known-log.ts";
import { inWordsOf } from "./open-applier.ts";
import { openState } from "./open-state.ts";

/** The flaw of the checkpoint in a backup or next to a store, in one line; undefined if there is none. */
export function flawOfState(file: string, trust: Trust): string | undefined {
  try {
    using scratch = mkdtempDisposableSync(join(tmpdir(), "juno-state-"));
    using ledger = openLedgerFile(file, trust);
    const folder = ledger.stateFolder(scratch.path);
    if (folder === undefined) return undefined;
    const { log } = ledger;
    const opened = openState(join(folder.path, "checkpoint"), log, ({ point }) => point.index);
    if (!opened.ok) return inWordsOf(folder, opened.reason);
    // A store may have been copied without its checkpoint, but a backup has to be complete.
    const index = opened.value ?? 0;
    if (folder.backup === undefined || (index >= log.base && index <= log.last)) return undefined;
    return `${folder.backup} has entries ${log.base + 1} to ${log.last}, but no state from which they continue`;
  } catch (error) {
    return explain(error, file);
  }
}
