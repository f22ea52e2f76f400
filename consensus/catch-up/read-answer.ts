/** Decodes a node's answer to a client that follows the log, and hashes its commands. */

import type { Carried } from "../../wire/carried.ts";
import { type Hash, leafHash } from "../../wire/chain.ts";
import type { CommandReader } from "../../wire/command-reader.ts";
import { type Entries, emptyColumns } from "../../wire/entries.ts";
import { openInPlace } from "../../wire/envelope.ts";
import type { Checked, Digest, NodeId } from "../../wire/types.ts";
import type { LogAnswer } from "./learner.ts";

/**
 * The answer of `node`, without a check of its signature: certificates prove the entries, independent of the sender. `reader` is
 * one of this cluster. The entries keep the frame in memory.
 */
export function readAnswer(
  hash: Hash,
  frame: Uint8Array,
  node: NodeId,
  cluster: Digest,
  reader: CommandReader,
): Checked<{ readonly header: LogAnswer; readonly entries: Entries }> {
  const result = openInPlace(frame, cluster);
  if (!result.ok) return result;
  const { opened, carried } = result.value;
  const { body } = opened;
  if (body.$case !== "logResponse") return { ok: false, reason: `${body.$case} instead of entries` };
  if (body.value.node !== node) return { ok: false, reason: "an answer of another node" };
  const entries = entriesOf(hash, frame, carried, reader);
  if (entries === undefined) return { ok: false, reason: "an entry that is no command" };
  return { ok: true, value: { header: body.value, entries } };
}

/** Commands at these places of `frame` as entries; undefined if one does not belong to this cluster. */
export function entriesOf(
  hash: Hash,
  frame: Uint8Array,
  { count, starts, ends, terms }: Carried,
  reader: CommandReader,
): Entries | undefined {
  const columns = emptyColumns(count);
  for (let row = 0; row < count; row++) {
    const [start, end] = [starts[row] ?? 0, ends[row] ?? 0];
    if (!reader.read(frame, start, end)) return undefined;
    columns.payloadStarts[row] = reader.payloadStart;
    columns.payloadEnds[row] = reader.payloadEnd;
    columns.clients[row] = reader.client;
    columns.requests[row] = reader.request;
    columns.leaves.set(leafHash(hash, frame.subarray(start, end)), row * 32);
  }
  columns.starts.set(starts);
  columns.ends.set(ends);
  columns.terms.set(terms);
  return { count, data: frame, ...columns };
}
