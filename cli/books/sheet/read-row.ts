/** Reads the day and the legs of one staged row. */
import { readAmount } from "../../../sdk/decimals.ts";
import { flawOfName, limits } from "../limits.ts";
import { spellingKey, whyMisspelt } from "../references.ts";
import { directionOf, hasSide, readDecimal, sideOf, signOf, whyNoAmount } from "./amounts.ts";
import { readDay, whyNoDay } from "./dates.ts";
import { directionOfTitle, namedDirection, sideValueOf } from "./find-sides.ts";
import { quoted, Unreadable } from "./mistakes.ts";
import type { FileOptions } from "./options.ts";
import type { Role } from "./roles.ts";
import type { Notation, Sheet } from "./stage-rows.ts";
import type { StagedRow } from "./staging.ts";

export type Checking = Sheet & Notation & { readonly decimals: number };

export type Leg = { readonly account: string; readonly units: bigint };

export type ReadRow = { readonly row: StagedRow; readonly day: string | undefined; readonly legs: readonly Leg[] };

/** A mistake in one cell. */
export class Wrong extends Error {
  readonly row: StagedRow;
  readonly role: Role;
  readonly proposal: FileOptions | undefined;

  constructor(row: StagedRow, role: Role, text: string, proposal?: FileOptions) {
    super(text);
    this.row = row;
    this.role = role;
    this.proposal = proposal;
  }
}

export function sumOf(legs: readonly Leg[]): bigint {
  return legs.reduce((sum, { units }) => sum + units, 0n);
}

/** Names that were checked and stay in memory: far more than a chart of accounts has. */
const namesCachedMax = 10_000;

/** Remembers the spelling. An exported journal has the names of its book, however alike they are. */
export function flawOfAccount({ staging, writer }: Sheet, name: string): string | undefined {
  const flaw = flawOfName(name);
  if (flaw !== undefined) return `the account ${quoted(name)} ${flaw}`;
  const first = staging.firstSpelling(spellingKey(name), name, writer === "export" ? "export" : "file");
  return first === name ? undefined : whyMisspelt(name, first);
}

/** The reader throws `Wrong`, or `Unreadable` where a flag has to settle the whole file. */
export function rowReader(checking: Checking): (row: StagedRow) => ReadRow {
  const { order, style, options } = checking;
  const checkedNames = new Set<string>();
  const accountOf = (row: StagedRow, role: Role, otherwise = ""): string => {
    const name = row.cells[role] || otherwise;
    if (checkedNames.has(name)) return name;
    if (name === "")
      throw new Wrong(row, role, "the account is empty; fill it in, or delete the row if it has totals or remarks");
    if (checking.writer === undefined && isAmount(name, row))
      throw new Wrong(
        row,
        role,
        `${quoted(name)} is an amount, not an account; name the column of accounts, as in --column account=TITLE`,
      );
    const flaw = flawOfAccount(checking, name);
    if (flaw !== undefined) throw new Wrong(row, role, flaw);
    if (checkedNames.size < namesCachedMax) checkedNames.add(name);
    return name;
  };
  const accountsOf = (row: StagedRow): readonly string[] => {
    if (options.account !== undefined) return [options.account, accountOf(row, "counterpart", options.counterpart)];
    return row.cells.account === undefined
      ? [accountOf(row, "to"), accountOf(row, "from")]
      : [accountOf(row, "account")];
  };
  let last: { readonly date: string; readonly day: string | undefined } = { date: "", day: undefined };
  return (row) => {
    const { date = "", currency = "" } = row.cells;
    if (date !== last.date) last = { date, day: readDay(date, order) };
    if (date !== "" && last.day === undefined) throw new Wrong(row, "date", whyNoDay(date, order));
    if (currency !== "" && !style.currency.signs.has(signOf(currency)))
      throw new Wrong(
        row,
        "currency",
        `the book is in ${style.currency.code}, not ${quoted(currency)}; use a book for each currency`,
      );
    const [accounts, units] = [accountsOf(row), unitsOfRow(checking, row)];
    return { row, day: last.day, legs: accounts.map((account, i) => ({ account, units: i === 0 ? units : -units })) };
  };
}

