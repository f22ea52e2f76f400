/** Clients that follow the log: the reader answers from a store, and the learner accepts only what certificates prove. */
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import test from "ava";
import { type Io, type Question, receive, type State, start } from "../../actors/reader.ts";
import {
  createLearner,
  type Learner,
  type LearnerEffect,
  type LearnerEvent,
  learn,
} from "../../consensus/catch-up/learner.ts";
import { hasBegun, reportedCommitIndex } from "../../consensus/catch-up/node-reports.ts";
import { readAnswer } from "../../consensus/catch-up/read-answer.ts";
import { configuredBy } from "../../consensus/committed-change.ts";
import { createCheckpointWriter } from "../../ledger/snapshots/checkpoint-file.ts";
import { keepSnapshot, readSnapshotPart } from "../../ledger/snapshots/snapshot-files.ts";
import { openLogReader } from "../../ledger/store/log-reader.ts";
import { openStore } from "../../ledger/store/store.ts";
import { checksFor } from "../../pools/change-checks.ts";
import { sha256 } from "../../pools/sha256.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import { configurationOf, type InForce, inForceAtFirst } from "../../wire/configuration.ts";
import { lastOf } from "../../wire/entries.ts";
import { open } from "../../wire/envelope.ts";
import { chunkBytesMax } from "../../wire/limits.ts";
import { createProvenChanges, receiveProofs } from "../../wire/proven-changes.ts";
import type { Certificate, ClientId, Digest, LogIndex, NodeId } from "../../wire/types.ts";
import {
  certificate,
  chained,
  changeCommand,
  cluster,
  entriesOf,
  folderFor,
  genesis,
  headOf,
  optionsFor,
  segment,
  verify,
} from "../ledger/signed-cluster.ts";

const nodes = [0, 1, 2, 3] as NodeId[];

/** A store with committed segments of these sizes, each with a certificate, and some entries that are not committed. */
function storeWith(file: string, sizes: readonly number[]): Digest {
  const opened = openStore(optionsFor(file, { create: true }));
  if (!opened.ok) throw new Error(opened.reason);
  const store = opened.value;
  let [last, head] = [0, cluster];
  for (const size of sizes) {
    const append = segment(last + 1, head, size);
    [last, head] = [lastOf(append), headOf(append)];
    store.write([{ append, commit: certificate("commit", 1, last, head) }]);
  }
  store.write([{ append: segment(last + 1, head, 3) }]);
  store.close();
  return head;
}

type Bench = { readonly state: State; readonly frames: Map<number, Uint8Array>; now: number; wait: number };

/** A reader whose clock stands still. */
function readerOf(file: string): Bench & { readonly ask: (client: number, from: number) => Uint8Array | undefined } {
  const log = openLogReader(file, cluster);
  const io: Io = {
    commitIndex: log.commitIndex,
    configurations: (from) => log.changesAbove(from, 1_000_000),
    read: log.read,
    readSnapshot: (index, chunk) => readSnapshotPart(dirname(file), index, chunk),
    sign: () => new Uint8Array(64),
    reply: (connection, frame) => bench.frames.set(connection, frame),
    now: () => bench.now,
    later: (ms) => {
      bench.wait = ms;
    },
  };
  const state = start(
    { cluster, self: 0 as NodeId, hash: sha256, version: "0.2.0", rules: 1, servedBytesMax: 32 * 1024 * 1024 },
    io,
  );
  const bench: Bench = { state, frames: new Map(), now: 0, wait: 0 };
  return Object.assign(bench, {
    ask: (client: number, from: number) => {
      receive(state, { kind: "request", question: questionOf(client, from) });
      for (let turn = 0; turn < 100 && !bench.frames.has(client); turn++) {
        bench.now += bench.wait;
        receive(state, { kind: "later" });
      }
      const frame = bench.frames.get(client);
      bench.frames.delete(client);
      return frame;
    },
  });
}

function questionOf(client: number, from: number): Question {
  return { about: "log", client: client as ClientId, connection: client, fromIndex: from as LogIndex, wait: 1_000 };
}

function answerOf(frame: Uint8Array | undefined, node: NodeId): Extract<LearnerEvent, { kind: "answer" }> {
  const read = readAnswer(sha256, frame ?? new Uint8Array(), 0 as NodeId, cluster, createCommandReader(cluster));
  if (!read.ok) throw new Error(read.reason);
  return { kind: "answer", node, ...read.value };
}

