import { globSync } from "node:fs";
import { basename } from "node:path";
import test from "ava";
import { engineFolders, entryFiles, filesOf, filesOfTier, type Group } from "./groups.ts";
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

test("the engine's tests are the quick ones of its folders", (t) => {
  const folderOf = (file: string) => file.split("/")[1] ?? "";
  const files = filesOfTier("engine");
  t.deepEqual(
    files,
    filesOfTier("quick").filter((file) => engineFolders.includes(folderOf(file))),
  );
  t.deepEqual([...new Set(files.map(folderOf))].sort(), engineFolders.toSorted());
});

for (const tier of ["quick", "engine"]) {
  test(`the processes of the ${tier} tests load each of their files once`, (t) => {
    const loaded = entryFiles(tier).flatMap((entry) =>
      entry.endsWith(".test.ts") ? [entry] : filesOf(basename(entry, ".ts") as Group, tier),
    );
    t.deepEqual(loaded.sort(), filesOfTier(tier));
  });
}
