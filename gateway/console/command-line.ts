/** A line for commands, with examples to click, and the result of the last one. */
import { type ComponentChild, h } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Api } from "./api.ts";
import { repeatButton, SentView } from "./sent-view.ts";
import { useIntent } from "./use-intent.ts";

const examples = [
  "CreateAccount Acct1",
  "CreateAccount Acct2",
  "AdjustAccount Acct1 100000%1",
  "transfer(Acct1->Acct2, 1%1)",
] as const;

type Props = { readonly api: Api; readonly onResult: () => void };

export function CommandLine({ api, onResult }: Props): ComponentChild {
  const input = useRef<HTMLInputElement>(null);
  const [line, setLine] = useState("");
  const past = useRef<{ lines: string[]; at: number }>({ lines: [], at: 0 });
  const command = line.trim();
  const form = useIntent(api, command || undefined, {
    onResult: (sent, { ok }) => {
      // Text that was typed meanwhile stays.
      if (ok) setLine((now) => (now.trim() === sent ? "" : now));
      onResult();
    },
  });

  function submit(event: Event): void {
    event.preventDefault();
    const { lines } = past.current;
    if (lines.at(-1) !== command) lines.push(command);
    past.current.at = lines.length;
    form.send();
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
      { onSubmit: submit },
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
      h("button", { class: "primary", disabled: command === "" }, "Send"),
    ),
    exampleButtons((example) => {
      setLine(example);
      input.current?.focus();
    }),
    h(SentView, { api, sent: form.sent }),
    repeatButton(form),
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
