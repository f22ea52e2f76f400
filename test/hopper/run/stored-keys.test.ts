/** A map whose keys are built at their first use is the same as one that was decoded in full. */
import { isDeepStrictEqual } from "node:util";
import test from "ava";
import { limits } from "../../../hopper/ir/cost-table.ts";
import type { NamedShape, Shape } from "../../../hopper/ir/ir.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { encode } from "../../../hopper/run/codec/canonical.ts";
import { decodeBy, decodeTrusted, readerOf } from "../../../hopper/run/codec/decode.ts";
import { attempt, createMachine } from "../../../hopper/run/machine.ts";
import { spendDigits } from "../../../hopper/run/parts-gas.ts";
import { emptyDictionary, insert } from "../../../hopper/run/primitives/dictionary.ts";
import type { Closure, Dictionary, Value } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import fc, { type Arbitrary } from "../../properties.ts";
import { seededRuns } from "../../search-size.ts";
import { apply, publish, startHost } from "../../state-machine/total/host.ts";
import { anyShape, namedShapes, valueOfShape } from "./shaped-values.ts";

const machine = createMachine({ sha256 });

/** Two modules have functions that capture nothing, several values, and another function. */
const host = startHost({ rules: newestRules, validators: 1 });
const steps = `pub fn plain () -> (Int) -> Int = (x) => x
pub fn scaled (n : Int, r : Rat, m : Map(Text, List(Nat))) -> (Int) -> Int = (x) => x * n + floor(r) + size(entries(m))
pub fn twice (f : (Int) -> Int) -> (Int) -> Int = (x) => f(f(x))`;
for (const path of ["a", "b"]) apply(host, publish(path, steps));
const { modules, home } = host.machine.contracts.machine;

/** All that commands can learn about a map with these keys, after each way of decoding it. */
function decodedTwice(key: Shape, keys: readonly Value[], shapes: readonly NamedShape[] = namedShapes) {
  const shape: Shape = { of: "map", key, value: { of: "Nat" } };
  const bytes = encode(
    keys.reduce<Dictionary>((map, next, i) => insert(map, next, i), emptyDictionary),
    shape,
    shapes,
  );
  return [decodeTrusted, decodeBy].map((decode) => {
    const decoded = decode(readerOf(shape, shapes), bytes, limits.valueBytes, home.findModule);
    if (!decoded.ok) throw new Error(decoded.reason);
    const map = decoded.value as Dictionary;
    const { gasUsed } = attempt(machine, { signers: new Set(), now: 0, gasLimit: limits.gas }, false, (execution) => {
      spendDigits(execution, map, limits.valueBytes);
      return 0;
    });
    const entries = map.entries.map(({ order, nesting, key, value }) => ({ order, nesting, key, value }));
    return { gasUsed, entries, bytes: encode(map, shape, shapes) };
  });
}

test("generated keys have the same order, nesting, value, bytes and gas", async (t) => {
  const maps = anyShape.chain((shape) => fc.tuple(fc.constant(shape), fc.array(valueOfShape(shape), { maxLength: 3 })));
  const holds = fc.property(maps, ([shape, keys]) => {
    const [trusted, checked] = decodedTwice(shape, keys);
    t.deepEqual(trusted, checked);
  });
  await fc.assert(holds, seededRuns(400));
});

