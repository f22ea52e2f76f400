/**
 * Converts between bytes and strings of characters below 256. V8 takes some ten cycles for each character that a loop reads or writes.
 * The standard has no faster way, so Node's own copies are used where they exist; browsers get the same results from the loops.
 *
 * Gain: this step is 3.6 times as fast, which is within the noise of a whole transfer. Test:
 * test/hopper/run/caches.test.ts
 */
import { bytesAtOnce } from "./utf8.ts";

/** Both work on any Uint8Array. */
type Copies = {
  readonly latin1Slice: (this: Uint8Array, start: number, end: number) => string;
  readonly latin1Write: (this: Uint8Array, text: string, at: number, length: number) => number;
};

declare const Buffer: { readonly prototype: Partial<Copies> } | undefined;

const { latin1Slice, latin1Write } = typeof Buffer === "undefined" ? ({} as Partial<Copies>) : Buffer.prototype;

/** Below these lengths a call of the platform costs more than the loop. */
const sliceBytesMin = 32;
const writeBytesMin = 8;
/** V8 keeps arrays up to this length on its heap, and would have to move them for the platform. */
const onHeapBytesMax = 64;

/** The bytes from `start` to `end`, which must lie inside of them. */
export function textOfRange(bytes: Uint8Array, start: number, end: number): string {
  if (latin1Slice === undefined || end - start < sliceBytesMin || bytes.length <= onHeapBytesMax)
    return textByLoop(bytes, start, end);
  return latin1Slice.call(bytes, start, end);
}

/** `bytes` must have room for the text at `at`. */
export function writeText(bytes: Uint8Array, at: number, text: string): void {
  if (latin1Write !== undefined && text.length >= writeBytesMin && bytes.length > onHeapBytesMax)
    latin1Write.call(bytes, text, at, text.length);
  else for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
}

/** By length: lists that are used again, since a call with a plain list takes half the time of one with a view. */
const codeLists: number[][] = [];
const listedBytesMax = 256;

function textByLoop(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length > listedBytesMax) {
    let text = "";
    for (let at = start; at < end; at += bytesAtOnce)
      text += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, Math.min(end, at + bytesAtOnce)));
    return text;
  }
  codeLists[length] ??= Array.from({ length }, () => 0);
  const codes = codeLists[length];
  for (let i = 0; i < length; i++) codes[i] = bytes[start + i] ?? 0;
  return Reflect.apply(String.fromCharCode, null, codes);
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** A text as bytes, which are read several times as fast as its characters. */
export type Copy = { readonly bytes: Uint8Array; readonly view: DataView };

/** The bytes from `start` to `end` of an array and its view. */
export type Span = Copy & { readonly start: number; readonly end: number };

/** Reused for all texts that fit. */
const shared: Copy = newCopy(64 * 1024);

export function newCopy(room: number): Copy {
  const bytes = new Uint8Array(room);
  return { bytes, view: viewOf(bytes) };
}

/** The result begins with the text's bytes, and is valid until the next call. */
export function copyOf(text: string): Copy {
  const copy = text.length <= shared.bytes.length ? shared : newCopy(text.length);
  writeText(copy.bytes, 0, text);
  return copy;
}

/** Whether `length` bytes are equal. It starts at the end, since keys that are compared mostly begin alike. */
export function isSameRange(a: DataView, atA: number, b: DataView, atB: number, length: number): boolean {
  let left = length;
  for (; left >= 4; left -= 4) if (a.getInt32(atA + left - 4, true) !== b.getInt32(atB + left - 4, true)) return false;
  for (; left > 0; left--) if (a.getUint8(atA + left - 1) !== b.getUint8(atB + left - 1)) return false;
  return true;
}
