/** A contract's table, page by page. A row opens to its history. */
import { type ComponentChild, h } from "preact";
import { useCallback, useState } from "preact/hooks";
import { type Column, columnsOf, type JsonRow } from "../../hopper/json/columns.ts";
import type { ModuleInterface, TableInterface } from "../../hopper/json/interface.ts";
import type { Api } from "./api.ts";
import { count, messageOf } from "./format.ts";
import { usePolling } from "./polling.ts";
import { Difference, isNumeric, Value } from "./values.ts";

const pageSize = 20;
const pollMs = 2_000;

type Props = {
  readonly api: Api;
  readonly module: ModuleInterface;
  readonly table: TableInterface;
  readonly hasHistory: boolean;
};

export function TableView({ api, module, table, hasHistory }: Props): ComponentChild {
  const name = `${module.path}.${table.name}`;
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const [open, setOpen] = useState<string>();
  const after = cursors.at(-1);
  const { value: page, error } = usePolling(
    useCallback(() => api.page(name, { limit: pageSize, after }), [api, name, after]),
    pollMs,
  );
  if (page === undefined) return h("p", { class: "empty" }, error === undefined ? "Reading…" : messageOf(error));
  const columns = columnsOf(table, module.shapes);
  const titles = columns.map((column) => h("th", { scope: "col", class: classOf(column) }, column.name));
  const lines = page.rows.map((row) => {
    const id = JSON.stringify(row.key);
    const toggle = {
      type: "button",
      "aria-expanded": open === id,
      onClick: () => setOpen(open === id ? undefined : id),
    } as const;
    return h(
      "tbody",
      { key: id },
      h("tr", null, cellsOf(columns, row), h("td", { class: "number" }, hasHistory && h("button", toggle, "History"))),
      open === id && h("tr", null, h("td", { colSpan: columns.length + 1 }, h(RowHistory, { api, table: name, id }))),
    );
  });
  return [
    h(
      "div",
      { class: "rows" },
      h("table", { "aria-label": name }, h("thead", null, h("tr", null, titles, h("td", null))), lines),
    ),
    h(Pager<string>, {
      starts: cursors,
      next: page.next,
      onChange: setCursors,
      note: `${lines.length === 0 ? "no rows " : ""}at index ${count(page.index)}`,
    }),
  ];
}

function classOf({ shape }: Column): string {
  return isNumeric(shape) ? "number" : "";
}

function cellsOf(columns: readonly Column[], row: JsonRow): ComponentChild {
  return columns.map((column) =>
    h("td", { class: classOf(column) }, h(Value, { value: column.read(row), shape: column.shape })),
  );
}

type PagerProps<Start> = {
  /** Where each page after the first began, up to the one shown. */
  readonly starts: readonly Start[];
  readonly next: Start | null;
  readonly onChange: (starts: readonly Start[]) => void;
  readonly note: string;
};

function Pager<Start>({ starts, next, onChange, note }: PagerProps<Start>): ComponentChild {
  const forward = (): void => {
    if (next !== null && next !== starts.at(-1)) onChange([...starts, next]);
  };
  const buttons = [
    h(
      "button",
      { type: "button", disabled: starts.length === 0, onClick: () => onChange(starts.slice(0, -1)) },
      "Previous",
    ),
    h("button", { type: "button", disabled: next === null, onClick: forward }, "Next"),
  ];
  return h("p", { class: "pager" }, (starts.length > 0 || next !== null) && buttons, h("small", null, note));
}

/** `id` is the row's key in JSON. */
function RowHistory({
  api,
  table,
  id,
}: {
  readonly api: Api;
  readonly table: string;
  readonly id: string;
}): ComponentChild {
  const [starts, setStarts] = useState<readonly number[]>([]);
  const from = starts.at(-1) ?? 1;
  const ask = useCallback(
    () => api.entriesFrom(from, pageSize + 1, { table, key: JSON.parse(id), typed: true }),
    [api, table, id, from],
  );
  const { value: entries, error } = usePolling(ask, pollMs);
  if (entries === undefined) return error === undefined ? "Reading…" : messageOf(error);
  const items = entries.slice(0, pageSize).map(({ index, call, command, rows = [] }) => {
    const row = rows.find((one) => `${one.module}.${one.table}` === table && JSON.stringify(one.key) === id);
    return h(
      "li",
      { key: index },
      h("span", { class: "entry-index" }, count(index)),
      h("code", null, call === undefined ? command : `${call.module}.${call.command}`),
      h(
        "span",
        { class: "change" },
        row === undefined ? "one of very many rows" : h(Difference, { before: row.before, after: row.after }),
      ),
    );
  });
  return [
    h("ol", { class: "row-history" }, items),
    h(Pager<number>, { starts, next: entries[pageSize]?.index ?? null, onChange: setStarts, note: "" }),
  ];
}