test("keys with functions are the same, and are not built when their row is opened", async (t) => {
  const functions = [...modules.values()]
    .filter(({ linked }) => ["a", "b"].includes(linked.ir.path))
    .flatMap(({ linked: module }) => module.ir.functions.map(({ stored }, index) => ({ module, index, stored })))
    .filter(
      ({ stored }) =>
        stored?.type.of === "function" && stored.type.params[0]?.of === "Int" && stored.type.result.of === "Int",
    );
  t.deepEqual(functions.map(({ stored }) => stored?.captures.length).sort(), [0, 0, 1, 1, 3, 3]);
  const closureOf = (): Arbitrary<Closure> =>
    fc.constantFrom(0, 1, 2, 3, 4, 5).chain((which) => {
      const { module, index, stored } = functions[which];
      const captured = stored.captures.map((shape) => (shape.of === "function" ? closureOf() : valueOfShape(shape)));
      return fc.tuple(...captured).map((values) => ({ module, index, captured: values }));
    });
  const step = functions[0].stored.type;
  const keys = anyShape.chain((other) => {
    const shape: Shape = {
      of: "tuple",
      items: [{ of: "list", item: step }, { of: "map", key: step, value: step }, other],
    };
    const key = fc
      .tuple(fc.array(closureOf(), { maxLength: 3 }), closureOf(), closureOf(), valueOfShape(other))
      .map(([items, from, to, value]): Value => [0, { items }, insert(emptyDictionary, from, to), value]);
    return fc.tuple(fc.constant(shape), fc.array(key, { minLength: 1, maxLength: 2 }));
  });
  const holds = fc.property(keys, ([shape, values]) => {
    const [trusted, checked] = decodedTwice(shape, values);
    // Ava would describe the whole modules.
    t.true(isDeepStrictEqual(trusted, checked));
    const ofMap: Shape = { of: "map", key: shape, value: { of: "Nat" } };
    const opened = decodeTrusted(readerOf(ofMap, namedShapes), trusted.bytes, limits.valueBytes, home.findModule);
    t.true(opened.ok && (opened.value as Dictionary).entries.every(({ keyLimbs }) => keyLimbs !== undefined));
  });
  await fc.assert(holds, { ...seededRuns(200), endOnFailure: true });
});

test("the digits of a key's numbers cost the same around the ends of limbs", (t) => {
  for (const end of [64n, 120n, 128n, 192n, 6400n].flatMap((bits) => [1n << bits, -1n << bits])) {
    const keys = [end - 1n, end, end + 1n].map((n): Value => [0, n, { n, d: 1 }]);
    const [trusted, checked] = decodedTwice({ of: "tuple", items: [{ of: "Int" }, { of: "Rat" }] }, keys);
    t.deepEqual(trusted, checked);
  }
});

test("records around the longest short head, and keys around the deepest nesting, are the same", (t) => {
  for (const length of [22, 23, 24]) {
    const shape: Shape = { of: "tuple", items: Array(length).fill({ of: "Bool" }) };
    const [trusted, checked] = decodedTwice(shape, [[0, ...Array(length).fill(true)]]);
    t.deepEqual(trusted, checked);
  }
  let shape: Shape = { of: "Bytes" };
  let key: Value = { bytes: "a" };
  for (let nesting = 2; nesting <= limits.valueNesting + 2; nesting++) {
    shape = { of: "map", key: shape, value: { of: "Nat" } };
    key = insert(emptyDictionary, key, 0);
    if (nesting < limits.valueNesting - 1) continue;
    const [trusted, checked] = decodedTwice(shape, [key]);
    t.is(JSON.stringify(trusted), JSON.stringify(checked));
  }
});

test("keys with long runs of equal items are the same", async (t) => {
  const lists: Shape = { of: "list", item: { of: "Nat" } };
  const kinds: readonly (readonly [Shape, readonly Value[]])[] = [
    [{ of: "Nat" }, [0, 23, 24]],
    [{ of: "Bool" }, [true, false, true]],
    [lists, [{ items: [] }, { items: [0] }, { items: [] }]],
  ];
  const runs = fc.array(fc.tuple(fc.nat(2), fc.constantFrom(1, 127, 128, 129, 131, 256, 300)), { maxLength: 4 });
  const holds = fc.property(fc.constantFrom(...kinds), runs, ([item, values], lengths) => {
    const items = lengths.flatMap(([which, length]) => Array(length).fill(values[which]));
    const [trusted, checked] = decodedTwice({ of: "list", item }, [{ items }]);
    t.is(JSON.stringify(trusted), JSON.stringify(checked));
  });
  await fc.assert(holds, seededRuns(100));
});
