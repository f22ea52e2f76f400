/** Reads the files that the gateway's configuration names, before anything is opened or dialed. */

import { readTokenFile } from "../cluster/http/guards.ts";
import { type ClientConfig, readClientConfig } from "../config/client-config.ts";
import { readBoundApplication } from "../config/files/application-file.ts";
import { readTextFile } from "../config/files/text-file.ts";
import type { GatewayConfig } from "../config/gateway-config.ts";
import { type Identity, readClientIdentity } from "../config/identity.ts";
import type { Environment } from "../config/settings/layers.ts";
import type { Checked, Genesis } from "../wire/types.ts";
import type { SharedToken } from "./callers/callers.ts";
import { httpsExpiryOf } from "./http/https-certificate.ts";
import type { NodeSource } from "./node-status.ts";

export type Files = {
  readonly client: ClientConfig;
  readonly identity: Identity;
  readonly genesis: Genesis;
  readonly genesisText: string;
  readonly token: SharedToken | undefined;
  readonly nodes: readonly NodeSource[];
};

export function readFiles({ gateway, node, tls }: GatewayConfig, env: Environment): Checked<Files> {
  const client = readClientConfig(gateway.client, env, {});
  if (!client.ok) return client;
  const file = client.value.client.genesis;
  const identity = readClientIdentity(client.value);
  if (!identity.ok) return identity;
  const token = readToken(gateway.tokenFile);
  if (!token.ok) return token;
  const certificate = tls && httpsExpiryOf(tls);
  if (certificate?.ok === false) return certificate;
  const nodes: NodeSource[] = [];
  for (const { id, http, tokenFile } of node) {
    const own = readToken(tokenFile);
    if (!own.ok) return own;
    nodes.push({ id, http, token: own.value });
  }
  const { genesis } = identity.value;
  const application = readBoundApplication(genesis, gateway.application, "[gateway] application");
  if (!application.ok) return application;
  // With `hosts`, a connection from this machine may be that of a proxy which adds no header.
  const shownFile = gateway.hosts.length === 0 ? gateway.tokenFile : undefined;
  return {
    ok: true,
    value: {
      client: client.value,
      identity: identity.value,
      genesis,
      genesisText: readTextFile(file),
      token: token.value === undefined ? undefined : { token: token.value, file: shownFile },
      nodes,
    },
  };
}

function readToken(file: string | undefined): Checked<string | undefined> {
  return file === undefined ? { ok: true, value: undefined } : readTokenFile(file);
}
