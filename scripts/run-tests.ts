/** Runs one tier of the tests. This is `npm test`, and scripts/test.sh calls it after it has installed the packages. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempDisposableSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { findProgram } from "../test/find-program.ts";
import { cases } from "../test/search-size.ts";
import { engineFolders } from "../test/together/groups.ts";
import { watchRun } from "../test/together/watch-run.ts";

const usage = `Usage: ./scripts/test.sh [--engine | --slow | --tools] [--bare] [--other-machine] [--times] [FILE.test.ts ...]

Without flags: types, lint and the quick tests, which need only Node.js and npm. With files: only their tests.
npm test takes the same arguments. For ava's own flags, such as --match, run npx ava FILE.

  --engine          only the quick tests of ${engineFolders.join(", ")}
  --slow            all other tests
  --tools           only those slow tests that use optional programs, such as Chromium
  --bare            hides the optional programs, as on a fresh machine
  --other-machine   imitates 16 processors, no /proc and one loopback address, as on a large Mac
  --times           prints the time that each file took`;

/** All that `--bare` leaves in PATH: npm, and what the smallest installation of Debian has. */
const basicPrograms =
  "npm npx sh bash env awk basename cat chmod cmp cp cut date dirname find grep gzip head id install ln ls mkdir mkfifo mktemp mv od readlink rm sed seq sha256sum sleep sort tail tar taskset tee touch tr uname uniq wc which";

function barePath(folder: string): string {
  mkdirSync(folder);
  for (const name of basicPrograms.split(" ")) {
    const path = findProgram(name);
    if (path !== undefined) symlinkSync(resolve(path), join(folder, name));
  }
  return [resolve("node_modules/.bin"), folder].join(delimiter);
}

async function runTier(flags: readonly string[], files: readonly string[]): Promise<boolean> {
  const tier = ["tools", "slow", "engine"].find((name) => flags.includes(`--${name}`)) ?? "quick";
  using folder = mkdtempDisposableSync(join(tmpdir(), "juno-path-"));
  const PATH = flags.includes("--bare") ? barePath(join(folder.path, "bin")) : process.env.PATH;
  const JUNO_TESTS = files.length > 0 && tier === "quick" ? "files" : tier;
  const TEST_OTHER_MACHINE = flags.includes("--other-machine") ? "1" : "";
  const options = { env: { ...process.env, PATH, JUNO_TESTS, TEST_OTHER_MACHINE }, stdio: "inherit" } as const;
  const passes = (program: string, ...args: string[]) => spawnSync(program, args, options).status === 0;
  // Types and lint do not depend on the machine.
  if (
    JUNO_TESTS === "quick" &&
    !TEST_OTHER_MACHINE &&
    !["types", "lint"].every((name) => passes("npm", "run", "--silent", name))
  )
    return false;
  if (!passes(process.execPath, "scripts/warm-cache.ts")) return false;

  // Several times what the longest file takes on two busy cores. Longer searches get more time.
  const fileMs = Math.min(cases(["quick", "engine"].includes(JUNO_TESTS) ? 6 : 15), 24 * 60) * 60_000;
  const deadlines = { fileMs, runMs: 5 * fileMs, graceMs: 15_000 };
  const { ok, flaws, times } = await watchRun([`--timeout=${deadlines.runMs}`, ...files], options, deadlines);
  if (flags.includes("--times")) {
    const seconds = (ms: number) => (ms / 1000).toFixed(1).padStart(9);
    console.log("\n  seconds processor  file");
    for (const { file, wallMs, cpuMs } of times) console.log(`${seconds(wallMs)} ${seconds(cpuMs)}  ${file}`);
  }
  for (const flaw of flaws) console.log(`FAILED: ${flaw}`);
  if (JUNO_TESTS === "quick") console.log("These were the quick tests. To run the others: ./scripts/test.sh --slow");
  return ok;
}

const { flags = [], files = [] } = Object.groupBy(process.argv.slice(2), (one) =>
  one.startsWith("-") ? "flags" : "files",
);
const knownFlags = ["--engine", "--slow", "--tools", "--bare", "--other-machine", "--times"];
const unknown = flags.find((flag) => !knownFlags.includes(flag));
if (unknown === undefined) process.exitCode = (await runTier(flags, files)) ? 0 : 1;
else if (unknown === "--help") console.log(usage);
else {
  console.error(`Unknown argument ${unknown}\n\n${usage}`);
  process.exitCode = 2;
}
