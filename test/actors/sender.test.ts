import test from "ava";
import type { Post } from "../../actors/mailbox.ts";
import { receive, type State, start } from "../../actors/sender.ts";
import type { Outgoing, Recipients } from "../../consensus/protocol.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type Entries, gather } from "../../wire/entries.ts";
import { open } from "../../wire/envelope.ts";
import { frameBytesMax, payloadBytesMax } from "../../wire/limits.ts";
import { putResult } from "../../wire/results.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import type { Body, ClientId, LogIndex, NodeId, RequestId, Term } from "../../wire/types.ts";
import type { BodyOf } from "../wire/body-of.ts";
import {
  certificateOf,
  cluster,
  commandOf,
  digest,
  electionProofOf,
  engine,
  inForce,
  members,
  pointOf,
  seedOfNode,
} from "../wire/cluster.ts";
import { entriesOf } from "../wire/judge.ts";
import { hexOf, plain } from "../wire/plain.ts";

const self = 1 as NodeId;

type Bench = {
  readonly state: State;
  readonly sent: { readonly to: NodeId; readonly frame: Uint8Array }[];
  readonly send: (message: Outgoing) => readonly Post[];
};

function senderBench(): Bench {
  const sent: Bench["sent"] = [];
  const state = start(
    { cluster, self, inForce, hash: sha256 },
    {
      sign: (message) => engine.sign(message, seedOfNode(self)),
      transmit: (to, frame) => sent.push({ to, frame }),
      now: () => 0,
    },
  );
  return { state, sent, send: (message) => receive(state, { kind: "send", message }) };
}

/** Decodes a frame like another node: returns its body if form and signature are valid. */
function readBack(frame: Uint8Array | undefined): Body {
  const opened = open(frame ?? new Uint8Array(0), cluster);
  if (!opened.ok) throw new Error(opened.reason);
  const { signature, signed, signer, body } = opened.value;
  const key = members.validators.get(signer as NodeId) ?? new Uint8Array(32);
  if (!engine.verify(signature, signatureInput(sha256, body.$case, signed), key)) throw new Error("invalid signature");
  return body;
}

const bodyMessage = (body: Body, to: Recipients = "everyone"): Outgoing => ({ kind: "body", to, body });

const hash = digest(1);
const acknowledgement = (term: number): Body => ({
  $case: "appendEntriesResponse",
  value: { term: term as Term, node: self, index: 10 as LogIndex, hash },
});
const commitVote = (term: number): Body => ({
  $case: "commitVote",
  value: { term: term as Term, node: self, index: 10 as LogIndex, hash },
});
const timeout = (term: number): Body => ({ $case: "timeout", value: { term: term as Term, node: self } });
function answer(term: number, candidate: number, granted = true): Body {
  const lock = pointOf(1, 1, hash);
  const value = { term: term as Term, voter: self, candidate: candidate as NodeId, lock, granted };
  return { $case: "requestVoteResponse", value: { ...value, voterLock: undefined } };
}

test("standbys cost a leader nothing: no message to everyone goes to them", (t) => {
  const sent: NodeId[] = [];
  const standby = { id: 9, name: "node9", publicKey: new Uint8Array(32).fill(9), peers: "", clients: "" };
  const configuration = { ...inForce.configuration, standbys: [standby] };
  const io = { sign: () => new Uint8Array(64), transmit: (to: NodeId) => void sent.push(to), now: () => 0 };
  const state = start({ cluster, self, inForce: { ...inForce, configuration }, hash: sha256 }, io);
  for (const to of ["everyone", "others"] as const)
    receive(state, { kind: "send", message: bodyMessage(timeout(5), to) });
  t.deepEqual(sent, [0, 2, 3, 0, 2, 3] as NodeId[]);
});

test("a message goes to all other nodes, or to the named ones", (t) => {
  const cases: readonly [Recipients, number[]][] = [
    ["everyone", [0, 2, 3]],
    ["others", [0, 2, 3]],
    [[2 as NodeId], [2]],
    [[1, 3] as NodeId[], [3]],
    [[], []],
  ];
  for (const [to, expected] of cases) {
    const bench = senderBench();
    bench.send(bodyMessage(timeout(5), to));
    t.deepEqual(
      bench.sent.map((one) => one.to),
      expected as NodeId[],
    );
    for (const { frame } of bench.sent) t.deepEqual(plain(readBack(frame)), plain(timeout(5)));
    t.is(new Set(bench.sent.map(({ frame }) => frame)).size, expected.length > 0 ? 1 : 0, "signed once");
  }
});

