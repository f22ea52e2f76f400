/** Tells a disk's failures from others, and waits for their end. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createScratchFile } from "../../ledger/scratch-file.ts";
import { resultCodeOf } from "../../ledger/sqlite.ts";
import { restartMs } from "../limits.ts";

/** Enough room that a start is worth trying. */
const probeBytes = 1024 * 1024;

export function isDiskFailure(error: unknown): boolean {
  return (
    error instanceof Error && ("syscall" in error || resultCodeOf(error) !== undefined || isDiskFailure(error.cause))
  );
}

/** Resolves with true once the folder takes a write again, or with false once `isClosed`. */
export async function untilDiskWorks(folder: string, isClosed: () => boolean): Promise<boolean> {
  for (;;) {
    await sleep(restartMs);
    if (isClosed()) return false;
    try {
      using opened = new DisposableStack();
      const probe = createScratchFile(join(folder, "probe"));
      opened.defer(probe.close);
      probe.write(0, new Uint8Array(probeBytes));
      return true;
    } catch {
      // Not yet.
    }
  }
}
