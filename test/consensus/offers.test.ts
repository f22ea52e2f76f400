/** Whose snapshots a replica trusts after the change at entry 50 has replaced validators 0 to 3 by 4 to 7. */
import test from "ava";
import { trustedOf } from "../../consensus/catch-up/offers.ts";
import type { Session } from "../../consensus/catch-up/session.ts";
import { validatorsOf } from "./bench.ts";

const before = { inForce: validatorsOf(0, 1, 2, 3) };
const newest = { before, inForce: { ...validatorsOf(4, 5, 6, 7), origin: { index: 50 } } };

function trustsFormer(self: number, index: number, commits: Record<number, number>, closed: number[] = []) {
  const reports = new Map(Object.entries(commits).map(([node, commitIndex]) => [Number(node), { commitIndex }]));
  const answered = new Set(reports.keys().filter((node) => !closed.includes(node)));
  const session = { config: { self }, learner: { index }, members: { changes: { newest }, reports, answered } };
  return trustedOf(session as unknown as Session) === before;
}

test("former validators are trusted only while n-f new ones, this node among them, lack the change", (t) => {
  t.true(trustsFormer(4, 49, { 5: 49, 6: 49, 7: 50 }));
  t.false(trustsFormer(4, 49, { 5: 49, 6: 50, 7: 50 }), "the other one may lie");
  t.false(trustsFormer(4, 49, { 5: 49 }), "silence proves nothing");
  t.false(trustsFormer(4, 49, { 5: 49, 6: 49 }, [6]), "a report on a closed connection may be outdated");
  t.false(trustsFormer(4, 49, { 0: 1, 1: 1, 2: 1, 3: 1 }), "former validators' reports do not count");
  t.false(trustsFormer(4, 50, { 5: 49, 6: 49, 7: 49 }), "this node has the change");
  t.false(trustsFormer(8, 49, { 5: 49, 6: 49, 7: 49 }), "a standby can wait");
});
