/** The log: its newest entries, or those from an index on. Each row links to its entry. */

import { type ComponentChild, h } from "preact";
import { useCallback, useContext } from "preact/hooks";
import { booksModule } from "../../sdk/books.ts";
import { senderOf } from "../../sdk/check-proof.ts";
import type { EntryFilter } from "../../sdk/events.ts";
import type { Change, Entry } from "../../sdk/index.ts";
import { hrefOf, hrefWith, type Query, readIndex } from "./address.ts";
import type { Api, Member } from "./api.ts";
import { amount, count, refusalOf, second } from "./format.ts";
import { filterForm, missing, pager, panel, type ViewProps } from "./parts.ts";
import { type Polled, usePolling } from "./polling.ts";
import { modulesOf, partsOf, type Types, typedCall, typedEvents, typedRow } from "./typing.ts";
import { briefly, callText, Difference, Members, Value } from "./values.ts";

const pageSize = 30;
const changesMax = 3;

/** The `before` of the earlier page and the `from` of the later one, if those have entries. */
type Neighbours = { readonly earlier?: number; readonly later?: number };

type Page = Neighbours & { readonly entries: readonly Entry[]; readonly types: Types };

type Wanted = { readonly withNeighbours?: boolean };

const filters = [
  { name: "by", label: "Sent by", hint: "a client's name" },
  { name: "module", label: "Contract", hint: booksModule },
  { name: "since", label: "Since (UTC)", type: "date" },
  { name: "until", label: "Until (UTC)", type: "date" },
] as const;
const demoFilter = { name: "account", label: "Account of the demo" } as const;

export function Log({ api, address }: ViewProps): ComponentChild {
  const { query } = address;
  const { value: page, error } = useEntries(api, query, pageSize, { withNeighbours: true });
  const from = readIndex(query.from);
  const before = readIndex(query.before);
  const isLive = from === undefined && before === undefined;
  const newest = page?.entries.at(0)?.index;
  const at = (place: { readonly from?: number; readonly before?: number }): string =>
    hrefWith(address, { from: place.from?.toString(), before: place.before?.toString() });
  const place = from === undefined ? `before entry ${count(before ?? 0)}` : `from entry ${count(from)}`;
  const onChange = (): void => {
    location.hash = hrefWith(address, { reports: query.reports === "1" ? undefined : "1" });
  };
  const reports = h("input", { type: "checkbox", checked: query.reports === "1", onChange });
  return panel(
    ["Log ", isLive ? h("span", { class: "live" }, "live") : h("small", null, place)],
    h("label", { class: "switch" }, reports, "Show the validators' clocks and states"),
    filterForm(address, query.account === undefined ? filters : [...filters, demoFilter], ["from", "before"]),
    pager({
      Oldest: from !== 1 && at({ from: 1 }),
      Earlier: page?.earlier !== undefined && at({ before: page.earlier }),
      Later: page?.later !== undefined && at({ from: page.later }),
      Newest: !isLive && at({}),
      Pause: isLive && newest !== undefined && at({ before: newest + 1 }),
    }),
    h(EntryList, { page, error }),
  );
}

/** One page, with its newest entry first. It begins at the query's `from`, or ends at `before` or at the end of the log. */
export function useEntries(api: Api, query: Query, limit: number, { withNeighbours }: Wanted = {}): Polled<Page> {
  const { by, module, account, since, until, reports, from, before } = query;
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
    const options = { ...filter, text: true, typed: true, reports: reports === "1" };
    const start = readIndex(from);
    const end = readIndex(before);
    const found = await (start === undefined
      ? api.entriesBefore(end ?? Number.MAX_SAFE_INTEGER, limit, options)
      : api.entriesFrom(start, limit, options));
    const neighbours = withNeighbours === true && (await neighboursOf(api, found, { start, end }, options));
    return { entries: found.toReversed(), types: await api.types(modulesOf(found)), ...neighbours };
  }, [api, by, client, module, account, since, until, reports, from, before, limit, withNeighbours]);
  // A filter may make the gateway read its whole log.
  return usePolling(ask, (by ?? module ?? account ?? since ?? until) === undefined ? 1_000 : 15_000);
}

/** Asks for one entry on each side. A page's length proves nothing, since the gateway also limits its bytes. */
async function neighboursOf(
  api: Api,
  found: readonly Entry[],
  { start, end }: { readonly start: number | undefined; readonly end: number | undefined },
  filter: EntryFilter,
): Promise<Neighbours> {
  const earlier = start ?? found.at(0)?.index;
  const newest = found.at(-1)?.index;
  const later = start === undefined ? end : newest && newest + 1;
  const hasEarlier = earlier !== undefined && earlier > 1 && (await api.entriesBefore(earlier, 1, filter)).length > 0;
  const hasLater = later !== undefined && (await api.entriesFrom(later, 1, filter)).length > 0;
  return { ...(hasEarlier && { earlier }), ...(hasLater && { later }) };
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
  return rows.length === 0 ? h("p", { class: "empty" }, "No entries.") : h("ol", { class: "entries" }, rows);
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
  if (repeat === true) return "no effect: repeated or too late";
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
