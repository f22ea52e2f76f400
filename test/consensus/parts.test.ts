/** Answers in parts, bounds on what is not committed, and what a peer can draw from a node: cores that hand on each other's messages. */
import test from "ava";
import type { Bounds } from "../../consensus/bounds.ts";
import type { Effect, Event } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { hashAt, hashAtHand, lastHash, lastIndex } from "../../consensus/tail.ts";
import { gather } from "../../wire/entries.ts";
import type { Certificate, Digest, LogIndex, Nack, NodeId, SyncRequest, Term } from "../../wire/types.ts";
import {
  append,
  certificate,
  chainAfter,
  commands,
  config,
  core,
  enterAsHub,
  genesis,
  leading,
  messages,
  point,
  proof,
  signature,
  ticks,
} from "./bench.ts";

const mega = 1024 * 1024;
const bounds: Bounds = {
  uncommitted: { entries: 9, bytes: mega },
  accepted: { entries: 12, bytes: mega },
  message: { entries: 6, bytes: mega },
  part: { entries: 4, bytes: mega },
};

const requestsTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

/** A part of the log with these requests, as `node` answers with it; `instead` signs other requests for the same certificate. */
function part(state: State, node: number, from: number, to: number, end: Certificate, instead = 0): Event {
  const prev = chainAfter(state, 0, genesis, commands(requestsTo(from - 1), 1));
  const entries = commands(
    requestsTo(to)
      .slice(from - 1)
      .map((request) => request + instead),
    1,
  );
  const header = { node: node as NodeId, prevIndex: (from - 1) as LogIndex, prevHash: prev };
  return { kind: "syncResponse", header: { ...header, end: { $case: "commit", value: end } }, entries };
}

/** A node that has just asked node 1 for what a certificate at index 10 covers. */
function asking(): { state: State; end: Certificate } {
  const state = core({ bounds });
  const end = certificate(1, 10, chainAfter(state, 0, genesis, commands(requestsTo(10), 1)));
  step(state, { kind: "committed", certificate: end });
  const asked = messages(ticks(state, 11));
  if (asked.at(-1) !== "SYNC?(1) to 1") throw new Error(`asked ${asked}`);
  return { state, end };
}

/** The SYNC requests among these effects. */
function questions(effects: readonly Effect[]): SyncRequest[] {
  return effects.flatMap((effect) => {
    const body = effect.kind === "send" && effect.message.kind === "body" ? effect.message.body : undefined;
    return body?.$case === "syncRequest" ? [body.value] : [];
  });
}

/** The SYNC answers among these effects, as they arrive. */
function answers(effects: readonly Effect[], node: number): Event[] {
  return effects.flatMap((effect): Event[] => {
    if (effect.kind !== "send" || effect.message.kind !== "sync") return [];
    const { prevIndex, prevHash, segments, end } = effect.message;
    const rows = segments.flatMap(({ entries }) =>
      Array.from({ length: entries.count }, (_, row) => ({ entries, row })),
    );
    const entries = gather(rows, (bytes) => new Uint8Array(bytes));
    return [{ kind: "syncResponse", header: { node: node as NodeId, prevIndex, prevHash, end }, entries }];
  });
}

test("parts of an answer take effect only once they reach their certificate", (t) => {
  const { state, end } = asking();
  t.deepEqual(messages(step(state, part(state, 1, 1, 4, end))), ["SYNC?(5) to 1"]);
  t.deepEqual(messages(step(state, part(state, 1, 5, 8, end))), ["SYNC?(9) to 1"]);
  t.is(state.tail.base, 0 as LogIndex);
  const effects = step(state, part(state, 1, 9, 10, end));
  const applied = effects.flatMap((effect) => (effect.kind === "apply" ? effect.segments : []));
  t.is(
    applied.reduce((sum, { entries }) => sum + entries.count, 0),
    10,
  );
  t.is(state.tail.base, 10 as LogIndex);
});

