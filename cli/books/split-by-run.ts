/**
 * Tells which postings one run of an import has sent. The log has each command's client and request id, and a client
 * gives consecutive ids only to commands that are in flight together (`numberFor` in client/core/pending.ts).
 * Log indexes would not do: the validators' reports fall within a run, and two runs can follow each other directly.
 *
 * Rule  a range never has postings of two runs. A run that has paused has several ranges
 */
import type { Entry } from "../../sdk/types.ts";
import { isGone } from "../with-gateway.ts";
import type { Session } from "./session.ts";

const pageEntriesMax = 1_000;

/** `indexes` are in the log's order. Undefined if there are several, and the gateway lacks the entry of one. */
export async function splitByRun(
  session: Session,
  indexes: readonly number[],
): Promise<readonly (readonly number[])[] | undefined> {
  if (indexes.length === 1) return [indexes];
  const last = indexes.at(-1) ?? 0;
  const ranges: number[][] = [];
  let page = new Map<number, Entry>();
  let previous: Entry | undefined;
  for (const index of indexes) {
    if (!page.has(index)) page = await readPage(session, index, Math.min(pageEntriesMax, last - index + 1));
    const entry = page.get(index);
    if (entry === undefined) return undefined;
    if (entry.client !== previous?.client || entry.request !== previous.request + 1) ranges.push([]);
    ranges.at(-1)?.push(index);
    previous = entry;
  }
  return ranges;
}

async function readPage({ gateway }: Session, from: number, limit: number): Promise<Map<number, Entry>> {
  try {
    const { entries } = await gateway.json<{ entries: Entry[] }>(`/v1/entries?from=${from}&limit=${limit}`);
    return new Map(entries.map((entry) => [entry.index, entry]));
  } catch (error) {
    if (isGone(error)) return new Map();
    throw error;
  }
}
