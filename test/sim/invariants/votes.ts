/** Invariants of elections and votes. */
import { hashAt } from "../../../consensus/tail.ts";
import type { Certificate, NodeId, Point, Term } from "../../../wire/types.ts";
import { broken, hex, type Invariant, key, keyOf, type World } from "../world.ts";
import type { ChainBook } from "./log.ts";

/** I17, I18: one vote in each term, and no signature for an earlier term than before, across crashes. */
export function oneVotePerTerm(): Invariant {
  const name = "OneVotePerTerm, TermMonotone";
  const votes = new Map<string, number>();
  const terms = new Map<string, number>();
  return {
    name,
    onSign: (_, node, body, id) => {
      const kind = body.$case;
      const voting = kind === "appendEntriesResponse" || kind === "commitVote" || kind === "requestVoteResponse";
      if (!voting) return;
      const { term } = body.value;
      const voter = key(node.id, keyOf(id));
      const before = terms.get(voter) ?? 0;
      if (term < before) broken(name, `node ${node.id} signs a ${kind} of term ${term} after term ${before}`);
      terms.set(voter, term);
      if (kind !== "requestVoteResponse" || !body.value.granted) return;
      const vote = votes.get(`${voter}/${term}`);
      if (vote !== undefined && vote !== body.value.candidate) {
        broken(name, `node ${node.id} votes for ${body.value.candidate} after ${vote} in term ${term}`);
      }
      votes.set(`${voter}/${term}`, body.value.candidate);
    },
  };
}

/** I19: all entries that a node acknowledges in one term belong to one log, across crashes. */
export function oneChainPerTermAck(book: ChainBook): Invariant {
  const name = "OneChainPerTermAck";
  const acknowledged = new Map<string, Map<number, string>>();
  return {
    name,
    onSign: (_, node, body, id) => {
      if (body.$case !== "appendEntriesResponse") return;
      const { term, index, hash } = body.value;
      const place = key(node.id, term, keyOf(id));
      const points = acknowledged.get(place) ?? new Map<number, string>();
      acknowledged.set(place, points);
      const own = keyOf(hash);
      if (points.get(index) === own) return;
      for (const [other, otherHash] of points) {
        const [low, lowHash, high, highHash] =
          other <= index ? [other, otherHash, index, own] : [index, own, other, otherHash];
        const through = book.ancestor(highHash, high - low);
        if (through !== undefined && through !== lowHash) {
          broken(name, `node ${node.id} acknowledges ${high} and ${low} of different chains in term ${term}`);
        }
      }
      points.set(index, own);
    },
  };
}

type Office = { readonly term: Term; readonly origin: Point };

/** I14, I22: at most one leader is elected in each term, and its log contains everything committed in earlier terms. */
export function electionSafety(): Invariant {
  const name = "ElectionSafety, LeaderCompleteness";
  const leaders = new Map<string, number>();
  const commits: Certificate[] = [];
  /** By node: the term in which it last led. */
  const checked = new Map<NodeId, Office>();
  return {
    name,
    onStep: ({ membership }, node, actor, mail) => {
      if (actor !== "consensus") return;
      if (mail.kind === "committed") commits.push(mail.certificate);
      const core = node.actors?.consensus.core;
      if (core?.role.kind !== "leader") return;
      const last = checked.get(node.id);
      if (last?.term === core.term && last.origin === core.origin) return;
      checked.set(node.id, { term: core.term, origin: core.origin });
      const office = `${core.term} ${keyOf(core.origin.hash)}`;
      const other = leaders.get(office);
      if (other === node.id) return;
      if (other !== undefined) broken(name, `nodes ${other} and ${node.id} both lead term ${core.term}`);
      leaders.set(office, node.id);
      for (const commit of commits) {
        if (commit.term >= core.term || commit.index < core.tail.base) continue;
        // Later configurations count their own terms.
        if (membership.at(commit.index).origin.index > core.origin.index) continue;
        const own = hashAt(core.tail, commit.index);
        if (own === undefined || hex(own) !== hex(commit.hash)) {
          broken(name, `node ${node.id} leads term ${core.term} without what is committed at ${commit.index}`);
        }
      }
    },
  };
}

/**
 * I10, I22, I23: enough honest nodes signed everything that a node considers proven: the leader was elected, the term was requested, and a
 * lock that gets a vote was acknowledged. This counts what honest nodes really signed, not certificates.
 */
export function backedByVotes(): Invariant {
  const name = "BackedByVotes";
  const signers = new Map<string, Set<NodeId>>();

  /** By node: what was last found backed. It stays so, since signers are only added. */
  const checked = new Map<NodeId, Office & { readonly leader: NodeId | undefined }>();

  function note(id: Uint8Array, said: string, node: NodeId): void {
    const words = `${keyOf(id)} ${said}`;
    const known = signers.get(words) ?? new Set<NodeId>();
    signers.set(words, known);
    known.add(node);
  }

  /** Honest members that every quorum has. The quorum is computed here again, in case the program's own is wrong. */
  function isBacked(world: World, id: Uint8Array, words: string): boolean {
    const validators = world.membership.of(id)?.validators.size ?? Number.POSITIVE_INFINITY;
    const quorum = Math.ceil((validators + faultyOf(validators) + 1) / 2);
    return (signers.get(`${keyOf(id)} ${words}`)?.size ?? 0) >= quorum - world.liars.size;
  }

  return {
    name,
    onSign: (world, node, body, id) => {
      switch (body.$case) {
        case "timeout":
          note(id, asked(body.value.term), node.id);
          return;
        case "appendEntriesResponse":
          note(id, acknowledged(body.value), node.id);
          return;
        case "requestVoteResponse": {
          const { granted, term, candidate, lock } = body.value;
          if (!granted) return;
          note(id, elected(term, candidate), node.id);
          if (lock === undefined || lock.term === 0 || isBacked(world, id, acknowledged(lock))) return;
          broken(name, `node ${node.id} votes for a lock (${lock.term}, ${lock.index}) that no quorum acknowledged`);
        }
      }
    },
    onStep: (world, node, actor) => {
      const core = node.actors?.consensus.core;
      if (actor !== "consensus" || core === undefined || core.term === 0) return;
      const { role, term, origin } = core;
      const leader = role.kind === "follower" ? role.leader : undefined;
      const last = checked.get(node.id);
      if (last?.term === term && last.origin === origin && last.leader === leader) return;
      checked.set(node.id, { term, origin, leader });
      if (leader !== undefined && !isBacked(world, origin.hash, elected(term, leader))) {
        broken(name, `node ${node.id} follows node ${leader}, which nobody elected for term ${term}`);
      }
      if (term > Math.max(1, origin.term) && !isBacked(world, origin.hash, asked(term))) {
        broken(name, `node ${node.id} is in term ${term}, which no quorum asked for`);
      }
    },
  };
}

const faultyOf = (validators: number): number => Math.floor((validators - 1) / 3);
const asked = (term: Term): string => `t ${term}`;
const elected = (term: Term, leader: NodeId): string => `e ${term} ${leader}`;
const acknowledged = ({ term, index, hash }: Point): string => `a ${term} ${index} ${keyOf(hash)}`;
