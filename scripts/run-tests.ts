/** Runs one tier of the tests. This is `npm test`, and scripts/test.sh calls it after it has installed the packages. */
import { type SpawnOptions, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempDisposableSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { findProgram } from "../test/find-program.ts";
import { cases } from "../test/search-size.ts";
import { condenseOutput } from "../test/together/condense-output.ts";
import { cpuMs } from "../test/together/progress.ts";
import { reportTimes } from "../test/together/report-times.ts";
import {
  parseRunArguments,
  type RunArguments,
  repeatCommand,
  stressCopies,
  usage,
} from "../test/together/run-arguments.ts";
import { type Deadlines, type WatchedRun, watchRun } from "../test/together/watch-run.ts";

const progressMs = 15_000;

/** The limit for one file. Only a file that hangs reaches it: it is over twenty times what a file of the gate takes. */
const fileMinutes = { quick: 6, searches: 20, journeys: 30, system: 45, speed: 20, files: 45 } as const;

/** All that `--bare` leaves in PATH: npm, and what the smallest installation of Debian has. */
const basicPrograms =
  "npm npx sh bash env awk base64 basename cat chmod cmp cp cut date dirname find grep gzip head id install ln ls mkdir mkfifo mktemp mv od readlink rm sed seq sha256sum sleep sort tail tar taskset tee touch tr uname uniq wc which";

function barePath(folder: string): string {
  mkdirSync(folder);
  symlinkSync(process.execPath, join(folder, "node"));
  for (const name of basicPrograms.split(" ")) {
    const path = findProgram(name);
    if (path !== undefined) symlinkSync(resolve(path), join(folder, name));
  }
  return [resolve("node_modules/.bin"), folder].join(delimiter);
}

/** As on a Mac, its path has 48 characters, and leads through a symbolic link to a longer one. */
function macTemporaryFolder(folder: string): string {
  const link = join(folder, "T").padEnd(48, "T");
  mkdirSync(`${link}-private`);
  symlinkSync(`${link}-private`, link);
  return `${link}/`;
}

async function runTier(run: RunArguments): Promise<boolean> {
  const { selection, files, flags } = run;
  if (selection.areas !== undefined) console.log(`Areas of the system tier: ${selection.areas.join(", ") || "none"}`);
  if (selection.areas?.length === 0) return true;
  // A process inherits the time of its shell's earlier children, such as the installation.
  const cpuBeforeMs = cpuMs();
  using folder = mkdtempDisposableSync(join(tmpdir(), "juno-path-"));
  const JUNO_TESTS = files.length > 0 && selection.tier === "quick" ? "files" : selection.tier;
  const env = {
    ...process.env,
    PATH: flags.bare ? barePath(join(folder.path, "bin")) : process.env.PATH,
    JUNO_TESTS,
    TEST_SELECTION: files.length > 0 ? "" : JSON.stringify(selection),
    TEST_OTHER_MACHINE: flags["other-machine"] ? "1" : "",
    ...(flags["other-machine"] && { TMPDIR: macTemporaryFolder(folder.path) }),
  };
  const options = { env, stdio: "inherit" } as const;
  if (spawnSync(process.execPath, ["scripts/warm-cache.ts"], options).status !== 0) return false;

  const copies = flags.stress ? stressCopies : 1;
  // Longer searches get more time.
  const fileMs = Math.min(cases(fileMinutes[JUNO_TESTS]), 24 * 60) * 60_000;
  const deadlines = { fileMs, runMs: 6 * fileMs, graceMs: 60_000 };
  const args = [`--timeout=${deadlines.runMs}`, ...files];
  const watch = flags.list ? watchRun : watchCondensed;
  // Each copy listens for the signals that interrupt it.
  process.setMaxListeners(process.getMaxListeners() + copies);
  const runs = await Promise.all(Array.from({ length: copies }, () => watch(args, options, deadlines)));
  const times = runs.flatMap((copy) => copy.times);
  const failedFiles = [...new Set(runs.flatMap((copy) => copy.failedFiles))];
  const passedCount = runs.filter((copy) => copy.ok).length;

  console.log(`\n${reportTimes(times, flags.times ? "all" : JUNO_TESTS === "quick" ? "quick" : "longest").join("\n")}`);
  // Only Linux reports the time of child processes. Elsewhere, the files' own times are all that is known.
  const totalMs = Math.max(
    cpuMs() - cpuBeforeMs,
    times.reduce((sum, time) => sum + time.cpuMs, 0),
  );
  console.log(`The run took ${Math.round(process.uptime())} s, and ${Math.round(totalMs / 1000)} s of processor time.`);
  for (const flaw of runs.flatMap((copy) => copy.flaws)) console.log(`FAILED: ${flaw}`);
  if (flags.stress) console.log(`${passedCount} of ${copies} copies passed.`);
  if (JUNO_TESTS === "quick" && !selection.onlyGateways)
    console.log("These were the quick tests. For the other tiers: ./scripts/test.sh --help");
  if (failedFiles.length > 0) console.log(`To repeat what failed: ${repeatCommand(run, process.env, failedFiles)}`);
  return passedCount === copies;
}

/** Prints progress in place of the tests that pass. */
async function watchCondensed(args: string[], options: SpawnOptions, deadlines: Deadlines): Promise<WatchedRun> {
  const colour = process.stdout.isTTY && process.stdout.hasColors() ? ["--color"] : [];
  const piped: SpawnOptions = { ...options, stdio: ["inherit", "pipe", "inherit"] };
  let condensing = Promise.resolve(0);
  const run = await watchRun([...colour, ...args], piped, deadlines, (output) => {
    condensing = condenseOutput(output, console.log, progressMs);
  });
  const passed = await condensing;
  // ava gives this number only if no test has failed.
  if (!run.ok) console.log(`  ${passed} ${passed === 1 ? "test" : "tests"} passed`);
  return run;
}

function readArguments(): RunArguments {
  try {
    return parseRunArguments(process.argv.slice(2));
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${usage}`);
    return process.exit(2);
  }
}

const args = readArguments();
if (args.flags.help) console.log(usage);
else process.exitCode = (await runTier(args)) ? 0 : 1;
