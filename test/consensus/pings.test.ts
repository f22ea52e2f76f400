/**
 * docs/internals/elections.md, Sending, Forgetting, Asking, Entering, Standing. The shortest election timeout is 50 ticks, so a turn
 * is 12.5 ticks, and pings are 10 ticks apart. scenarios/pings.txt shows these rules in whole clusters.
 */
import test from "ava";
import type { Effect } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import type { NodeId, Term, TermProof } from "../../wire/types.ts";
import {
  append,
  certificate,
  core,
  enterAsHub,
  following,
  genesis,
  greetAll,
  leading,
  messages,
  ping,
  proof,
  requestVote,
  ticks,
  timeout,
  timeoutCertificate,
} from "./bench.ts";

const pingsIn = (effects: readonly Effect[]): string[] => messages(effects).filter((text) => text.startsWith("PING("));
const toAll = (text: string): string[] => [1, 2, 3].map((node) => `${text} to ${node}`);
const isHub = (state: State): boolean => state.hubTick !== undefined;

/** Node 0 in term 1, at the tick of its first pings: its leader has been silent for the shortest election timeout. */
function seeking(): State {
  const state = greetAll(following(1, 1));
  ticks(state, 50);
  return state;
}

/** Ticks of a follower whose leader, node 1, sends a heartbeat before each. */
function ticksWithLeader(state: State, count: number): Effect[] {
  return Array.from({ length: count }, () => [
    ...step(state, append(state, state.term, 1, [])),
    ...ticks(state, 1),
  ]).flat();
}

test("neither a leader nor its follower pings in a healthy cluster", (t) => {
  t.deepEqual(pingsIn(ticks(greetAll(leading()), 500)), []);
  t.deepEqual(pingsIn(ticksWithLeader(greetAll(following(1, 1)), 500)), []);
});

test("a node without progress pings all validators five times in the shortest election timeout, until it sees progress", (t) => {
  const state = greetAll(following(1, 1));
  t.deepEqual(pingsIn(ticks(state, 49)), []);
  t.deepEqual(pingsIn(ticks(state, 1)), toAll("PING(1, seeking)"));
  t.deepEqual(pingsIn(ticks(state, 9)), []);
  t.deepEqual(pingsIn(ticks(state, 1)), toAll("PING(1, seeking)"));
  t.is(pingsIn(ticks(state, 50)).length, 5 * 3);
  step(state, append(state, 2, 1, [], { proof: proof(2, 1) }));
  t.deepEqual(pingsIn(ticksWithLeader(state, 100)), []);
});

test("a node that enters a term sends no pings during its first turn", (t) => {
  const state = greetAll(following(1, 1));
  t.deepEqual(pingsIn([1, 2, 3].flatMap((node) => step(state, timeout(2, node)))), []);
  t.deepEqual(pingsIn(ticks(state, 12)), []);
  t.deepEqual(pingsIn(ticks(state, 1)), toAll("PING(2, seeking)"));
});

test("a node that sees progress pings only a peer that is seeking, while that peer's ping counts", (t) => {
  const state = greetAll(following(1, 1));
  t.deepEqual(pingsIn(step(state, ping(1, 3))), []);
  t.deepEqual(pingsIn(step(state, ping(1, 2, { seeking: true }))), ["PING(1, hears) to 2"]);
  t.deepEqual(pingsIn(ticksWithLeader(state, 200)), Array(4).fill("PING(1, hears) to 2"));
});

test("only good news is sent early", (t) => {
  const state = seeking();
  const hear = (node: number, hears: boolean): string[] => pingsIn(step(state, ping(1, node, { hears })));
  t.deepEqual(hear(2, true), ["PING(1, seeking, hears) to 2"]);
  t.deepEqual(hear(2, true), []);
  t.deepEqual(hear(3, true), [
    "PING(1, seeking, hub) to 1",
    "PING(1, seeking, hears, hub) to 2",
    "PING(1, seeking, hears, hub) to 3",
  ]);
  // A liar changes its claim all the time.
  for (const hears of [false, true, false, true, false]) {
    t.deepEqual(hear(3, hears), []);
    t.is(isHub(state), hears);
  }
  t.is(pingsIn(ticks(state, 10)).at(-1), "PING(1, seeking, hears) to 3");
});

test("a ping counts for the shortest election timeout", (t) => {
  const state = seeking();
  for (const node of [2, 3]) step(state, ping(1, node, { hears: true }));
  ticks(state, 49);
  t.true(isHub(state));
  t.deepEqual(pingsIn(ticks(state, 1)), toAll("PING(1, seeking)"));
  t.false(isHub(state));
});

