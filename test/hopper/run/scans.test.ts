/** Scans against a sorted list: for keys of many types, while rows are open, packed, taken, put back by a fault, or restored. */
import test from "ava";
import type { IrModule, Shape } from "../../../hopper/ir/ir.ts";
import { defaultRules } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { encode } from "../../../hopper/run/codec/canonical.ts";
import { createMachine, type Evaluator, execute, type Machine, type Outcome } from "../../../hopper/run/machine.ts";
import { canonical } from "../../../hopper/run/primitives/integer.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { exportState, importState } from "../../../hopper/run/tables/state-bytes.ts";
import { type Data, type Int, just, type List, nothing, type Value } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { cases, searchSeed } from "../../search-size.ts";
import { accepted } from "../check/modules.ts";
import { tapeOf } from "./smallest.ts";
import { Tape } from "./tape.ts";
import { tapeValue } from "./tape-values.ts";

const types = ["Int", "Time", "Nat", "Duration", "Text", "Side", "Slot", "(Bool, Int)", "List(Nat)", "Principal"];

function moduleWith(columns: readonly string[], length: number): IrModule {
  const key = columns.length === 1 ? columns.join() : `(${columns.join(", ")})`;
  const names = columns.map((_, i) => `c${i}`);
  const scan = (direction: string) => `scan t[${names.slice(0, length).join(", ")}] after last ${direction} limit n`;
  const loop = (direction: string) =>
    `for key in ${scan(direction)}, all = [] while size(all) < 100 { append(all, key) }`;
  const source = `module a
data Side = Bid | Ask | Both(Nat)
data Slot = Slot { name : Text, at : Time }
table t : (${columns.map((type, i) => `c${i} : ${type}`).join(", ")}) => Nat
command go (
  added, taken, sought : List(${key}), like : ${key}, last : Maybe(${key}), isDown : Bool, n : Nat, fails : Bool
) =
  for key in added { put t[key] = 1 }
  let _ = for key in taken, sum = 0 { sum + take t[key] or 0 }
  let _ = for key in sought, sum = 0 { sum + find t[key] or 0 }
  let ${columns.length === 1 ? "c0" : `(${names.join(", ")})`} = like
  let keys = if isDown then ${scan("down")} else ${scan("")}
  let visited = if isDown then ${loop("down")} else ${loop("")}
  require visited == for key in keys, all = [] while size(all) < 100 { append(all, key) } else OtherKeys
  if fails then fail Undone
  keys`;
  return lowerModule(accepted(source), defaultRules);
}

function start(ir: IrModule, evaluator: Evaluator): Machine {
  const machine = createMachine({ sha256, evaluator, rules: defaultRules });
  install(machine, ir, []);
  return machine;
}

function call(machine: Machine, command: string, ...args: Value[]): Outcome {
  machine.home.openRows.trim();
  return execute(machine, "a", command, args, { signers: new Set(), now: 0, gasLimit: 10_000_000 });
}

const edges = [0n, 23n, 24n, 255n, 256n, 65_536n, 2n ** 32n, 2n ** 53n, 2n ** 64n - 1n, 2n ** 64n, 2n ** 72n];
const isNumber = ({ of }: Shape): boolean => ["Int", "Nat", "Time", "Duration"].includes(of);

function fieldsOf(shape: Shape, { shapes }: IrModule): readonly Shape[] | undefined {
  const [only, another] = shape.of === "named" ? (shapes[shape.index]?.constructors ?? []) : [];
  return shape.of === "tuple" ? shape.items : another === undefined ? only?.fields : undefined;
}

function valueFor(tape: Tape, shape: Shape, ir: IrModule): Value {
  const fields = fieldsOf(shape, ir);
  if (fields !== undefined) return [0, ...fields.map((field) => valueFor(tape, field, ir))];
  if (!isNumber(shape)) return tapeValue(tape, shape, ir.shapes);
  const size = tape.of(edges) + BigInt(tape.below(tape.one(1, 2, 3000)));
  return canonical(shape.of !== "Nat" && tape.below(2) === 0 ? -size : size);
}

/** What decides the order of a key, from left to right. */
function rankOf(value: Value, shape: Shape, ir: IrModule): readonly (bigint | string)[] {
  const fields = fieldsOf(shape, ir);
  if (fields !== undefined) return fields.flatMap((field, i) => rankOf((value as Data)[i + 1] ?? 0, field, ir));
  return [isNumber(shape) ? BigInt(value as Int) : encode(value, shape, ir.shapes)];
}

type Key = { readonly value: Value; readonly bytes: string; readonly rank: readonly (bigint | string)[] };

function compare(a: Key, b: Key): number {
  const at = a.rank.findIndex((part, i) => part !== b.rank[i]);
  return at < 0 ? 0 : (a.rank[at] ?? 0n) < (b.rank[at] ?? 0n) ? -1 : 1;
}

