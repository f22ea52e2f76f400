/** Decodes a file piece by piece, as UTF-8 or as `--encoding` says. Its bytes never choose the encoding. */
import { isAscii } from "node:buffer";
import { Unreadable } from "./mistakes.ts";

/** Returns the file's bytes from the start, each time it is called. */
export type Pieces = () => Iterable<Uint8Array>;

const notText: readonly (readonly [start: string, what: string])[] = [
  ["PK\x03\x04", "a workbook (.xlsx or .ods)"],
  ["\xd0\xcf\x11\xe0", "a workbook (.xls)"],
  ["%PDF-", "a PDF"],
  ["\x1f\x8b", "compressed"],
];

/** Throws `Unreadable` unless the whole file is text in this encoding. */
export function checkEncoding(pieces: Pieces, encoding: string): void {
  const [first = new Uint8Array(0)] = pieces();
  const start = Buffer.from(first.subarray(0, 8)).toString("latin1");
  const [, what] = notText.find(([magic]) => start.startsWith(magic)) ?? [];
  if (what !== undefined) throw new Unreadable({ line: 1, text: `this file is ${what}; save the table as CSV` });
  if (encoding !== "utf-8" && start.startsWith("\xef\xbb\xbf"))
    throw new Unreadable({ line: 1, text: "this file begins with the byte-order mark of UTF-8; remove --encoding" });
  // A spreadsheet may save as UTF-8 what the bank gave in a code page, and most code pages accept any bytes.
  if (encoding !== "utf-8" && isText(pieces, "utf-8") && !Iterator.from(pieces()).every((piece) => isAscii(piece)))
    throw new Unreadable({
      line: 1,
      text: `this file is also valid UTF-8, with other letters than in ${encoding}; remove --encoding. If it is not UTF-8, save it as CSV UTF-8 first`,
    });
  if (isText(pieces, encoding)) return;
  let line = 1;
  let rest = "";
  for (const piece of decoded(pieces, encoding, false)) {
    const [before = "", after] = (rest + piece).split(/[\0\ufffd\ufffe]/, 2);
    // A line end may go on in the next piece.
    rest = after === undefined && before.endsWith("\r") ? "\r" : "";
    line += lineEndsIn(before) - rest.length;
    if (after !== undefined) break;
  }
  const remedy =
    "save the file as CSV UTF-8, or name its encoding with --encoding, such as windows-1252 for Western Europe, windows-1250 for Central Europe, utf-16 or utf-16be";
  throw new Unreadable({ line, text: `this line is not ${encoding.toUpperCase()}; ${remedy}` });
}

/** U+FFFE is the byte-order mark of UTF-16 in the other order. */
function isText(pieces: Pieces, encoding: string): boolean {
  try {
    return !decoded(pieces, encoding).some((piece) => /[\0\ufffe]/.test(piece));
  } catch (error) {
    if (error instanceof TypeError) return false;
    throw error;
  }
}

export function lineEndsIn(text: string): number {
  return text.match(/\r\n?|\n/g)?.length ?? 0;
}

export function* decoded(pieces: Pieces, encoding: string, fatal = true): Generator<string> {
  const decoder = new TextDecoder(encoding, { fatal });
  for (const piece of pieces()) yield decoder.decode(piece, { stream: true });
  yield decoder.decode();
}
