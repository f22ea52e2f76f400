/** Published contracts: the rows of their tables, a form for each command, a box for queries, and their source. */
import { type ComponentChild, h } from "preact";
import { useContext, useState } from "preact/hooks";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import type { QueryResult } from "../../sdk/index.ts";
import { hrefOf } from "./address.ts";
import { Answered, useAnswer } from "./answer.ts";
import type { Api } from "./api.ts";
import { CallForm, membersList } from "./call-form.ts";
import { failure, missing, type ViewProps } from "./parts.ts";
import { useLoaded, usePolling } from "./polling.ts";
import { TableView } from "./table-view.ts";
import { Members } from "./values.ts";

/** Its commands are those of the command line. */
const demoPath = "demo/juno";

type Props = ViewProps & { readonly mayCall: boolean };

/** Shows `#/contracts/std/money` and `#/tables/std/money.purse`. */
export function Contracts({ api, address, mayCall }: Props): ComponentChild {
  const { value: modules, error } = usePolling(api.modules, 5_000);
  const [chosen, table] = address.path.slice(1).join("/").split(".");
  const path = chosen || (modules?.find((one) => one.path !== demoPath) ?? modules?.[0])?.path;
  if (modules === undefined) return h("div", { class: "panel" }, missing(error));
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
          "a",
          { key: one.path, href: hrefOf(["contracts", ...one.path.split("/")]), "aria-current": one.path === path },
          one.path,
        ),
      ),
    ),
    h(Contract, { key: modules.find((one) => one.path === path)?.hash, api, address, mayCall, path, table }),
  );
}

type ContractProps = Props & { readonly path: string; readonly table: string | undefined };

function Contract({ api, address, mayCall, path, table }: ContractProps): ComponentChild {
  const members = useContext(Members);
  const { value: module, error } = useLoaded(() => api.module(path), [api, path]);
  if (module === undefined) return h("div", { class: "panel" }, missing(error));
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
  const hasForms = mayCall && path !== demoPath && forms.length > 0;
  return h(
    "section",
    { class: "panel contract", "aria-labelledby": "contract-title" },
    h("h2", { id: "contract-title" }, path),
    h(Tables, { api, address, module: module.interface, name: table }),
    hasForms && h("div", { class: "offers" }, h("h3", null, "Commands, signed by the gateway's client"), forms),
    h(
      "datalist",
      { id: membersList },
      members.map(({ role, name }) => role === "client" && h("option", { value: name })),
    ),
    h(Question, {
      api,
      placeholder: `get ${tables[0]?.name ?? "table"}[…]`,
      query: (expression, receipt) => api.ledger.query(path, expression, { receipt }),
    }),
    h(
      "details",
      null,
      h("summary", null, "Source"),
      h("p", { class: "hint raw" }, "Hash ", h("code", null, module.hash)),
      h("pre", { class: "source", tabIndex: 0, "aria-label": "Source" }, module.source),
    ),
  );
}

type TablesProps = ViewProps & { readonly module: ModuleInterface; readonly name: string | undefined };

function Tables({ api, address, module, name }: TablesProps): ComponentChild {
  const table = module.tables.find((one) => name === undefined || one.name === name);
  if (table === undefined) return name !== undefined && failure(`${module.path} has no table ${JSON.stringify(name)}.`);
  const tabs = module.tables.map((one) => {
    const href = hrefOf(["tables", ...`${module.path}.${one.name}`.split("/")]);
    return h("a", { key: one.name, href, "aria-current": one === table }, one.name);
  });
  return h(
    "div",
    { class: "contract" },
    h("div", { class: "tabs", role: "group", "aria-label": "Tables" }, tabs),
    h(TableView, { key: table.name, api, address, module, table, hasHistory: module.path !== demoPath }),
  );
}

type QuestionProps = {
  readonly api: Api;
  readonly placeholder: string;
  readonly query: (text: string, withReceipt: boolean) => Promise<QueryResult>;
};

function Question({ api, placeholder, query }: QuestionProps): ComponentChild {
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
    h(Answered, { api, answer }),
  );
}
