import test from "ava";
import { helloIdOf } from "../../wire/answer-tree.ts";
import { greetingOf } from "../../wire/greeting.ts";
import type { ClientId, NodeId } from "../../wire/types.ts";
import { bodyOf } from "../wire/bodies.ts";
import { commandOf, frameOf, seedOfClient } from "../wire/cluster.ts";
import { type Bench, receiverBench } from "./receiver-bench.ts";

const helloOf = (client: number): Uint8Array =>
  frameOf({ $case: "hello", value: { client: client as ClientId, node: 0 as NodeId } });
const answerFrame = frameOf(bodyOf("commandResponse"));

function hello(bench: Bench, client: number, connection: number): void {
  bench.frame("client", helloOf(client), connection);
  bench.answerAll();
}

/** The connections on which an answer for this client goes out. */
function answered(bench: Bench, client: number): number[] {
  bench.replies.length = 0;
  bench.mail({ kind: "reply", client: client as ClientId, frame: answerFrame });
  return bench.replies.map(({ connection }) => connection);
}

test("answers go to a client's connections only after its HELLO is verified", (t) => {
  const bench = receiverBench();
  bench.frame("client", commandOf(7, 1, new Uint8Array(1)), 1);
  bench.answerAll();
  t.deepEqual(answered(bench, 7), []);
  bench.frame("client", helloOf(7), 1);
  t.deepEqual(answered(bench, 7), []);
  bench.answerAll();
  t.deepEqual(answered(bench, 7), [1]);
  t.is(bench.replies[0]?.frame, answerFrame);
  t.deepEqual(answered(bench, 8), []);
});

test("several clients may share a connection, and a client have several", (t) => {
  const bench = receiverBench();
  hello(bench, 7, 1);
  hello(bench, 8, 1);
  hello(bench, 7, 2);
  t.deepEqual(answered(bench, 7), [1, 2]);
  t.deepEqual(answered(bench, 8), [1]);
});

test("a HELLO in another client's name gets no answers", (t) => {
  const bench = receiverBench();
  bench.frame("client", frameOf(bodyOf("hello"), { signer: 8 }), 3);
  t.is(bench.open.length, 0);
  t.deepEqual(answered(bench, 7), []);
  t.deepEqual(answered(bench, 8), []);
});

test("a connection with two HELLOs gets each answer once", (t) => {
  const bench = receiverBench();
  for (const connection of [1, 2, 1]) hello(bench, 7, connection);
  t.deepEqual(answered(bench, 7), [2, 1]);
});

test("the 64 connections of a client with the newest HELLOs get its answers", (t) => {
  const bench = receiverBench();
  const all = Array.from({ length: 64 }, (_, i) => i + 1);
  for (const connection of all) hello(bench, 7, connection);
  t.deepEqual(answered(bench, 7), all);
  hello(bench, 7, 65);
  t.deepEqual(answered(bench, 7), [...all.slice(1), 65]);
  hello(bench, 7, 1);
  t.deepEqual(answered(bench, 7), [...all.slice(2), 65, 1]);
});

test("a closed connection is forgotten for every client on it", (t) => {
  const bench = receiverBench();
  hello(bench, 7, 1);
  hello(bench, 8, 1);
  hello(bench, 7, 2);
  bench.mail({ kind: "closed", connection: 1 });
  t.deepEqual(answered(bench, 7), [2]);
  t.deepEqual(answered(bench, 8), []);
  bench.mail({ kind: "closed", connection: 99 });
  t.deepEqual(answered(bench, 7), [2]);
});

test("the first valid message identifies a connection, which then keeps its place", (t) => {
  const bench = receiverBench(0);
  bench.frame("client", commandOf(7, 1, new Uint8Array(1)), 1);
  bench.frame("client", helloOf(8), 2);
  bench.frame(
    "client",
    frameOf({ $case: "hello", value: { client: 8 as ClientId, node: 0 as NodeId } }, { seed: seedOfClient(7) }),
    3,
  );
  bench.frame("peer", frameOf(bodyOf("commitVote")), 4);
  bench.frame("peer", frameOf(greetingOf(1 as NodeId, 0 as NodeId)), 5);
  const { node } = bodyOf("commitVote").value;
  t.deepEqual(bench.known, [
    "1: client 7, which did not greet",
    "2: client 8",
    `4: node ${node}, which did not greet`,
    "5: node 1",
  ]);
  t.deepEqual(bench.closes, ["3: invalid signature"]);
});

