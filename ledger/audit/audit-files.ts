/**
 * Audits several files as one ledger, such as a node's store and its archives. They may come in any order and overlap; entries that
 * none of them has are reported.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { sha256 } from "../../pools/sha256.ts";
import type { ChainPoint } from "../../wire/durable.ts";
import { clusterIdOf, originIndexOf } from "../../wire/genesis.ts";
import type { Digest, LogIndex } from "../../wire/types.ts";
import type { Range } from "../backup/copy-log.ts";
import { integerOf } from "../sqlite.ts";
import { readBase } from "../store/base-row.ts";
import { allSteps, type Steps } from "../store/check-log.ts";
import { type AuditOptions, type AuditReport, auditInSteps } from "./audit.ts";
import { openForAudit } from "./audit-source.ts";

type Sound = Extract<AuditReport, { ok: true }>;

export type FilesReport =
  | (Sound & { readonly missing: readonly Range[] })
  /** `file` is the one with the fault. */
  | (Exclude<AuditReport, Sound> & { readonly file: string });

/** `files` has at least one. */
export type FilesOptions = Omit<AuditOptions, "file" | "after" | "knownChanges"> & {
  readonly files: readonly string[];
};

/** Audits the files in the order of their entries. Numbers in the report are for all of them together. */
export function auditFiles(options: FilesOptions): FilesReport {
  return allSteps(auditFilesInSteps(options));
}

export function* auditFilesInSteps({ files, ...options }: FilesOptions): Steps<FilesReport> {
  const cluster = clusterIdOf(sha256, options.genesis);
  const [first, ...others] = inOrder(files, cluster);
  if (first === undefined) throw new Error("assert: a file to audit");
  let before = yield* auditNext(options, first, { index: originIndexOf(options.genesis), hash: cluster });
  for (const file of others) {
    if (!before.ok) return before;
    const known = { index: before.commitIndex as LogIndex, hash: hexToBytes(before.commitHash) as Digest };
    const next: FilesReport = yield* auditNext({ ...options, knownChanges: before.changes }, file, known);
    before = next.ok ? joined(before, next) : next;
  }
  return before;
}

function* auditNext(
  options: Omit<AuditOptions, "file" | "after">,
  file: string,
  after: ChainPoint,
): Steps<FilesReport> {
  const report = yield* auditInSteps({ ...options, file, after });
  if (!report.ok) return { ...report, file };
  const isMissing = report.first > after.index + 1;
  const missing = { first: (after.index + 1) as LogIndex, last: (report.first - 1) as LogIndex };
  return { ...report, missing: isMissing ? [missing] : [] };
}

type Joined = Extract<FilesReport, { ok: true }>;

function joined(before: Joined, next: Joined): Joined {
  const newest = next.commitIndex >= before.commitIndex ? next : before;
  const added = next.commitIndex - Math.max(before.commitIndex, next.first - 1);
  const committed = before.committed + Math.max(0, added);
  const clients = new Map(before.clients);
  for (const [client, count] of next.clients) clients.set(client, (clients.get(client) ?? 0) + count);
  return {
    ...newest,
    first: before.first,
    committed,
    entries: committed + newest.entries - newest.committed,
    certificates: before.certificates + next.certificates,
    clients: new Map([...clients].sort(([a], [b]) => a - b)),
    missing: [...before.missing, ...next.missing],
  };
}

/** The files by their first entries; of those that begin at the same one, the shortest first. */
function inOrder(files: readonly string[], cluster: Digest): readonly string[] {
  if (files.length === 1) return files;
  const ranges = new Map(files.map((file) => [file, rangeOf(file, cluster)]));
  return [...ranges].sort(([, a], [, b]) => a.first - b.first || a.last - b.last).map(([file]) => file);
}

/** Only for the order, so a file that cannot be read, or changes meanwhile, may come anywhere. */
function rangeOf(file: string, cluster: Digest): { readonly first: number; readonly last: number } {
  try {
    // With its write-ahead log, which may hold the latest pruning.
    const source = openForAudit(file);
    if (!source.ok) return { first: 0, last: 0 };
    const { db, close } = source.value;
    try {
      const last = integerOf(db.prepare("SELECT last_index FROM state").get()?.last_index);
      return { first: readBase(db, cluster)?.index ?? 0, last: last ?? 0 };
    } finally {
      close();
    }
  } catch {
    return { first: 0, last: 0 };
  }
}
