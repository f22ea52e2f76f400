/** The proof that an entry is committed, checked here and not by the gateway. */

import { type ComponentChild, h } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import { checkProof, type Entry, type GenesisFile, type HttpLedger, type Proof, type Proven } from "../../sdk/index.ts";
import { count, messageOf, readable } from "./format.ts";
import { Members } from "./values.ts";

type State =
  | { readonly kind: "checking" }
  | { readonly kind: "proven"; readonly proven: Proven; readonly proof: Proof; readonly ms: number }
  | { readonly kind: "later" | "wrong"; readonly text: string };

type Props = {
  readonly id: string;
  readonly entry: Entry;
  readonly ledger: HttpLedger;
  readonly genesis: GenesisFile | undefined;
};

export function Certificate({ id, entry, ledger, genesis }: Props): ComponentChild {
  const [state, setState] = useState<State>({ kind: "checking" });
  useEffect(() => {
    if (genesis === undefined) return;
    let isShown = true;
    void stateOf(ledger, genesis, entry.index).then((next) => {
      if (isShown) setState(next);
    });
    return () => {
      isShown = false;
    };
  }, [ledger, genesis, entry.index]);
  return h(
    "div",
    { id, class: `certificate certificate-${state.kind}` },
    h("p", { class: "verdict", role: "status" }, verdictOf(state)),
    state.kind === "proven" ? h(Facts, { ...state, genesis }) : null,
    h("pre", null, entry.command, entry.text === undefined ? "" : `\n\n${readable(entry.text)}`),
  );
}

async function stateOf(ledger: HttpLedger, genesis: GenesisFile, index: number): Promise<State> {
  try {
    const proof = await ledger.proof(index);
    const startedAt = performance.now();
    const checked = checkProof(genesis, proof);
    if (!checked.ok) return { kind: "wrong", text: `The proof is wrong: ${checked.reason}` };
    return { kind: "proven", proven: checked.value, proof, ms: performance.now() - startedAt };
  } catch (error) {
    return { kind: "later", text: `No proof yet: ${messageOf(error)}` };
  }
}

function verdictOf(state: State): string {
  if (state.kind === "checking") return "Checking the signatures…";
  if (state.kind !== "proven") return state.text;
  const { signers } = state.proven;
  return `Committed: a quorum of ${signers.length} validators signed. This page checked their signatures.`;
}

function Facts({
  proven,
  proof,
  genesis,
}: Extract<State, { kind: "proven" }> & Pick<Props, "genesis">): ComponentChild {
  const present = useContext(Members).filter(({ role }) => role === "validator");
  const nameOf = (id: number) =>
    [...present, ...(genesis?.validators ?? [])].find((one) => one.id === id)?.name ?? `node ${id}`;
  const { certificate } = proof;
  const rows: readonly (readonly [string, ComponentChild])[] = [
    ["Signed by", proven.signers.map((id) => h("span", { key: id, class: "signer" }, nameOf(id)))],
    ["Certificate", `for index ${count(certificate.index)} in term ${count(certificate.term)}`],
    ["Log hash", h("code", null, certificate.hash)],
    ["Request", h("code", null, `${proven.client}/${proven.request}`)],
  ];
  return h(
    "dl",
    null,
    rows.map(([name, value]) => h("div", { key: name }, h("dt", null, name), h("dd", null, value))),
  );
}