/** Accounts may be numbers such as 1200.01, so this is true only for zero and for the row's own amount. */
function isAmount(name: string, { cells: { amount, debit, credit, to } }: StagedRow): boolean {
  if (!/^[-(\p{Sc} ]*\d[\d.,'’ ]*[-)\p{Sc} ]*$/u.test(name)) return false;
  if (!/[.,]\d/.test(name)) return name === "0" && to !== undefined;
  const digitsOf = (text = ""): string => text.replaceAll(/[^\d.,]/g, "");
  return !/[1-9]/.test(name) || [amount, debit, credit].some((cell) => digitsOf(cell) === digitsOf(name));
}

/** The amount of the row's first account. */
function unitsOfRow(checking: Checking, row: StagedRow): bigint {
  const { account, moneyIn } = checking.options;
  const { amount, side, to, debit = "", credit = "" } = row.cells;
  if (amount === undefined) {
    if (debit === "" && credit === "")
      throw new Wrong(
        row,
        "debit",
        "debit and credit are both empty; fill in one of them, or delete the row if it has a balance",
      );
    // The accounting format of spreadsheets shows 0 as a dash.
    const of = (role: Role, cell: string): bigint =>
      cell === "" || /^[\p{Sc}\s]*\p{Pd}[\p{Sc}\s]*$/u.test(cell) ? 0n : directedUnits(checking, row, role);
    return signOfDebit(checking, row) * (of("debit", debit) - of("credit", credit));
  }
  if (side !== undefined) {
    const direction =
      account === undefined
        ? undefined
        : (namedDirection(checking.options, sideValueOf(checking.options, side, amount)) ?? directionOf(side));
    const sign = direction ?? sideOf(side);
    if (sign === undefined) throw new Wrong(row, "side", `${quoted(side)} is not a side; write D or C`);
    return (
      BigInt(sign) *
      (direction === undefined ? signOfDebit(checking, row) : 1n) *
      directedUnits(checking, row, "amount")
    );
  }
  if (to !== undefined) return directedUnits(checking, row, "amount");
  return (moneyIn === "negative" || moneyIn === "credit" ? -1n : 1n) * unitsOf(checking, row, "amount");
}

/** A bank calls a deposit a credit, and the holder's own cash book calls it a debit. */
function signOfDebit({ options: { account, moneyIn }, columns, style }: Checking, { line }: StagedRow): bigint {
  const sign = account === undefined ? 1 : sideOf(moneyIn ?? "");
  if (sign !== undefined) return BigInt(sign);
  const text =
    columns.debit && columns.credit
      ? `add --money-in credit if deposits are in ${quoted(columns.credit.title)}, or --money-in debit if they are in ${quoted(columns.debit.title)}`
      : "add --money-in credit if deposits are credits, as on a bank's statement, or --money-in debit, as in a cash book";
  throw new Unreadable({
    line,
    column: columns.side ?? columns.debit,
    text: `the direction depends on who wrote the file; ${text}`,
    proposal: { moneyIn: "credit" },
    // Debits raise the balance of a cash book and the debt of a card alike, so balances say nothing against such a title.
    opposite:
      columns.debit && directionOfTitle(columns.debit, style.currency) === undefined ? { moneyIn: "debit" } : undefined,
  });
}

/** For an amount whose direction other columns give. In a journal, a misread minus would leave the posting unbalanced. */
function directedUnits(checking: Checking, row: StagedRow, role: Role): bigint {
  const units = unitsOf(checking, row, role);
  const { minus = row.cells.account === undefined ? undefined : "reverse" } = checking.options;
  if (units >= 0n || minus === "reverse") return units;
  if (minus === "ignore") return -units;
  const remedy = "add --minus ignore if the sign only repeats it, or --minus reverse if the money went the other way";
  const text = `${quoted(row.cells[role] ?? "")} is negative, although the columns already give the direction; ${remedy}`;
  throw new Unreadable({ line: row.line, column: checking.columns[role], text, proposal: { minus: "ignore" } });
}

function unitsOf({ mark, style, decimals, options }: Checking, row: StagedRow, role: Role): bigint {
  const cell = row.cells[role] ?? "";
  if (cell === "") throw new Wrong(row, role, "the amount is empty; fill it in, or delete the row if it has a balance");
  const decimal = readDecimal(cell, mark, style);
  if (decimal === undefined) {
    const lacksFlag = options.account !== undefined && !style.hasSides && hasSide(cell, style.currency);
    throw new Wrong(row, role, whyNoAmount(cell, mark, style), lacksFlag ? { moneyIn: "credit" } : undefined);
  }
  if (decimal.search(/\.|$/) + decimals > limits.digits + (decimal.startsWith("-") ? 1 : 0))
    throw new Wrong(row, role, `${quoted(cell)} has more than ${limits.digits} digits with its decimals; correct it`);
  const units = readAmount(decimal, decimals);
  if (units === undefined)
    throw new Wrong(
      row,
      role,
      `${quoted(cell)} has more decimals than the book's ${decimals}; round it in the spreadsheet`,
    );
  return units;
}
