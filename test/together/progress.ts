/** Each process of ava writes to a shared journal which test file it is running. The runner reads it (watch-run.ts). */
import { appendFileSync, existsSync, readFileSync } from "node:fs";

/** `file` is empty when the process exits. */
export type Progress = { readonly pid: number; readonly file: string; readonly atMs: number; readonly cpuMs: number };

/** A test may replace it later. */
const { now } = Date;
export const journal: string | undefined = process.env.TEST_JOURNAL;
let current = "";

export function currentFile(): string {
  return current;
}

export function enterFile(file: string): void {
  if (journal === undefined || file === current) return;
  current = file;
  // Processes inherit this, so the runner can tell which file has left one behind.
  process.env.TEST_OWNER = `${journal}:${file}`;
  const progress: Progress = { pid: process.pid, file, atMs: now(), cpuMs: cpuMs() };
  appendFileSync(journal, `${JSON.stringify(progress)}\n`);
}

/** On Linux it includes children that have ended: fields 16 and 17 of proc_pid_stat(5), in hundredths of a second. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  const stat = existsSync("/proc/self/stat") ? readFileSync("/proc/self/stat", "utf8") : "";
  const ticks = stat.slice(stat.lastIndexOf(")")).split(" ").slice(14, 16);
  return ticks.reduce((sum, one) => sum + 10 * Number(one), (user + system) / 1000);
}

export function readProgress(path: string): Progress[] {
  return readFileSync(path, "utf8")
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}
