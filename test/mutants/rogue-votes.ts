/** Lies of the rogue about votes and terms, and certificates of its own making. */
import { encodeSigned, open } from "../../wire/envelope.ts";
import { Signed } from "../../wire/gen/juno.ts";
import type { Body, Digest, Endorsement, NodeId, Point, Signature, Term } from "../../wire/types.ts";
import { anyPoint, anyTerm, type Rogue, remember, say, statementKey, type VoteKind } from "./rogue-state.ts";

const kinds: readonly VoteKind[] = ["appendEntriesResponse", "commitVote"];

/** B09, B19, B20: for a log it has not got, in whatever term. */
export function vote(me: Rogue, from: NodeId): void {
  const of = anyPoint(me);
  const other = { ...of, hash: anyPoint(me).hash };
  say(me, from, voteOf(me, from, me.choose.pick(kinds), me.choose.chance(0.8) ? of : other));
}

/** B09, B10: to anyone who asks, at any lock; refusals, too. */
export function grant(me: Rogue, from: NodeId): void {
  const wish = me.seen.asked.length > 0 ? me.choose.pick(me.seen.asked) : undefined;
  if (wish === undefined) return;
  const { hash } = anyPoint(me);
  const lock = me.choose.chance(0.6) ? wish.lock : me.choose.chance(0.5) ? { ...wish.lock, hash } : anyPoint(me);
  const granted = me.choose.chance(0.8);
  const voterLock = granted || me.seen.locks.length === 0 ? undefined : me.choose.pick(me.seen.locks);
  const value = {
    term: me.choose.chance(0.8) ? wish.term : anyTerm(me),
    voter: from,
    candidate: wish.candidate,
    lock,
    granted,
    voterLock,
  };
  say(me, from, { $case: "requestVoteResponse", value }, me.choose.chance(0.7) ? [wish.candidate] : me.honest);
}

/** At once, to the newest who asks: at the same place of another log, or at the right place for another candidate. */
export function twist(me: Rogue, from: NodeId): void {
  const wish = me.seen.asked.at(-1);
  if (wish === undefined) return;
  const lock = { ...wish.lock, hash: anyPoint(me).hash };
  const value = {
    term: wish.term,
    voter: from,
    candidate: wish.candidate,
    lock,
    granted: true,
    voterLock: undefined,
  };
  const twisted = me.choose.chance(0.5) ? value : { ...value, lock: wish.lock, candidate: from };
  say(me, from, { $case: "requestVoteResponse", value: twisted }, [wish.candidate]);
}

/** B11. */
export function askForTerm(me: Rogue, from: NodeId): void {
  say(me, from, {
    $case: "timeout",
    value: { term: (me.seen.term + me.choose.pick([1, 1, 2, 50])) as Term, node: from },
  });
}

/** B12: with a lock that it claims. */
export function askForVotes(me: Rogue, from: NodeId): void {
  const of = anyTerm(me);
  const known = me.seen.timeouts.filter((one) => one.term === of);
  const asked = me.seen.signatures.get(`timeout ${of}`);
  const timeout =
    known.length > 0 && me.choose.chance(0.6)
      ? me.choose.pick(known)
      : { term: of, endorsements: forged(me, from, asked) };
  const claimed = anyPoint(me);
  const acknowledged = me.seen.signatures.get(statementKey("appendEntriesResponse", claimed));
  const fake = { ...claimed, term: Math.max(1, claimed.term) as Term, endorsements: forged(me, from, acknowledged) };
  const lock = claimed.index > 0 && me.choose.chance(0.6) ? fake : me.seen.locks.at(-1);
  say(me, from, { $case: "requestVote", value: { term: of, candidate: from, lock, timeout } });
}

