/**
 * The connections of a client or a learner, one to each node. Those of a client begin with a signed HELLO, so that the validator knows where to send this
 * client's answers. They are dialed forever; commands go to open connections only, and to the other validators by a retry.
 */

import { addressAt, parseAddress } from "../transport/address.ts";
import type { TlsOptions } from "../transport/credentials.ts";
import { type Dialer, type DialerStats, dial } from "../transport/dialer.ts";
import { connectMs } from "../transport/dialer-connections.ts";
import { keepAlive } from "../wire/keep-alive.ts";
import { frameBytesMax } from "../wire/limits.ts";
import { type NodeId, sameBytes } from "../wire/types.ts";
import { because } from "./files/because.ts";

type LinksConfig = {
  /** Where each validator listens for clients, as URLs. */
  readonly urls: ReadonlyMap<NodeId, string>;
  /** Where else a validator may listen: tried while nobody answers at its URL. */
  readonly otherwise?: (node: NodeId) => string | undefined;
  /** For `tls+tcp` URLs. */
  readonly tls?: TlsOptions;
  /** Multiplies the waits for a node, apart from those that are given here. */
  readonly timeoutScale?: number | undefined;
  readonly checkMs?: number | undefined;
  readonly idleCheckMs?: number | undefined;
  /** The first frame on each new connection. */
  readonly hello?: (node: NodeId) => Uint8Array;
  /**
   * The frame that asks for keep-alives, which `onFrame` then does not get. It is the second on each connection, since the first has to name
   * the node. Without it, the link to a node that sends nothing is checked.
   */
  readonly askKeepAlives?: ((node: NodeId) => Uint8Array | undefined) | undefined;
  readonly onOpen: (node: NodeId) => void;
  readonly onClose: (node: NodeId) => void;
  /** The URLs that the caller chose. Others come from the configuration, and are skipped if they cannot be used. Default: all. */
  readonly given?: ReadonlyMap<NodeId, string>;
  /** An address was skipped. Default: a warning of the process. */
  readonly onFlaw?: (reason: string) => void;
  /** The frame owns its memory. */
  readonly onFrame: (node: NodeId, frame: Uint8Array<ArrayBuffer>) => void;
};

export type Links = {
  /** Queues a frame, which must not change afterwards; returns false if the validator is not connected or its queue is full. */
  send(node: NodeId, frame: Uint8Array): boolean;
  /** Bytes that wait to be sent to the validator. */
  backlogBytes(node: NodeId): number;
  stats(): ReadonlyMap<NodeId, DialerStats>;
  /** Connects to the validators at these URLs, and no longer to others. Skips URLs that cannot be dialed from here. */
  follow(urls: ReadonlyMap<NodeId, string>): void;
  /** Waits up to `drainMs` milliseconds until queued frames are sent. */
  close(drainMs: number): Promise<void>;
};

/** More than all commands under way and one repeat of them, so that nothing is ever dropped from the queue. */
const queueBytesMax = 32 * 1024 * 1024;

/** At `timeoutScale` 1, frames may go out for this long with nothing coming back before a second connection is tried. */
export const checkMs = 2_000;
/**
 * Idle followers and gateways send nothing, but must not count a frozen node towards the quorum. At `timeoutScale` 1, they check their
 * links this often, which is half of JunoClusterStopped's wait.
 */
export const idleCheckMs = 15_000;

type Link = { readonly url: string; readonly dialer: Dialer };

/** Throws one line that says what to correct if a URL cannot be dialed. */
export function openLinks(config: LinksConfig): Links {
  const links = new Map<NodeId, Link>();
  /** Links to removed validators, until they are closed. */
  const ending = new Set<Promise<void>>();

  const open = (node: NodeId, url: string): void => {
    const isOurs = () => links.get(node)?.dialer === dialer;
    const dialer = dialTo(config, node, url, isOurs);
    links.set(node, { url, dialer });
  };
  const end = (node: NodeId, { dialer }: Link): void => {
    links.delete(node);
    config.onClose(node);
    const closed = dialer.close(0).finally(() => ending.delete(closed));
    ending.add(closed);
  };

  const skipped = new Set<string>();
  const skip = (url: string, error: unknown): void => {
    if (!skipped.has(url)) (config.onFlaw ?? warnOfAddress)(because(error));
    skipped.add(url);
  };

  for (const [node, url] of config.urls) {
    try {
      open(node, url);
    } catch (error) {
      if ((config.given ?? config.urls).get(node) !== url) skip(url, error);
      else {
        // The caller gets no links to close, and is not ready for their events.
        const opened = [...links.values()];
        links.clear();
        for (const { dialer } of opened) void dialer.close(0);
        throw error;
      }
    }
  }
  return {
    send: (node, frame) => {
      const dialer = links.get(node)?.dialer;
      return dialer?.isConnected() === true && dialer.send(frame);
    },
    backlogBytes: (node) => links.get(node)?.dialer.stats().queuedBytes ?? 0,
    stats: () => new Map([...links].map(([node, { dialer }]) => [node, dialer.stats()])),
    follow: (urls) => {
      for (const [node, link] of links) if (urls.get(node) !== link.url) end(node, link);
      for (const [node, url] of urls) {
        try {
          if (!links.has(node)) open(node, url);
        } catch (error) {
          // The configuration has an address that cannot be used here, such as one without TLS: the others suffice.
          skip(url, error);
        }
      }
    },
    close: async (drainMs) => {
      await Promise.all([...[...links.values()].map(({ dialer }) => dialer.close(drainMs)), ...ending]);
    },
  };
}

function warnOfAddress(reason: string): void {
  process.emitWarning(`a node's address is skipped: ${reason}. An admin corrects it with juno member update`);
}

/** Events of a link that was replaced are dropped. */
function dialTo(config: LinksConfig, node: NodeId, url: string, isOurs: () => boolean): Dialer {
  const parsed = parseAddress(url);
  if (!parsed.ok) throw new Error(`validator ${node}: ${url}: ${parsed.reason}`);
  const { timeoutScale = 1 } = config;
  let hasAsked = false;
  const askOnce = (): void => {
    const frame = hasAsked ? undefined : config.askKeepAlives?.(node);
    hasAsked = true;
    if (frame !== undefined) dialer.send(frame);
  };
  const isKeepAlive = (frame: Uint8Array): boolean => config.askKeepAlives !== undefined && sameBytes(frame, keepAlive);
  const dialer = dial({
    address: parsed.address,
    otherwise: () => addressAt(config.otherwise?.(node)),
    protocol: "pair0",
    ...(config.tls === undefined ? {} : { tls: config.tls }),
    limits: {
      handshakeMs: 5000 * timeoutScale,
      frameMs: 30_000 * timeoutScale,
      frameBytesMax,
      queueBytesMax,
      queueFramesMax: 65_536,
    },
    backoffMs: { min: 50, max: 1000 },
    connectMs: connectMs * timeoutScale,
    checkMs: config.checkMs ?? checkMs * timeoutScale,
    idleCheckMs: config.idleCheckMs,
    keepMs: 0,
    ...(config.hello === undefined ? {} : { greeting: config.hello(node) }),
    onOpen: () => {
      if (!isOurs()) return;
      hasAsked = false;
      if (config.hello !== undefined) askOnce();
      config.onOpen(node);
    },
    onClose: () => isOurs() && config.onClose(node),
    onFrame: (frame) => isOurs() && !isKeepAlive(frame) && config.onFrame(node, frame),
  });
  const send = (frame: Uint8Array): boolean => {
    const isQueued = dialer.send(frame);
    askOnce();
    return isQueued;
  };
  return { ...dialer, send };
}
