/** The last step of packing, on a small package with Juno's scripts. */
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import test from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";

const execute = promisify(execFile);

test("an install from a git URL has its commit, no script and no dead link, and a checkout stays as it is", async (t) => {
  const folder = temporaryFolder(t);
  const { prepare, postpack } = JSON.parse(readFileSync("package.json", "utf8")).scripts;
  const page = "[a](../a.ts) [b](../test/b.ts) [c](../dist)";
  for (const [file, text] of Object.entries({
    "small/package.json": JSON.stringify({
      name: "small",
      version: "1.0.0",
      files: ["dist", "docs"],
      scripts: { prepare, postpack },
    }),
    // An archive of a hosted repository has no .git either.
    "small/scripts/build-package.mjs": `import { rmSync, writeFileSync } from "node:fs";
      import { builtRevisionOf } from "${import.meta.resolve("../../bench/testbed/revision-of.ts")}";
      rmSync(".git", { recursive: true, force: true });
      writeFileSync("dist/revision.json", JSON.stringify(builtRevisionOf(process.cwd(), process.env)));`,
    "small/docs/page.md": page,
    "small/a.ts": "",
    "small/dist/a.d.ts": "",
    "small/test/b.ts": "",
    "user/package.json": "{}",
  })) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }
  const [small, user] = [join(folder, "small"), join(folder, "user")];
  cpSync("scripts/finish-package.mjs", join(small, "scripts/finish-package.mjs"));
  const env = { PATH: process.env.PATH, HOME: folder, npm_config_offline: "true", npm_config_audit: "false" };
  const run = (cwd: string, line: string) => execute("sh", ["-c", line], { cwd, env });
  await run(small, "git init && git add . && git -c user.name=test -c user.email=test@example.org commit -m all");
  await run(user, `npm install --allow-git=root "git+file://${small}"`);
  const installed = (file: string) => readFileSync(join(user, "node_modules/small", file), "utf8");
  t.is(installed("docs/page.md"), "[a](../dist/a.d.ts) b [c](../dist)");
  t.is(JSON.parse(installed("package.json")).scripts, undefined);
  const commit = (await run(small, "git rev-parse --short=10 HEAD")).stdout.trim();
  t.deepEqual(JSON.parse(installed("dist/revision.json")), { commit, dirty: false });
  await run(small, "node scripts/finish-package.mjs");
  t.is((await run(small, "git status --porcelain")).stdout, "");
});
