/** What consensus does about a leader's connection that closes, and about narrow links. */

import test from "ava";
import { wireBounds } from "../../consensus/bounds.ts";
import { windowBytes } from "../../consensus/pacing/link-window.ts";
import type { Effect } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { hashAt, lastHash, lastIndex } from "../../consensus/tail.ts";
import type { Entries } from "../../wire/entries.ts";
import type { LogIndex, NodeId, Term } from "../../wire/types.ts";
import {
  append,
  certificate,
  chainAfter,
  commands,
  core,
  following,
  genesis,
  leading,
  messages,
  proof,
  signature,
  ticks,
} from "./bench.ts";

const disconnected = (node: number) => ({ kind: "disconnected", node: node as NodeId }) as const;

test("a follower asks for a term when a heartbeat is overdue after its leader's connection closed", (t) => {
  const state = following(1, 1);
  step(state, disconnected(1));
  ticks(state, 2);
  // This one was at the verifier.
  step(state, append(state, 1, 1, []));
  t.deepEqual(messages(ticks(state, 7)), []);
  t.deepEqual(messages(ticks(state, 1)), ["TO(2) to everyone"]);
});

test("a leader that dials again keeps its term, and later has the whole timeout again", (t) => {
  const state = following(1, 1);
  step(state, disconnected(1));
  for (let beat = 0; beat < 10; beat++) {
    t.deepEqual(messages(ticks(state, 5)), []);
    step(state, append(state, 1, 1, []));
  }
  t.deepEqual(messages(ticks(state, 49)), []);
});

const refused = (node: number) => ({ kind: "refused", node: node as NodeId }) as const;

test("a follower asks at once, and only once, when its leader's address refuses it after the connection closed", (t) => {
  const state = following(1, 1);
  t.deepEqual(step(state, refused(1)), []);
  step(state, disconnected(1));
  t.deepEqual(step(state, refused(2)), []);
  ticks(state, state.config.heartbeatTicks);
  t.deepEqual(messages(step(state, refused(1))), ["TO(2) to everyone"]);
  t.deepEqual(step(state, refused(1)), []);
});

test("a refusal long after the connection closed means nothing", (t) => {
  const state = following(1, 1);
  step(state, disconnected(1));
  ticks(state, state.config.heartbeatTicks + 1);
  t.deepEqual(step(state, refused(1)), []);
});

test("only a leader gives up the term when it stops", (t) => {
  t.deepEqual(messages(step(leading(), { kind: "stopping" })), ["TO(5) to everyone"]);
  t.deepEqual(step(following(1, 1), { kind: "stopping" }), []);
});

test("another follower's broken links depose nobody", (t) => {
  const state = following(1, 1);
  step(state, disconnected(2));
  step(state, { kind: "timeout", value: { term: 2 as Term, node: 2 as NodeId }, signature });
  t.deepEqual(messages(ticks(state, 49)), []);
});

/** A flood of 1 MB in commands of 10 bytes, over a link that carries so many in a tick. */
function flood(perTick: number) {
  const state = leading({
    electionTimeoutTicksMin: 100,
    electionTimeoutTicksMax: 200,
    windowBatches: 4,
    batchCommandsMax: 20_000,
    batchBytesMax: 1 << 20,
    workOf: () => 0,
    bounds: { ...wireBounds, uncommitted: { entries: 1e6, bytes: 1e7 } },
  });
  const [total, requests] = [100_000, Array.from({ length: 1000 }, (_, i) => i + 1)];
  for (let client = 0; client < 100; client++)
    step(state, { kind: "commands", entries: commands(requests, 0, client) });
  let [carried, longestTicks] = [0, 0];
  while (state.role.kind === "leader" && state.tail.base < total) {
    const { inFlight } = state.role;
    const end = inFlight.at(-1) ?? carried;
    longestTicks = Math.max(longestTicks, (end - carried) / perTick);
    carried = Math.min(end, carried + perTick);
    const index = inFlight.findLast((one) => one <= carried);
    if (index !== undefined) {
      step(state, { kind: "committed", certificate: certificate(4, index, hashAt(state.tail, index) ?? genesis) });
      step(state, { kind: "applied", index: index as LogIndex, spent: [] });
    }
    ticks(state, 1);
  }
  return { longestTicks, ticks: state.tick };
}

