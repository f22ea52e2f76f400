/** Records the chains of all logs, and reads entries from them. */
import type { State } from "../../consensus/state.ts";
import { digestAt, type Entries, emptyColumns } from "../../wire/entries.ts";
import type { Digest, Term } from "../../wire/types.ts";
import { entriesOf, extend, hex, type Known } from "./world.ts";

/** The entries of a chain that leads from one hash to another; undefined where none is known, or there are none. */
export function entriesBetween(known: Known, from: Digest, to: Digest): Entries | undefined {
  const steps: { term: Term; command: number }[] = [];
  for (let at = hex(to); at !== hex(from);) {
    const entry = known.get(at);
    if (entry === undefined) return undefined;
    steps.unshift(entry);
    at = entry.prev;
  }
  if (steps.length === 0) return undefined;
  const columns = emptyColumns(steps.length);
  const data = new Uint8Array(steps.length);
  for (const [row, { term, command }] of steps.entries()) {
    const one = entriesOf(command, term);
    data[row] = one.data[0] ?? 0;
    columns.starts[row] = row;
    columns.ends[row] = row + 1;
    columns.payloadStarts[row] = row;
    columns.payloadEnds[row] = row + 1;
    columns.clients[row] = one.clients[0] ?? 0;
    columns.requests[row] = one.requests[0] ?? 0;
    columns.terms[row] = term;
    columns.leaves.set(one.leaves, row * 32);
  }
  return { count: steps.length, data, ...columns };
}

/** The entries of a log above its commit index, over all its segments. */
export function noteChain(known: Known, { tail }: State): void {
  let prev = tail.baseHash;
  for (const { first, entries, hashes } of tail.segments) {
    for (let row = 0; row < entries.count; row++) {
      const hash = digestAt(hashes, row);
      if (!known.has(hex(hash))) {
        extend(known, prev, first + row - 1, (entries.requests[row] ?? 1) - 1, (entries.terms[row] ?? 0) as Term);
      }
      prev = hash;
    }
  }
}
