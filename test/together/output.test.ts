/** The real runner and the real .ci/run, on a small project whose tests pass, fail and are skipped. */
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PassThrough } from "node:stream";
import test, { type ExecutionContext } from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../e2e/cluster-processes.ts";
import { condenseOutput } from "./condense-output.ts";

const root = join(import.meta.dirname, "../..");
const passing = `
  test("first", (t) => { t.log("a log\\n\\nof three lines"); t.pass(); });
  test("second", (t) => t.pass());
  test.skip("needs a tool", () => {});`;
const failing = `${passing}
  test("third", (t) => { t.log("a hint"); t.is(1, 2); });`;

function project(t: ExecutionContext, source: string) {
  const cwd = temporaryFolder(t);
  const files = {
    "package.json": JSON.stringify({ type: "module", scripts: { types: "exit 0", lint: "exit 0" } }),
    "a.test.js": `import test from "ava";${source}`,
    "scripts/install.sh": "",
    "scripts/warm-cache.ts": "",
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
  for (const name of [".ci/run", "scripts/test.sh"]) cpSync(join(root, name), join(cwd, name));
  for (const name of ["node_modules", "scripts/run-tests.ts"]) symlinkSync(join(root, name), join(cwd, name));
  return (program: string, ...args: string[]) =>
    new Promise<{ code: number | null; lines: string[] }>((resolve) => {
      const child = execFile(join(cwd, program), args, { cwd }, (_, stdout) =>
        resolve({ code: child.exitCode, lines: stdout.trimEnd().split("\n") }),
      );
    });
}

test("a run shows failures with their logs, skips and the counts, but no test that passed", async (t) => {
  const { code, lines } = await project(t, failing)("scripts/test.sh");
  const text = lines.join("\n");
  t.is(code, 1);
  t.regex(text, /\[skip\] needs a tool.*\[fail\]: third.*a hint.*Difference.*1 test failed.*2 tests passed/s);
  t.notRegex(text, /✔|a log|three lines/);
});

test("CI counts the tests, repeats the failures, and ends with both numbers", async (t) => {
  const good = await project(t, passing)(".ci/run", "quick");
  t.deepEqual([good.code, good.lines.at(-1)], [0, "2 passed, 0 failed"]);
  const bad = await project(t, failing)(".ci/run", "quick");
  t.deepEqual([bad.code, bad.lines.at(-1)], [1, "2 passed, 1 failed"]);
  t.regex(bad.lines.at(-2) ?? "", /✘ \[fail\]: third/);
});

test("progress is printed while no test ends, and the explanation of a failure stays whole", async (t) => {
  const output = new PassThrough();
  const printed: string[] = [];
  const passed = condenseOutput(output, (line) => printed.push(line), 10);
  output.write("  \u001b[32m✔\u001b[39m a\n  ✘ [fail]: b\n");
  await eventually("progress", async () => printed.find((line) => /After \d+ s: 1 passed, 1 failed so far/.test(line)));
  output.end("  ─\n  ✔ quoted by b\n");
  t.is(await passed, 1);
  t.is(printed.at(-1), "  ✔ quoted by b");
});
