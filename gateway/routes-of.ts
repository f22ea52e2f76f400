/** Lists the routes that the gateway's own thread answers, and gives each the parts that it needs. */

import type { JunoClient } from "../client/client.ts";
import { checksOf, type Health, healthOf } from "../cluster/status/health.ts";
import { expiryOf } from "../cluster/tls/expiry.ts";
import type { GatewayConfig } from "../config/gateway-config.ts";
import { readTls } from "../config/settings/tls-setting.ts";
import { junoVersion } from "../config/version.ts";
import { quorumOf } from "../wire/quorum.ts";
import type { Configuration } from "../wire/types.ts";
import type { Commands } from "./commands/commands.ts";
import { resultProver } from "./commands/receipts.ts";
import type { RelayedClients } from "./commands/relayed-clients.ts";
import { withCurrentMembers } from "./current-members.ts";
import { dealRoutes } from "./deals/deal-routes.ts";
import type { DealsLink } from "./deals/deals-link.ts";
import { type Expiries, healthGauges } from "./health.ts";
import type { Route } from "./http/route.ts";
import { keyGauges, type Metrics, metricsText, stallGauges } from "./metrics.ts";
import { statusReader } from "./node-status.ts";
import type { Files } from "./read-files.ts";
import { knownIndexOf } from "./replica/fresh-reads.ts";
import { entriesBehind, progressGauges, replicaHealth, reportingLag, reportingLagIfStale } from "./replica/progress.ts";
import type { ReplicaLink } from "./replica/replica-link.ts";
import { clusterRoutes } from "./routes/cluster-routes.ts";
import { commandRoutes } from "./routes/command-routes.ts";
import { consoleRoutes } from "./routes/console-routes.ts";
import { floodRoutes } from "./routes/flood-routes.ts";
import { memberRoutes } from "./routes/member-routes.ts";
import { oldRoutes } from "./routes/old-routes.ts";
import { probeRoutes } from "./routes/probe-routes.ts";
import { signedRoutes } from "./routes/signed-routes.ts";
import type { OwnStall } from "./watch-own-stall.ts";

type Parts = {
  readonly config: GatewayConfig;
  readonly files: Files;
  readonly commands: Commands;
  readonly relayedClients: RelayedClients;
  readonly deals: DealsLink;
  readonly replica: ReplicaLink;
  readonly metrics: Metrics;
  /** Number of open streams. */
  readonly streams: () => number;
  readonly https: { readonly expiresMs: () => number } | undefined;
  readonly stall: OwnStall;
};

/** Each file of routes has its line here, or in `replicaRoutes` if it reads the ledger. */
export function routesOf({
  config: { gateway },
  files,
  commands,
  relayedClients,
  deals,
  replica,
  metrics,
  streams,
  https,
  stall,
}: Parts): readonly Route[] {
  const {
    client: { client: self },
    genesis,
    genesisText,
    nodes,
  } = files;
  const { client, keys, searchLog, cluster } = commands;
  const prove = resultProver(
    { query: client.query, completeReceipt: replica.completeReceipt },
    keys,
    client.timeoutScale,
  );
  const refusal = gateway.unsigned
    ? undefined
    : `this gateway accepts only commands that their sender has signed, at /v1/signed; to let it sign with the key of ${self.name}, set unsigned = true in [gateway]`;
  const validators = () => replica.newest().configuration.validators;
  const clusterId = Buffer.from(cluster).toString("hex");
  const facts = { version: junoVersion(), cluster: clusterId.slice(0, 16) };
  const health = (): readonly Health[] => [
    ...replicaHealth(replica.progress()),
    connectionHealth(client, validators()),
    healthOf("key", commands.keyFailure?.(), "degraded"),
    healthOf("keys", keys.failure),
    ...deals.report().health,
  ];
  return [
    ...commandRoutes({ commands, replica, refusal, prove }),
    ...oldRoutes({ commands, replica, refusal }),
    ...signedRoutes({ relayedClients, replica, keys, searchLog, cluster, prove }),
    ...floodRoutes({
      client,
      refusal: refusal ?? (gateway.flood ? undefined : "floods are turned off; set flood = true in [gateway]"),
    }),
    ...clusterRoutes(
      {
        name: genesis.name,
        validators,
        genesisText,
        clusterId,
        statuses: statusReader(nodes, client.timeoutScale),
        client: client.status,
        stalledMs: stall.stalledMs,
      },
      {
        client: self.id,
        signs: gateway.unsigned,
        floods: gateway.flood,
        commitIndex: () => Math.max(knownIndexOf(replica), client.seenIndex()),
        behind: () => entriesBehind(replica.progress()),
        doubt: () => replica.progress().doubt,
        readOnly: () => replica.newest().configuration.readOnly,
      },
    ),
    ...memberRoutes(replica).map((route) => reportingLagIfStale(withCurrentMembers(route, replica), replica.progress)),
    // Without the cluster, a deal has a warning of its own, which says where its copy ends.
    ...dealRoutes(deals, refusal).map((route) =>
      reportingLag(route, () => ({ ...replica.progress(), doubt: undefined })),
    ),
    ...consoleRoutes(),
    ...probeRoutes({
      checks: () => checksOf(health()),
      metrics: () =>
        metricsText(metrics, facts, {
          ...progressGauges(replica.progress()),
          ...healthGauges(health(), { ...expiriesOf(files, https), ...deals.report().expiries }),
          ...keyGauges(keys),
          ...stallGauges(stall.stalledMs()),
          juno_http_streams: { help: "Open streaming responses.", samples: [[{}, streams()]] },
        }),
    }),
  ];
}

function expiriesOf({ client }: Files, https: Parts["https"]): Expiries {
  const tls = client.tls && readTls(client.tls);
  const own = tls?.ok ? expiryOf(tls.value) : undefined;
  return { ...(https && { https: https.expiresMs() }), ...(own?.ok && { client: own.value }) };
}

function connectionHealth(client: JunoClient, validators: Configuration["validators"]): Health {
  const connected = client.status().validators.filter((one) => one.connected).length;
  const needed = quorumOf(validators.length);
  return {
    name: "validators",
    state: connected >= needed ? "ok" : "waiting",
    detail: `${connected} of ${validators.length} connected, ${needed} needed`,
  };
}
