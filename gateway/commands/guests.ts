/**
 * Passes on commands that their senders have signed, and returns what the validators signed about them. So a caller need not trust this
 * gateway: it can lose a command, but neither change one nor invent a result.
 *
 * In    signed commands, and the signed greetings with which validators accept a client's connections
 * Out   f+1 equal answers, with their frames
 * Owns  the guests' connections
 * Rule  a guest that sends nothing for a while is disconnected
 */

import { urlsOf } from "../../client/adopt-configuration.ts";
import { limitsDefault } from "../../client/client.ts";
import { type Agreement, createMatching, type Matching, matchFrame } from "../../client/core/matching.ts";
import { createPending, type Request } from "../../client/core/pending.ts";
import { createRetry, dueRequests, endSilence, type Retry, startSilence } from "../../client/core/retry.ts";
import type { ClientConfig } from "../../cluster/client-config.ts";
import { type Links, openLinks } from "../../cluster/links.ts";
import { readTls } from "../../cluster/settings/tls-setting.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { TlsOptions } from "../../transport/credentials.ts";
import type { InForce } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import {
  type ClientId,
  type Genesis,
  type LogIndex,
  type NodeId,
  type RequestId,
  sameBytes,
} from "../../wire/types.ts";
import { guestIdleMs, guestRequestsMax, guestsMax, guestTickMs } from "../limits.ts";
import type { Members, SignedCommand } from "./read-signed.ts";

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
  readonly settled: PromiseWithResolvers<GuestResult | undefined>;
  askedAt: number;
};

type Guest = {
  readonly config: GuestsConfig;
  readonly links: Links;
  readonly matching: Matching;
  readonly retry: Retry;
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

/** Undefined if the command is given up without a result; "busy" if there are too many guests or commands. */
export async function sendForGuest(
  guests: Guests,
  { client, request, envelope, greetings }: SignedCommand,
): Promise<GuestResult | "busy" | undefined> {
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
    own = { request: started, answers: new Map(), settled: Promise.withResolvers(), askedAt: now };
    if (waiting.size === 0) startSilence(guest.retry, now);
    waiting.set(request, own);
    matching.pending.requests.set(request, started);
    for (const node of config.urls.keys()) links.send(node, envelope);
  }
  // Results name only the number, so another command under it would get this one's.
  if (!sameBytes(own.request.command, envelope)) return "busy";
  own.askedAt = now;
  return own.settled.promise;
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
    given: new Map(),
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
    retry: createRetry(limitsDefault),
    ticker: setInterval(() => {
      const now = performance.now();
      if (now - guest.usedAt > guestIdleMs) void disconnect(connected, client, guest);
      else repeatDue(guest, now);
    }, guestTickMs),
  };
  connected.set(client, guest);
  return guest;
}

function repeatDue({ config, links, matching: { pending }, retry, waiting }: Guest, now: number): void {
  for (const request of dueRequests(retry, pending, now).requests) {
    const own = waiting.get(request);
    if (own !== undefined && now - own.askedAt <= guestIdleMs) {
      for (const node of config.urls.keys()) links.send(node, own.request.command);
      continue;
    }
    waiting.delete(request);
    pending.requests.delete(request);
    own?.settled.resolve(undefined);
  }
}

function receive({ matching, retry, waiting }: Guest, node: NodeId, frame: Uint8Array): void {
  const agreements = matchFrame(matching, node, frame);
  endSilence(retry, agreements, performance.now());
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
    waiting.delete(agreement.request);
    own.settled.resolve({ ...agreement, answers: agreement.nodes.flatMap((one) => own.answers.get(one) ?? []) });
  }
}

async function disconnect(
  connected: Guests["connected"],
  client: ClientId,
  { ticker, links, waiting }: Guest,
): Promise<void> {
  clearInterval(ticker);
  connected.delete(client);
  for (const { settled } of waiting.values()) settled.resolve(undefined);
  await links.close(0);
}
