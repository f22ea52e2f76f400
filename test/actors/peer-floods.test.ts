/** The cost of one peer's valid but useless messages: signatures checked, mail passed on, and connections not read. */
import test from "ava";
import { balanceMax, costs, deliveryCost, wasteMax } from "../../actors/receiver/accounts.ts";
import { needsAllMs } from "../../actors/receiver/noisy-peers.ts";
import { greetingOf } from "../../wire/greeting.ts";
import type { Body, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { bodyOf } from "../wire/bodies.ts";
import { digest, frameOf } from "../wire/cluster.ts";
import { type Bench, receiverBench } from "./receiver-bench.ts";

const liar = 3 as NodeId;
/** The connection on which the bench delivers its messages. */
const liarsConnection = 103;

const timeoutOf = (term: number, node = liar): Uint8Array =>
  frameOf({ $case: "timeout", value: { term: term as Term, node } });
const voteAt = (index: number, node = liar): Uint8Array =>
  frameOf({ $case: "commitVote", value: { term: 1 as Term, node, index: index as LogIndex, hash: digest(1) } });

const checked = ({ state }: Bench): number => state.counters["signatures checked"] ?? 0;

function pass(bench: Bench, moments: number): void {
  for (let i = 0; i < moments; i++) bench.mail({ kind: "later", passedMs: 20 });
}

function peerOf({ state }: Bench, connection: number) {
  const peer = state.peers.byConnection.get(connection);
  if (peer === undefined) throw new Error(`nobody is known on connection ${connection}`);
  return peer;
}

test("a message repeated in a flood costs one check and one piece of mail every 20 ms", (t) => {
  const kinds = [
    "timeout",
    "ping",
    "requestVote",
    "nack",
    "syncRequest",
    "commitVote",
    "appendEntriesResponse",
  ] as const;
  for (const kind of kinds) {
    const bench = receiverBench(100, 0, 100);
    const body = bodyOf(kind);
    const { value } = body;
    const frame = frameOf({
      $case: kind,
      value: { ...value, ...("node" in value ? { node: liar } : { candidate: liar }) },
    } as Body);
    for (let moment = 0; moment < 3; moment++) {
      for (let i = 0; i < 500; i++) bench.frame("peer", frame);
      pass(bench, 1);
    }
    t.is(bench.posts.length, 3, kind);
    // The first one on a connection is checked twice.
    t.true(checked(bench) <= 1 + 3 * ({ requestVote: 7, ping: 4 }[kind] ?? 1), `${kind}: ${checked(bench)}`);
  }
});

test("if messages arrive too fast, the newest is passed on 20 ms later", (t) => {
  const bench = receiverBench(100, 0, 100);
  for (let term = 2; term <= 1000; term++) bench.frame("peer", timeoutOf(term));
  bench.frame("peer", timeoutOf(7, 1 as NodeId));
  const terms = (): number[] => bench.posts.map(({ mail }) => (mail.kind === "timeout" ? mail.value.term : 0));
  t.deepEqual(terms(), [2, 3, 4, 5, 7], "another peer does not wait for it");
  pass(bench, 1);
  t.deepEqual(terms(), [2, 3, 4, 5, 7, 1000]);
  pass(bench, 5);
  t.is(bench.posts.length, 6);
});

test("a peer that floods new votes is paused once its share is used up, while others are read; later it is read again", (t) => {
  const bench = receiverBench(100, 0, 100);
  bench.frame("peer", voteAt(1));
  peerOf(bench, liarsConnection).account.left = 1_000;
  let sent = 1;
  while (bench.holds.length === 0) bench.frame("peer", voteAt(++sent));
  t.deepEqual(bench.holds, [`${liarsConnection} held`]);
  t.true(sent < 20, `${sent} votes for a millisecond`);
  bench.frame("peer", voteAt(1, 1 as NodeId));
  t.is(bench.posts.length, sent + 1);
  pass(bench, 10);
  t.deepEqual(bench.holds, [`${liarsConnection} held`, `${liarsConnection} released`]);
});

test("a follower that floods votes is paused at once, unless it leads, is needed, or more than f do so", (t) => {
  const votes = [1, 2, 3].map((node) => Array.from({ length: 1300 }, (_, at) => voteAt(100 + at, node)));
  const flood = (nodes, isCertifying = true) => {
    const bench = receiverBench();
    bench.mail({ kind: "term", term: 1, leader: 1 });
    if (isCertifying) bench.mail({ kind: "certified", of: "commit", term: 1, index: 1 });
    for (const node of nodes) for (const frame of votes[node - 1]) bench.frame("peer", frame);
    bench.answerAll();
    pass(bench, 1);
    return bench;
  };
  const noisy = flood([3]);
  pass(noisy, needsAllMs / 20 - 2);
  t.deepEqual(noisy.holds, ["103 held"]);
  pass(noisy, 1);
  t.deepEqual(noisy.holds, ["103 held", "103 released"]);
  t.deepEqual(flood([3, 2]).holds, ["103 held", "103 released"]);
  const isServed = () => {
    noisy.frame("peer", frameOf({ $case: "syncRequest", value: { node: liar, fromIndex: 1 } }));
    noisy.answerAll();
    return noisy.posts.at(-1).mail.kind === "syncRequest";
  };
  t.false(isServed());
  pass(noisy, 200);
  t.true(isServed(), "it gets entries again after four quiet seconds");
  t.deepEqual([flood([1]).holds, flood([3], false).holds], [[], []]);
});

test("a follower that votes for 500 certificates a second is never paused", (t) => {
  const bench = receiverBench();
  bench.mail({ kind: "term", term: 1, leader: 1 });
  for (let index = 1; index <= 1500; index++) {
    bench.frame("peer", voteAt(index));
    bench.answerAll();
    bench.mail({ kind: "certified", of: "commit", term: 1, index });
    if (index % 10 === 0) pass(bench, 1);
  }
  t.deepEqual(bench.holds, []);
});

test("messages that are dropped without a check make a follower noisy too", (t) => {
  const bench = receiverBench();
  bench.mail({ kind: "term", term: 1, leader: 1 });
  bench.mail({ kind: "certified", of: "commit", term: 1, index: 1 });
  const vote = voteAt(100);
  for (let sent = 0; sent <= wasteMax / costs.frame; sent++) bench.frame("peer", vote);
  t.deepEqual(bench.holds, ["103 held"]);
  t.true(peerOf(bench, liarsConnection).account.left > 0);
});

test("an idle leader's heartbeats use up none of its share", (t) => {
  const bench = receiverBench(100, 12);
  const { value } = bodyOf("appendEntries");
  const hash = value.prevHash;
  for (let term = 1; term <= 50; term++) {
    const idle = { leader: liar, prevIndex: 12 as LogIndex, endHash: hash, entries: [], proof: undefined };
    bench.frame("peer", frameOf({ $case: "appendEntries", value: { ...value, ...idle, term: (100 + term) as Term } }));
    bench.answerAll();
    pass(bench, 1);
  }
  const { account, repeats } = peerOf(bench, liarsConnection);
  t.deepEqual([account.left, repeats.recent.size], [balanceMax, 0]);
});

test("a paused peer's new connection is paused too", (t) => {
  const bench = receiverBench(100, 0, 100);
  bench.frame("peer", voteAt(1));
  peerOf(bench, liarsConnection).account.left = -1_000;
  bench.frame("peer", voteAt(2));
  bench.frame("peer", voteAt(3), 77);
  t.deepEqual(bench.holds, [`${liarsConnection} held`, "77 held"]);
});

test("a node keeps only its newest four greeted connections", (t) => {
  const bench = receiverBench();
  const greeting = frameOf(greetingOf(liar, 0 as NodeId));
  for (const connection of [1, 2, 3, 4, 5]) bench.frame("peer", greeting, connection);
  t.deepEqual(bench.closes, ["1: newer connections of the same node"]);
  for (const connection of [6, 7, 8]) bench.frame("peer", voteAt(connection), connection);
  t.is(bench.closes.length, 1, "others may show a node's votes, and must not push it out");
  t.deepEqual([...peerOf(bench, 3).connections], [2, 3, 4, 5]);
});

test("a peer gets the cost of entries back when they are committed, and that of votes when they form a certificate", (t) => {
  const bench = receiverBench();
  const body = bodyOf("appendEntries");
  const value = { ...body.value, leader: 2 as NodeId, prevIndex: 10 as LogIndex, proof: undefined };
  bench.frame("peer", frameOf({ ...body, value }));
  const { account } = peerOf(bench, 102);
  account.left = 0;
  bench.mail({ kind: "committedUpTo", index: 12 as LogIndex, bytes: 0 });
  t.is(account.left, 12 * deliveryCost);
  bench.mail({ kind: "certified", of: "commit", term: 5 as Term, index: 12 as LogIndex });
  t.true(account.left > 12 * deliveryCost + 100);
});

test("a ping with a proof of the node's own term is dropped without verification, and one without a proof passes", (t) => {
  const bench = receiverBench(100, 0, 100);
  const { value } = bodyOf("ping");
  bench.mail({ kind: "term", term: value.term, leader: undefined });
  bench.frame("peer", frameOf({ $case: "ping", value: { ...value, proof: undefined } }));
  const before = checked(bench);
  bench.frame("peer", frameOf({ $case: "ping", value }));
  t.deepEqual([bench.posts.length, checked(bench)], [1, before]);
});

test("a flood of different pings reaches consensus as four, and then one every 20 ms", (t) => {
  const bench = receiverBench(100, 0, 100);
  const { value } = bodyOf("ping");
  for (let term = 1; term <= 200; term++)
    bench.frame("peer", frameOf({ $case: "ping", value: { ...value, term, proof: undefined } }));
  pass(bench, 1);
  t.deepEqual(
    bench.posts.map(({ mail }) => mail.value.term),
    [1, 2, 3, 4, 200],
  );
});

test("messages of past terms and elections are dropped without verification", (t) => {
  const bench = receiverBench();
  const termOf = (kind: "requestVote" | "requestVoteResponse" | "appendEntries" | "appendEntriesResponse"): number =>
    bodyOf(kind).value.term;
  for (const kind of ["requestVote", "requestVoteResponse", "appendEntries", "appendEntriesResponse"] as const) {
    const leader = kind === "requestVoteResponse" ? (1 as NodeId) : undefined;
    bench.mail({ kind: "term", term: (termOf(kind) + 1) as Term, leader });
    const before = bench.state.counters["late messages"] ?? 0;
    bench.frame("peer", frameOf(bodyOf(kind)));
    t.is(bench.state.counters["late messages"], before + 1, kind);
  }
  t.deepEqual(bench.open, []);
  const { value } = bodyOf("appendEntries");
  bench.mail({ kind: "term", term: value.term, leader: 1 as NodeId });
  bench.frame("peer", frameOf({ $case: "appendEntries", value: { ...value, leader: 2 as NodeId, proof: undefined } }));
  t.is(bench.state.counters["late messages"], 5, "another one leads this term");
});
