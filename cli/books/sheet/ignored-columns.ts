/** Watches the columns that are not imported for cells that would change a row's meaning. Titles vary too much to rely on them alone. */
import { directionOf, sideOf, signOf } from "./amounts.ts";
import { normalTitle, unusedColumns } from "./columns.ts";
import { type Column, type Mistake, quoted } from "./mistakes.ts";
import type { Row } from "./read-table.ts";
import type { Sheet } from "./stage-rows.ts";

type Suspicion = {
  /** Whether a filled cell is of this kind. At least half of a column's have to be. */
  readonly fits: (cell: string) => boolean;
  readonly matters: (cell: string) => boolean;
  /** Continues a sentence about the cell, and ends with a remedy. */
  readonly text: string;
  /** True if the column does not matter as long as it only repeats the amounts' signs. */
  readonly yieldsToSigns?: boolean;
};

/** `signs` has the amounts' signs in the rows that a bank would mean as money coming in, and as money going out. */
export type Watch = Suspicion & {
  readonly column: Column;
  readonly signs: { readonly incoming: Set<number>; readonly outgoing: Set<number> };
  lead: number;
  first?: Mistake;
};

const codes = new Set(Intl.supportedValuesOf("currency"));
const notBooked =
  /^(pending|failed|declined|denied|rejected|reverted|cancell?ed|void(ed)?|draft|deleted|unposted|(umsatz )?vorgemerkt|storniert|annulée?|en attente)$/i;
const ofOriginal = /\b(orig|foreign|fremd|ursprung|fx\b)/;
const ofTax = /\b(vat|tax|gst|ust|mwst|tva|iva|btw)(code)?\b|steuer/;
const always = (): boolean => true;

function suspicionsOf({ columns, style: { currency }, options }: Sheet, column: Column): Suspicion[] {
  const [title, number] = [normalTitle(column.title, currency), column.position + 1];
  // The legs of a journal have to add up to 0, which exposes a missed side or fee.
  const isUnchecked = columns.account === undefined;
  let firstCell: string | undefined;
  const amountTitle = normalTitle((columns.amount ?? columns.debit)?.title ?? "", currency);
  const isOriginal = title === "idevise" || (ofOriginal.test(title) && !ofOriginal.test(amountTitle));
  const all: readonly (Suspicion | false)[] = [
    {
      fits: always,
      matters: (cell) => notBooked.test(cell),
      text: "says that this row is not booked; delete such rows",
    },
    // A file such as a FEC has converted its amounts, and names the original currency next to them.
    columns.currency === undefined &&
      !isOriginal && {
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
  return unusedColumns(sheet).flatMap((column) =>
    suspicionsOf(sheet, column).map((one) => ({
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
    const { column, fits, matters, text } = watch;
    const cell = cells[column.position]?.trim() ?? "";
    if (cell === "") continue;
    const isFitting = fits(cell);
    watch.lead += isFitting ? 1 : -1;
    if (isFitting && watch.yieldsToSigns && sign !== 0)
      watch.signs[directionOf(cell) === 1 || sideOf(cell) === -1 ? "incoming" : "outgoing"].add(sign);
    if (isFitting && watch.first === undefined && matters(cell))
      watch.first = {
        line,
        column,
        text: `${quoted(cell)} ${text}. If the column does not matter, add --ignore ${column.position + 1}`,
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

export function findingsOf(watches: readonly Watch[], hasSigns: boolean): Mistake[] {
  return watches.flatMap(({ first, lead, yieldsToSigns, signs }) =>
    lead >= 0 && !(hasSigns && yieldsToSigns && repeatsSigns(signs)) ? (first ?? []) : [],
  );
}
