/** Answers of actors, and how a status is shown. */
import test from "ava";
import { askingOf } from "../../../cluster/status/actor-answers.ts";
import { missingQuorum } from "../../../cluster/status/quorum-line.ts";
import type { ActorStatus, Controls } from "../../../cluster/threads/boot.ts";
import { actorNames } from "../../../cluster/threads/layout.ts";
import { sampleStatus } from "../sample-status.ts";

/** Actors that answer at once with how often they were asked, but for the applier, which answers when the test lets it. */
function actors() {
  const asked = new Map<string, number>();
  let answer: () => void = () => undefined;
  const status = (name: string) => async (): Promise<ActorStatus> => {
    const times = (asked.get(name) ?? 0) + 1;
    asked.set(name, times);
    if (name === "applier") {
      await new Promise<void>((resolve) => {
        answer = resolve;
      });
    }
    return { edges: {}, counters: { times }, facts: {} };
  };
  const controls = Object.fromEntries(
    actorNames.map((name) => [name, { status: status(name), links: async () => [] }]),
  ) as unknown as Controls;
  return { controls, asked, answer: () => answer() };
}

test("an actor that is busy holds up nobody, is asked once, and its last answer stands in", async (t) => {
  const { controls, asked, answer } = actors();
  const ask = askingOf(controls);
  for (let round = 1; round <= 3; round++) {
    const { actors: found, busy } = await ask(20);
    t.deepEqual([busy, found.consensus.counters.times, found.applier.counters], [["applier"], round, {}]);
  }
  t.is(asked.get("applier"), 1);
  const patient = ask();
  answer();
  const { actors: found, busy } = await patient;
  t.deepEqual([busy, found.applier.counters.times], [[], 1]);
  t.is((await ask(20)).actors.applier.counters.times, 1, "what it said last");
  t.is(asked.get("applier"), 2);
});

const peer = (id: number, connected: boolean) => ({ id, connected, queuedBytes: 0, dropped: 0 });
const status = (id: number, connected: readonly number[]) =>
  sampleStatus({
    id,
    peers: [0, 1, 2, 3].filter((one) => one !== id).map((one) => peer(one, connected.includes(one))),
  });

test("a quorum is counted from those that answer and those that they are connected with", (t) => {
  t.is(missingQuorum([status(0, [1, 2]), status(1, [0, 2])], []), undefined);
  const two = "NO QUORUM: 2 of 4 validators run, and 3 are needed: no command is answered";
  t.is(missingQuorum([status(0, [1]), status(1, [0])], [2, 3]), two);
  // A connection outlives its node for a moment.
  t.is(missingQuorum([status(0, [1, 2]), status(1, [0, 2])], [2, 3]), two);
  const starting = { ...status(2, []), starting: { applied: 5, total: 10 } };
  t.is(missingQuorum([status(0, [1, 2]), status(1, [0, 2]), starting], [3]), two);
  t.is(missingQuorum([], [0, 1, 2, 3]), undefined);
});

test("a starting node says nothing about validators on other machines", (t) => {
  const starting = (id) => ({
    ...sampleStatus({ id, name: `node${id}` }),
    starting: { applied: 5, total: 10 },
    peers: [0, 1, 2, 3].filter((peer) => peer !== id).map((peer) => ({ id: peer, connected: false })),
  });
  t.regex(missingQuorum([starting(3)], []), /^STARTING: node3 knows nothing of the other validators/);
  t.regex(missingQuorum([starting(3)], [2]), /^NO QUORUM: at most 2 of 4/);
  t.regex(missingQuorum([starting(2), starting(3)], [0, 1]), /^NO QUORUM: 0 of 4/);
});

test("a partition costs the quorum, but a broken link or a recent start does not", (t) => {
  const halves = [status(0, [1]), status(1, [0]), status(2, [3]), status(3, [2])];
  t.regex(missingQuorum(halves, []) ?? "", /^NO QUORUM: 2 of 4 validators reach each other/);
  t.is(missingQuorum([status(0, [1]), status(1, [0, 2]), status(2, [1])], [3]), undefined);
  const withUnreached = (uptimeMs: number) => [status(0, [1]), status(1, [0]), { ...status(2, [0, 1]), uptimeMs }];
  t.is(missingQuorum(withUnreached(4_999), [3]), undefined);
  t.regex(missingQuorum(withUnreached(5_000), [3]) ?? "", /^NO QUORUM/);
});

test("a stuck applier does not cost a validator's vote, but a stuck log does", (t) => {
  const withStuck = (actor) => [status(0, [1, 2]), { ...status(2, [0, 1]), stuck: [actor] }];
  t.is(missingQuorum(withStuck("applier"), [3]), undefined);
  t.regex(missingQuorum(withStuck("log"), [3]) ?? "", /^NO QUORUM: 2 of 4/);
});
