/** Pages of an earlier state equal the table as it was then, whatever changes between them. */

import test from "ava";
import { viewsMax } from "../../gateway/limits.ts";
import { createPastRows, firstIndexOf, watchEntry } from "../../gateway/replica/past-rows.ts";
import { Forgotten, findTable, readPage } from "../../gateway/replica/table-pages.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { accepted } from "../cluster/reason-of.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { call, keyedLedger, publish } from "../state-machine/keyed-ledger.ts";

const source = (more = "") => `module m upgrade by @bank
table t : (name : Text, n : Nat) => Nat
command set (name : Text, n, count, value : Nat) = for i in range(count), _ = () { put t[name, n + i] = value }
command drop (name : Text, n, count : Nat) = for i in range(count), sum = 0 {
  put t[name, n + i] = 0
  sum + (take t[name, n + i] else None)
}
command spoil (name : Text, n, count : Nat) =
  put t[name, n] = count
  put t[name, n] = take t["missing", 0] else None
${more}`;

function ledgerWith(sizeMax?: number) {
  const { send, machine } = keyedLedger(newestRules);
  const past = createPastRows(0, sizeMax);
  let index = 0;
  const apply = (command: Parameters<typeof send>[1]) =>
    watchEntry(past, machine.contracts.machine.home, ++index, () => send("bank", command));
  const { ok, text } = apply(publish(source()));
  if (!ok) throw new Error(text);
  const found = () => accepted(findTable(machine.contracts, "m.t"));
  const page = async (limit: number, at = index, after?: string) =>
    accepted(await readPage(found(), { limit, after }, { past, at }));
  const all = async () => {
    const rows = [];
    for (let one = await page(1000); ; one = await page(1000, undefined, one.next)) {
      rows.push(...one.rows);
      if (one.next === null) return rows;
    }
  };
  const run = (text: string) => apply(call(source(), text));
  return { past, apply, run, page, all, found, index: () => index };
}

const place = fc.tuple(fc.constantFrom("a", "b", "k".repeat(3100)), fc.nat(12), fc.nat(6));
const change = fc
  .tuple(fc.constantFrom("set", "set", "drop", "spoil"), place, fc.nat(9))
  .map(([name, [key, n, count], value]) => `${name}("${key}", ${n}, ${count}${name === "set" ? `, ${value}` : ""})`);
const changes = fc.array(change, { maxLength: 4 });

test("the pages of an index have its rows, whatever is changed, added, removed and packed between them", async (t) => {
  const history = fc.tuple(
    fc.array(change, { minLength: 5 }),
    changes,
    fc.array(changes),
    fc.integer({ min: 1, max: 5 }),
  );
  const property = fc.property(history, async ([before, after, between, limit]) => {
    const { past, run, page, all, found, index } = ledgerWith(150_000);
    found().machine.home.openRows.max = 2;
    for (const text of before) t.is(run(text).ok, !text.startsWith("spoil"));
    const [at, wanted] = [index(), await all()];
    for (const text of after) run(text);
    fc.pre(at >= past.first);
    const rows = [];
    for (let one = await page(limit, at); ; one = await page(limit, at, one.next)) {
      rows.push(...one.rows);
      if (one.next === null) break;
      for (const text of between.pop() ?? []) run(text);
    }
    t.deepEqual(rows, wanted);
  });
  await fc.assert(property, seededRuns(15));
});

test("a reader keeps its state beyond the limit, while a new one is refused, as are all after an upgrade", async (t) => {
  const { past, apply, run, page, all, found, index } = ledgerWith(5_000);
  run('set("a", 0, 10, 1)');
  const [at, wanted] = [index(), await all()];
  const { next } = await page(3, at);
  for (let value = 2; value < 9; value++) run(`set("a", 0, 10, ${value})`);
  t.true(past.first > at + 1);
  await t.throwsAsync(page(100, past.first - 1), { instanceOf: Forgotten });
  t.is((await page(100, past.first)).rows[9]?.value, `${past.first - 1}`);
  await page(1, at, next ?? "");
  // Readers that stop after a first page do not take its place.
  for (let value = 9; value < 9 + 2 * viewsMax; value++) {
    run(`set("a", 0, 10, ${value})`);
    await page(1);
  }
  t.deepEqual((await page(100, at, next ?? "")).rows, wanted.slice(3));

  t.true(apply(publish(source("migrate table t (n : Nat) = n + 1"))).ok);
  t.is(firstIndexOf(past, found().table), index());
  await t.throwsAsync(page(100, at, next ?? ""), { instanceOf: Forgotten });
  t.is((await page(1, index())).rows[0]?.value, `${9 + 2 * viewsMax}`);
});
