/** Decodes the rows of `results.sqlite`. Each function throws `Damaged` if it meets damage, unless it says otherwise. */
import { unlessDamaged } from "../../cluster/replica/log-copy.ts";
import type { Span } from "../../cluster/replica/spans.ts";
import { bytesOf, type Columns, type Database, integerOf } from "../../ledger/sqlite.ts";
import { certificateOf } from "../../ledger/store/state-row.ts";
import type { CommandReader } from "../../wire/command-reader.ts";
import { decodeConfiguration, type InForce } from "../../wire/configuration.ts";
import type { ChainPoint } from "../../wire/durable.ts";
import type { Segment } from "../../wire/entries.ts";
import type { Digest, LogIndex, Term } from "../../wire/types.ts";
import { type Chunk, unpackBody } from "./chunk.ts";
import { segmentOf } from "./chunk-segment.ts";
import { checked, Damaged, isIntact } from "./results-file.ts";

export function inForceOf(row: Columns | undefined): InForce | undefined {
  const [index, term] = [integerOf(row?.origin), integerOf(row?.term)];
  const [hash, body] = [bytesOf(row?.hash), bytesOf(row?.body)];
  if (index === undefined || term === undefined || hash === undefined || body === undefined) return undefined;
  const origin = { term: term as Term, index: index as LogIndex, hash: hash as Digest };
  return { configuration: decodeConfiguration(body), origin };
}

export function beginningOf(db: Database): ChainPoint | undefined {
  const row = checked("beginning", db.prepare("SELECT * FROM beginning").get());
  const [index, hash] = [integerOf(row?.origin), bytesOf(row?.hash)];
  return index === undefined || hash === undefined ? undefined : { index: index as LogIndex, hash: hash as Digest };
}

export function chunkOf(row: Columns): Chunk {
  const [first, last] = [integerOf(row.first), integerOf(row.last)];
  const [prevHash, hash, body] = [bytesOf(row.prev_hash), bytesOf(row.hash), bytesOf(row.body)];
  const damaged = (): Damaged => new Damaged(`at entry ${row.first}`);
  if (first === undefined || last === undefined || prevHash === undefined || hash === undefined || body === undefined)
    throw damaged();
  if (!isIntact("chunk", row)) throw damaged();
  const head = { first: first as LogIndex, prevHash: prevHash as Digest, hash: hash as Digest };
  try {
    return { ...head, certificate: certificateOf(row.certificate), ...unpackBody(body, last - first + 1) };
  } catch {
    // It was damaged before the migration gave it a checksum.
    throw damaged();
  }
}

export function checkedSegment(chunk: Chunk, reader: CommandReader): Segment {
  const segment = segmentOf(chunk, reader);
  if (segment === undefined) throw new Damaged(`at entry ${chunk.first}`);
  return segment;
}

/** From the first intact chunk to the last one. Never throws. */
export function soundEndsOf(db: Database): Span {
  let [first, last] = [0, 0];
  // A damaged page ends a scan. Then the scan from the other end goes on as far as it can.
  const scan = (order: string, isWhole: boolean): boolean | undefined =>
    unlessDamaged(() => {
      const select = db.prepare(`SELECT * FROM chunk ORDER BY first ${order}`);
      for (const row of select.iterate()) {
        if (!isIntact("chunk", row)) continue;
        [first, last] = [Math.min(first || Number(row.first), Number(row.first)), Math.max(last, Number(row.last))];
        if (!isWhole) break;
      }
      return true;
    });
  if (!scan("DESC", !scan("ASC", false))) scan("ASC", true);
  return { first, last };
}
