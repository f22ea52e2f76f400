/**
 * The sender's links to the other nodes of the configuration in force. An address in this node's own settings takes precedence over the one
 * in the configuration, which is tried while nobody answers there: the node may have moved.
 */

import type { Bulk } from "../../../actors/sender/bulk.ts";
import { because } from "../../../config/files/because.ts";
import { idleCheckMs } from "../../../config/links.ts";
import { addressAt, parseAddress } from "../../../transport/address.ts";
import { type Dialer, dial } from "../../../transport/dialer.ts";
import { connectMs, type DialerConfig } from "../../../transport/dialer-connections.ts";
import { removedNodes } from "../../../wire/configuration.ts";
import { frameBytesMax } from "../../../wire/limits.ts";
import type { Configuration, NodeId } from "../../../wire/types.ts";
import type { ReportHealth } from "../../status/node-parts.ts";
import type { PeerStatus } from "../../status/node-status.ts";
import type { NodeSetup } from "../boot.ts";

type Link = {
  readonly url: string;
  readonly dialer: Dialer;
  /** Dialed at the first frame of bulk. On wide links, most followers have none for each other. */
  bulk: Dialer | undefined;
};

export type PeerLinks = {
  readonly setup: Pick<NodeSetup, "self" | "peers" | "tls" | "queueBytesMax" | "timeoutScale">;
  /** The first frame of each connection to a node. */
  readonly greetingFor: (node: NodeId) => Uint8Array;
  /** For addresses that cannot be used. */
  readonly warn: ReportHealth;
  /** For settings that differ from the configuration, which may be intended. */
  readonly advise?: ReportHealth;
  /** Called each time that nothing listens at a node's address. */
  readonly onRefused: (node: NodeId) => void;
  readonly byNode: Map<NodeId, Link>;
  /** The validators of the configuration in force. */
  validators: ReadonlySet<number>;
  /** Where nodes are by this configuration. */
  configured: ReadonlyMap<NodeId, string>;
  /** Between two attempts to dial a node. The links share this object, so a change applies to all of them. */
  readonly backoffMs: { readonly min: number; max: number };
  /** Links to former members, until they are closed. */
  readonly leaving: Map<NodeId, NodeJS.Timeout>;
};

/** A former member may still need the votes that commit its removal. */
const leavingMs = 10_000;
/** A removed node may still have what another one lacks, but most others close its connections. */
const backoffMsMax = { member: 1_000, removed: 60_000 } as const;
/** Peers send nothing back on these links, so a link that carries frames is checked this often, by a new connection of some 100 µs. */
const checkMs = 2_000;
/** The protocol repeats important messages; older ones would only keep a returning peer busy. */
const keepMs = 2_000;
/** A busy peer accepts connections slowly, and abandoned ones stay in its queue: dialing again too early keeps all peers out. */
const handshakeMs = 5_000;

export function createPeerLinks(
  parts: Pick<PeerLinks, "setup" | "greetingFor" | "warn" | "advise" | "onRefused">,
): PeerLinks {
  const backoffMs: PeerLinks["backoffMs"] = { min: 20, max: backoffMsMax.member };
  return { ...parts, backoffMs, byNode: new Map(), validators: new Set(), configured: new Map(), leaving: new Map() };
}

/** Opens links to the validators and standbys of a configuration; those to other nodes are closed a little later. */
export function followConfiguration(links: PeerLinks, configuration: Configuration): void {
  const { validators, standbys } = configuration;
  const { setup, byNode, leaving } = links;
  links.validators = new Set(validators.map(({ id }) => id));
  links.backoffMs.max = removedNodes(configuration).has(setup.self) ? backoffMsMax.removed : backoffMsMax.member;
  const others = [...validators, ...standbys].filter(({ id }) => id !== setup.self);
  const differences: string[] = [];
  const failures: string[] = [];
  links.configured = new Map(others.map(({ id, peers }) => [id as NodeId, peers]));
  for (const { id, peers } of others) {
    const node = id as NodeId;
    clearTimeout(leaving.get(node));
    leaving.delete(node);
    const url = setup.peers.get(node) ?? peers;
    if (peers !== "" && peers !== url)
      differences.push(
        `node ${node} is at ${peers} according to the configuration; [[peer]] names ${url}, which is tried first: remove or correct it, or if it is right, record it with juno member update`,
      );
    const known = byNode.get(node);
    if (known?.url === url) continue;
    void closeDialers(known, 0);
    byNode.delete(node);
    const failure = open(links, node, url);
    if (failure !== undefined) failures.push(failure);
  }
  links.advise?.(differences.join(". ") || undefined);
  links.warn(failures.join(". ") || undefined);
  for (const node of byNode.keys()) {
    if (others.some(({ id }) => id === node) || leaving.has(node)) continue;
    leaving.set(node, setTimeout(closeLink, leavingMs * (links.setup.timeoutScale ?? 1), links, node).unref());
  }
}

