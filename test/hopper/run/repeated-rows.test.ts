/** States with rows twice, as versions 0.2 and 0.3 could write them. */
import test from "ava";
import { bytesOfText, encodeText, head } from "../../../hopper/run/codec/canonical.ts";
import { rowText } from "../../../hopper/run/tables/packed.ts";
import { withoutRepeatedRows } from "../../../hopper/run/tables/repeated-rows.ts";

/** A state with two equal tables, which claim to have `size` rows. A row is written as its key's letter and its value's. */
function stateOf(size: number, rows: string): Uint8Array {
  const written = rows.split(" ").map(([bytes = "", value = ""]) => rowText({ bytes, value }));
  const table = (id: string) => `\x82${encodeText(id)}${head(4, size)}${written.join("")}`;
  const upgrade = `\x84${encodeText("a")}${encodeText("b")}\x00\x00`;
  return bytesOfText(`\x86\x03\x40\x80\x80\x82${table("s")}${table("t")}\x82${upgrade}${upgrade}`);
}

test("copies of earlier rows are dropped, wherever they are", (t) => {
  for (const rows of ["a1 a1 b2 c3", "a1 b2 a1 b2 c3", "a1 b2 b2 a1 c3 a1 c3"])
    t.deepEqual(withoutRepeatedRows(stateOf(3, rows)), stateOf(3, "a1 b2 c3"), rows);
});

test("a state that is right, or wrong in another way, is left to be judged as it is", (t) => {
  for (const rows of ["a1 b2 c3", "a1 b2 a9 c3", "a1 c3 b2 d4", "a1 b2 a1 a1", "a1 b2", "a1 b2 c3 d4 a1"])
    t.is(withoutRepeatedRows(stateOf(3, rows)), undefined, rows);
  t.is(withoutRepeatedRows(stateOf(3, "a1 a1 b2 c3").subarray(0, 30)), undefined);
});
