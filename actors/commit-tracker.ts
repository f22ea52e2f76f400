/**
 * Commit tracker: makes certificates from votes.
 *
 * In    `vote` from receiver (others' AERs and CVs) and from sender (this node's own); `committedUpTo` from consensus;
 *       `certificate` from receiver; `configured` from receiver and sender
 * Out   `replicated`, `committed`, `configured` to consensus; `certified` to receiver; `write` of evidence to log
 * Owns  the votes on each point above the commit index
 * Rule  docs/internals/consensus.md, Certify, Commit
 */
import {
  type Counted,
  count,
  countCertificate,
  createEvidenceBook,
  type EvidenceBook,
  forgetCommitted,
  type VoteKind,
} from "../consensus/evidence-book.ts";
import { statementBytes } from "../wire/certificate.ts";
import type { InForce } from "../wire/configuration.ts";
import { encodeEnvelope } from "../wire/envelope.ts";
import { quorumOf } from "../wire/quorum.ts";
import type { Certificate, Configuration, Digest, LogIndex, PointVote, Signature } from "../wire/types.ts";
import { type Barrier, type Configured, createBarrier, isComplete } from "./configured.ts";
import { type Counters, type Post, tally, unreachable } from "./mailbox.ts";

export type Config = InForce & { readonly commitIndex: LogIndex };

export type Mail =
  /** The signature is valid, and its signer is a validator. */
  | {
      readonly kind: "vote";
      readonly of: VoteKind;
      readonly vote: PointVote;
      readonly signature: Signature;
    }
  /** A leader has made it, and all its signatures are valid. */
  | { readonly kind: "certificate"; readonly of: VoteKind; readonly certificate: Certificate }
  | { readonly kind: "committedUpTo"; readonly index: LogIndex }
  | Configured;

export type State = {
  /** The id of the configuration whose votes are counted. */
  id: Digest;
  book: EvidenceBook;
  readonly counters: Counters;
  /** From receiver and sender. */
  readonly barrier: Barrier;
};

export function start({ configuration, origin, commitIndex }: Config): State {
  return { id: origin.hash, book: bookOf(configuration, commitIndex), counters: {}, barrier: createBarrier(2) };
}

function bookOf({ validators }: Configuration, commitIndex: LogIndex): EvidenceBook {
  return createEvidenceBook(quorumOf(validators.length), commitIndex);
}

export function receive(state: State, mail: Mail): readonly Post[] {
  switch (mail.kind) {
    case "vote":
      // Between two configurations, nobody can tell for which one a vote is. Votes are repeated.
      if (state.barrier.count > 0) return [];
      return countVote(state, mail.of, mail.vote, mail.signature);
    case "certificate":
      if (state.barrier.count > 0) return [];
      tally(state.counters, "certificates received");
      return countCertificate(state.book, mail.of, mail.certificate).flatMap((counted) =>
        postsOf(state, mail.of, counted),
      );
    case "committedUpTo":
      forgetCommitted(state.book, mail.index);
      return [];
    case "configured":
      if (!isComplete(state.barrier)) return [];
      state.id = mail.origin.hash;
      state.book = bookOf(mail.configuration, mail.origin.index);
      return [{ to: "consensus", mail }];
    default:
      return unreachable(mail);
  }
}

function countVote(state: State, of: VoteKind, vote: PointVote, signature: Signature): readonly Post[] {
  tally(state.counters, of === "replication" ? "AERs" : "CVs");
  return postsOf(state, of, count(state.book, of, vote, signature));
}

function postsOf(state: State, of: VoteKind, counted: Counted): readonly Post[] {
  switch (counted.kind) {
    case "counted":
      return [];
    case "certified": {
      const kind = of === "replication" ? "replicated" : "committed";
      tally(state.counters, kind);
      const { term, index } = counted.certificate;
      return [
        { to: "consensus", mail: { kind, certificate: counted.certificate } },
        { to: "receiver", mail: { kind: "certified", of, term, index } },
      ];
    }
    case "conflict": {
      tally(state.counters, "equivocations");
      const { vote } = counted.first;
      const frames = [counted.first, counted.second].map((said) => {
        const statement = { kind: of, certificate: { ...said.vote, endorsements: [] } } as const;
        return encodeEnvelope(statementBytes(state.id, statement, vote.node), said.signature);
      });
      const evidence = { kind: "equivocation", accused: [vote.node], frames } as const;
      return [{ to: "log", mail: { kind: "write", write: { evidence }, release: [] } }];
    }
    default:
      return unreachable(counted);
  }
}
