/** An account of a book: its statement for a period, and a chart of its balance. */
import { type ComponentChild, h } from "preact";
import type { Statement } from "../../sdk/types.ts";
import { hrefOf, hrefWith } from "./address.ts";
import { BalanceChart } from "./balance-chart.ts";
import type { BookProps } from "./books-view.ts";
import { grouped, second } from "./format.ts";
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

const pageSize = 100;

const filters = [
  { name: "from", label: "From", type: "date" },
  { name: "to", label: "To", type: "date" },
] as const;

export function StatementView({
  api,
  address,
  book,
  keeper,
  account,
}: BookProps & { readonly account: string }): ComponentChild {
  const { month, from, to, after } = address.query;
  const query = { keeper, account, month, from, to };
  const { value, error } = useLoaded(
    () => api.book<Statement>(book, "statement", { ...query, after, limit: pageSize }),
    [api, book, after, ...Object.values(query)],
  );
  // The form shows a month as its first and last day.
  const period = { from: from ?? value?.from ?? undefined, to: to ?? value?.to ?? undefined };
  return panel(
    [link(hrefOf(["books", book], { keeper: address.query.keeper }), isolated(book)), " / ", isolated(account)],
    value &&
      h(Download, {
        text: "Download CSV",
        load: () => api.bookFile(book, "statement", { ...query, upTo: value.index, signers: 1 }),
      }),
    filterForm({ ...address, query: { ...address.query, ...period } }, filters, ["month", "after"]),
    value === undefined
      ? missing(error)
      : [totals(value), h(BalanceChart, { api, book, query }), h(Lines, { address, statement: value })],
  );
}

function totals({ opening, closing, from, to, book }: Statement): ComponentChild {
  const figure = (name: string, balance: string): ComponentChild =>
    h("div", null, h("dt", null, name), h("dd", null, grouped(balance), " ", h("small", null, isolated(book.code))));
  return h(
    "dl",
    { class: "totals" },
    figure(from === null ? "Opening balance" : `Opening balance, ${from}`, opening),
    figure(to === null ? "Closing balance" : `Closing balance, ${to}`, closing),
  );
}

function Lines({ address, statement }: Pick<ViewProps, "address"> & { readonly statement: Statement }): ComponentChild {
  const { book, lines, next, index } = statement;
  const { after, month, ...period } = address.query;
  const monthHref = (other: string | undefined): string =>
    hrefOf(address.path, { keeper: period.keeper, month: other });
  const rows = lines.map(({ index: entry, day, ref, memo, others, amount, balance, time, signers }) => [
    h("a", { class: "quiet", href: monthHref(day.slice(0, 7)), title: "Show this month" }, day),
    h("a", { href: hrefOf(["entry", entry]), title: time && `Recorded ${second(time)}` }, isolated(ref)),
    [
      memo !== "" && h("div", null, isolated(memo)),
      others.map((other, i) => [
        i > 0 && ", ",
        h("a", { class: "quiet", href: hrefOf(["books", book.name, other], { ...period, month }) }, isolated(other)),
      ]),
      signedBy(signers),
    ],
    grouped(amount),
    grouped(balance),
  ]);
  const titles = [
    ["Day", "day"],
    "Reference",
    ["Memo and other accounts", "name"],
    ["Amount", "number"],
    ["Balance", "number"],
  ] as const;
  return [
    lines.length === 0
      ? h("p", { class: "empty" }, "No postings in this period.")
      : h("div", { class: "statement" }, table("Statement", titles, rows)),
    pager(
      {
        "First lines": after !== undefined && hrefWith(address, { after: undefined }),
        "Next lines": next !== null && hrefWith(address, { after: next }),
        "Month before": month !== undefined && monthHref(monthAfter(month, -1)),
        "Month after": month !== undefined && monthHref(monthAfter(month, 1)),
        "All days": (month ?? period.from ?? period.to) !== undefined && monthHref(undefined),
      },
      ["as of entry ", entryLink(index)],
    ),
  ];
}

export function signedBy(signers: readonly string[] | undefined): ComponentChild {
  const links = signers?.map((principal, i) => [i > 0 && ", ", h(MemberLink, { principal })]);
  return links && h("div", { class: "hint" }, "signed by ", links);
}

function monthAfter(month: string, months: number): string {
  const first = new Date(`${month}-01`);
  first.setUTCMonth(first.getUTCMonth() + months);
  return first.toISOString().slice(0, 7);
}
