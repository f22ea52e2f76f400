/**
 * Passes on commands that their senders have signed, and returns what the validators signed about them. So a caller need not trust this
 * gateway: it can lose a command, but neither change one nor invent a result.
 *
 * In    signed commands, and the signed greetings with which validators accept a client's connections
 * Out   f+1 equal answers, with their frames
 * Owns  the relayed clients' connections
 * Rule  a relayed client that sends nothing for a while is disconnected
 */

import { urlsOf } from "../../client/addresses.ts";
import { scaledLimits } from "../../client/client.ts";
import { createIdentity, type Identity } from "../../client/core/identity.ts";
import type { Agreement } from "../../client/core/matching.ts";
import { closeSession, openSession, runJob, type Session } from "../../client/session.ts";
import type { ClientConfig } from "../../config/client-config.ts";
import { readTls } from "../../config/settings/tls-setting.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { TlsOptions } from "../../transport/credentials.ts";
import type { InForce } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { helloIdOfKeepAlives } from "../../wire/keep-alive.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { type ClientId, type Genesis, type NodeId, textOfBytes } from "../../wire/types.ts";
import { relayedClientsMax, relayedRequestsMax, relayIdleMs } from "../limits.ts";
import type { Members, SignedCommand } from "./read-signed.ts";

type RelaySource = {
  readonly client: Pick<ClientConfig, "nodes" | "tls"> & Partial<Pick<ClientConfig, "client">>;
  readonly genesis: Genesis;
  readonly identity?: { readonly secretSeed: Uint8Array };
};

/** Of the configuration in force. */
export type RelayConfig = {
  readonly inForce: InForce;
  readonly members: Members;
  /** Where each validator listens for clients. */
  readonly urls: ReadonlyMap<NodeId, string>;
  readonly tls: TlsOptions | undefined;
  readonly timeoutScale?: number | undefined;
  /** The gateway's own key asks for keep-alives, since callers sign only their greetings. */
  readonly own: Identity | undefined;
};

export type RelayedClients = { readonly config: () => RelayConfig; readonly connected: Map<ClientId, RelayedClient> };

/** A command under way. `expiry` gives it up when no caller has asked for it for a while. */
type Waiting = { readonly agreed: Promise<Agreement | undefined>; readonly expiry: NodeJS.Timeout };

type RelayedClient = {
  readonly config: RelayConfig;
  readonly session: Session;
  /** How many validators it can greet. */
  readonly greetings: number;
  /** By the command's signature. */
  readonly waiting: Map<string, Waiting>;
  readonly expiry: NodeJS.Timeout;
};

/** The addresses and keys of the present validators. */
export async function relayConfig(
  { client, genesis, identity }: RelaySource,
  newest: () => InForce,
): Promise<() => RelayConfig> {
  const tls = client.tls === undefined ? undefined : readTls(client.tls);
  if (tls?.ok === false) throw new Error(tls.reason);
  const { verify, sign } = await loadEngine("simd");
  const cluster = clusterIdOf(sha256, genesis);
  const given = new Map(client.nodes.map(({ id, url }) => [id as NodeId, url]));
  const own =
    identity &&
    client.client &&
    createIdentity(cluster, client.client.id as ClientId, sha256, (message) => sign(message, identity.secretSeed));
  let last: RelayConfig | undefined;
  return () => {
    const inForce = newest();
    if (last?.inForce.origin.index === inForce.origin.index) return last;
    const { configuration } = inForce;
    const validators = new Map(configuration.validators.map(({ id, publicKey }) => [id as NodeId, publicKey]));
    const clients = new Map(configuration.clients.map(({ id, publicKey }) => [id as ClientId, publicKey]));
    const members = { cluster, validators, clients, verify, hash: sha256 };
    const urls = new Map([...urlsOf(configuration, given)].filter(([node]) => validators.has(node)));
    last = { inForce, members, urls, own, tls: tls?.value, timeoutScale: client.client?.timeoutScale };
    return last;
  };
}

export function createRelayedClients(config: () => RelayConfig): RelayedClients {
  return { config, connected: new Map() };
}

