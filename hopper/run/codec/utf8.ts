/**
 * UTF-8 of texts, and back. Texts are well formed: a high surrogate is always followed by a low one.
 *
 * The platform's decoder follows one standard to the bit (https://encoding.spec.whatwg.org/), so all nodes decode alike.
 */

const notAscii = /[\u0080-\uffff]/;
/** Up to this length a loop is faster than the regular expression, which is four times as fast for long texts. */
const shortMax = 24;

export function isAscii(text: string): boolean {
  if (text.length > shortMax) return !notAscii.test(text);
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) >= 0x80) return false;
  return true;
}

/** The number of bytes of a text in UTF-8. */
export function utf8Size(text: string): number {
  if (isAscii(text)) return text.length;
  let size = 0;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    // A surrogate pair has four bytes.
    size += unit < 0x80 ? 1 : unit < 0x800 || isSurrogate(unit) ? 2 : 3;
  }
  return size;
}

export function isSurrogate(unit: number): boolean {
  return unit >= 0xd800 && unit <= 0xdfff;
}

/** The code points of a text. */
export function codePoints(text: string): number[] {
  const items: number[] = [];
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (isSurrogate(unit)) items.push(0x10000 + ((unit & 0x3ff) << 10) + (text.charCodeAt(++i) & 0x3ff));
    else items.push(unit);
  }
  return items;
}

/** Strings are built from pieces of about this many bytes, since the arguments of a call use the platform's stack. */
export const bytesAtOnce = 1000;

/** A text's UTF-8 bytes as a string of characters below 256. For short texts this loop is five times as fast as TextEncoder. */
export function utf8(text: string): string {
  if (isAscii(text)) return text;
  let whole = "";
  // An array of numbers, written by index, takes half the time of a Uint8Array or of pushing.
  const bytes: number[] = [];
  let size = 0;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) bytes[size++] = unit;
    else if (unit < 0x800) {
      bytes[size++] = 0xc0 | (unit >> 6);
      bytes[size++] = 0x80 | (unit & 0x3f);
    } else if (!isSurrogate(unit)) {
      bytes[size++] = 0xe0 | (unit >> 12);
      bytes[size++] = 0x80 | ((unit >> 6) & 0x3f);
      bytes[size++] = 0x80 | (unit & 0x3f);
    } else {
      const code = 0x10000 + ((unit & 0x3ff) << 10) + (text.charCodeAt(++i) & 0x3ff);
      bytes[size++] = 0xf0 | (code >> 18);
      bytes[size++] = 0x80 | ((code >> 12) & 0x3f);
      bytes[size++] = 0x80 | ((code >> 6) & 0x3f);
      bytes[size++] = 0x80 | (code & 0x3f);
    }
    if (size < bytesAtOnce) continue;
    whole += textOf(bytes, size);
    size = 0;
  }
  return whole + textOf(bytes, size);
}

/** The first `size` bytes of a list as a string. The list must not be much longer than `bytesAtOnce`. */
export function textOf(bytes: number[], size: number): string {
  bytes.length = size;
  return Reflect.apply(String.fromCharCode, null, bytes);
}

/** Globals of every JavaScript platform, which the types of the pure folders do not name. */
declare const TextEncoder: new () => {
  readonly encode: (text: string) => Uint8Array;
  readonly encodeInto: (text: string, into: Uint8Array) => { readonly written: number };
};
declare const TextDecoder: new (
  label: "utf-8",
  options: { readonly fatal: boolean; readonly ignoreBOM: true },
) => { readonly decode: (bytes: Uint8Array) => string };

/** Keeps a byte order mark as a character. */
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenient = new TextDecoder("utf-8", { fatal: false, ignoreBOM: true });
const encoder = new TextEncoder();

export type DecodedText =
  { readonly ok: true; readonly text: string } | { readonly ok: false; readonly position: number };

/** Decodes the whole of `bytes`, or gives the offset of the first byte sequence that is not UTF-8. Does not keep `bytes`. */
export function decodeUtf8(bytes: Uint8Array): DecodedText {
  try {
    return { ok: true, text: strict.decode(bytes) };
  } catch {
    return { ok: false, position: firstInvalid(bytes) };
  }
}

export function encodeUtf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Writes a text to the start of `into`, as far as it fits, and returns how many bytes that took. */
export function writeUtf8(text: string, into: Uint8Array): number {
  return encoder.encodeInto(text, into).written;
}

/** The lenient decoder puts U+FFFD in the place of an invalid sequence, so the bytes differ within that character. */
function firstInvalid(bytes: Uint8Array): number {
  const replaced = encoder.encode(lenient.decode(bytes));
  let at = replaced.findIndex((byte, i) => byte !== bytes[i]);
  while (((replaced[at] ?? 0) & 0xc0) === 0x80) at--;
  return at;
}
