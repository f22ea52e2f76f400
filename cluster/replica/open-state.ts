/**
 * The only way to read a stored state. A checkpoint's own checksum proves nothing, since anyone who edits the file can compute it
 * again: the state opens only if validators have signed its hash, or the genesis names it.
 *
 * Rule  docs/internals/catching-up.md, Opening a state
 */

import { dirname } from "node:path";
import { placeOf, reportFormat, snapshotFormat } from "../../actors/applier/snapshot.ts";
import { type Content, readCheckpoint, type Source } from "../../ledger/snapshots/checkpoint-file.ts";
import { readSnapshotPart } from "../../ledger/snapshots/snapshot-files.ts";
import { readProofs } from "../../ledger/snapshots/snapshot-proofs.ts";
import { inForceAt } from "../../ledger/store/configuration-rows.ts";
import { checksFor } from "../../pools/change-checks.ts";
import { sha256 } from "../../pools/sha256.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import type { InForce } from "../../wire/configuration.ts";
import { followProof } from "../../wire/configuration-proof.ts";
import type { ChainPoint } from "../../wire/durable.ts";
import { commandAt, payloadAt } from "../../wire/entries.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { countSigners, encodeManifest, encodeSnapshotHead, readSnapshotHead, rootOf } from "../../wire/snapshot.ts";
import { type Checked, type ConfigurationProof, type LogIndex, sameBytes, textOfBytes } from "../../wire/types.ts";
import { type KnownLog, segmentsOf } from "./known-log.ts";
import { reportPayload } from "./report-codec.ts";

export type CertifiedState = {
  /** The last entry that the state contains. */
  readonly point: ChainPoint;
  /** All configurations up to that entry, the genesis first. */
  readonly configurations: readonly InForce[];
  /** For a state from a snapshot transfer: the changes up to it that the log lacks. Only such a state may be ahead of the log. */
  readonly proofs: readonly ConfigurationProof[] | undefined;
  /** The head with which other nodes can get it, if the genesis proves it. */
  readonly originHead: Uint8Array | undefined;
};

/** Logs of version 0.1 have reports of the SHA-256 of all bytes, under this number. */
const plainFormat = 1;
/** A state begins with its index and chain hash. */
const placeBytes = 40;

/**
 * Calls `use` with the state in `file` if it is certified; `bytes` can be read only during that call. The value is undefined if there
 * is no such file. A reason begins with the file's path.
 */
export function openState<T>(
  file: string,
  log: KnownLog,
  use: (state: CertifiedState, bytes: Source) => T,
): Checked<T | undefined> {
  const read = readCheckpoint(file, snapshotFormat, (bytes, content): Checked<T> => {
    const state = bytes.length < placeBytes ? "is cut short" : certify(dirname(file), log, bytes, content);
    return typeof state === "string"
      ? { ok: false, reason: `${file} ${state}` }
      : { ok: true, value: use(state, bytes) };
  });
  return read.ok ? (read.value ?? { ok: true, value: undefined }) : read;
}

/** Returns the flaw if nothing proves the state. */
function certify(folder: string, log: KnownLog, bytes: Source, content: Content): CertifiedState | string {
  const { index, logHash } = placeOf(bytes.read(0, placeBytes));
  if (!Number.isSafeInteger(index)) return "is damaged";
  const manifest = encodeManifest({ index, logHash, format: snapshotFormat, ...content });
  const root = rootOf(sha256, manifest);
  const { configurations, proofs } = withTransferred(folder, log, index);
  const known = { configurations: configurations.filter(({ origin }) => origin.index <= index), proofs };
  const { origin } = log.genesis;
  if (origin !== undefined && index <= origin.index) {
    if (!sameBytes(root, origin.root)) return "is not the state that the genesis names";
    // The hash chain of a recovered cluster starts again, at its id.
    const point = { index, hash: clusterIdOf(sha256, log.genesis) };
    return { ...known, point, originHead: encodeSnapshotHead({ manifest, certificate: [] }) };
  }
  const payload = reportPayload(index, root, reportFormat);
  const agreed = reportInLog(log, index);
  if (agreed !== undefined) {
    const isSame = sameBytes(agreed, payload) || sameBytes(agreed, reportPayload(index, content.hash, plainFormat));
    if (!isSame) return `is not the state that validators certified at index ${index}`;
  } else {
    // After a snapshot transfer or a crash, the log may end before the reports.
    const head = readSnapshotHead(readSnapshotPart(folder, index, 0).content);
    const reports = head.ok ? head.value.certificate : [];
    const since = configurations.slice(known.configurations.length - 1);
    if (!since.some((inForce) => hasHonestSigner(log, inForce, payload, reports)))
      return `has a state at index ${index} that no validators' signatures certify`;
  }
  return { ...known, point: { index, hash: logHash }, originHead: undefined };
}

function hasHonestSigner(
  { genesis, verify }: KnownLog,
  { configuration: { validators } }: InForce,
  payload: Uint8Array,
  reports: readonly Uint8Array[],
): boolean {
  const faulty = faultyMax(validators.length);
  if (reports.length <= faulty) return false;
  return countSigners(reports, { cluster: clusterIdOf(sha256, genesis), validators, payload, verify }) > faulty;
}

/** The payload in which f+1 validators report their state at `index`; undefined if the log has no such reports. */
function reportInLog(log: KnownLog, index: LogIndex): Uint8Array | undefined {
  const byPayload = new Map<string, Uint8Array[]>();
  const heard = new Set<number>();
  for (const { first, entries } of segmentsOf(log, Math.max(index, log.base), log.last)) {
    for (let row = 0; row < entries.count; row++) {
      const client = entries.clients[row] ?? 0;
      if (client < validatorClientsFrom || heard.has(client)) continue;
      const payload = payloadAt(entries, row);
      const said = decodeContractCommand(payload);
      if (said?.kind !== "state" || said.index !== index) continue;
      heard.add(client);
      const reports = [...(byPayload.get(textOfBytes(payload)) ?? []), commandAt(entries, row).slice()];
      byPayload.set(textOfBytes(payload), reports);
      if (hasHonestSigner(log, inForceAt(log.configurations, first + row), payload, reports)) return payload;
    }
  }
  return undefined;
}

/** The log's configurations, and later ones whose proofs came with the state. */
function withTransferred(
  folder: string,
  log: KnownLog,
  index: LogIndex,
): Pick<CertifiedState, "configurations" | "proofs"> {
  const without = { configurations: log.configurations, proofs: undefined };
  const transferred = readProofs(folder, index);
  let newest = inForceAt(log.configurations, Number.POSITIVE_INFINITY);
  if (transferred === undefined || transferred.fromIndex > newest.origin.index) return without;
  const checks = checksFor(clusterIdOf(sha256, log.genesis));
  const configurations = [...log.configurations];
  const proofs: ConfigurationProof[] = [];
  for (const proof of transferred.proofs) {
    if ((proof.commit?.index ?? 0) <= newest.origin.index) continue;
    const next = followProof(sha256, checks, newest, proof);
    if (!next.ok) return without;
    newest = next.value;
    configurations.push(newest);
    if (newest.origin.index <= index) proofs.push(proof);
  }
  return { configurations, proofs };
}
