/** Makes the proof that an entry is committed, for `checkProof` in sdk/. Source: docs/reference/wire-format.md, Hash chain. */
import { entryProof } from "../../client/receipts/entry-proof.ts";
import type { Stages } from "../../hopper/core/stages.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Proof } from "../../sdk/check-proof.ts";
import { chainer, leafHash } from "../../wire/chain.ts";
import type { LogIndex, Term } from "../../wire/types.ts";
import { runInSlices } from "../in-slices.ts";
import { type Chunk, lastIndexOf } from "./chunk.ts";
import { type Freshness, waitForReplica } from "./fresh-reads.ts";
import { type History, volumesWith } from "./history/history.ts";
import { Missing } from "./history/joined-results.ts";
import type { Results } from "./results.ts";

/** Undefined if no certificate covers the entry within `ms` times the `timeoutScale`. */
export async function waitForProof(
  replica: Freshness,
  index: LogIndex,
  ms: number,
  signal?: AbortSignal,
): Promise<Proof | undefined> {
  const { history } = replica.results;
  const results = history?.live ?? replica.results;
  if (history !== undefined && index < results.first) return earlierProof(history, index);
  for (const until = performance.now() + ms * replica.timeoutScale; ;) {
    const { last } = results;
    const proof = await runInSlices(proofOf(results, index));
    const leftMs = (until - performance.now()) / replica.timeoutScale;
    if (proof !== undefined || leftMs <= 0 || signal?.aborted) return proof;
    if (!(await waitForReplica(replica, () => results.last !== last, leftMs, signal))) return undefined;
  }
}

/** Throws `Missing` if no volume has the entry with a certificate. */
export async function earlierProof(history: History, index: LogIndex): Promise<Proof> {
  for (const { results } of volumesWith(history, index)) {
    const proof = await runInSlices(proofOf(results, index)).catch(() => undefined);
    if (proof !== undefined) return proof;
  }
  throw new Missing(history, index);
}

/** A step for each chunk: after catching up, many megabytes may lie before the next certificate. */
export function* proofOf(results: Results, index: LogIndex): Stages<Proof | undefined> {
  const chunks = yield* chunksToCertificate(results, index);
  const [first] = chunks;
  const certificate = chunks.at(-1)?.certificate;
  if (first === undefined || certificate === undefined) return undefined;
  const row = index - first.first;
  const leaves: Uint8Array[] = [];
  for (const { commands } of chunks) {
    for (const command of commands) leaves.push(leafHash(sha256, command));
    yield;
  }
  const terms = chunks.flatMap((chunk) => chunk.terms);
  const chain = chainer(sha256);
  let prevHash = first.prevHash;
  for (let i = 0; i < row; i++) {
    const leaf = leaves[i] ?? new Uint8Array(0);
    prevHash = chain(prevHash, (first.first + i) as LogIndex, (terms[i] ?? 0) as Term, leaf);
  }
  const inForce = results.configurationAfter((certificate.index - 1) as LogIndex);
  const command = first.commands[row] ?? new Uint8Array();
  const proof = entryProof(
    { index, command, prevHash, terms: terms.slice(row), leaves: leaves.slice(row) },
    certificate,
  );
  return inForce === undefined ? proof : { ...proof, configuration: inForce.origin.index };
}

/** The chunks from the entry's own to the next one that ends in a certificate. */
function* chunksToCertificate(results: Results, index: LogIndex): Stages<Chunk[]> {
  const chunks: Chunk[] = [];
  for (let chunk = results.chunkAt(index); chunk !== undefined;) {
    chunks.push(chunk);
    if (chunk.certificate !== undefined) return chunks;
    yield;
    const next = (lastIndexOf(chunk) + 1) as LogIndex;
    chunk = results.chunkAt(next);
    // Small chunks were joined during the pause.
    if (chunk !== undefined && chunk.first !== next) return yield* chunksToCertificate(results, index);
  }
  return [];
}