function learner(): Learner {
  const from = { index: 0 as LogIndex, hash: cluster };
  return createLearner({ nodes, hash: sha256, verify, from, inForce: inForceAtFirst(genesis, cluster) });
}

const askedIn = (effects: readonly LearnerEffect[]) => effects.find((effect) => effect.kind === "ask");

test("a learner gets the whole committed log, also in parts, and none of the false entries of one node among four", (t) => {
  const file = join(folderFor(t), "store");
  const head = storeWith(file, [3, 5000, 1, 1200, 1000]);
  const reader = readerOf(file);
  const follower = learner();
  const seen: number[] = [];
  const lies = new Set<string>();
  let asked = askedIn(learn(follower, { kind: "tick", now: 1 }));
  for (let turn = 0; follower.index < 7204; turn++) {
    if (asked === undefined || turn > 40) return t.fail(`stuck at ${follower.index}`);
    const answer = answerOf(reader.ask(1, asked.fromIndex), asked.node);
    const effects = learn(follower, asked.node === 2 ? falsified(answer, turn) : answer);
    for (const effect of effects) {
      if (effect.kind === "committed")
        seen.push(...effect.segments.map(({ first, entries }) => first + entries.count - 1));
      if (effect.kind === "lied") lies.add(`${effect.node}: ${effect.reason}`);
    }
    asked = askedIn(effects) ?? askedIn(learn(follower, { kind: "tick", now: 100_000 * turn }));
  }
  t.deepEqual(seen, [3, 2051, 4099, 5004, 6204, 7204]);
  t.deepEqual(follower.hash, head);
  t.true(lies.size > 0 && [...lies].every((lie) => lie.startsWith("2: ")), [...lies].join("\n"));
  return undefined;
});

test("a node that never answers is asked once a minute, while others answer", (t) => {
  const follower = learner();
  const noNews = { prevIndex: 0 as LogIndex, prevHash: cluster, commit: undefined, commitIndex: 0 as LogIndex };
  const asked = new Map<NodeId, number>();
  for (let now = 0; now < 50_000; now += 100) {
    for (let ask = askedIn(learn(follower, { kind: "tick", now })); ask !== undefined;) {
      const { node } = ask;
      asked.set(node, (asked.get(node) ?? 0) + 1);
      const answer: Answer = { kind: "answer", node, header: { node, ...noNews }, entries: entriesOf([], []) };
      ask = node === 2 ? undefined : askedIn(learn(follower, answer));
    }
  }
  t.is(asked.get(2 as NodeId), 1);
  t.true([0, 1, 3].every((node) => (asked.get(node as NodeId) ?? 0) > 100));
});

type Answer = Extract<LearnerEvent, { kind: "answer" }>;

function falsified({ header, ...rest }: Answer, turn: number): Answer {
  const hash = header.prevHash.slice() as Digest;
  hash[0] = (hash[0] ?? 0) ^ (turn + 1);
  return { ...rest, header: { ...header, prevHash: hash } };
}

const lies: readonly [reason: RegExp, tell: (answer: Answer, commit: Certificate) => Answer][] = [
  [/do not continue the log/, (answer) => falsified(answer, 0)],
  [
    /certificate that does not hold: 2 of 3/,
    (answer, commit) => withCommit(answer, { ...commit, endorsements: commit.endorsements.slice(1) }),
  ],
  [
    /certificate that does not hold: validator 0/,
    (answer, commit) => withCommit(answer, certificate("replication", 1, commit.index, commit.hash)),
  ],
  [
    /their certificate does not cover/,
    (answer, { index }) => withCommit(answer, certificate("commit", 1, index, new Uint8Array(32) as Digest)),
  ],
  [/beyond their certificate/, (answer, { hash }) => withCommit(answer, certificate("commit", 1, 2, hash))],
  [/its entries do not reach/, (answer, { hash }) => withCommit(answer, certificate("commit", 1, 9, hash))],
  [
    /their certificate does not cover/,
    ({ entries, ...rest }) => {
      const leaves = entries.leaves.slice();
      leaves[0] = (leaves[0] ?? 0) ^ 1;
      return { ...rest, entries: { ...entries, leaves } };
    },
  ],
];

