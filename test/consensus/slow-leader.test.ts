/** docs/internals/elections.md, Slow leaders: one follower, and how long it waits for its leader and for votes. */
import test from "ava";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { lastHash, lastIndex } from "../../consensus/tail.ts";
import type { NodeId, Term } from "../../wire/types.ts";
import { append, certificate, commands, following, leading, messages, proof, signature, ticks } from "./bench.ts";

let requests = 0;

/** One command after the other: ordered after `leaderTicks`, certified and committed after `voteTicks` each. */
function work(state: State, leader: number, leaderTicks: number, voteTicks: number, count: number): string[] {
  const told: string[] = [];
  const term = Number(state.term);
  for (let done = 0; done < count; done++) {
    const request = ++requests;
    step(state, { kind: "commands", entries: commands([request]) });
    told.push(...messages(ticks(state, leaderTicks)));
    step(state, append(state, term, leader, [request]));
    told.push(...messages(ticks(state, voteTicks)));
    const point = certificate(term, lastIndex(state.tail), lastHash(state.tail));
    step(state, { kind: "replicated", certificate: point });
    told.push(...messages(ticks(state, voteTicks)));
    step(state, { kind: "committed", certificate: point });
  }
  return told;
}

/** Whether the follower gave the leader up, or showed that a command is late. */
const asks = (told: readonly string[]): boolean => told.some((text) => text.startsWith("TO("));
const shows = (told: readonly string[]): boolean => told.includes("RELAY(1) to 2,3");

test("a leader that needs many rounds of votes for each command is replaced, and all nodes learn of the late commands", (t) => {
  const state = following(1, 1);
  const told = work(state, 1, 40, 1, 4);
  t.true(shows(told));
  t.true(asks(told));
});

test("a leader that is slow only because of distances or disks is not replaced", (t) => {
  for (const [leaderTicks, voteTicks] of [
    [1, 1],
    [20, 10],
    [16, 16],
    [4, 20],
  ] as const) {
    const told = work(following(1, 1), 1, leaderTicks, voteTicks, 40);
    t.false(asks(told), `${leaderTicks} ticks for the leader, ${voteTicks} for votes`);
  }
});

test("if all leaders are equally slow, the changes end", (t) => {
  const state = following(1, 1);
  let changes = 0;
  for (let term = 1; term <= 40; term++) {
    if (!asks(work(state, 1, 40, 1, 12))) break;
    changes++;
    for (const node of [1, 2, 3] as NodeId[]) {
      step(state, { kind: "timeout", value: { term: (term + 1) as Term, node }, signature });
    }
    step(state, append(state, term + 1, 1, [], { proof: proof(term + 1, 1) }));
  }
  t.true(changes >= 1 && changes <= 6, `${changes} changes`);
});

test("a leader whose process is stopped most of the time gives up its term, and its followers join at once", (t) => {
  const state = leading();
  const told: string[] = [];
  for (let turn = 0; turn < 5; turn++) {
    told.push(...messages(step(state, { kind: "tick", missed: 16 })), ...messages(ticks(state, 3)));
  }
  t.true(asks(told));

  const follower = following(1, 1);
  const gaveUp = { kind: "timeout", value: { term: 2 as Term, node: 1 as NodeId }, signature } as const;
  t.deepEqual(messages(step(follower, gaveUp)), ["TO(2) to everyone"]);
});

test("a leader that is rarely stopped stays", (t) => {
  const state = leading();
  const told: string[] = [];
  for (let turn = 0; turn < 40; turn++) {
    told.push(...messages(step(state, { kind: "tick", missed: 16 })), ...messages(ticks(state, 16)));
  }
  t.false(asks(told));
});
