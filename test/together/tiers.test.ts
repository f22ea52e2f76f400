import { spawnSync } from "node:child_process";
import { cpSync, existsSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import test from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { entryFiles, filesOf, type Group } from "./groups.ts";
import { sourceOf, withImportedFiles } from "./imported-files.ts";
import { reportTimes } from "./report-times.ts";
import { parseRunArguments } from "./run-arguments.ts";
import { areasTouchedBy, matching } from "./selection.ts";
import { areas, journeys, searches, speed } from "./tiers.ts";

const parse = (line: string) => parseRunArguments(line.split(" ").filter(Boolean));

/** The files that the processes of `./scripts/test.sh LINE` load. */
function loadedBy(line: string): string[] {
  const { selection } = parse(line);
  return entryFiles(selection)
    .flatMap((entry) => (entry.endsWith(".test.ts") ? [entry] : filesOf(basename(entry, ".ts") as Group, selection)))
    .sort();
}

test("each test file runs in exactly one tier", (t) => {
  t.deepEqual(
    ["", "--searches", "--journeys", "--system", "--speed"].flatMap(loadedBy).sort(),
    globSync("test/**/*.test.ts").sort(),
  );
});

test("the areas run each system file once", (t) => {
  t.deepEqual(
    Object.keys(areas)
      .flatMap((name) => loadedBy(`--system ${name}`))
      .sort(),
    loadedBy("--system"),
  );
});

test("--gateways has the quick tests of gateways", (t) => {
  const files = loadedBy("--gateways");
  for (const name of ["cli/up-gateway", "gateway/guards", "gateway/tokens", "sdk/arguments"])
    t.true(files.includes(`test/${name}.test.ts`), name);
  t.false(files.includes("test/together/tiers.test.ts"));
});

test("no test of pages or examples gets a token by itself, since their readers would not", (t) => {
  const ofPages = withImportedFiles(matching(["pages/**/*", "package/*", "journeys/package"]));
  t.false(ofPages.includes("test/gateway/as-own-user.ts"));
});

test("the journeys are the files of their folder", (t) => {
  t.deepEqual(loadedBy("--journeys"), matching(["journeys/**/*"]).sort());
});

test("only searches have a long form, so that every case runs at night", (t) => {
  const ofSearches = withImportedFiles(loadedBy("--searches"));
  const asking = globSync("test/**/*.ts").filter((file) => /^import .*\bisLongForm\b/m.test(sourceOf(file)));
  t.not(asking.length, 0);
  t.deepEqual(
    asking.filter((file) => !ofSearches.includes(file)),
    [],
  );
});

test("each file and path that the tiers name exists", (t) => {
  const inAreas = Object.values(areas).flatMap(({ files }) => files);
  const expanded = [...searches.alone, ...searches.together, ...journeys, ...speed, ...inAreas].flatMap((pattern) => {
    const [, before, choices, after] = /^(.*)\{(.*)\}(.*)$/.exec(pattern) ?? [];
    return choices?.split(",").map((choice) => `${before}${choice}${after}`) ?? [pattern];
  });
  for (const pattern of expanded) t.not(matching([pattern]).length, 0, pattern);
  for (const path of Object.values(areas).flatMap(({ after }) => after)) t.true(existsSync(path), path);
});

test("a new file is a quick test, unless it or one of its helpers starts a node", async (t) => {
  const root = temporaryFolder(t);
  const importing = (names: string, path: string): string => `import { ${names} } from "${path}";`;
  const files = {
    "pure.test.ts": importing("junoEntry", "../e2e/cluster-processes.ts"),
    "processes.test.ts": importing("makeCluster, oneThread", "../e2e/cluster-processes.ts"),
    "through-helper.test.ts": importing("startShop", "./shop.ts"),
    "shop.ts": importing("startNode", "../../cluster/node/start-node.ts"),
  };
  for (const [name, text] of Object.entries(files)) {
    const path = join(root, "test/new", name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  for (const name of ["selection", "tiers", "imported-files"])
    cpSync(`test/together/${name}.ts`, join(root, `test/together/${name}.ts`));
  writeFileSync(join(root, "package.json"), '{ "type": "module" }');
  const { selectFiles } = await import(join(root, "test/together/selection.ts"));
  t.deepEqual(selectFiles({ tier: "quick" }), ["test/new/pure.test.ts"]);
  t.deepEqual(selectFiles({ tier: "system" }), ["test/new/processes.test.ts", "test/new/through-helper.test.ts"]);
});

test("a node's thread does not start among the quick tests and the searches", (t) => {
  const program = `new (require("node:worker_threads").Worker)("./cluster/threads/actor-thread.ts")`;
  const args = ["--require=./test/loading/no-nodes.cjs", "--eval", program];
  t.regex(spawnSync(process.execPath, args, { encoding: "utf8" }).stderr, /is a system test/);
});

test("the gate's lint finds sleeps and clocks, also in a helper that a file loads", (t) => {
  const args = ["scripts/lint-gate.ts", "test/chaos/floods.test.ts"];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  t.is(status, 1);
  t.regex(stderr, /measure-flood\.ts:.*does not sleep/);
  t.regex(stderr, /measure-flood\.ts:.*must not depend on the machine's speed/);
});

test("a change touches the areas that name its folder, or that load it", (t) => {
  t.deepEqual(areasTouchedBy(["bench/verbs/check.ts"]), ["bench"]);
  t.deepEqual(areasTouchedBy(["transport/frame.ts", "sdk/types.ts"]), ["gateway", "nodes"]);
  t.deepEqual(areasTouchedBy(["test/history/world.ts"]), ["gateway"]);
  t.deepEqual(areasTouchedBy(["LICENSE", "benchmarks.txt"]), []);
});

test("wrong arguments are refused", (t) => {
  t.throws(() => parse("--system benches"), { message: "benches is neither a test file nor an area" });
  t.throws(() => parse("bench"), { message: /--system bench$/ });
  t.throws(() => parse("--system bench test/a.test.ts"), { message: /cannot be combined/ });
  t.throws(() => parse("--searches --journeys"), { message: /cannot be combined/ });
  for (const line of ["--stress", "--stress test/missing.test.ts"])
    t.throws(() => parse(line), { message: /one test file/ });
});

test("a run names its five longest files, and the quick tier all from five seconds on", (t) => {
  const times = [4999, 5000, 5001, 6000, 7000, 8000, 9000].map((cpuMs) => ({ file: `f${cpuMs}`, wallMs: 0, cpuMs }));
  const named = (lines: string[]) => lines.join().match(/f\d+/g)?.join(" ");
  t.is(named(reportTimes(times, "longest")), "f9000 f8000 f7000 f6000 f5001");
  t.is(named(reportTimes(times, "quick")), "f9000 f8000 f7000 f6000 f5001 f5000");
  t.is(named(reportTimes(times, "all")), "f9000 f8000 f7000 f6000 f5001 f5000 f4999");
});
