/**
 * Renames a file or folder, and replaces a file of the new name, whose owner it gets. Windows refuses that while a reader or a virus scanner has one of
 * them open, so there it is tried again for a while.
 */
import { renameSync } from "node:fs";
import { rename } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { inheritOwner } from "./inherit-owner.ts";

/** A guess at how long a scanner holds a file: about 1.3 seconds in all. The caller then handles the system's error. */
const pausesMs: readonly number[] = [10, 20, 40, 80, 160, 320, 640];

function mayBeOpen(error: unknown): boolean {
  return process.platform === "win32" && ["EPERM", "EACCES", "EBUSY"].includes(Object(error).code);
}

/** Rejects with the system's error. */
export async function renameFile(from: string, to: string): Promise<void> {
  inheritOwner(from, to);
  for (const ms of pausesMs) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!mayBeOpen(error)) throw error;
      await sleep(ms);
    }
  }
  await rename(from, to);
}

/** Throws the system's error. `isUnwanted` is asked before each attempt; if it holds, this renames nothing and returns false. */
export function renameFileSync(from: string, to: string, isUnwanted?: () => boolean): boolean {
  inheritOwner(from, to);
  for (let attempt = 0; !isUnwanted?.(); attempt++) {
    try {
      renameSync(from, to);
      return true;
    } catch (error) {
      const ms = pausesMs[attempt];
      if (ms === undefined || !mayBeOpen(error)) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    }
  }
  return false;
}
