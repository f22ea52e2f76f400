/** Checks the rows of a bank's export against each other: finds its running balance, and the rows that are balances or totals. */
import { readAmount, showAmount } from "../../../sdk/decimals.ts";
import { readDecimal } from "./amounts.ts";
import { normalTitle, unusedColumns } from "./columns.ts";
import { readDay } from "./dates.ts";
import { addMistake, type Column } from "./mistakes.ts";
import type { Checking, ReadRow } from "./read-row.ts";
import type { StagedRow } from "./staging.ts";

export type BankRow = {
  readonly line: number;
  readonly day: string;
  readonly units: bigint;
  /** The amounts in the columns that are not imported. */
  readonly numbers: readonly (bigint | undefined)[];
  /** Its memo and reference. */
  readonly text: string;
  /** `remainder`: a word for a balance that payers also use for the rest of a bill, next to other words. */
  readonly label: "balance" | "remainder" | "total" | undefined;
};

/**
 * `opening` is the account's balance before the file's rows, with the book's sign. The rows give all later balances.
 * `isDebt` means that the file's balances have the opposite sign, as a card's do.
 */
export type RunningBalance = { readonly column: Column; readonly opening: bigint; readonly isDebt: boolean };

/** A row, with one column read as the balance after it. */
type Link = { readonly row: BankRow; readonly balance: bigint | undefined };

/** One way to read a column as a running balance. `fits` counts the rows that follow from the balance before, and `breaks` has the others. */
type Reading = RunningBalance & {
  readonly links: readonly Link[];
  readonly fits: number;
  readonly breaks: readonly { readonly row: BankRow; readonly difference: bigint }[];
};

export const balanceTitle: RegExp =
  /^((running|account|closing) )?(bal|balance)$|^(saldo|solde|kontostand)( n.*)?$|^(残高|余额)$/;
/** Not the value date, by which no export is cut. */
const postedTitle = /^((post|posted|posting|booking|clearing) date|(date )?posted|buchungs(tag|datum))$/;
const balanceLabel = new RegExp(
  `^(${[
    "((opening|closing|beginning|starting|ending|previous|final) )?balance( (brought |carried )?forward| [bc] f)?",
    "(opening|closing|beginning|ending) balance( as of| as at| on)?[ \\d]* (jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*",
    "(anfangs|end|schluss|eroffnungs|begin|eind|alter |neuer )?(saldo|kontostand)( (inicial|final|iniziale|finale|anterior))?",
    "(ancien |nouveau )?solde( (initial|final))?",
  ].join("|")})( (as of|as at|on|am|per|au|al))?[ \\d]*$`,
);
const remainderLabel = /^((final )?balance|saldo|solde)( finale?)?[ \d]*$/;
/** Some of these are also the names of companies. */
const totalLabel =
  /^((sub ?|grand )?total[es]?|totaal|(gesamt|zwischen)?summe|gesamt|new balance)( (debits|credits))?$/;

/** A statement ends with at most a total of credits, a total of debits, and a balance. */
const footerRowsMax = 3;

export function bankRowOf({ mark, style, decimals }: Checking, { row, legs }: ReadRow, day: string): BankRow {
  const { line, cells, unused = [] } = row;
  const texts = [...(cells.memo ?? "").split("; "), cells.reference ?? "", ...unused].map((text) =>
    normalTitle(text, style.currency),
  );
  const has = (label: RegExp): boolean => texts.some((text) => label.test(text));
  const words = texts.filter((text) => /\p{L}/u.test(text) && text !== style.currency.code.toLowerCase());
  const labels = words.filter((text) => balanceLabel.test(text));
  const isRemainder = labels.length < words.length && labels.every((text) => remainderLabel.test(text));
  const withSides = { ...style, hasSides: true };
  return {
    line,
    day,
    units: legs[0]?.units ?? 0n,
    numbers: unused.map((cell) => readAmount(readDecimal(cell, mark, withSides) ?? "", decimals)),
    text: `${cells.memo ?? ""}${cells.reference ?? ""}`,
    label: labels.length > 0 ? (isRemainder ? "remainder" : "balance") : has(totalLabel) ? "total" : undefined,
  };
}