/** Queues a frame for a node, if it has a link. */
export function transmit(links: PeerLinks, node: NodeId, frame: Uint8Array, bulk: Bulk | undefined): void {
  const link = links.byNode.get(node);
  if (link === undefined) return;
  if (bulk === undefined) link.dialer.send(frame);
  else {
    link.bulk ??= dial(dialerConfig(links, node, link.url));
    link.bulk.send(frame, bulk.isStale);
  }
}

/** A validator without a usable address has no link, but still counts towards the size of a quorum. */
export function validatorLinks({ configured, validators, byNode }: PeerLinks): PeerStatus[] {
  return [...configured.keys()]
    .filter((id) => validators.has(id))
    .map((id) => {
      const link = byNode.get(id);
      if (link === undefined) return { id, connected: false, queuedBytes: 0, sentBytes: 0, dropped: 0 };
      const main = link.dialer.stats();
      const bulk = link.bulk?.stats();
      const sum = (name: "queuedBytes" | "sentBytes" | "dropped"): number => main[name] + (bulk?.[name] ?? 0);
      const counts = { queuedBytes: sum("queuedBytes"), sentBytes: sum("sentBytes"), dropped: sum("dropped") };
      return { id, connected: main.connected, ...counts, silentMs: Math.round(main.awayMs) };
    });
}

async function closeDialers(link: Link | undefined, drainMs: number): Promise<void> {
  await Promise.all([link?.dialer.close(drainMs), link?.bulk?.close(drainMs)]);
}

function closeLink({ byNode, leaving }: PeerLinks, node: NodeId): void {
  leaving.delete(node);
  void closeDialers(byNode.get(node), 0);
  byNode.delete(node);
}

/** Returns the reason if it fails. */
function open(links: PeerLinks, node: NodeId, url: string): string | undefined {
  const { byNode } = links;
  try {
    if (url === "") throw new Error("no address is known");
    const dialer = dial({ ...dialerConfig(links, node, url), onRefused: () => links.onRefused(node) });
    byNode.set(node, { url, dialer, bulk: undefined });
    return undefined;
  } catch (error) {
    // The configuration may be wrong, but the node must go on: only a change can correct it.
    return `node ${node} cannot be reached: ${because(error)}; add a [[peer]] with its address, or correct it with juno member update`;
  }
}

export async function closeLinks({ byNode, leaving }: PeerLinks): Promise<void> {
  for (const timer of leaving.values()) clearTimeout(timer);
  await Promise.all([...byNode.values()].map((link) => closeDialers(link, 200)));
}

function dialerConfig(links: PeerLinks, node: NodeId, url: string): DialerConfig {
  const { setup, backoffMs, greetingFor } = links;
  const { tls, queueBytesMax, timeoutScale = 1 } = setup;
  const parsed = parseAddress(url);
  if (!parsed.ok) throw new Error(parsed.reason);
  return {
    address: parsed.address,
    otherwise: () => addressAt(links.configured.get(node)),
    protocol: "push",
    greeting: greetingFor(node),
    ...(parsed.address.scheme === "tls+tcp" && tls !== undefined ? { tls } : {}),
    limits: {
      queueBytesMax,
      queueFramesMax: 65_536,
      handshakeMs: handshakeMs * timeoutScale,
      frameMs: 30_000 * timeoutScale,
      frameBytesMax,
    },
    backoffMs,
    connectMs: connectMs * timeoutScale,
    checkMs: checkMs * timeoutScale,
    idleCheckMs: idleCheckMs * timeoutScale,
    keepMs: keepMs * timeoutScale,
  };
}
