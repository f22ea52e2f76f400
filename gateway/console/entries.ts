/** The newest log entries, or those from an index on. A row opens to its certificate. */

import { type ComponentChild, h } from "preact";
import { useCallback, useContext, useRef, useState } from "preact/hooks";
import { senderOf } from "../../sdk/check-proof.ts";
import { type Change, type Entry, type GenesisFile, type HttpLedger, nameOfClient } from "../../sdk/index.ts";
import type { Member } from "./api.ts";
import { Certificate } from "./certificate.ts";
import { amount, count, messageOf, refusalOf } from "./format.ts";
import { usePolling } from "./polling.ts";
import { briefly, callText, Difference, Members } from "./values.ts";

const shownMax = 30;
const changesMax = 3;

type Props = {
  readonly ledger: HttpLedger;
  readonly genesis: GenesisFile | undefined;
  readonly commitIndex: number;
};

export function Entries({ ledger, genesis, commitIndex }: Props): ComponentChild {
  /** Undefined: the newest ones. */
  const [from, setFrom] = useState<number>();
  const [open, setOpen] = useState<number>();
  const [reports, setReports] = useState(false);
  const ask = useCallback(
    () => ledger.entries(from ?? -shownMax, shownMax, { text: true, typed: true, reports }),
    [ledger, from, reports],
  );
  const { value, error } = usePolling(ask, 1_000);
  // The list stands still while a row is open: in a flood it would be gone at once.
  const still = useRef<readonly Entry[]>([]);
  if (open === undefined && value !== undefined) still.current = from === undefined ? value.toReversed() : value;
  const entries = still.current;
  const newest = from === undefined ? (entries[0]?.index ?? 0) : (entries.at(-1)?.index ?? 0);
  const isLive = from === undefined && open === undefined;
  const others = Math.max(0, commitIndex - newest);
  return [
    h(Position, {
      note: isLive
        ? `live${others === 0 || !reports ? "" : `, ${count(others)} not shown`}`
        : others === 0
          ? "paused"
          : `${count(others)} newer`,
      isLive,
      onJump: (index: number | undefined) => {
        setOpen(undefined);
        setFrom(index);
      },
    }),
    h(
      "label",
      { class: "switch" },
      h("input", { type: "checkbox", checked: reports, onChange: () => setReports(!reports) }),
      "Show the validators' clocks and states",
    ),
    entries.length === 0
      ? h("p", { class: "empty" }, value === undefined ? waitingText(error) : emptyText(from))
      : null,
    h(
      "ol",
      { class: "entries" },
      entries.map((entry) =>
        h(Row, {
          key: entry.index,
          entry,
          ledger,
          genesis,
          isOpen: open === entry.index,
          onToggle: () => setOpen(open === entry.index ? undefined : entry.index),
        }),
      ),
    ),
  ];
}

function waitingText(error: unknown): string {
  return error === undefined ? "Reading the log…" : messageOf(error);
}

function emptyText(from: number | undefined): string {
  return from === undefined
    ? "No command yet. Choose an example above and send it."
    : "The log does not reach that index yet.";
}

type PositionProps = {
  readonly note: string;
  readonly isLive: boolean;
  readonly onJump: (index: number | undefined) => void;
};

function Position({ note, isLive, onJump }: PositionProps): ComponentChild {
  const [text, setText] = useState("");
  const index = /^\d{1,15}$/.test(text.replaceAll(",", "")) ? Number(text.replaceAll(",", "")) : undefined;
  return h(
    "form",
    {
      class: "position",
      onSubmit: (event: Event) => {
        event.preventDefault();
        if (index !== undefined) onJump(Math.max(1, index));
      },
    },
    h("h2", null, "Log"),
    h("span", { class: isLive ? "live" : "label" }, note),
    isLive
      ? null
      : h(
          "button",
          {
            type: "button",
            onClick: () => {
              setText("");
              onJump(undefined);
            },
          },
          "Follow",
        ),
    h("input", {
      "aria-label": "Go to index",
      placeholder: "Go to index",
      inputMode: "numeric",
      autocomplete: "off",
      value: text,
      onInput: (event: Event) => setText((event.currentTarget as HTMLInputElement).value),
    }),
  );
}

type RowProps = Pick<Props, "ledger" | "genesis"> & {
  readonly entry: Entry;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
};

function Row({ entry, ledger, genesis, isOpen, onToggle }: RowProps): ComponentChild {
  const { index, client, command, call, ok, repeat } = entry;
  const members = useContext(Members);
  const sender = senderOf(client);
  const name = members.find(({ role, id }) => role === sender.role && id === sender.id)?.name;
  const text = sender.isChange ? "a change of the configuration" : command;
  const kind = repeat === true ? "repeat" : ok === false ? "refused" : "fine";
  const id = `entry-${index}`;
  return h(
    "li",
    { class: `entry entry-${kind}` },
    h(
      "button",
      { type: "button", "aria-expanded": isOpen, "aria-controls": id, onClick: onToggle },
      h("span", { class: "entry-index" }, count(index)),
      h(
        "code",
        { class: "entry-command" },
        call === undefined ? text : callText(`${call.module}.${call.command}`, call.args, members),
      ),
      h("span", { class: "entry-result" }, resultOf(entry, members)),
      h("span", { class: "entry-client" }, name ?? (genesis && nameOfClient(genesis, client))),
    ),
    isOpen ? h(Certificate, { id, entry, ledger, genesis }) : null,
  );
}

function resultOf({ ok, repeat, text = "", changes = [], rows }: Entry, members: readonly Member[]): ComponentChild {
  if (repeat === true) return "repeats an earlier request";
  if (ok === false) return `refused: ${refusalOf(text)}`;
  const shown =
    rows
      ?.slice(0, changesMax)
      .map(({ table, key, before, after }) => [
        `${table}${briefly(key, members)} `,
        h(Difference, { before, after }),
      ]) ?? changes.slice(0, changesMax).map(textOf);
  const more = (rows ?? changes).length - shown.length;
  return [
    shown.map((change) => h("span", { class: "change" }, change)),
    more > 0 && h("small", null, `and ${count(more)} more`),
  ];
}

function textOf({ key, before, after }: Change): ComponentChild {
  if (after === null) return `${key} removed`;
  return [key, " ", before === null ? null : [h("i", null, amount(before)), " → "], h("b", null, amount(after))];
}
