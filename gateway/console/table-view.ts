/** A contract's table, page by page, with a filter. A row opens to its history. */
import { type ComponentChild, h } from "preact";
import { useCallback } from "preact/hooks";
import { type Column, columnsOf, type JsonRow } from "../../hopper/json/columns.ts";
import type { ModuleInterface, NamedShapes, TableInterface } from "../../hopper/json/interface.ts";
import { booksModule } from "../../sdk/books.ts";
import type { RowOptions, RowPage } from "../../sdk/rows.ts";
import { type Address, hrefWith, readIndex } from "./address.ts";
import type { Api } from "./api.ts";
import { second } from "./format.ts";
import { entryLink, isolated, missing, pager, type ViewProps } from "./parts.ts";
import { usePolling } from "./polling.ts";
import { parseInput, parseShown } from "./read-input.ts";
import { type Types, typedRow, typingIn } from "./typing.ts";
import { Difference, isNumeric, Value } from "./values.ts";

const pageSize = 20;
const pollMs = 2_000;
/** With a filter, the gateway answers a request after a limited number of rows, also if none has passed. */
const requestsMax = 20;

type Props = ViewProps & {
  readonly module: ModuleInterface;
  readonly table: TableInterface;
  readonly hasHistory: boolean;
};

export function TableView({ api, address, module, table, hasHistory }: Props): ComponentChild {
  const name = `${module.path}.${table.name}`;
  const columns = columnsOf(table, module.shapes);
  const { after, where, key, row: open } = address.query;
  const ask = useCallback(async () => {
    const keys = key === undefined ? undefined : [parseInput(key, undefined, "key")].flat();
    const page = await fullPage(api, name, {
      after,
      key: keys,
      where: where === undefined ? undefined : conditionsOf(where),
    });
    return { page, types: await api.types([module.path]) };
  }, [api, name, after, where, key]);
  const { value, error } = usePolling(ask, where === undefined ? pollMs : 5 * pollMs);
  const filter = h(Filter, {
    address,
    columns,
    shapes: module.shapes,
    hint: module.path === booksModule ? "amounts: smallest unit" : "",
  });
  if (value === undefined) return [filter, missing(error)];
  const { page, types } = value;
  const titles = columns.map((column) => h("th", { scope: "col", class: classOf(column) }, column.name));
  const lines = page.rows.map((row) => {
    const id = JSON.stringify(row.key);
    const toggle = {
      class: "button",
      href: hrefWith(address, { row: open === id ? undefined : id, from: undefined }),
      "aria-expanded": open === id,
    };
    return h(
      "tbody",
      { key: id },
      h(
        "tr",
        null,
        cellsOf(columns, row, types, module),
        h("td", { class: "number" }, hasHistory && h("a", toggle, "History")),
      ),
      open === id &&
        h(
          "tr",
          null,
          h("td", { colSpan: columns.length + 1 }, h(RowHistory, { api, address, types, table: name, id })),
        ),
    );
  });
  const to = (start: string | undefined): string =>
    hrefWith(address, { after: start, row: undefined, from: undefined });
  const none = page.next === null ? "no rows, " : "no rows so far, ";
  return [
    filter,
    h(
      "div",
      { class: "rows" },
      h("table", { "aria-label": name }, h("thead", null, h("tr", null, titles, h("td", null))), lines),
    ),
    pager({ First: after !== undefined && to(undefined), Next: page.next !== null && to(page.next) }, [
      `${lines.length === 0 ? none : ""}as of entry `,
      entryLink(page.index),
    ]),
  ];
}

async function fullPage(api: Api, table: string, options: RowOptions): Promise<RowPage> {
  // A cursor begins with the index of its listing. An address outlasts that state, and shows the present one.
  const present = options.after && (await api.page(table, { limit: 1 })).index;
  let page = await api.page(table, {
    ...options,
    after: options.after?.replace(/^\d+/, `${present}`),
    limit: pageSize,
  });
  for (let i = 1; i < requestsMax && page.next !== null && page.rows.length < pageSize; i++) {
    const more = await api.page(table, { ...options, after: page.next, limit: pageSize - page.rows.length });
    page = { ...more, rows: [...page.rows, ...more.rows] };
  }
  return page;
}