test("parts that do not reach the certificate are dropped, and another node is asked from the beginning", (t) => {
  const { state, end } = asking();
  step(state, part(state, 1, 1, 4, end, 100));
  const wrong = part(state, 1, 5, 8, end);
  t.deepEqual(messages(step(state, wrong)), [], "does not follow on what it sent before");
  t.is(state.sync.gathered, undefined);
  t.deepEqual(
    messages(ticks(state, 100))
      .filter((text) => text.startsWith("SYNC?"))
      .slice(0, 1),
    ["SYNC?(1) to 2"],
  );
  for (const [from, to] of [
    [1, 4],
    [5, 8],
    [9, 10],
  ] as const)
    step(state, part(state, state.sync.askedNode ?? 0, from, to, end));
  t.is(state.tail.base, 10 as LogIndex);
});

test("parts are not kept if they are unrequested, small, or from two nodes", (t) => {
  const { state, end } = asking();
  t.deepEqual(step(state, part(state, 2, 1, 4, end)), [], "of a node that was not asked");
  step(state, part(state, 1, 1, 3, end));
  t.is(state.sync.gathered, undefined, "smaller than an honest one");
  step(state, part(state, 1, 1, 4, end));
  step(state, part(state, 2, 5, 8, end));
  t.is(state.sync.gathered?.segments.length, 1);
});

test("the entries up to a lock also come in parts, from the log and from the displaced suffix", (t) => {
  const voter = core({ bounds });
  step(voter, append(voter, 1, 1, requestsTo(10), { proof: proof(1, 1) }));
  const lock = certificate(1, 10, lastHash(voter.tail));
  step(voter, { kind: "replicated", certificate: lock });
  // Another leader displaces all but the first entries: the chain runs through both.
  const prevHash = chainAfter(voter, 0, genesis, commands(requestsTo(3), 1));
  step(voter, append(voter, 2, 2, [77], { prevIndex: 3, prevHash, proof: proof(2, 2) }));
  t.is(voter.displaced.length, 1);

  const candidate = core({ bounds });
  enterAsHub(candidate, 4);
  const refusal = { term: 4 as Term, voter: 1 as NodeId, candidate: 0 as NodeId, lock: point(0, 0, genesis) };
  const value = { ...refusal, granted: false, voterLock: lock };
  let effects = step(candidate, { kind: "requestVoteResponse", value, signature });
  let parts = 0;
  for (let [question] = questions(effects); question !== undefined; [question] = questions(effects)) {
    ticks(voter, 5);
    const [answer] = answers(step(voter, { kind: "syncRequest", value: question }), 1);
    if (answer === undefined) return t.fail(`no answer from ${question.fromIndex} on`);
    effects = step(candidate, answer);
    parts++;
  }
  t.is(parts, 2);
  t.is(Number(candidate.lock?.index), 10);
  t.deepEqual(lastHash(candidate.tail), lock.hash);
  return undefined;
});

/** A candidate, and a function by which a voter refuses it with a lock at this index. */
function refused() {
  const state = core({ bounds });
  enterAsHub(state, 4);
  const lockAt = (index: number) =>
    certificate(1, index, chainAfter(state, 0, genesis, commands(requestsTo(index), 1)));
  const refuse = (voter: number, index: number): string[] => {
    const refusal = { term: 4 as Term, voter: voter as NodeId, candidate: 0 as NodeId, lock: point(0, 0, genesis) };
    const value = { ...refusal, granted: false, voterLock: lockAt(index) };
    return messages(step(state, { kind: "requestVoteResponse", value, signature }));
  };
  return { state, lockAt, refuse };
}

test("a liar cannot hold a candidate's request by showing ever higher locks", (t) => {
  const { refuse } = refused();
  t.like(refuse(1, 5), { length: 1 });
  t.deepEqual(refuse(1, 6), []);
  t.like(refuse(2, 7), { length: 1 }, "another voter is asked at once");
});

test("a liar cannot hold a candidate's request by repeating a part", (t) => {
  for (const $case of ["replication", "commit"] as const) {
    const { state, lockAt, refuse } = refused();
    refuse(1, 10);
    const end = { $case, value: lockAt(10) };
    const header = { node: 1 as NodeId, prevIndex: 0 as LogIndex, prevHash: genesis, end };
    const first: Event = { kind: "syncResponse", header, entries: commands(requestsTo(4), 1) };
    t.like(questions(step(state, first)), [{ fromIndex: 5 }]);
    t.deepEqual(step(state, first), []);
  }
});

