/** Finds the encoding of a file, and decodes it piece by piece. */
import { isUtf8 } from "node:buffer";
import { quoted, Unreadable } from "./mistakes.ts";

/** Returns the file's bytes from the start, each time it is called. */
export type Pieces = () => Iterable<Uint8Array>;

/** `note` tells the user how a file without any sign of its encoding was read. */
export type Encoding = { readonly name: string; readonly note?: string };

const notText: readonly (readonly [start: string, what: string])[] = [
  ["PK\x03\x04", "a workbook (.xlsx or .ods)"],
  ["\xd0\xcf\x11\xe0", "a workbook (.xls)"],
  ["%PDF-", "a PDF"],
  ["\x1f\x8b", "compressed"],
];

/** A byte order mark counts more than `wanted`, the encoding that the user has named. */
export function encodingOf(pieces: Pieces, wanted: string | undefined): Encoding {
  let start = "";
  // A pipe can deliver a single byte.
  for (const piece of pieces()) {
    start += Buffer.from(piece.subarray(0, 256 - start.length)).toString("latin1");
    if (start.length === 256) break;
  }
  const [, what] = notText.find(([magic]) => start.startsWith(magic)) ?? [];
  if (what !== undefined) throw new Unreadable({ line: 1, text: `this file is ${what}; save the table as CSV` });
  if (start.startsWith("\xef\xbb\xbf")) return { name: "utf-8" };
  if (start.startsWith("\xff\xfe")) return { name: "utf-16le" };
  if (start.startsWith("\xfe\xff")) return { name: "utf-16be" };
  if (wanted !== undefined) return { name: wanted };
  const zeros = [0, 1].map((side) => [...start].filter((byte, i) => byte === "\0" && i % 2 === side).length);
  const wide = zeros.findIndex((count) => count > start.length / 4);
  return wide < 0 ? singleByteOrUtf8(pieces) : { name: wide === 0 ? "utf-16be" : "utf-16le" };
}

/** In Windows-1252, other alphabets look like rows of accented letters, and Polish or Czech letters like signs inside words. */
const notWestern = /[\xc0-\xff]{3}|[\x80-\xff]{4}|[\x81\x8d\x8f\x90\x9d]|[a-z][\x9f\xa3\xa5\xaf\xb3\xb9\xbe\xbf][a-z]/i;

function singleByteOrUtf8(pieces: Pieces): Encoding {
  let utf8: number | undefined;
  let other: { readonly line: number; readonly word: string } | undefined;
  let foreign: typeof other;
  for (const { line, word } of wordsBeyondAscii(pieces)) {
    if (isUtf8(Buffer.from(word, "latin1"))) utf8 ??= line;
    else {
      other ??= { line, word };
      if (notWestern.test(word)) foreign ??= { line, word };
    }
  }
  if (other === undefined) return { name: "utf-8" };
  const shown = (word: string): string => quoted(new TextDecoder("windows-1252").decode(Buffer.from(word, "latin1")));
  const remedy =
    "save the file as CSV UTF-8, or name its encoding, as in --encoding windows-1250, windows-1251 or shift_jis";
  if (foreign !== undefined)
    throw new Unreadable({
      line: foreign.line,
      text: `${shown(foreign.word)} is neither UTF-8 nor a Western European text; ${remedy}`,
    });
  if (utf8 !== undefined)
    throw new Unreadable({
      line: other.line,
      text: `${shown(other.word)} is not UTF-8, unlike line ${utf8}; ${remedy}`,
    });
  const note = `The file is not UTF-8, so it is read as Windows-1252: line ${other.line} has ${shown(other.word)}. --encoding names another encoding.`;
  return { name: "windows-1252", note };
}

/** As Latin-1, so each character is a byte. */
function* wordsBeyondAscii(pieces: Pieces): Generator<{ readonly line: number; readonly word: string }> {
  let [line, rest] = [1, ""];
  for (const piece of withEnd(pieces())) {
    const whole = rest + Buffer.from(piece).toString("latin1");
    // The last word and line end may go on in the next piece.
    const end = piece.length === 0 ? whole.length : Math.max(whole.lastIndexOf("\n") + 1, whole.length - 65_536);
    let at = 0;
    const text = whole.slice(0, wordStart(whole, end));
    rest = whole.slice(text.length);
    for (const { 0: word, index } of /[\x80-\xff]/.test(text) ? text.matchAll(/[a-z\x80-\xff]+/gi) : []) {
      if (!/[\x80-\xff]/.test(word)) continue;
      line += lineEndsIn(text.slice(at, index));
      at = index;
      yield { line, word };
    }
    line += lineEndsIn(text.slice(at));
  }
}

/** The nearest place up to `end` that splits neither a character of UTF-8 nor a line end. */
function wordStart(text: string, end: number): number {
  let at = end;
  while (at > Math.max(0, end - 4) && /[\x80-\xbf\n]/.test(text.charAt(at))) at--;
  return at;
}

function* withEnd(pieces: Iterable<Uint8Array>): Generator<Uint8Array> {
  yield* pieces;
  yield new Uint8Array(0);
}

export function lineEndsIn(text: string): number {
  return text.match(/\r\n?|\n/g)?.length ?? 0;
}

/** Bytes that are invalid in the encoding become U+FFFD, which the reader of cells reports with its place. */
export function* decoded(pieces: Pieces, { name }: Encoding): Generator<string> {
  const decoder = new TextDecoder(name);
  for (const piece of withEnd(pieces())) yield decoder.decode(piece, { stream: piece.length > 0 });
}
