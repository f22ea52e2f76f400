/** Small parts that several views share. */
import { type ComponentChild, h } from "preact";
import { useState } from "preact/hooks";
import { type Address, hrefOf, hrefWith, type Query } from "./address.ts";
import type { Api } from "./api.ts";
import { count, messageOf } from "./format.ts";
import { readAgain } from "./polling.ts";

export type ViewProps = { readonly api: Api; readonly address: Address };

export function link(href: string, ...content: ComponentChild[]): ComponentChild {
  return h("a", { href }, content);
}

/** A user's text, which cannot change the direction of the text around it. A line may break after a colon, as in an account's name. */
export function isolated(text: string): ComponentChild {
  return h(
    "bdi",
    null,
    text.split(/(?<=:)/).map((part, i) => [i > 0 && h("wbr", null), part]),
  );
}

export function entryLink(index: number): ComponentChild {
  return link(hrefOf(["entry", index]), count(index));
}

/** Stands for an answer that is not there: yet, or because of `error`. */
export function missing(error: unknown): ComponentChild {
  return error === undefined ? h("p", { class: "empty" }, "Reading…") : failure(error);
}

export function failure(error: unknown): ComponentChild {
  return error !== undefined && h("p", { class: "said said-bad", role: "alert" }, messageOf(error));
}

export function panel(title: ComponentChild, actions: ComponentChild, ...content: ComponentChild[]): ComponentChild {
  const header = h("header", null, h("h2", null, title), h("div", { class: "actions" }, actions));
  return h("section", { class: "panel view" }, header, content);
}

export type Fact = readonly [name: string, value: ComponentChild];

/** Leaves out facts whose value is undefined. */
export function facts(rows: readonly Fact[]): ComponentChild {
  const known = rows.filter(([, value]) => value !== undefined);
  return h(
    "dl",
    { class: "facts" },
    known.map(([name, value]) => h("div", null, h("dt", null, name), h("dd", { class: "change" }, value))),
  );
}

/** A title is a text, or a text and its column's class. */
export function table(
  label: string,
  titles: readonly (string | readonly [string, string])[],
  rows: readonly (readonly ComponentChild[])[],
): ComponentChild {
  const columns = titles.map((title) => (typeof title === "string" ? [title, ""] : title));
  const head = columns.map(([title, kind]) => h("th", { scope: "col", class: kind }, title));
  const body = rows.map((cells) =>
    h(
      "tr",
      null,
      cells.map((cell, i) => h("td", { class: columns[i]?.[1] }, cell)),
    ),
  );
  return h(
    "div",
    { class: "rows" },
    h("table", { "aria-label": label }, h("thead", null, h("tr", null, head)), h("tbody", null, body)),
  );
}

/** Links to other pages of a list; one without an address is left out. */
export function pager(links: Readonly<Record<string, string | false>>, note?: ComponentChild): ComponentChild {
  const shown = Object.entries(links).map(([text, href]) => href && h("a", { class: "button", href }, text));
  return h("p", { class: "pager" }, shown, h("small", null, note));
}

type Control = { readonly name: string; readonly label: string; readonly type?: string; readonly hint?: string };

/** A form whose controls are parameters of the address. `dropped` are those that a new choice makes void, such as a page's start. */
export function filterForm(address: Address, controls: readonly Control[], dropped: readonly string[]): ComponentChild {
  const onSubmit = (event: Event & { readonly currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    const given = [...new FormData(event.currentTarget)].map(([name, value]) => [name, String(value).trim()]);
    const changes: Query = Object.fromEntries([...dropped.map((name) => [name, undefined]), ...given]);
    location.hash = hrefWith(address, changes);
    // The choices may be the same as before.
    readAgain();
  };
  const inputs = controls.map(({ name, label, type = "text", hint }) => {
    const defaultValue = address.query[name] ?? "";
    const input = { key: defaultValue, name, type, defaultValue, placeholder: hint, autocomplete: "off" };
    return h("label", null, h("span", null, label), h("input", input));
  });
  return h("form", { class: "filters", onSubmit }, inputs, h("button", null, "Show"));
}

export type SavedFile = { readonly name: string; readonly content: Blob };

/** A button, because a link could not send the token. */
export function Download({
  text,
  load,
}: {
  readonly text: string;
  readonly load: () => Promise<SavedFile>;
}): ComponentChild {
  const [state, setState] = useState<{ readonly isBusy?: true; readonly error?: unknown }>({});
  const onClick = (): void => {
    setState({ isBusy: true });
    load()
      .then(save)
      .then(
        () => setState({}),
        (error: unknown) => setState({ error }),
      );
  };
  return [
    h("button", { type: "button", class: "primary", disabled: state.isBusy, onClick }, text),
    failure(state.error),
  ];
}

/** Long enough for the browser to have read the file. */
const fileKeptMs = 60_000;

function save({ name, content }: SavedFile): void {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), fileKeptMs);
}
