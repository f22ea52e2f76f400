/** The messages between the receiver (clients-link.ts) and the thread of the clients' sockets (clients-thread.ts), and their limits. */
import { frameBytesMax } from "../../../wire/limits.ts";

/**
 * Each message is one piece of a `Packer`: a series of a kind, a connection, and the kind's own part.
 * The thread sends `opened`, `frames` with their joined bytes, their number and the end of each, `closed`, and `written` with a number of bytes.
 */
export const events = { opened: 1, frames: 2, closed: 3, written: 4 } as const;

/** The receiver sends `reply` with its bytes, `known` and `close` with a text, `hold` and `congested` with 0 or 1, `taken` and `keepAlive`. */
export const orders = { reply: 1, known: 2, close: 3, hold: 4, congested: 5, taken: 6, keepAlive: 7 } as const;

/** One event has at most so many frames, which is a client's turn in the receiver's lane. Only a single frame exceeds the bytes. */
export const runFramesMax = 64;
export const joinedBytesMax: number = 32 * 1024;

/** A frame counts this many bytes more, for the work of handling it. */
export const frameWeight = 256;
/** A connection is not read while the receiver has not taken this much of it. So much may still come after `hold`, and one frame. */
export const connectionAheadMax: number = 256 * 1024;
/** The same for all connections together. */
export const aheadMax: number = frameBytesMax;

/**
 * A frame that waits in the receiver's lane as a view keeps its whole message in memory. So frames of larger messages are copied, and
 * those that find `viewsMax` in the lane.
 */
export const viewedBytesMax: number = 128 * 1024;
export const viewsMax = 256;

/** Answers on their way to the thread. Further ones are dropped, and their clients ask again. */
export const unwrittenBytesMax: number = 16 * frameBytesMax;
/** The thread reports answers once it has queued this many bytes. */
export const writtenBytesMin: number = frameBytesMax;

/** While this many connections have sent frames within `senderWindowMs`, messages to the receiver are at least `gatherMs` apart. */
export const manySendersMin = 32;
export const senderWindowMs = 100;
export const gatherMs = 3;
