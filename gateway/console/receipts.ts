/** Checks a receipt's file in the browser. The file is sent nowhere. */
import { type ComponentChild, h } from "preact";
import { useContext, useState } from "preact/hooks";
import { isDisclosure } from "../../sdk/check-disclosure.ts";
import { checkReceipt, type GenesisFile, type Verified } from "../../sdk/index.ts";
import { membersOf } from "../../sdk/members.ts";
import type { Api } from "./api.ts";
import { count, readable } from "./format.ts";
import { briefly, callText, Difference, Members, nameOfKey } from "./values.ts";

type Verdict = ReturnType<typeof checkReceipt>;

async function verdictOn(api: Api, genesis: GenesisFile, file: File): Promise<Verdict> {
  const read = await file
    .text()
    .then(JSON.parse)
    .catch(() => undefined);
  if (read === undefined) return { ok: false, reason: "the file is not JSON in UTF-8" };
  if (isDisclosure(read)) return { ok: false, reason: "this is the disclosure of a deal; check it with juno verify" };
  const receipt = read?.receipt ?? read;
  // The checks remember the changes of this genesis, so the receipt cannot leave out those that the gateway knows.
  const members = membersOf(genesis, await api.changes().catch(() => []));
  if (!members.ok) return members;
  const checked = checkReceipt(genesis, receipt);
  const path = checked.ok ? checked.value.call?.module : undefined;
  const called = path === undefined ? undefined : await api.module(path).catch(() => undefined);
  return called === undefined ? checked : checkReceipt(genesis, receipt, called.interface);
}

export function Receipts({ api, genesis }: { readonly api: Api; readonly genesis: GenesisFile }): ComponentChild {
  const [verdict, setVerdict] = useState<Verdict>();
  const choose = async ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): Promise<void> => {
    const file = currentTarget.files?.[0];
    setVerdict(undefined);
    if (file !== undefined) setVerdict(await verdictOn(api, genesis, file));
  };
  return h(
    "section",
    { class: "panel contract" },
    h("label", null, h("h2", null, "Check a receipt"), h("input", { type: "file", accept: ".json", onChange: choose })),
    h(
      "p",
      { class: "hint" },
      "This page checks the signatures against this gateway's genesis. With your own copy: ",
      h("code", null, "juno verify FILE"),
    ),
    verdict?.ok === false && h("p", { class: "said said-bad", role: "status" }, `Not valid: ${verdict.reason}`),
    verdict?.ok === true && h(Facts, { verified: verdict.value }),
  );
}

function Facts({ verified }: { readonly verified: Verified }): ComponentChild {
  const members = useContext(Members);
  const { ok, index, trust, query, call, command, text, signedBy = [], events = [], rows = [], time } = verified;
  const refusal = verified.isResultProved === false ? ", but without the result" : ", and it shows a refusal";
  const sent = call === undefined ? command : callText(`${call.module}.${call.command}`, call.args, members);
  const facts: readonly (readonly [string, ComponentChild])[] = [
    query === undefined ? ["Command", sent] : ["Query", `${query.module}: ${query.expression}`],
    ...signedBy.map((key) => ["Signer", nameOfKey(members, key) ?? key] as const),
    ...(time === undefined ? [] : [["Committed by", time] as const]),
    ["Result", readable(text.split("\n")[0] ?? "")],
    ...events.map(({ module, name, fields }) => ["Event", callText(`${module}.${name}`, fields, members)] as const),
    ...rows.map(
      ({ module, table, key, before, after }) =>
        ["Row", [`${module}.${table}${briefly(key, members)} `, h(Difference, { before, after })]] as const,
    ),
    ["Trust", trust.restsOnText],
  ];
  return h(
    "div",
    { class: `certificate certificate-${ok ? "proven" : "wrong"}` },
    h(
      "p",
      { class: "verdict", role: "status" },
      `Valid${ok ? "" : refusal}: at entry ${count(index)}, signed by ${trust.signedText}.`,
    ),
    h(
      "dl",
      null,
      facts.map(([name, value]) => h("div", null, h("dt", null, name), h("dd", { class: "change" }, value))),
    ),
  );
}
