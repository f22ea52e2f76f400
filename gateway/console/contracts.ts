/** Published contracts: the rows of their tables, a form for each command, a box for queries, and their source. */
import { type ComponentChild, h } from "preact";
import { useContext, useState } from "preact/hooks";
import type { ModuleInterface, TableInterface } from "../../hopper/json/interface.ts";
import { resolveNames } from "../../hopper/json/member-names.ts";
import type { QueryResult } from "../../sdk/index.ts";
import { hrefOf } from "./address.ts";
import { Answered, useAnswer } from "./answer.ts";
import type { Api } from "./api.ts";
import { CallForm, membersList } from "./call-form.ts";
import { senderName } from "./entries.ts";
import { exampleQuery } from "./example-query.ts";
import { failure, missing, type ViewProps } from "./parts.ts";
import { useLoaded, usePolling } from "./polling.ts";
import { TableView } from "./table-view.ts";
import { Members } from "./values.ts";

/** Its commands are those of the command line. */
const demoPath = "demo/juno";

/** `signer` is the gateway's client, if it signs calls for this page. */
type Props = ViewProps & { readonly signer: number | undefined };

/** Shows `#/contracts/std/money` and `#/tables/std/money.purse`. */
export function Contracts({ api, address, signer }: Props): ComponentChild {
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
    h(Contract, { key: modules.find((one) => one.path === path)?.hash, api, address, signer, path, table }),
  );
}

type ContractProps = Props & { readonly path: string; readonly table: string | undefined };

function Contract({ api, address, signer, path, table }: ContractProps): ComponentChild {
  const members = useContext(Members);
  const { value: module, error } = useLoaded(() => api.module(path), [api, path]);
  if (module === undefined) return h("div", { class: "panel" }, missing(error));
  const { commands, tables } = module.interface;
  const signerName = senderName(members, signer ?? 0);
  const forms = commands.map((command, i) =>
    h(CallForm, {
      key: command.name,
      api,
      module: module.interface,
      command,
      signer: signerName,
      signature: module.commands[i] ?? command.name,
    }),
  );
  const hasForms = signer !== undefined && path !== demoPath && forms.length > 0;
  return h(
    "section",
    { class: "panel contract", "aria-labelledby": "contract-title" },
    h("h2", { id: "contract-title" }, path),
    h(Tables, { api, address, module: module.interface, name: table }),
    hasForms && h("div", { class: "offers" }, h("h3", null, `Commands, signed by ${signerName}`), forms),
    h(
      "datalist",
      { id: membersList },
      members.map(({ role, name }) => role === "client" && h("option", { value: name })),
    ),
    h(Question, {
      api,
      module: module.interface,
      table: tables.find((one) => table === undefined || one.name === table),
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
  readonly module: ModuleInterface;
  /** The one that the page shows. */
  readonly table: TableInterface | undefined;
};

function Question({ api, module, table }: QuestionProps): ComponentChild {
  const [text, setText] = useState("");
  const { answer, ask } = useAnswer();
  const members = useContext(Members);
  const { value: example } = useLoaded(async () => table && exampleQuery(api, members, module, table), [api, table]);
  const query = async (expression: string, receipt: boolean): Promise<QueryResult> => {
    const named = resolveNames(members, expression);
    if (!named.ok) throw new Error(named.reason);
    return api.ledger.query(module.path, named.value, { receipt });
  };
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
      h("input", {
        value: text,
        placeholder: "an expression in Hopper",
        autocomplete: "off",
        spellcheck: false,
        onInput,
      }),
    ),
    h("button", { disabled }, "Query"),
    h("button", { type: "button", disabled, onClick: () => ask(() => query(text, true)) }, "Prove"),
    example !== undefined &&
      h("p", { class: "examples" }, h("button", { type: "button", onClick: () => setText(example) }, example)),
    h(Answered, { api, answer }),
  );
}
