/**
 * Audits a store: checks everything from the clients' signatures to the last commit certificate, trusting only the
 * genesis. It never writes to the file, and damaged content never makes it throw.
 */

import { resolve } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { sha256 } from "../../pools/sha256.ts";
import { flawOfCertificate } from "../../wire/certificate-flaw.ts";
import { type CommandReader, createCommandReader } from "../../wire/command-reader.ts";
import { mayBeLogged, signersOf } from "../../wire/configuration.ts";
import type { ChainPoint } from "../../wire/durable.ts";
import { open } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import {
  type ClientId,
  type Configuration,
  type Digest,
  type Genesis,
  type RequestId,
  sameBytes,
  type VerifySignature,
} from "../../wire/types.ts";
import { type Database, explain, integerOf } from "../sqlite.ts";
import { allSteps, type Steps } from "../store/check-log.ts";
import { checkStore } from "../store/check-store.ts";
import { allProofs, readConfigurations } from "../store/configuration-rows.ts";
import { ownerOf } from "../store/schema.ts";
import { openForAudit } from "./audit-source.ts";
import { type AuditedChange, auditedChanges, differentChange, type KeyRange, keyRanges } from "./audited-changes.ts";

export type AuditOptions = {
  readonly file: string;
  /** The last entry that an earlier file has shown to be committed: only newer ones are counted and reported. */
  readonly after?: ChainPoint;
  /** The changes in an earlier file: this one must not have others. */
  readonly knownChanges?: readonly AuditedChange[];
  readonly genesis: Genesis;
  readonly verify: VerifySignature;
  /** Gets the clients' signatures in log order, in place of `verify`. The report then holds only if the caller finds them all valid. */
  readonly checkLater?: (signature: ClientSignature) => void;
  /** Called for each committed command in log order, after a certificate that covers it was checked. */
  readonly onCommitted?: (command: CommittedCommand) => void;
  /** Called every `progressEntries` entries and at the end. */
  readonly onProgress?: (entries: number, total: number) => void;
};

/** `reader` has just read `command`, and has the offsets of its signed part and of its signature until the call returns. */
export type ClientSignature = {
  readonly file: string;
  readonly index: number;
  readonly command: Uint8Array;
  readonly reader: CommandReader;
  readonly key: Uint8Array;
};

export function invalidSignatureOf(client: number): string {
  return `client ${client}'s signature is not valid`;
}

export type CommittedCommand = {
  readonly index: number;
  readonly client: ClientId;
  readonly request: RequestId;
  readonly payload: Uint8Array;
};

export type AuditReport =
  | {
      readonly ok: true;
      /** The first entry in the file; 1 unless it was pruned. */
      readonly first: number;
      readonly entries: number;
      /** Entries that a commit certificate covers. The ones above are not committed yet. */
      readonly committed: number;
      /** Chain hash after the last entry, in hex. */
      readonly head: string;
      readonly commitIndex: number;
      /** Chain hash at the commit index, in hex. */
      readonly commitHash: string;
      /** Number of stored commit certificates, all of them checked. */
      readonly certificates: number;
      /** Number of entries by client id, ascending. */
      readonly clients: ReadonlyMap<number, number>;
      /** Changes of the configuration, ascending. */
      readonly changes: readonly AuditedChange[];
      /** All keys that the ledger's members ever had. */
      readonly keys: readonly KeyRange[];
    }
  /** The first wrong index, or 0 if the fault is not in an entry. */
  | { readonly ok: false; readonly index: number; readonly reason: string };

/** Entries between two calls of `onProgress`: some 50 ms of signature checks. */
export const progressEntries = 1000;

/** Checks a store's file, or a copy of it with or without its write-ahead log. The store's node may be running. */
export function audit(options: AuditOptions): AuditReport {
  return allSteps(auditInSteps(options));
}

export function* auditInSteps(options: AuditOptions): Steps<AuditReport> {
  const file = resolve(options.file);
  try {
    const source = openForAudit(file);
    if (!source.ok) return { ok: false, index: 0, reason: source.reason };
    try {
      return yield* auditDatabase(source.value.db, file, options);
    } finally {
      source.value.close();
    }
  } catch (error) {
    return { ok: false, index: 0, reason: explain(error, file) };
  }
}

