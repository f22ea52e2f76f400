/** The real runner and the real .ci/run, on a small project whose tests pass, fail and are skipped. */
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, resolve as resolvePath } from "node:path";
import { PassThrough } from "node:stream";
import test, { type ExecutionContext } from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../eventually.ts";
import { condenseOutput } from "./condense-output.ts";

const root = join(import.meta.dirname, "../..");
const ava = { workerThreads: false, require: [join(import.meta.dirname, "before-file.ts")] };
const passing = `
  test("first", (t) => { t.log("a log\\n\\nof three lines"); t.pass(); });
  test("second", (t) => t.pass());
  test.skip("needs a tool", () => {});`;
const failing = `${passing}
  test("third", (t) => { t.log("a hint"); t.is(1, 2); });`;

function project(t: ExecutionContext, source: string, more = {}) {
  const cwd = temporaryFolder(t);
  const files = {
    "package.json": JSON.stringify({ type: "module", ava, scripts: { types: "exit 0", lint: "exit 0" } }),
    "a.test.js": `import test from "ava";${source}`,
    "scripts/install.sh": "",
    "scripts/warm-cache.ts": "",
    ...more,
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
  for (const name of [".ci/run", "scripts/test.sh"]) cpSync(join(root, name), join(cwd, name));
  for (const name of ["node_modules", "scripts/run-tests.ts"]) symlinkSync(join(root, name), join(cwd, name));
  return (program: string, ...args: string[]) =>
    new Promise<{ code: number | null; lines: string[] }>((resolve) => {
      const child = execFile(resolvePath(cwd, program), args, { cwd }, (_, stdout) =>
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

test("CI gives the minutes of each step, repeats the failures with their reasons, and counts the tests", async (t) => {
  const good = await project(t, passing)(".ci/run", "quick");
  t.deepEqual([good.code, good.lines.at(-1)], [0, "2 passed, 0 failed"]);
  const steps = good.lines.slice(-6, -1).map((line) => /^ +\d+:\d\d {2}(.*)/.exec(line)?.[1]);
  t.deepEqual(steps, [
    "bash scripts/install.sh",
    "npm run --silent types",
    "npm run --silent lint",
    "./scripts/test.sh --list --bare --times",
    "in all",
  ]);
  const bad = await project(t, failing)(".ci/run", "quick");
  t.deepEqual([bad.code, bad.lines.at(-2)], [1, "2 passed, 1 failed"]);
  t.regex(bad.lines.at(-3) ?? "", /✘ \[fail\]: third/);
  const afterTimes = bad.lines.slice(bad.lines.findLastIndex((line) => line.includes("seconds processor")));
  t.regex(afterTimes.join("\n"), /The run took .*a hint.*Difference.*minutes {2}step/s);
});

test("a failed run ends with a command that repeats only the failed files, under the same conditions", async (t) => {
  const onlyBare = `test("third", (t) => t.false(process.env.PATH.includes("juno-path-") && process.env.JUNO_SEED === "7"));`;
  const run = project(t, passing, { "b's file.test.js": `import test from "ava"; ${onlyBare}` });
  const { code, lines } = await run("/usr/bin/env", "JUNO_SEED=7", ".ci/run", "quick");
  const command = /^To repeat what failed: (.*)/.exec(lines.at(-1) ?? "")?.[1];
  t.is(code, 1);
  const again = await run("/bin/sh", "-c", command);
  t.regex(again.lines.join("\n"), /\[fail\]: third.*0 tests passed/s);
  t.deepEqual([again.code, again.lines.at(-1)], [1, lines.at(-1)]);
});

test("--stress runs 16 copies of a file, and fails if one of them does", async (t) => {
  const source = `import { mkdirSync } from "node:fs";
    test("all but the first", (t) => void t.throws(() => mkdirSync("taken")));`;
  const { code, lines } = await project(t, source)("scripts/test.sh", "--stress", "a.test.js");
  t.is(code, 1);
  t.is(lines.at(-2), "15 of 16 copies passed.");
  t.regex(lines.at(-1) ?? "", /^To repeat what failed: .*test\.sh --stress a\.test\.js$/);
});

test("a step without tests is repeated by its own command", async (t) => {
  const scripts = { types: "exit 0", lint: "exit 1" };
  const { lines } = await project(t, passing, { "package.json": JSON.stringify({ scripts }) })(".ci/run", "quick");
  t.deepEqual(lines.slice(-2), ["0 passed, 1 failed", "To repeat what failed: npm run --silent lint"]);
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
