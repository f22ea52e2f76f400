/**
 * The evidence book of the commit tracker. It counts AERs and CVs by point, and turns Q of them by distinct validators
 * into a certificate. Each validator has its own bound, so none can crowd out the others.
 * Source: docs/internals/consensus.md, Certify, Commit.
 */
import { endorsementsOf } from "../wire/certificate.ts";
import {
  type Certificate,
  type LogIndex,
  type NodeId,
  type PointVote,
  type Signature,
  textOfBytes,
} from "../wire/types.ts";

/** Points that one validator may have open: about twice the windows of several leaders. */
export const pointsPerNodeMax = 256;

export type VoteKind = "replication" | "commit";

type Count = { readonly signatures: Map<NodeId, Signature>; readonly index: LogIndex; certified: boolean };
type Said = {
  readonly point: string;
  readonly signature: Signature;
  readonly vote: PointVote;
  /** True once this vote is part of reported evidence; one pair for each place is enough. */
  accused: boolean;
};

export type EvidenceBook = {
  readonly quorum: number;
  committedUpTo: LogIndex;
  readonly counts: Map<string, Count>;
  /** Each validator's votes by (kind, term, index), the oldest first. */
  readonly said: Map<NodeId, Map<string, Said>>;
};

/** `conflict`: a validator signed two hashes for one term and index; both votes with their signatures. */
export type Counted =
  | { readonly kind: "counted" }
  | { readonly kind: "certified"; readonly certificate: Certificate }
  | { readonly kind: "conflict"; readonly first: Said; readonly second: Said };

export function createEvidenceBook(quorum: number, committedUpTo: LogIndex): EvidenceBook {
  return { quorum, committedUpTo, counts: new Map(), said: new Map() };
}

/** Counts one verified vote. */
export function count(book: EvidenceBook, kind: VoteKind, vote: PointVote, signature: Signature): Counted {
  const { term, index, hash, node } = vote;
  if (index <= book.committedUpTo) return { kind: "counted" };
  const place = placeOf(kind, vote);
  const point = pointAt(place, hash);
  const said = book.said.get(node) ?? new Map<string, Said>();
  book.said.set(node, said);
  const before = said.get(place);
  if (before !== undefined) {
    if (before.point === point || before.accused) return { kind: "counted" };
    before.accused = true;
    return { kind: "conflict", first: before, second: { point, signature, vote, accused: true } };
  }
  said.set(place, { point, signature, vote, accused: false });
  const open = book.counts.get(point) ?? { signatures: new Map(), index, certified: false };
  book.counts.set(point, open);
  open.signatures.set(node, signature);
  if (said.size > pointsPerNodeMax) forgetOldest(book, node, said);
  if (open.certified || open.signatures.size < book.quorum) return { kind: "counted" };
  open.certified = true;
  const endorsements = endorsementsOf(open.signatures, book.quorum);
  return { kind: "certified", certificate: { term, index, hash, endorsements } };
}

/** Records a verified certificate that a peer has made, and compares its votes with those that came singly. */
export function countCertificate(book: EvidenceBook, kind: VoteKind, certificate: Certificate): Counted[] {
  const { term, index, hash, endorsements } = certificate;
  if (index <= book.committedUpTo) return [];
  const place = placeOf(kind, certificate);
  const point = pointAt(place, hash);
  const open = book.counts.get(point) ?? { signatures: new Map(), index, certified: false };
  if (open.certified) return [];
  open.certified = true;
  book.counts.set(point, open);
  const compared = endorsements
    .filter(({ node }) => book.said.get(node)?.has(place))
    .map(({ node, signature }) => count(book, kind, { term, index, hash, node }, signature));
  return [...compared, { kind: "certified", certificate }];
}

function placeOf(kind: VoteKind, { term, index }: PointVote | Certificate): string {
  return `${kind} ${term} ${index}`;
}

function pointAt(place: string, hash: Uint8Array): string {
  return `${place} ${textOfBytes(hash)}`;
}

function forgetOldest(book: EvidenceBook, node: NodeId, said: Map<string, Said>): void {
  for (const [place, { point }] of said) {
    said.delete(place);
    const open = book.counts.get(point);
    open?.signatures.delete(node);
    if (open?.signatures.size === 0) book.counts.delete(point);
    return;
  }
}

/** Everything up to `index` is committed: forgets the votes on it. */
export function forgetCommitted(book: EvidenceBook, index: LogIndex): void {
  book.committedUpTo = index;
  for (const [point, open] of book.counts) if (open.index <= index) book.counts.delete(point);
  for (const said of book.said.values())
    for (const [place, { vote }] of said) if (vote.index <= index) said.delete(place);
}