test("this node's own votes go to its own actors, with the signature that others get", (t) => {
  const votes: readonly [Body, string][] = [
    [acknowledgement(5), "commit-tracker vote replication"],
    [commitVote(5), "commit-tracker vote commit"],
    [timeout(6), "consensus timeout"],
    [answer(6, 1), "consensus requestVoteResponse"],
  ];
  const bench = senderBench();
  for (const [body, expected] of votes) {
    const [post, ...rest] = bench.send(bodyMessage(body));
    t.deepEqual(rest, []);
    if (post === undefined) return t.fail("no own vote");
    const { to, mail } = post;
    t.is([to, mail.kind, ...(mail.kind === "vote" ? [mail.of] : [])].join(" "), expected);
    if (!("signature" in mail)) return t.fail("no signature");
    const opened = open(bench.sent.at(-1)?.frame ?? new Uint8Array(0), cluster);
    t.true(opened.ok && hexOf(opened.value.signature) === hexOf(mail.signature));
    t.deepEqual(plain(mail.kind === "vote" ? mail.vote : mail.value), plain(body.value));
    t.deepEqual(bench.send(bodyMessage(body, "others")), []);
  }
  t.is(bench.send(bodyMessage(timeout(7), [1 as NodeId])).length, 1);
  t.is(bench.send(bodyMessage(timeout(7), [2 as NodeId])).length, 0);
  return undefined;
});

test("only votes may be sent to oneself", (t) => {
  const value = { term: 5 as Term, node: self, lastIndex: 1 as LogIndex, lastHash: hash, commitIndex: 1 as LogIndex };
  const bench = senderBench();
  t.throws(() => bench.send(bodyMessage({ $case: "nack", value })), { message: "nack is not a vote" });
});

const votes: readonly [string, (term: number) => Body][] = [
  ["an AER", acknowledgement],
  ["a CV", commitVote],
  ["a vote", (term) => answer(term, 2)],
  ["a refusal", (term) => answer(term, 3, false)],
];

for (const [what, vote] of votes) {
  test(`guard: ${what} of a lower term is not signed`, (t) => {
    for (const [, earlier] of votes) {
      const bench = senderBench();
      bench.send(bodyMessage(earlier(5), "others"));
      const sentBefore = bench.sent.length;
      t.throws(() => bench.send(bodyMessage(vote(4), "others")), {
        message: "refused to sign for term 4 after term 5",
      });
      t.is(bench.sent.length, sentBefore, "nothing left");
      t.notThrows(() => bench.send(bodyMessage(vote(5), "others")));
      t.notThrows(() => bench.send(bodyMessage(vote(6), "others")));
    }
  });
}

test("guard: a node votes for one candidate in a term; it may repeat the vote and refuse others", (t) => {
  const bench = senderBench();
  bench.send(bodyMessage(answer(5, 2), "others"));
  bench.send(bodyMessage(answer(5, 2), "others"));
  bench.send(bodyMessage(answer(5, 3, false), "others"));
  const sentBefore = bench.sent.length;
  const second = { message: "refused to sign a second vote in term 5" };
  t.throws(() => bench.send(bodyMessage(answer(5, 3), "others")), second);
  t.throws(() => bench.send(bodyMessage(answer(5, 1), "others")), second);
  bench.send(bodyMessage(acknowledgement(5), "others"));
  t.throws(() => bench.send(bodyMessage(answer(5, 0), "others")), second);
  t.is(bench.sent.length, sentBefore + 3);
  bench.send(bodyMessage(answer(6, 3), "others"));
  t.throws(() => bench.send(bodyMessage(answer(6, 2), "others")), { message: /second vote in term 6/ });
});

test("guard: timeouts may be signed for any term", (t) => {
  const bench = senderBench();
  bench.send(bodyMessage(acknowledgement(9), "others"));
  t.notThrows(() => bench.send(bodyMessage(timeout(3), "others")));
});

const commands = [
  commandOf(7, 1, new Uint8Array([1, 2])),
  commandOf(8, 4, new Uint8Array(0)),
  commandOf(7, 2, digest(3)),
];
const entries = entriesOf(commands, [2, 3, 5]);
const wireEntries = commands.map((command, i) => ({ term: [2, 3, 5][i], command }));

test("an AE is decoded to its header and entries, with unchanged commands", (t) => {
  const header = {
    term: 5 as Term,
    leader: self,
    prevIndex: 7 as LogIndex,
    prevHash: digest(7),
    endHash: digest(8),
    proof: electionProofOf(5, self, pointOf(2, 3, digest(4))),
  };
  const bench = senderBench();
  bench.send({ kind: "append", to: "others", header, entries });
  bench.send({ kind: "append", to: "others", header: { ...header, proof: undefined }, entries: undefined });
  t.deepEqual(plain(readBack(bench.sent[0]?.frame).value), plain({ ...header, entries: wireEntries }));
  t.deepEqual(plain(readBack(bench.sent[3]?.frame).value), plain({ ...header, proof: undefined, entries: [] }));
});

