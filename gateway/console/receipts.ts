/** Checks a receipt's file in the browser. The file is sent nowhere. */
import { type ComponentChild, h } from "preact";
import { useContext, useState } from "preact/hooks";
import { isDisclosure } from "../../sdk/check-disclosure.ts";
import { checkReceipt, type Verified } from "../../sdk/index.ts";
import { membersOf } from "../../sdk/members.ts";
import { postingIn } from "../../sdk/readable-outcome.ts";
import type { Api } from "./api.ts";
import { count, messageOf, moment, readable } from "./format.ts";
import { type Fact, facts, isolated } from "./parts.ts";
import { modulesOf, type Types, typedCall, typedEvents, typedRow } from "./typing.ts";
import { briefly, callText, Difference, Members, nameOfKey } from "./values.ts";

type Valid = { readonly verified: Verified; readonly types: Types };
type Verdict = ({ readonly ok: true } & Valid) | { readonly ok: false; readonly reason: string };

async function verdictOn(api: Api, file: File): Promise<Verdict> {
  const read = await file
    .text()
    .then(JSON.parse)
    .catch(() => undefined);
  if (read === undefined) return { ok: false, reason: "the file is not JSON in UTF-8" };
  if (isDisclosure(read)) return { ok: false, reason: "this is the disclosure of a deal; check it with juno verify" };
  const receipt = read?.receipt ?? read;
  const genesis = await api.ledger.genesis();
  // The checks remember the changes of this genesis, so the receipt cannot leave out those that the gateway knows.
  const members = membersOf(genesis, await api.changes().catch(() => []));
  if (!members.ok) return members;
  const checked = checkReceipt(genesis, receipt);
  if (!checked.ok) return checked;
  const types = await api.types(modulesOf([checked.value]));
  const named = checkReceipt(genesis, receipt, types.modules.get(checked.value.call?.module ?? ""));
  return named.ok ? { ok: true, verified: named.value, types } : named;
}

export function Receipts({ api }: { readonly api: Api }): ComponentChild {
  const [problem, setProblem] = useState<string>();
  const [verdict, setVerdict] = useState<Verdict>();
  const choose = async ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): Promise<void> => {
    const file = currentTarget.files?.[0];
    setVerdict(undefined);
    setProblem(undefined);
    if (file !== undefined)
      await verdictOn(api, file).then(setVerdict, (error: unknown) => setProblem(messageOf(error)));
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
    problem !== undefined && h("p", { class: "said said-warning", role: "status" }, `Not checked: ${problem}`),
    verdict?.ok === false && h("p", { class: "said said-bad", role: "status" }, `Not valid: ${verdict.reason}`),
    verdict?.ok === true && h(Facts, verdict),
  );
}

function Facts({ verified, types }: Valid): ComponentChild {
  const members = useContext(Members);
  const { ok, index, trust, query, call, command, text, signedBy = [], events = [], rows = [], time } = verified;
  const refusal = ", and it shows a refusal";
  const typed = call && typedCall(types, call);
  const sent = typed === undefined ? command : callText(typed.name, typed.value, members, typed.typing);
  const posting = ok ? postingIn(members, verified) : undefined;
  const shown: readonly Fact[] = [
    ...(posting?.facts ?? []).map(([label, said]): Fact => [label, isolated(said)]),
    ...(posting?.legs ?? []).map(({ account, amount }): Fact => ["Leg", [isolated(account), " ", isolated(amount)]]),
    query === undefined ? ["Command", sent] : ["Query", `${query.module}: ${query.expression}`],
    ...signedBy.map((key) => ["Signer", nameOfKey(members, key) ?? key] as const),
    ...(time === undefined ? [] : [["Committed", `${moment(Date.parse(time))} at the latest`] as const]),
    ["Result", posting === undefined ? readable(text.split("\n")[0] ?? "") : "Posted"],
    ...typedEvents(types, events).map(
      ({ name, value, typing }): Fact => ["Event", callText(name, value, members, typing)],
    ),
    ...rows.map((row): Fact => {
      const { key, typing } = typedRow(types, row);
      const difference = h(Difference, { before: row.before, after: row.after, typing });
      return ["Row", [`${row.module}.${key.name}${briefly(key.value, members, key.typing)} `, difference]];
    }),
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
    facts(shown),
  );
}
