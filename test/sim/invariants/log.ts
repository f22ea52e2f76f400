/** Invariants of the log and its commits. */
import { holdsLockChain } from "../../../consensus/log.ts";
import type { State as Core } from "../../../consensus/state.ts";
import { hashAt, lastHash, lastIndex } from "../../../consensus/tail.ts";
import { chainer } from "../../../wire/chain.ts";
import { digestAt, lastOf, type Segment } from "../../../wire/entries.ts";
import { type LogIndex, type NodeId, sameBytes, type Term } from "../../../wire/types.ts";
import { broken, hex, type Invariant, keyOf, lifeKey } from "../world.ts";

export type ChainBook = {
  /** Records the entries of a node's log that no log had before, and calls `visit` for each. */
  readonly note: (core: Core, visit: (link: Link) => void) => void;
  /** The chain hash so many entries before another; undefined where that is not known. */
  readonly ancestor: (hash: string, steps: number) => string | undefined;
};

/** One entry; `known` is the hash that it followed on when it was seen before. */
export type Link = {
  readonly segment: Segment;
  readonly row: number;
  readonly prevHash: Uint8Array;
  readonly hash: Uint8Array;
  readonly parent: string;
  readonly known: string | undefined;
};

/** Records the successor of each chain hash, for all logs that honest nodes ever had. */
export function createChainBook(): ChainBook {
  const parents = new Map<string, string>();
  const seen = new WeakSet<Segment>();
  return {
    note: ({ tail }, visit) => {
      const { segments } = tail;
      for (let at = segments.length - 1; at >= 0; at--) {
        const segment = segments[at];
        if (segment === undefined || seen.has(segment)) return;
        seen.add(segment);
        const before = segments[at - 1];
        let prevHash: Uint8Array =
          before === undefined ? tail.baseHash : digestAt(before.hashes, before.entries.count - 1);
        let parent = keyOf(prevHash);
        for (let row = 0; row < segment.entries.count; row++) {
          const hash = digestAt(segment.hashes, row);
          const child = keyOf(hash);
          visit({ segment, row, prevHash, hash, parent, known: parents.get(child) });
          parents.set(child, parent);
          prevHash = hash;
          parent = child;
        }
      }
    },
    ancestor: (hash, steps) => {
      let at: string | undefined = hash;
      for (let i = 0; i < steps && at !== undefined; i++) at = parents.get(at);
      return at;
    },
  };
}

/**
 * I05, I06: each entry's chain hash is that of its fields and its predecessor; equal hashes have equal predecessors.
 */
export function hashChain(book: ChainBook): Invariant {
  const name = "HashChain, LogMatching";
  let chain: ReturnType<typeof chainer> | undefined;
  return {
    name,
    onStep: (world, node, actor) => {
      const core = node.actors?.consensus.core;
      if (actor !== "consensus" || core === undefined) return;
      chain ??= chainer(world.members.hash);
      const chainOn = chain;
      book.note(core, ({ segment, row, prevHash, hash, parent, known }: Link) => {
        const index = (segment.first + row) as LogIndex;
        if (known === parent) return;
        if (known !== undefined) broken(name, `entry ${index} of node ${node.id} has two predecessors`);
        const leaf = digestAt(segment.entries.leaves, row);
        const right = chainOn(prevHash, index, (segment.entries.terms[row] ?? 0) as Term, leaf);
        if (!sameBytes(right, hash)) broken(name, `node ${node.id} holds entry ${index} with a hash that is not its`);
      });
    },
  };
}

/**
 * I01-I03: two honest nodes never commit different hashes at one index; no node commits an index twice or leaves one out.
 */
export function agreementOnCommit(): Invariant {
  const name = "AgreementOnCommit";
  const hashes = new Map<number, string>();
  const reached = new Map<number, number>();
  return {
    name,
    onStep: (_, node, actor, mail) => {
      if (actor !== "applier" || (mail.kind !== "apply" && mail.kind !== "replay")) return;
      const life = lifeKey(node);
      let last = reached.get(life) ?? node.actors?.restoredIndex ?? 0;
      for (const segment of mail.segments) {
        for (let row = 0; row < segment.entries.count; row++) {
          const index = segment.first + row;
          const digest = digestAt(segment.hashes, row);
          const hash = keyOf(digest);
          const known = hashes.get(index);
          if (known === undefined) hashes.set(index, hash);
          else if (known !== hash)
            broken(name, `index ${index} is ${hex(digest)} at node ${node.id} and not elsewhere`);
          if (index !== last + 1) broken(name, `node ${node.id} commits index ${index} after ${last}`);
          last = index;
        }
      }
      reached.set(life, last);
    },
  };
}

