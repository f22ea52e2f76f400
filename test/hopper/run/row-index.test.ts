// @ts-nocheck
/** Rows are found whatever the hashes of their keys are. */
import test from "ava";
import { copyOf } from "../../../hopper/run/codec/byte-strings.ts";
import { Guesses } from "../../../hopper/run/tables/guesses.ts";
import { hashOfKey } from "../../../hopper/run/tables/key-hash.ts";
import { joined, keyAt, packedFrom, placeOf, repack, rowText, takeOut } from "../../../hopper/run/tables/packed.ts";
import { newPage } from "../../../hopper/run/tables/page.ts";
import { RowIndex } from "../../../hopper/run/tables/row-index.ts";
import fc from "../../properties.ts";

test("the index of open rows acts like a map, also where many keys have one hash", async (t) => {
  const keys = fc.array(fc.nat(300), { maxLength: 1000, size: "max" });
  await fc.assert(
    fc.property(keys, fc.constantFrom(1, 5, 64, 1000), (toggled, hashes) => {
      const index = new RowIndex((bytes) => bytes);
      const model = new Map();
      const hashOf = (key) => (key % hashes) * 0x1_0001;
      const compare = (key) => t.is(index.get(`${key}`, hashOf(key)), model.get(key));
      for (const key of toggled) {
        const row = model.get(key) ?? { bytes: `${key}` };
        if (model.delete(key)) index.delete(row);
        else index.add(model.set(key, row).get(key), hashOf(key));
        compare(key);
      }
      for (const key of toggled) compare(key);
    }),
  );
});

function pageOf(keys) {
  const { run, rows } = joined(keys.map((bytes) => ({ rows: 1, run: rowText({ bytes, value: "v" }) })));
  return newPage(keys[0], packedFrom(run, 0, rows));
}

const keysOf = (page) => Array.from({ length: 1024 }, (_, at) => `page ${page}, account ${1000 + at}`);

test("a search finds the place of each packed row that is not taken out", (t) => {
  const keys = keysOf(0);
  const { packed } = pageOf(keys);
  takeOut(packed, 7);
  const find = (key) => placeOf(packed, copyOf(key), key.length);
  t.deepEqual(
    keys.map(find),
    keys.map((_, at) => (at === 7 ? -1 : at)),
  );
  t.deepEqual(["", "page 0, account 1", "page 0, account 10000", "z"].map(find), [-1, -1, -1, -1]);
});

test("most packed rows are guessed, and no guess is wrong, also after a page has changed or left", (t) => {
  const guesses = new Guesses();
  const keys = Array.from({ length: 20 }, (_, page) => keysOf(page));
  const pages = keys.map(pageOf);
  const learn = (at) => {
    for (let place = 0; place < 64; place++) guesses.learn(pages[at], place, hashOfKey(keys[at][place]), 20 * 1024);
  };
  const guessed = (key) => {
    const hash = hashOfKey(key);
    const page = guesses.pageOf(copyOf(key), key.length, hash);
    if (page !== undefined && (!pages.includes(page) || keyAt(page.packed, guesses.place) !== key)) t.fail(key);
    return page !== undefined;
  };
  for (const at of pages.keys()) learn(at);
  t.true(keys.flat().filter(guessed).length > 0.95 * 20 * 1024);
  t.false(keysOf(20).some(guessed));

  pages[3].packed = repack(pages[3].packed, 1, 500);
  t.false(keys[3].some(guessed));
  guesses.forget(pages[4]);
  const left = keys[4];
  keys[4] = keysOf(21);
  pages[4] = pageOf(keys[4]);
  learn(4);
  t.false(left.some(guessed));
  t.true(keys[4].filter(guessed).length > 900);
});
