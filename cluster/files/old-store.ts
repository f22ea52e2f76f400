/**
 * Records that peers have shown this node a message that it signed and its store lacks. Peers soon drop such proof, so the file `old-store`
 * keeps the finding until the node starts with a store that has that message.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { because } from "../../config/files/because.ts";
import { matchesSchema } from "../../config/settings/matches-schema.ts";
import type { Forgotten } from "../../consensus/rolled-back.ts";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import type { Durable } from "../../wire/durable.ts";

/** Refuses a start before any actor has begun its work, so the other nodes of the process can go on. */
export class OldStoreError extends Error {}

const markerIn = (data: string): string => join(data, "old-store");

const count = { type: "number", minimum: 0 } as const;
const markerSchema = {
  type: "object",
  properties: {
    text: { type: "string" },
    kind: { enum: ["vote", "acknowledged", "lock"] },
    changeIndex: count,
    term: count,
    index: count,
    candidate: count,
    laterTerm: count,
  },
  required: ["text", "kind", "changeIndex", "term"],
} as const;

/** Returns the reason for stopping the node. */
export function markOldStore(data: string, forgotten: Forgotten): string {
  const reason = reasonText(data, forgotten);
  try {
    writeFileSync(markerIn(data), `${JSON.stringify(forgotten)}\n`, { flush: true });
    inheritOwner(markerIn(data));
    return reason;
  } catch (error) {
    return `${reason}. That file could not be written, so keep this node from starting again: ${because(error)}`;
  }
}

/** Why the node of this data folder was stopped, with the way back; undefined if the folder has no marker. */
export function oldStoreReason(data: string): string | undefined {
  return existsSync(markerIn(data)) ? reasonText(data, readMarker(data)) : undefined;
}

/** Removes the marker if this store has the message. A restore may replace only the store, and leave the marker next to it. */
export function unmarkRestoredStore(data: string, durable: Durable): void {
  const forgotten = readMarker(data);
  if (forgotten !== undefined && remembers(durable, forgotten)) rmSync(markerIn(data));
}

function remembers(durable: Durable, { kind, changeIndex, term, index = 0, candidate, laterTerm }: Forgotten): boolean {
  if (durable.origin.index !== changeIndex) return durable.origin.index > changeIndex;
  if (kind === "vote")
    return durable.term > term || (durable.vote?.term === term && durable.vote.candidate === candidate);
  const point = durable[kind];
  if (point === undefined || point.term === laterTerm) return false;
  return point.term > term || (point.term === term && point.index >= index);
}

/** Undefined if there is no file, or a full disk has cut it off. */
function readMarker(data: string): Forgotten | undefined {
  try {
    const read: unknown = JSON.parse(readFileSync(markerIn(data), "utf8"));
    return matchesSchema(markerSchema, read) ? (read as Forgotten) : undefined;
  } catch {
    return undefined;
  }
}

function reasonText(data: string, forgotten: Forgotten | undefined): string {
  const proof = forgotten === undefined ? "" : `: peers have ${forgotten.text}`;
  return (
    `${join(data, "ledger.sqlite")}: the store is older than what this node has signed${proof}. It is an old backup, or another ` +
    "process uses this key. Restore the newest store and start the node again, or replace the node; only if that store is lost " +
    `forever and no other node is faulty, remove ${markerIn(data)}`
  );
}
