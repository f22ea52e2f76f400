// @ts-nocheck
/** Rows are found whatever the hashes of their keys are. */
import test from "ava";
import { copyOf } from "../../../hopper/run/codec/byte-strings.ts";
import { hashOfKey } from "../../../hopper/run/tables/key-hash.ts";
import { joined, packedFrom, placeOf, rowText, takeOut } from "../../../hopper/run/tables/packed.ts";
import { RowIndex } from "../../../hopper/run/tables/row-index.ts";
import fc from "../../properties.ts";

test("the index of open rows acts like a map, also where many keys have one hash", async (t) => {
  const keys = fc.array(fc.nat(300), { maxLength: 1000, size: "max" });
  await fc.assert(
    fc.property(keys, fc.constantFrom(1, 5, 64, 1000), (toggled, hashes) => {
      const index = new RowIndex((bytes) => bytes);
      const model = new Map();
      const compare = (key) => t.is(index.get(`${key}`, key % hashes), model.get(key));
      for (const key of toggled) {
        const row = model.get(key) ?? { bytes: `${key}` };
        if (model.delete(key)) index.delete(row);
        else index.add(model.set(key, row).get(key), key % hashes);
        compare(key);
      }
      for (const key of toggled) compare(key);
    }),
  );
});

test("packed rows have the same places before and after there are guesses, and most guesses are right", (t) => {
  const keys = Array.from({ length: 1024 }, (_, at) => `account ${1000 + at}`);
  const { run, rows } = joined(keys.map((bytes) => ({ rows: 1, run: rowText({ bytes, value: "v" }) })));
  const packed = packedFrom(run, 0, rows);
  takeOut(packed, 7);
  const find = (key) => placeOf(packed, copyOf(key), key.length, hashOfKey(key));
  const expected = keys.map((_, at) => (at === 7 ? -1 : at));
  for (let round = 0; round < 2; round++) t.deepEqual(keys.map(find), expected);
  t.deepEqual(["", "account 1", "account 10000", "z"].map(find), [-1, -1, -1, -1]);
  t.true(new Set(packed.guesses).size > 800);
});
