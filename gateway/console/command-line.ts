/** A line for commands, with examples to click, and the result of the last one. */
import { type ComponentChild, h } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Account } from "../../sdk/index.ts";
import { earlierNote, failureOf, type Notice, waiting } from "./answer.ts";
import type { Api } from "./api.ts";
import { count, latency, readable, refusalOf } from "./format.ts";
import type { Sent } from "./open-commands.ts";

const examples = [
  "CreateAccount Acct1",
  "CreateAccount Acct2",
  "AdjustAccount Acct1 100000%1",
  "transfer(Acct1->Acct2, 1%1)",
] as const;

type Said = Notice | { readonly kind: "good"; readonly result: Sent; readonly ms: number };

type Props = { readonly api: Api; readonly accounts: readonly Account[]; readonly onSent: () => void };

export function CommandLine({ api, accounts, onSent }: Props): ComponentChild {
  const input = useRef<HTMLInputElement>(null);
  const [line, setLine] = useState("");
  const [said, setSaid] = useState<Said>();
  const past = useRef<{ lines: string[]; at: number }>({ lines: [], at: 0 });

  async function send(command: string): Promise<void> {
    if (command === "" || said?.kind === "waiting") return;
    past.current = { lines: [...past.current.lines, command], at: past.current.lines.length + 1 };
    setSaid(waiting);
    const startedAt = performance.now();
    try {
      const result = await api.commands.send(command);
      const existing = accounts.map(({ name }) => name);
      const refusal = `${result.isEarlier ? earlierNote : ""}Refused: ${refusalOf(result.text, existing)}`;
      setSaid(result.ok ? { kind: "good", result, ms: performance.now() - startedAt } : { kind: "bad", text: refusal });
      // Text that was typed meanwhile stays.
      if (result.ok) setLine((now) => (now.trim() === command ? "" : now));
    } catch (error) {
      setSaid(failureOf(error));
    }
    onSent();
    input.current?.focus();
  }

  /** The arrow keys go through earlier lines, as in a shell. */
  function recall(event: KeyboardEvent): void {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const { lines, at } = past.current;
    past.current.at = Math.max(0, Math.min(lines.length, at + step));
    setLine(lines[past.current.at] ?? "");
  }

  return h(
    "div",
    { class: "command" },
    h(
      "form",
      {
        onSubmit: (event: Event) => {
          event.preventDefault();
          void send(line.trim());
        },
      },
      h("label", { for: "command" }, "Command"),
      h("input", {
        id: "command",
        ref: input,
        value: line,
        placeholder: examples[0],
        autocomplete: "off",
        autocapitalize: "off",
        spellcheck: false,
        onInput: (event: Event) => setLine((event.currentTarget as HTMLInputElement).value),
        onKeyDown: recall,
      }),
      h("button", { class: "primary", disabled: line.trim() === "" || said?.kind === "waiting" }, "Send"),
    ),
    exampleButtons((example) => {
      setLine(example);
      input.current?.focus();
    }),
    h(
      "output",
      { class: `said said-${said?.kind ?? "none"}`, for: "command" },
      said === undefined ? null : textOf(said),
    ),
  );
}

/** A button for each example; `choose` puts it into the line. */
function exampleButtons(choose: (example: string) => void): ComponentChild {
  return h(
    "p",
    { class: "examples" },
    examples.map((example) => h("button", { key: example, type: "button", onClick: () => choose(example) }, example)),
  );
}

function textOf(said: Said): ComponentChild {
  if (said.kind !== "good") return said.text;
  const { index, text, nodes, isEarlier } = said.result;
  const [first = ""] = text.split("\n");
  // The list of all accounts begins with an empty line.
  const isList = first === "";
  const ids = nodes.toSorted((a, b) => a - b).join(" and ");
  const agreed = nodes.length === 1 ? `node ${ids} agrees` : `nodes ${ids} agree`;
  return [
    isEarlier && earlierNote,
    h("strong", null, isList ? "Done" : readable(first)),
    ` at index ${count(index)} after ${latency(said.ms)}, ${agreed}`,
    isList && h("pre", { tabIndex: 0, "aria-label": "Result" }, readable(text.trim())),
  ];
}
