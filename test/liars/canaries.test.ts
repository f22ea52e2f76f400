/**
 * Checks that the rows can fail: each row fails if its liar does nothing, and one row of each family fails if a rule is broken on purpose.
 */
import test, { type ExecutionContext } from "ava";
import type { Durable } from "../../wire/durable.ts";
import type { Term } from "../../wire/types.ts";
import { idealCrypto } from "../sim/crypto.ts";
import { assertReached } from "../sim/seed-search.ts";
import type { Behaviour, Encounter } from "./behaviour.ts";
import { type Casting, perform } from "./perform.ts";
import { rows } from "./registry.ts";

function behaviour(id: string): Behaviour {
  const row = rows.find((one) => one.id === id);
  if (row?.how !== "simulator") throw new Error(`${id} is no row of the simulator's`);
  return row;
}

/** Runs a row with a change until it fails as expected. The saved seed is for the row's first size; a search tries all sizes. */
function assertFails(
  t: ExecutionContext,
  row: Behaviour,
  change: Casting["change"],
  saved: number,
  expected: RegExp,
): void {
  const event = `a failure like ${expected}`;
  const scenarios = row.nodes.map((nodes, at) => {
    const run = (seed: number): string[] => {
      const { failure } = perform(row, { nodes, seed, ...(change === undefined ? {} : { change }) }).report;
      if (failure === undefined) return [];
      if (expected.test(failure.message)) return [event];
      // The row's own expectation may fail in a run in which the change breaks no invariant.
      t.is(failure.invariant, "MustObserve", `seed ${seed}, ${nodes} nodes: ${failure.message}`);
      return [];
    };
    return { name: `${nodes} nodes`, saved: at === 0 ? [saved] : [], seedMax: 30, run };
  });
  assertReached(t, [event], scenarios);
}

/** A verifier that accepts every signature. */
const credulous = { engine: { ...idealCrypto().engine, verify: () => true }, publicKeyOf: idealCrypto().publicKeyOf };

for (const row of rows) {
  if (row.how !== "simulator" || (row.somewhere?.length ?? 0) > 0) continue;
  test(`${row.id} fails with a liar that tells no lie`, (t) => {
    const { failure } = perform(row, { nodes: row.nodes[0] ?? 4, seed: 1, lie: () => ({}) }).report;
    t.is(failure?.invariant, "MustObserve");
  });
}

test("leaders: with one liar too many, B01q forks the cluster", (t) => {
  const row = { ...behaviour("B01q"), liars: (faulty: number) => faulty + 1 };
  assertFails(t, row, undefined, 1, /^invariant (?!MustObserve)|conflicting/);
});

test("voters: where signatures are not checked, B13 elects by refusals", (t) => {
  assertFails(
    t,
    behaviour("B13"),
    { crypto: credulous },
    1,
    /refusals have elected a leader|^invariant (?!MustObserve)/,
  );
});

test("forgers: where signatures are not checked, B17 commits what nobody replicated", (t) => {
  const row = { ...behaviour("B17"), observe: () => undefined };
  assertFails(t, row, { crypto: credulous }, 1, /^invariant (?!MustObserve)/);
});

test("clients: where signatures are not checked, B27 has commands applied that no client signed", (t) => {
  const row = { ...behaviour("B27"), observe: () => undefined };
  assertFails(t, row, { crypto: credulous }, 1, /^invariant (?!MustObserve)/);
});

test("memory: where honest nodes forget their votes too, A12 breaks an invariant", (t) => {
  const remember = (durable: Durable): Durable => ({ ...durable, term: 0 as Term, vote: undefined, lock: undefined });
  assertFails(t, behaviour("A12"), { remember }, 1, /^invariant (?!MustObserve)/);
});

test.serial("entrances: without its cap B48, and without its deadlines B45, fails", async (t) => {
  const encounter = (id: string): Encounter => {
    const row = rows.find((one) => one.id === id);
    if (row === undefined || row.how === "simulator" || row.how === "waits") throw new Error(`${id} is no encounter`);
    return row;
  };
  await t.throwsAsync(encounter("B48").run({ connectionsMax: 1_000 }), { message: /some give way/ });
  await t.throwsAsync(encounter("B45").run({ handshakeMs: 60_000 }), {
    message: /handshakeTimeout/,
  });
});
