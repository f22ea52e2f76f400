/**
 * An audit on several cores: this thread reads and hashes the log, and the verifier pool checks the clients' signatures.
 *
 * Rule  the report is that of `auditFiles`: verdicts are read in log order, and an invalid signature comes before any later fault
 */
import { auditThreads } from "../../config/processors.ts";
import { type ClientSignature, invalidSignatureOf } from "../../ledger/audit/audit.ts";
import { auditFilesInSteps, type FilesOptions, type FilesReport } from "../../ledger/audit/audit-files.ts";
import { type EngineName, loadEngine } from "../../pools/engine.ts";
import { startPiscinaVerifier } from "../../pools/piscina-verifier.ts";
import { SignatureBatchBuilder } from "../../pools/signature-batch-builder.ts";
import type { Verifier } from "../../pools/verifier.ts";
import { verifyBatch } from "../../pools/verify-batch.ts";

/** `onCommitted` gets commands before their signatures are checked, so they count only if the report is good. */
export type ParallelAudit = Omit<FilesOptions, "checkLater"> & {
  readonly engine: EngineName;
  /** Default: `auditThreads`. */
  readonly threads?: number | undefined;
};

/** A batch of signatures, with the entry that each belongs to. */
type Batch = {
  readonly builder: SignatureBatchBuilder;
  readonly entries: { readonly file: string; readonly index: number; readonly client: number }[];
};

/** A batch is sent after the row that reaches either limit. */
const batchChecks = 1024;
const batchBytes: number = 1024 * 1024;
/** Batches that wait for each thread, so that none is idle while the log is read. */
const batchesPerThread = 2;

/** Rejects with one line if the engine cannot run on this machine. */
export async function auditInParallel({
  engine,
  threads = auditThreads(),
  ...options
}: ParallelAudit): Promise<FilesReport> {
  await using opened = new AsyncDisposableStack();
  let pool: Verifier | undefined;
  let batch = createBatch();
  const verdicts: Promise<FilesReport | undefined>[] = [];
  const steps = auditFilesInSteps({ ...options, checkLater: (signature) => addSignature(batch, signature) });
  // Closes the files if a verdict ends the audit.
  opened.defer(() => steps[Symbol.dispose]());
  for (;;) {
    const step = steps.next();
    const { builder, entries } = batch;
    if (!step.done && entries.length < batchChecks && builder.dataBytes < batchBytes) continue;
    batch = createBatch();
    // A short log is checked before threads could start.
    if (step.done && pool === undefined)
      return firstInvalid(entries, verifyBatch(await loadEngine(engine), builder.build().batch).valid) ?? step.value;
    pool ??= opened.adopt(await startPiscinaVerifier({ engine, threads, name: "audit/verify" }), ({ close }) =>
      close(),
    );
    const verdict = pool.verify(builder.build().batch).then(({ valid }) => firstInvalid(entries, valid));
    // An error is thrown when the verdict's turn comes.
    verdict.catch(() => undefined);
    verdicts.push(verdict);
    while (verdicts.length > (step.done ? 0 : batchesPerThread * threads)) {
      const bad = await verdicts.shift();
      if (bad !== undefined) return bad;
    }
    if (step.done) return step.value;
  }
}

function createBatch(): Batch {
  return { builder: new SignatureBatchBuilder("shared", batchChecks), entries: [] };
}

function addSignature({ builder, entries }: Batch, { file, index, command, reader, key }: ClientSignature): void {
  const start = builder.addSource(command);
  builder.addCheck(start + reader.signedStart, start + reader.signedEnd, start + reader.signatureStart, key);
  entries.push({ file, index, client: reader.client });
}

function firstInvalid(entries: Batch["entries"], valid: Uint8Array): FilesReport | undefined {
  const entry = entries[valid.indexOf(0)];
  return entry && { ok: false, index: entry.index, reason: invalidSignatureOf(entry.client), file: entry.file };
}
