/**
 * Detects that peers show messages that this node signed but does not remember: its store is an old backup, or another
 * process has its key. Everything that a node signs is durable first, so certificates with its signature never go
 * beyond its state. Source: docs/internals/consensus.md, Rules.
 */
import type { Certificate, ElectionProof, Endorsement, TermProof } from "../wire/types.ts";
import type { Event } from "./protocol.ts";
import { comparePoints, pointOf, type State } from "./state.ts";

/** A message that this node has signed, with the facts by which a later start recognises a store that has it. */
export type Forgotten = {
  /** Such as "its vote for node 2 in term 3". */
  readonly text: string;
  /** The field of the durable state that the message required. */
  readonly kind: "vote" | "acknowledged" | "lock";
  /** Where its configuration began: terms begin again at each change. */
  readonly changeIndex: number;
  readonly term: number;
  readonly index?: number;
  readonly candidate?: number;
  /** The old store has since acknowledged entries in this term, which must not make it pass for the newest one. */
  readonly laterTerm?: number;
};

/** The signed message that this event shows and this node has forgotten; undefined if there is none. */
export function forgottenIn(state: State, event: Event): Forgotten | undefined {
  switch (event.kind) {
    case "appendEntries":
      return event.header.proof && forgottenVote(state, event.header.proof);
    case "requestVote":
      return event.value.lock && forgottenAcknowledgement(state, event.value.lock);
    case "requestVoteResponse":
      return event.value.voterLock && forgottenAcknowledgement(state, event.value.voterLock);
    case "syncResponse": {
      const { end } = event.header;
      if (end === undefined) return undefined;
      return end.$case === "commit"
        ? forgottenCommitVote(state, end.value)
        : forgottenAcknowledgement(state, end.value);
    }
    case "ping":
      return event.value.proof && forgottenInProof(state, event.value.proof);
    // A leader may have passed these on, with a vote from before this node's restart.
    case "replicated":
      return forgottenAcknowledgement(state, event.certificate);
    case "committed":
      return forgottenCommitVote(state, event.certificate);
    default:
      return undefined;
  }
}

/** A TO promises nothing, so a node need not remember it. */
function forgottenInProof(state: State, { $case, value }: TermProof): Forgotten | undefined {
  if ($case === "timeout") return undefined;
  if ($case === "election") return forgottenVote(state, value);
  return $case === "commit" ? forgottenCommitVote(state, value) : forgottenAcknowledgement(state, value);
}

function forgottenVote(state: State, proof: ElectionProof): Forgotten | undefined {
  const { term, leader } = proof;
  if (!isSigner(state, proof.endorsements) || term < state.term) return undefined;
  if (term === state.term && state.vote?.candidate === leader) return undefined;
  const text = `its vote for node ${leader} in term ${term}`;
  return { text, kind: "vote", changeIndex: state.origin.index, term, candidate: leader };
}

/** Earlier terms count too: a node may join an election before any peer has shown it a certificate. */
function forgottenAcknowledgement(state: State, certificate: Certificate): Forgotten | undefined {
  const { term, index } = certificate;
  const known = term < state.term ? state.acknowledgedBefore : { term: state.term, index: state.acknowledged };
  if (!isSigner(state, certificate.endorsements) || comparePoints(certificate, known) <= 0) return undefined;
  const text = `its acknowledgement of index ${index} in term ${term}`;
  const later = term < state.term && state.acknowledged > 0 ? { laterTerm: state.term } : {};
  return { text, kind: "acknowledged", changeIndex: state.origin.index, term, index, ...later };
}

/** A vote to commit requires a lock that is at least as high, and locks only rise. */
function forgottenCommitVote(state: State, certificate: Certificate): Forgotten | undefined {
  if (!isSigner(state, certificate.endorsements)) return undefined;
  if (comparePoints(certificate, pointOf(state, state.lock)) <= 0) return undefined;
  const { term, index } = certificate;
  const text = `its vote to commit index ${index} in term ${term}`;
  return { text, kind: "lock", changeIndex: state.origin.index, term, index };
}

function isSigner({ config }: State, endorsements: readonly Endorsement[]): boolean {
  return endorsements.some(({ node }) => node === config.self);
}