/** The reader gives a row's day of posting, if a column that is not imported has one. */
export function postedReader(checking: Checking): (row: StagedRow) => string | undefined {
  const { style, order } = checking;
  const place = unusedColumns(checking).findIndex(({ title }) => postedTitle.test(normalTitle(title, style.currency)));
  return ({ unused = [] }) => (place < 0 ? undefined : readDay(unused[place] ?? "", order));
}

/** Such a row changes no account under any reading, so the import leaves it out. */
export function isEmptyBalance({ label, units }: BankRow): boolean {
  return units === 0n && (label === "balance" || label === "remainder");
}

/** Adds the mistakes. Returns undefined if the file has no running balance. */
export function checkBankRows(checking: Checking, inFile: readonly BankRow[]): RunningBalance | undefined {
  const { mistakes, columns, decimals, options } = checking;
  const rows = (inFile[0]?.day ?? "") > (inFile.at(-1)?.day ?? "") ? inFile.toReversed() : inFile;
  const reading = findRunningBalance(checking, rows);
  const payments = provenPayments(reading);
  const sums = new Set([
    ...sumsAtEnd(rows),
    ...sumsAtEnd(rows.toReversed()),
    ...carriedForward(rows),
    ...labelledTotals(rows),
    ...periodicTotals(rows),
    ...restating(reading),
    ...successiveBalances(rows),
  ]);
  const usualTexts = new Set(
    rows
      .slice(1, -1)
      .filter((row) => row.text !== "" && !sums.has(row))
      .map(({ text }) => text),
  );
  const doubtful = rows.every(isEmptyBalance) ? rows : rows.filter((row) => !payments.has(row) && !isEmptyBalance(row));
  const column = columns.amount ?? columns.debit;
  for (const row of doubtful) {
    const { line, label } = row;
    const isUsual = label === undefined && reading === undefined && usualTexts.has(row.text);
    const mayBeTotal =
      (sums.has(row) && !isUsual) || (label === "total" && row === inFile.at(-1)) || label === "remainder";
    if (label === "balance" || isEmptyBalance(row) || (label === "total" && sums.has(row))) {
      const opening = label !== "total" ? ". If the book lacks an opening balance, enter it with juno books post" : "";
      addMistake(mistakes, {
        line,
        column,
        text: `this row is a ${label === "total" ? label : "balance"}, not a payment; delete it${opening}`,
      });
    } else if (mayBeTotal && !options.allowRepeats) {
      const remedy = "delete it, and any row with an opening balance. If it is a payment, add --allow-repeats";
      const sign = sums.has(row)
        ? "repeats the sum of other rows, as a balance or total does"
        : "reads like a balance or total";
      addMistake(mistakes, { line, column, text: `this row ${sign}; ${remedy}` });
    }
  }
  if (reading === undefined) return undefined;
  const [broken] = reading.breaks;
  if (broken !== undefined && mistakes.count === 0) {
    const flaw = `the balance of ${broken.row.day} differs by ${showAmount(broken.difference, decimals)} from what the rows add up to`;
    const remedy = `add missing rows, and delete repeated rows and totals. To import without this check, add --ignore ${reading.column.position + 1}`;
    addMistake(mistakes, { line: broken.row.line, column: reading.column, text: `${flaw}; ${remedy}` });
  }
  return { column: reading.column, opening: reading.opening, isDebt: reading.isDebt };
}

/** A row is a payment if it changes the running balance by its amount. The first row may set that balance instead. */
function provenPayments(reading: Reading | undefined): ReadonlySet<BankRow> {
  const stated = reading?.links.filter(({ row, balance }) => balance !== undefined && row.units !== 0n) ?? [];
  const rows = new Set(
    stated
      .filter(({ row, balance }) => row.label === undefined || row.label === "total" || balance !== row.units)
      .map(({ row }) => row),
  );
  for (const { row } of reading?.breaks ?? []) rows.delete(row);
  return rows;
}

