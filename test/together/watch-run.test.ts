import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import test, { type ExecutionContext } from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../eventually.ts";
import { watchRun } from "./watch-run.ts";

async function run(t: ExecutionContext, source: string, fileMs: number) {
  const cwd = temporaryFolder(t);
  const ava = {
    workerThreads: false,
    timeout: "5m",
    require: [fileURLToPath(new URL("before-file.ts", import.meta.url))],
  };
  writeFileSync(join(cwd, "package.json"), JSON.stringify({ type: "module", ava }));
  writeFileSync(join(cwd, "a.test.js"), `import test from "${import.meta.resolve("ava")}";\n${source}`);
  return {
    cwd,
    ...(await watchRun([], { cwd, env: process.env, stdio: "ignore" }, { fileMs, runMs: 120_000, graceMs: 0 })),
  };
}

for (const [what, source] of [
  ["skips its tests and stays alive", 'setInterval(() => {}, 1000); test.skip("a", () => {});'],
  ["loops under a long timeout", 'test("a", (t) => { t.timeout(900_000); for (;;); });'],
] as const) {
  test(`a file that ${what} fails, and is named`, async (t) => {
    t.like(await run(t, source, 1000), {
      ok: false,
      flaws: ["a.test.js did not end within 1 s"],
      failedFiles: ["a.test.js"],
    });
  });
}

test("a file that hangs is reported with the waits that have not ended", async (t) => {
  const source = `import { eventually } from "${import.meta.resolve("../eventually.ts")}";
    test("a", async (t) => {
      const startedAt = Date.now();
      await eventually("a short while", () => Date.now() > startedAt + 1500);
      await eventually(() => "a leader", () => false);
    });`;
  t.like(await run(t, source, 15_000), {
    flaws: ["a.test.js did not end within 15 s, and was waiting for a leader"],
  });
});

for (const [what, source] of [
  ["fails a test", 'test("a", (t) => t.fail());'],
  ["fails a hook", 'test.after.always((t) => t.fail()); test("a", (t) => t.pass());'],
  ["throws while it loads", 'throw new Error("no");'],
  ["leaves a rejection unhandled", 'test("a", (t) => { Promise.reject(new Error("no")); t.pass(); });'],
  ["exits", 'test("a", () => process.exit(0));'],
  ["crashes", 'test("a", () => process.kill(process.pid, "SIGKILL"));'],
] as const) {
  test.serial(`a file that ${what} is among the failed ones`, async (t) => {
    t.like(await run(t, source, 60_000), { ok: false, failedFiles: ["a.test.js"] });
  });
}

test("a failure in a group is that of the file which its title names", async (t) => {
  const source = 'test("test/b.test.ts › a", (t) => t.fail()); test("test/c.test.ts › a", (t) => t.pass());';
  t.deepEqual((await run(t, source, 60_000)).failedFiles, ["test/b.test.ts"]);
});

test("an unhandled rejection in a group is that of the file which ran at the time", async (t) => {
  const source = `import { setImmediate } from "node:timers/promises";
    import { enterFile } from "${import.meta.resolve("./progress.ts")}";
    test("a", async (t) => {
      enterFile("test/b.test.ts");
      Promise.reject(new Error("no"));
      await setImmediate();
      enterFile("test/c.test.ts");
      t.pass();
    });`;
  t.deepEqual((await run(t, source, 60_000)).failedFiles, ["test/b.test.ts"]);
});

test("a run has the verdict of its tests, and the time of each file", async (t) => {
  const waits = 'test("a", async (t) => t.falsy(await new Promise((done) => setTimeout(done, 300))));';
  const { ok, failedFiles, times } = await run(t, waits, 60_000);
  t.true(ok);
  t.deepEqual(failedFiles, []);
  t.deepEqual(
    times.map(({ file, wallMs }) => [file, wallMs >= 300]),
    [["a.test.js", true]],
  );
  t.false((await run(t, 'test("a", (t) => t.fail());', 60_000)).ok);
});

(existsSync("/proc/self") ? test : test.skip)(
  "a process that outlives its file is ended, and fails the run (Linux)",
  async (t) => {
    const source = `import { spawn } from "node:child_process";
    import { writeFileSync } from "node:fs";
    test("a", (t) => {
      const child = spawn("sleep", ["200"], { detached: true, stdio: "ignore" });
      child.unref();
      t.falsy(writeFileSync("pid", String(child.pid)));
    });`;
    const { cwd, ...result } = await run(t, source, 60_000);
    t.like(result, { ok: false, flaws: ["a.test.js left a process behind: sleep 200"], failedFiles: ["a.test.js"] });
    const pid = readFileSync(join(cwd, "pid"), "utf8");
    await eventually("its end", async () => !existsSync(`/proc/${pid}/exe`) || undefined);
  },
);
