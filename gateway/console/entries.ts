/** The log: its newest entries, or those from an index on. Each row links to its entry. */

import { type ComponentChild, h } from "preact";
import { useCallback, useContext } from "preact/hooks";
import { booksModule } from "../../sdk/books.ts";
import { senderOf } from "../../sdk/check-proof.ts";
import type { Change, Entry } from "../../sdk/index.ts";
import { hrefOf, hrefWith, type Query, readIndex } from "./address.ts";
import type { Api, Member } from "./api.ts";
import { amount, count, refusalOf, second } from "./format.ts";
import { failure, filterForm, missing, pager, panel, type ViewProps } from "./parts.ts";
import { type Polled, usePolling } from "./polling.ts";
import { modulesOf, partsOf, type Types, typedCall, typedEvents, typedRow } from "./typing.ts";
import { briefly, callText, Difference, Members, Value } from "./values.ts";

const pageSize = 30;
const changesMax = 3;

type Page = { readonly entries: readonly Entry[]; readonly types: Types };

const filters = [
  { name: "by", label: "Sent by", hint: "a client's name" },
  { name: "module", label: "Contract", hint: booksModule },
  { name: "since", label: "Since (UTC)", type: "date" },
  { name: "until", label: "Until (UTC)", type: "date" },
] as const;
const demoFilter = { name: "account", label: "Account of the demo" } as const;

export function Log({ api, address }: ViewProps): ComponentChild {
  const { query } = address;
  const { value: page, error } = useEntries(api, query, pageSize);
  const from = readIndex(query.from);
  const isFiltered = query.account !== undefined || filters.some(({ name }) => query[name] !== undefined);
  const indexes = page?.entries.map(({ index }) => index) ?? [];
  const first = from ?? indexes.at(-1) ?? 1;
  const at = (index: number | undefined): string => hrefWith(address, { from: index?.toString() });
  const onChange = (): void => {
    location.hash = hrefWith(address, { reports: query.reports === "1" ? undefined : "1" });
  };
  const reports = h("input", { type: "checkbox", checked: query.reports === "1", onChange });
  return panel(
    ["Log ", from === undefined ? h("span", { class: "live" }, "live") : h("small", null, `from entry ${count(from)}`)],
    h("label", { class: "switch" }, reports, "Show the validators' clocks and states"),
    filterForm(address, query.account === undefined ? filters : [...filters, demoFilter], ["from"]),
    pager({
      Oldest: from !== 1 && at(1),
      // The gateway cannot apply a filter backwards from an index.
      Earlier: !isFiltered && first > 1 && at(Math.max(1, first - pageSize)),
      Later: from !== undefined && indexes.length === pageSize && at(Math.max(...indexes) + 1),
      Newest: from !== undefined && at(undefined),
      Pause: from === undefined && indexes.length > 0 && at(first),
    }),
    h(EntryList, { page, error }),
  );
}

/** The newest entries first, unless the query has `from`. */
export function useEntries(api: Api, query: Query, limit: number): Polled<Page> {
  const { by, module, account, since, until, reports, from } = query;
  const client = useContext(Members).find(({ role, name }) => role === "client" && name === by?.replace(/^@/, ""))?.id;
  const ask = useCallback(async () => {
    if (by !== undefined && client === undefined) throw new Error(`No client is called ${JSON.stringify(by)}.`);
    const filter = {
      ...(client !== undefined && { client }),
      ...(module !== undefined && { module }),
      ...(account !== undefined && { account }),
      ...(since !== undefined && { since }),
      ...(until !== undefined && { until }),
    };
    const start = readIndex(from);
    const found = await api.entriesFrom(start ?? -limit, limit, {
      ...filter,
      text: true,
      typed: true,
      reports: reports === "1",
    });
    return { entries: start === undefined ? found.toReversed() : found, types: await api.types(modulesOf(found)) };
  }, [api, by, client, module, account, since, until, reports, from, limit]);
  // A filter may make the gateway read its whole log.
  return usePolling(ask, (by ?? module ?? account ?? since ?? until) === undefined ? 1_000 : 15_000);
}

export function EntryList({
  page,
  error,
}: {
  readonly page: Page | undefined;
  readonly error: unknown;
}): ComponentChild {
  if (page === undefined) return missing(error);
  const rows = page.entries.map((entry) => h(Row, { key: entry.index, entry, types: page.types }));
  return [
    failure(error),
    rows.length === 0 ? h("p", { class: "empty" }, "No entries.") : h("ol", { class: "entries" }, rows),
  ];
}

/** A member that has left has only its role and its number. */
export function senderName(members: readonly Member[], client: number): string {
  const { role, id } = senderOf(client);
  return members.find((one) => one.role === role && one.id === id)?.name ?? `${role} ${id}`;
}

function Row({ entry, types }: { readonly entry: Entry; readonly types: Types }): ComponentChild {
  const { index, client, command, ok, repeat, time } = entry;
  const members = useContext(Members);
  const call = entry.call && typedCall(types, entry.call);
  const text = call === undefined ? command : callText(call.name, call.value, members, call.typing);
  const kind = repeat === true ? "repeat" : ok === false ? "refused" : "fine";
  return h(
    "li",
    { class: `entry entry-${kind}` },
    h(
      "a",
      { href: hrefOf(["entry", index]) },
      h("span", { class: "entry-index" }, count(index)),
      h("code", { class: "entry-command" }, text),
      h("span", { class: "entry-result" }, resultOf(entry, members, types)),
      h(
        "span",
        { class: "entry-client" },
        senderName(members, client),
        time && h("time", { dateTime: time }, second(time)),
      ),
    ),
  );
}

function resultOf(entry: Entry, members: readonly Member[], types: Types): ComponentChild {
  const { ok, repeat, text = "", changes = [], rows, events = [] } = entry;
  if (repeat === true) return "repeats an earlier request";
  if (ok === false) return `refused: ${refusalOf(text)}`;
  const legs = typedEvents(types, events)
    .filter(({ name }) => name === `${booksModule}.Line`)
    .map(({ value, typing }) =>
      partsOf(value, typing).map((part, i) => [" ", h(i === 0 ? "span" : "b", null, h(Value, part))]),
    );
  const changed = rows?.slice(0, changesMax).map((row) => {
    const { key, typing } = typedRow(types, row);
    return [
      `${key.name}${briefly(key.value, members, key.typing)} `,
      h(Difference, { before: row.before, after: row.after, typing }),
    ];
  });
  const shown = legs.length > 0 ? legs.slice(0, changesMax) : (changed ?? changes.slice(0, changesMax).map(changeText));
  const more = (legs.length || (rows ?? changes).length) - shown.length;
  return [
    shown.map((change) => h("span", { class: "change" }, change)),
    more > 0 && h("small", null, `and ${count(more)} more`),
  ];
}

export function changeText({ key, before, after }: Change): ComponentChild {
  if (after === null) return `${key} removed`;
  return [key, " ", before === null ? null : [h("i", null, amount(before)), " → "], h("b", null, amount(after))];
}