/** The rows without a balance of their own whose amount is the balance next to them. */
function restating(reading: Reading | undefined): readonly BankRow[] {
  const { links = [] } = reading ?? {};
  const [first, second] = links;
  const opens =
    first?.balance === undefined && second?.balance === (first?.row.units ?? 0n) + (second?.row.units ?? 0n);
  const isSparse = links.slice(1, -1).some(({ balance }) => balance === undefined);
  return links
    .filter(
      ({ row, balance }, i) =>
        !isSparse &&
        balance === undefined &&
        (i === 0 ? opens && links.length > 2 : row.units === links[i - 1]?.balance),
    )
    .map(({ row }) => row);
}

/** A column counts by its title, or if most of its cells follow from the amounts. A card's balance can have the opposite sign. */
function findRunningBalance(checking: Checking, rows: readonly BankRow[]): Reading | undefined {
  const signs = checking.options.moneyIn === "negative" ? [-1n, 1n] : [1n, -1n];
  let best: Reading | undefined;
  for (const [i, column] of unusedColumns(checking).entries()) {
    if (rows.every(({ numbers }) => !numbers[i])) continue;
    // Some banks repeat the balance at the time of the export in every row.
    if (
      rows[0]?.day !== rows.at(-1)?.day &&
      rows.every(({ units, numbers }) => numbers[i] === rows[0]?.numbers[i] && numbers[i] !== units)
    )
      continue;
    const isTitled = balanceTitle.test(normalTitle(column.title, checking.style.currency));
    for (const sign of signs) {
      const links = rows.map((row) => ({
        row,
        balance: row.numbers[i] === undefined ? undefined : sign * row.numbers[i],
      }));
      for (const order of [links, links.toReversed(), chained(links), byDay(links)]) {
        const reading = readInOrder(column, order, sign < 0n);
        if (reading === undefined || !(isTitled || reading.fits > reading.breaks.length)) continue;
        if (best === undefined || (best.breaks.length - reading.breaks.length || reading.fits - best.fits) > 0)
          best = reading;
      }
    }
  }
  return best;
}

function readInOrder(column: Column, links: readonly Link[], isDebt: boolean): Reading | undefined {
  const breaks: Reading["breaks"][number][] = [];
  let opening: bigint | undefined;
  let expected = 0n;
  let previous = 0n;
  let fits = 0;
  for (const { row, balance } of links) {
    expected += row.units;
    if (balance === undefined) continue;
    if (opening === undefined) opening = balance - expected;
    else if (balance !== expected) breaks.push({ row, difference: balance - expected });
    else if (balance !== previous) fits++;
    expected = balance;
    previous = balance;
  }
  return opening === undefined ? undefined : { column, opening, isDebt, links, fits, breaks };
}

function sortedByDay(links: readonly Link[]): Link[] {
  return links.toSorted((a, b) => Number(a.row.day > b.row.day) - Number(a.row.day < b.row.day));
}

/** Restores the order of a file that was sorted by another column, as an Eulerian path through its balances. Empty if there is none. */
function chained(links: readonly Link[]): readonly Link[] {
  if (links.some(({ balance }) => balance === undefined)) return [];
  const startOf = ({ row, balance = 0n }: Link): bigint => balance - row.units;
  const sorted = sortedByDay(links);
  const leaving = Map.groupBy(sorted.toReversed(), startOf);
  const arriving = Map.groupBy(sorted, ({ balance }) => balance);
  const starts = sorted.map(startOf);
  const start =
    starts.find((at) => (leaving.get(at)?.length ?? 0) > (arriving.get(at)?.length ?? 0)) ?? starts[0] ?? 0n;
  const path: Link[] = [];
  const open: Link[] = [];
  for (;;) {
    const next = leaving.get(open.at(-1)?.balance ?? start)?.pop();
    if (next !== undefined) open.push(next);
    else if (open.length > 0) path.push(...open.splice(-1));
    else return path.length === links.length && path.at(-1)?.row.day === sorted[0]?.row.day ? path.reverse() : [];
  }
}