function conditionsOf(where: string | undefined): Readonly<Record<string, unknown>> {
  const read = parseInput(where ?? "{}", undefined, "where");
  if (typeof read === "object" && read !== null && !Array.isArray(read)) return { ...read };
  throw new Error('where has to be a JSON object, such as {"owner":"@client0"}');
}

type FilterProps = {
  readonly address: Address;
  readonly columns: readonly Column[];
  readonly shapes: NamedShapes;
  readonly hint: string;
};

/** Each submission adds one condition to the address. */
function Filter({ address, columns, shapes, hint }: FilterProps): ComponentChild {
  const { where, key } = address.query;
  const first = { after: undefined, row: undefined, from: undefined };
  const onSubmit = (event: Event & { readonly currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const [name, written] = [String(form.get("column")), String(form.get("value"))];
    // The view reports malformed conditions when it reads them from the address.
    const shape = columns.find((one) => one.name === name)?.shape;
    const added = orElse(() => parseShown(written, shape, shapes, name), written);
    const all = { ...orElse(() => conditionsOf(where), {}), [name]: added };
    location.hash = hrefWith(address, { ...first, where: JSON.stringify(all) });
  };
  const choices = columns.map(({ name }) => h("option", null, name));
  const all = hrefWith(address, { ...first, where: undefined, key: undefined });
  return [
    h(
      "form",
      { class: "filters", onSubmit },
      h("label", null, h("span", null, "Column"), h("select", { name: "column" }, choices)),
      h(
        "label",
        null,
        h("span", null, "Equals"),
        h("input", { name: "value", placeholder: hint, autocomplete: "off" }),
      ),
      h("button", null, "Filter"),
    ),
    (where ?? key) !== undefined &&
      pager(
        { "All rows": all },
        where === undefined ? "Only the rows of one key" : ["Only rows with ", isolated(where)],
      ),
  ];
}

function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

function classOf({ shape }: Column): string {
  return isNumeric(shape) ? "number" : "";
}

function cellsOf(columns: readonly Column[], row: JsonRow, types: Types, { path }: ModuleInterface): ComponentChild {
  const typing = typingIn(types, path, row.key[0]);
  return columns.map((column) =>
    h(
      "td",
      { class: classOf(column) },
      h(Value, { value: column.read(row), typing: { ...typing, shape: column.shape } }),
    ),
  );
}

/** `id` is the row's key in JSON. */
type HistoryProps = ViewProps & { readonly types: Types; readonly table: string; readonly id: string };

function RowHistory({ api, address, types, table, id }: HistoryProps): ComponentChild {
  const from = readIndex(address.query.from) ?? 1;
  const ask = useCallback(
    () => api.entriesFrom(from, pageSize + 1, { table, key: JSON.parse(id), typed: true }),
    [api, table, id, from],
  );
  const { value: entries, error } = usePolling(ask, pollMs);
  if (entries === undefined) return missing(error);
  const items = entries.slice(0, pageSize).map(({ index, call, command, time, rows = [] }) => {
    const row = rows.find((one) => `${one.module}.${one.table}` === table && JSON.stringify(one.key) === id);
    const difference =
      row && h(Difference, { before: row.before, after: row.after, typing: typedRow(types, row).typing });
    return h(
      "li",
      { key: index },
      h("span", { class: "entry-index" }, entryLink(index)),
      h("code", null, call === undefined ? command : `${call.module}.${call.command}`),
      h("span", { class: "change" }, difference ?? "one of very many rows"),
      h("small", null, time && second(time)),
    );
  });
  const next = entries[pageSize]?.index;
  const to = (start: number | undefined): string => hrefWith(address, { from: start?.toString() });
  return [
    h("ol", { class: "row-history" }, items),
    pager({ Oldest: from > 1 && to(undefined), Later: next !== undefined && to(next) }),
  ];
}
