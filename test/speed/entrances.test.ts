/** The memory that the liars' rows on real sockets cost. liars/entrances.test.ts checks their results. */
import test from "ava";
import { entrances } from "../liars/rows/entrances.ts";

test("B44: lengths above the limits are refused before any memory is allocated", async (t) => {
  const before = process.memoryUsage().arrayBuffers;
  t.truthy(await entrances.find(({ id }) => id === "B44")?.run({}));
  const grown = process.memoryUsage().arrayBuffers - before;
  t.true(grown < 16 * 1024 * 1024, `memory has grown by ${grown} bytes`);
});
