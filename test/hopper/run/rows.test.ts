/** Tables: rows, their pages, and the coins that move between them. */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { decode } from "../../../hopper/run/codec/decode.ts";
import { createMachine, execute } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { homeOf } from "../../../hopper/run/tables/home.ts";
import { packedFrom, rowsIn } from "../../../hopper/run/tables/packed.ts";
import { pageRowsMax } from "../../../hopper/run/tables/page.ts";
import { type FrozenTable, Table } from "../../../hopper/run/tables/table.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { seeded } from "../../chaos/seeded.ts";
import { keysOf, textToNat } from "./long-keys.ts";

test("rows with long keys are found, removed and reported by their bytes", (t) => {
  const table = new Table("a/t", textToNat, [], homeOf(sha256));
  // Bytes of a key are its letters and three before them.
  const keys = [16_379, 16_380, 16_381, 16_382, 40_000].flatMap((letters) => keysOf(letters, 2));
  for (const [i, key] of keys.entries()) table.set(key, i);
  t.is(table.size, keys.length);
  for (const [i, key] of keys.entries()) t.is(table.row(key)?.value, i);
  t.true(table.sortedRows().every(({ bytes }, i, all) => i === 0 || (all[i - 1]?.bytes ?? "") < bytes));
  for (const key of keys) table.remove(table.place(key));
  t.is(table.size, 0);
  t.deepEqual(table.unsortedRows(), []);
});

// Rows in pages: found and read in order, and read as they were at a freeze whatever commands do to them meanwhile.

const shape = { name: "t", key: { of: "Nat" }, value: { of: "Nat" }, withFunctions: false } as const;

const now = (table: Table): [string, number][] =>
  table.sortedRows().map(({ bytes, value }) => [bytes, value as number]);

/** The rows of a frozen table's next page; undefined after the last one. */
function nextRows({ read }: FrozenTable): [string, number][] | undefined {
  return read()?.flatMap((item) => {
    if ("bytes" in item) return [[item.bytes, item.value as number]];
    return [...rowsIn(packedFrom(item.run, 0, item.rows))].map(({ bytes, value }): [string, number] => {
      const decoded = decode(value, shape.value, []);
      return [bytes, decoded.ok ? (decoded.value as number) : Number.NaN];
    });
  });
}

test("a frozen table gives the rows of that moment in order, even if they change or are packed meanwhile", (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    const random = seeded(seed);
    const home = homeOf(sha256, seed % 2 === 0 ? 100 : Number.POSITIVE_INFINITY);
    const table = new Table("a/t", shape, [], home);
    const keys = random.between(1, 3) * 2 * pageRowsMax;
    const change = (): void => {
      const key = random.between(0, keys);
      const row = table.row(key);
      if (row === undefined || random.next() < 0.6) table.set(key, random.between(0, 1_000_000));
      else table.remove(row);
      home.openRows.trim();
    };
    for (let i = 0; i < keys; i++) change();
    for (let round = 0; round < 2; round++) {
      const expected = now(table);
      const frozen = table.freeze();
      t.is(frozen.size, expected.length);
      const read: [string, number][] = [];
      for (let page = nextRows(frozen); page !== undefined; page = nextRows(frozen)) {
        t.true(page.length <= 2 * pageRowsMax);
        read.push(...page);
        // Now and then a whole range goes, and pages with it.
        if (random.next() < 0.2) for (const row of table.sortedRows().slice(0, pageRowsMax)) table.remove(row);
        for (let i = 0; i < pageRowsMax; i++) change();
      }
      t.deepEqual(read, expected, `seed ${seed}`);
    }
    t.deepEqual(
      now(table).map(([bytes]) => bytes),
      table
        .unsortedRows()
        .map(({ bytes }) => bytes)
        .sort(),
    );
    t.is(table.size, table.unsortedRows().length);
  }
});

