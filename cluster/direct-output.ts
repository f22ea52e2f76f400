/** Writes to the standard streams of the process at once, from any thread. */
import { writeSync } from "node:fs";

/** How long to wait for the reader of a full pipe before the next attempt. */
const pipeMs = 10;

/** Returns the number of bytes written from `start` on, which is 0 after a wait for a full pipe. */
export function writeSome(descriptor: number, bytes: Uint8Array, start: number): number {
  try {
    return writeSync(descriptor, bytes, start);
  } catch (error) {
    if (Object(error).code !== "EAGAIN") throw error;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pipeMs);
    return 0;
  }
}

/**
 * For a thread that runs an application, before it prints. Node's own streams pass lines through the first thread: they show nothing
 * from an endless loop, and fill the memory once the output is closed. Now they drop what cannot be written.
 */
export function printDirectly(): void {
  process.stdout.write = writerTo(1);
  process.stderr.write = writerTo(2);
}

type Written = (error: null) => void;

/** Bypasses the stream's queue: if a query's time limit ended a write halfway, all later lines would wait there forever. */
function writerTo(descriptor: number): NodeJS.WriteStream["write"] {
  return (chunk: Uint8Array | string, second?: BufferEncoding | Written, third?: Written) => {
    const encoding = typeof second === "string" ? second : undefined;
    writeOrDrop(descriptor, typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk);
    (typeof second === "function" ? second : third)?.(null);
    return true;
  };
}

function writeOrDrop(descriptor: number, bytes: Uint8Array): void {
  try {
    for (let done = 0; done < bytes.length;) done += writeSome(descriptor, bytes, done);
  } catch {
    // The text log reports a failure of its own stream.
  }
}
