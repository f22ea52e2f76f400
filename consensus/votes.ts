/**
 * The two votes for a point, and who gets them. They may be sent only once what they promise is durable.
 * Source: docs/internals/replication.md, Votes through the leader.
 */
import type { Certificate, Digest, LogIndex, NodeId } from "../wire/types.ts";
import type { VoteKind } from "./evidence-book.ts";
import type { Effect, Outgoing, Recipients } from "./protocol.ts";
import { leaderOf, type State } from "./state.ts";

/** "My log up to this point is durable, and every client's signature in it is valid." */
export function acknowledgement(
  state: State,
  index: LogIndex,
  hash: Digest,
  to: Recipients = recipientsOfVote(state),
): Outgoing {
  const value = { term: state.term, node: state.config.self, index, hash };
  return { kind: "body", to, body: { $case: "appendEntriesResponse", value } };
}

/** "I hold a replication certificate for this point, and it is durable." */
export function commitVote(state: State, certificate: Certificate, to: Recipients = recipientsOfVote(state)): Outgoing {
  const { term, index, hash } = certificate;
  return { kind: "body", to, body: { $case: "commitVote", value: { term, node: state.config.self, index, hash } } };
}

/** All validators, except those that get the certificate from the leader. */
export function recipientsOfVote(state: State): Recipients {
  const { self } = state.config;
  const leader = leaderOf(state);
  if (leader === undefined || !votesThroughLeader(state, self) || !votesThroughLeader(state, leader)) return "everyone";
  return state.validators.filter((node) => node === self || node === leader || !votesThroughLeader(state, node));
}

/** A leader sends each certificate to the followers that vote through it, as a SYNC response without entries. */
export function passCertificate(
  state: State,
  kind: VoteKind,
  certificate: Certificate,
  among: readonly NodeId[] = state.validators,
): Effect[] {
  const { self } = state.config;
  if (state.role.kind !== "leader" || !votesThroughLeader(state, self)) return [];
  const to = among.filter((node) => node !== self && votesThroughLeader(state, node));
  if (to.length === 0) return [];
  const { index: prevIndex, hash: prevHash } = certificate;
  const end = { $case: kind, value: certificate };
  return [{ kind: "send", message: { kind: "sync", to, prevIndex, prevHash, segments: [], end } }];
}

function votesThroughLeader({ config, greetings, validators }: State, node: NodeId): boolean {
  const from = (node === config.self ? config.throughLeaderFrom : greetings.get(node)) ?? 0;
  return isThroughLeader(from, validators.length);
}

/** True if a node with this `throughLeaderFrom` votes through the leader. */
export function isThroughLeader(from: number, validators: number): boolean {
  return from > 0 && validators >= from;
}
