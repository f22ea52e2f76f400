/** Watches the columns that are not imported for cells that would change a row's meaning. Titles vary too much to rely on them alone. */
import { decimalMarks, directionOf, readDecimal, sideOf, signOf } from "./amounts.ts";
import { balanceTitle } from "./bank-rows.ts";
import { amountChoice, normalTitle, ofBilled, ofIdentifiers, ofOriginal, unusedColumns } from "./columns.ts";
import { isDay } from "./dates.ts";
import { type Column, type Mistake, quoted } from "./mistakes.ts";
import type { FileOptions } from "./options.ts";
import type { Row } from "./read-table.ts";
import type { Sheet } from "./stage-rows.ts";

type Suspicion = {
  /** Whether a filled cell is of this kind. At least half of a column's have to be. */
  readonly fits: (cell: string) => boolean;
  readonly matters: (cell: string, row: Row["cells"]) => boolean;
  /** Continues a sentence about the cell, and ends with a remedy. */
  readonly text: string;
  readonly proposal?: FileOptions;
  /** True if the column does not matter as long as it only repeats the amounts' signs. */
  readonly yieldsToSigns?: boolean;
  /** True if the column may have the amounts that the account was charged. One question covers all such columns. */
  readonly rivalsAmount?: boolean;
};

/** `signs` has the amounts' signs in the rows that a bank would mean as money coming in, and as money going out. */
export type Watch = Suspicion & {
  readonly column: Column;
  readonly signs: { readonly incoming: Set<number>; readonly outgoing: Set<number> };
  lead: number;
  /** True if a cell is empty, or not of this kind. */
  hasOthers?: boolean;
  first?: Mistake;
};

const codes = new Set(Intl.supportedValuesOf("currency"));
const notBooked =
  /^(pending|failed|declined|denied|rejected|reverted|cancell?ed|void(ed)?|draft|deleted|unposted|(umsatz )?vorgemerkt|storniert|annulée?|en attente)$/i;
const ofTax = /\b(vat|tax|gst|ust|mwst|tva|iva|btw)(code)?\b|steuer/;
const always = (): boolean => true;

/** True if a column of currencies with this title belongs to other amounts than the imported ones. `unused` are the titles of `unusedColumns`. */
function isOfOtherAmounts({ columns, style, options }: Sheet, title: string, unused: readonly string[]): boolean {
  const ownAmount = title.replace("currency", "amount");
  if (title === "idevise" || (ownAmount !== title && unused.includes(ownAmount))) return true;
  const amountTitle = normalTitle((columns.amount ?? columns.debit)?.title ?? "", style.currency);
  if (!ofOriginal.test(title) || ofOriginal.test(amountTitle)) return false;
  // If a bank's export has no column of original amounts, its plain "Amount" may be that column.
  const mayBeOriginal = options.account !== undefined && columns.amount !== undefined;
  return !mayBeOriginal || unused.some((other) => other !== title && ofOriginal.test(other));
}

/** A "Transaction Amount" is often in the shop's currency. No list has all titles of the converted amount, so the cells decide. */
function mayRivalAmount(sheet: Sheet, title: string): boolean {
  const choice = amountChoice(sheet, sheet.style.currency);
  if (choice === "named" || sheet.columns.amount === undefined) return false;
  if (ofBilled.test(title) && sheet.options.account !== undefined) return true;
  const isIdentifier = ofIdentifiers.test(title) && !/amount|betrag/.test(title);
  return choice === "lesser" && !isIdentifier && !balanceTitle.test(title) && !ofOriginal.test(title);
}

function suspicionsOf(sheet: Sheet, column: Column, unused: readonly string[]): Suspicion[] {
  const { columns, options } = sheet;
  const { currency } = sheet.style;
  const [title, number] = [normalTitle(column.title, currency), column.position + 1];
  // The legs of a journal have to add up to 0, which exposes a missed side or fee.
  const isUnchecked = columns.account === undefined;
  let firstCell: string | undefined;
  const all: readonly (Suspicion | false)[] = [
    {
      fits: always,
      matters: (cell) => notBooked.test(cell),
      text: "says that this row is not booked; delete such rows",
    },
    mayRivalAmount(sheet, title) && {
      fits: (cell) => !isDay(cell) && decimalMarks.some((mark) => readDecimal(cell, mark, sheet.style) !== undefined),
      matters: (cell, row) => /[1-9]/.test(cell) && cell !== row[columns.amount?.position ?? 0]?.trim(),
      text: "is another amount",
      rivalsAmount: true,
    },
    // A file such as a FEC has converted its amounts, and names the original currency next to them.
    columns.currency === undefined &&
      !isOfOtherAmounts(sheet, title, unused) && {
        fits: (cell) =>
          codes.has(cell.toUpperCase()) || /^\p{Sc}$/u.test(cell) || (/currency|ccy/.test(title) && !/\d/.test(cell)),
        matters: (cell) => !currency.signs.has(signOf(cell)),
        text: `looks like a currency, and the book is in ${currency.code}; use a book for each currency`,
      },
    isUnchecked &&
      columns.amount !== undefined &&
      !ofTax.test(title) &&
      columns.side === undefined && {
        fits: (cell) => (directionOf(cell) ?? sideOf(cell)) !== undefined,
        // A payment debits its receiver anyway, so only another side gives other books.
        matters: (cell) => columns.to === undefined || sideOf(cell) !== 1,
        text: `looks like a side; ${columns.to ? `if it is that of the account in ${quoted(columns.to.title)}, ` : ""}add --column side=${number}`,
        proposal: { column: [{ side: String(number) }] },
        yieldsToSigns: options.account !== undefined,
      },
    isUnchecked &&
      /^(fees?|fee amount|amount fee|gebuhr(en)?|frais|commission)$/.test(title) && {
        fits: always,
        matters: (cell) => /[1-9]/.test(cell),
        text: "is a fee, which the amount may not include; give each fee a row of its own",
      },
    options.account !== undefined &&
      /^((posted )?account( name| number)?|(auftrags)?konto|compte|rekening)$/.test(title) && {
        fits: always,
        matters: (cell) => {
          firstCell ??= cell;
          return cell !== firstCell;
        },
        text: `is a second account in this column; use a file for each account, or add --column counterpart=${number}`,
      },
  ];
  return all.filter((one) => one !== false);
}

