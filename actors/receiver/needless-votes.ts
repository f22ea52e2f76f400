/**
 * Recognises messages whose signature need not be checked: votes on committed or certified entries, votes on points
 * for which enough votes are being checked, and messages of past terms and elections.
 */
import type { VoteKind } from "../../consensus/evidence-book.ts";
import { passedCertificateIn } from "../../wire/certificate.ts";
import { type LogIndex, type NodeId, type Part, type Term, textOfBytes } from "../../wire/types.ts";
import { isPointVote } from "../../wire/vote-codec.ts";
import type { Admitted } from "./admission.ts";
import { rowCount } from "./command-rows.ts";

type Point = { readonly term: Term; readonly index: LogIndex };

/** The receiver's knowledge of votes and terms. */
export type KnownVotes = {
  /** The number of other nodes' votes that make a certificate together with this node's own. */
  readonly othersNeeded: number;
  committedUpTo: LogIndex;
  /** The newest points that have a certificate of each kind. */
  readonly certified: Record<VoteKind, Point>;
  /** The signers whose votes went to the verifier, for each point above the commit index. */
  readonly votesOn: Map<string, { readonly index: LogIndex; readonly signers: Set<number> }>;
  /** This node's term and that term's leader; neither is ever revoked. */
  term: Term;
  leader: NodeId | undefined;
};

/** The most points whose votes are counted. Honest nodes vote on fewer: those in leaders' windows. */
const pointsMax = 4096;

/** All entries up to the commit index are committed. */
export function createKnownVotes(quorum: number, commitIndex: LogIndex): KnownVotes {
  const nothing = { term: 0 as Term, index: commitIndex };
  return {
    othersNeeded: quorum - 1,
    committedUpTo: commitIndex,
    certified: { replication: nothing, commit: nothing },
    votesOn: new Map(),
    term: 0 as Term,
    leader: undefined,
  };
}

/** Entries up to this index are committed: forgets the votes on them. */
export function forgetCommitted(known: KnownVotes, upTo: LogIndex): void {
  known.committedUpTo = upTo;
  for (const [point, { index }] of known.votesOn) if (index <= upTo) known.votesOn.delete(point);
}

/** True if consensus would ignore the message, since other votes came first or its term is over. */
export function isLate(known: KnownVotes, { opened, commands, malformedCommands }: Admitted): boolean {
  if (opened === undefined) return false;
  const { committedUpTo, certified, term, leader } = known;
  const { body, signer } = opened;
  switch (body.$case) {
    case "appendEntries": {
      if (body.value.term < term) return true;
      if (body.value.term > term || leader === undefined) return false;
      // Two proven leaders in one term would need more faulty nodes than the protocol tolerates.
      return (
        signer !== leader || (malformedCommands === 0 && body.value.prevIndex + rowCount(commands) < committedUpTo)
      );
    }
    case "ping":
      // Only answers carry a proof, and their sender's regular pings say the rest.
      return body.value.proof !== undefined && body.value.term <= term;
    case "requestVote":
      return body.value.term < term || (body.value.term === term && leader !== undefined);
    case "requestVoteResponse":
      return body.value.term <= term && leader !== undefined;
    case "appendEntriesResponse":
      return body.value.index <= committedUpTo || body.value.term < term || isSame(certified.replication, body.value);
    case "commitVote":
      return body.value.index <= committedUpTo || isSame(certified.commit, body.value);
    case "syncResponse": {
      const passed = passedCertificateIn(body);
      if (passed !== undefined && isSame(certified[passed.$case], passed.value)) return true;
      return (body.value.end?.value.index ?? 0) <= committedUpTo;
    }
    default:
      return false;
  }
}

/** True if a part's batch is committed, or is not of this term's leader or a later one. */
export function isLatePart({ term, leader, committedUpTo }: KnownVotes, part: Part): boolean {
  const isOfOtherLeader = part.term === term && leader !== undefined && part.leader !== leader;
  return part.term < term || isOfOtherLeader || part.lastIndex <= committedUpTo;
}

/**
 * True if enough votes of others on the same point went to the verifier; otherwise counts this one. More are needed
 * only if some of those are invalid, and are checked then.
 */
export function isSpare(known: KnownVotes, { opened }: Admitted): boolean {
  if (opened === undefined) return false;
  const { body } = opened;
  if (!isPointVote(body)) return false;
  const { term, index, hash } = body.value;
  const point = `${body.$case} ${term} ${index} ${textOfBytes(hash)}`;
  const votes = known.votesOn.get(point) ?? { index, signers: new Set<number>() };
  if (known.votesOn.size >= pointsMax) known.votesOn.clear();
  known.votesOn.set(point, votes);
  if (votes.signers.has(opened.signer)) return false;
  if (votes.signers.size >= known.othersNeeded) return true;
  votes.signers.add(opened.signer);
  return false;
}

function isSame(newest: Point, vote: Point): boolean {
  return vote.term === newest.term && vote.index === newest.index;
}
