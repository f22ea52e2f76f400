/** Generated encoders and weighers give the same results as the general ones, and their code has only known words. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import test from "ava";
import { limits } from "../../../hopper/ir/cost-table.ts";
import type { Shape } from "../../../hopper/ir/ir.ts";
import { encodeInt, encoderOf, encodeText, weigherFor, weigherForAll } from "../../../hopper/run/codec/canonical.ts";
import { decode } from "../../../hopper/run/codec/decode.ts";
import { straightWeigher, straightWeigherOfAll, straightWriter } from "../../../hopper/run/codec/straight.ts";
import { weight } from "../../../hopper/run/compare.ts";
import { Fault } from "../../../hopper/run/fault.ts";
import { counterOf, lettersOf } from "../../../hopper/run/outcome-gas.ts";
import { writerOf } from "../../../hopper/run/print/value-writers.ts";
import type { Data, Value } from "../../../hopper/run/value.ts";
import fc from "../../properties.ts";
import { anyShape, baseShapes, namedShapes, valueOfShape } from "./shaped-values.ts";

/** Tuples in tuples, records, and what has no parts. */
const few: fc.Arbitrary<Shape> = fc.letrec<{ tuple: Shape }>((tie) => ({
  tuple: fc
    .array(
      fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom<Shape>(...baseShapes, { of: "named", index: 0 }, { of: "named", index: 3 }),
        tie("tuple"),
      ),
      { maxLength: 4 },
    )
    .map((items): Shape => ({ of: "tuple", items })),
})).tuple;

const shaped = few.chain((shape) => valueOfShape(shape).map((value) => ({ shape, value })));

/** The fault's kind where there is one. */
function outcome(of: () => number): number | string {
  try {
    return of();
  } catch (error) {
    if (error instanceof Fault) return error.kind;
    throw error;
  }
}

test("encoded values are decoded again, and have exactly one encoding", async (t) => {
  await fc.assert(
    fc.property(shaped, ({ shape, value }) => {
      const bytes = encoderOf(shape, namedShapes)(value);
      const read = decode(bytes, shape, namedShapes);
      if (!read.ok) return t.fail(`${JSON.stringify(shape)}: ${JSON.stringify(read)}`);
      t.deepEqual(read.value, value);
    }),
    { numRuns: 500 },
  );
});

test("caching the first part of a value never changes the encoding or the weight of the next one", async (t) => {
  const inner = fc.constantFrom<Shape>(
    { of: "named", index: 0 },
    { of: "tuple", items: [{ of: "Text" }, { of: "Int" }] },
  );
  const pairs = fc.tuple(inner, fc.constantFrom(...baseShapes)).chain(([first, second]) => {
    const shape: Shape = { of: "tuple", items: [first, second] };
    return fc.record({
      shape: fc.constant(shape),
      firsts: fc.array(valueOfShape(first), { minLength: 2, maxLength: 3 }),
      seconds: fc.array(valueOfShape(second), { minLength: 8, maxLength: 8 }),
      picks: fc.array(fc.nat(2), { minLength: 8, maxLength: 8 }),
    });
  });
  await fc.assert(
    fc.property(pairs, ({ shape, firsts, seconds, picks }) => {
      const write = encoderOf(shape, namedShapes);
      const weigh = weigherFor(shape, namedShapes);
      for (const [i, second] of seconds.entries()) {
        const value: Value = [0, firsts[(picks[i] ?? 0) % firsts.length] ?? 0, second];
        const read = decode(write(value), shape, namedShapes);
        t.deepEqual(read.ok ? read.value : read, value);
        t.is(weigh(value), weight(value));
      }
    }),
  );
});