/**
 * The agreement has the validators' signed answers. Undefined if the command is given up without one; "busy" if there are too many
 * relayed clients or commands.
 */
export async function relayCommand(
  relayedClients: RelayedClients,
  command: SignedCommand,
): Promise<Agreement | "busy" | undefined> {
  const { connected } = relayedClients;
  const { client, envelope } = command;
  const config = relayedClients.config();
  const greetings = greetingsIn(config, command);
  // The validators have changed since the command was read. Its repeat is refused with the new configuration.
  if (greetings <= faultyMax(config.members.validators.size)) return undefined;
  const known = connected.get(client);
  // Its callers get no result, and send their commands again.
  if (known !== undefined && (known.config !== config || known.greetings < greetings))
    void disconnect(connected, client, known);
  const relayed = connected.get(client) ?? connect(connected, config, command);
  if (relayed === undefined) return "busy";
  const name = textOfBytes(envelope.subarray(-64));
  const waiting = relayed.waiting.get(name) ?? carry(relayed, name, command);
  if (waiting === undefined) return "busy";
  relayed.expiry.refresh();
  waiting.expiry.refresh();
  return waiting.agreed;
}

export function hasWaitingCommands({ connected }: RelayedClients): boolean {
  return connected.values().some(({ waiting }) => waiting.size > 0);
}

export async function closeRelayedClients({ connected }: RelayedClients): Promise<void> {
  await Promise.all([...connected].map(([client, relayed]) => disconnect(connected, client, relayed)));
}

function greetingsIn({ members }: RelayConfig, { greetings }: SignedCommand): number {
  return [...greetings.keys()].filter((node) => members.validators.has(node)).length;
}

function connect(
  connected: RelayedClients["connected"],
  config: RelayConfig,
  command: SignedCommand,
): RelayedClient | undefined {
  if (connected.size >= relayedClientsMax) return undefined;
  const { client, greetings } = command;
  const { members, inForce, urls, tls } = config;
  const limits = scaledLimits(config.timeoutScale);
  const greeting = (node: NodeId): Uint8Array => greetings.get(node) ?? new Uint8Array(0);
  // A node that refuses the gateway's key closes the connection, so it is asked again only after it has answered.
  const asked = new Set<NodeId>();
  const session = openSession({
    core: { ...members, client, keepsAnswers: true, inForce, trust: undefined, limits, greeting },
    urlsOf: () => new Map([...urls].filter(([node]) => greetings.has(node))),
    given: new Map(),
    tls,
    hello: greeting,
    keepAliveHello: (node) => (asked.has(node) ? undefined : config.own?.hello(helloIdOfKeepAlives(node))),
    onLink: ({ kind, node }) => {
      if (kind === "opened") asked.add(node);
      else if (kind === "frame") asked.delete(node);
    },
  });
  const expiry = setTimeout(() => void disconnect(connected, client, relayed), relayIdleMs);
  const relayed: RelayedClient = {
    config,
    session,
    greetings: greetingsIn(config, command),
    waiting: new Map(),
    expiry,
  };
  connected.set(client, relayed);
  return relayed;
}

function carry(
  { session, waiting }: RelayedClient,
  name: string,
  { request, envelope }: SignedCommand,
): Waiting | undefined {
  if (waiting.size >= relayedRequestsMax) return undefined;
  const givenUp = new AbortController();
  const expiry = setTimeout(() => givenUp.abort(), relayIdleMs);
  let end: Agreement | undefined;
  const onResult = (agreement: Agreement): void => {
    end = agreement;
  };
  const finish = (): Agreement | undefined => {
    clearTimeout(expiry);
    waiting.delete(name);
    return end;
  };
  const agreed = runJob(
    session,
    { commands: [{ position: 0, request, envelope }] },
    { signal: givenUp.signal, onResult, onRefusal: (_, __, agreement) => onResult(agreement) },
  ).then(finish, finish);
  waiting.set(name, { agreed, expiry });
  return { agreed, expiry };
}

function disconnect(
  connected: RelayedClients["connected"],
  client: ClientId,
  { expiry, session }: RelayedClient,
): Promise<void> {
  clearTimeout(expiry);
  connected.delete(client);
  return closeSession(session);
}
