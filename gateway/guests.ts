/**
 * Passes on commands that their senders have signed, and returns what the validators signed about them. So a caller need not trust this
 * gateway: it can lose a command, but neither change one nor invent a result.
 *
 * In    signed commands, and the signed greetings with which validators accept a client's connections
 * Out   f+1 equal answers, with their frames
 * Owns  the guests' connections
 * Rule  a guest that sends nothing for a while is disconnected
 */
import { urlsOf } from "../client/adopt-configuration.ts";
import { type Agreement, createMatching, type Matching, matchFrame } from "../client/matching.ts";
import { createPending, type Request } from "../client/pending.ts";
import type { ClientConfig } from "../cluster/client-config.ts";
import { type Links, openLinks } from "../cluster/links.ts";
import type { TlsOptions } from "../cluster/nng/credentials.ts";
import { readTls } from "../cluster/settings/tls-setting.ts";
import { loadEngine } from "../pools/engine.ts";
import { sha256 } from "../pools/sha256.ts";
import type { InForce } from "../wire/configuration.ts";
import { clusterIdOf } from "../wire/genesis.ts";
import type { ClientId, Genesis, LogIndex, NodeId, RequestId } from "../wire/types.ts";
import { guestIdleMs, guestRequestsMax, guestResendMs, guestsMax } from "./limits.ts";
import type { Members, SignedCommand } from "./read-signed.ts";
import { waitFor } from "./wait-for.ts";

type GuestsSource = { readonly client: ClientConfig; readonly genesis: Genesis };

/** Of the configuration in force. */
export type GuestsConfig = {
  /** The index of that configuration. */
  readonly configuration: LogIndex;
  readonly members: Members;
  /** Where each validator listens for clients. */
  readonly urls: ReadonlyMap<NodeId, string>;
  readonly tls: TlsOptions | undefined;
};

export type Guests = { readonly config: () => GuestsConfig; readonly connected: Map<ClientId, Guest> };

/** The result that validators agree on, with their signed answers. */
export type GuestResult = Agreement & { readonly answers: readonly Uint8Array[] };

type Waiting = {
  readonly request: Request;
  readonly answers: Map<NodeId, Uint8Array>;
  readonly settled: PromiseWithResolvers<void>;
  result: GuestResult | undefined;
  /** Callers that wait. */
  callers: number;
};

type Guest = {
  readonly config: GuestsConfig;
  readonly links: Links;
  readonly matching: Matching;
  readonly waiting: Map<RequestId, Waiting>;
  readonly ticker: NodeJS.Timeout;
  usedAt: number;
};

/** The addresses and keys of the present validators. */
export async function guestsConfig(
  { client, genesis }: GuestsSource,
  newest: () => InForce,
): Promise<() => GuestsConfig> {
  const tls = client.tls === undefined ? undefined : readTls(client.tls);
  if (tls?.ok === false) throw new Error(tls.reason);
  const { verify } = await loadEngine("simd");
  const cluster = clusterIdOf(sha256, genesis);
  const given = new Map(client.nodes.map(({ id, url }) => [id as NodeId, url]));
  let last: { readonly of: InForce; readonly config: GuestsConfig } | undefined;
  return () => {
    const of = newest();
    if (last?.of.origin.index === of.origin.index) return last.config;
    const { configuration } = of;
    const validators = new Map(configuration.validators.map(({ id, publicKey }) => [id as NodeId, publicKey]));
    const clients = new Map(configuration.clients.map(({ id, publicKey }) => [id as ClientId, publicKey]));
    const members = { cluster, validators, clients, verify, hash: sha256 };
    const config = {
      ...{ configuration: of.origin.index, members, tls: tls?.value },
      urls: new Map([...urlsOf(configuration, given)].filter(([node]) => validators.has(node))),
    };
    last = { of, config };
    return config;
  };
}

export function createGuests(config: () => GuestsConfig): Guests {
  return { config, connected: new Map() };
}

/**
 * Sends the command, and waits for its result for at most `ms` milliseconds; "busy" if there are too many guests or
 * commands.
 */