test("a ping is forgotten when its connection closes, and its sender gets no ping until it greets again", (t) => {
  const state = seeking();
  for (const node of [2, 3]) step(state, ping(1, node, { hears: true }));
  step(state, { kind: "disconnected", node: 3 as NodeId });
  t.deepEqual(pingsIn(ticks(state, 10)), ["PING(1, seeking) to 1", "PING(1, seeking, hears) to 2"]);
  t.false(isHub(state));
  t.deepEqual(pingsIn(ticks(greetAll(state), 1)), ["PING(1, seeking) to 3"]);
});

test("a ping of an earlier term than the sender's last one changes nothing", (t) => {
  const state = greetAll(core());
  enterAsHub(state, 2);
  for (const node of [2, 3]) step(state, ping(1, node));
  t.true(isHub(state));
  for (const node of [2, 3]) step(state, ping(2, node));
  t.false(isHub(state));
});

test("a leader that stops says that it hears nobody, so its TO makes no node a hub", (t) => {
  const leader = greetAll(leading());
  t.deepEqual(messages(step(leader, { kind: "stopping" })), [...toAll("PING(4)"), "TO(5) to everyone"]);
  for (const hasLastPing of [false, true]) {
    const state = greetAll(following(3, 1));
    if (hasLastPing) step(state, ping(3, 1));
    for (const node of [1, 0, 2]) step(state, timeout(4, node));
    t.is(state.role.kind, hasLastPing ? "follower" : "candidate");
  }
});

test("TOs for later terms than the next are ignored, and not kept", (t) => {
  const state = seeking();
  t.deepEqual(
    [1, 2, 3].flatMap((node) => step(state, timeout(3, node))),
    [],
  );
  for (const node of [1, 2, 3]) step(state, timeout(2, node));
  step(state, timeout(3, 0));
  t.is(Number(state.term), 2);
});

test("a TO for a past term gets no answer from a node whose peer reads pings", (t) => {
  const state = greetAll(following(3, 1));
  ticksWithLeader(state, 20);
  t.deepEqual(
    [1, 2, 3].flatMap((term) => step(state, timeout(term, 2))),
    [],
  );
});

const proofsOfTerm4: readonly TermProof[] = [
  { $case: "timeout", value: timeoutCertificate(4) },
  { $case: "election", value: proof(4, 1) },
  { $case: "replication", value: certificate(4, 1, genesis) },
  { $case: "commit", value: certificate(4, 1, genesis) },
];

const writesIn = (effects: readonly Effect[]): unknown[] =>
  effects.filter((effect) => effect.kind === "write").map(({ write }) => write);

for (const termProof of proofsOfTerm4) {
  const kind = termProof.$case;

  test(`a ping's ${kind} proof brings a node into its term, is stored with the term, and is shown to peers that are behind`, (t) => {
    const state = greetAll(following(1, 1));
    t.deepEqual(step(state, ping(4, 2)), [], "a claim is no proof");
    t.deepEqual(writesIn(step(state, ping(4, 2, { proof: termProof }))), [{ term: 4, termProof }]);
    t.deepEqual(step(state, ping(4, 2, { proof: termProof })), []);
    t.deepEqual(messages(step(state, ping(3, 3))), [`PING(4, hears, ${kind} proof) to 3`]);
  });

  test(`a restarted node shows its stored ${kind} proof, but does not stand with it`, (t) => {
    const state = greetAll(core({}, { term: 4 as Term, termProof }));
    t.deepEqual(messages(step(state, ping(3, 3))), [`PING(4, hears, ${kind} proof) to 3`]);
    // Node 0 has rank 0. Its peers show it the timeout certificate again, in pings and in an RV.
    for (let tick = 0; tick < 200; tick++) {
      enterAsHub(state, 4);
      ticks(state, 1);
    }
    step(state, requestVote(4, 1));
    t.true(isHub(state));
    t.is(state.role.kind, "follower");
  });

  test(`a hub of rank 0 that enters by a ping's ${kind} proof ${kind === "timeout" ? "stands" : "does not stand"}`, (t) => {
    const state = seeking();
    for (const node of [2, 3]) step(state, ping(4, node, { hears: true, proof: termProof }));
    t.is(state.role.kind, kind === "timeout" ? "candidate" : "follower");
  });
}

