/** docs/internals/catching-up.md, SYNC: a source that answers just often enough cannot keep a validator behind. */
import test from "ava";
import type { AppendEntries, Certificate, NodeId } from "../../wire/types.ts";
import { certificateOf, createVoteBook } from "../liars/craft.ts";
import { searchSeed } from "../search-size.ts";
import type { PeerLair, PeerTricks } from "./adversary.ts";
import { bothWays, isBroken } from "./link-sets.ts";
import { createTraffic, offer } from "./overload.ts";

/** The liar sends its victim nothing but answers to SYNC requests: a single batch each, after 150 ms. */
function slowSource(lair: PeerLair, liar: NodeId, victim: NodeId, onAnswer: () => void): PeerTricks {
  const book = createVoteBook(lair);
  /** By their first index, and by their last. */
  const batches = new Map<number, AppendEntries>();
  const certificates = new Map<number, Certificate>();
  const answer = (fromIndex: number): void => {
    const batch = batches.get(fromIndex);
    const certificate = batch && certificates.get(batch.prevIndex + batch.entries.length);
    if (batch === undefined || certificate === undefined) return;
    const { prevIndex, prevHash, entries } = batch;
    const value = { node: liar, prevIndex, prevHash, entries, end: { $case: "commit", value: certificate } } as const;
    lair.send(liar, victim, lair.sign(liar, { $case: "syncResponse", value }));
    onAnswer();
  };
  return {
    rewrite: (envelope) => (envelope.to === victim ? [] : [envelope]),
    overhear: (envelope) => {
      const { from, to, body } = envelope;
      const votes = book.note(envelope);
      if (votes?.of === "commitVote" && votes.signatures.size === lair.members.quorum)
        certificates.set(votes.vote.index, certificateOf(votes, lair.members.quorum));
      const isBatch = body.$case === "appendEntries" && body.value.entries.length > 0;
      if (isBatch && !batches.has(body.value.prevIndex + 1)) batches.set(body.value.prevIndex + 1, body.value);
      if (body.$case === "syncRequest" && from === victim && to === liar)
        lair.later(150, () => answer(body.value.fromIndex));
    },
  };
}

test("a validator without a link to the leader keeps up, although one of its two peers answers slowly", (t) => {
  const [leader, honest, liar, victim] = [1, 2, 3, 0] as NodeId[];
  let links = bothWays(4, []);
  const traffic = createTraffic(4, { seed: searchSeed, isBroken: (from, to) => isBroken(links, from, to) });
  const { cluster } = traffic;
  t.is(cluster.leader(), leader);
  let answers = 0;
  cluster.surrender([liar], (lair) => slowSource(lair, liar, victim, () => answers++));
  // At first only the liar answers, so it becomes the victim's source.
  links = bothWays(4, [
    [victim, leader],
    [victim, honest],
  ]);
  for (let seconds = 0; answers === 0 && seconds < 20; seconds++) offer(traffic, 20, 1000);
  t.true(answers > 0);
  links = bothWays(4, [[victim, leader]]);
  offer(traffic, 20, 4000);
  const appliedBy = (node: number): number => cluster.nodes[node]?.actors?.applier.appliedIndex ?? 0;
  for (let seconds = 0; seconds < 16; seconds++) {
    offer(traffic, 20, 1000);
    const lacking = appliedBy(leader) - appliedBy(victim);
    t.true(lacking <= 65, `it lacks ${lacking} of ${appliedBy(leader)} entries`);
  }
  t.true(appliedBy(leader) > 400);
});
