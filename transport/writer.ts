/** Writes an outbox to a socket in batches, one at a time, with many small frames in one system call. */
import type { Socket } from "node:net";
import { encodeFrames, type Framing } from "./frame.ts";
import type { Outbox } from "./outbox.ts";
import { runAtEnd } from "./turn.ts";

export type Writer = {
  /** The hellos are exchanged: frames may go out. */
  open(): void;
  /** Frames were put into the outbox. */
  wake(): void;
  /** True while an earlier write waits for the peer. */
  isBusy(): boolean;
  /** Ends the socket once the outbox is empty. */
  end(): void;
};

/**
 * Bytes of one write: enough for full segments, and little to send again when a connection breaks. A guess; a benchmark of links would
 * show the best value.
 */
const batchBytesMax = 256 * 1024;

/** Writes nothing before `open`, or after the socket is destroyed. */
export function createWriter(socket: Socket, framing: Framing, outbox: Outbox): Writer {
  let opened = false;
  let ending = false;
  let writing = false;
  let woken = false;

  /** One write for all that is queued in this turn of the event loop. */
  function wake(): void {
    if (!opened || writing || woken) return;
    woken = true;
    runAtEnd(writeQueued);
  }

  function writeQueued(): void {
    woken = false;
    write();
  }

  function write(): void {
    if (socket.destroyed || writing) return;
    const batch = outbox.take(batchBytesMax);
    if (batch.length === 0) {
      if (ending) socket.end();
      return;
    }
    writing = true;
    const pieces = encodeFrames(batch, framing);
    const last = pieces.length - 1;
    if (last > 0) socket.cork();
    let left = pieces.length;
    for (const piece of pieces) socket.write(piece, --left === 0 ? written : undefined);
    if (last > 0) socket.uncork();
  }

  function written(error: Error | null | undefined): void {
    writing = false;
    // The owner of a destroyed socket has already put the batch back.
    if (socket.destroyed || error) return;
    outbox.confirm();
    write();
  }

  return {
    open() {
      opened = true;
      wake();
    },
    wake,
    isBusy: () => writing,
    end() {
      ending = true;
      wake();
    },
  };
}