test("the proof is stored with the term whichever message brings it", (t) => {
  const point = certificate(4, 1, genesis);
  const events = [
    requestVote(4, 1),
    append(core(), 4, 1, [], { proof: proof(4, 1) }),
    { kind: "replicated", certificate: point } as const,
    { kind: "committed", certificate: point } as const,
  ];
  t.deepEqual(
    events.map((event) => writesIn(step(core(), event))[0]),
    proofsOfTerm4.map((termProof) => ({ term: 4, termProof })),
  );
  const state = following(3, 1);
  const effects = [1, 2, 3].flatMap((node) => step(state, timeout(4, node)));
  t.deepEqual(writesIn(effects)[0], { term: 4, termProof: proofsOfTerm4[0] });
});

test("a stored proof of another term is not shown", (t) => {
  const state = greetAll(core({}, { term: 5 as Term, termProof: proofsOfTerm4[0] }));
  t.deepEqual(pingsIn(step(state, ping(3, 3))), ["PING(5, hears) to 3"]);
});

test("a seeking node of rank 0 stands only once the pings of a quorum say that they hear it", (t) => {
  const state = greetAll(following(3, 1));
  ticks(state, 50);
  // These TOs and pings show only that the peers reach this node.
  for (const node of [1, 2, 3]) step(state, timeout(4, node));
  for (const node of [1, 2, 3]) step(state, ping(4, node, { hub: true }));
  step(state, ping(4, 1, { hears: true }));
  ticks(state, 40);
  t.deepEqual([Number(state.term), state.role.kind], [4, "follower"]);
  step(state, ping(4, 2, { hears: true }));
  t.is(state.role.kind, "candidate");
});

test("a node that is no hub does not stand when it gives up the term", (t) => {
  const state = greetAll(core());
  step(state, ping(4, 1, { hears: true, proof: proofsOfTerm4[0] }));
  const sent = messages(ticks(state, 500));
  t.true(sent.includes("TO(5) to everyone, once durable"));
  t.is(state.vote, undefined);
});

test("a stopping leader counts as no link, in whichever order its last ping, its TO and the close arrive", (t) => {
  const events = { ping: ping(3, 3), timeout: timeout(4, 3), close: { kind: "disconnected", node: 3 } };
  for (const order of ["ping timeout close", "ping close timeout", "close ping timeout"]) {
    const state = greetAll(following(3, 3));
    for (const name of order.split(" ")) step(state, events[name]);
    for (const node of [0, 1]) step(state, timeout(4, node));
    t.is(Number(state.term), 4, order);
    for (let tick = 0; tick < 100; tick++) {
      step(state, ping(4, 1, { hears: true }));
      ticks(state, 1);
    }
    t.is(state.role.kind, "follower", order);
  }
});

test("a peer's pings count again as soon as it has greeted after a close", (t) => {
  const state = seeking();
  step(state, { kind: "disconnected", node: 1 });
  for (const node of [1, 2]) step(state, ping(1, node, { hears: true }));
  t.false(isHub(state));
  step(greetAll(state), ping(1, 1, { hears: true }));
  t.true(isHub(state));
});

test("a node whose own TO is no longer recent sends it again when it completes a certificate", (t) => {
  const state = seeking();
  ticks(state, 10);
  step(state, timeout(2, 0));
  ticksWithLeader(state, 100);
  t.not(state.askedTick, undefined);
  step(state, timeout(2, 1));
  t.true(messages(step(state, timeout(2, 2))).includes("TO(2) to everyone"));
});

test("a node whose store has no proof of its term sends a peer that is behind the TO for that peer's next term", (t) => {
  const state = greetAll(core({}, { term: 5 as Term }));
  t.deepEqual(messages(step(state, ping(2, 1))), ["PING(5, hears) to 1", "TO(3) to 1"]);
  t.deepEqual(messages(step(state, ping(4, 1))), ["PING(5, hears) to 1", "TO(5) to 1"]);
  t.deepEqual(messages(step(state, ping(5, 1))), []);
  t.deepEqual(messages(step(state, ping(9, 1))), []);
});

test("a peer gets pings only while it is connected", (t) => {
  const state = greetAll(following(1, 1));
  const pingsNode2 = (): boolean => messages(ticks(state, 60)).includes("PING(1, seeking) to 2");
  t.true(pingsNode2());
  step(state, { kind: "disconnected", node: 2 as NodeId });
  t.false(pingsNode2());
  greetAll(state);
  t.true(pingsNode2());
});
