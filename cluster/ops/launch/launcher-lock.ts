/** Marks a cluster's folder while `juno up` runs it, so that `juno down` finds that process and never signals another one. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { lockFile } from "../../../ledger/store/lock.ts";

/** Undefined if another launcher has the folder. Throws if the folder cannot be written. */
export function lockForLauncher(dir: string): Disposable | undefined {
  const lock = lockFile(join(dir, "up.lock"));
  if (lock === "held") return undefined;
  writeFileSync(join(dir, "up.pid"), `${process.pid}\n`);
  return {
    [Symbol.dispose]: () => {
      rmSync(join(dir, "up.pid"), { force: true });
      lock.release();
    },
  };
}

/** The system releases the lock when the launcher ends, even after `kill -9`, so a stale `up.pid` is never believed. */
export function isLaunched(dir: string): boolean {
  const file = join(dir, "up.lock");
  if (!existsSync(file)) return false;
  const lock = lockFile(file);
  if (lock !== "held") lock.release();
  return lock === "held";
}

/** Undefined unless a launcher runs, and has written its process id. */
export function launcherPid(dir: string): number | undefined {
  try {
    const pid = isLaunched(dir) ? Number(readFileSync(join(dir, "up.pid"), "utf8")) : 0;
    return Number.isSafeInteger(pid) && pid > 1 ? pid : undefined;
  } catch {
    return undefined;
  }
}
