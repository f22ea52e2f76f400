/** Published contracts: the rows of their tables, a form for each command, a box for queries, and their source. */
import { type ComponentChild, h } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import type { QueryResult } from "../../sdk/index.ts";
import type { PublishedModule } from "../../sdk/types.ts";
import { Answered, useAnswer } from "./answer.ts";
import type { Api } from "./api.ts";
import { CallForm, membersList } from "./call-form.ts";
import { messageOf } from "./format.ts";
import { usePolling } from "./polling.ts";
import { TableView } from "./table-view.ts";
import { Members } from "./values.ts";

/** Its commands are those of the command line. */
const demoPath = "demo/juno";

export function Contracts({ api }: { readonly api: Api }): ComponentChild {
  const { value: modules, error } = usePolling(api.modules, 5_000);
  const [chosen, setChosen] = useState<string>();
  const path = chosen ?? (modules?.find((one) => one.path !== demoPath) ?? modules?.[0])?.path;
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
    h(Contract, { key: modules.find((one) => one.path === path)?.hash, api, path }),
  );
}

function Contract({ api, path }: { readonly api: Api; readonly path: string }): ComponentChild {
  const [module, setModule] = useState<PublishedModule>();
  const members = useContext(Members);
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    api.module(path).then(setModule, (error: unknown) => setProblem(messageOf(error)));
  }, [api, path]);
  if (module === undefined) return h("p", { class: "empty panel" }, problem ?? "Reading…");
  const { commands, tables } = module.interface;
  const forms = commands.map((command, i) =>
    h(CallForm, {
      key: command.name,
      api,
      module: module.interface,
      command,
      signature: module.commands[i] ?? command.name,
    }),
  );
  const hasForms = path !== demoPath && forms.length > 0;
  return h(
    "section",
    { class: "panel contract", "aria-labelledby": "contract-title" },
    h("h2", { id: "contract-title" }, path),
    h(Tables, { api, module: module.interface }),
    hasForms && h("div", { class: "offers" }, h("h3", null, "Commands, signed by the gateway's client"), forms),
    h(
      "datalist",
      { id: membersList },
      members.map(({ role, name }) => role === "client" && h("option", { value: name })),
    ),
    h(Question, {
      placeholder: `get ${tables[0]?.name ?? "table"}[…]`,
      query: (expression, receipt) => api.ledger.query(path, expression, { receipt }),
    }),
    h(
      "details",
      null,
      h("summary", null, "Source"),
      h("pre", { class: "source", tabIndex: 0, "aria-label": "Source" }, module.source),
    ),
  );
}

function Tables({ api, module }: { readonly api: Api; readonly module: ModuleInterface }): ComponentChild {
  const [table, setTable] = useState(module.tables[0]);
  if (table === undefined) return null;
  const tabs = module.tables.map((one) =>
    h(
      "button",
      { key: one.name, type: "button", "aria-current": one === table, onClick: () => setTable(one) },
      one.name,
    ),
  );
  return h(
    "div",
    null,
    h("div", { class: "tabs", role: "group", "aria-label": "Tables" }, tabs),
    h(TableView, { key: table.name, api, module, table, hasHistory: module.path !== demoPath }),
  );
}

type QuestionProps = {
  readonly placeholder: string;
  readonly query: (text: string, withReceipt: boolean) => Promise<QueryResult>;
};

function Question({ placeholder, query }: QuestionProps): ComponentChild {
  const [text, setText] = useState("");
  const { answer, ask } = useAnswer();
  const submit = (event: Event): void => {
    event.preventDefault();
    ask(() => query(text, false));
  };
  const onInput = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void =>
    setText(currentTarget.value);
  const disabled = text.trim() === "";
  return h(
    "form",
    { class: "question", onSubmit: submit },
    h(
      "label",
      null,
      "Query its state",
      h("input", { value: text, placeholder, autocomplete: "off", spellcheck: false, onInput }),
    ),
    h("button", { disabled }, "Query"),
    h("button", { type: "button", disabled, onClick: () => ask(() => query(text, true)) }, "Prove"),
    h(Answered, { answer }),
  );
}
