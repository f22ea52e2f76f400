/**
 * Detects a crash loop, whichever supervisor restarts the node. The file `starts` has the times of the last starts, and an orderly
 * stop deletes it. So each start in it but the first has followed a crash.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inheritOwner } from "../../ledger/inherit-owner.ts";

/** This many crashes within an hour are a loop. */
const loopCrashes = 3;
const hourMs = 3_600_000;

/** Returns the times of the last starts that followed a crash, in milliseconds since 1970. */
export function recordStart(dataFolder: string, now: number): number[] {
  const file = join(dataFolder, "starts");
  let starts = [now];
  try {
    const earlier = existsSync(file) ? (readFileSync(file, "utf8").match(/\d+/g) ?? []) : [];
    starts = [...earlier.slice(-loopCrashes).map(Number), now];
    writeFileSync(file, `${starts.join("\n")}\n`);
    inheritOwner(file);
  } catch {
    // The store reports a disk that fails.
  }
  return starts.slice(1);
}

export function recordOrderlyStop(dataFolder: string): void {
  try {
    rmSync(join(dataFolder, "starts"), { force: true });
  } catch {
    // This stop then counts as a crash.
  }
}

export function crashLoopWarning(restarts: readonly number[], now: number): string | undefined {
  // A time may be in the future if the clock was corrected.
  if (restarts.filter((time) => Math.abs(now - time) < hourMs).length < loopCrashes) return undefined;
  return `crashed or was killed at least ${loopCrashes} times in the last hour; look for the cause in its log, and check the machine's memory. This warning ends an hour after those crashes, or with an orderly restart`;
}