test("a leader fills a narrow link, and leaves about half an election timeout for lost packets", (t) => {
  const narrow = flood(400);
  t.true(narrow.longestTicks < 55, `${narrow.longestTicks} ticks under way`);
  t.true(narrow.ticks <= 275, `${narrow.ticks} ticks`);
});

/** The clients of the commands that these effects relay. */
function relayed(effects: readonly Effect[]): number[] {
  return effects.flatMap((effect) =>
    effect.kind === "send" && effect.message.kind === "relay" && effect.message.to.length === 1
      ? [...effect.message.entries.clients]
      : [],
  );
}

function followerOfLargeBatches(): State {
  const state = core({ batchCommandsMax: 20_000, batchBytesMax: 1 << 20, bounds: wireBounds });
  step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
  return state;
}

/** The leader's next batch arrives, and is committed at once. */
function commitBatch(state: State, entries: Entries): void {
  const [prevIndex, prevHash] = [lastIndex(state.tail), lastHash(state.tail)];
  const endHash = chainAfter(state, prevIndex, prevHash, entries);
  const header = { term: 1 as Term, leader: 1 as NodeId, prevIndex, prevHash, endHash, proof: undefined };
  step(state, { kind: "appendEntries", header, entries, frame: endHash });
  step(state, { kind: "committed", certificate: certificate(1, lastIndex(state.tail), endHash) });
}

/** A follower that has got 100 kB from client 7, in commands of 10 bytes. */
function floodedFollower() {
  const state = followerOfLargeBatches();
  const requests = Array.from({ length: 10_000 }, (_, i) => i + 1);
  return { state, requests, first: relayed(step(state, { kind: "commands", entries: commands(requests) })).length };
}

test("a follower relays half a link's window at a time, and more when that is committed", (t) => {
  const { state, requests, first } = floodedFollower();
  t.is(first, Math.floor(32_768 / 10));
  t.deepEqual(relayed(ticks(state, 5)), []);
  step(state, append(state, 1, 1, requests.slice(0, first)));
  t.false(
    messages(ticks(state, 5)).some((text) => text.endsWith(" to 1")),
    "a new leader could still lack them",
  );
  const committed = certificate(1, lastIndex(state.tail), lastHash(state.tail));
  t.is(relayed(step(state, { kind: "committed", certificate: committed })).length, first);
  t.true(relayed(ticks(state, 50)).length <= 65_536 / 10, "repeats keep the window too");
});

test("a full window of relays does not hold back another client", (t) => {
  const { state } = floodedFollower();
  t.deepEqual(relayed(step(state, { kind: "commands", entries: commands([1, 2], 0, 8) })), [8, 8]);
});

test("repeated relays keep the window though clients are due at different ticks", (t) => {
  const state = followerOfLargeBatches();
  const requests = Array.from({ length: 2000 }, (_, i) => i + 1);
  for (let client = 0; client < 20; client++) {
    step(state, { kind: "commands", entries: commands(requests, 0, client) });
    ticks(state, 1);
  }
  ticks(state, state.config.electionTimeoutTicksMin);
  const again = relayed(ticks(state, state.config.electionTimeoutTicksMin));
  t.is(new Set(again).size, 20);
  t.true(again.length <= 65_536 / 10, `${again.length} commands`);
});

test("the window of a follower that commits each batch as it arrives follows the rate too", (t) => {
  const { state } = floodedFollower();
  // 20 kB in half an election timeout.
  for (let batch = 0; batch < 10; batch++) {
    const requests = Array.from({ length: 2000 }, (_, i) => 2000 * batch + i + 1);
    commitBatch(state, commands(requests, 1, 8));
    ticks(state, state.config.electionTimeoutTicksMin / 2);
  }
  t.is(Number(state.tail.base), 20_000);
  t.is(windowBytes(state), 65_536);
});

test("a new leader gets the relays from the beginning", (t) => {
  const { state, first } = floodedFollower();
  t.is(relayed(step(state, append(state, 2, 2, [], { proof: proof(2, 2) }))).length, first);
});

test("the window grows on a wide link", (t) => {
  t.true(flood(1e6).ticks <= 8);
});
