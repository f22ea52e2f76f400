/** The postings of a book, with their signers, for a period or a search. */
import { type ComponentChild, h } from "preact";
import type { Journal } from "../../sdk/types.ts";
import { hrefOf, hrefWith } from "./address.ts";
import type { BookProps } from "./books-view.ts";
import { grouped, second } from "./format.ts";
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
import { signedBy } from "./statement-view.ts";

const pageSize = 100;

const filters = [
  { name: "search", label: "Reference or memo contains" },
  { name: "from", label: "From", type: "date" },
  { name: "to", label: "To", type: "date" },
] as const;

export function JournalView({ api, address, book, keeper }: BookProps): ComponentChild {
  const { search, from, to, after } = address.query;
  const query = { keeper, search, from, to };
  const { value, error } = useLoaded(
    () => api.book<Journal>(book, "journal", { ...query, after, limit: pageSize }),
    [api, book, after, ...Object.values(query)],
  );
  return panel(
    [link(hrefOf(["books", book], { keeper }), isolated(book)), " / Journal"],
    value && [
      h(Download, { text: "Download CSV", load: () => api.bookFile(book, "journal", { ...query, upTo: value.index }) }),
      h(Download, {
        text: "For hledger",
        load: () => api.bookFile(book, "journal", { ...query, upTo: value.index, format: "hledger" }),
      }),
    ],
    filterForm(address, filters, ["after"]),
    value === undefined ? missing(error) : h(Postings, { address, journal: value }),
  );
}

function Postings({ address, journal }: Pick<ViewProps, "address"> & { readonly journal: Journal }): ComponentChild {
  const { book, postings, next, index } = journal;
  const { keeper, after } = address.query;
  const rows = postings.flatMap(({ index: entry, day, ref, memo, legs, signers, time }) => [
    [
      day,
      [
        link(hrefOf(["entry", entry]), isolated(ref)),
        " ",
        isolated(memo),
        signedBy(signers),
        time && h("div", { class: "hint" }, `recorded ${second(time)}`),
      ],
      "",
    ],
    ...legs.map(({ account, amount }) => [
      "",
      h("a", { class: "quiet", href: hrefOf(["books", book.name, account], { keeper }) }, isolated(account)),
      grouped(amount),
    ]),
  ]);
  const titles = [
    ["Day", "day"],
    ["Posting and accounts", "name"],
    [`Amount in ${book.code}`, "number"],
  ] as const;
  const none = next === null ? "No postings found." : "Nothing found so far. The next page searches further.";
  return [
    rows.length === 0 ? h("p", { class: "empty" }, none) : table("Journal", titles, rows),
    pager(
      {
        "First postings": after !== undefined && hrefWith(address, { after: undefined }),
        "Next postings": next !== null && hrefWith(address, { after: next }),
      },
      ["as of entry ", entryLink(index)],
    ),
  ];
}
