/** The monitor of the cluster, and the demo's panels where the demo is on. */
import { type ComponentChild, h } from "preact";
import { useCallback, useMemo } from "preact/hooks";
import { senderOf } from "../../sdk/check-proof.ts";
import { Accounts } from "./accounts.ts";
import type { Api } from "./api.ts";
import { Chart } from "./chart.ts";
import type { OwnGateway } from "./cluster-view.ts";
import { CommandLine } from "./command-line.ts";
import { commitLatency } from "./commit-latency.ts";
import { EntryList, useEntries } from "./entries.ts";
import { Flood, type FloodControl } from "./flood.ts";
import { latency } from "./format.ts";
import { type History, headlineRate } from "./history.ts";
import { LagNotice } from "./lag-notice.ts";
import { NodeCards } from "./node-cards.ts";
import { Overview } from "./overview.ts";
import { Pipeline } from "./pipeline.ts";
import { usePolling } from "./polling.ts";

const newestMax = 12;
/** The newest entries among which the validators' reports are looked for. */
const reportsLookedMax = 100;

type Props = {
  readonly api: Api;
  readonly history: History;
  readonly gateway: OwnGateway;
  readonly flood: FloodControl;
};

export function ClusterTab({ api, history, gateway, flood }: Props): ComponentChild {
  const { last: view } = history;
  const askDemo = useCallback(() => api.demo(gateway.client), [api, gateway.client]);
  const { value: demo, refresh: refreshDemo } = usePolling(askDemo, 1_000);
  const newest = useEntries(api, {}, newestMax);
  const refresh = (): void => {
    refreshDemo();
    newest.refresh();
  };
  const hasOthers = view?.nodes.some(({ role }) => role === "up") === true;
  const { value: reports } = usePolling(
    useMemo(() => reportReader(api, hasOthers), [api, hasOthers]),
    2_000,
  );
  if (view === undefined) return null;
  const isDemoOn = demo?.isDemoOn === true;
  const hasAccounts = isDemoOn && (gateway.demo || demo.accounts.length > 0);
  const floods = isDemoOn && gateway.floods;
  // Statuses are cached, so under load the entries below are usually newer.
  const commitIndex = Math.max(view.commitIndex, newest.value?.entries[0]?.index ?? 0);
  return [
    h(Overview, { view: { ...view, commitIndex }, rate: headlineRate(history) ?? null }),
    h(
      "div",
      { class: floods ? "work" : "" },
      h(
        "section",
        { class: "panel throughput", "aria-labelledby": "chart-title" },
        h("h2", { id: "chart-title" }, "Commands per second", h("small", null, latencyText(history))),
        h(Chart, { history }),
      ),
      floods && h(Flood, { api, flood, accounts: demo.accounts, readOnly: view.readOnly, onChange: refresh }),
    ),
    h(NodeCards, { view, reports, downAt: history.downAt, now: history.time }),
    h(Pipeline, { view }),
    h(LagNotice, { gateway }),
    h(
      "div",
      { class: hasAccounts ? "demo" : "" },
      h(
        "section",
        { class: "panel view", "aria-label": "Ledger" },
        isDemoOn && gateway.demo && h(CommandLine, { api, onResult: refresh }),
        h("h2", null, "Newest entries"),
        h(EntryList, { page: newest.value, error: newest.error }),
      ),
      hasAccounts && h(Accounts, { accounts: demo.accounts }),
    ),
  ];
}

/** The index of each validator's newest entry that this page has seen. Of another organisation's node, the log shows no more than that. */
function reportReader({ ledger }: Api, isWanted: boolean): () => Promise<ReadonlyMap<number, number>> {
  const reports = new Map<number, number>();
  return async () => {
    for (const { client, index } of isWanted ? await ledger.entries(-reportsLookedMax, reportsLookedMax) : []) {
      const { role, id } = senderOf(client);
      if (role === "validator") reports.set(id, index);
    }
    return reports;
  };
}

function latencyText({ timings }: History): string {
  const known = commitLatency(timings);
  return known === undefined
    ? ""
    : `half committed within ${latency(known.halfMs)}, 99% within ${latency(known.mostMs)}`;
}
