// @ts-nocheck
/** An outcome that is written straight into bytes equals the one that is written from its texts. */
import test from "ava";
import { rulesOf } from "../../hopper/ir/rules.ts";
import { createMachine } from "../../hopper/run/machine.ts";
import { full } from "../../hopper/run/print/output-buffer.ts";
import { writerOf } from "../../hopper/run/print/value-writers.ts";
import { Table } from "../../hopper/run/tables/table.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { outcomeOf } from "../../state-machine/show-outcome.ts";
import { writeSuccess } from "../../state-machine/write-success.ts";
import { anyShape, namedShapes, valueOfShape } from "../hopper/run/shaped-values.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const machines = [1, 2, 3].map((number) => createMachine({ sha256, rules: rulesOf(number) }));
/** The same types, with labels and names that are not ASCII. */
const labelled = namedShapes.map((named) => ({
  ...named,
  constructors: named.constructors.map((made) => ({
    ...made,
    name: `${made.name}ü`,
    labels: made.fields.map((_, i) => `größe${i}`),
  })),
}));
const text = { of: "Text" };

function successOf({ shapes = namedShapes, result = [{ of: "Nat" }, 1], gasUsed = 1, events = [], tables = [], mark }) {
  const eventOf = (fields) => {
    const event = { name: "Told", fields: fields.map(([shape], i) => ({ name: `f${i}`, shape })) };
    return { module: { ir: { path: "a/b", shapes, events: [event] } }, event: 0, fields: fields.map(([, one]) => one) };
  };
  const changes = tables.flatMap(({ name, key, value, rows }) => {
    const table = new Table(`own/${name}`, { name, key, value }, shapes, machines[0].home);
    return rows.map(([at, before, after]) => ({ table, key: at, before, after }));
  });
  const command = { result: result[0] };
  return { ok: true, command, shapes, value: result[1], gasUsed, events: events.map(eventOf), changes, mark };
}

/** True if the outcome was written straight. Throws if it differs under any rules. */
function isWrittenAlike(parts) {
  const success = successOf(parts);
  return machines.every((machine) => {
    const written = writeSuccess(machine, success)?.slice();
    if (written === undefined) return false;
    const wanted = encodeOutcome(outcomeOf(machine, success));
    if (Buffer.compare(written, wanted) !== 0) throw new Error(`${Buffer.from(written)}\n${Buffer.from(wanted)}`);
    return true;
  });
}

const shaped = anyShape.chain((shape) => fc.tuple(fc.constant(shape), valueOfShape(shape, 2)));
const anyTable = fc.tuple(fc.constantFrom("a", "spent", "z"), anyShape, anyShape).chain(([name, key, value]) => {
  const side = fc.option(valueOfShape(value, 2), { nil: undefined, freq: 3 });
  const rows = fc.array(fc.tuple(valueOfShape(key, 2), side, side), { maxLength: 4 });
  return rows.map((all) => ({ name, key, value, rows: all }));
});

test("any values in the result, in events and in rows give the same bytes", async (t) => {
  const parts = fc.record({
    shapes: fc.constantFrom(namedShapes, labelled),
    result: shaped,
    gasUsed: fc.nat(),
    events: fc.array(fc.array(shaped, { maxLength: 3 }), { maxLength: 2 }),
    tables: fc.array(anyTable, { maxLength: 2 }),
    mark: fc.option(fc.record({ key: valueOfShape({ of: "Bytes" }), value: fc.maxSafeNat() }), { nil: undefined }),
  });
  let written = 0;
  await fc.assert(
    fc.property(parts, (one) => {
      if (isWrittenAlike(one)) written++;
    }),
    seededRuns(400),
  );
  t.true(written > 150, `${written}`);
});

test("integers around each power of ten and of two have the same digits", (t) => {
  const powers = [10, 2].flatMap((base) => Array.from({ length: 54 }, (_, i) => base ** i));
  const numbers = powers.flatMap((n) => [n - 1, n, n + 9, 1 - n, -n]).filter(Number.isSafeInteger);
  for (const n of numbers) t.true(isWrittenAlike({ result: [{ of: "Int" }, n] }));
});

