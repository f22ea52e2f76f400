/**
 * The private contents of a step, and the salted hashes that stand for them.
 *
 *     seal = SHA-256(salt ‖ kind ‖ line feed ‖ content)
 *     root = SHA-256(all seals, in order)
 *
 * An item's kind follows from its position. Otherwise a partner could hide a call by claiming that it is an erased document.
 */
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { decodeUtf8 } from "../hopper/run/codec/utf8.ts";
import { documentsMax, labelCharactersMax, stepBytesMax } from "./limits.ts";

export type Sha256 = (bytes: Uint8Array) => Uint8Array;

export type Opened = { readonly salt: Uint8Array; readonly content: Uint8Array };
/** A document that is erased, or not fetched yet, has only its seal. */
export type Item = { readonly seal: string; readonly opened?: Opened | undefined };

/** Every step has the first three. `action` is the contract of an opening, or the call of a later step; it and `outcome` may be empty. */
export const positions = { key: 0, action: 1, outcome: 2, documents: 3 } as const;

export const saltBytes = 32;
export const hashForm: RegExp = /^[\da-f]{64}$/;

export type ItemKind = "key" | "contract" | "call" | "outcome" | "document";

export function kindAt(position: number, isOpening: boolean): ItemKind {
  if (position === positions.key) return "key";
  if (position === positions.action) return isOpening ? "contract" : "call";
  return position === positions.outcome ? "outcome" : "document";
}

/** Throws unless the salt has 32 bytes: a longer one could swallow the start of another item. */
export function sealOf(sha256: Sha256, kind: ItemKind, { salt, content }: Opened): string {
  if (salt.length !== saltBytes) throw new RangeError(`a salt has ${saltBytes} bytes`);
  return bytesToHex(sha256(concatBytes(salt, utf8ToBytes(`${kind}\n`), content)));
}

export function rootOf(sha256: Sha256, seals: readonly string[]): string {
  return bytesToHex(sha256(hexToBytes(seals.join(""))));
}

export function sealAll(sha256: Sha256, all: readonly Opened[], isOpening: boolean): Item[] {
  return all.map((opened, position) => ({ seal: sealOf(sha256, kindAt(position, isOpening), opened), opened }));
}

export function contentAt(items: readonly Item[], position: number): Uint8Array {
  return items[position]?.opened?.content ?? new Uint8Array(0);
}

export function bytesOfItems(contents: readonly Uint8Array[]): number {
  return contents.reduce((sum, { length }) => sum + length, 0);
}

/** Why these contents are more than a step may have. */
export function flawOfSize(contents: readonly Uint8Array[]): string | undefined {
  if (contents.length > positions.documents + documentsMax) return `a step has at most ${documentsMax} documents`;
  return bytesOfItems(contents) > stepBytesMax ? `a step has at most ${stepBytesMax} bytes` : undefined;
}

export type Label = { readonly name: string; readonly type: string };
export type Document = Label & { readonly content: Uint8Array };

/** Names become files and headers at other parties, so they have no folder and no control character. */
export function flawOfLabel({ name, type }: Label): string | undefined {
  if (name.length > labelCharactersMax || !/^(?!\.\.?$)[^/\\\p{Cc}\p{Cs}]+$/u.test(name))
    return `a document's name has 1 to ${labelCharactersMax} characters, without slashes or control characters`;
  if (type.length > labelCharactersMax || !/^[\w.+-]+\/[\w.+-]+(;[ -~]*)?$/.test(type))
    return "a document's type is a media type, such as application/pdf";
  return undefined;
}

/** A line of JSON with the name and the media type, followed by the bytes. */
export function encodeDocument({ name, type, content }: Document): Uint8Array {
  return concatBytes(utf8ToBytes(`${JSON.stringify({ name, type })}\n`), content);
}

/** More than the JSON of any valid label. */
const labelBytesMax = 8 * labelCharactersMax;

/** Undefined for any bytes but those that `encodeDocument` writes for a valid label. */
export function decodeDocument(bytes: Uint8Array): Document | undefined {
  const end = bytes.subarray(0, labelBytesMax).indexOf(0x0a);
  const line = decodeUtf8(bytes.subarray(0, Math.max(end, 0)));
  if (!line.ok) return undefined;
  try {
    const { name, type } = JSON.parse(line.text);
    const isValid = typeof name === "string" && typeof type === "string" && flawOfLabel({ name, type }) === undefined;
    return isValid && JSON.stringify({ name, type }) === line.text
      ? { name, type, content: bytes.subarray(end + 1) }
      : undefined;
  } catch {
    return undefined;
  }
}