function withCommit({ header, ...rest }: Answer, commit: Certificate): Answer {
  return { ...rest, header: { ...header, commit } };
}

test("an up-to-date learner asks again at the next tick, so that entries share answers", (t) => {
  const file = join(folderFor(t), "store");
  storeWith(file, [3]);
  const follower = learner();
  const asked = askedIn(learn(follower, { kind: "tick", now: 1 }));
  if (asked === undefined) return t.fail("asks nobody");
  const effects = learn(follower, answerOf(readerOf(file).ask(1, asked.fromIndex), asked.node));
  t.deepEqual([follower.index, askedIn(effects)], [3 as LogIndex, undefined]);
  t.is(askedIn(learn(follower, { kind: "tick", now: 101 }))?.fromIndex, 4 as LogIndex);
  return undefined;
});

test("a learner in a hurry asks at once, but never twice at a time", (t) => {
  const file = join(folderFor(t), "store");
  storeWith(file, [3]);
  const follower = learner();
  const asked = askedIn(learn(follower, { kind: "tick", now: 1 }));
  learn(follower, answerOf(readerOf(file).ask(1, 1), asked?.node ?? (0 as NodeId)));
  t.like(askedIn(learn(follower, { kind: "hurry" })), { fromIndex: 4 });
  t.deepEqual(learn(follower, { kind: "hurry" }), []);
});

test("forged chunks are refused and cost only the time until another node answers", (t) => {
  const file = join(folderFor(t), "store");
  storeWith(file, [3]);
  const answer = answerOf(readerOf(file).ask(1, 1), 0 as NodeId);
  const { commit } = answer.header;
  if (commit === undefined) return t.fail("no certificate");
  for (const [reason, tell] of lies) {
    const follower = learner();
    learn(follower, { kind: "tick", now: 1 });
    const [lied, next] = learn(follower, tell(answer, commit));
    t.regex(lied?.kind === "lied" ? lied.reason : "believed", reason);
    t.like(next, { kind: "ask", node: 1, fromIndex: 1 });
    t.is(learn(follower, { ...answer, node: 1 as NodeId })[0]?.kind, "committed");
  }
  return undefined;
});

test("a node that closes the connection is left for another one", (t) => {
  const follower = learner();
  t.like(learn(follower, { kind: "tick", now: 1 }), [{ kind: "ask", node: 0, fromIndex: 1, wait: 0 }]);
  t.like(learn(follower, { kind: "failed", node: 0 as NodeId }), [{ kind: "ask", node: 1 }]);
  for (const node of [1, 2, 3]) learn(follower, { kind: "failed", node: node as NodeId });
  t.deepEqual(learn(follower, { kind: "tick", now: 2 }), [], "none is asked again at once");
  t.like(learn(follower, { kind: "tick", now: 300 }), [{ kind: "ask", node: 0 }]);
});

/** A store in which entry 4 removes client 2 and entries 5 to 7 are certified by the next configuration. */
function changedStore(file: string): InForce {
  const opened = openStore(optionsFor(file, { create: true }));
  if (!opened.ok) throw new Error(opened.reason);
  const store = opened.value;
  const before = segment(1, cluster, 3);
  const step = { $case: "remove", value: { role: "client", id: 2 } } as const;
  const change = chained(4, headOf(before), entriesOf([changeCommand(0, [step])], [1]));
  const configured = configuredBy(configurationOf(genesis), [change]);
  if (configured === undefined) throw new Error("not a change");
  store.write([
    { append: before },
    { append: change, commit: certificate("commit", 1, 4, headOf(change)), configured },
  ]);
  const after = segment(5, headOf(change), 3);
  const commit = certificate("commit", 1, 7, headOf(after), undefined, configured.origin.hash);
  store.write([{ append: after, commit }]);
  store.close();
  return configured;
}

