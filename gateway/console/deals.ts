/** Lists the private deals of this gateway's party, with their steps. Calls and names of documents are partners' texts, and stay text. */
import { type ComponentChild, h } from "preact";
import { useCallback, useContext, useEffect, useMemo, useState } from "preact/hooks";
import { memberOf } from "../../hopper/json/interface.ts";
import { GatewayError } from "../../sdk/errors.ts";
import type { Gateway } from "../../sdk/http.ts";
import type { DealPage, DealParty, DealState, DealStep, DealStepPage } from "../../sdk/types.ts";
import { type Address, hrefOf, hrefWith } from "./address.ts";
import { count, second } from "./format.ts";
import { openPageGateway } from "./page-gateway.ts";
import { failure } from "./parts.ts";
import { usePolling } from "./polling.ts";
import { briefly, callText, Members } from "./values.ts";

/** Deals need a token also where the rest of the console does not, so this view keeps one of its own. */
const tokenKey = "juno-deal-token";
const pollMs = 2_000;
const pageSize = 25;

/** By the gateway's code. */
const tokenRefusals: Readonly<Record<string, string>> = {
  "no-token": "The gateway does not know that token: it is wrong, or was revoked.",
  "no-scope": "That token does not have this scope.",
};

export function Deals({
  address,
  token,
}: {
  readonly address: Address;
  readonly token: string | undefined;
}): ComponentChild {
  const [ownToken, setOwnToken] = useState(sessionStorage.getItem(tokenKey) ?? undefined);
  const gateway = useMemo(() => openPageGateway(ownToken ?? token), [ownToken, token]);
  const { value: deals, error } = usePolling(
    useMemo(() => dealReader(gateway), [gateway]),
    pollMs,
  );
  const [shown, setShown] = useState(pageSize);
  const onToken = (given: string): void => {
    sessionStorage.setItem(tokenKey, given);
    setOwnToken(given);
  };
  const refusalNow = error instanceof GatewayError ? tokenRefusals[error.code] : undefined;
  const needsToken = refusalNow !== undefined;
  const [refusal, setRefusal] = useState<string>();
  // A token of this view that no longer works must not hide the deals from the console's main token.
  useEffect(() => {
    if (ownToken === undefined || refusalNow === undefined) return;
    sessionStorage.removeItem(tokenKey);
    setOwnToken(undefined);
    setRefusal(refusalNow);
  }, [ownToken, refusalNow]);
  return h(
    "section",
    { class: "panel contract", "aria-label": "Deals" },
    h("h2", null, "Private deals"),
    needsToken
      ? h(DealToken, { refusal, onToken })
      : [
          deals === undefined && failure(error),
          deals?.length === 0 &&
            h("p", { class: "hint" }, "This party has no deals. ", h("code", null, "juno deal open"), " opens one."),
          deals
            ?.filter(({ id }, i) => i < shown || id === address.query.deal)
            .map((deal) => h(DealItem, { key: deal.id, address, gateway, deal })),
          (deals?.length ?? 0) > shown &&
            h(
              "p",
              { class: "pager" },
              h("button", { type: "button", onClick: () => setShown(shown + pageSize) }, "More deals"),
            ),
        ],
  );
}

/** Each call asks only for the deals that have changed, and returns all, the newest change first. */
function dealReader({ json }: Gateway): () => Promise<readonly DealState[]> {
  const known = new Map<string, DealState>();
  let after = 0;
  return async () => {
    for (;;) {
      const { deals, next } = await json<DealPage>(`/v1/deals?after=${after}`);
      for (const deal of deals) known.set(deal.id, deal);
      if (next === null) return [...known.values()].sort((a, b) => b.changed - a.changed);
      after = next;
    }
  };
}

function DealToken({
  refusal,
  onToken,
}: {
  readonly refusal: string | undefined;
  readonly onToken: (token: string) => void;
}): ComponentChild {
  const [token, setToken] = useState("");
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    onToken(token.trim());
  };
  const onInput = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void =>
    setToken(currentTarget.value);
  return h(
    "form",
    { onSubmit },
    h(
      "p",
      { class: "hint" },
      "Deals need a token with the scope deal-read, from ",
      h("code", null, "juno gateway token"),
      ".",
    ),
    refusal && h("p", { class: "said said-bad", role: "alert" }, refusal),
    h("label", null, "Token for deals ", h("input", { type: "password", value: token, onInput })),
    " ",
    h("button", { class: "primary", disabled: token.trim() === "" }, "Show the deals"),
  );
}

