/**
 * A learner's connections to nodes, at their addresses for clients. Which nodes there are follows the configuration.
 *
 * They are connections of its own: a node of version 0.1 closes the one that brings a request for the log, and results of commands must
 * not wait behind entries.
 */
import { logSources } from "../../consensus/catch-up/log-sources.ts";
import { clientsUrlOf } from "../../wire/configuration.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import type { Configuration, NodeId } from "../../wire/types.ts";
import { addressAt, parseAddress } from "../nng/address.ts";
import type { TlsOptions } from "../nng/credentials.ts";
import { type Dialer, dial } from "../nng/dialer.ts";

export type NodeLinks = {
  /** Those that can be dialed. */
  readonly nodes: () => readonly NodeId[];
  /**
   * Connects to the members of this configuration, and no longer to removed ones. A learner also names the configuration that its
   * log has reached: it still needs the nodes of that one.
   */
  readonly follow: (newest: Configuration, reached?: Configuration) => void;
  /** True once any node could be reached. */
  readonly haveReached: () => boolean;
  /** Returns false if the node is not connected. */
  readonly send: (node: NodeId, frame: Uint8Array) => boolean;
  readonly close: () => Promise<void>;
};

type Options = {
  /** Addresses for clients that take precedence over those in the configuration. */
  readonly urls: ReadonlyMap<NodeId, string>;
  /** For `tls+tcp` URLs. */
  readonly tls?: TlsOptions;
  /** This node itself, which is not dialed. */
  readonly self?: NodeId;
  readonly onFrame: (node: NodeId, frame: Uint8Array) => void;
  readonly onClose: (node: NodeId) => void;
  /** An address in the configuration cannot be used here. */
  readonly onFlaw: (node: NodeId, reason: string) => void;
};

/** Throws one line that says what to correct if one of `urls` cannot be dialed. */
export function openNodeLinks(options: Options, configuration: Configuration): NodeLinks {
  const links = new Map<NodeId, { readonly url: string; readonly dialer: Dialer }>();
  let [hasReached, newest] = [false, configuration];
  const otherwise = (node: NodeId): string | undefined => clientsUrlOf(newest, node);
  for (const [node, url] of options.urls)
    if (node !== options.self) links.set(node, open(options, node, url, otherwise));

  function follow(next: Configuration, reached = next): void {
    newest = next;
    const urls = urlsOf(options, newest, reached);
    for (const [node, { url, dialer }] of links) {
      if (urls.get(node) === url) continue;
      links.delete(node);
      void dialer.close(0);
    }
    for (const [node, url] of urls) {
      if (links.has(node)) continue;
      try {
        links.set(node, open(options, node, url, otherwise));
      } catch (error) {
        options.onFlaw(node, error instanceof Error ? error.message : String(error));
      }
    }
  }

  follow(configuration);
  return {
    nodes: () => [...links.keys()],
    haveReached: () => hasReached,
    follow,
    send: (node, frame) => {
      const dialer = links.get(node)?.dialer;
      if (dialer?.stats().connected !== true) return false;
      hasReached = true;
      return dialer.send(frame);
    },
    close: async () => {
      await Promise.all([...links.values()].map(({ dialer }) => dialer.close(0)));
    },
  };
}

/** `urls` may also list nodes that joined after this configuration: they help a learner whose known members are all gone. */
function urlsOf({ urls, self }: Options, newest: Configuration, reached: Configuration): ReadonlyMap<NodeId, string> {
  const sources = logSources(newest, reached, urls.keys());
  const known = [reached, newest]
    .flatMap(({ validators, standbys }) => [...standbys, ...validators])
    .filter(({ clients }) => clients !== "")
    .map(({ id, clients }) => [id as NodeId, clients] as const);
  return new Map([...known, ...urls].filter(([node]) => node !== self && sources.has(node)));
}

/** `otherwise` says where the node is by the configuration: tried in turn with `url`, in case it has moved. */
function open(
  { tls, onFrame, onClose }: Options,
  node: NodeId,
  url: string,
  otherwise: (node: NodeId) => string | undefined,
): { url: string; dialer: Dialer } {
  const parsed = parseAddress(url);
  if (!parsed.ok) throw new Error(`validator ${node}: ${url}: ${parsed.reason}`);
  const dialer = dial({
    address: parsed.address,
    otherwise: () => addressAt(otherwise(node)),
    protocol: "pair0",
    ...(tls === undefined ? {} : { tls }),
    limits: { handshakeMs: 5_000, frameMs: 60_000, frameBytesMax, queueBytesMax: 65_536, queueFramesMax: 16 },
    backoffMs: { min: 50, max: 1_000 },
    checkMs: 3_000,
    onClose: () => onClose(node),
    onFrame: (frame) => onFrame(node, frame),
  });
  return { url, dialer };
}