test("a learner checks what follows a change with the next configuration", (t) => {
  const file = join(folderFor(t), "store");
  const configured = changedStore(file);
  const reader = readerOf(file);
  const follower = learner();
  learn(follower, { kind: "tick", now: 1 });
  const first = answerOf(reader.ask(1, 1), 0 as NodeId);
  const [committed, changed, asked] = learn(follower, first);
  t.like(committed, { kind: "committed", certificate: { index: 4 } });
  t.deepEqual(changed, { kind: "configured", inForce: configured });
  t.like(asked, { kind: "ask", node: 1, fromIndex: 5 });
  t.is(learn(follower, answerOf(reader.ask(1, 5), 1 as NodeId))[0]?.kind, "committed");
  t.is(follower.index, 7 as LogIndex);

  const liar = learner();
  learn(liar, { kind: "tick", now: 1 });
  const { commit } = first.header;
  const [lied] = learn(liar, {
    ...first,
    header: { ...first.header, commit: commit && { ...commit, index: 5 as LogIndex } },
  });
  t.like(lied, { kind: "lied", reason: "entries behind a change, with one certificate for both" });
});

test("a node sends the head and the chunks of its two newest snapshots", async (t) => {
  const folder = folderFor(t);
  const file = join(folder, "store");
  storeWith(file, [3]);
  const reader = readerOf(file);
  const ask = (index: number, chunk: number) => {
    const question = { ...questionOf(1, index), about: "snapshot", chunk } as const;
    receive(reader.state, { kind: "request", question });
    reader.now += 1_000;
    receive(reader.state, { kind: "later" });
    const answer = open(reader.frames.get(1) ?? new Uint8Array(), cluster);
    if (!answer.ok || answer.value.body.$case !== "snapshotResponse") throw new Error("no part of a snapshot");
    const { index: found, content } = answer.value.body.value;
    return [found, content.length, content[0]];
  };
  t.deepEqual(ask(0, 0), [0, 0, undefined]);
  for (const index of [10, 20, 30]) {
    const writer = createCheckpointWriter(join(folder, "checkpoint"), 1, index);
    writer.write(new Uint8Array(chunkBytesMax + 7).fill(index));
    await writer.end(Uint8Array.of(index));
    await writer.keep();
    await keepSnapshot(join(folder, "checkpoint"), index as LogIndex, Uint8Array.of(index, 1, 2));
  }
  t.deepEqual(ask(0, 0), [30, 3, 30]);
  t.deepEqual(
    [ask(20, 1), ask(20, 2), ask(20, 3)],
    [
      [20, chunkBytesMax, 20],
      [20, 7, 20],
      [20, 0, undefined],
    ],
  );
  t.deepEqual(ask(10, 0), [10, 0, undefined]);
  t.deepEqual(readdirSync(folder).filter((name) => name.startsWith("snapshot")).length, 4);
});

test("the proofs in a report lead to the present members, also a learner that is far behind", (t) => {
  const file = join(folderFor(t), "store");
  const configured = changedStore(file);
  const reader = readerOf(file);
  const about = "configuration";
  receive(reader.state, { kind: "request", question: { ...questionOf(1, 1), about, fromIndex: 0 as LogIndex } });
  receive(reader.state, { kind: "later" });
  const frame = reader.frames.get(1) ?? new Uint8Array();
  const first = inForceAtFirst(genesis, cluster);
  const changes = createProvenChanges(sha256, checksFor(cluster), first);
  const answer = receiveProofs(changes, 0 as NodeId, frame);
  const newest = changes.newest.inForce;
  t.deepEqual(newest, configured);
  t.is(answer?.report, undefined, "this reader signs nothing valid: what it says of itself does not count");

  const reports = new Map(
    [0, 1, 2].map((id) => [id as NodeId, { commitIndex: 7 + id, configurationIndex: 4 } as never]),
  );
  t.is(reportedCommitIndex(reports, newest), 8 as LogIndex, "an honest node has it");
  t.true(hasBegun(reports, newest));
  reports.delete(2 as NodeId);
  t.false(hasBegun(reports, newest), "the removed nodes may be needed");
});

test("a request for the configuration does not wait for one for the log, and says how far the node is", (t) => {
  const file = join(folderFor(t), "store");
  storeWith(file, [3]);
  const reader = readerOf(file);
  receive(reader.state, { kind: "request", question: questionOf(1, 4) });
  receive(reader.state, { kind: "request", question: { ...questionOf(1, 1), about: "configuration" } });
  receive(reader.state, { kind: "later" });
  const answer = open(reader.frames.get(1) ?? new Uint8Array(), cluster);
  const value = {
    node: 0,
    fromIndex: 1,
    proofs: [],
    configurationIndex: 0,
    commitIndex: 3,
    version: "0.2.0",
    rules: 1,
  };
  t.deepEqual(answer.ok && answer.value.body, { $case: "configurationResponse", value } as unknown);
  t.is(reader.state.waiting.size, 1, "the other request still waits for news");
});

