/** speed/terms.test.ts bounds the terms that begin during a stall. */
import test from "ava";
import { measureStalls, shim } from "../chaos/stalled-disks.ts";

const withShim = shim === undefined ? test.skip : test;

withShim("real nodes answer while one disk stalls, and after two or four have stalled", async (t) => {
  const stalls = [1, 2, 4].map((count) => ({ count, seconds: count === 1 ? 1 : 5 }));
  for await (const { count, isAnswered } of measureStalls(stalls)) t.is(isAnswered, count === 1, `${count} stalled`);
});
