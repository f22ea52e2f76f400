/** Decodes a file piece by piece, as its byte-order mark or `--encoding` says, or else as UTF-8. */
import { isAscii } from "node:buffer";
import { parse } from "csv-parse";
import { Unreadable } from "./mistakes.ts";

/** Returns the file's bytes from the start, each time it is called. */
export type Pieces = () => Iterable<Uint8Array>;

const notText: readonly (readonly [start: string, what: string])[] = [
  ["PK\x03\x04", "a workbook (.xlsx or .ods)"],
  ["\xd0\xcf\x11\xe0", "a workbook (.xls)"],
  ["%PDF-", "a PDF"],
  ["\x1f\x8b", "compressed"],
];

const commonEncodings: readonly { readonly name: string; readonly region?: string }[] = [
  { name: "windows-1252", region: "Western Europe" },
  { name: "windows-1250", region: "Central Europe" },
  { name: "utf-16le" },
  { name: "utf-16be" },
];

/** Throws `Unreadable` unless the whole file is text in the returned encoding. `named` is the value of `--encoding`. */
export function encodingOf(pieces: Pieces, named: string | undefined): string {
  const [first = new Uint8Array(0)] = pieces();
  const start = Buffer.from(first.subarray(0, 8)).toString("latin1");
  const [, what] = notText.find(([magic]) => start.startsWith(magic)) ?? [];
  if (what !== undefined) throw new Unreadable({ line: 1, text: `this file is ${what}; save the table as CSV` });
  const marked = markedEncoding(first);
  const encoding = named ?? marked ?? "utf-8";
  if (marked !== undefined && marked !== encoding)
    throw new Unreadable({
      line: 1,
      text: `this file begins with the byte-order mark of ${marked.toUpperCase()}; remove --encoding`,
    });
  // A spreadsheet may save as UTF-8 what the bank gave in a code page, and most code pages accept any bytes.
  if (encoding !== "utf-8" && isText(pieces, "utf-8") && !Iterator.from(pieces()).every((piece) => isAscii(piece)))
    throw new Unreadable({
      line: 1,
      text: `this file is also valid UTF-8, with other letters than in ${encoding}; remove --encoding. If it is not UTF-8, save it as CSV UTF-8 first`,
    });
  if (isText(pieces, encoding)) return encoding;
  let line = 1;
  let rest = "";
  for (const piece of decoded(pieces, encoding, false)) {
    const [before = "", after] = (rest + piece).replace(foreignTo(encoding), "\ufffd").split("\ufffd", 2);
    // A line end may go on in the next piece.
    rest = after === undefined && before.endsWith("\r") ? "\r" : "";
    line += lineEndsIn(before) - rest.length;
    if (after !== undefined) break;
  }
  const others = commonEncodings.filter(({ name }) => name !== encoding);
  const listed = others.map(({ name, region }) => (region === undefined ? name : `${name} for ${region}`)).join(", ");
  const remedy = `save the file as CSV UTF-8, or name its encoding with --encoding, such as ${listed}`;
  // Nearly any bytes are valid UTF-16, but only the right order has line ends.
  const fits = (other: string): boolean =>
    isText(pieces, other) && decoded(pieces, other).some((piece) => lineEndsIn(piece) > 0);
  const proposed = (named ?? marked) ? undefined : others.map(({ name }) => name).find(fits);
  throw new Unreadable({
    line,
    text: `this line is not ${encoding.toUpperCase()}; ${remedy}`,
    proposal: proposed === undefined ? undefined : { encoding: proposed },
  });
}

/** The mark of UTF-16BE is that of UTF-16LE with its bytes swapped. */
function markedEncoding(start: Uint8Array): string | undefined {
  const swapped = start.length < 4 ? start : Buffer.from(start.subarray(0, 4)).swap16();
  return encodingByParser(swapped) === "utf-16le" ? "utf-16be" : encodingByParser(start);
}

/** The parser's option `bom` knows the marks of UTF-8 and UTF-16LE. It does not decode the file, since it accepts broken bytes. */
function encodingByParser(start: Uint8Array): string | undefined {
  const parser = parse({ bom: true, encoding: "latin1", relax_quotes: true });
  parser.write(start.subarray(0, 3));
  parser.destroy();
  return { utf8: "utf-8", utf16le: "utf-16le" }[String(parser.options.encoding)];
}

/**
 * The characters that show a wrong encoding. U+FFFE is the byte-order mark of UTF-16 in the other order. A legacy encoding
 * turns bytes that it lacks into the control characters U+0080 to U+009F, without an error.
 */
function foreignTo(encoding: string): RegExp {
  return encoding.startsWith("utf-") ? /[\0\ufffe]/ : /[\0\x80-\x9f]/;
}

function isText(pieces: Pieces, encoding: string): boolean {
  try {
    return !decoded(pieces, encoding).some((piece) => foreignTo(encoding).test(piece));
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