test("a client that asked for the configuration gets later changes too", (t) => {
  const file = join(folderFor(t), "store");
  storeWith(file, [3]);
  const reader = readerOf(file);
  receive(reader.state, {
    kind: "request",
    question: { ...questionOf(1, 1), about: "configuration", fromIndex: 0 as LogIndex },
  });
  for (const _ of [1, 2, 3]) {
    receive(reader.state, { kind: "later" });
    reader.now += reader.wait;
  }
  t.is(reader.state.counters.answers, 1, "nothing has changed");
  const configurations = () => ({ newest: 9 as LogIndex, proofs: [] });
  const changed: State = { ...reader.state, io: { ...reader.state.io, configurations } };
  for (const _ of [1, 2, 3]) {
    receive(changed, { kind: "later" });
    reader.now += reader.wait;
  }
  t.is(reader.state.counters.answers, 2, "once");
  const answer = open(reader.frames.get(1) ?? new Uint8Array(), cluster);
  t.like(answer.ok && answer.value.body.value, { fromIndex: 0, configurationIndex: 9 });
  receive(changed, { kind: "closed", connection: 1 });
  t.is(changed.told.size, 0, "closed connections must not displace open ones");
});

test("a reader keeps the newest request of each client, in turn and within the bounds", (t) => {
  const file = join(folderFor(t), "store");
  storeWith(file, [2048, 2048]);
  const reader = readerOf(file);
  for (const from of [1, 9, 2049]) receive(reader.state, { kind: "request", question: questionOf(1, from) });
  receive(reader.state, { kind: "request", question: questionOf(2, 1) });
  receive(reader.state, { kind: "later" });
  t.deepEqual([...reader.frames.keys()], [1], "one answer at a time");
  t.is(Number(answerOf(reader.frames.get(1), 0 as NodeId).header.prevIndex), 2048, "of the newest request");
  t.true(reader.wait > 5, "the next one waits for its share of the bytes");
  receive(reader.state, { kind: "later" });
  t.is(reader.frames.size, 1);
  reader.now += reader.wait;
  receive(reader.state, { kind: "later" });
  t.deepEqual([...reader.frames.keys()], [1, 2]);
  for (let client = 3; client <= 70; client++)
    receive(reader.state, { kind: "request", question: questionOf(client, 1) });
  t.is(reader.state.waiting.size, 68, "one request of each client");

  const { header } = answerOf(readerOf(file).ask(1, 4097), 0 as NodeId);
  t.like(header, { commit: undefined, commitIndex: 4096 }, "entries that are not committed are not sent");
});

test("300 members get the configuration, while 70 others wait for new entries", (t) => {
  const file = join(folderFor(t), "ledger.sqlite");
  storeWith(file, [3]);
  const bench = readerOf(file);
  const ask = (question) => receive(bench.state, { kind: "request", question });
  for (let client = 1; client <= 70; client++) ask({ ...questionOf(client, 100), wait: 1000 });
  for (let client = 101; client <= 400; client++)
    for (let again = 0; again < 3; again++) ask({ ...questionOf(client, 0), about: "configuration" });
  t.is(bench.state.waiting.size, 370);
  for (; bench.now < 500; bench.now++) receive(bench.state, { kind: "later" });
  t.deepEqual(
    [...bench.frames.keys()],
    Array.from({ length: 300 }, (_, at) => 101 + at),
  );
});

test("a stream of requests from one client does not postpone the answer to another", (t) => {
  const file = join(folderFor(t), "ledger.sqlite");
  storeWith(file, [3]);
  const bench = readerOf(file);
  let firesAt = Infinity;
  // A real timer takes a millisecond at least.
  const later = (ms: number) => {
    firesAt = bench.now + Math.max(1, ms);
  };
  const state = start(bench.state.config, { ...bench.state.io, later });
  receive(state, { kind: "request", question: questionOf(1, 1) });
  for (; bench.now < 2; bench.now += 0.5) {
    if (bench.now >= firesAt) receive(state, { kind: "later" });
    receive(state, { kind: "request", question: { ...questionOf(2, 100), wait: 1000 } });
  }
  t.deepEqual([...bench.frames.keys()], [1]);
});
