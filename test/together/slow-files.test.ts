import { globSync } from "node:fs";
import test from "ava";
import { filesOfTier } from "./groups.ts";
import { slowFiles } from "./slow-files.ts";

test("each test file is in one tier, except for the searches that are in both", (t) => {
  const twice = slowFiles.inBoth.map((name) => `test/${name}.test.ts`);
  t.deepEqual(
    [...filesOfTier("quick"), ...filesOfTier("slow")].sort(),
    [...globSync("test/**/*.test.ts"), ...twice].sort(),
  );
});

test("each pattern of the slow tier matches a file", (t) => {
  for (const pattern of Object.values(slowFiles).flat()) t.not(globSync(`test/${pattern}.test.ts`).length, 0, pattern);
});
