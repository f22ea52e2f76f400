import test from "ava";
import { checkCount } from "../../pools/signature-batch.ts";
import type { ClientId, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { commandOf, digest, frameOf } from "../wire/cluster.ts";
import { receiverBench } from "./receiver-bench.ts";

/** A vote at this index, by default of node 2. */
function voteAt(index: number, node = 2): Uint8Array {
  const value = { term: 5 as Term, node: node as NodeId, index: index as LogIndex, hash: digest(1) };
  return frameOf({ $case: "commitVote", value });
}

/** Numbers of waiting frames at which a peer is paused and resumed: actors/receiver/peer-entrance.ts. */
const queuedMax = 4096;
const queuedLow = 1024;

test("a peer with more than 4096 waiting votes is paused until 1024 are left; others are read", (t) => {
  const bench = receiverBench();
  // Two batches with one vote each are at the verifier, and no longer count as waiting.
  for (let i = 1; i <= queuedMax + 2; i++) bench.frame("peer", voteAt(i));
  const { votes } = bench.state.lanes;
  t.is(votes.frames, queuedMax);
  t.deepEqual(bench.holds, []);
  bench.frame("peer", voteAt(queuedMax + 3));
  t.deepEqual(bench.holds, ["102 held"]);
  bench.frame("peer", voteAt(1, 3));
  bench.answer();
  const [next] = bench.open.slice(-1);
  t.is(next === undefined ? 0 : checkCount(next.batch), 256);
  while (votes.frames > queuedLow) {
    t.deepEqual(bench.holds, ["102 held"], "said once");
    bench.answer();
  }
  t.deepEqual(bench.holds, ["102 held", "102 released"]);
  bench.answerAll();
  t.is(bench.posts.length, queuedMax + 4, "nothing was lost");
});

test("votes beyond a quorum wait, and are dropped if the quorum succeeds without them", (t) => {
  const bench = receiverBench();
  for (const node of [1, 2, 3]) bench.frame("peer", voteAt(7, node));
  bench.answerAll();
  t.is(bench.posts.length, 2, "with this node's own vote these are a quorum of 4 nodes");
  t.deepEqual(bench.laters, ["later"]);
  bench.mail({ kind: "later", passedMs: 20 });
  bench.answerAll();
  t.is(bench.posts.length, 3, "the quorum did not come, so it is checked");
  for (const node of [1, 2, 3]) bench.frame("peer", voteAt(8, node));
  bench.mail({ kind: "committedUpTo", index: 8 as LogIndex, bytes: 0 });
  bench.mail({ kind: "later", passedMs: 20 });
  t.is(bench.state.counters["late messages"], 1, "the quorum came");
});

test("one validator's votes do not hold back those of others", (t) => {
  const bench = receiverBench();
  for (let i = 0; i < 5; i++) {
    bench.frame("peer", voteAt(7, 3));
    bench.mail({ kind: "later", passedMs: 20 });
  }
  bench.frame("peer", voteAt(7, 1));
  t.is(bench.state.spare.length, 0);
});

/** A command of the largest size. A client alone may have 16 MiB of them waiting (actors/receiver/command-lane.ts). */
const large = (client: number, request: number): Uint8Array => commandOf(client, request, new Uint8Array(64 * 1024));

test("a client whose commands find no room fills its share of memory, and only its connection is paused", (t) => {
  const bench = receiverBench(0);
  let sent = 0;
  while (bench.holds.length === 0) bench.frame("client", large(7, ++sent), 1);
  t.true(sent > 200 && sent < 300, `${sent}`);
  t.deepEqual(bench.holds, ["1 held"]);
  bench.frame("client", large(7, ++sent), 1);
  bench.frame("client", commandOf(8, 1, new Uint8Array(1)), 2);
  bench.frame("peer", voteAt(1));
  t.deepEqual(bench.holds, ["1 held"], "said once, and of nobody else");
  t.is(bench.open.length, 1, "the vote");
  bench.mail({ kind: "credit", room: [[9 as ClientId, 1_000_000]] });
  bench.answerAll();
  t.deepEqual(bench.holds, ["1 held", "1 released"]);
  t.is(bench.state.lanes.commands.waiting.size, 0);
});

test("relayed commands beyond their client's share are dropped, since votes use the same connection", (t) => {
  const bench = receiverBench(0);
  const relayOf = (client: number, request: number): Uint8Array =>
    frameOf({ $case: "relay", value: { node: 2 as NodeId, commands: [large(client, request)] } });
  for (let i = 1; i <= 300; i++) bench.frame("peer", relayOf(7, i));
  const { counters, lanes } = bench.state;
  t.true((counters["relayed commands dropped"] ?? 0) > 0);
  const before = lanes.commands.waiting.size;
  bench.frame("peer", relayOf(8, 1));
  t.is(lanes.commands.waiting.size, before + 1, "another client's is kept");
  t.deepEqual([bench.holds, bench.closes], [[], []]);
});
