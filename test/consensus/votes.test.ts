/** docs/internals/consensus.md, Votes through the leader, Commit. The shortest election timeout is 50 ticks. */
import test from "ava";
import { count, countCertificate, createEvidenceBook } from "../../consensus/evidence-book.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { lastHash, lastIndex } from "../../consensus/tail.ts";
import type { Digest, LogIndex, NodeId } from "../../wire/types.ts";
import { append, certificate, commands, core, genesis, leading, messages, proof, signature, ticks } from "./bench.ts";

const greet = (state: State, node: number, throughLeaderFrom: number) =>
  messages(step(state, { kind: "greeted", node: node as NodeId, throughLeaderFrom }));

/** Node 0 under leader 1, with the `throughLeaderFrom` of all four nodes. */
function follower([throughLeaderFrom = 0, ...ofPeers]: number[]): State {
  const state = core({ throughLeaderFrom });
  for (const [at, from] of ofPeers.entries()) greet(state, at + 1, from);
  step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
  return state;
}

const certify = (state: State, kind: "replicated" | "committed") =>
  messages(step(state, { kind, certificate: certificate(state.term, lastIndex(state.tail), lastHash(state.tail)) }));

test("a vote goes to the leader and to the nodes that get no certificate from it", (t) => {
  for (const [settings, to] of [
    [[4, 4, 4, 3], "0,1"],
    [[4, 4, 0, 4], "0,1,2"],
    [[4, 4, 4, 5], "0,1,3"],
    [[4, 0, 4, 4], "everyone"],
    [[5, 4, 4, 4], "everyone"],
  ] as const) {
    const state = follower([...settings]);
    t.deepEqual(messages(step(state, append(state, 1, 1, [1]))), [`AER(1, 1) to ${to}, once durable`]);
    t.deepEqual(certify(state, "replicated"), [`CV(1, 1) to ${to}, once durable`]);
  }
});

test("a leader passes certificates to those that asked for them, and the newest to one that returns", (t) => {
  const state = leading({ throughLeaderFrom: 1 });
  for (const node of [1, 2]) greet(state, node, 1);
  step(state, { kind: "commands", entries: commands([1]) });
  t.deepEqual(certify(state, "replicated"), ["SYNC(1.., replication 1) to 1,2", "CV(4, 1) to 0,3, once durable"]);
  step(state, { kind: "disconnected", node: 2 as NodeId });
  t.deepEqual(certify(state, "committed"), ["SYNC(1.., commit 1) to 1"]);
  t.deepEqual(greet(state, 2, 1), ["SYNC(1.., commit 1) to 2"]);
});

/** One entry stays uncommitted for so many heartbeats. Returns the votes and SYNC requests of that time. */
function round(state: State, heartbeats: number): string[] {
  step(state, append(state, 1, 1, [lastIndex(state.tail) + 1]));
  const sent = Array.from({ length: heartbeats }, (_, beat) =>
    messages([...ticks(state, 5), ...step(state, append(state, 1, 1, []))])
      .filter((text) => /^(AER|SYNC)/.test(text))
      .map((text) => `${beat + 1}: ${text.replace(/\(.*\)|, once durable/g, "")}`),
  );
  certify(state, "committed");
  return sent.flat();
}

test("votes are repeated less and less often, and to all after half an election timeout", (t) => {
  const repeats = round(follower([1, 1, 1, 1]), 9).filter((text) => text.includes("AER"));
  t.deepEqual(repeats, ["1: AER to 0,1", "2: AER to 0,1", "4: AER to 0,1", "8: AER to everyone"]);
});

test("rounds that are always slow cause no repeats, and quick ones bring quick repeats back", (t) => {
  const state = follower([0]);
  for (let learned = 0; learned < 3; learned++) round(state, 4);
  t.deepEqual(round(state, 4), []);
  for (let learned = 0; learned < 8; learned++) round(state, 0);
  t.deepEqual(round(state, 1), ["1: AER to everyone"]);
});

test("a stalled follower asks the leader first, unless the leader passes it every certificate anyway", (t) => {
  const firstRequest = (throughLeaderFrom: number, leader = 3) => {
    const state = core({ throughLeaderFrom });
    greet(state, leader, throughLeaderFrom);
    step(state, append(state, 1, leader, [1], { proof: proof(1, leader) }));
    return messages(ticks(state, 20)).find((text) => text.startsWith("SYNC"));
  };
  t.regex(firstRequest(0) ?? "", /to 3$/);
  t.regex(firstRequest(1) ?? "", /to 1$/);
  t.regex(firstRequest(1, 1) ?? "", /to 2$/);
});

test("a peer that connects gets the open votes at once", (t) => {
  const state = follower([0]);
  step(state, append(state, 1, 1, [1]));
  t.deepEqual(greet(state, 2, 0), ["AER(1, 1) to 2, once durable"]);
});

test("a leader that replaces its connection keeps the whole timeout", (t) => {
  const state = follower([0]);
  step(state, { kind: "disconnected", node: 1 as NodeId });
  greet(state, 1, 0);
  t.deepEqual(messages(ticks(state, 49)), []);
});

test("a certificate counts once, and exposes a signer that has voted otherwise", (t) => {
  const book = createEvidenceBook(3, 0 as LogIndex);
  const endorsements = [1, 2, 3].map((node) => ({ node: node as NodeId, signature }));
  const passed = { ...certificate(1, 1, genesis), endorsements };
  count(book, "commit", { ...passed, node: 2 as NodeId, hash: new Uint8Array(32) as Digest }, signature);
  t.like(countCertificate(book, "commit", passed), [
    { kind: "conflict", first: { vote: { node: 2 } } },
    { kind: "certified" },
  ]);
  t.deepEqual(countCertificate(book, "commit", passed), []);
});
