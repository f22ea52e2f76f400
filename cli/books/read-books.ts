/** `juno books list`, `balances`, `statement`, `export` and `receipt`. */
import { commandLine } from "../../config/juno-command.ts";
import {
  balanceColumns,
  balancesCsv,
  journalCsv,
  signerNames,
  statementCsv,
} from "../../gateway/replica/books/books-csv.ts";
import { journalHledger } from "../../gateway/replica/books/books-hledger.ts";
import { journalPages, statementPages } from "../../sdk/books.ts";
import { readAmount, showAmount } from "../../sdk/decimals.ts";
import { GatewayError } from "../../sdk/errors.ts";
import type { Balances, Book, Journal, Statement } from "../../sdk/types.ts";
import type { Context } from "../context.ts";
import { openSpool } from "../mirror/spool.ts";
import { type OutputForm, printPieces, renderItems, visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { printReceipt } from "../storage/receipt.ts";
import { layoutOf, showRows, showTable, widen } from "../text-table.ts";
import { type BooksFlags, findBook, flagOfPrincipal, type Session, withSession } from "./session.ts";

export type ListFlags = Omit<BooksFlags, "keeper"> & { readonly output: OutputForm };
type PeriodFlags = { readonly year?: number; readonly month?: string; readonly from?: string; readonly to?: string };
type ReportFlags<Form> = BooksFlags & PeriodFlags & { readonly output: Form | "csv"; readonly bom: boolean };
export type StatementFlags = ReportFlags<OutputForm> & { readonly signers?: boolean };
export type BalancesFlags = ReportFlags<OutputForm> & {
  readonly at?: string;
  readonly depth?: number;
  readonly search?: string;
};
export type ExportFlags = ReportFlags<"hledger" | "json" | "ndjson"> & { readonly search?: string };

function periodOf({
  year,
  month,
  from,
  to,
}: PeriodFlags): Partial<Record<"month" | "from" | "to", string | undefined>> {
  if (year === undefined) return { month, from, to };
  if ((month ?? from ?? to) !== undefined) throw new Stop("give either --year, or --month, or --from and --to");
  return { from: `${year}-01-01`, to: `${year}-12-31` };
}

function periodText(from: string | null, to: string | null): string {
  return `${from === null ? "" : ` from ${from}`}${to === null ? "" : ` to ${to}`}`;
}

export function listBooks(this: Context, flags: ListFlags): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { books } = await session.books.list();
    const rowOf = ({ name, keeper, code, closed, decimals, accounts }: Book): string[] => [
      name,
      flagOfPrincipal(session, keeper),
      code,
      closed ?? "",
      String(decimals),
      String(accounts),
    ];
    const titles = ["book", "keeper", "currency", "closed up to", "decimals", "accounts"];
    this.process.stdout.write(
      renderItems(flags.output, books, () => showTable([titles, ...books.map(rowOf)], 2).trimEnd()),
    );
    if (books.length === 0)
      this.process.stderr.write(
        `There is no book yet. To open one: ${commandLine("books", "open", "NAME", "--currency", "USD")}\n`,
      );
  });
}

export function balances(this: Context, flags: BalancesFlags, name: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { at, depth, search, output, bom } = flags;
    const { keeper } = await findBook(session, name);
    const period = periodOf(flags);
    const found = await session.books.balances(name, { keeper, at, depth, search, ...period });
    const forms = {
      csv: () => balancesCsv(found, bom),
      json: () => `${JSON.stringify(found, undefined, 2)}\n`,
      ndjson: () => found.balances.map((one) => `${JSON.stringify(one)}\n`).join(""),
      table: () => balancesTable(session, found),
    };
    await printPieces(this.process.stdout, output, [forms[output]()]);
    if (output === "csv" && hasUndone(found))
      this.process.stderr.write(
        "Debits and credits include undone postings and their reversals; -o table and -o json show how much.\n",
      );
  });
}

function hasUndone({ balances }: Balances): boolean {
  return balances.some(({ undoneDebits }) => undoneDebits !== undefined);
}

function headingOf(session: Session, what: string, { book, index }: Pick<Balances, "book" | "index">): string {
  const keeper = flagOfPrincipal(session, book.keeper);
  return `${visible(what)}\n${visible(`Book "${book.name}" of ${keeper}, in ${book.code}, as of log index ${index}`)}\n\n`;
}

/** Owners and floors appear only in a book that has some. */
function balancesTable(session: Session, found: Balances): string {
  const { book, from, at, balances: rows } = found;
  const undone = [
    ["undone debits", "undoneDebits"],
    ["undone credits", "undoneCredits"],
  ] as const;
  const columns = [...balanceColumns(found), ...(hasUndone(found) ? undone : [])];
  const totals = columns.map(([, field]) =>
    rows.reduce((sum, row) => sum + (readAmount(row[field] ?? "", book.decimals) ?? 0n), 0n),
  );
  const ownerOf = ({ owner = book.keeper, allowsDebits }: (typeof rows)[number]): string =>
    `${flagOfPrincipal(session, owner)}${allowsDebits ? " (anyone may debit)" : ""}`;
  const keeper = flagOfPrincipal(session, book.keeper);
  const isShared = rows.some((row) => row.floor !== undefined || ownerOf(row) !== keeper);
  const lines = [
    ["account", "owner", "floor", ...columns.map(([title]) => title)],
    ...rows.map((row) => [row.account, ownerOf(row), row.floor ?? "", ...columns.map(([, field]) => row[field] ?? "")]),
    ["Total", "", "", ...totals.map((total) => showAmount(total, book.decimals))],
  ];
  const shown = isShared ? lines : lines.map((line) => line.toSpliced(1, 2));
  const days = from !== undefined ? periodText(from, at) : at === null ? "" : ` at the end of ${at}`;
  return headingOf(session, `Balances${days}`, found) + showTable(shown, columns.length + Number(isShared));
}

