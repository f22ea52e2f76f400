/** Which stores the marker of an old store refuses. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { markOldStore, oldStoreReason, unmarkRestoredStore } from "../../../cluster/files/old-store.ts";
import type { Event } from "../../../consensus/protocol.ts";
import { forgottenIn } from "../../../consensus/rolled-back.ts";
import type { State } from "../../../consensus/state.ts";
import { enterTerm } from "../../../consensus/terms/election.ts";
import type { Durable } from "../../../wire/durable.ts";
import type { LogIndex, NodeId, Term } from "../../../wire/types.ts";
import { append, certificate, core, genesis, proof } from "../../consensus/bench.ts";
import { temporaryFolder } from "../temporary-folder.ts";

const oldNode = (): State => core({ self: 1 as NodeId }, { term: 4 as Term });
const storeOf = (fields: object): Durable => ({ origin: { index: 0 }, term: 5, ...fields }) as Durable;
const shown = certificate(5, 8, genesis);

/** For each store, whether it may start after the old node has seen this event. */
function mayStart(t: ExecutionContext, state: State, event: Event, stores: readonly object[]): boolean[] {
  const data = temporaryFolder(t);
  return stores.map((fields) => {
    markOldStore(data, forgottenIn(state, event));
    unmarkRestoredStore(data, storeOf(fields));
    return oldStoreReason(data) === undefined;
  });
}

for (const [kind, field] of [
  ["replicated", "acknowledged"],
  ["committed", "lock"],
] as const) {
  test(`a store must have come as far as the forgotten vote: ${kind}`, (t) => {
    const at = (term: number, index: number): object => ({ term: 9, [field]: { term, index } });
    const event = { kind, certificate: shown };
    t.deepEqual(mayStart(t, oldNode(), event, [{}, at(4, 9), at(5, 7)]), [false, false, false]);
    t.deepEqual(mayStart(t, oldNode(), event, [at(5, 8), at(5, 9), at(6, 1)]), [true, true, true]);
    const changed = { ...oldNode(), origin: { ...oldNode().origin, index: 3 as LogIndex } };
    t.deepEqual(mayStart(t, changed, event, [at(6, 1), { origin: { index: 9 } }]), [false, true]);
  });
}

test("a store must have the forgotten vote for a leader, or a later term", (t) => {
  const state = oldNode();
  const event = append(state, 5, 2, [], { proof: proof(5, 2) });
  const voted = (term: number, candidate: number): object => ({ vote: { term, candidate } });
  t.deepEqual(mayStart(t, state, event, [{}, voted(4, 2), voted(5, 3)]), [false, false, false]);
  t.deepEqual(mayStart(t, state, event, [voted(5, 2), { term: 6 }]), [true, true]);
});

test("an old store that has gone on in a later term does not pass for the newest", (t) => {
  const state = oldNode();
  enterTerm(state, { $case: "election", value: proof(7, 2) });
  state.acknowledged = 9 as LogIndex;
  const stores = [7, 5].map((term) => ({ acknowledged: { term, index: 9 } }));
  t.deepEqual(mayStart(t, state, { kind: "replicated", certificate: shown }, stores), [false, true]);
});

test("a marker that is cut off holds until it is removed, and one that cannot be written is reported", (t) => {
  const data = temporaryFolder(t);
  writeFileSync(join(data, "old-store"), '{"text":');
  unmarkRestoredStore(data, storeOf({ term: 99 }));
  rmSync(oldStoreReason(data).split(", remove ")[1]);
  t.is(oldStoreReason(data), undefined);
  const forgotten = forgottenIn(oldNode(), { kind: "committed", certificate: shown });
  t.regex(markOldStore(join(data, "missing"), forgotten), /could not be written, so keep this node from starting/);
});