/** A10: asks for votes the moment a term may begin, before anyone's rank is due, with a lock that beats all others. */
export function rush(me: Rogue, of: Term): void {
  const asked = me.seen.signatures.get(`timeout ${of}`);
  const [from] = me.liars;
  if (of <= me.rushedTerm || from === undefined || (asked?.size ?? 0) < me.quorum - 1) return;
  me.rushedTerm = of;
  const claimed = anyPoint(me);
  const acknowledged = me.seen.signatures.get(statementKey("appendEntriesResponse", claimed));
  const lock = { ...claimed, term: Math.max(1, of - 1) as Term, endorsements: forged(me, from, acknowledged) };
  const own = { term: of, node: from };
  const opened = open(me.lair.sign(from, { $case: "timeout", value: own }), me.members.cluster);
  if (opened.ok) remember(me, `timeout ${of}`, from, opened.value.signature);
  const timeout = { term: of, endorsements: sorted(listed(asked)).slice(0, me.quorum) };
  const body: Body = { $case: "requestVote", value: { term: of, candidate: from, lock, timeout } };
  for (const delay of [0, 50, 200, 500]) me.lair.later(delay, () => say(me, from, body, me.honest));
}

/** A1: in an honest node's name, with its own key. */
export function stolenName(me: Rogue, from: NodeId): void {
  const victim = me.choose.pick(me.honest);
  const wish = me.seen.asked.at(-1);
  const bodies: Body[] = [
    voteOf(me, victim, me.choose.pick(kinds), anyPoint(me)),
    { $case: "timeout", value: { term: (me.seen.term + 1) as Term, node: victim } },
  ];
  if (wish !== undefined) {
    const value = { ...wish, voter: victim, granted: true, voterLock: undefined };
    bodies.push({ $case: "requestVoteResponse", value });
  }
  const body = me.choose.pick(bodies);
  const signed = encodeSigned(me.members.cluster, me.choose.chance(0.5) ? from : victim, body);
  const frame = me.lair.signBytes({ kind: "node", id: from }, body.$case, signed);
  for (const node of me.honest) me.lair.send(from, node, frame);
}

/** A3, B15, B18, B33: its own vote, signed for another purpose or another cluster. */
export function otherDomain(me: Rogue, from: NodeId): void {
  const body = voteOf(me, from, me.choose.pick(kinds), anyPoint(me));
  const other = me.choose.chance(0.5);
  const cluster = other ? me.members.cluster : (new Uint8Array(32).fill(9) as Digest);
  const own = Signed.decode(encodeSigned(me.members.cluster, from, body)).domain;
  const domain = other ? "juno/other" : own;
  const signed = Signed.encode({ domain, cluster, signer: from, body }).finish();
  const frame = me.lair.signBytes({ kind: "node", id: from }, body.$case, signed);
  for (const node of me.honest) me.lair.send(from, node, frame);
}

/** B13-B17: Q signatures that are none, or too few, or one many times, or of another statement. */
export function forged(me: Rogue, from: NodeId, real: ReadonlyMap<NodeId, Signature> | undefined): Endorsement[] {
  const own = new Uint8Array(64).fill(1) as Signature;
  const found = listed(real);
  const [first = { node: from, signature: own }] = found;
  switch (me.choose.between(0, 4)) {
    case 0:
      return sorted(found).slice(0, me.quorum);
    case 1:
      return Array.from({ length: me.quorum }, () => first);
    case 2:
      return sorted(found).slice(0, Math.max(1, me.quorum - 1));
    case 3: {
      const missing = me.everyone.filter((id) => !found.some(({ node }) => node === id));
      return sorted([...found, ...missing.map((node) => ({ node, signature: own }))]).slice(0, me.quorum);
    }
    default:
      return me.everyone.slice(0, me.quorum).map((node) => ({ node, signature: own }));
  }
}

function voteOf(me: Rogue, node: NodeId, kind: VoteKind, of: Point): Body {
  const at = of.term === 0 || me.choose.chance(0.2) ? anyTerm(me) : of.term;
  return { $case: kind, value: { term: at, node, index: of.index, hash: of.hash } };
}

function listed(signatures: ReadonlyMap<NodeId, Signature> | undefined): Endorsement[] {
  return [...(signatures ?? [])].map(([node, signature]) => ({ node, signature }));
}

function sorted(endorsements: readonly Endorsement[]): Endorsement[] {
  return endorsements.toSorted((a, b) => a.node - b.node);
}