/** The pages wait in a temporary file, so that half a journal cannot pass for a whole one. */
export function exportJournal(this: Context, flags: ExportFlags, name: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { keeper } = await findBook(session, name);
    using spool = openSpool<Journal>();
    const options = { keeper, ...periodOf(flags), search: flags.search, timed: true };
    for await (const page of journalPages(session.gateway, name, options)) spool.add(page);
    const form = flags.output === "hledger" ? "csv" : flags.output;
    await printPieces(this.process.stdout, form, journalPieces(session, flags, spool.values()));
  });
}

function* journalPieces(
  { members }: Session,
  { output, bom }: ExportFlags,
  pages: Iterable<Journal>,
): Generator<string> {
  let [isFirst, count] = [true, 0];
  for (const page of pages) {
    const { postings, next, ...head } = page;
    if (output === "csv") yield journalCsv(page, members, isFirst, bom);
    else if (output === "hledger") yield journalHledger(page, members, isFirst);
    else if (output === "ndjson") yield renderItems(output, postings, String);
    else {
      if (isFirst) yield `${JSON.stringify(head).slice(0, -1)},"postings":[`;
      yield postings.map((one) => `${count++ === 0 ? "" : ","}\n${JSON.stringify(one)}`).join("");
      if (next === null) yield "\n]}\n";
    }
    isFirst = false;
  }
}

/** Prints nothing before it has all pages, so that half a statement cannot pass for a whole one. */
export function statement(this: Context, flags: StatementFlags, name: string, account: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { month, from, to } = periodOf(flags);
    const book = await findBook(session, name);
    using spool = openSpool<Statement>();
    try {
      await inEitherForm(account, async (form) => {
        for await (const page of statementPages(session.gateway, name, form, {
          keeper: book.keeper,
          month,
          from,
          to,
          timed: flags.output !== "table",
        }))
          spool.add(page);
      });
    } catch (error) {
      if (!(error instanceof GatewayError && error.code === "not-found")) throw error;
      throw new Stop(visible(`${error.message}${await similarAccounts(session, book, account)}`));
    }
    const { stdout } = this.process;
    await printPieces(stdout, flags.output, statementPieces(session, flags, spool.values));
  });
}

/** The import composes accents, but a program may have posted a name with separate ones. */
async function inEitherForm<T>(name: string, read: (form: string) => Promise<T>): Promise<T> {
  try {
    return await read(name);
  } catch (error) {
    const composed = name.normalize("NFC");
    if (composed !== name && error instanceof GatewayError && error.code === "not-found") return read(composed);
    throw error;
  }
}

async function similarAccounts({ books }: Session, { name, keeper }: Book, account: string): Promise<string> {
  const similar = (await books.balances(name, { keeper, search: account })).balances.map((one) => one.account);
  if (similar.length === 0) return `. To see its accounts: ${commandLine("books", "balances", name)}`;
  return `; it has ${similar.slice(0, 10).join(", ")}${similar.length > 10 ? ", …" : ""}`;
}

function* statementPieces(
  session: Session,
  { output, bom, signers }: StatementFlags,
  pages: () => Iterable<Statement>,
): Generator<string> {
  const layout = layoutOf(3);
  let isFirst = true;
  for (const page of output === "table" ? pages() : []) widen(layout, statementRows(session, page, true));
  for (const page of pages()) {
    const { lines, next, ...head } = page;
    const items = lines.map((line) => JSON.stringify(line));
    if (output === "csv") yield statementCsv(page, signers ? session.members : undefined, isFirst, bom);
    else if (output === "ndjson") yield items.map((item) => `${item}\n`).join("");
    else if (output === "json")
      yield `${isFirst ? `${JSON.stringify(head).slice(0, -1)},"lines":[` : ","}\n${items.join(",\n")}${next === null ? "\n]}\n" : ""}`;
    else {
      const period = periodText(page.from, page.to);
      if (isFirst) yield headingOf(session, `Statement of ${page.account}${period}`, page);
      yield showRows(layout, statementRows(session, page, isFirst));
    }
    isFirst = false;
  }
}

function statementRows(
  { members }: Session,
  { lines, from, to, opening, closing, next }: Statement,
  isFirst: boolean,
): string[][] {
  const titles = ["day", "reference", "memo", "other accounts", "signers", "index", "amount", "balance"];
  return [
    ...(isFirst ? [titles, [from ?? "", "", "Opening balance", "", "", "", "", opening]] : []),
    ...lines.map(({ day, ref, memo, others, signers, index, amount, balance }) => [
      day,
      ref,
      memo,
      others.join(", "),
      signerNames(members, signers).join(", "),
      String(index),
      amount,
      balance,
    ]),
    ...(next === null ? [[to ?? "", "", "Closing balance", "", "", "", "", closing]] : []),
  ];
}

export function receipt(this: Context, flags: BooksFlags, name: string, ref: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { keeper } = await findBook(session, name);
    const { index, isReversed } = await inEitherForm(ref, (form) => session.books.posting(name, form, { keeper }));
    if (isReversed) this.process.stderr.write("This posting was reversed later, which its receipt does not show.\n");
    await printReceipt(this, session.gateway, index);
  });
}
