/** Balances, statements and journals as CSV, for the gateway's downloads and for `juno books`. */
import { type NamedMember, namesFor } from "../../../hopper/json/member-names.ts";
import type { Balances, Journal, Statement } from "../../../sdk/types.ts";
import { type CsvCell, csvOf, escapeText } from "../../csv.ts";

export type Members = readonly NamedMember[];

/** A key that is not a member's stays `key:HASH`. */
export function signerNames(members: Members, signers: readonly string[] = []): string[] {
  return signers.map((key) => namesFor(members)(key)?.slice(1) ?? key);
}

/** The titles of the columns of amounts, and the fields that they show. */
export function balanceColumns({
  from,
}: Pick<Balances, "from">): readonly (readonly [title: string, field: "opening" | "debits" | "credits" | "balance"])[] {
  if (from === undefined) return [["balance", "balance"]];
  return [
    ["opening", "opening"],
    ["debits", "debits"],
    ["credits", "credits"],
    ["closing", "balance"],
  ];
}

export function balancesCsv(found: Balances, bom: boolean): string {
  const columns = balanceColumns(found);
  const rows = found.balances.map((row) => [
    row.account,
    ...columns.map(([, field]) => ({ decimal: row[field] ?? "" })),
  ]);
  return csvOf([["account", ...columns.map(([title]) => title)], ...rows], bom);
}

/** The import recognises an exported journal by these. */
export const journalTitles: readonly string[] =
  "reference,date,account,amount,currency,memo,reverses,index,recorded,signers".split(",");

/** One page's rows: one for each leg. */
export function journalCsv({ book, postings }: Journal, members: Members, isFirst: boolean, bom: boolean): string {
  const rows = postings.flatMap(({ ref, day, memo, legs, reverses, index, time, signers }) => {
    const rest = [
      escapeText(book.code),
      escapeText(memo),
      reverses,
      index,
      time ?? null,
      signerNames(members, signers).join(", "),
    ];
    return legs.map(({ account, amount }): CsvCell[] => [
      escapeText(ref),
      day,
      escapeText(account),
      { decimal: amount },
      ...rest,
    ]);
  });
  return csvOf(isFirst ? [[...journalTitles], ...rows] : rows, bom && isFirst);
}

/**
 * One page's rows. The first row has the opening balance and the last one the closing balance, each with the statement's log index.
 * Programs rely on the columns, so the one of signers is added only with `members`.
 */
export function statementCsv(page: Statement, members: Members | undefined, isFirst: boolean, bom: boolean): string {
  const rows = page.lines.map(({ day, ref, memo, others, amount, balance, index, time, signers }): CsvCell[] => [
    day,
    ref,
    memo,
    others.join(", "),
    index,
    time ?? null,
    { decimal: amount },
    { decimal: balance },
    ...(members ? [signerNames(members, signers).join(", ")] : []),
  ]);
  const titles = ["day", "reference", "memo", "other_accounts", "index", "recorded", "amount", "balance"];
  const balanceRow = (day: string | null, memo: string, decimal: string): CsvCell[] => {
    const cells = [day, null, memo, null, page.index, null, null, { decimal }];
    return members ? [...cells, null] : cells;
  };
  if (isFirst)
    rows.unshift(members ? [...titles, "signers"] : titles, balanceRow(page.from, "Opening balance", page.opening));
  if (page.next === null) rows.push(balanceRow(page.to, "Closing balance", page.closing));
  return csvOf(rows, bom && isFirst);
}