function nameOf({ name, principal }: DealParty): string {
  return name ?? `${principal.slice(0, 12)}…`;
}

type DealProps = { readonly address: Address; readonly gateway: Gateway; readonly deal: DealState };

function DealItem({ address, gateway, deal }: DealProps): ComponentChild {
  const isOpen = address.query.deal === deal.id;
  const onClick = (event: Event): void => {
    event.preventDefault();
    location.hash = hrefOf(["deals"], { deal: isOpen ? undefined : deal.id });
  };
  const { id, parties, contract, state, steps } = deal;
  const kind = state === "open" ? (contract?.path ?? "documents") : state;
  return h(
    "details",
    { open: isOpen },
    h(
      "summary",
      { onClick },
      h("code", { title: id }, id.slice(0, 8)),
      ` ${kind}: ${parties.map(nameOf).join(", ")}; last step ${count(steps)}`,
    ),
    isOpen && h(Steps, { address, gateway, deal }),
  );
}

function Steps({ address, gateway: { json }, deal: { id, steps: last } }: DealProps): ComponentChild {
  const chosen = /^\d{1,15}$/.test(address.query.from ?? "") ? Number(address.query.from) : undefined;
  const setChosen = (step: number | undefined): void => {
    location.hash = hrefWith(address, { from: step?.toString() });
  };
  const from = chosen ?? Math.max(last + 1 - pageSize, 0);
  // The list shows a partner's declaration only with the deal's next change here.
  const ask = useCallback(
    () =>
      Promise.all([
        json<DealStepPage>(`/v1/deals/${id}/steps?from=${from}&limit=${pageSize}`),
        json<DealState>(`/v1/deals/${id}`),
      ]),
    [json, id, from],
  );
  const { value, error } = usePolling(ask, pollMs);
  if (value === undefined) return failure(error);
  const [{ steps, next }, { erasures }] = value;
  const heads = ["Step", "By", "Time", "Call", "Public payments", "Documents"].map((name) => h("th", null, name));
  return [
    h(
      "div",
      { class: "rows" },
      h(
        "table",
        null,
        h("thead", null, h("tr", null, heads)),
        h(
          "tbody",
          null,
          steps.map((step) => h(StepRow, { key: step.step, step })),
        ),
      ),
    ),
    (from > 0 || next !== null) &&
      h(
        "p",
        { class: "pager" },
        h(
          "button",
          { type: "button", disabled: from === 0, onClick: () => setChosen(Math.max(from - pageSize, 0)) },
          "Earlier",
        ),
        h("button", { type: "button", disabled: next === null, onClick: () => setChosen(next ?? from) }, "Later"),
      ),
    erasures.map(({ by, seal }) =>
      h(
        "p",
        { class: "hint" },
        `${nameOf(by)} has erased ${seal === id ? "the whole deal" : `the document ${seal.slice(0, 8)}`}.`,
      ),
    ),
  ];
}

function StepRow({ step: { step, by, time, call, payments, documents } }: { readonly step: DealStep }): ComponentChild {
  const members = useContext(Members);
  const lines = (texts: readonly string[]): ComponentChild =>
    h(
      "td",
      null,
      texts.map((text) => h("div", null, h("bdi", null, text))),
    );
  const paid = payments.map((one) => {
    const [n, u, to] = ["n", "u", "to"].map((name) => briefly(memberOf(one, name) ?? "", members));
    return `${n} of ${u} to ${to}`;
  });
  return h(
    "tr",
    null,
    lines([count(step)]),
    lines([nameOf(by)]),
    lines([second(time)]),
    lines(call === undefined ? (step === 0 ? ["opened"] : []) : [callText(call.command, call.args, members)]),
    lines(paid),
    lines(
      documents.map(
        ({ seal, state, name }) => `${seal.slice(0, 8)} ${name === undefined ? state : JSON.stringify(name)}`,
      ),
    ),
  );
}
