/** Opens all sources of a recovery, and finds the entries that they prove together. A damaged file contributes its sound parts. */
import { basename, dirname } from "node:path";
import { inUseText } from "../../../ledger/audit/audit-source.ts";
import { type History, hashIn, readHistory } from "../../../ledger/backup/history-to-continue.ts";
import { openSurvivor, type Survivor } from "../../../ledger/backup/survivor.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import type { StateFolder, Trust } from "../../replica/known-log.ts";
import { copyIn, type LogCopy, openLogCopy } from "../../replica/log-copy.ts";

export type OldSources = {
  /** The ledgers whose last commit and lock can be read. */
  readonly survivors: readonly Survivor[];
  readonly copies: readonly LogCopy[];
  /** Those of stores that cannot be opened at all. */
  readonly folders: readonly StateFolder[];
  readonly isDamaged: boolean;
  /** The stores next to the genesis whose logs are left out. */
  readonly leftOut: readonly Survivor[];
};

type Options = Trust & {
  readonly ledgers: readonly string[];
  /** Archives, and the stores of nodes that were not named. One that is damaged or of another cluster only causes a warning. */
  readonly archives: readonly string[];
  /** The files next to the genesis. Their nodes must have stopped, even if their logs are left out. */
  readonly nearby?: { readonly archives: readonly string[] };
  readonly onWarning?: (text: string) => void;
};

/** Throws an error of one line if a ledger is missing, in use, or another cluster's. `opened` closes them. */
export function openOldSources(options: Options, opened: DisposableStack): OldSources {
  const { genesis, verify, ledgers, archives, nearby, onWarning = () => undefined } = options;
  const [survivors, copies, folders]: [Survivor[], LogCopy[], StateFolder[]] = [[], [], []];
  const openCopy = (file: string): LogCopy | undefined => {
    const copy = openLogCopy(file, options);
    return copy.ok ? opened.use(copy.value) : undefined;
  };
  const leftOut: Survivor[] = [];
  let isDamaged = false;
  for (const file of ledgers) {
    const whole = openSurvivor(file, genesis, verify);
    if (!whole.ok && !whole.isDamaged) throw new Error(whole.reason);
    const survivor = whole.ok ? whole : openSurvivor(file, genesis, verify, "end");
    if (survivor.ok) survivors.push(opened.adopt(survivor.value, ({ close }) => close()));
    const copy = survivor.ok ? copyIn(survivor.value.db, survivor.value.file, options) : openCopy(file);
    const isStore = isStoreFile(file);
    const { validators } = copy?.changes.at(-1)?.configuration ?? configurationOf(genesis);
    const isTrusted = !whole.ok && isStore && validators.length === 1 && validators[0]?.id === copy?.node;
    if (copy !== undefined) copies.push({ ...copy, isTrusted });
    else if (isStore) folders.push({ path: dirname(file) });
    if (whole.ok) continue;
    isDamaged = true;
    onWarning(`${whole.reason.split(";")[0]}; ${copy === undefined ? "it is not used" : "its sound parts are used"}`);
  }
  const wanted = new Set(archives);
  for (const file of wanted.union(new Set(nearby?.archives)).difference(new Set(ledgers))) {
    // A store's lock can cover answered commands whose commit certificate no disk has.
    const store = isStoreFile(file) ? openSurvivor(file, genesis, verify, "end") : undefined;
    // A node that still runs could answer commands that the successor lacks.
    if (store?.ok === false && store.reason.endsWith(inUseText)) throw new Error(store.reason);
    if (store?.ok) opened.defer(store.value.close);
    if (store?.ok) (wanted.has(file) ? survivors : leftOut).push(store.value);
    if (!wanted.has(file)) continue;
    const copy = store?.ok ? copyIn(store.value.db, store.value.file, options) : openCopy(file);
    if (copy === undefined) onWarning(`${file} is damaged or another cluster's; it is not used`);
    else copies.push(copy);
  }
  return { survivors, copies, folders, isDamaged, leftOut };
}

function isStoreFile(file: string): boolean {
  return basename(file) === "ledger.sqlite";
}

/** The copies, with the displaced entries of the history's source in place of its last ones. */
export function copiesOn(history: History | undefined, copies: readonly LogCopy[]): readonly LogCopy[] {
  if (history === undefined || history.inLog === history.end.index) return copies;
  const own: Partial<LogCopy> = {
    last: history.end.index,
    read: (from, to) => readHistory(history, from, to),
    hashAt: (index) => hashIn(history, index),
  };
  return copies.map((copy) => (copy.file === history.source.file ? { ...copy, ...own } : copy));
}
