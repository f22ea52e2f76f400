/** Published contracts: what each offers, its source, and a box for questions to its state. */
import { type ComponentChild, h } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Refused, type Result } from "../../sdk/index.ts";
import type { Api, Module } from "./api.ts";
import { count, messageOf } from "./format.ts";
import { usePolling } from "./polling.ts";

/** Its commands are those of the command line. */
const demoPath = "demo/juno";

export function Contracts({ api }: { readonly api: Api }): ComponentChild {
  const { value: modules, error } = usePolling(api.modules, 5_000);
  const [chosen, setChosen] = useState<string>();
  const path = chosen ?? modules?.[0]?.path;
  if (modules === undefined)
    return h("p", { class: "empty panel" }, error === undefined ? "Reading…" : messageOf(error));
  if (path === undefined) {
    const command = h("code", null, "npx juno contract publish std/money");
    return h("p", { class: "empty panel" }, "No contract is published yet. To publish one: ", command);
  }
  return h(
    "div",
    { class: "contracts" },
    h(
      "nav",
      { class: "panel", "aria-label": "Contracts" },
      modules.map((one) =>
        h(
          "button",
          { key: one.path, type: "button", "aria-current": one.path === path, onClick: () => setChosen(one.path) },
          one.path,
        ),
      ),
    ),
    h(Contract, { key: path, api, path }),
  );
}

function Contract({ api, path }: { readonly api: Api; readonly path: string }): ComponentChild {
  const [module, setModule] = useState<Module>();
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    api.module(path).then(setModule, (error: unknown) => setProblem(messageOf(error)));
  }, [api, path]);
  return h(
    "section",
    { class: "panel contract", "aria-labelledby": "contract-title" },
    h("h2", { id: "contract-title" }, path),
    problem === undefined ? null : h("p", { class: "said said-bad" }, problem),
    list("Commands", module?.commands),
    list("Tables", module?.tables),
    h(Question, {
      title: "Query its state",
      placeholder: `get ${nameOf(module?.tables, "table")}[…]`,
      button: "Query",
      ask: (expression) => api.ledger.query(path, expression),
    }),
    path === demoPath
      ? null
      : h(Question, {
          title: "Call a command, signed by the gateway's client",
          placeholder: `${nameOf(module?.commands, "command")}(…)`,
          button: "Call",
          ask: (command) => api.ledger.send({ module: path, command }),
        }),
    module?.source === undefined
      ? null
      : h("pre", { class: "source", tabIndex: 0, "aria-label": "Source" }, module.source),
  );
}

/** The name that begins a signature. */
function nameOf(signatures: readonly string[] | undefined, missing: string): string {
  return /^\w+/.exec(signatures?.[0] ?? "")?.[0] ?? missing;
}

function list(title: string, items: readonly string[] | undefined): ComponentChild {
  if (items === undefined || items.length === 0) return null;
  const shown = items.map((item) => h("li", { key: item }, h("code", null, item)));
  return h("div", { class: "offers" }, h("h3", null, title), h("ul", null, shown));
}

type Answer = Pick<Result, "index" | "ok" | "text">;

type QuestionProps = {
  readonly title: string;
  readonly placeholder: string;
  readonly button: string;
  readonly ask: (text: string) => Promise<Answer>;
};

function Question({ title, placeholder, button, ask }: QuestionProps): ComponentChild {
  const [text, setText] = useState("");
  const [answer, setAnswer] = useState<Answer | string>();
  async function submit(event: Event): Promise<void> {
    event.preventDefault();
    setAnswer("…");
    try {
      setAnswer(await ask(text));
    } catch (error) {
      setAnswer(error instanceof Refused ? error.result : messageOf(error));
    }
  }
  return h(
    "form",
    { class: "question", onSubmit: submit },
    h(
      "label",
      null,
      title,
      h("input", {
        value: text,
        placeholder,
        autocomplete: "off",
        spellcheck: false,
        onInput: (event: Event) => setText((event.currentTarget as HTMLInputElement).value),
      }),
    ),
    h("button", { disabled: text.trim() === "" }, button),
    h("output", null, answer === undefined ? null : answerText(answer)),
  );
}

function answerText(answer: Answer | string): ComponentChild {
  if (typeof answer === "string") return answer;
  return [h("code", { class: answer.ok ? "" : "said-bad" }, answer.text), ` at index ${count(answer.index)}`];
}
