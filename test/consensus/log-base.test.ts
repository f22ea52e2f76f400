/** What a node may acknowledge after it has installed a snapshot at index 100. */
import test from "ava";
import { writeOfSnapshot } from "../../consensus/catch-up/log-base.ts";
import { nothingMore } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { append, certificate, following, genesis, messages, none, ticks } from "./bench.ts";

function acknowledgedAfter(term: number, index: number) {
  const durable = { ...none, term: 3, commit: certificate(3, 10, genesis), acknowledged: { term, index } };
  return writeOfSnapshot(durable, { index: 100, hash: genesis }, []).acknowledged;
}

test("a node abstains only if it has acknowledged uncommitted entries in its term", (t) => {
  t.is(acknowledgedAfter(3, 9), undefined);
  t.is(acknowledgedAfter(3, 10), undefined);
  t.is(acknowledgedAfter(2, 11), undefined);
  t.deepEqual(acknowledgedAfter(3, 11), { term: 3, index: nothingMore });
});

test("a node that abstains is quiet under an idle leader, unless that one has lied", (t) => {
  for (const hasLied of [false, true]) {
    const state = following(1, 1);
    state.acknowledged = nothingMore;
    state.role.hasLied = hasLied;
    const beats = Array.from({ length: 40 }, () => [...step(state, append(state, 1, 1, [])), ...ticks(state, 5)]);
    t.is(messages(beats.flat()).length > 0, hasLied);
  }
});
