/** Checks a store's file: all of it for an audit, and from the checkpoint on when a node starts. */
import { flawOfCertificate } from "../../wire/certificate-flaw.ts";
import { type InForce, isConfigurationCommand } from "../../wire/configuration.ts";
import type { Allocate, Segment } from "../../wire/entries.ts";
import { open } from "../../wire/envelope.ts";
import {
  type Certificate,
  type ClientId,
  type Digest,
  type Genesis,
  type LogIndex,
  sameBytes,
  type VerifySignature,
} from "../../wire/types.ts";
import { type Database, pragma } from "../sqlite.ts";
import { type Base, readBase } from "./base-row.ts";
import { checkLog, endBefore, endOfBase, type Flaw, type LogEnd, type Steps } from "./check-log.ts";
import { inForceAt, readConfigurations } from "./configuration-rows.ts";
import { readDisplaced } from "./displaced-rows.ts";
import { readEvidence } from "./evidence-rows.ts";
import { readCertificates } from "./kept-certificates.ts";
import type { SegmentRow } from "./segment-row.ts";
import { type Owner, readState, type State } from "./state-row.ts";

/** An entry with a correct hash. */
export type CheckedEntry = {
  readonly index: number;
  /** As its client signed it. */
  readonly command: Uint8Array;
  /** The chain hash after it. */
  readonly hash: Digest;
  /** The configuration that decides about it. */
  readonly inForce: InForce;
  /** The commit certificate stored for this entry; not checked. */
  readonly certificate: Certificate | undefined;
};

export type CheckOptions = {
  readonly db: Database;
  readonly genesis: Genesis;
  readonly owner: Owner;
  readonly verify: VerifySignature;
  readonly allocate: Allocate;
  /** Leaves out the rows and certificates before this entry, and SQLite's own check; check-history.ts makes up for that. */
  readonly from?: number;
  /** A further check of each entry, in log order. A returned reason ends the check. */
  readonly onEntry?: (entry: CheckedEntry) => string | undefined;
};

type CheckedStore = {
  readonly state: State;
  readonly base: Base;
  /** The entry after which the check began. */
  readonly start: LogIndex;
  readonly end: LogEnd;
  /** The newest commit certificate. */
  readonly commit: Certificate | undefined;
  /** The rows with entries above the commit index. */
  readonly tailRows: readonly { readonly row: SegmentRow; readonly leaves: Uint8Array }[];
  readonly displaced: readonly Segment[];
  /** All configurations, the genesis first. */
  readonly configurations: readonly InForce[];
};