const rowsOf = (count, row) => [{ name: "t", key: text, value: text, rows: Array.from({ length: count }, row) }];
const around = (length, reach) => Array.from({ length: 2 * reach }, (_, i) => length - reach + i);

test("at each limit an outcome is the same, or is left to its texts", (t) => {
  const fewer = (long, i) => (i === 0 ? long : `${i}`);
  const limits = [
    [full - 20, (long) => ({ result: [text, long] })],
    [full - 50, (long) => ({ result: [text, long], mark: { key: { bytes: "m" }, value: 7 } })],
    [full - 50, (long) => ({ result: [text, long], tables: rowsOf(2, (_, i) => [`${9 - i}`, "a", undefined]) })],
    [full / 2, (long) => ({ result: [text, long.replaceAll("x", "é")] })],
    [100_000 / 10, (long) => ({ events: [Array.from({ length: 9 }, (_, i) => [text, fewer(long, i)])] })],
    [300_000 / 60, (long) => ({ tables: rowsOf(20, (_, i) => [fewer(long, i), "a", "b"]) })],
    [300_000 / 60, (long) => ({ tables: rowsOf(20, (_, i) => [`${i}`, fewer(long, i), "b"]) })],
    [32, (long) => ({ events: [Array.from(long, (letter) => [text, letter])] })],
    [32, (long) => ({ tables: rowsOf(long.length, (_, i) => [`${i}`, undefined, "b"]) })],
  ];
  for (const [limit, partsOf] of limits) {
    const found = around(limit, 24).map((length) => isWrittenAlike(partsOf("x".repeat(length))));
    t.deepEqual([found[0], found.at(-1)], [true, false], `${partsOf}`);
  }
});

test("counts of one byte and of two are right in each place", (t) => {
  for (const long of around(120, 16).map((length) => "x".repeat(length))) {
    const tables = rowsOf(2, (_, i) => [`${long}${2 - i}`, long, `${long}y`]);
    t.true(isWrittenAlike({ result: [text, long], tables }));
  }
});

test("a text like the mark of a cut, and a row with equal texts, are left to the rules", (t) => {
  t.false(isWrittenAlike({ events: [[[text, `…#${"0".repeat(16)}`]]] }));
  t.false(isWrittenAlike({ tables: rowsOf(1, () => ["k", "same", "same"]) }));
});

test("all uses of a type share one function, so a wide event costs no more memory than its types", (t) => {
  const [one, other] = [1, 2].map(() => writerOf({ of: "named", index: 0 }, namedShapes));
  t.is(one, other);
});

const key = (byte) => [0, { bytes: String.fromCharCode(byte).repeat(32) }];
const owned = (name, fields) => ({
  name,
  amount: null,
  constructors: [{ name, fields, labels: fields.map(() => null) }],
});

test("records that an outcome repeats have the same text each time, also in the next outcome", async (t) => {
  const shapes = [owned("Account", [{ of: "Principal" }, text])];
  const account = { of: "named", index: 0 };
  const accounts = ["a", "b", "é\n", "n".repeat(150), "n".repeat(300)].map((name, i) => [0, key(i), name]);
  const some = fc.array(fc.constantFrom(...accounts), { maxLength: 4 });
  const table = { name: "t", key: { of: "tuple", items: [account, { of: "Nat" }] }, value: account };
  await fc.assert(
    fc.property(some, some, (fields, keys) => {
      const rows = keys.map((one, i) => [[0, one, i], undefined, fields[i] ?? one]);
      t.true(isWrittenAlike({ shapes, events: [fields.map((one) => [account, one])], tables: [{ ...table, rows }] }));
    }),
    seededRuns(200),
  );
});

test("long names of records inside each other do not leave the output buffer", (t) => {
  const levels = 25;
  const shapes = Array.from({ length: levels }, (_, level) => {
    const inner = level === 0 ? { of: "Nat" } : { of: "named", index: level - 1 };
    return owned("N".repeat(1000), [inner, { of: "Principal" }]);
  });
  const value = shapes.reduce((inner) => [0, inner, key(1)], 1);
  const fields = [
    [text, "x".repeat(16_000)],
    [{ of: "named", index: levels - 1 }, value],
  ];
  t.false(isWrittenAlike({ shapes, events: [fields] }));
});
