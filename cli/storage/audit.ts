/** `juno audit`: checks a node's ledger file, trusting only the genesis. */

import { accessSync, constants, statSync } from "node:fs";
import { join } from "node:path";
import { flawOfOrigin } from "../../cluster/ops/recover/check-origin.ts";
import { findOldCluster } from "../../cluster/ops/recover/old-cluster.ts";
import { flawOfState } from "../../cluster/replica/check-state.ts";
import { loadForReplay, replacementLines } from "../../config/files/application-file.ts";
import { because } from "../../config/files/because.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import type { FilesOptions, FilesReport } from "../../ledger/audit/audit-files.ts";
import { auditText } from "../../ledger/audit/audit-text.ts";
import { type EngineName, loadEngine } from "../../pools/engine.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems, visible } from "../print-data.ts";
import { createProgress } from "../progress.ts";
import { auditInParallel } from "./parallel-audit.ts";

export type AuditFlags = TrustedGenesis & {
  readonly output: OutputForm;
  readonly application?: readonly string[];
  readonly origin?: readonly string[];
  readonly engine: EngineName;
  readonly threads?: number;
};

/** Time between two lines of progress where there is no terminal. */
const progressLineMs = 10_000;

export async function audit(this: Context, flags: AuditFlags, ...paths: string[]): Promise<void> {
  const ledger = await ledgerToAudit(this, flags, paths, flags.engine);
  if (ledger === undefined) return;
  const progress = createProgress(this.process.stderr, "entries", progressLineMs);
  const { engine, threads } = flags;
  const ofLog = await auditInParallel({ ...ledger, engine, threads, onProgress: progress.update });
  const report = ofLog.ok ? (badState(ledger) ?? ofLog) : ofLog;
  progress.finish();
  this.process.stdout.write(renderItems(flags.output, [plain(report)], () => auditText(report)));
  if (!report.ok) this.process.exitCode = exitCodes.verification;
  else if (flags.origin !== undefined) await auditOrigin(this, flags.origin, ledger, flags.application);
}

/** The report for the first ledger whose checkpoint is not a certified state. */
function badState(ledger: Pick<FilesOptions, "files" | "genesis" | "verify">): FilesReport | undefined {
  for (const file of ledger.files) {
    const reason = flawOfState(file, ledger);
    if (reason !== undefined) return { ok: false, index: 0, reason, file };
  }
  return undefined;
}

/** Checks that the cluster continues the one of these folders. */
async function auditOrigin(
  context: Context,
  paths: readonly string[],
  { genesis: successor, verify }: Pick<FilesOptions, "genesis" | "verify">,
  application: readonly string[] = [],
): Promise<void> {
  const { env, stderr } = context.process;
  const old = findOldCluster(paths, undefined, env);
  if (!old.ok) return fail(context, exitCodes.usage, old.reason);
  if (old.value.genesis.application !== undefined) {
    if (application.length === 0)
      return fail(
        context,
        exitCodes.usage,
        "--origin runs the previous cluster's application; if you trust its file, name it with --application",
      );
    const loaded = await loadForReplay(application, old.value.genesis);
    if (!loaded.ok) return fail(context, exitCodes.usage, loaded.reason);
  }
  const progress = createProgress(stderr, "entries");
  const onWarning = (text: string): void => void stderr.write(`warning: ${text}\n`);
  const flaw = await flawOfOrigin({ ...old.value, successor, verify, onProgress: progress.update, onWarning }).catch(
    (error: Error) => error,
  );
  progress.finish();
  if (flaw instanceof Error) return fail(context, exitCodes.usage, flaw.message);
  if (old.value.genesis.application !== undefined)
    for (const line of replacementLines()) stderr.write(`${visible(line)}\n`);
  if (flaw !== undefined) fail(context, exitCodes.verification, `bad origin: ${flaw}`);
  else stderr.write(`origin: the log and state of the previous cluster, up to index ${successor.origin?.index}\n`);
}

export type TrustedGenesis = { readonly genesis?: string; readonly dir: string };

/** What an audit of these ledger files needs; if one is missing, reports that and returns undefined. */
export async function ledgerToAudit(
  context: Context,
  flags: TrustedGenesis,
  paths: readonly string[],
  engine: EngineName = "simd",
): Promise<Pick<FilesOptions, "files" | "genesis" | "verify"> | undefined> {
  const founding = readGenesisFile(flags.genesis ?? join(flags.dir, "genesis.json"));
  if (!founding.ok) {
    fail(context, exitCodes.usage, `${founding.reason}; name the genesis to trust with --genesis FILE`);
    return undefined;
  }
  const files: string[] = [];
  for (const path of paths) {
    try {
      const file = ledgerFileAt(path);
      accessSync(file, constants.R_OK);
      files.push(file);
    } catch (error) {
      fail(context, exitCodes.usage, `${because(error, path)}; give a node's ledger.sqlite, or its data folder`);
      return undefined;
    }
  }
  const { verify } = await loadEngine(engine);
  return { files, genesis: founding.value.genesis, verify };
}

/** A data folder stands for the ledger in it. */
function ledgerFileAt(path: string): string {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true ? join(path, "ledger.sqlite") : path;
}

function plain(report: FilesReport): object {
  return report.ok ? { ...report, clients: Object.fromEntries(report.clients) } : report;
}