export async function sendForGuest(
  guests: Guests,
  { client, request, envelope, greetings }: SignedCommand,
  ms: number,
  signal: AbortSignal,
): Promise<GuestResult | "pending" | "busy"> {
  const config = guests.config();
  const known = guests.connected.get(client);
  // Its callers get no result, and send their commands again.
  if (known !== undefined && known.config !== config) void disconnect(guests.connected, client, known);
  const guest = guests.connected.get(client) ?? connect(guests.connected, config, client, greetings);
  if (guest === undefined) return "busy";
  const { waiting, matching, links } = guest;
  const now = performance.now();
  guest.usedAt = now;
  let own = waiting.get(request);
  if (own === undefined) {
    if (waiting.size >= guestRequestsMax) return "busy";
    const started = { command: envelope, firstSentAt: now, lastSentAt: now, repeats: 0, claims: [] };
    own = { request: started, answers: new Map(), settled: Promise.withResolvers(), result: undefined, callers: 0 };
    waiting.set(request, own);
    matching.pending.requests.set(request, started);
    for (const node of config.urls.keys()) links.send(node, envelope);
  }
  own.callers++;
  await waitFor(own.settled.promise, ms, signal);
  own.callers--;
  // A caller that asks again sends the command again, and validators repeat its result.
  if (own.callers === 0) {
    waiting.delete(request);
    matching.pending.requests.delete(request);
  }
  return own.result ?? "pending";
}

export async function closeGuests({ connected }: Guests): Promise<void> {
  await Promise.all([...connected].map(([client, guest]) => disconnect(connected, client, guest)));
}

function connect(
  connected: Guests["connected"],
  config: GuestsConfig,
  client: ClientId,
  greetings: ReadonlyMap<NodeId, Uint8Array>,
): Guest | undefined {
  if (connected.size >= guestsMax) return undefined;
  const { members, urls, tls } = config;
  const matching = createMatching(
    { ...members, client },
    createPending({ requestsMax: guestRequestsMax, bytesMax: 0 }),
  );
  const { requests } = matching.pending;
  const links = openLinks({
    urls: new Map([...urls].filter(([node]) => greetings.has(node))),
    ...(tls === undefined ? {} : { tls }),
    hello: (node) => greetings.get(node) ?? new Uint8Array(0),
    onOpen: (node) => {
      for (const { command } of requests.values()) links.send(node, command);
    },
    onClose: () => undefined,
    onFrame: (node, frame) => receive(guest, node, frame),
  });
  const guest: Guest = {
    config,
    links,
    matching,
    waiting: new Map(),
    usedAt: performance.now(),
    ticker: setInterval(() => {
      const now = performance.now();
      if (requests.size === 0 && now - guest.usedAt > guestIdleMs) void disconnect(connected, client, guest);
      for (const { command } of requests.values()) for (const node of urls.keys()) links.send(node, command);
    }, guestResendMs),
  };
  connected.set(client, guest);
  return guest;
}

function receive({ matching, waiting }: Guest, node: NodeId, frame: Uint8Array): void {
  const agreements = matchFrame(matching, node, frame);
  const { reader } = matching;
  for (let row = 0; row < reader.count; row++) {
    const own = waiting.get(reader.requests[row] as RequestId);
    // Keep each validator's first frame with a valid claim.
    const isClaim = own?.request.claims.some(({ nodes }) => nodes.includes(node)) === true;
    if (isClaim && !own.answers.has(node)) own.answers.set(node, frame);
  }
  for (const agreement of agreements) {
    const own = waiting.get(agreement.request);
    if (own === undefined) continue;
    own.result = { ...agreement, answers: agreement.nodes.flatMap((one) => own.answers.get(one) ?? []) };
    own.settled.resolve();
  }
}

async function disconnect(connected: Guests["connected"], client: ClientId, { ticker, links }: Guest): Promise<void> {
  clearInterval(ticker);
  connected.delete(client);
  await links.close(0);
}
