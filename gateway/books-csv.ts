/** Balances and statements as CSV, for the gateway's downloads and for `juno books`. */
import type { Balances, Statement } from "../sdk/types.ts";
import { type CsvCell, csvOf } from "./csv.ts";

export function balancesCsv(balances: Balances["balances"], bom: boolean): string {
  return csvOf(
    [["account", "balance"], ...balances.map(({ account, balance }) => [account, { decimal: balance }])],
    bom,
  );
}

/** One page's rows. The first row has the opening balance and the last one the closing balance, each with the statement's log index. */
export function statementCsv(page: Statement, isFirst: boolean, bom: boolean): string {
  const rows = page.lines.map(({ day, ref, memo, others, amount, balance, index, time }): CsvCell[] => [
    day,
    ref,
    memo,
    others.join(", "),
    index,
    time ?? null,
    { decimal: amount },
    { decimal: balance },
  ]);
  const titles = ["day", "reference", "memo", "other_accounts", "index", "recorded", "amount", "balance"];
  if (isFirst)
    rows.unshift(titles, [page.from, null, "Opening balance", null, page.index, null, null, { decimal: page.opening }]);
  if (page.next === null)
    rows.push([page.to, null, "Closing balance", null, page.index, null, null, { decimal: page.closing }]);
  return csvOf(rows, bom && isFirst);
}