test("an upgrade changes all rows at once, and an earlier freeze still gives the old ones", (t) => {
  const home = homeOf(sha256, 0);
  const table = new Table("a/t", shape, [], home);
  const packAll = (): void => {
    for (let i = 0; i < 10; i++) home.openRows.trim();
  };
  const keys = Array.from({ length: 3 * pageRowsMax }, (_, key) => key);
  for (const key of keys) table.set(key, key);
  const turnAll = (by: number): void => {
    for (const row of table.rowsFrom("")) table.stage(row, { value: (row.value as number) + by, weight: 1 });
  };
  const readAll = (frozen: FrozenTable): unknown[] => {
    const values: unknown[] = [];
    for (let page = nextRows(frozen); page !== undefined; page = nextRows(frozen))
      values.push(...page.map(([, value]) => value));
    return values;
  };
  packAll();
  t.is(home.openRows.count, 0);
  turnAll(1000);
  packAll();
  t.is(table.row(5)?.value, 5, "not before the upgrade ends");
  const before = table.freeze();
  table.endUpgrade(true);
  t.is(table.row(5)?.value, 1005);
  packAll();
  t.is(home.openRows.count, 0);
  t.is(table.row(5)?.value, 1005);
  table.set(7, 0);
  t.deepEqual(readAll(before), keys);
  table.set(7, 1007);
  turnAll(1);
  table.endUpgrade(false);
  t.deepEqual(
    readAll(table.freeze()),
    keys.map((key) => key + 1000),
    "one that was given up has not happened",
  );
  turnAll(1);
  table.endUpgrade(true);
  t.deepEqual(
    readAll(table.freeze()),
    keys.map((key) => key + 1001),
  );
});

// The conditions of `moves`: which rows belong to an account, and which unit they have.

const coin = "asset Coin = Coin { unit : Text, amount : Nat }\ntable held : (u : Text, a : Text) => Coin";
const token = "asset Token = Token { amount : Nat }\ntable held : (u : Text, a : Text) => Token";
const pot = `asset Gold = Gold { unit : Nat, amount : Nat }
asset Pot = Pot { unit : Nat, amount : Nat, inside : Gold }
table pots : (u : Nat, a : Text) => Pot`;

const cases: readonly (readonly [what: string, source: string, fault: string | undefined])[] = [
  [
    "gives what it says",
    `${coin}\ncommand go () =\n  moves "usd" : "ann" + 5\n  put held["usd", "ann"] = Coin("usd", 5)`,
    undefined,
  ],
  [
    "gives it to another",
    `${coin}\ncommand go () =\n  moves "usd" : "ann" + 5\n  put held["usd", "eve"] = Coin("usd", 5)`,
    "MovesViolated",
  ],
  [
    "gives it to another, where the unit is called as the account is",
    `${coin}\ncommand go () =\n  moves "ann" : "ann" + 5\n  put held["ann", "eve"] = Coin("ann", 5)`,
    "MovesViolated",
  ],
  [
    "gives another unit, which only the key tells",
    `${token}\ncommand go () =\n  moves "usd" : "ann" + 5\n  put held["eur", "ann"] = Token(5)`,
    "MovesViolated",
  ],
  [
    "gives another unit as well, which only the key shows",
    `${token}\ncommand go () =\n  moves "usd" : "ann" + 5\n  put held["usd", "ann"] = Token(5)\n  put held["eur", "eve"] = Token(7)`,
    undefined,
  ],
  [
    "names an account twice",
    `${coin}\ncommand go () =\n  moves "usd" : "ann" + 5, "ann" + 2, "bob" + 1\n  put held["usd", "ann"] = Coin("usd", 7)\n  put held["usd", "bob"] = Coin("usd", 1)`,
    undefined,
  ],
  [
    "names an account twice and gives it one of both",
    `${coin}\ncommand go () =\n  moves "usd" : "ann" + 5, "ann" + 2\n  put held["usd", "ann"] = Coin("usd", 5)`,
    "MovesViolated",
  ],
  [
    "names an account twice, to no effect",
    `${coin}\ncommand go () =\n  moves "usd" : "ann" + 5, "ann" - 5\n  put held["usd", "ann"] = Coin("usd", 0)`,
    undefined,
  ],
  [
    "gives to another what lies in an asset with an amount of its own",
    `${pot}\ncommand go () =\n  moves 1 : "ann" + 0\n  put pots[1, "eve"] = Pot(2, 0, Gold(1, 5))`,
    "MovesViolated",
  ],
  [
    "gives in a table of its own what another table should have",
    `${coin}\ntable other : (u : Text, a : Text) => Coin\ncommand go () =\n  moves "usd" : "ann" + 5, "bob" + 5\n  put held["usd", "ann"] = Coin("usd", 5)\n  put other["usd", "bob"] = Coin("usd", 5)`,
    "MovesViolated",
  ],
  [
    "gives receipts in the place of coins",
    `${coin}\nasset Receipt = Receipt { unit : Text, amount : Nat }\ntable other : (u : Text, a : Text) => Receipt\ncommand go () =\n  moves "usd" : "ann" + 5, "bob" + 5\n  put held["usd", "ann"] = Coin("usd", 5)\n  put other["usd", "bob"] = Receipt("usd", 5)`,
    "MovesViolated",
  ],
];

