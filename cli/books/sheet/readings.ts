/** Says how each column of a file was read, for `--check`. */
import { positionsOf } from "./columns.ts";
import type { Column } from "./mistakes.ts";
import type { Checking } from "./read-row.ts";
import type { Role } from "./roles.ts";

const orders = { dmy: "day, month, year", mdy: "month, day, year", ymd: "year, month, day", serial: "serial numbers" };

function meaningOf({ columns, order, hasOrder, mark, options }: Checking, role: Role): string {
  const { account, moneyIn = "positive", moneyOut, minus, prefix } = options;
  const number = `with a decimal ${mark}${minus === undefined ? "" : minus === "ignore" ? ", without its sign" : ", reversed by a minus"}`;
  switch (role) {
    case "date":
      return hasOrder ? `date, as ${orders[order]}` : "date";
    case "reference":
      return prefix === undefined ? role : `reference, after the prefix ${prefix}`;
    case "from":
    case "to":
      if (columns.side !== undefined) return role === "to" ? "account that the side is about" : "opposite account";
      return role === "to" ? "debited account" : "credited account";
    case "debit":
    case "credit":
      return `${account === undefined ? role : `money ${role === moneyIn ? "into" : "out of"} ${account}`}, ${number}`;
    case "side":
      if (account === undefined) return role;
      return [
        role,
        ...(moneyIn === "positive" || moneyIn === "negative" ? [] : [`money into ${account} is ${moneyIn}`]),
        ...(moneyOut === undefined ? [] : [`money out of ${account} is ${moneyOut}`]),
      ].join("; ");
    case "amount":
      return `amount, ${number}${account === undefined || columns.side !== undefined ? "" : `; money into ${account} is ${moneyIn}`}`;
    default:
      return role;
  }
}

/** For each column: its number, its title and its meaning. */
export function readingsOf(checking: Checking, balance: Column | undefined): string[][] {
  const used = positionsOf(checking.columns);
  return checking.titles.cells.flatMap((title, position) => {
    const meanings =
      position === balance?.position
        ? ["running balance, for the check"]
        : used.get(position)?.map((role) => meaningOf(checking, role));
    return title === "" && meanings === undefined
      ? []
      : [[String(position + 1), title, meanings?.join("; ") ?? "not imported"]];
  });
}
