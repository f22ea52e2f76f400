/** The proof that an entry is committed, checked here and not by the gateway. */

import { type ComponentChild, h } from "preact";
import { useContext } from "preact/hooks";
import { checkProof, type GenesisFile, type Proof, type Proven } from "../../sdk/index.ts";
import type { Api } from "./api.ts";
import { count, messageOf, plural } from "./format.ts";
import { facts } from "./parts.ts";
import { useLoaded } from "./polling.ts";
import { Members } from "./values.ts";

type Checked = { readonly genesis: GenesisFile; readonly proof: Proof; readonly proven: Proven };

export function Certificate({ api, index }: { readonly api: Api; readonly index: number }): ComponentChild {
  const { value, error } = useLoaded(() => check(api, index), [api, index]);
  const box = (kind: string, verdict: string, more?: ComponentChild): ComponentChild =>
    h("div", { class: `certificate certificate-${kind}` }, h("p", { class: "verdict", role: "status" }, verdict), more);
  if (value === undefined)
    return box("checking", error === undefined ? "Checking the signatures…" : `No proof yet: ${messageOf(error)}`);
  if (typeof value === "string") return box("wrong", `The proof is wrong: ${value}`);
  const verdict = `Committed: a quorum of ${plural(value.proven.signers.length, "validator")} signed. This page checked the signatures.`;
  return box("proven", verdict, h(Facts, value));
}

/** Or why the proof is wrong. */
async function check({ ledger }: Api, index: number): Promise<Checked | string> {
  const [genesis, proof] = await Promise.all([ledger.genesis(), ledger.proof(index)]);
  const checked = checkProof(genesis, proof);
  if (!checked.ok) return checked.reason;
  return checked.value.index === index ? { genesis, proof, proven: checked.value } : "it is that of another entry";
}

function Facts({ proven, proof, genesis }: Checked): ComponentChild {
  const present = useContext(Members).filter(({ role }) => role === "validator");
  const nameOf = (id: number) => [...present, ...genesis.validators].find((one) => one.id === id)?.name ?? `node ${id}`;
  const { certificate } = proof;
  return facts([
    ["Validators", proven.signers.map((id) => h("span", { key: id, class: "signer" }, nameOf(id)))],
    ["Certificate", `for index ${count(certificate.index)} in term ${count(certificate.term)}`],
    ["Log hash", h("code", null, certificate.hash)],
    ["Request", h("code", null, `${proven.client}/${proven.request}`)],
  ]);
}
