/**
 * Runs ava, and ends each test file that hangs and each process that a file leaves behind. This is the tests' only deadline.
 * ava's own timeout cannot do that, since it waits until all files are silent.
 */
import { type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { readFailures } from "./failed-files.ts";
import { type Progress, readProgress } from "./progress.ts";
import { openWaits } from "./waits.ts";

const ava = fileURLToPath(new URL("../../node_modules/.bin/ava", import.meta.url));

/** `graceMs` is the time that processes get to stop after the last test. */
export type Deadlines = { readonly fileMs: number; readonly runMs: number; readonly graceMs: number };
export type FileTime = { readonly file: string; wallMs: number; cpuMs: number };
export type WatchedRun = {
  readonly ok: boolean;
  readonly flaws: readonly string[];
  readonly failedFiles: readonly string[];
  readonly times: readonly FileTime[];
};

/** `onOutput` gets ava's standard output, if `options` make that a pipe. */
export async function watchRun(
  args: readonly string[],
  options: SpawnOptions,
  deadlines: Deadlines,
  onOutput?: (output: Readable) => void,
): Promise<WatchedRun> {
  using folder = mkdtempDisposableSync(join(tmpdir(), "juno-tests-"));
  const journal = join(folder.path, "journal");
  writeFileSync(journal, "");
  const env = { ...options.env, TEST_JOURNAL: journal, TEST_OWNER: `${journal}:ava` };
  const child = spawn(process.execPath, [ava, ...args], { ...options, env });
  if (child.stdout !== null) onOutput?.(child.stdout);
  const flaws: string[] = [];
  const ended = new Set<number>();
  const endFiles = (begunBeforeMs: number, why: string): void => {
    for (const { pid, file, atMs } of unfinished(journal)) {
      // A process that has crashed wrote no last line, and its id may be given out again.
      if (ended.has(pid)) continue;
      if (!signal(pid, 0)) ended.add(pid);
      else if (atMs <= begunBeforeMs) {
        const waits = openWaits(journal, file).map((what) => `, and was waiting for ${what}`);
        flaws.push(`${file} ${why}${waits.join("")}`);
        ended.add(pid);
        signal(pid, "SIGKILL");
        for (const one of processesOf(journal)) if (one.file === file) signal(one.pid, "SIGKILL");
      }
    }
  };
  const stop = (why: string): void => {
    child.kill("SIGKILL");
    endFiles(Date.now(), `was still running when ${why}`);
  };
  const { fileMs, runMs, graceMs } = deadlines;
  const watch = setInterval(() => endFiles(Date.now() - fileMs, `did not end within ${fileMs / 1000} s`), 1000);
  const deadline = setTimeout(stop, runMs, `the run reached its limit of ${runMs / 1000} s`);
  const interrupt = () => stop("the run was interrupted");
  process.once("SIGINT", interrupt).once("SIGTERM", interrupt);
  const [code] = await once(child, "exit");
  clearInterval(watch);
  clearTimeout(deadline);
  for (const until = Date.now() + graceMs; Date.now() < until && processesOf(journal).length > 0;) await sleep(200);
  const leftBehind = processesOf(journal).filter(({ pid }) => signal(pid, "SIGKILL"));
  for (const { file, command } of leftBehind) flaws.push(`${file} left a process behind: ${command}`);
  process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
  const abnormal = [...unfinished(journal), ...leftBehind].map(({ file }) => file);
  const failedFiles = [...new Set([...readFailures(journal), ...abnormal])]
    .filter((file) => file.includes(".test."))
    .sort();
  return { ok: code === 0 && flaws.length === 0, flaws, failedFiles, times: timesOf(readProgress(journal)) };
}

/** The last line of each process that still runs, has crashed or was killed. */
function unfinished(journal: string): Progress[] {
  const last = new Map(readProgress(journal).map((progress) => [progress.pid, progress]));
  return [...last.values()].filter(({ file }) => file !== "");
}

/** False if the process has ended. */
function signal(pid: number, name: "SIGKILL" | 0): boolean {
  try {
    return process.kill(pid, name);
  } catch {
    return false;
  }
}

/** The processes that this run has started, including detached ones. Only Linux shows them. */
function processesOf(journal: string): { pid: number; file: string; command: string }[] {
  const mark = `TEST_OWNER=${journal}:`;
  const pids = existsSync("/proc") ? readdirSync("/proc").map(Number).filter(Number.isInteger) : [];
  return pids.flatMap((pid) => {
    const read = (name: string) => readFileSync(`/proc/${pid}/${name}`, "utf8").split("\0");
    try {
      const file = read("environ")
        .find((one) => one.startsWith(mark))
        ?.slice(mark.length);
      return file === undefined ? [] : [{ pid, file, command: read("cmdline").join(" ").trim() }];
    } catch {
      return [];
    }
  });
}

/** The longest first. */
function timesOf(journal: readonly Progress[]): FileTime[] {
  const last = new Map<number, Progress>();
  const times = new Map<string, FileTime>();
  for (const next of journal) {
    const before = last.get(next.pid);
    last.set(next.pid, next);
    if (before === undefined || before.file === "") continue;
    const time = times.get(before.file) ?? { file: before.file, wallMs: 0, cpuMs: 0 };
    time.wallMs += next.atMs - before.atMs;
    time.cpuMs += next.cpuMs - before.cpuMs;
    times.set(time.file, time);
  }
  return [...times.values()].sort((a, b) => b.wallMs - a.wallMs);
}