test("a leader's uncommitted entries fit into one answer", (t) => {
  const state = leading({ bounds, windowBatches: 99, batchCommandsMax: 3 });
  step(state, { kind: "commands", entries: commands(requestsTo(30)) });
  t.is(Number(lastIndex(state.tail)), 9);
  step(state, { kind: "committed", certificate: certificate(4, 3, hashAt(state.tail, 3 as LogIndex) ?? genesis) });
  t.is(Number(lastIndex(state.tail)), 12);
});

test("a new leader drops entries above its lock and beyond the limit", (t) => {
  for (const [lockIndex, kept] of [
    [0, 9],
    [11, 11],
  ] as const) {
    const old = core();
    for (const request of requestsTo(14))
      step(old, append(old, 1, 1, [request], request === 1 ? { proof: proof(1, 1) } : {}));
    const lock =
      lockIndex === 0 ? undefined : certificate(1, lockIndex, hashAt(old.tail, lockIndex as LogIndex) ?? genesis);
    const state = core({ bounds }, { term: 1 as Term, tail: old.tail.segments, lock });
    enterAsHub(state, 4);
    const at = point(lock?.term ?? 0, lockIndex, lock?.hash ?? genesis);
    for (const voter of [0, 1, 2] as NodeId[]) {
      const grant = { term: 4 as Term, voter, candidate: 0 as NodeId, lock: at, granted: true, voterLock: undefined };
      step(state, { kind: "requestVoteResponse", value: grant, signature });
    }
    t.is(state.role.kind, "leader");
    t.is(Number(lastIndex(state.tail)), kept);
  }
});

test("a follower limits its uncommitted log, but accepts everything up to the election's lock", (t) => {
  const state = core({ bounds });
  step(state, append(state, 1, 1, requestsTo(10), { proof: proof(1, 1) }));
  t.deepEqual(messages(step(state, append(state, 1, 1, [11, 12, 13]))), ["NACK(1, last 10, commit 0) to 1"]);
  t.deepEqual(messages(step(state, append(state, 1, 1, [11, 12]))), ["AER(1, 12) to everyone, once durable"]);
  const end = chainAfter(state, 12, lastHash(state.tail), commands([13, 14, 15], 1));
  const proved = proof(2, 2, point(1, 15, end));
  t.deepEqual(messages(step(state, append(state, 2, 2, [13, 14, 15], { entryTerm: 1, proof: proved }))), [
    "AER(2, 15) to everyone, once durable",
  ]);
});

test("a follower with another log names the last entry that is its leader's, so each message brings more", (t) => {
  const state = core({ bounds });
  step(state, append(state, 1, 1, requestsTo(10), { proof: proof(1, 1) }));
  // The next leader has other entries from index 3 on, in more than one message.
  const end = { prevIndex: 9, prevHash: config.hash(Buffer.from("its log")) as Digest };
  t.deepEqual(messages(step(state, append(state, 2, 2, [], { ...end, proof: proof(2, 2) }))), [
    "NACK(2, last 10, commit 0) to 2",
  ]);
  step(state, append(state, 2, 2, [1, 2], { prevIndex: 0, entryTerm: 1 }));
  t.deepEqual(messages(step(state, append(state, 2, 2, [], end))), ["NACK(2, last 2, commit 0) to 2"]);
  step(state, append(state, 2, 2, [21, 22], { prevIndex: 2 }));
  t.deepEqual(messages(step(state, append(state, 2, 2, [], end))), ["NACK(2, last 4, commit 0) to 2"]);
});

test("answers to NACKs and SYNC requests are limited for each heartbeat, even if the requests vary", (t) => {
  const state = leading({ bounds, windowBatches: 99, heartbeatTicks: 10, batchCommandsMax: 3 });
  step(state, { kind: "commands", entries: commands(requestsTo(9)) });
  const { tail, config } = state;
  let entries = 0;
  for (let asked = 0; asked < 1000; asked++) {
    const lastIndexTold = (asked % 9) as LogIndex;
    const value: Nack = {
      term: 4 as Term,
      node: 3 as NodeId,
      lastIndex: lastIndexTold,
      lastHash: hashAt(tail, lastIndexTold) ?? genesis,
      commitIndex: 0 as LogIndex,
    };
    for (const effect of step(state, { kind: "nack", value }))
      if (effect.kind === "send" && effect.message.kind === "append") entries += effect.message.entries?.count ?? 0;
    if (asked % 100 === 99) step(state, { kind: "tick" });
  }
  t.true(entries <= 3 * bounds.message.entries, `${entries} entries in ${config.heartbeatTicks} ticks`);
  t.true(entries > 0);
});