test("a relay is decoded to unchanged commands", (t) => {
  const bench = senderBench();
  bench.send({ kind: "relay", to: [3 as NodeId], entries });
  const { $case, value } = readBack(bench.sent[0]?.frame);
  t.is($case, "relay");
  t.deepEqual(plain(value), plain({ node: self, commands }));
});

test("a SYNC answer is decoded to the entries of all its segments and its certificate", (t) => {
  const hashes = new Uint8Array(3 * 32);
  const segments = [4, 7].map((first) => ({ first: first as LogIndex, entries, hashes }));
  const end = { $case: "replication", value: certificateOf("replication", pointOf(5, 9, digest(9))) } as const;
  const header = { prevIndex: 3 as LogIndex, prevHash: digest(3) };
  const bench = senderBench();
  bench.send({ kind: "sync", to: [0 as NodeId], ...header, segments, end });
  const { $case, value } = readBack(bench.sent[0]?.frame);
  t.is($case, "syncResponse");
  t.deepEqual(plain(value), plain({ node: self, ...header, entries: [...wireEntries, ...wireEntries], end }));
});

test("results are signed with their trailer, and go to the receiver, which has the client's connection", (t) => {
  const client = 7 as ClientId;
  const results = [
    { request: 4 as RequestId, index: 10 as LogIndex, outcome: new Uint8Array([1]) },
    { request: 5 as RequestId, index: 11 as LogIndex, outcome: new Uint8Array(0) },
  ];
  const encoded = new Uint8Array(100);
  let end = 0;
  for (const { request, index, outcome } of results) end = putResult(encoded, end, request, index, outcome);
  const bench = senderBench();
  const response = (): BodyOf<"commandResponse"> => {
    const [post] = receive(bench.state, {
      kind: "results",
      clients: [client],
      ends: [end],
      results: encoded.subarray(0, end),
      tags: [[0x0102_0304_0506, 2 ** 48 - 1]],
    });
    if (post?.mail.kind !== "reply" || post.to !== "receiver") throw new Error("no reply");
    t.is(post.mail.client, client);
    const body = readBack(post.mail.frame);
    if (body.$case !== "commandResponse") throw new Error("no response");
    return body.value;
  };
  for (const leader of [undefined, self, 258 as NodeId]) {
    receive(bench.state, { kind: "leader", leader, clients: [] });
    const named = leader === undefined ? 0 : leader + 1;
    const outcome = Uint8Array.of(0, 0, named >> 8, named & 255, 1, 2, 3, 4, 5, 6, ...Array(6).fill(255));
    const rows = [...results, { request: 0, index: 0, outcome }];
    t.deepEqual(plain(response()), plain({ node: self, client, results: rows, leading: leader === self }));
  }
  t.deepEqual(
    bench.sent.filter(({ to }) => to === self),
    [],
  );
});

/** `count` commands of the largest size. */
function largest(count: number): Entries {
  const one = entriesOf([commandOf(7, 1, new Uint8Array(payloadBytesMax))], [1]);
  return gather(
    Array.from({ length: count }, () => ({ entries: one, row: 0 })),
    (bytes) => new Uint8Array(bytes),
  );
}

test("a frame that peers would refuse is not sent, and does not block the next ones", (t) => {
  const bench = senderBench();
  const header = { term: 5 as Term, leader: self, prevIndex: 7 as LogIndex, prevHash: hash, endHash: hash };
  const append = (count: number): Outgoing => ({
    kind: "append",
    to: [3 as NodeId],
    header: { ...header, proof: undefined },
    entries: largest(count),
  });
  bench.send(append(64));
  t.deepEqual([bench.sent.length, bench.state.counters["frames too large"]], [0, 1]);
  bench.send(append(1));
  t.is(bench.sent.length, 1);
});

test("commands that fill more than one frame are relayed in several", (t) => {
  const bench = senderBench();
  bench.send({ kind: "relay", to: [3 as NodeId], entries: largest(150) });
  t.true(bench.sent.every(({ frame }) => frame.length <= frameBytesMax));
  const counts = bench.sent.map(({ frame }) => {
    const body = readBack(frame);
    return body.$case === "relay" ? body.value.commands.length : 0;
  });
  t.deepEqual([counts.length, counts.reduce((sum, count) => sum + count, 0)], [3, 150]);
});
