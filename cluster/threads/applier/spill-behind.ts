/**
 * The file of kept results (actors/applier/results-memory.ts), whose writes a busy applier leaves to the hasher's thread.
 *
 * Rule  writes take effect in their order, and a read sees all earlier ones
 */
import { getSystemErrorMessage, getSystemErrorName } from "node:util";
import {
  isEmpty,
  type LeafQueue,
  queuedBytesMax,
  queueWrite,
  waitUntilAtMost,
  writeErrorOf,
} from "../../../actors/applier/leaf-queue.ts";
import type { ScratchFile } from "../../../ledger/scratch-file.ts";

export type SpillBehind = Omit<ScratchFile, "descriptor"> & {
  /** From now on, writes may go through this queue. */
  readonly useQueue: (queue: LeafQueue) => void;
};

/** `end` is the queue's end after the last write in it; undefined once that write is done. */
type Behind = { queue: LeafQueue | undefined; end: number | undefined };

export function spillBehind(file: ScratchFile): SpillBehind {
  const behind: Behind = { queue: undefined, end: undefined };
  return {
    useQueue: (queue) => {
      behind.queue = queue;
    },
    write: (at, bytes) => {
      const { queue } = behind;
      // Waking an idle thread would cost more than most writes.
      if (queue === undefined || isEmpty(queue) || bytes.length > queuedBytesMax) {
        waitForWrites(behind);
        requireWritten(behind);
        file.write(at, bytes);
        return;
      }
      requireWritten(behind);
      queueWrite(queue, file.descriptor(), at, bytes);
      behind.end = queue.end;
    },
    read: (at, length) => {
      waitForWrites(behind);
      requireWritten(behind);
      return file.read(at, length);
    },
    close: () => {
      // The next file that is opened may get the same descriptor.
      waitForWrites(behind);
      file.close();
    },
  };
}

function waitForWrites(behind: Behind): void {
  const { queue, end } = behind;
  if (queue !== undefined && end !== undefined) waitUntilAtMost(queue, (queue.end - end) >>> 0);
  behind.end = undefined;
}

/** Throws the error of a write that has failed on the other thread. */
function requireWritten({ queue }: Behind): void {
  const errno = queue === undefined ? 0 : writeErrorOf(queue);
  if (errno === 0) return;
  const code = getSystemErrorName(errno);
  throw Object.assign(new Error(`${code}: ${getSystemErrorMessage(errno)}, write`), { errno, code, syscall: "write" });
}
