/** The search box, and what it finds. */
import { type ComponentChild, h } from "preact";
import { useContext, useEffect } from "preact/hooks";
import type { Book } from "../../sdk/types.ts";
import { type Address, hrefOf, hrefOfBook } from "./address.ts";
import { amount, count, grouped, plural } from "./format.ts";
import { failure, isolated, link, missing, panel, table, type ViewProps } from "./parts.ts";
import { readAgain, useLoaded } from "./polling.ts";
import { type Hit, search } from "./search.ts";
import { Members } from "./values.ts";

const shownMax = 100;
const searched =
  "The search covers indexes of entries, references and memos of postings, names of accounts, books, members, contracts and tables, and the first 8 or more digits of a key's or a contract's hash. It does not cover amounts or days: an account's statement lists those.";

export function SearchBox({ address }: { readonly address: Address }): ComponentChild {
  const onSubmit = (event: Event & { readonly currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    const q = String(new FormData(event.currentTarget).get("q")).trim();
    if (q === "") return;
    location.hash = hrefOf(["search"], { q });
    readAgain();
  };
  const defaultValue = address.query.q ?? "";
  const placeholder = "Index, reference, memo, account, member, hash";
  const input = {
    key: hrefOf(address.path, address.query),
    name: "q",
    type: "search",
    "aria-label": "Search",
    defaultValue,
    placeholder,
  };
  return h(
    "form",
    { class: "search", role: "search", onSubmit },
    h("input", { ...input, autocomplete: "off", autocapitalize: "off", spellcheck: false }),
  );
}

export function SearchView({ api, address }: ViewProps): ComponentChild {
  const members = useContext(Members);
  const { q = "" } = address.query;
  const { value, error } = useLoaded(
    async () => (q === "" ? { hits: [], books: [], problems: [] } : search(api, members, q)),
    [api, q],
  );
  const rows = value?.hits.slice(0, shownMax).map((hit) => rowOf(hit, value.books)) ?? [];
  const only = rows.length === 1 && value?.problems.length === 0 ? rows[0]?.href : undefined;
  // Replacing the address lets Back skip this view.
  useEffect(() => {
    if (only !== undefined) location.replace(only);
  }, [only]);
  const title = ["Search: ", isolated(q)];
  if (value === undefined) return panel(title, null, missing(error));
  const cells = rows.map(({ kind, href, name, note }) => [
    kind,
    [link(href, isolated(name)), h("div", { class: "hint" }, isolated(note))],
  ]);
  const more = value.hits.length - rows.length;
  return panel(
    title,
    null,
    value.problems.map(failure),
    rows.length === 0
      ? h(
          "p",
          { class: "empty" },
          value.problems.length > 0 ? "The search is incomplete." : `Nothing found. ${searched}`,
        )
      : table("Found", ["Kind", ["Name", "name"]], cells),
    more > 0 && h("p", { class: "hint" }, `And ${count(more)} more. Type more of the name.`),
  );
}

type Row = { readonly kind: string; readonly href: string; readonly name: string; readonly note: string };

function rowOf(hit: Hit, books: readonly Book[]): Row {
  switch (hit.kind) {
    case "entry":
      return {
        kind: "Entry",
        href: hrefOf(["entry", hit.index]),
        name: count(hit.index),
        note: hit.command.split("(")[0] ?? "",
      };
    case "posting": {
      const { index, ref, day, memo } = hit.posting;
      return {
        kind: "Posting",
        href: hrefOf(["entry", index]),
        name: ref,
        note: `${day} in ${hit.book.name}${memo && `: ${memo}`}`,
      };
    }
    case "account": {
      const { book, account, balance } = hit;
      return {
        kind: "Account",
        href: hrefOfBook(book, books, account),
        name: account,
        note: `${grouped(balance)} ${book.code} in ${book.name}`,
      };
    }
    case "demo":
      return {
        kind: "Account",
        href: hrefOf(["log"], { account: hit.account }),
        name: hit.account,
        note: `${amount(hit.balance)} in the demo`,
      };
    case "book":
      return {
        kind: "Book",
        href: hrefOfBook(hit.book, books),
        name: hit.book.name,
        note: plural(hit.book.accounts, "account"),
      };
    case "member":
      return {
        kind: "Member",
        href: hrefOf(["members", hit.member.name]),
        name: hit.member.name,
        note: hit.member.role,
      };
    case "contract":
      return {
        kind: "Contract",
        href: hrefOf(["contracts", ...hit.module.path.split("/")]),
        name: hit.module.path,
        note: plural(hit.module.commands.length, "command"),
      };
    case "table":
      return { kind: "Table", href: hrefOf(["tables", ...hit.table.split("/")]), name: hit.table, note: "" };
  }
}
