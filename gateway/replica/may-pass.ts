/**
 * Rules out entries by searching their bytes for a filter's names, which is far cheaper than decoding them.
 *
 * Rule  it never rules out an entry that passes `passesTyped` of entry-text.ts
 */
import type { Contracts } from "../../state-machine/contracts.ts";
import type { Chunk } from "./chunk.ts";
import type { Filter } from "./entry-text.ts";

/** The start of the line that stands for events which the nodes left out (`lacksEvents`). They may be any module's. */
const moreEvents = Buffer.from("\nand ");

/** The positions in [start, end) of the chunk's entries that may pass the filter. */
export function rowsThatMayPass(
  { commands, outcomes }: Chunk,
  { start, end }: { readonly start: number; readonly end: number },
  { module, event, table }: Filter,
  contracts: Contracts,
): number[] {
  let rows = Array.from({ length: end - start }, (_, i) => start + i);
  if (event !== undefined) {
    const names = [Buffer.from(`${event} `), moreEvents];
    rows = rows.filter((row) => hasAny(outcomes[row], names));
  }
  if (table !== undefined) {
    const names = [Buffer.from(table)];
    rows = rows.filter((row) => hasAny(outcomes[row], names));
  }
  if (module !== undefined) {
    // A call names its module by the path, or by the hash of a version.
    const hashes = [...contracts.checked].filter(([, { path }]) => path === module).map(([hash]) => hash);
    const inCommand = [module, ...hashes].map((name) => Buffer.from(name));
    const inOutcome = [Buffer.from(`${module}.`), moreEvents];
    rows = rows.filter((row) => hasAny(commands[row], inCommand) || hasAny(outcomes[row], inOutcome));
  }
  return rows;
}

function hasAny(bytes: Uint8Array | undefined, names: readonly Buffer[]): boolean {
  if (bytes === undefined) return false;
  const searchable = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return names.some((name) => searchable.includes(name));
}
