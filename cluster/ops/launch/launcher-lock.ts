/** Marks a cluster's folder while `juno up` runs it, so that `juno down` finds that process and never signals another one. */
import { appendFileSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inheritOwner } from "../../../ledger/inherit-owner.ts";
import { lockFile } from "../../../ledger/store/lock.ts";
import { canSignal } from "./stop-signals.ts";

/** Without signals, each `juno down` appends a byte to this file. */
const requestsName = "up.stop";
const pollMs = 100;

/**
 * Undefined if another launcher has the folder. Throws if the folder cannot be written. `onStopRequest` stands in for SIGTERM on a
 * system without signals.
 */
export function lockForLauncher(dir: string, onStopRequest: () => void): Disposable | undefined {
  const lock = lockFile(join(dir, "up.lock"));
  if (lock === "held") return undefined;
  const watching = canSignal ? undefined : watchRequests(join(dir, requestsName), onStopRequest);
  writeFileSync(join(dir, "up.pid"), `${process.pid}\n`);
  inheritOwner(join(dir, "up.pid"));
  return {
    [Symbol.dispose]: () => {
      rmSync(join(dir, "up.pid"), { force: true });
      watching?.[Symbol.dispose]();
      lock.release();
    },
  };
}

function watchRequests(file: string, onRequest: () => void): Disposable {
  // Requests to an earlier launcher must not stop this one.
  rmSync(file, { force: true });
  let handled = 0;
  const timer = setInterval(() => {
    for (const count = requestsIn(file); handled < count; handled++) onRequest();
  }, pollMs).unref();
  return {
    [Symbol.dispose]: () => {
      clearInterval(timer);
      rmSync(file, { force: true });
    },
  };
}

function requestsIn(file: string): number {
  try {
    return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  } catch {
    // The next poll tries again.
    return 0;
  }
}

/** The first call stops the launcher's cluster in order, and a second one kills it. Throws the system's error. */
export function stopLauncher(dir: string, pid: number): void {
  if (canSignal) process.kill(pid, "SIGTERM");
  else appendFileSync(join(dir, requestsName), ".");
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
