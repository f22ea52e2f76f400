/** Prints the rows of the module demo/juno. Each printed balance is cached until it changes. */
import type { Change as RowChange } from "../../hopper/run/tables/journal.ts";
import type { Row } from "../../hopper/run/tables/row.ts";
import type { Table } from "../../hopper/run/tables/table.ts";
import type { List, Rat, Value } from "../../hopper/run/value.ts";
import { compareCodePoints } from "../code-points.ts";
import type { Change } from "../outcome.ts";
import { wholeLedgerAccountsMax } from "./limits.ts";
import { showDouble } from "./show-double.ts";
import { ledgerText } from "./texts.ts";

/** Tables of the module demo/juno. */
export type DemoTables = { readonly balances: Table; readonly count: Table; readonly firstNames: Table };

type Printed = {
  readonly name: string;
  readonly row: Row;
  /** The balance that was printed; it differs from the row's if that has changed since. */
  balance: Value | undefined;
  amount: string;
  line: string;
};

/** More would be many objects in a large ledger. */
const knownMax = 4096;

export class PrintedLedger {
  readonly #tables: DemoTables;
  readonly #known = new Map<string, Printed>();
  /** All accounts of a small ledger in order; undefined after an account was created. */
  #whole: readonly Printed[] | undefined;

  constructor(tables: DemoTables) {
    this.#tables = tables;
  }

  /** Prints the whole of a small ledger, and of a larger one only the accounts touched, so that a transfer's cost does not grow with it. */
  around(touched: readonly string[]): string {
    const total = this.#total();
    if (total <= wholeLedgerAccountsMax) {
      if (this.#whole?.every(({ row }) => row.isOpen) !== true)
        this.#whole = this.#firstNames().flatMap((name) => this.#find(name) ?? []);
      return ledgerText(this.#whole.map(lineOf), 0);
    }
    const shown = [...new Set(touched)].flatMap((name) => this.#find(name) ?? []);
    shown.sort((a, b) => compareCodePoints(a.name, b.name));
    return ledgerText(shown.map(lineOf), total - shown.length);
  }

  /** The changes of accounts among a command's changes, in code point order. */
  changesOf(changes: readonly RowChange[]): Change[] {
    const shown: Change[] = [];
    for (const { table, key, before, after } of changes) {
      if (table !== this.#tables.balances) this.#whole = undefined;
      else
        shown.push({
          key: key as string,
          before: this.#amount(key as string, before),
          after: this.#amount(key as string, after),
        });
    }
    const [first, second] = shown;
    if (first === undefined || second === undefined) return shown;
    // A transfer changes two accounts. The general sort caused an eighth of all garbage.
    if (shown.length === 2) return compareCodePoints(first.key, second.key) > 0 ? [second, first] : shown;
    return shown.sort((a, b) => compareCodePoints(a.key, b.key));
  }

  #amount(name: string, balance: Value | undefined): string | null {
    if (balance === undefined) return null;
    const known = this.#known.get(name);
    return known?.balance === balance ? known.amount : amountOf(balance as Rat);
  }

  #find(name: string): Printed | undefined {
    const known = this.#known.get(name);
    if (known?.row.isOpen === true) return known;
    const row = this.#tables.balances.row(name);
    if (row === undefined) return undefined;
    if (this.#known.size >= knownMax) this.#known.clear();
    const made = { name, row, balance: undefined, amount: "", line: "" };
    this.#known.set(name, made);
    return made;
  }

  #total(): number {
    return (this.#tables.count.row(0)?.value as number | undefined) ?? 0;
  }

  #firstNames(): readonly string[] {
    return ((this.#tables.firstNames.row(0)?.value as List | undefined)?.items ?? []) as readonly string[];
  }
}

/** Includes the line feed. */
function lineOf(printed: Printed): string {
  const { name, row, balance } = printed;
  if (row.value !== balance) {
    printed.balance = row.value;
    printed.amount = amountOf(row.value as Rat);
    printed.line = lineWith(name, row.value as Rat);
  }
  return printed.line;
}

export function lineWith(name: string, balance: Rat): string {
  return `${name}: ${showDouble(balance)}\n`;
}

/** A balance as outcomes list it: "n%d". */
export function amountOf({ n, d }: Rat): string {
  return `${n}%${d}`;
}
