/** Writes amounts into outcomes as show-double.ts and printed-ledger.ts print them, mostly without making a text. */
import { newCopy } from "../../hopper/run/codec/byte-strings.ts";
import { putDigits } from "../../hopper/run/print/put-digits.ts";
import type { Rat } from "../../hopper/run/value.ts";
import { putText, type Sink } from "../canonical-bytes.ts";
import { amountOf } from "./printed-ledger.ts";
import { showDouble } from "./show-double.ts";

const zero = 0x30;
const dot = 0x2e;
const percent = 0x25;
const letterE = 0x65;

/** Whole numbers from here on are printed with an exponent. */
const plainEnd = 1e7;
/** Up to here, whole numbers have at most 15 digits, all of which are printed. */
const exactEnd = 1e15;

/** Writes the bytes of ASCII text; the sink has room for them. */
export function putAscii(sink: Sink, text: string): void {
  const { bytes } = sink;
  let at = sink.length;
  for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i);
  sink.length = at;
}

/** Bytes that are copied four at a time, so up to three more follow the first `length`. */
export type Padded = Sink & { readonly view: DataView };

/** `room` is the most that its length will be. */
export function paddedOf(text: Uint8Array, room: number = text.length): Padded {
  const { bytes, view } = newCopy(room + 3);
  bytes.set(text);
  return { bytes, view, length: text.length };
}

/** For so few bytes, a loop is faster than a call of the platform. The sink has room for them. */
export function putBytes(sink: Padded, { view, length }: Padded): void {
  const at = sink.length;
  for (let i = 0; i < length; i += 4) sink.view.setInt32(at + i, view.getInt32(i, true), true);
  sink.length = at + length;
}

/** Writes what `showDouble` returns. The sink has room for it. */
export function putDouble(sink: Sink, amount: Rat): void {
  const { n, d } = amount;
  if (d !== 1 || typeof n !== "number" || n < 0 || n >= exactEnd) {
    putAscii(sink, showDouble(amount));
    return;
  }
  const { bytes, length: start } = sink;
  putWhole(sink, n);
  if (n < plainEnd) {
    bytes[sink.length++] = dot;
    bytes[sink.length++] = zero;
    return;
  }
  const exponent = sink.length - start - 1;
  let end = sink.length;
  while (bytes[end - 1] === zero) end--;
  // Make room for the dot; a single digit gets a zero after it.
  if (end === start + 1) bytes[end++] = zero;
  for (let at = end; at > start + 1; at--) bytes[at] = bytes[at - 1] ?? 0;
  bytes[start + 1] = dot;
  bytes[end + 1] = letterE;
  sink.length = end + 2;
  putWhole(sink, exponent);
}

/** Writes a balance as one side of a change: its length, and "n%d". The sink has room for it. */
export function putBalance(sink: Sink, balance: Rat): void {
  const { n, d } = balance;
  if (typeof n !== "number" || typeof d !== "number" || n < 0) {
    putText(sink, amountOf(balance));
    return;
  }
  // Two safe integers take less than 128 bytes, so the length takes one.
  const lengthAt = sink.length++;
  putWhole(sink, n);
  sink.bytes[sink.length++] = percent;
  putWhole(sink, d);
  sink.bytes[lengthAt] = sink.length - lengthAt - 1;
}

function putWhole(sink: Sink, n: number): void {
  sink.length = putDigits(sink.bytes, sink.length, n);
}
