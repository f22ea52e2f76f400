/** The page: the cluster's health, the search box and the tabs, and below them the view that the address names. */

import { type ComponentChild, Fragment, h } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { GatewayError } from "../../sdk/index.ts";
import { type Address, hrefOf, readAddress } from "./address.ts";
import { openApi } from "./api.ts";
import { BooksView } from "./books-view.ts";
import { ClusterTab } from "./cluster-tab.ts";
import { type OwnGateway, viewOf } from "./cluster-view.ts";
import { Contracts } from "./contracts.ts";
import { Deals } from "./deals.ts";
import { Log } from "./entries.ts";
import { EntryView } from "./entry-view.ts";
import { type FloodControl, FloodNotice, useFlood } from "./flood.ts";
import { messageOf } from "./format.ts";
import { advance, emptyHistory, type History } from "./history.ts";
import { LagNotice, lagOf } from "./lag-notice.ts";
import { MemberView } from "./member-view.ts";
import { OpenCommands } from "./open-commands-view.ts";
import { healthOf } from "./overview.ts";
import { failure, panel, type ViewProps } from "./parts.ts";
import { readAgain, useFailedRead, usePolling } from "./polling.ts";
import { Receipts } from "./receipts.ts";
import { SearchBox, SearchView } from "./search-view.ts";
import { TokenForm } from "./token-form.ts";
import { Members } from "./values.ts";

const tokenKey = "juno-token";

/** Each tab, with the first parts of the addresses that belong to it. */
const tabs = {
  Cluster: ["cluster"],
  Books: ["books"],
  Log: ["log", "entry"],
  Contracts: ["contracts", "tables"],
  Deals: ["deals"],
  Members: ["members"],
  Receipts: ["receipts"],
} as const;

export function App(): ComponentChild {
  const [token, setToken] = useState(firstToken);
  const showsLag = useRef(false);
  const api = useMemo(() => openApi(token, () => showsLag.current), [token]);
  const address = useAddress();
  const cluster = usePolling(api.cluster, 1_000);
  const isOld = lagOf(cluster.value?.gateway) !== undefined;
  useEffect(() => {
    if (showsLag.current === isOld) return;
    showsLag.current = isOld;
    // No old figure may stay when the notice goes.
    readAgain();
  }, [isOld]);
  const { value: members } = usePolling(api.members, 5_000);
  const [history, setHistory] = useState<History>(emptyHistory);
  useEffect(() => {
    const { value } = cluster;
    if (value !== undefined) setHistory((old) => advance(old, viewOf(value, old.last), Date.now() / 1000));
  }, [cluster.value]);
  const failedRead = useFailedRead();
  const flood = useFlood(api);
  if (cluster.error instanceof GatewayError && ["no-token", "no-scope"].includes(cluster.error.code)) {
    return h(TokenForm, {
      refusal: cluster.error.message,
      wasWrong: token !== undefined,
      onToken: (given: string) => {
        sessionStorage.setItem(tokenKey, given);
        setToken(given);
      },
    });
  }
  const isClusterTab = (address.path[0] ?? "cluster") === "cluster";
  const gateway = cluster.value?.gateway;
  return [
    h(Header, { address, history, error: cluster.error }),
    failedRead !== undefined &&
      h(
        "p",
        { class: "lag old-figures", role: "alert" },
        h("strong", null, "The figures below may be old. "),
        `A read has failed: ${messageOf(failedRead)}`,
      ),
    h(
      "main",
      { class: failedRead === undefined ? "" : "stale" },
      // That tab has the notice below the nodes' own figures, which are not behind.
      !isClusterTab && h(LagNotice, { gateway }),
      !isClusterTab && h(FloodNotice, { flood }),
      members !== undefined &&
        gateway !== undefined &&
        h(
          Members.Provider,
          { value: members },
          h(
            Fragment,
            { key: hrefOf(address.path) },
            h(OpenCommands, { api }),
            h(View, { api, address, history, gateway, token, flood }),
          ),
        ),
    ),
  ];
}

/** The link that `juno up` prints may have the token. It leaves the address at once, so that nobody passes it on. */
function firstToken(): string | undefined {
  const given = new URLSearchParams(location.hash.slice(1)).get("token");
  if (given !== null && location.hash.startsWith("#token=")) {
    sessionStorage.setItem(tokenKey, given);
    history.replaceState(null, "", "#/");
  }
  return sessionStorage.getItem(tokenKey) ?? undefined;
}

function useAddress(): Address {
  const [address, setAddress] = useState(() => readAddress(location.hash));
  useEffect(() => {
    const read = (): void => setAddress(readAddress(location.hash));
    read();
    addEventListener("hashchange", read);
    return () => removeEventListener("hashchange", read);
  }, []);
  const title = address.path.join(" / ");
  useEffect(() => {
    document.title = title === "" ? "Juno" : `${title} · Juno`;
  }, [title]);
  return address;
}

type HeaderProps = { readonly address: Address; readonly history: History; readonly error: unknown };

function Header({ address, history: { last: view }, error }: HeaderProps): ComponentChild {
  const health = error === undefined ? view && healthOf(view) : { level: "bad", text: causeOf(error) };
  const [shown = "cluster"] = address.path;
  const icon = document.querySelector<HTMLLinkElement>("link[rel=icon]")?.href;
  const links = Object.entries(tabs).map(([name, firsts]) =>
    h("a", { key: name, href: hrefOf([firsts[0]]), "aria-current": firsts.some((one) => one === shown) }, name),
  );
  return h(
    "header",
    { class: "top" },
    h("img", { src: icon, alt: "", width: 28, height: 28 }),
    h("h1", null, "Juno", view && h("small", null, `cluster ${view.name}`)),
    h(SearchBox, { address }),
    h("p", { class: `health health-${health?.level ?? "unknown"}`, role: "status" }, health?.text ?? "Connecting…"),
    h("nav", { class: "tabs", "aria-label": "Views" }, links),
  );
}

/** A status of 500 or more may come from a proxy whose gateway is down. */
function causeOf(error: unknown): string {
  const isRefusal = error instanceof GatewayError && error.status < 500;
  return isRefusal ? `The gateway refuses this page: ${error.message}` : "The gateway does not answer; trying again";
}

type Props = ViewProps & {
  readonly history: History;
  readonly gateway: OwnGateway;
  readonly token: string | undefined;
  readonly flood: FloodControl;
};

function View({ api, address, history, gateway, token, flood }: Props): ComponentChild {
  const props = { api, address };
  switch (address.path[0] ?? "cluster") {
    case "cluster":
      return h(ClusterTab, { api, history, gateway, flood });
    case "books":
      return h(BooksView, props);
    case "log":
      return h(Log, props);
    case "entry":
      return h(EntryView, props);
    case "contracts":
    case "tables":
      return h(Contracts, { ...props, signer: gateway.calls ? gateway.client : undefined });
    case "deals":
      return h(Deals, { address, token });
    case "members":
      return h(MemberView, props);
    case "receipts":
      return h(Receipts, { api });
    case "search":
      return h(SearchView, props);
    default:
      return panel(
        "No such page",
        null,
        failure("The console has no view with this address. Choose a tab, or search."),
      );
  }
}