test("a node's connection carries no messages of other nodes, and no greetings for a third", (t) => {
  const bench = receiverBench();
  const { value } = bodyOf("commitVote");
  bench.frame("peer", frameOf({ $case: "commitVote", value: { ...value, node: 1 as NodeId } }), 4);
  bench.frame("peer", frameOf({ $case: "commitVote", value: { ...value, node: 2 as NodeId } }), 4);
  bench.frame("peer", frameOf(greetingOf(2 as NodeId, 1 as NodeId)), 5);
  t.deepEqual(bench.closes, ["4: a message of another node than before", "5: a greeting to another node"]);
});

test("a ping that names another receiver closes its connection", (t) => {
  const bench = receiverBench();
  bench.frame("peer", frameOf({ $case: "ping", value: { ...bodyOf("ping").value, to: 1 } }), 4);
  bench.answerAll();
  t.deepEqual([bench.closes, bench.posts], [["4: a ping to another node"], []]);
});

test("consensus learns how a peer votes, also if it returns with other settings before its connection has closed", (t) => {
  const bench = receiverBench();
  bench.frame("peer", frameOf(greetingOf(2, 0, false, 8)), 4);
  bench.frame("peer", frameOf(greetingOf(2, 0)), 5);
  const greetings = bench.posts.filter(({ mail }) => mail.kind === "greeted");
  t.deepEqual(
    greetings.map(({ mail }) => mail.throughLeaderFrom),
    [8, 0],
  );
});

test("answers share a signature only while all connections of their client read paths", (t) => {
  const bench = receiverBench();
  const asksForPaths = frameOf({
    $case: "hello",
    value: { client: 7 as ClientId, node: helloIdOf("paths", 0 as NodeId) },
  });
  const wanted = () => bench.posts.findLast(({ mail }) => mail.kind === "answerMode")?.mail;
  hello(bench, 7, 1);
  bench.frame("client", asksForPaths, 1);
  bench.answerAll();
  t.like(wanted(), { client: 7, mode: "paths" });
  hello(bench, 7, 2);
  t.like(wanted(), { client: 7, mode: "alone" });
  bench.mail({ kind: "reply", client: 7 as ClientId, frame: answerFrame, hasPath: true });
  t.deepEqual(
    bench.replies.map(({ connection }) => connection),
    [1],
  );
  bench.mail({ kind: "closed", connection: 2 });
  t.like(wanted(), { client: 7, mode: "paths" });
  const callsSpare = frameOf({
    $case: "hello",
    value: { client: 7 as ClientId, node: helloIdOf("spare", 0 as NodeId) },
  });
  bench.frame("client", callsSpare, 3);
  bench.answerAll();
  t.like(wanted(), { mode: "paths" }, "a replay on another connection takes no answers away");
  bench.frame("client", callsSpare, 1);
  bench.answerAll();
  t.like(wanted(), { mode: "spare" });
  const sparesLeader = frameOf({
    $case: "hello",
    value: { client: 7 as ClientId, node: helloIdOf("spareLeader", 0 as NodeId) },
  });
  bench.frame("client", sparesLeader, 3);
  bench.answerAll();
  t.like(wanted(), { mode: "spare" });
  bench.frame("client", sparesLeader, 1);
  bench.answerAll();
  t.like(wanted(), { mode: "spareLeader" });
  bench.frame("client", asksForPaths, 1);
  bench.answerAll();
  t.like(wanted(), { mode: "paths" });
});

test("connections that close before their HELLO is verified do not pile up", (t) => {
  const bench = receiverBench();
  const asksForPaths = frameOf({
    $case: "hello",
    value: { client: 7 as ClientId, node: helloIdOf("paths", 0 as NodeId) },
  });
  for (let connection = 1; connection <= 200; connection++) {
    bench.frame("client", asksForPaths, connection);
    bench.mail({ kind: "closed", connection });
    bench.answerAll();
  }
  t.true(bench.state.clients.modes.size <= 64, `${bench.state.clients.modes.size} are kept`);
});
