/** The rule of docs/decisions/0022-one-round-commit.md holds within small bounds, and each of its parts is needed. */
import test from "ava";
import { cases } from "../search-size.ts";
import { seededTape } from "../sim/tape.ts";
import { exploreAll, firstWorld, fork, movesOf, type Rule, soundRule, wander } from "./one-round.ts";

const terms = { termMax: 3, lengthMax: 1 };
const more = { termMax: 4, lengthMax: 2 };

test("no fork in all worlds of two terms, nor on random ways through three", (t) => {
  const { worlds, fork: found } = exploreAll(soundRule, { termMax: 2, lengthMax: 1 });
  t.is(found, undefined);
  t.true(worlds > 15_000);
  t.is(wander(soundRule, terms, seededTape(1, false).stream("one round"), cases(150)), undefined);
});

const all = [0, 1, 2];
const each = (ids: readonly number[], does: string): string[] => ids.map((id) => `node ${id} ${does}`);
const twoTerms = [
  ...each(all, "votes in term 1"),
  ...each(all, "acknowledges a1"),
  ...each(all, "votes in term 2"),
  ...each(all, "acknowledges b2"),
];
const broken: { why: string; rule: Rule; way: string[]; found: string }[] = [
  {
    why: "leaders look at locks only, as they do today: nobody has one",
    rule: { ...soundRule, support: Number.POSITIVE_INFINITY },
    way: twoTerms,
    found: "a1 and b2",
  },
  {
    why: "all of a quorum has to report an entry: the liar does not",
    rule: { ...soundRule, support: soundRule.support + 1 },
    way: twoTerms,
    found: "a1 and b2",
  },
  {
    why: "one report is enough: the liar claims to have acknowledged an entry later than a commit",
    rule: { ...soundRule, support: soundRule.support - 1 },
    way: [
      ...each(all, "votes in term 1"),
      ...each([0], "acknowledges a1"),
      ...each([1, 2], "acknowledges b1"),
      ...each([1, 2], "locks b1 of term 1"),
      ...each(all, "votes in term 3"),
      ...each(all, "acknowledges a1"),
    ],
    found: "b1 and a1",
  },
  {
    why: "an old lock wins against what all acknowledged later",
    rule: { ...soundRule, termOf: "lock" },
    way: [
      ...each([0, 1], "votes in term 1"),
      ...each([0, 1], "acknowledges b1"),
      ...each(all, "votes in term 2"),
      ...each(all, "acknowledges a2"),
      ...each(all, "locks b1 of term 1"),
      ...each(all, "votes in term 3"),
      ...each(all, "acknowledges b1"),
    ],
    found: "a2 and b1",
  },
  {
    why: "the end of the supported log counts, of which the liar says that it acknowledged it long ago",
    rule: { ...soundRule, termOf: "end" },
    way: [
      ...each([0, 1], "votes in term 1"),
      ...each([0], "acknowledges a1"),
      ...each([0], "acknowledges a1b1"),
      ...each([1, 2], "votes in term 2"),
      ...each([1, 2], "acknowledges b2"),
      ...each(all, "votes in term 3"),
      ...each(all, "acknowledges a1"),
      ...each([0], "acknowledges a1b1"),
      ...each(all, "locks b2 of term 2"),
      ...each(all, "votes in term 4"),
      ...each(all, "acknowledges b2"),
    ],
    found: "a1 and b2",
  },
];

/** The fork at the end of these moves, or the first move that the rule does not allow. */
function follow(way: readonly string[], rule: Rule): string | undefined {
  let world = firstWorld;
  for (const text of way) {
    const move = movesOf(world, rule, more).find((one) => one.text === text);
    if (move === undefined) return `not allowed: ${text}`;
    world = move.world;
  }
  return fork(world);
}

for (const { why, rule, way, found } of broken) {
  test(`a fork where ${why}`, (t) => {
    t.is(follow(way, rule), found);
    t.regex(follow(way, soundRule) ?? "", /^not allowed: node 0 acknowledges/);
  });
}
