/** The books of `std/books`, and the balances of one book. */
import { type ComponentChild, h } from "preact";
import type { Balances, Book } from "../../sdk/types.ts";
import { hrefOf, hrefOfBook, hrefWith, readIndex } from "./address.ts";
import { count, grouped, plural } from "./format.ts";
import { JournalView } from "./journal-view.ts";
import { MemberLink } from "./member-view.ts";
import {
  Download,
  entryLink,
  filterForm,
  isolated,
  link,
  missing,
  pager,
  panel,
  table,
  type ViewProps,
} from "./parts.ts";
import { useLoaded } from "./polling.ts";
import { StatementView } from "./statement-view.ts";

const pageSize = 200;

export function BooksView({ api, address }: ViewProps): ComponentChild {
  const [, book, ...account] = address.path;
  const { keeper } = address.query;
  if (book === undefined) return h(BookList, { api, address });
  if (address.query.view === "journal") return h(JournalView, { api, address, book, keeper });
  if (account.length === 0) return h(BalancesView, { api, address, book, keeper });
  return h(StatementView, { api, address, book, keeper, account: account.join("/") });
}

function BookList({ api }: ViewProps): ComponentChild {
  const { value, error } = useLoaded(() => api.ledger.books.list(), [api]);
  if (value === undefined) return panel("Books", null, missing(error));
  const example = h("code", null, "npx juno books open trade --currency USD");
  const none = h("p", { class: "empty" }, "There is no book yet. To open one: ", example);
  return panel("Books", null, value.books.length === 0 ? none : bookTable(value.books));
}

function bookTable(books: readonly Book[]): ComponentChild {
  const rows = books.map((book) => [
    link(hrefOfBook(book, books), isolated(book.name)),
    h(MemberLink, { principal: book.keeper }),
    isolated(book.code),
    book.closed ?? "open",
    count(book.accounts),
  ]);
  return table("Books", ["Name", "Keeper", "Currency", "Closed up to", ["Accounts", "number"]], rows);
}

const filters = [
  { name: "search", label: "Name contains" },
  { name: "from", label: "Debits and credits from", type: "date" },
  { name: "at", label: "At the end of", type: "date" },
  { name: "depth", label: "Add up to level", type: "number", hint: "all" },
] as const;

export type BookProps = ViewProps & { readonly book: string; readonly keeper: string | undefined };

function BalancesView({ api, address, book, keeper }: BookProps): ComponentChild {
  const { search, from, at, depth } = address.query;
  const query = { keeper, search, depth, from, [from === undefined ? "at" : "to"]: at };
  const { value, error } = useLoaded(
    () => api.book<Balances>(book, "balances", query),
    [api, book, ...Object.values(query)],
  );
  return panel(
    [link(hrefOf(["books"]), "Books"), " / ", isolated(book)],
    value &&
      h(Download, {
        text: "Download CSV",
        load: () => api.bookFile(book, "balances", { ...query, upTo: value.index }),
      }),
    filterForm(address, filters, ["page"]),
    value === undefined ? missing(error) : h(BalanceTable, { address, ...value }),
  );
}

function BalanceTable({ address, index, book, balances }: Balances & Pick<ViewProps, "address">): ComponentChild {
  const { keeper, from, at, depth } = address.query;
  const page = readIndex(address.query.page) ?? 1;
  const shown = balances.slice((page - 1) * pageSize, page * pageSize);
  const rows = shown.map((row) => {
    const { account, opening, debits, credits, undoneDebits, undoneCredits, balance, owner, floor, allowsDebits } = row;
    // A sum has no statement, so it leads to the accounts that it adds up.
    const href =
      depth === undefined
        ? hrefOf(["books", book.name, account], { keeper, from, to: at })
        : hrefWith(address, { depth: undefined, page: undefined, search: account });
    const isOwn = owner === undefined || JSON.stringify(owner) === JSON.stringify(book.keeper);
    const terms = [
      !isOwn && [" owned by ", h(MemberLink, { principal: owner })],
      floor && ` at least ${grouped(floor)}`,
      allowsDebits && " anyone may debit",
      undoneDebits && undoneCredits && ` undone: debits ${grouped(undoneDebits)}, credits ${grouped(undoneCredits)}`,
    ];
    return [
      [link(href, isolated(account)), h("small", null, terms)],
      ...[opening, debits, credits, balance].flatMap((one) => (one === undefined ? [] : grouped(one))),
    ];
  });
  const to = (other: number): string => hrefWith(address, { page: String(other) });
  const closed = book.closed === null ? "" : `, closed up to ${book.closed}`;
  return [
    h(
      "p",
      { class: "hint" },
      "Kept by ",
      h(MemberLink, { principal: book.keeper }),
      `${closed}. Debits are positive. `,
      link(hrefOf(address.path, { keeper, view: "journal", from, to: at }), "Journal"),
    ),
    h(
      "div",
      { class: from === undefined ? "" : "period" },
      table(
        "Balances",
        [
          ["Account", "name"],
          ...(from === undefined ? [] : ["Opening", "Debits", "Credits"]).map((title) => [title, "number"] as const),
          [`${from === undefined ? "Balance" : "Closing"} in ${book.code}`, "number"],
        ],
        rows,
      ),
    ),
    pager({ Previous: page > 1 && to(page - 1), Next: page * pageSize < balances.length && to(page + 1) }, [
      `${plural(balances.length, depth === undefined ? "account" : "sum")}, as of entry `,
      entryLink(index),
    ]),
  ];
}