/** Some banks repeat the day's closing balance in each row. Empty for any other file. */
function byDay(links: readonly Link[]): readonly Link[] {
  const days = [...Map.groupBy(sortedByDay(links), ({ row }) => row.day).values()];
  const hasOneBalance = days.every((day) => day.every(({ balance }) => balance === day[0]?.balance));
  // Neither a doubled row nor a row that states the balance shows that the bank does this.
  const isShown = days.some(
    (day) => new Set(day.filter(({ row, balance }) => row.units !== balance).map(({ row }) => row.units)).size > 1,
  );
  if (!hasOneBalance || !isShown) return [];
  return days.flatMap((day) => day.map((link) => (link === day.at(-1) ? link : { ...link, balance: undefined })));
}

/** The last rows, if they have the file's last day and each is a sum of the rows before them. The first row may be an opening balance. */
function sumsAtEnd(rows: readonly BankRow[]): readonly BankRow[] {
  const lastDay = rows.reduce((last, { day }) => (day > last ? day : last), "");
  for (let count = footerRowsMax; count > 0; count--) {
    const all = rows.slice(0, -count).map(({ units }) => units);
    const footer = rows.slice(-count);
    const parts = [all, all.slice(1)].flatMap((terms) => [
      terms,
      terms.filter((units) => units > 0n),
      terms.filter((units) => units < 0n),
    ]);
    // A single payment equals the sum of a few others too often.
    const sums = parts
      .filter((terms) => terms.length >= (count > 1 || terms === all ? 2 : 4))
      .map((terms) => terms.reduce((sum, units) => sum + units, 0n));
    if (footer.every(({ day, units }) => day === lastDay && units !== 0n && sums.includes(units))) return footer;
  }
  return [];
}

/** The rows with a doubtful label that differ from the previous such row, or from 0, by the rows between them. */
function successiveBalances(rows: readonly BankRow[]): readonly BankRow[] {
  const found: BankRow[] = [];
  let previous: BankRow | undefined;
  let sum = 0n;
  for (const row of rows) {
    if (row.label === "remainder") {
      if (row.units === sum) found.push(previous ?? row, row);
      previous = row;
      sum = 0n;
    }
    sum += row.units;
  }
  return found;
}

/** In joined statements, a closing balance is followed by the same opening balance. */
function carriedForward(rows: readonly BankRow[]): readonly BankRow[] {
  const seen = new Set<bigint>([0n]);
  let sum = 0n;
  for (const [i, row] of rows.entries()) {
    if (i >= 2 && row.units === sum && !seen.has(sum) && rows[i + 1]?.units === sum) return rows.slice(i, i + 2);
    seen.add(row.units);
    sum += row.units;
  }
  return [];
}

/** The rows called a total that add up the payments since the previous total, or all earlier ones. The first row may be an opening balance. */
function labelledTotals(rows: readonly BankRow[]): readonly BankRow[] {
  const found: BankRow[] = [];
  const opening = rows[0]?.units ?? 0n;
  let sum = 0n;
  let sumAtTotal = 0n;
  for (const [i, row] of rows.entries()) {
    if (row.label === "total" && i > 0 && [sum - sumAtTotal, sum, sum - opening].includes(row.units)) {
      found.push(row);
      sumAtTotal = sum;
    } else sum += row.units;
  }
  return found;
}

/** Totals in any language: several rows have one text, and each is the sum of at least two rows since the previous one. */
function periodicTotals(rows: readonly BankRow[]): readonly BankRow[] {
  const places: { readonly row: BankRow; readonly i: number; readonly before: bigint; readonly after: bigint }[] = [];
  for (const [i, row] of rows.entries()) {
    const before = places.at(-1)?.after ?? 0n;
    places.push({ row, i, before, after: before + row.units });
  }
  const areTotals = (group: typeof places): boolean =>
    group.every(({ row, i, before }, n) => {
      const previous = group[n - 1] ?? { i: -1, after: 0n };
      return i - previous.i > 2 && row.units === before - previous.after;
    });
  return [...Map.groupBy(places, ({ row }) => row.text).values()]
    .filter((group) => group.length > 1 && areTotals(group))
    .flat()
    .map(({ row }) => row);
}
