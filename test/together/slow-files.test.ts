import { globSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import test from "ava";
import { entryFiles, filesOf, type Group } from "./groups.ts";
import { reportTimes } from "./report-times.ts";
import { parseRunArguments } from "./run-arguments.ts";
import { engineFolders, matching, selectFiles } from "./selection.ts";
import { areas, inBoth, repeats, withLongForm, withTools } from "./slow-files.ts";

const parse = (line: string) => parseRunArguments(line.split(" ").filter(Boolean));

/** The files that the processes of `./scripts/test.sh LINE` load. */
function loadedBy(line: string): string[] {
  const { selection } = parse(line);
  return entryFiles(selection)
    .flatMap((entry) => (entry.endsWith(".test.ts") ? [entry] : filesOf(basename(entry, ".ts") as Group, selection)))
    .sort();
}

const quick = loadedBy("");
const slow = selectFiles({ tier: "slow" }).sort();

test("each test file runs in one tier or as a repeat, except for those that run in two sizes", (t) => {
  t.deepEqual(
    [...quick, ...loadedBy("--slow"), ...loadedBy("--repeats")].sort(),
    [...globSync("test/**/*.test.ts"), ...matching(inBoth), ...matching(withLongForm)].sort(),
  );
  t.deepEqual(
    loadedBy("--tools").filter((file) => !slow.includes(file)),
    [],
  );
});

test("exactly the files that are listed with a long form have one, so that every case runs somewhere", (t) => {
  const asks = (file: string): boolean => /^import .*\bisLongForm\b/m.test(readFileSync(file, "utf8"));
  // The liars' rows get their seeds in this module.
  const asking = globSync("test/**/*.ts")
    .filter(asks)
    .map((file) => file.replace("liars/run-row.ts", "liars/liars.test.ts"));
  t.deepEqual(asking.sort(), matching(withLongForm).sort());
});

test("the areas run each slow file once", (t) => {
  t.deepEqual(
    Object.keys(areas)
      .flatMap((name) => loadedBy(`--slow ${name}`))
      .sort(),
    slow,
  );
});

test("the workflow's parts run each slow file once", (t) => {
  const parts = readFileSync(".github/workflows/ci.yml", "utf8").match(/slow --part \d+\/\d+/g) ?? [];
  const loaded = parts.map((part) => loadedBy(`--${part}`));
  t.deepEqual(loaded.flat().sort(), slow);
  for (const files of loaded) t.true(Math.abs(files.length - slow.length / 4) < 1);
});

test("parts of several areas run each of their files once", (t) => {
  t.deepEqual(
    [1, 2].flatMap((number) => loadedBy(`--slow bench releases --part=${number}/2`)).sort(),
    [...loadedBy("--slow bench"), ...loadedBy("--slow releases")].sort(),
  );
});

test("each pattern of the slow tier matches a file", (t) => {
  const inAreas = Object.values(areas).flatMap(({ alone, together }) => [...alone, ...together]);
  for (const pattern of [...inAreas, ...withTools, ...inBoth, ...withLongForm, ...repeats])
    t.not(matching([pattern]).length, 0, pattern);
});

test("the engine's tests are the quick ones of its folders", (t) => {
  const folderOf = (file: string) => file.split("/")[1] ?? "";
  const files = loadedBy("--engine");
  t.deepEqual(
    files,
    quick.filter((file) => engineFolders.includes(folderOf(file))),
  );
  t.deepEqual([...new Set(files.map(folderOf))].sort(), engineFolders.toSorted());
});

test("a wrong area or part is refused", (t) => {
  t.throws(() => parse("--slow benches"), { message: "benches is neither a test file nor an area" });
  t.throws(() => parse("--slow bench --part 999/999"), { message: /use fewer parts/ });
  t.throws(() => parse("bench"), { message: /--slow bench$/ });
  t.throws(() => parse("--slow bench test/a.test.ts"), { message: /cannot be combined/ });
  for (const part of ["0/4", "5/4", "1/0", "2", "1.5/4"])
    t.throws(() => parse(`--part ${part}`), { message: /expected K\/N/ });
});

test("a run names its five longest files, and the quick tier all from five seconds on", (t) => {
  const times = [4999, 5000, 5001, 6000, 7000, 8000, 9000].map((cpuMs) => ({ file: `f${cpuMs}`, wallMs: 0, cpuMs }));
  const named = (lines: string[]) => lines.join().match(/f\d+/g)?.join(" ");
  t.is(named(reportTimes(times, "longest")), "f9000 f8000 f7000 f6000 f5001");
  t.is(named(reportTimes(times, "quick")), "f9000 f8000 f7000 f6000 f5001 f5000");
  t.is(named(reportTimes(times, "all")), "f9000 f8000 f7000 f6000 f5001 f5000 f4999");
});
