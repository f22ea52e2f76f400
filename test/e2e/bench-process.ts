/** Runs `juno bench` with its own folder for temporary files: in this process, or as another one that Ctrl-C may stop. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { ExecutionContext } from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import type { Ended } from "../cli/juno-process.ts";

const entry = fileURLToPath(new URL("../../cli/juno.ts", import.meta.url));

/** A longer run is killed, which fails its test. */
const endsWithinMs = 300_000;

export type BenchFolders = {
  /** Temporary files of clusters; must be empty when the process has ended. */
  readonly temporary: string;
  /** For `--out`; exists only if something was written. */
  readonly out: string;
};

export type BenchEnd = {
  readonly pid: number;
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
};

/** Removed after the test. */
export function benchFolders(t: ExecutionContext): BenchFolders {
  // Below a Mac's own temporary folder, this one would be too long for the nodes' sockets.
  const folder = mkdtempSync("/tmp/juno-bench-e2e-");
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const temporary = join(folder, "tmp");
  mkdirSync(temporary);
  return { temporary, out: join(folder, "out") };
}

/** For serial tests only, since the folder is set in the environment. Saves the start of a process, with all that draws pictures. */
export async function runBenchHere({ temporary }: BenchFolders, args: readonly string[]): Promise<Ended> {
  const { TMPDIR } = process.env;
  process.env.TMPDIR = temporary;
  try {
    return await runJunoHere(["bench", ...args]);
  } finally {
    if (TMPDIR === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = TMPDIR;
  }
}

/** Polls `interruptWhen` with the standard error so far; once it is true, the process group gets SIGINT, as from a terminal. */
export async function runBench(
  { temporary }: BenchFolders,
  args: readonly string[],
  interruptWhen?: (stderr: string) => boolean,
  enter: readonly string[] = [],
): Promise<BenchEnd> {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(JUNO_|FORCE_COLOR)/.test(name)));
  const [program = "", ...words] = [...enter, process.execPath, entry, "bench", ...args];
  const child = spawn(program, words, {
    env: { ...env, TMPDIR: temporary },
    stdio: ["ignore", "pipe", "pipe"],
    detached: true,
  });
  const { pid } = child;
  if (pid === undefined) throw new Error("juno bench did not start");
  let stdout = "";
  let stderr = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr += text;
  });
  const closed = once(child, "close");
  const late = setTimeout(() => process.kill(-pid, "SIGKILL"), endsWithinMs);
  while (interruptWhen !== undefined && child.exitCode === null && child.signalCode === null) {
    if (interruptWhen(stderr)) {
      process.kill(-pid, "SIGINT");
      break;
    }
    await sleep(20);
  }
  const [code, signal] = await closed;
  clearTimeout(late);
  return { pid, code, signal, stdout, stderr };
}

/** Whether nodes of a cluster have started to write there. */
export function hasNodes({ temporary }: BenchFolders): boolean {
  try {
    return readdirSync(temporary, { recursive: true }).some((path) => String(path).endsWith("ledger.sqlite"));
  } catch {
    // The folder was removed while it was listed.
    return false;
  }
}

/** Command lines of a benchmark's running processes, which have its folder in their environment. Linux only. */
export function processesOf({ temporary }: BenchFolders): string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const own = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0").includes(`TMPDIR=${temporary}`);
        const running = !/^\d+ \(.*\) Z/s.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
        return own && running ? [readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ")] : [];
      } catch {
        // The process has ended meanwhile.
        return [];
      }
    });
}
