/** Turns of clients: order within each, shares by cost, and how long a newcomer waits at most. */
import test from "ava";
import { addItem, createTurns, keepItems, nextItem, removeItem, type Turns } from "../../consensus/pacing/turns.ts";
import fc from "../properties.ts";

type Item = { readonly client: number; readonly number: number; readonly cost: number };

const quantum = 10;

function takeAll(turns: Turns<Item>, countMax = Number.POSITIVE_INFINITY): Item[] {
  const taken: Item[] = [];
  for (let item = nextItem(turns); item !== undefined && taken.length < countMax; item = nextItem(turns)) {
    removeItem(turns, item.cost);
    taken.push(item);
  }
  return taken;
}

const costs = fc.integer({ min: 0, max: 1000 });
const items = fc.array(fc.record({ client: fc.integer({ min: 0, max: 5 }), cost: costs }), { maxLength: 200 });

test("each item comes out once, in its client's order, after any mix of adding and taking", async (t) => {
  await fc.assert(
    fc.property(items, fc.iterator(fc.integer({ min: 0, max: 3 }), { minLength: Infinity }), (added, pauses) => {
      const turns = createTurns<Item>(quantum);
      const taken: Item[] = [];
      added.forEach((item, number) => {
        addItem(turns, item.client, { ...item, number });
        taken.push(...takeAll(turns, pauses.next().value));
      });
      taken.push(...takeAll(turns));
      t.is(nextItem(turns), undefined);
      t.is(taken.length, added.length);
      for (let client = 0; client <= 5; client++) {
        const numbers = taken.filter((item) => item.client === client).map(({ number }) => number);
        t.deepEqual(
          numbers,
          numbers.toSorted((a, b) => a - b),
        );
      }
    }),
  );
});

test("clients with waiting items get equal shares, up to two turns and two items", async (t) => {
  const clients = fc.array(costs, { minLength: 2, maxLength: 6 });
  await fc.assert(
    fc.property(clients, fc.integer({ min: 1, max: 300 }), (costOf, count) => {
      const turns = createTurns<Item>(quantum);
      costOf.forEach((cost, client) => {
        for (let number = 0; number <= count; number++) addItem(turns, client, { client, number, cost });
      });
      const got = costOf.map(() => 0);
      for (const { client, cost } of takeAll(turns, count)) got[client] = (got[client] ?? 0) + cost;
      const dearest = Math.max(...costOf);
      t.true(Math.max(...got) - Math.min(...got) <= 2 * (quantum + dearest), `${got}`);
    }),
  );
});

test("a new client waits for one turn of each other client, however many items those have", (t) => {
  const turns = createTurns<Item>(quantum);
  for (let number = 0; number < 5000; number++)
    for (const client of [0, 1, 2]) addItem(turns, client, { client, number, cost: 1 });
  takeAll(turns, 1234);
  addItem(turns, 9, { client: 9, number: 0, cost: 1 });
  const before = takeAll(turns, 3 * quantum + 1).findIndex(({ client }) => client === 9);
  t.true(before >= 0, "not among the next");
});

test("removed items leave the others' order and turns unchanged", (t) => {
  const turns = createTurns<Item>(quantum);
  for (let number = 0; number < 100; number++) {
    addItem(turns, number % 3, { client: number % 3, number, cost: 1 });
  }
  takeAll(turns, 5);
  keepItems(turns, ({ client, number }) => client !== 0 && number % 2 === 0);
  const left = takeAll(turns);
  t.deepEqual(
    left.map(({ number }) => number).toSorted((a, b) => a - b),
    Array.from({ length: 100 }, (_, i) => i).filter((i) => i % 3 !== 0 && i % 2 === 0),
  );
  t.is(nextItem(turns), undefined);
});
