/** Writes the printed ledger of an outcome like printed-ledger.ts, but as bytes. */

import { encodeUtf8 } from "../../hopper/run/codec/utf8.ts";
import type { Row } from "../../hopper/run/tables/row.ts";
import type { List, Rat, Value } from "../../hopper/run/value.ts";
import { nameCodePointsMax, wholeLedgerAccountsMax } from "./limits.ts";
import type { NamedAccount } from "./named-accounts.ts";
import type { DemoTables } from "./printed-ledger.ts";
import { type Padded, paddedOf, putAscii, putBytes, putDouble } from "./put-amount.ts";
import { ledgerText } from "./texts.ts";

/** The line of an account in a small ledger, as bytes; printed again when the balance has changed. */
type Line = {
  readonly text: Padded;
  readonly row: Row;
  /** Length of the name, the colon and the blank. */
  readonly headBytes: number;
  balance: Value | undefined;
};

export type LedgerBytes = {
  readonly tables: DemoTables;
  /** The rows with the number of accounts and the first names, once there are any. */
  count: Row | undefined;
  names: Row | undefined;
  /** The lines of a small ledger, and the names that they are of. */
  lines: readonly Line[];
  linesOf: Value | undefined;
  /** The text for accounts left out of a large ledger, and their number. */
  leftOut: string;
  leftOutCount: number;
};

export function createLedgerBytes(tables: DemoTables): LedgerBytes {
  return { tables, count: undefined, names: undefined, lines: [], linesOf: undefined, leftOut: "", leftOutCount: 0 };
}

/** The text before the accounts; callers write it together with their own text. */
export const heading: string = ledgerText([], 0);
/** A double has at most 17 digits, a dot, and an exponent of four characters. */
const doubleBytesMax = 24;
const lineBytesMax: number = 4 * nameCodePointsMax + 2 + doubleBytesMax + 1;
/** The most bytes of a printed ledger; the note about accounts left out is shorter than a line. */
export const ledgerBytesMax: number = heading.length + (wholeLedgerAccountsMax + 1) * lineBytesMax;

/** Writes the accounts printed for a transfer between two of them. The sink has room for `ledgerBytesMax`. */
export function putAccounts(ledger: LedgerBytes, sink: Padded, from: NamedAccount, to: NamedAccount): void {
  if (ledger.count?.isOpen !== true) ledger.count = ledger.tables.count.row(0);
  const total = (ledger.count?.value ?? 0) as number;
  if (total <= wholeLedgerAccountsMax) {
    for (const line of linesOf(ledger)) putLine(sink, line);
    return;
  }
  const [first, second] = from.name < to.name ? [from, to] : [to, from];
  putAccount(sink, first);
  if (second !== first) putAccount(sink, second);
  putLeftOut(ledger, sink, total - (second === first ? 1 : 2));
}

/** Names are unique, so accounts are created in this order or the list of names changes. */
function linesOf(ledger: LedgerBytes): readonly Line[] {
  if (ledger.names?.isOpen !== true) ledger.names = ledger.tables.firstNames.row(0);
  const names = ledger.names?.value;
  if (names === ledger.linesOf && ledger.lines.every(isOpen)) return ledger.lines;
  ledger.linesOf = names;
  ledger.lines = ((names as List).items as readonly string[]).flatMap((name) => {
    const row = ledger.tables.balances.row(name);
    const head = encodeUtf8(`${name}: `);
    return row === undefined
      ? []
      : { text: paddedOf(head, lineBytesMax), row, headBytes: head.length, balance: undefined };
  });
  return ledger.lines;
}

function isOpen({ row }: Line): boolean {
  return row.isOpen;
}

const lineFeed = 0x0a;

function putLine(sink: Padded, line: Line): void {
  const { value } = line.row;
  const { text } = line;
  if (value !== line.balance) {
    line.balance = value;
    text.length = line.headBytes;
    putDouble(text, value as Rat);
    text.bytes[text.length++] = lineFeed;
  }
  putBytes(sink, text);
}

function putAccount(sink: Padded, { ascii, row }: NamedAccount): void {
  putBytes(sink, ascii);
  putAscii(sink, ": ");
  putDouble(sink, row.value as Rat);
  sink.bytes[sink.length++] = lineFeed;
}

function putLeftOut(ledger: LedgerBytes, sink: Padded, count: number): void {
  if (count !== ledger.leftOutCount) {
    ledger.leftOutCount = count;
    ledger.leftOut = ledgerText([], count).slice(heading.length);
  }
  putAscii(sink, ledger.leftOut);
}