/** Returns the file's content, or its first wrong index and why; the index is 0 if the fault is not in an entry. */
export function* checkStore(options: CheckOptions): Steps<CheckedStore | Flaw> {
  const { db, owner, verify } = options;
  const base = readBase(db, owner.cluster);
  if (base === undefined) return { index: 0, reason: "the row that says where the log begins is damaged" };
  const read = readConfigurations(db, options.genesis, owner.cluster, verify);
  if (!read.ok) return { index: 0, reason: read.reason };
  const configurations = read.value;
  const state = readState(db, owner);
  const from = Math.min(options.from ?? 0, state?.commitIndex ?? 0);
  const skipped = from > base.index ? endBefore(db, from) : undefined;
  const [start, isWhole] = [skipped ?? endOfBase(base), skipped === undefined];
  const kept = isWhole ? readCertificates(db) : readCertificates(db, start.last + 1);
  const commitIndex = Math.max(base.index, ...kept.keys());
  const tailRows: { row: SegmentRow; leaves: Uint8Array }[] = [];
  const inForce = ascending(configurations);
  const end = yield* checkLog(db, {
    start,
    isWhole,
    onEntry: (index, command, hash) => {
      const certificate = kept.get(index);
      if (typeof certificate === "string") return certificate;
      const { now, next } = inForce(index);
      const flaw = options.onEntry?.({ index, command, hash, inForce: now, certificate });
      if (flaw !== undefined) return flaw;
      const isChange = next?.origin.index === index;
      if (isChange && !sameBytes(next.origin.hash, hash)) return notCommitted;
      if (certificate !== undefined && !sameBytes(certificate.hash, hash)) return notCommitted;
      return index === commitIndex && !isChange ? flawOfNewest(now, owner, command) : undefined;
    },
    onRow: (row, leaves) => {
      if (row.last > commitIndex) tailRows.push({ row, leaves });
    },
  });
  if ("reason" in end) return end;
  if (commitIndex > end.last) {
    return { index: end.last + 1, reason: `the log ends before it, but is committed up to ${commitIndex}` };
  }
  const commit = kept.get(commitIndex);
  if (state === undefined) return { index: 0, reason: "the row with term, vote and lock is damaged" };
  const flaw =
    flawOfEnd(end, state) ??
    (commitIndex === state.commitIndex
      ? undefined
      : { index: state.commitIndex, reason: "its commit certificate is missing" }) ??
    (isWhole ? flawOfCount(kept.size, state) : undefined) ??
    flawOfProof(configurations, verify, "commit", typeof commit === "string" ? undefined : commit) ??
    flawOfProof(configurations, verify, "replication", state.lock);
  if (flaw !== undefined) return flaw;
  const displaced = readDisplaced(db, state.displaced, owner.cluster, options.allocate);
  if (!displaced.ok) return { index: 0, reason: `the displaced suffix is damaged: ${displaced.reason}` };
  const evidence = readEvidence(db, state.evidence);
  if (!evidence.ok) return { index: 0, reason: evidence.reason };
  const verdict = isWhole ? pragma(db, "quick_check(1)") : "ok";
  if (verdict !== "ok") return { index: 0, reason: `SQLite finds: ${verdict}` };
  return {
    state,
    base,
    start: start.last,
    end,
    commit: typeof commit === "string" ? undefined : commit,
    tailRows,
    displaced: displaced.value,
    configurations,
  };
}

export const notCommitted = "the log up to here is not the one that the validators committed";

/** For indexes that never go down: the configuration at an index, and the one after it. */
function ascending(configurations: readonly InForce[]): (index: number) => { now: InForce; next: InForce | undefined } {
  let [at, now] = [0, inForceAt(configurations, 0)];
  return (index) => {
    while ((configurations[at + 1]?.origin.index ?? index) < index) now = configurations[++at] ?? now;
    return { now, next: configurations[at + 1] };
  };
}

/** Proofs of earlier changes cannot be missing: without them, later proofs and certificates are not valid. */
function flawOfNewest({ configuration }: InForce, { cluster }: Owner, command: Uint8Array): string | undefined {
  const opened = open(command, cluster);
  if (!opened.ok || !isConfigurationCommand(configuration, opened.value.signer as ClientId)) return undefined;
  return "it changes the configuration, but its proof is missing";
}

function flawOfEnd(end: LogEnd, state: State): Flaw | undefined {
  if (end.last < state.lastIndex) {
    return { index: end.last + 1, reason: `the log ends before it, but was written up to ${state.lastIndex}` };
  }
  if (end.last > state.lastIndex) return { index: state.lastIndex + 1, reason: "it is above the end of the log" };
  if (!sameBytes(end.head, state.lastHash)) return { index: end.last, reason: "it is not the entry that was written" };
  return end.bytes === state.bytes ? undefined : { index: 0, reason: "the byte count of the log is wrong" };
}

export function flawOfCount(certificates: number, state: State): Flaw | undefined {
  if (certificates === state.certificates) return undefined;
  return { index: 0, reason: `${certificates} of ${state.certificates} commit certificates are there` };
}

function flawOfProof(
  configurations: readonly InForce[],
  verify: VerifySignature,
  kind: "commit" | "replication",
  certificate: Certificate | undefined,
): Flaw | undefined {
  if (certificate === undefined) return undefined;
  const { configuration, origin } = inForceAt(configurations, certificate.index);
  const flaw = flawOfCertificate(configuration.validators, origin.hash, { kind, certificate }, verify);
  return flaw === undefined
    ? undefined
    : { index: certificate.index, reason: `its ${kind} certificate is invalid: ${flaw}` };
}
