/** Values: their shapes, sizes and common divisors. */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import type { NamedShape, Shape } from "../../../hopper/ir/ir.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { encode } from "../../../hopper/run/codec/canonical.ts";
import { decode } from "../../../hopper/run/codec/decode.ts";
import { utf8, utf8Size } from "../../../hopper/run/codec/utf8.ts";
import { weight } from "../../../hopper/run/compare.ts";
import { createMachine, execute } from "../../../hopper/run/machine.ts";
import {
  bytesOf,
  canonical,
  divideFloor,
  gcd,
  limbs,
  moduloFloor,
  remainder,
} from "../../../hopper/run/primitives/integer.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { isSameShape } from "../../../hopper/run/same-shape.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { anyCharacter } from "../../any-character.ts";
import fc from "../../properties.ts";
import { longestFraction } from "./hardest-fractions.ts";

// Shapes of two modules are the same where they have the same values, whatever their types are called.

const nat: Shape = { of: "Nat" };
const int: Shape = { of: "Int" };
const named = (index: number): Shape => ({ of: "named", index });
const listOf = (item: Shape): Shape => ({ of: "list", item });
const tupleOf = (...items: Shape[]): Shape => ({ of: "tuple", items });
const fn = (params: Shape[], result: Shape, once = false): Shape => ({ of: "function", params, result, once });

function type(name: string, ...constructors: (readonly Shape[])[]): NamedShape {
  const made = constructors.map((fields, i) => ({ name: `${name}${i}`, fields, labels: fields.map(() => null) }));
  return { name, constructors: made, amount: null };
}

/** Trees by one type and by two that hold each other, and what is nearly a tree. */
const here = [type("Tree", [], [named(0), nat, named(0)]), type("Pair", [nat, int])];
const there = [
  type("Other", [nat]),
  type("Two", [nat, int]),
  type("A", [], [named(3), nat, named(2)]),
  type("B", [], [named(2), nat, named(3)]),
  type("Near", [], [named(4), nat, named(5)]),
  type("End", [], [named(4), int, named(5)]),
  type("More", [], [named(6), nat, named(6)], []),
];

const pairs: readonly (readonly [string, Shape, Shape, boolean])[] = [
  ["numbers of one kind", nat, nat, true],
  ["numbers of two kinds", nat, int, false],
  ["lists", listOf(nat), listOf(nat), true],
  ["lists of others", listOf(nat), listOf(int), false],
  ["a list and a tuple", listOf(nat), tupleOf(nat), false],
  ["tuples", tupleOf(nat, int), tupleOf(nat, int), true],
  ["a longer tuple", tupleOf(nat, int), tupleOf(nat, int, int), false],
  ["a shorter tuple", tupleOf(nat, int), tupleOf(nat), false],
  ["maps", { of: "map", key: nat, value: int }, { of: "map", key: nat, value: int }, true],
  ["maps of others", { of: "map", key: nat, value: int }, { of: "map", key: nat, value: nat }, false],
  ["records under other names", named(1), named(1), true],
  ["records with fewer fields", named(1), named(0), false],
  ["a record and a tuple", named(1), tupleOf(nat, int), false],
  ["a type and two that hold each other", named(0), named(2), true],
  ["what differs deep inside", named(0), named(4), false],
  ["a type with one more choice", named(0), named(6), false],
  ["functions", fn([nat, named(0)], named(1)), fn([nat, named(3)], named(1)), true],
  ["functions of fewer arguments", fn([nat, nat], nat), fn([nat], nat), false],
  ["functions of other arguments", fn([nat], nat), fn([int], nat), false],
  ["functions with another result", fn([nat], nat), fn([nat], int), false],
  ["a function and one for one use", fn([nat], nat), fn([nat], nat, true), false],
];

for (const [what, a, b, same] of pairs) {
  test(`${same ? "the same" : "not the same"}: ${what}`, (t) => {
    t.is(isSameShape({ shape: a, shapes: here }, { shape: b, shapes: there }), same);
    t.is(isSameShape({ shape: b, shapes: there }, { shape: a, shapes: here }), same);
  });
}

test("types that hold many of each other take no more time than there are pairs of them", (t) => {
  const chain = Array.from({ length: 300 }, (_, i) =>
    i === 0 ? type("T0", [nat]) : type(`T${i}`, [named(i - 1), named(i - 1)]),
  );
  t.true(isSameShape({ shape: named(299), shapes: chain }, { shape: named(299), shapes: [...chain] }));
});

// The sizes that gas depends on: limbs and bytes of numbers, UTF-8 of texts, rows under `moves`; and division of long numbers.

test("limbs and bytes are right next to each power of two up to the limit, for both signs", (t) => {
  for (let bits = 1; bits <= 65_536; bits += bits < 2200 ? 1 : 61) {
    for (const size of [(1n << BigInt(bits)) - 1n, 1n << BigInt(bits - 1)]) {
      const wanted = [Math.ceil(bits / 64), Math.ceil(bits / 8)];
      const found = [limbs(size), bytesOf(size), limbs(-size), bytesOf(-size)];
      if (found.some((one, i) => one !== wanted[i % 2])) return t.fail(`${bits} bits: ${found.join()}`);
    }
  }
  t.deepEqual([limbs(0), limbs(7), weight(1n << 64n)], [1, 1, 10]);
});