/**
 * I15: enough honest nodes acknowledged a committed entry in the term of the commit; acknowledgements of earlier terms do not count.
 */
export function commitInOwnTerm(): Invariant {
  const name = "CommitInOwnTerm";
  /** How far each honest node has acknowledged in each term. */
  const acknowledged = new Map<string, Map<NodeId, number>>();
  let highest = 0;
  return {
    name,
    onSign: (_, node, body, id) => {
      if (body.$case !== "appendEntriesResponse") return;
      const { term, index } = body.value;
      const place = `${term} ${keyOf(id)}`;
      const known = acknowledged.get(place) ?? new Map<NodeId, number>();
      acknowledged.set(place, known);
      known.set(node.id, Math.max(index, known.get(node.id) ?? 0));
    },
    onStep: ({ membership, liars }, _, actor, mail) => {
      if (actor !== "consensus" || mail.kind !== "committed" || mail.certificate.index <= highest) return;
      const { term, index } = mail.certificate;
      highest = index;
      const { origin, quorum } = membership.at(index);
      const reached = [...(acknowledged.get(`${term} ${keyOf(origin.hash)}`)?.values() ?? [])].filter(
        (last) => last >= index,
      );
      if (reached.length < quorum - liars.size) {
        broken(
          name,
          `${index} is committed in term ${term}, where only ${reached.length} honest nodes acknowledged it`,
        );
      }
    },
  };
}

type End = { readonly term: number; readonly index: LogIndex; readonly hash: string };

/** I16: a leader never removes an entry from its log. */
export function leaderAppendOnly(): Invariant {
  const name = "LeaderAppendOnly";
  const ends = new Map<number, End>();
  return {
    name,
    onBoot: (_, node) => void ends.delete(node.id),
    onStep: (_, node, actor) => {
      const core = node.actors?.consensus.core;
      if (actor !== "consensus" || core === undefined) return;
      if (core.role.kind !== "leader") {
        ends.delete(node.id);
        return;
      }
      const { tail, term } = core;
      const before = ends.get(node.id);
      const index = lastIndex(tail);
      if (before?.term === term && before.index === index) return;
      if (before?.term === term && before.index >= tail.base) {
        const own = hashAt(tail, before.index);
        if (own === undefined || keyOf(own) !== before.hash) {
          broken(name, `node ${node.id} takes back entry ${before.index} while it leads term ${term}`);
        }
      }
      ends.set(node.id, { term, index, hash: keyOf(lastHash(tail)) });
    },
  };
}

/**
 * I08: a node can always propose the entries up to its lock: they are in its log or in the displaced suffix, on the disk too.
 * The exception is a lock whose term is below that of the last commit, since nobody can be elected with it.
 */
export function lockChainKept(): Invariant {
  const name = "LockChainKept";
  return {
    name,
    onStep: (_, node, actor, mail) => {
      const core = node.actors?.consensus.core;
      // A snapshot may have overtaken the lock; only the next commit certificate shows its term.
      if (core === undefined || (node.disk.baseIndex() > 0 && node.disk.baseIndex() === node.disk.commitIndex()))
        return;
      if (actor === "consensus" && !holdsLockChain(core)) {
        broken(name, `node ${node.id} has let go of the chain of its lock (${core.lock?.term}, ${core.lock?.index})`);
      }
      if (actor !== "log" || mail.kind !== "drained") return;
      const { lock, commit } = node.disk.kept();
      if (lock === undefined || lock.index <= (commit?.index ?? 0)) return;
      if (lock.term < (commit?.term ?? 0)) return;
      const own = node.disk.hashAt(lock.index);
      if (own !== undefined && sameBytes(own, lock.hash)) return;
      const last = node.disk.displaced().at(-1);
      if (last === undefined || lastOf(last) !== lock.index) {
        broken(name, `the disk of node ${node.id} has no chain for its lock (${lock.term}, ${lock.index})`);
      }
    },
  };
}