test("a follower that is far behind gets heartbeats only, and entries again once it can use them", (t) => {
  const state = leading({ windowBatches: 99, batchCommandsMax: 1000 });
  const commit = (): void => {
    step(state, { kind: "committed", certificate: certificate(4, lastIndex(state.tail), lastHash(state.tail)) });
  };
  let request = 0;
  const propose = (count: number): string[] => {
    const entries = commands(Array.from({ length: count }, () => ++request));
    return messages(step(state, { kind: "commands", entries })).filter((text) => text.startsWith("AE("));
  };
  for (let batch = 0; batch < 20; batch++) {
    propose(1000);
    commit();
  }
  const complain = (index: LogIndex): Effect[] => {
    const lastHash = hashAtHand(state.tail, index) ?? genesis;
    const value = { term: 4 as Term, node: 3 as NodeId, lastIndex: index, lastHash, commitIndex: index };
    return step(state, { kind: "nack", value });
  };
  const help = complain(5 as LogIndex);
  t.is(help[0]?.kind, "serve");
  t.deepEqual(messages(help.slice(1)), ["AE(4, 20000+0, EP) to 3"], "so that it asks for the rest by itself");
  t.deepEqual(propose(1000), ["AE(4, 20000+1000) to 1,2"]);
  ticks(state, 3);
  propose(1000);
  t.true(messages(ticks(state, 2)).includes("AE(4, 22000+0) to 3"), "a heartbeat, which it complains of");
  for (let index = 5000; index < 10_000; index += 1500) {
    t.deepEqual(complain(index as LogIndex), [], "it helps itself");
    ticks(state, 5);
  }
  commit();
  propose(1000);
  t.deepEqual(messages(complain(20000 as LogIndex)), [
    "AE(4, 20000+1000, EP) to 3",
    "AE(4, 21000+1000) to 3",
    "AE(4, 22000+1000) to 3",
  ]);
  t.deepEqual(propose(1000), ["AE(4, 23000+1000) to others"]);
});

test("on slow links a node soon requests each part of the log about once", (t) => {
  const { state } = asking();
  step(state, { kind: "committed", certificate: certificate(1, 1000, genesis) });
  const asked: number[] = [];
  for (let chunk = 0; chunk < 10; chunk++) {
    // An answer takes thirty heartbeats, and ends in a certificate of its own.
    const from = chunk * 4 + 1;
    const hash = chainAfter(state, 0, genesis, commands(requestsTo(from + 3), 1));
    asked.push(messages(ticks(state, 150)).filter((text) => text.startsWith("SYNC?")).length);
    step(state, part(state, 1, from, from + 3, certificate(1, from + 3, hash)));
  }
  t.is(Number(state.tail.base), 40);
  t.true(asked.slice(-5).reduce((sum, more) => sum + more, 0) <= 5, `repeated ${asked}`);
});

test("while an answer is verified the next one is asked for, once at each commit index", (t) => {
  const { state } = asking();
  const arriving = (node: number, index: number) =>
    messages(step(state, { kind: "answerArriving", node: node as NodeId, index: index as LogIndex }));
  const first = certificate(1, 4, chainAfter(state, 0, genesis, commands(requestsTo(4), 1)));
  t.deepEqual(arriving(2, 4), [], "of a node that was not asked");
  t.deepEqual(arriving(1, 4), ["SYNC?(5) to 1"]);
  t.deepEqual(arriving(1, 6), [], "nothing has come of the answer before");
  t.deepEqual(
    messages(step(state, part(state, 1, 1, 4, first))).filter((text) => text.startsWith("SYNC?")),
    ["SYNC?(7) to 1"],
  );
  t.is(state.tail.base, 4 as LogIndex);
});
