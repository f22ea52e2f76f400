/**
 * The two votes for a point, and who gets them. They may be sent only once what they promise is durable.
 * Source: docs/internals/consensus.md, Votes through the leader.
 */
import type { Certificate, Digest, LogIndex, NodeId } from "../wire/types.ts";
import type { VoteKind } from "./evidence-book.ts";
import { isPassing } from "./passing.ts";
import type { Effect, Outgoing, Recipients } from "./protocol.ts";
import { leaderOf, type State } from "./state.ts";

/** "My log up to this point is durable, and every client's signature in it is valid." */
export function acknowledgement(
  state: State,
  index: LogIndex,
  hash: Digest,
  to: Recipients = recipientsOfVote(state, index),
): Outgoing {
  const value = { term: state.term, node: state.config.self, index, hash };
  return { kind: "body", to, body: { $case: "appendEntriesResponse", value } };
}

/** "I hold a replication certificate for this point, and it is durable." */
export function commitVote(
  state: State,
  certificate: Certificate,
  to: Recipients = recipientsOfVote(state, certificate.index),
): Outgoing {
  const { term, index, hash } = certificate;
  return { kind: "body", to, body: { $case: "commitVote", value: { term, node: state.config.self, index, hash } } };
}

/** All validators, except those that get the certificate from the leader. */
export function recipientsOfVote(state: State, index: LogIndex): Recipients {
  const { self } = state.config;
  const leader = leaderOf(state);
  if (leader === self && state.validators.some((node) => isPassing(state, node, index)))
    return state.validators.filter((node) => !getsCertificates(state, node, index));
  if (leader === undefined || !exchangesCertificates(state, leader)) return "everyone";
  return state.validators.filter((node) => node === self || node === leader || !votesThroughLeader(state, node));
}

/** A leader sends each certificate to the followers that get it in place of votes, as a SYNC response without entries. */
export function passCertificate(
  state: State,
  kind: VoteKind,
  certificate: Certificate,
  among: readonly NodeId[] = state.validators,
): Effect[] {
  if (state.role.kind !== "leader") return [];
  const to = among.filter((node) => getsCertificates(state, node, certificate.index));
  if (to.length === 0) return [];
  const { index: prevIndex, hash: prevHash } = certificate;
  const end = { $case: kind, value: certificate };
  return [{ kind: "send", message: { kind: "sync", to, prevIndex, prevHash, segments: [], end } }];
}

/** True if this leader sends a validator the certificates for `index`: it has asked for them in its greeting, or may lack them. */
function getsCertificates(state: State, node: NodeId, index: LogIndex): boolean {
  if (node === state.config.self) return false;
  return isPassing(state, node, index) || exchangesCertificates(state, node);
}

/** True if this node and a peer both vote through the leader. If either leads, the other gets every certificate from it. */
export function exchangesCertificates(state: State, peer: NodeId): boolean {
  return votesThroughLeader(state, state.config.self) && votesThroughLeader(state, peer);
}

function votesThroughLeader({ config, greetings, validators }: State, node: NodeId): boolean {
  const from = (node === config.self ? config.throughLeaderFrom : greetings.get(node)?.throughLeaderFrom) ?? 0;
  return isThroughLeader(from, validators.length);
}

/** True if a node with this `throughLeaderFrom` votes through the leader. */
export function isThroughLeader(from: number, validators: number): boolean {
  return from > 0 && validators >= from;
}