export function watchesOf(sheet: Sheet): Watch[] {
  const unused = unusedColumns(sheet);
  const titles = unused.map(({ title }) => normalTitle(title, sheet.style.currency));
  return unused.flatMap((column) =>
    suspicionsOf(sheet, column, titles).map((one) => ({
      ...one,
      column,
      signs: { incoming: new Set<number>(), outgoing: new Set<number>() },
      lead: 0,
    })),
  );
}

/** `sign` is that of the row's amount: -1, 0 or 1. */
export function watchRow(watches: readonly Watch[], { line, cells }: Row, sign: number): void {
  for (const watch of watches) {
    const { column, fits, matters, text, proposal } = watch;
    const cell = cells[column.position]?.trim() ?? "";
    const isFitting = cell !== "" && fits(cell);
    watch.hasOthers ||= !isFitting;
    if (cell === "") continue;
    watch.lead += isFitting ? 1 : -1;
    if (isFitting && watch.yieldsToSigns && sign !== 0)
      watch.signs[directionOf(cell) === 1 || sideOf(cell) === -1 ? "incoming" : "outgoing"].add(sign);
    if (isFitting && watch.first === undefined && matters(cell, cells))
      watch.first = {
        line,
        column,
        text: `${quoted(cell)} ${text}. If the column does not matter, add --ignore ${column.position + 1}`,
        proposal,
      };
  }
}

function isAsBank({ incoming, outgoing }: Watch["signs"]): boolean {
  return !incoming.has(-1) && !outgoing.has(1);
}

/** A card's export or a cash book has the opposite signs, which only a minus on an incoming row shows. */
function repeatsSigns(signs: Watch["signs"]): boolean {
  const { incoming, outgoing } = signs;
  return isAsBank(signs) || (incoming.has(-1) && !incoming.has(1) && !outgoing.has(-1));
}

/** Undefined if the file has no column of sides next to its amounts. */
export function sidesShowBankSigns(watches: readonly Watch[]): boolean | undefined {
  const sides = watches.filter(({ yieldsToSigns, first, lead }) => yieldsToSigns && first !== undefined && lead >= 0);
  return sides.length === 0 ? undefined : sides.every(({ signs }) => isAsBank(signs));
}

export function findingsOf(sheet: Sheet, watches: readonly Watch[], hasSigns: boolean): Mistake[] {
  const hasOnlyTakings = ({ signs, hasOthers }: Watch): boolean =>
    sheet.options.moneyIn === "positive" && !hasOthers && signs.outgoing.size === 0;
  const yields = (watch: Watch): boolean => (hasSigns ? repeatsSigns(watch.signs) : hasOnlyTakings(watch));
  const found = watches.filter((watch) => watch.first && watch.lead >= 0 && !(watch.yieldsToSigns && yields(watch)));
  const rivals = found.filter(({ rivalsAmount }) => rivalsAmount).map(({ column }) => column);
  const others = found.filter(({ rivalsAmount }) => !rivalsAmount).map(({ first }) => first);
  return [askAmount(sheet, rivals), ...others].filter((finding) => finding !== undefined);
}

function askAmount({ columns: { amount }, titles, style }: Sheet, rivals: readonly Column[]): Mistake | undefined {
  if (amount === undefined || rivals.length === 0) return undefined;
  const choices = [amount, ...rivals].map(
    ({ title, position }) => `--column amount=${position + 1} for ${quoted(title)}`,
  );
  const billed = rivals.find(({ title }) => ofBilled.test(normalTitle(title, style.currency)));
  return {
    line: titles.line || 1,
    column: amount,
    text: `the rows have several amounts, and this one may be in another currency; choose the one that was booked in ${style.currency.code}, with ${choices.join(", or ")}`,
    proposal: { column: [{ amount: String((billed ?? amount).position + 1) }] },
  };
}
