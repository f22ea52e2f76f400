/** Loads the code of private deals (deals/, gateway/deals/) once the gateway's client has a card. A gateway without one loads none of it. */
import type { IncomingHttpHeaders } from "node:http";
import { join } from "node:path";
import { bearerOf, hasToken, readTokenFile } from "../../cluster/http/guards.ts";
import { healthOf } from "../../cluster/status/health.ts";
import { because } from "../../config/files/because.ts";
import { dealFolderOf, hasDeals } from "../../config/gateway-config.ts";
import type { Identity } from "../../config/identity.ts";
import type { Checked } from "../../wire/types.ts";
import { type Caller, nobody } from "../callers/callers.ts";
import { dealScopes } from "../callers/scopes.ts";
import type { Commands } from "../commands/commands.ts";
import { cardLookMs, restartMs } from "../limits.ts";
import type { ReplicaLink } from "../replica/replica-link.ts";
import type { Report, RunningDeals } from "./start-deals.ts";

export type DealParts = {
  /** The client's config.toml, and the gateway's own folder. */
  readonly client: string;
  readonly data: string;
  readonly identity: Identity;
  readonly commands: Commands;
  readonly replica: ReplicaLink;
  readonly warn: (text: string) => void;
};

export type DealsLink = {
  /** Starts the deals if they are not running. Undefined without a card. */
  readonly running: () => Promise<Checked<RunningDeals>> | undefined;
  /** The caller for the token of `juno deal`; undefined for any other. */
  readonly identify: (headers: IncomingHttpHeaders) => Caller | undefined;
  readonly report: () => Report;
  readonly close: () => Promise<void>;
};

/** By this start, the gateway reads the token's file for no other request. */
export const dealTokenStart = "juno-deal-";

export function linkDeals(parts: DealParts): DealsLink {
  const folder = dealFolderOf(parts.client);
  let started: Promise<Checked<RunningDeals>> | undefined;
  let [retryAt, reported, isClosed] = [Number.POSITIVE_INFINITY, "", false];
  let report = (): Report => ({ health: reported === "" ? [] : [healthOf("deals", reported)], expiries: {} });
  const start = async (): Promise<Checked<RunningDeals>> => {
    retryAt = Number.POSITIVE_INFINITY;
    const result = await import("./start-deals.ts")
      .then(({ startDeals }) => startDeals(folder, parts))
      .catch((error: unknown) => ({ ok: false as const, reason: because(error) }));
    if (result.ok) {
      report = result.value.report;
      return result;
    }
    if (result.reason !== reported) parts.warn(`deals do not work: ${result.reason}`);
    [retryAt, reported] = [performance.now() + restartMs, result.reason];
    return result;
  };
  const running: DealsLink["running"] = () => {
    const isDue = started === undefined || performance.now() > retryAt;
    if (isDue && !isClosed && hasDeals(parts.client)) started = start();
    return started;
  };
  void running();
  const timer = setInterval(running, cardLookMs).unref();
  return {
    running,
    report: () => report(),
    identify: (headers) => {
      const token = bearerOf(headers)?.startsWith(dealTokenStart) ? readTokenFile(join(folder, "token")) : undefined;
      return token?.ok && hasToken(token.value, headers)
        ? { ...nobody, name: "(juno deal)", scopes: dealScopes }
        : undefined;
    },
    close: async () => {
      isClosed = true;
      clearInterval(timer);
      const result = await started;
      if (result?.ok) await result.value.close();
    },
  };
}