test("the largest and the smallest number are accepted, and none beyond", (t) => {
  const end = 1n << 65_536n;
  t.is(canonical(end - 1n), end - 1n);
  t.is(canonical(1n - end), 1n - end);
  t.throws(() => canonical(end), { message: /TooLarge/ });
  t.throws(() => canonical(-end), { message: /TooLarge/ });
});

test("UTF-8 is the platform's, for texts of all letters and lengths", async (t) => {
  const texts = fc.oneof(
    fc.string({ unit: anyCharacter, maxLength: 60 }),
    fc
      .tuple(fc.string({ unit: anyCharacter, minLength: 1, maxLength: 7 }), fc.nat({ max: 400 }))
      .map(([a, n]) => a.repeat(n)),
  );
  const same = (text: string): void => {
    const wanted = Buffer.from(text).toString("latin1");
    t.is(utf8(text), wanted);
    t.is(utf8Size(text), wanted.length);
  };
  await fc.assert(fc.property(texts, same));
  for (const letter of [
    "\u007f",
    "\u0080",
    "\u07ff",
    "\u0800",
    "\ud7ff",
    "\ue000",
    "\uffff",
    "\u{10000}",
    "\u{10ffff}",
  ]) {
    for (const before of [0, 20, 24, 25, 998, 1001]) same(`${"a".repeat(before)}${letter}${letter}b`);
  }
});

test("division rounds correctly for numbers of all lengths and signs", async (t) => {
  const ints = fc.oneof(fc.integer(), fc.bigInt({ min: -(2n ** 200n), max: 2n ** 200n }));
  await fc.assert(
    fc.property(ints, ints, (a, b) => {
      const [x, y] = [canonical(BigInt(a)), canonical(BigInt(b))];
      if (y === 0) return;
      const rest = BigInt(remainder(x, y));
      t.is(rest, BigInt(x) % BigInt(y));
      const [floor, modulo] = [BigInt(divideFloor(x, y)), BigInt(moduloFloor(x, y))];
      t.is(floor * BigInt(y) + modulo, BigInt(x));
      t.true(modulo === 0n || modulo < 0n === BigInt(y) < 0n);
      t.true(modulo * modulo < BigInt(y) * BigInt(y));
      t.false(Object.is(moduloFloor(x, y), -0) || Object.is(remainder(x, y), -0));
    }),
  );
});

test("each `moves` is charged for each row that the command changed", (t) => {
  const checked = checkModule(
    `module g
asset Coin = Coin { unit : Text, amount : Nat }
table purses : (Text, Nat) => Coin
command go (rows, times : Nat) =
  let f = for i in range(rows), a = 0 {
    put new purses[("a", i)] = Coin("a", 0) else Has
    a
  }
  for i in range(times), a = 0 {
    moves "a" : i + 0
    a
  }
`,
    "g",
    () => undefined,
  );
  if (!checked.ok) return t.fail(checked.diagnostics[0]?.message);
  const ir = lowerModule(checked.module);
  const gasOf = (rows: number, times: number): number => {
    const gas = (["compiled", "reference"] as const).map((evaluator) => {
      const machine = createMachine({ sha256, evaluator });
      install(machine, ir, []);
      const given = { signers: new Set<string>(), now: 0, gasLimit: 10_000_000 };
      const { failure, gasUsed } = execute(machine, "g", "go", [rows, times], given);
      return failure === undefined ? gasUsed : Number.NaN;
    });
    t.is(gas[0], gas[1]);
    return gas[0] ?? 0;
  };
  const each = (rows: number): number => gasOf(rows, 2) - gasOf(rows, 1);
  t.true(each(100) - each(0) >= 100 * 8);
  t.is(each(300) - each(200), each(200) - each(100));
  // More than it may pay ends it soon, and takes its rows back.
  t.is(gasOf(4000, 1000), Number.NaN);
});

// The greatest common divisor of long numbers is Euclid's.

function euclid(a: bigint, b: bigint): bigint {
  let [x, y] = [a < 0n ? -a : a, b < 0n ? -b : b];
  while (y !== 0n) [x, y] = [y, x % y];
  return x;
}

/** Numbers up to this many bits, with all lengths equally likely. */
const ofBits = (most: number) =>
  fc.integer({ min: 1, max: most }).chain((bits) => fc.bigInt({ min: -(1n << BigInt(bits)), max: 1n << BigInt(bits) }));

test("gcd gives Euclid's result for numbers of all lengths with common factors", async (t) => {
  await fc.assert(
    fc.property(ofBits(900), ofBits(900), ofBits(600), (a, b, common) => {
      const [x, y] = [a * common, b * common];
      return BigInt(gcd(canonical(x), canonical(y))) === euclid(x, y);
    }),
    { numRuns: 5000 },
  );
  t.pass();
});

test("gcd gives Euclid's result for close numbers, powers of two and numbers that differ in one bit", (t) => {
  for (let bits = 40n; bits < 400n; bits++) {
    const power = 1n << bits;
    for (const other of [
      power - 1n,
      power + 1n,
      power >> 1n,
      1n << 53n,
      (1n << 53n) - 1n,
      3n * power,
      0n,
      1n,
      -power,
    ]) {
      for (const one of [power, -power, power * 3n + 1n]) {
        t.is(BigInt(gcd(canonical(one), canonical(other))), euclid(one, other), `${one} ${other}`);
      }
    }
  }
});

test("a fraction of the longest numbers is decoded", (t) => {
  t.true(decode(encode(longestFraction, { of: "Rat" }, []), { of: "Rat" }, []).ok);
});
