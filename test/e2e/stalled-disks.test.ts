/** Counts terms instead of seconds, since the machine may be loaded. Each failed term doubles the wait after the stall. */
import test from "ava";
import { measureStalls, shim } from "../chaos/stalled-disks.ts";

const withShim = shim === undefined ? test.skip : test;

withShim("terms do not go on while one, two or four real nodes wait for their disks", async (t) => {
  const stalls = [1, 2, 4].map((count) => ({ count, seconds: count === 1 ? 1 : 14 }));
  for await (const { count, terms, isAnswered } of measureStalls(stalls)) {
    t.is(isAnswered, count === 1, `${count} stalled`);
    // A loaded cluster may have been changing its leader when the stall began.
    if (count > 1) t.true(terms <= 2, `${count} stalled: ${terms} terms`);
  }
});
