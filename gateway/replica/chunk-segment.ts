/** Turns a stored chunk back into log entries, for a replica that starts again. */
import { entriesOf } from "../../consensus/catch-up/read-answer.ts";
import { sha256 } from "../../pools/sha256.ts";
import { chained } from "../../wire/chain.ts";
import type { CommandReader } from "../../wire/command-reader.ts";
import { digestAt, type Segment } from "../../wire/entries.ts";
import { sameBytes } from "../../wire/types.ts";
import type { Chunk } from "./chunk.ts";

/** Undefined if its bytes do not lead to its hash. */
export function segmentOf(chunk: Chunk, reader: CommandReader): Segment | undefined {
  const { commands, terms, first, prevHash, hash } = chunk;
  const starts = new Uint32Array(commands.length);
  const ends = new Uint32Array(commands.length);
  let at = 0;
  for (const [row, command] of commands.entries()) {
    starts[row] = at;
    at += command.length;
    ends[row] = at;
  }
  const carried = { count: commands.length, starts, ends, terms: Float64Array.from(terms) };
  const entries = entriesOf(sha256, Buffer.concat(commands), carried, reader);
  const segment = entries && chained(sha256, prevHash, first, entries);
  return segment && sameBytes(digestAt(segment.hashes, commands.length - 1), hash) ? segment : undefined;
}