for (let seed = searchSeed; seed < searchSeed + cases(12); seed++) {
  test(`a scan lists what a sorted list has, for the same gas everywhere (seed ${seed})`, (t) => {
    const tape = new Tape(tapeOf(seed, 100_000));
    const columns = tape.times(1, 3, () => tape.of(types));
    const length = tape.below(columns.length + 1);
    const ir = moduleWith(columns, length);
    const shape = ir.tables[0]?.key ?? { of: "Int" };
    const keyOf = (value: Value): Key => ({
      value,
      bytes: encode(value, shape, ir.shapes),
      rank: rankOf(value, shape, ir),
    });
    const prefixOf = ({ value }: Key): string =>
      shape.of === "tuple" && columns.length > 1
        ? shape.items
            .slice(0, length)
            .map((item, i) => encode((value as Data)[i + 1] ?? 0, item, ir.shapes))
            .join()
        : encode(value, shape, ir.shapes).repeat(length);
    const pool = Array.from({ length: seed % 3 === 0 ? 4000 : 60 }, () => keyOf(valueFor(tape, shape, ir)));
    const plain = start(ir, "reference");
    let cramped = start(ir, "compiled");
    let rows = new Map<string, Key>();
    let listed = 0;
    for (let round = 0; round < 40; round++) {
      const some = (): Key[] => tape.times(0, 6, () => tape.of(pool));
      // Most keys come after the first scans, which makes scanned pages split.
      const [added, taken, sought] = [round === 4 ? pool.slice(pool.length / 4) : some(), some(), some()];
      const [like, last] = [tape.of(pool), tape.below(3) === 0 ? undefined : tape.of(pool)];
      const [isDown, limit, fails] = [
        tape.below(2) === 0,
        tape.one(5000, 0, 1, 3, 20),
        round !== 4 && tape.below(5) === 0,
      ];
      const next = new Map([...rows, ...added.map((key) => [key.bytes, key] as const)]);
      for (const { bytes } of taken) next.delete(bytes);
      const [sign, prefix] = [isDown ? -1 : 1, prefixOf(like)];
      const expected = [...next.values()]
        .filter((key) => prefixOf(key) === prefix && (last === undefined || sign * compare(key, last) > 0))
        .sort((a, b) => sign * compare(a, b))
        .slice(0, limit);
      const lists = [added, taken, sought].map((keys) => ({ items: keys.map(({ value }) => value) }));
      const args = [...lists, like.value, last === undefined ? nothing : just(last.value), isDown, limit, fails];
      cramped.home.openRows.max = tape.one(0, 2, 1030);
      const outcomes = [plain, cramped].map((machine) => call(machine, "go", ...args));
      t.is(outcomes[0]?.gasUsed, outcomes[1]?.gasUsed);
      for (const { failure, value } of outcomes) {
        t.is(failure?.name, fails ? "Undone" : undefined);
        const found = (value as List | undefined)?.items.map((key) => encode(key, shape, ir.shapes));
        t.true(fails || found?.join() === expected.map(({ bytes }) => bytes).join(), `${columns}, round ${round}`);
      }
      if (!fails) rows = next;
      listed += expected.length;
      if (round % 10 !== 5) continue;
      const restored = importState(exportState(cramped), {
        sha256,
        rules: defaultRules,
        recompile: () => ({ ir, imports: [] }),
      });
      if (!restored.ok) return t.fail(restored.reason);
      cramped = restored.machine;
    }
    t.true(listed > 0);
  });
}

const queue = lowerModule(
  accepted(
    `module a
table t : (due : Int, n : Nat) => Nat
command fill (from, count : Nat) = for i in range(count) { put t[-(100_000 + from + i), 0] = 1 }
command scatter (count : Nat) = for i in range(count) { put t[mod(i * 7919, count), 0] = 1 }
command first (n : Nat) = size(scan t down limit n)
command drain (n : Nat) =
  for _ in range(n), sum = 0 { for key in scan t down limit 1, sum = sum { sum + take t[key] } }`,
    4,
  ),
  defaultRules,
);

test("gas grows with the keys that a scan lists, and not with the table or the limit", (t) => {
  const [small, large] = [100, 12_000].map((count) => {
    const machine = start(queue, "compiled");
    for (let from = 0; from < count; from += 4000) call(machine, "fill", from, Math.min(count, 4000));
    return machine;
  }) as [Machine, Machine];
  const gas = (machine: Machine, n: Int): number => call(machine, "first", n).gasUsed;
  t.is(gas(large, 50), gas(small, 50));
  t.is(gas(small, 100) - gas(small, 50), gas(small, 50) - gas(small, 0));
  t.is(gas(small, 2n ** 70n), gas(small, 100));
  t.is(call(large, "drain", 3000).value, 3000);
  t.is(call(large, "first", 20_000).value, 9000);
});

test("a page that splits after a scan loses no key", (t) => {
  const machine = start(queue, "compiled");
  for (const count of [10, 4000]) {
    call(machine, "scatter", count);
    t.is(call(machine, "first", 5000).value, count);
  }
  t.is(call(machine, "drain", 4000).value, 4000);
  t.is(call(machine, "first", 5000).value, 0);
});