test("weights are the same as the general ones, alone and in a list", async (t) => {
  await fc.assert(
    fc.property(shaped, ({ shape, value }) => {
      t.is(weigherFor(shape, namedShapes)(value), weight(value));
      if (shape.of !== "tuple" || !Array.isArray(value)) return t.fail("a tuple");
      const fields: readonly Value[] = (value as Data).slice(1) as readonly Value[];
      const general = (): number => fields.reduce<number>((sum, one) => sum + weight(one), 0);
      t.is(weigherForAll(shape.items, namedShapes, general)(fields), general());
    }),
    { numRuns: 500 },
  );
});

test("generated code counts the same letters as a walk", async (t) => {
  const anyShaped = anyShape.chain((shape) => valueOfShape(shape, 2).map((value) => ({ shape, value })));
  await fc.assert(
    fc.property(fc.oneof(shaped, anyShaped), ({ shape, value }) => {
      t.is(counterOf(shape, namedShapes)(value), lettersOf(value, shape, namedShapes));
    }),
    { numRuns: 500 },
  );
});

test("a record's names stand in generated writers and counters only as numbers", (t) => {
  const made = { name: "exit", fields: [{ of: "Text" }, { of: "Nat" }] as const, labels: ["globalThis", "process"] };
  const shapes = [{ name: "process", amount: null, constructors: [made] }];
  for (const generate of [writerOf, counterOf]) {
    const text = String(generate({ of: "named", index: 0 }, shapes));
    t.regex(text, /k1\(v\[/);
    t.is(text.replaceAll(/\b(v|at|k\d+|setFloat64|true|if|return)\b|[\d.]+(e[+-]\d+)?|[\s()[\]{},;+=<>?:-]/g, ""), "");
  }
});

test("a value that is too large has the same fault", (t) => {
  const pair: Shape = { of: "tuple", items: [{ of: "Text" }, { of: "Bytes" }] };
  for (const length of [0, 1, 2, 3, 1000]) {
    const value: Value = [0, "a".repeat(limits.valueBytes - 8 - 1), { bytes: "b".repeat(length) }];
    t.is(
      outcome(() => weigherFor(pair, [])(value)),
      outcome(() => weight(value)),
      String(length),
    );
  }
  t.is(
    outcome(() => weigherFor(pair, [])([0, "a".repeat(limits.valueBytes), { bytes: "" }])),
    "TooLarge",
  );
});

/** Replaces the encoder or weigher of each kind, and records its calls. */
const said = new Proxy({}, { get: (_, name) => (value: Value) => `<${String(name)} ${JSON.stringify(value)}>` });
const parts = { head: (fields: number) => `{${fields}}` };
const asked = new Proxy(parts, { get: (own, name) => Reflect.get(name === "head" ? own : said, name) }) as never;

test("an encoder contains the constant bytes, and computes only the others", (t) => {
  const shape: Shape = {
    of: "tuple",
    items: [{ of: "Nat" }, { of: "tuple", items: [{ of: "Principal" }, { of: "Bool" }] }, { of: "named", index: 0 }],
  };
  const write = straightWriter(shape, namedShapes, asked, "\"'`\n\\");
  const key: Value = [0, { bytes: "k".repeat(32) }];
  t.is(
    write?.([0, 7, [0, key, true], [0, 8, "x"]]),
    `"'\`\n\\{3}<int 7>{2}\x82\x00\x58\x20${"k".repeat(32)}\xf5{2}<int 8><text "x">`,
  );
  const module: Value = [2, { bytes: "m" }];
  t.true(write?.([0, 7, [0, module, false], [0, 8, "x"]])?.includes(`{2}<principal ${JSON.stringify(module)}>\xf4`));
});

test("shapes without parts, or with any number of parts, have no generated code", (t) => {
  const none: readonly Shape[] = [
    { of: "list", item: { of: "Nat" } },
    { of: "map", key: { of: "Nat" }, value: { of: "Nat" } },
    { of: "named", index: 1 },
    { of: "Nat" },
  ];
  const weighers = { weight, size: (text: string) => text.length };
  for (const shape of none) {
    t.is(straightWriter(shape, namedShapes, asked, ""), undefined);
    t.is(straightWeigher(shape, namedShapes, weighers), undefined);
    const inside: Shape = { of: "tuple", items: [shape, shape] };
    t.is(straightWriter(inside, namedShapes, asked, "") === undefined, shape.of !== "Nat");
  }
  const ofAll = { weight: () => 0, size: (text: string) => text.length };
  t.is(straightWeigherOfAll([{ of: "named", index: 1 }], namedShapes, ofAll), undefined);
});

const word = /^(?:use|strict|return|v|const|let|if|typeof|number|bytes|length|sum|size|true|last|kept|most|p\d+|w)$/;
const member = /\bw\.(?:int|rat|text|bytes|principal|size|weight)\(/g;

test("the generated code has only known words, whatever names a shape has", async (t) => {
  const odd = { name: "process", amount: null };
  const shapes = [
    { ...odd, constructors: [{ name: "exit", fields: [{ of: "Text" } as const], labels: ["globalThis"] }] },
  ];
  const weighers = { weight, size: (text: string) => text.length };
  const textsOf = (shape: Shape, named: typeof namedShapes): string[] =>
    [straightWriter(shape, named, asked, "\x82"), straightWeigher(shape, named, weighers)].flatMap((one) =>
      one === undefined ? [] : [String(one)],
    );
  const strange = (text: string): string[] =>
    (
      text
        .replaceAll(member, "")
        .replaceAll(/"(?:[^"\\]|\\.)*"/g, "")
        .match(/[A-Za-z_$][\w$]*/g) ?? []
    ).filter((one) => !word.test(one));
  const of: Shape = { of: "tuple", items: [{ of: "named", index: 0 }, { of: "Principal" }, { of: "Bool" }] };
  const texts = textsOf(of, shapes);
  t.is(texts.length, 2);
  for (const text of texts) t.deepEqual(strange(text), []);
  await fc.assert(fc.property(few, (shape) => textsOf(shape, namedShapes).every((text) => strange(text).length === 0)));
  t.deepEqual(strange("return w.exit(process)"), ["exit", "process"]);
});

test("bytes and weights are the same if Node forbids code from strings", async (t) => {
  const script = join(import.meta.dirname, "print-shaped.ts");
  const [free, bound] = await Promise.all(
    [[], ["--disallow-code-generation-from-strings"]].map((flags) =>
      promisify(execFile)(process.execPath, [...flags, script]),
    ),
  );
  t.regex(free?.stdout ?? "", /^straight true\n/);
  t.regex(bound?.stdout ?? "", /^straight false\n/);
  const [ofFree, ofBound] = [free, bound].map((one) => one?.stdout.split("\n").slice(1));
  t.is(ofFree?.length, 1000);
  t.deepEqual(ofFree, ofBound);
  t.true(ofFree?.some((line) => line.length > 60));
});

test("parts have the same encoding as in the general encoder", (t) => {
  const shape: Shape = { of: "tuple", items: [{ of: "Int" }, { of: "Text" }] };
  for (const n of [0, -1, 23, 24, 2 ** 40, 2n ** 70n, -(2n ** 64n)] as const) {
    t.is(encoderOf(shape, [])([0, n, "é"]), `\x82${encodeInt(n)}${encodeText("é")}`);
  }
});

test("an encoder never caches a long part, or published tables could fill the memory of all nodes", async (t) => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  const shape: Shape = { of: "tuple", items: [{ of: "tuple", items: [{ of: "Text" }, { of: "Nat" }] }, { of: "Nat" }] };
  const write = encoderOf(shape, []);
  const written = (letters: number): WeakRef<Data> => {
    const part: Data = [0, "a".repeat(letters), 1];
    write([0, part, 2]);
    return new WeakRef(part);
  };
  const long = written(100_000);
  // The target of a new WeakRef stays alive until the end of this turn.
  await setImmediate();
  collect();
  t.is(long.deref(), undefined);
});
