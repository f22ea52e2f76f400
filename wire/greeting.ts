/**
 * The greeting: the first message on a link between nodes. It names the dialer and the node it dials, so the listener
 * knows its peer before that has anything to say. Nobody else can replay it elsewhere, since it is sent to that one
 * node alone.
 *
 * It is a SYNC request that nodes of every version ignore: for the highest possible index, and a lock at the genesis.
 * The hash of that lock holds the id of the greeted node and, before it, one byte that says whether the dialer wants
 * hints (hints.ts). The byte before that is the number of validators from which on the dialer votes through the leader, or 0.
 * Byte 24 is 1, since version 0.14 sends parts only to peers that set it.
 */
import type { Body, Digest, LogIndex, NodeId, Term } from "./types.ts";

/** What a peer announces to consensus. */
export type Greeting = {
  /** The number of validators from which on it votes through the leader; 0 if it never does. */
  readonly throughLeaderFrom: number;
};

const lastIndex = Number.MAX_SAFE_INTEGER as LogIndex;

export function greetingOf(node: NodeId, to: NodeId, wantsHints = false, throughLeaderFrom = 0): Body {
  const hash = new Uint8Array(32) as Digest;
  hash[24] = 1;
  hash[26] = throughLeaderFrom;
  hash[27] = wantsHints ? 1 : 0;
  new DataView(hash.buffer).setUint32(28, to);
  const want = { term: 0 as Term, index: 0 as LogIndex, hash };
  return { $case: "syncRequest", value: { node, fromIndex: lastIndex, want } };
}

/** The node that a message greets; undefined if it is no greeting. */
export function greetedBy({ $case, value }: Body): NodeId | undefined {
  if ($case !== "syncRequest" || value.fromIndex !== lastIndex || value.want?.index !== 0) return undefined;
  const { hash } = value.want;
  return new DataView(hash.buffer, hash.byteOffset).getUint32(28) as NodeId;
}

/** True if a greeting asks for hints. */
export function asksForHints({ $case, value }: Body): boolean {
  return $case === "syncRequest" && value.want?.hash[27] === 1;
}

export function greetingIn({ $case, value }: Body): Greeting {
  const hash = $case === "syncRequest" ? value.want?.hash : undefined;
  return { throughLeaderFrom: hash?.[26] ?? 0 };
}
