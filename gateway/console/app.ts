/** The page: polls the gateway, and shows the cluster, the ledger and the contracts. */

import { type ComponentChild, h } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { GatewayError, type GenesisFile } from "../../sdk/index.ts";
import { Accounts } from "./accounts.ts";
import { type Api, openApi } from "./api.ts";
import { Chart } from "./chart.ts";
import { viewOf } from "./cluster-view.ts";
import { CommandLine } from "./command-line.ts";
import { commitLatency } from "./commit-latency.ts";
import { Contracts } from "./contracts.ts";
import { Deals } from "./deals.ts";
import { Entries } from "./entries.ts";
import { Flood } from "./flood.ts";
import { latency } from "./format.ts";
import { advance, emptyHistory, type History } from "./history.ts";
import { NodeCards } from "./node-cards.ts";
import { healthOf, Overview } from "./overview.ts";
import { usePolling } from "./polling.ts";
import { Receipts } from "./receipts.ts";
import { TokenForm } from "./token-form.ts";
import { Members } from "./values.ts";

const tokenKey = "juno-token";
const tabs = ["ledger", "contracts", "deals", "receipts"] as const;

export function App(): ComponentChild {
  const [token, setToken] = useState(sessionStorage.getItem(tokenKey) ?? undefined);
  const api = useMemo(() => openApi(token), [token]);
  const cluster = usePolling(api.cluster, 1_000);
  const { value: members = [] } = usePolling(api.members, 5_000);
  const [history, setHistory] = useState<History>(emptyHistory);
  useEffect(() => {
    const { value } = cluster;
    if (value !== undefined) setHistory((old) => advance(old, viewOf(value, old.last), Date.now() / 1000));
  }, [cluster.value]);
  if (cluster.error instanceof GatewayError && ["no-token", "no-scope"].includes(cluster.error.code)) {
    return h(TokenForm, {
      wasWrong: token !== undefined,
      onToken: (given: string) => {
        sessionStorage.setItem(tokenKey, given);
        setToken(given);
      },
    });
  }
  const { last: view } = history;
  const silent = cluster.error !== undefined;
  const health = view === undefined ? undefined : healthOf(view);
  return [
    h(
      "header",
      { class: "top" },
      h("img", {
        src: document.querySelector<HTMLLinkElement>("link[rel=icon]")?.href,
        alt: "",
        width: 28,
        height: 28,
      }),
      h("h1", null, "Juno", view === undefined ? null : h("small", null, `cluster ${view.name}`)),
      h(
        "p",
        { class: `health health-${silent ? "bad" : (health?.level ?? "unknown")}`, role: "status" },
        silent ? "The gateway does not answer; trying again" : (health?.text ?? "Connecting…"),
      ),
    ),
    h(
      "main",
      { class: silent ? "stale" : "" },
      view === undefined ? null : h(Cluster, { history, view }),
      h(Members.Provider, { value: members }, h(Ledger, { api, history, commitIndex: view?.commitIndex ?? 0 })),
    ),
  ];
}

function Cluster({
  history,
  view,
}: {
  readonly history: History;
  readonly view: NonNullable<History["last"]>;
}): ComponentChild {
  return [
    h(Overview, { view, rate: history.rates.at(-1) ?? null }),
    h(NodeCards, { view, downAt: history.downAt, now: history.times.at(-1) ?? 0 }),
  ];
}

function latencyText({ timings }: History): string {
  const known = commitLatency(timings);
  return known === undefined
    ? ""
    : `half committed within ${latency(known.halfMs)}, 99% within ${latency(known.mostMs)}`;
}

type LedgerProps = { readonly api: Api; readonly history: History; readonly commitIndex: number };

function Ledger({ api, history, commitIndex }: LedgerProps): ComponentChild {
  const { ledger } = api;
  const [tab, setTab] = useState<(typeof tabs)[number]>("ledger");
  const { value: accounts, error, refresh } = usePolling(ledger.accounts, 1_000);
  const [genesis, setGenesis] = useState<GenesisFile>();
  useEffect(() => {
    ledger.genesis().then(setGenesis, () => {});
  }, [ledger]);
  return [
    h(
      "div",
      { class: "work" },
      h(
        "section",
        { class: "panel throughput", "aria-labelledby": "chart-title" },
        h("h2", { id: "chart-title" }, "Commands per second", h("small", null, latencyText(history))),
        h(Chart, { history }),
      ),
      h(Flood, { api, accounts, onDone: refresh }),
    ),
    h(
      "nav",
      { class: "tabs", "aria-label": "Views" },
      tabs.map((one) =>
        h("button", { key: one, type: "button", "aria-current": tab === one, onClick: () => setTab(one) }, one),
      ),
    ),
    tab === "contracts" && h(Contracts, { api }),
    tab === "deals" && h(Deals, { token: sessionStorage.getItem(tokenKey) ?? undefined }),
    tab === "receipts" && genesis !== undefined && h(Receipts, { api, genesis }),
    tab === "ledger" &&
      h(
        "div",
        { class: "books" },
        h(
          "section",
          { class: "panel ledger", "aria-label": "Ledger" },
          h(CommandLine, { api, onSent: refresh }),
          h(Entries, { ledger, genesis, commitIndex }),
        ),
        h(Accounts, { accounts, error }),
      ),
  ];
}
