/** Hints: a leader finds them and sends them to the nodes that want them, which check signatures with them. */
import { Point } from "@noble/ed25519";
import test from "ava";
import { receive, start } from "../../actors/sender.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { verifyBatch } from "../../pools/verify-batch.ts";
import { gatherHints } from "../../wire/entries.ts";
import { open } from "../../wire/envelope.ts";
import { greetingOf } from "../../wire/greeting.ts";
import { splitHints, withHints } from "../../wire/hints.ts";
import type { LogIndex, NodeId, Term } from "../../wire/types.ts";
import { bytesOf } from "../pools/odd-encodings.ts";
import { cluster, commandOf, digest, engine, frameOf, inForce, seedOfNode } from "../wire/cluster.ts";
import { entriesOf } from "../wire/judge.ts";
import { plain } from "../wire/plain.ts";
import { type Bench, receiverBench } from "./receiver-bench.ts";

const simd = await loadEngine("simd");
const [leader, asking, older] = [0, 2, 3] as NodeId[] as [NodeId, NodeId, NodeId];
const commands = [1, 2, 3, 4, 5].map((request) => commandOf(7, request, Buffer.from(`command ${request}`)));
/** A command ends with its signature, which begins with R. */
const xs = Buffer.concat(commands.map((command) => bytesOf(Point.fromBytes(command.slice(-64, -32)).toAffine().x)));

function answerAll(bench: Bench): void {
  for (let next = bench.open.shift(); next !== undefined; next = bench.open.shift())
    bench.mail({ kind: "verdict", task: next.task, verdict: verifyBatch(simd, next.batch) });
}

/** The hints that a leader's consensus gets with the clients' commands. */
function foundHints(findsHints: boolean): Uint8Array | undefined {
  const bench = receiverBench(100_000, 0, 0, { self: leader, findsHints });
  bench.mail({ kind: "term", term: 1 as Term, leader });
  for (const command of commands) bench.frame("client", command, 1);
  answerAll(bench);
  bench.mail({ kind: "gathering", isOn: false });
  answerAll(bench);
  const found = bench.posts.flatMap(({ mail }) => (mail.kind === "commands" ? [mail.entries] : []));
  return gatherHints(found.flatMap((entries) => Array.from({ length: entries.count }, (_, row) => ({ entries, row }))));
}

/** The AE that the leader sends with these hints, to a node that asked for them and to another one. */
function sentFrames(hints: Uint8Array | undefined): { readonly hinted: Uint8Array; readonly bare: Uint8Array } {
  const sent = new Map<NodeId, Uint8Array>();
  const state = start(
    { cluster, self: leader, inForce, hash: sha256 },
    {
      sign: (message) => engine.sign(message, seedOfNode(leader)),
      transmit: (to, frame) => sent.set(to, frame),
      now: () => 0,
    },
  );
  receive(state, { kind: "hints", node: asking, wanted: true });
  receive(state, { kind: "hints", node: older, wanted: true });
  receive(state, { kind: "hints", node: older, wanted: false });
  const header = { term: 1 as Term, leader, prevIndex: 0 as LogIndex, prevHash: digest(0), endHash: digest(1) };
  const entries = entriesOf(commands, []);
  const message = { kind: "append", to: "others", header: { ...header, proof: undefined }, entries, hints } as const;
  receive(state, { kind: "send", message });
  const [hinted, bare] = [sent.get(asking), sent.get(older)];
  if (hinted === undefined || bare === undefined) throw new Error("nothing sent");
  return { hinted, bare };
}

/** The mail that a frame causes at a follower, and the reason if it closes the connection. */
function received(frame: Uint8Array): { readonly posts: unknown; readonly closes: readonly string[] } {
  const bench = receiverBench(100_000, 0, 0, { self: asking });
  bench.frame("peer", frame, 1);
  answerAll(bench);
  return { posts: bench.posts.map(({ mail }) => plain({ ...mail, data: undefined })), closes: bench.closes };
}

test("a leader finds the x-coordinate of each signature's R, if its engine can", (t) => {
  t.deepEqual(Buffer.from(foundHints(true) ?? []), xs);
  t.is(foundHints(false), undefined);
});

test("hints go only to nodes that asked for them; all others get the frame of earlier versions", (t) => {
  const { hinted, bare } = sentFrames(xs);
  t.true(open(bare, cluster).ok);
  t.false(open(hinted, cluster).ok);
  t.deepEqual(splitHints(hinted), { envelope: Uint8Array.from(bare), hints: Uint8Array.from(xs) });
  t.deepEqual(splitHints(bare), { envelope: bare });
  const without = sentFrames(undefined);
  t.deepEqual(without.hinted, without.bare);
});

test("a follower accepts the same entries with right, wrong and no hints", (t) => {
  const { hinted, bare } = sentFrames(xs);
  const expected = received(bare);
  t.is(JSON.stringify(expected).includes("invalidAppend"), false);
  const wrong = [new Uint8Array(xs.length), new Uint8Array(xs.length).fill(255), Uint8Array.from(xs).reverse()];
  for (const frame of [hinted, ...wrong.map((hints) => withHints(bare, hints))]) t.deepEqual(received(frame), expected);
});

test("hints that do not fit their message close the connection", (t) => {
  const { hinted, bare } = sentFrames(xs);
  const misfits = [
    withHints(bare, xs.subarray(32)),
    withHints(bare, Buffer.concat([xs, xs])),
    withHints(hinted, xs),
    withHints(frameOf(greetingOf(leader, asking)), xs.subarray(0, 32)),
    hinted.subarray(0, hinted.length - 1),
  ];
  for (const frame of misfits) t.is(received(frame).closes.length, 1);
});

test("a node's greeting says whether it wants hints, until its last connection ends", (t) => {
  const bench = receiverBench();
  const wishes = (): unknown[] =>
    bench.posts
      .splice(0)
      .flatMap(({ to, mail }) => (to === "sender" && mail.kind === "hints" ? [[mail.node, mail.wanted]] : []));
  bench.frame("peer", frameOf(greetingOf(asking, 0 as NodeId, true)), 4);
  t.deepEqual(wishes(), [[asking, true]]);
  bench.frame("peer", frameOf(greetingOf(older, 0 as NodeId)), 5);
  t.deepEqual(wishes(), []);
  bench.frame("peer", frameOf(greetingOf(asking, 0 as NodeId, true)), 6);
  bench.mail({ kind: "closed", connection: 4 });
  t.deepEqual(wishes(), []);
  bench.mail({ kind: "closed", connection: 6 });
  t.deepEqual(wishes(), [[asking, false]]);
});
