import { spawnSync } from "node:child_process";
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import test from "ava";

/** From the top down. */
const layers = [
  ...readFileSync("docs/internals/architecture.md", "utf8").matchAll(/^\| \[(\w+)\/\]\(\.\.\/\.\.\/bench\/\1\)/gm),
].map(([, layer = ""]) => layer);

test("Architecture has a layer for each folder of source files in bench/", (t) => {
  const folders = globSync("*/**/*.ts", { cwd: "bench", exclude: ["results"] }).map((file) => file.split("/")[0]);
  t.deepEqual([...new Set(folders)].sort(), layers.toSorted());
});

test("lint refuses exactly the imports that lead upward in Architecture's table", (t) => {
  const root = mkdtempSync(join(tmpdir(), "juno-layers-"));
  t.teardown(() => rmSync(root, { recursive: true }));
  for (const file of ["biome.json", ...globSync("*.grit")]) cpSync(file, join(root, file));
  const upward: string[] = [];
  for (const from of layers) {
    mkdirSync(join(root, "bench", from, "inner"), { recursive: true });
    for (const to of layers) {
      const imports = {
        [`bench/${from}/${to}.ts`]: `../${to}/file.ts`,
        [`bench/${from}/inner/${to}.ts`]: `../../${to}/inner/file.ts`,
      };
      for (const [file, path] of Object.entries(imports)) {
        writeFileSync(join(root, file), `import type { Name } from "${path}";\n`);
        if (layers.indexOf(to) < layers.indexOf(from)) upward.push(file);
      }
    }
  }
  const flags = ["--only=noRestrictedImports", "--vcs-enabled=false", "--max-diagnostics=none", "--reporter=concise"];
  const args = [resolve("node_modules/.bin/biome"), "lint", ...flags, "bench"];
  const { stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
  t.deepEqual(stderr.match(/bench\/\S+\.ts(?=:.*noRestrictedImports)/g)?.sort(), upward.sort(), stderr);
});
