/** docs/internals/elections.md, Older validators. Nodes 2 and 3 are older. A heartbeat is 5 ticks, the shortest election timeout 50. */
import test from "ava";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import type { NodeId, Term } from "../../wire/types.ts";
import {
  append,
  core,
  following,
  greetAll,
  leading,
  messages,
  ping,
  proof,
  requestVote,
  ticks,
  timeout,
} from "./bench.ts";

const mixed = (state: State): State => greetAll(state, [2, 3]);
const answers = (state: State, term: number, node = 2): string[] => messages(step(state, timeout(term, node)));

test("an older peer gets no ping: neither a regular one, nor an answer, nor a leader's last one", (t) => {
  const state = mixed(following(2, 1));
  const sent = messages([
    ...ticks(state, 200),
    ...step(state, ping(1, 2, { seeking: true })),
    ...step(mixed(leading()), { kind: "stopping" }),
  ]);
  const receivers = sent.filter((text) => text.startsWith("PING(")).map((text) => text.split(" to ")[1]);
  t.deepEqual(new Set(receivers), new Set(["1"]));
});

test("a peer that comes back as an older version gets no more pings", (t) => {
  const state = greetAll(following(1, 1));
  const pingsNode2 = (): boolean => messages(ticks(state, 60)).includes("PING(1, seeking) to 2");
  t.true(pingsNode2());
  step(state, { kind: "disconnected", node: 2 as NodeId });
  t.false(pingsNode2());
  mixed(state);
  t.false(pingsNode2());
});

test("an older peer's TO for a past term is answered with the same TO, at most once in a heartbeat", (t) => {
  const state = mixed(following(3, 1));
  ticks(state, 5);
  t.deepEqual(answers(state, 1), ["TO(1) to 2"]);
  t.deepEqual(answers(state, 3, 3), ["TO(3) to 3"], "each peer has its own pause");
  ticks(state, 4);
  t.deepEqual(answers(state, 2), []);
  ticks(state, 1);
  t.deepEqual(answers(state, 2), ["TO(2) to 2"]);
  t.deepEqual(answers(state, 5, 3), [], "a later term");
});

test("a TO for the current term is not answered in the term's first heartbeat, since it may only be late", (t) => {
  const state = mixed(following(1, 1));
  ticks(state, 20);
  step(state, requestVote(2, 2));
  ticks(state, 4);
  t.deepEqual(answers(state, 2), []);
  t.deepEqual(answers(state, 1, 3), ["TO(1) to 3"]);
  ticks(state, 1);
  t.deepEqual(answers(state, 2), ["TO(2) to 2"]);
});

test("in a stalled term the answer brings the timeout certificate, once this node has voted or given up", (t) => {
  const answerAfter = (tickCount: number, prepare: (state: State) => unknown): string[] => {
    const state = mixed(following(1, 1));
    ticks(state, 50);
    prepare(state);
    ticks(state, tickCount);
    return answers(state, 2, 3);
  };
  const vote = (state: State) => step(state, requestVote(2, 2));
  const enter = (state: State) => [0, 1, 2].map((node) => step(state, timeout(2, node)));
  const follow = (state: State) => [vote(state), step(state, append(state, 2, 2, [], { proof: proof(2, 2) }))];
  const shown = ["TO(2) to 3", "RV(2, lock 0) to 3"];
  t.deepEqual(answerAfter(24, vote), ["TO(2) to 3"], "the election may still succeed");
  t.deepEqual(answerAfter(25, vote), shown);
  t.deepEqual(answerAfter(25, enter), ["TO(2) to 3"], "this node may still stand");
  t.deepEqual(answerAfter(125, enter), shown);
  t.deepEqual(answerAfter(25, follow), ["TO(2) to 3"], "the term has a leader");
});

test("the link to an older peer counts as working while its last TO is recent", (t) => {
  const state = mixed(core({ electionTimeoutTicksMax: 50 }, { term: 1 as Term }));
  ticks(state, 50);
  for (const node of [1, 2]) step(state, timeout(1, node));
  t.is(state.hubTick, undefined, "node 1 reads pings, so its TO does not count");
  step(state, timeout(1, 3));
  ticks(state, 50);
  t.not(state.hubTick, undefined);
  ticks(state, 1);
  t.is(state.hubTick, undefined);
});

test("a node whose store has no proof of its term sends a peer that is behind the TO for that peer's next term", (t) => {
  const state = greetAll(core({}, { term: 5 as Term }));
  t.deepEqual(messages(step(state, ping(2, 1))), ["PING(5, hears) to 1", "TO(3) to 1"]);
  t.deepEqual(messages(step(state, ping(4, 1))), ["PING(5, hears) to 1", "TO(5) to 1"]);
  t.deepEqual(messages(step(state, ping(5, 1))), []);
  t.deepEqual(messages(step(state, ping(9, 1))), []);
});
