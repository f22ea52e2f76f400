/** Lets other threads of this process and machine go first. */
import { readlinkSync } from "node:fs";
import { constants, getPriority, setPriority } from "node:os";
import { basename } from "node:path";

/** Lowers the priority of the calling thread alone, which only Linux allows; does nothing on other systems. */
export function lowerPriority(niceness: number = constants.priority.PRIORITY_BELOW_NORMAL): void {
  try {
    const thread = Number(basename(readlinkSync("/proc/thread-self")));
    setPriority(thread, Math.max(niceness, getPriority(thread)));
  } catch {
    // It then works like any other thread.
  }
}