function* auditDatabase(db: Database, file: string, options: AuditOptions): Steps<AuditReport> {
  const { genesis, verify, after, knownChanges = [], onCommitted, onProgress } = options;
  // One transaction sees one consistent state, even while a node is writing.
  db.exec("BEGIN");
  const cluster = clusterIdOf(sha256, genesis);
  const owner = ownerOf(db, cluster);
  if (!owner.ok) return { ok: false, index: 0, reason: `${file} ${owner.reason}` };

  const configurations = readConfigurations(db, genesis, cluster, verify);
  const different = configurations.ok ? differentChange(knownChanges, configurations.value) : undefined;
  if (different !== undefined) return { ok: false, ...different };

  const total = integerOf(db.prepare("SELECT max(last) AS last FROM log").get()?.last) ?? 0;
  const counts = new Map<number, number>();
  let certificates = 0;
  let uncertain: CommittedCommand[] = [];
  const reportCommitted = (through: number): void => {
    for (const one of uncertain) if (one.index <= through) onCommitted?.(one);
    uncertain = [];
  };
  const reader = createCommandReader(cluster);
  const checked = yield* checkStore({
    db,
    genesis,
    owner: owner.value,
    verify,
    allocate: (bytes) => new Uint8Array(bytes),
    onEntry: ({ index, command, hash, inForce, certificate }) => {
      if (after?.index === index && !sameBytes(after.hash, hash)) return otherHistory;
      if (!reader.read(command, 0, command.length)) return flawOfForm(command, cluster);
      const refusal = flawOfCommand(options, inForce.configuration, { index, command, reader });
      if (refusal !== undefined) return refusal;
      const { client } = reader;
      const isNew = index > (after?.index ?? 0);
      if (isNew) counts.set(client, (counts.get(client) ?? 0) + 1);
      if (isNew && onCommitted !== undefined) uncertain.push(committedCommand(index, command, reader));
      if (index % progressEntries === 0) onProgress?.(index, total);
      if (certificate === undefined) return undefined;
      certificates++;
      const { configuration, origin } = inForce;
      const proof = { kind: "commit", certificate } as const;
      const flaw = flawOfCertificate(configuration.validators, origin.hash, proof, verify);
      if (flaw !== undefined) return `its commit certificate is invalid: ${flaw}`;
      reportCommitted(index);
      return undefined;
    },
  });
  if ("reason" in checked) return { ok: false, ...checked };

  const { base } = checked;
  if (after?.index === base.index && !sameBytes(after.hash, base.hash)) {
    return { ok: false, index: base.index, reason: otherHistory };
  }
  const { last, head } = checked.end;
  if (last % progressEntries !== 0) onProgress?.(last, total);
  const commitIndex = checked.state.commitIndex;
  reportCommitted(commitIndex);
  const clients = new Map([...counts].sort(([a], [b]) => a - b));
  return {
    ok: true,
    first: base.index + 1,
    entries: last - base.index,
    committed: commitIndex - base.index,
    head: bytesToHex(head),
    commitIndex,
    commitHash: bytesToHex(checked.commit?.hash ?? base.hash),
    certificates,
    clients,
    changes: auditedChanges(cluster, checked.configurations, allProofs(db)),
    keys: keyRanges(checked.configurations),
  };
}

const otherHistory =
  "it differs from the entry in the previous file: one of the two is from another cluster, or validators lied";

/** Keys by client id, computed once for each configuration. */
const keysOf = new WeakMap<Configuration, ReadonlyMap<ClientId, Uint8Array>>();

function keyOf(configuration: Configuration, client: ClientId): Uint8Array | undefined {
  const keys = keysOf.get(configuration) ?? signersOf(configuration);
  keysOf.set(configuration, keys);
  return keys.get(client);
}

/** Why stored bytes are no command of this cluster. */
function flawOfForm(command: Uint8Array, cluster: Digest): string {
  const opened = open(command, cluster);
  return opened.ok ? `a message of another kind (${opened.value.body.$case})` : opened.reason;
}

/** Checks that a client of this configuration has signed the command, and was allowed to. */
function flawOfCommand(
  { file, verify, checkLater }: AuditOptions,
  configuration: Configuration,
  { index, command, reader }: Omit<ClientSignature, "file" | "key">,
): string | undefined {
  const client = reader.client as ClientId;
  const key = keyOf(configuration, client);
  if (key === undefined) return `client ${client} ${strangerIn(configuration)}`;
  if (checkLater !== undefined) checkLater({ file, index, command, reader, key });
  else if (
    !verify(command.subarray(reader.signatureStart), command.subarray(reader.signedStart, reader.signedEnd), key)
  )
    return invalidSignatureOf(client);
  if (mayBeLogged(configuration, client)) return undefined;
  return "a command from the time when the cluster was read-only";
}

function committedCommand(index: number, command: Uint8Array, reader: CommandReader): CommittedCommand {
  const payload = command.subarray(reader.payloadStart, reader.payloadEnd);
  return { index, client: reader.client as ClientId, request: reader.request as RequestId, payload };
}

function strangerIn({ index }: Configuration): string {
  return index === 0 ? "is not in the genesis" : `is not in the configuration of index ${index}`;
}
