/** Writes CSV for spreadsheets, in which users' texts stay texts. */
import { stringify } from "csv-stringify/sync";

/** A `decimal` is a number that is already written out, such as "-12.50". */
export type CsvCell = string | bigint | number | boolean | null | { readonly decimal: string };

/**
 * Where a formula would begin inside a text. A spreadsheet that expects semicolons ignores quotes that follow a comma, and so begins a
 * cell after each semicolon and line break.
 */
const innerFormula = /(?<=[;\t\r\n])(?="*[=+\-@＝＋－＠])/g;
/** The same, and what looks like it after `escapeText`. */
const innerQuote = /(?<=[;\t\r\n])(?='*"*[=+\-@＝＋－＠])/g;
const addedInnerQuote = /(?<=[;\t\r\n])'(?='*"*[=+\-@＝＋－＠])/g;

/** A text that a spreadsheet would run gets a leading `'`. Some spreadsheets also split at semicolons and tabs, unless these are in quotes. */
export function csvOf(lines: CsvCell[][], bom: boolean): string {
  const asItIs = (value: unknown) => ({ value: String(value), escape_formulas: false });
  const object = ({ decimal }: Record<string, unknown>) => asItIs(decimal);
  // Spreadsheets drop zero bytes, and then run a formula that follows one.
  const string = (text: string): string => text.replaceAll("\0", "␀").replaceAll(innerFormula, "'");
  const cast = { bigint: asItIs, number: asItIs, boolean: String, object, string };
  return stringify(lines, { bom, cast, escape_formulas: true, quoted_match: /[;\t\r\n]|^\s|\s$/ });
}

/** A text that a spreadsheet would run, or one that looks like such a text after `escapeText`. */
const needsQuote = /^'*[=+\-@\t\r＝＋－＠]/;

/** For files that Juno reads again: `unescapeText` gives exactly the text, unless it has a zero byte. */
export function escapeText(text: string): string {
  return (needsQuote.test(text) ? `'${text}` : text).replaceAll(innerQuote, "'");
}

export function unescapeText(text: string): string {
  return (text.startsWith("'") && needsQuote.test(text) ? text.slice(1) : text).replaceAll(addedInnerQuote, "");
}
