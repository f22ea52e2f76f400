/** One log entry: its time, signers, arguments and changes, its proof, and its receipt. */
import { type ComponentChild, h } from "preact";
import { useCallback, useContext } from "preact/hooks";
import { type JsonValue, memberOf } from "../../hopper/json/interface.ts";
import { booksModule } from "../../sdk/books.ts";
import type { Book, ChangedRow, Entry } from "../../sdk/types.ts";
import { hrefOf, hrefOfBook, readIndex } from "./address.ts";
import type { Api } from "./api.ts";
import { Certificate } from "./certificate.ts";
import { changeText, senderName } from "./entries.ts";
import { count, grouped, moment, readable, refusalOf } from "./format.ts";
import { MemberLink } from "./member-view.ts";
import { Download, facts, isolated, link, missing, panel, type SavedFile, table, type ViewProps } from "./parts.ts";
import { useLoaded, usePolling } from "./polling.ts";
import {
  findBook,
  modulesOf,
  partsOf,
  type Typed,
  type Types,
  typedCall,
  typedEvents,
  typedRow,
  typingIn,
} from "./typing.ts";
import { briefly, callText, Difference, Members, Value } from "./values.ts";

export function EntryView({ api, address }: ViewProps): ComponentChild {
  const index = readIndex(address.path[1]);
  const ask = useCallback(async () => {
    if (index === undefined) throw new Error("An entry's address ends in its index, such as #/entry/17.");
    const [entry] = await api.ledger.entries(index, 1, { text: true, typed: true });
    if (entry?.index !== index) throw new Error(`The log does not reach entry ${count(index)} yet.`);
    return { entry, types: await api.types(modulesOf([entry])) };
  }, [api, index]);
  const { value, error } = usePolling(ask, 2_000, ({ entry }) => entry.time !== undefined);
  if (value === undefined) return panel(`Entry ${index === undefined ? "" : count(index)}`, null, missing(error));
  const { entry, types } = value;
  const step = (text: string, to: number): ComponentChild =>
    to > 0 && h("a", { class: "button", href: hrefOf(["entry", to]) }, text);
  return panel(
    `Entry ${count(entry.index)}`,
    [
      step("Previous", entry.index - 1),
      step("Next", entry.index + 1),
      h(Download, { text: "Download receipt", load: () => receiptFile(api, entry.index) }),
    ],
    h(Summary, value),
    postingsOf(entry, types).map((posting) => h(Posting, { api, books: types.books, ...posting })),
    h(Details, value),
    h(Certificate, { api, index: entry.index }),
    h(
      "details",
      null,
      h("summary", null, "As text"),
      h("pre", { class: "raw" }, entry.command, entry.text === undefined ? "" : `\n\n${readable(entry.text)}`),
    ),
  );
}

async function receiptFile(api: Api, index: number): Promise<SavedFile> {
  const text = `${JSON.stringify(await api.ledger.receipt(index))}\n`;
  return { name: `receipt-${index}.json`, content: new Blob([text], { type: "application/json" }) };
}

type Props = { readonly entry: Entry; readonly types: Types };

function Summary({ entry, types }: Props): ComponentChild {
  const { call, command, client, time, signers = [], gas } = entry;
  const sender = senderName(useContext(Members), client);
  const module = call?.module ?? entry.published;
  const sent = h("code", null, call === undefined ? isolated(command) : `${call.module}.${call.command}`);
  return facts([
    ["Command", module === undefined ? sent : link(hrefOf(["contracts", ...module.split("/")]), sent)],
    ["Result", resultOf(entry, types)],
    [
      "Time",
      time === undefined
        ? "none: it follows within seconds, unless the entry is older than rules 4"
        : [h("time", { dateTime: time }, moment(Date.parse(time))), h("small", null, " at the latest")],
    ],
    ["Sent by", link(hrefOf(["members", sender]), sender)],
    ["Signed by", signers.length === 0 ? undefined : signers.map((key) => [h(MemberLink, { principal: key }), " "])],
    ["Gas", gas === undefined ? undefined : count(gas)],
  ]);
}