for (const [what, source, fault] of cases) {
  for (const evaluator of ["compiled", "reference"] as const) {
    test(`a command ${what} (${evaluator})`, (t) => {
      const checked = checkModule(`module a\n${source}`, "a", () => undefined);
      if (!checked.ok) return t.fail(JSON.stringify(checked.diagnostics[0]));
      const machine = createMachine({ sha256, evaluator });
      install(machine, lowerModule(checked.module), []);
      const outcome = execute(machine, "a", "go", [], { signers: new Set(), now: 0, gasLimit: 10_000 });
      t.is(outcome.failure?.name, fault);
    });
  }
}

test("a table acts like a map while most of its rows are only borrowed", (t) => {
  const random = seeded(1);
  const home = homeOf(sha256, 0);
  const table = new Table("a/t", shape, [], home);
  const model = new Map<number, number>();
  const keys = 3 * pageRowsMax;
  const set = (key: number, value: number): void => {
    table.set(key, value);
    model.set(key, value);
  };
  const values = (): number[] => [...model].sort(([a], [b]) => a - b).map(([, value]) => value);
  const valuesIn = (frozen: FrozenTable): number[] | undefined => nextRows(frozen)?.map(([, value]) => value);
  for (let key = 0; key < keys; key++) set(key, 1000);
  let reading: { frozen: FrozenTable; left: number[] } | undefined;
  let [found, borrowed] = [0, 0];
  for (let command = 0; command < 6000; command++) {
    home.openRows.trim();
    // Neighbours, so that a command meets its own rows and pages again.
    const near = random.between(0, keys);
    for (let steps = random.between(1, 6); steps > 0; steps--) {
      const [key, kind, open] = [near + random.between(0, 3), random.between(0, 99), home.openRows.count];
      const row = table.row(key);
      if (row?.value !== model.get(key)) t.fail(`key ${key} in command ${command}`);
      found++;
      if (row !== undefined && home.openRows.count === open) borrowed++;
      if (kind < 50) set(key, random.between(1000, 2000));
      else if (kind < 52) set(key, random.between(0, 300));
      else if (kind < 54 && row !== undefined && model.delete(key)) table.remove(row);
    }
    if (command % 500 === 0) reading = { frozen: table.freeze(), left: values() };
    if (command % 50 === 25 && reading !== undefined) {
      const page = valuesIn(reading.frozen);
      t.deepEqual(page ?? [], reading.left.splice(0, page?.length ?? keys));
    }
    if (command % 300 !== 150) continue;
    const current = table.now();
    t.deepEqual(Array.from({ length: 20 }, () => valuesIn(current) ?? []).flat(), values());
  }
  t.true(borrowed > found * 0.7, `${borrowed} of ${found}`);
  t.deepEqual(
    now(table).map(([, value]) => value),
    values(),
  );
});

test("rows that were read from a freeze do not change later, also if the state came in a Buffer", (t) => {
  const home = homeOf(sha256, 0);
  const table = new Table("a/t", shape, [], home);
  table.load(Buffer.from("\x82\x41\x00\x41\x07", "latin1"), 0, 1);
  const read = table.freeze().read();
  table.set(0, 8);
  home.openRows.trim();
  t.deepEqual(nextRows({ ...table.now(), read: () => read }), [["\x00", 7]]);
});

test("a table that only grows does not displace the rows in frequent use, and the bound still holds", (t) => {
  const max = 4 * pageRowsMax;
  const home = homeOf(sha256, max);
  const [used, growing] = [new Table("a/u", shape, [], home), new Table("a/g", shape, [], home)];
  for (let key = 0; key < 100; key++) used.set(key, key);
  const first = used.row(0);
  let most = 0;
  for (let key = 0; key < 3 * max; key++) {
    used.row(key % 100);
    growing.set(key, key);
    home.openRows.trim();
    most = Math.max(most, home.openRows.count);
  }
  t.true(first?.isOpen);
  t.true(most <= max + 10, `${most}`);
});
