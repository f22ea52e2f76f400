/** Rebuilds the state of contracts at a log index from ledger files: a node's store, its archives, or a backup. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MissingApplication } from "../../config/files/application-file.ts";
import { because } from "../../config/files/because.ts";
import { auditFiles, type FilesOptions } from "../../ledger/audit/audit-files.ts";
import { createScratchFile } from "../../ledger/scratch-file.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import type { Segment } from "../../wire/entries.ts";
import { originIndexOf } from "../../wire/genesis.ts";
import type { Checked, LogIndex } from "../../wire/types.ts";
import { compareLaterReports } from "./compare-later-reports.ts";
import { type KnownLog, openLedgerFile } from "./known-log.ts";
import { replayUpTo } from "./open-applier.ts";

type StateAt = {
  readonly stateMachine: StateMachine;
  readonly index: number;
  /** Why an application's last results were not compared with the validators' reports. */
  readonly doubt: string | undefined;
};

const refuse = (reason: string): Checked<never> => ({ ok: false, reason });

/**
 * Audits the whole ledger and applies its committed entries up to `at`, or all of them if `at` is undefined. A certified checkpoint
 * takes the place of missing entries. Refuses a damaged ledger, an index that is not committed, and results that differ from the
 * validators' reports.
 */
export function stateAt(options: FilesOptions, at: number | undefined): Checked<StateAt> & { readonly isUsage?: true } {
  const report = auditFiles(options);
  if (!report.ok) return refuse(report.reason);
  const index = (at ?? report.commitIndex) as LogIndex;
  const origin = originIndexOf(options.genesis);
  if (index > report.commitIndex)
    return refuse(`index ${at} is not committed in this ledger; the last one that is: ${report.commitIndex}`);
  if (index < origin) return refuse(`this cluster begins at index ${origin}; use a ledger of the cluster before it`);
  const refusals: string[] = [];
  try {
    const value = replay(options, index, (text) => refusals.push(text));
    if (value !== undefined) return { ok: true, value };
  } catch (error) {
    if (error instanceof MissingApplication) return { ...refuse(because(error)), isUsage: true };
    return refuse([because(error), ...refusals.slice(-1)].join("; "));
  }
  const missing = report.missing.findLast(({ first }) => first <= index);
  const advice =
    missing === undefined
      ? `no state from index ${origin} to ${index} is here: add a backup or a node's data folder that has one`
      : `entries ${missing.first} to ${missing.last} are missing: add the archives that have them`;
  return refuse([...refusals, `${advice}, as further --ledger FILE`].join("; "));
}

function replay(options: FilesOptions, upTo: LogIndex, warn: (text: string) => void): StateAt | undefined {
  using opened = new DisposableStack();
  const scratch = opened.use(mkdtempDisposableSync(join(tmpdir(), "juno-state-"))).path;
  const spill = opened.adopt(createScratchFile(join(scratch, "results")), ({ close }) => close());
  const ledgers = options.files.map((file) => opened.use(openLedgerFile(file, options)));
  const log = joinedLogs(ledgers.map((one) => one.log)).find(({ base, last }) => base <= upTo && upTo <= last);
  if (log === undefined) return undefined;
  const folders = log.base === 0 ? [] : ledgers.flatMap(({ stateFolder }) => stateFolder(scratch) ?? []);
  const replaying = { log, folders, upTo, spill, warn };
  const applier = replayUpTo({ ...replaying, onProgress: options.onProgress });
  if (applier === undefined) return undefined;
  // Unlike contracts, an application may depend on the machine, so its last results need a check too.
  const doubt = log.genesis.application && compareLaterReports(applier.state, log);
  const answering = applier.state.appliedIndex > upTo ? replayUpTo(replaying) : applier;
  return answering && { stateMachine: answering.machine, index: upTo, doubt };
}

/** Joins the logs that touch or overlap. */
function joinedLogs(logs: readonly KnownLog[]): readonly KnownLog[] {
  const runs: KnownLog[][] = [];
  let last = -1;
  for (const log of logs.toSorted((a, b) => a.base - b.base)) {
    if (log.last <= last) continue;
    if (log.base > last) runs.push([log]);
    else runs.at(-1)?.push({ ...log, base: last as LogIndex });
    last = log.last;
  }
  return runs.map((run) => ({
    ...run.reduce(({ base }, next) => ({ ...next, base })),
    read: (from, to) => run.flatMap((log) => partOf(log, from, to)),
  }));
}

function partOf({ base, last, read }: KnownLog, from: LogIndex, to: LogIndex): readonly Segment[] {
  if (from > last || to <= base) return [];
  return read(Math.max(from, base + 1) as LogIndex, Math.min(to, last) as LogIndex);
}