function resultOf({ ok, repeat, text = "", value, call }: Entry, types: Types): ComponentChild {
  if (repeat === true) return "None: the request was repeated or came too late";
  if (ok === false) return h("span", { class: "said-bad" }, `Refused: ${refusalOf(text)}`);
  if (text.startsWith("() for")) return "Done";
  if (call === undefined || value === undefined) return isolated(readable(text.split("\n")[0] ?? "") || "Done");
  const shape = types.modules.get(call.module)?.commands.find(({ name }) => name === call.command)?.result;
  return h(Value, { value, typing: { ...typingIn(types, call.module, undefined), shape } });
}

function Details({ entry: { call, events = [], rows, changes = [], cut }, types }: Props): ComponentChild {
  const members = useContext(Members);
  const args = call && typedCall(types, call);
  const section = (title: string, items: readonly ComponentChild[]): ComponentChild =>
    items.length > 0 && [
      h("h3", null, title),
      h(
        "ul",
        { class: "lines", "aria-label": title },
        items.map((item) => h("li", { class: "change" }, item)),
      ),
    ];
  const emitted = typedEvents(types, events).map(({ name, value, typing }) =>
    h("code", null, isolated(callText(name, value, members, typing))),
  );
  const changed = (row: ChangedRow): ComponentChild => {
    const { key, typing } = typedRow(types, row);
    const href = hrefOf(["tables", ...`${row.module}.${row.table}`.split("/")], { key: JSON.stringify(row.key) });
    const name = isolated(`${key.name}${briefly(key.value, members, key.typing)}`);
    return [link(href, name), " ", h(Difference, { before: row.before, after: row.after, typing })];
  };
  return [
    args && [
      h("h3", null, "Arguments"),
      facts(partsOf(args.value, args.typing).map((part) => [part.name, argumentOf(part)])),
    ],
    section("Changes", rows?.map(changed) ?? changes.map(changeText)),
    section("Events", emitted),
    cut && h("p", { class: "said said-warning" }, "The outcome was very large, so the nodes left out a part of it."),
  ];
}

/** A list has a line for each item. */
function argumentOf({ value, typing }: Typed): ComponentChild {
  if (typing.shape?.of !== "list" || partsOf(value, typing).length === 0) return h(Value, { value, typing });
  return partsOf(value, typing).map((item) => h("div", null, h(Value, item)));
}

type Posted = { readonly book: Book; readonly reference: string };

function postingsOf({ events = [] }: Entry, { books }: Types): readonly Posted[] {
  return events.flatMap(({ module, name, fields }) => {
    const book = module === booksModule && name === "Posted" ? findBook(books, fields.book) : undefined;
    const reference: JsonValue | undefined = memberOf(fields, "ref");
    return book === undefined || typeof reference !== "string" ? [] : { book, reference };
  });
}

function Posting({
  api,
  books,
  book,
  reference,
}: Posted & { readonly api: Api; readonly books: readonly Book[] }): ComponentChild {
  const { value, error } = useLoaded(
    () => api.ledger.books.posting(book.name, reference, { keeper: book.keeper }),
    [api, book.name, reference],
  );
  if (value === undefined) return missing(error);
  const { day, memo, legs, reverses, isReversed } = value;
  const rows = legs.map(({ account, amount }) => [
    link(hrefOfBook(book, books, account, { month: day.slice(0, 7) }), isolated(account)),
    grouped(amount),
  ]);
  return [
    h("h3", null, "Posting"),
    facts([
      ["Book", link(hrefOfBook(book, books), isolated(book.name))],
      ["Reference", isolated(reference)],
      ["Day", day],
      ["Memo", memo === "" ? undefined : isolated(memo)],
      ["Reverses", reverses === null ? undefined : link(hrefOf(["search"], { q: reverses }), isolated(reverses))],
      [
        "Reversed",
        isReversed ? h("b", { class: "said-warning" }, "A later posting has reversed this one.") : undefined,
      ],
    ]),
    table(
      "Legs",
      [
        ["Account", "name"],
        [book.code, "number"],
      ],
      rows,
    ),
  ];
}
