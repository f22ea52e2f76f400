/**
 * The sockets and files for catching up (consensus/catch-up/), for nodes and gateways. It decides nothing.
 *
 * The connections are its own, since results of commands must not wait behind entries.
 */

import { join } from "node:path";
import { snapshotFormat } from "../../actors/applier/snapshot.ts";
import { because } from "../../config/files/because.ts";
import { type Links, openLinks } from "../../config/links.ts";
import type { Config, DownloadEffect, Effect, Event, Install } from "../../consensus/catch-up/protocol.ts";
import { readCheckpointIndex } from "../../ledger/snapshots/checkpoint-file.ts";
import { type Download, openDownload, unfinishedDownload } from "../../ledger/snapshots/snapshot-download.ts";
import { keepSnapshot } from "../../ledger/snapshots/snapshot-files.ts";
import { writeProofs } from "../../ledger/snapshots/snapshot-proofs.ts";
import { flawOfPublicKey } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { TlsOptions } from "../../transport/credentials.ts";
import { clientsUrlOf } from "../../wire/configuration.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { keepAliveRequest } from "../../wire/keep-alive.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, ClientId, Configuration, Digest, NodeId } from "../../wire/types.ts";
import type { Trust } from "./known-log.ts";
import { unlessDamaged } from "./log-copy.ts";
import { reportPayload } from "./report-codec.ts";

/** A client that reads from nodes. */
export type Asker = Trust & {
  readonly client: ClientId;
  /** Signs with this client's key. */
  readonly sign: (message: Uint8Array) => Uint8Array;
  /** Signs with the key that is to replace it, if there is one. It may be in force without this client knowing. */
  readonly signWithNextKey?: (message: Uint8Array) => Uint8Array | undefined;
  /** Where nodes listen for clients; these take precedence over the addresses in the configuration. */
  readonly urls: ReadonlyMap<NodeId, string>;
  /** For `tls+tcp` URLs. */
  readonly tls?: TlsOptions | undefined;
  /** That of the nodes. It multiplies the waits for them. */
  readonly timeoutScale?: number | undefined;
};

export type HostOptions = Asker & {
  /** Where snapshots are stored. */
  readonly folder: string;
  readonly onNote: (level: "info" | "warn", text: string) => void;
  /** A transfer has ended; with `installed`, its snapshot is the folder's checkpoint. */
  readonly onTransferEnded?: (installed: Install | undefined) => void;
};

export type CatchUpHost = {
  readonly options: HostOptions;
  readonly cluster: Digest;
  readonly links: Links;
  readonly deliver: (event: Event) => void;
  /** Nodes that are asked with the next key. A node closes the connection to refuse a key, and then gets the other one. */
  readonly withNextKey: Set<NodeId>;
  newest: Configuration | undefined;
  download: Download | undefined;
  /** About the last address that could not be dialled. */
  addressWarning?: string;
  /** The index of the folder's checkpoint at the start. The replica may have refused that one, but it has made any later one itself. */
  readonly foundCheckpoint: number;
  /** The last operation on the download. */
  disk: Promise<void>;
  isClosed: boolean;
};

export function catchUpConfig({
  genesis,
  verify,
  client,
  urls,
  folder,
  timeoutScale,
}: HostOptions): Omit<Config, "reportMs"> {
  return {
    hash: sha256,
    checks: { cluster: clusterIdOf(sha256, genesis), verify, flawOfKey: flawOfPublicKey },
    client,
    peers: [...urls.keys()],
    timeoutScale,
    snapshotFormat,
    reportPayload,
    originRoot: genesis.origin?.root,
    begun: unfinishedDownload(folder),
  };
}

export function openCatchUpHost(options: HostOptions, onEvent: (event: Event) => void): CatchUpHost {
  const { genesis, tls, onNote } = options;
  // Deferred, so that no event arrives while the effects of another are carried out.
  const deliver = (event: Event): void => queueMicrotask(() => host.isClosed || onEvent(event));
  const links = openLinks({
    urls: new Map(),
    ...(tls === undefined ? {} : { tls }),
    timeoutScale: options.timeoutScale,
    askKeepAlives: (node) => signedFor(host, node, keepAliveRequest(options.client, node)),
    otherwise: (node) => host.newest && clientsUrlOf(host.newest, node),
    onOpen: (node) => deliver({ kind: "opened", node }),
    onClose: (node) => {
      if (!host.withNextKey.delete(node)) host.withNextKey.add(node);
      deliver({ kind: "closed", node });
    },
    onFrame: (node, frame) => deliver({ kind: "frame", node, frame }),
    onFlaw: (reason) => {
      host.addressWarning = `an address cannot be used: ${reason}`;
      onNote("warn", host.addressWarning);
    },
  });
  const host: CatchUpHost = {
    options,
    cluster: clusterIdOf(sha256, genesis),
    links,
    deliver,
    withNextKey: new Set(),
    newest: undefined,
    download: undefined,
    foundCheckpoint: checkpointIn(options.folder),
    disk: Promise.resolve(),
    isClosed: false,
  };
  return host;
}

/** The addresses of those of these nodes that have one. */
export function urlsOf(
  { urls }: Asker,
  nodes: Iterable<NodeId>,
  configurations: readonly Configuration[],
): ReadonlyMap<NodeId, string> {
  const found = new Map<NodeId, string>();
  for (const node of nodes) {
    const url = urls.get(node) ?? configurations.flatMap((one) => clientsUrlOf(one, node) ?? [])[0];
    if (url !== undefined) found.set(node, url);
  }
  return found;
}

export function carryOut(
  host: CatchUpHost,
  effect: Exclude<Effect, { kind: "committed" | "configured" | "halt" }>,
): void {
  const { options, links } = host;
  if (host.isClosed) return;
  switch (effect.kind) {
    case "connect":
      host.newest = effect.configurations[0];
      links.follow(urlsOf(options, effect.nodes, effect.configurations));
      return;
    case "ask":
      links.send(effect.node, signedFor(host, effect.node, effect.body));
      return;
    case "note":
      options.onNote(effect.level, effect.text);
      return;
    default:
      host.disk = host.disk
        .then(() => changeDownload(host, effect))
        .catch(async (error) => {
          await closeDownload(host);
          host.deliver({ kind: "diskFailed", reason: because(error) });
        });
  }
}

function signedFor({ options, cluster, withNextKey }: CatchUpHost, node: NodeId, body: Body): Uint8Array {
  const signNext = withNextKey.has(node) ? options.signWithNextKey : undefined;
  const sign = (message: Uint8Array): Uint8Array => signNext?.(message) ?? options.sign(message);
  return seal(sha256, body.$case, encodeSigned(cluster, options.client, body), sign);
}

async function changeDownload(host: CatchUpHost, effect: DownloadEffect): Promise<void> {
  const { options, download, deliver } = host;
  if (host.isClosed) return;
  switch (effect.kind) {
    case "openDownload":
      await closeDownload(host);
      host.download = await openDownload(options.folder, effect.manifest);
      deliver({ kind: "downloadOpened", index: effect.manifest.index, missing: [...host.download.missing] });
      return;
    case "storeChunk":
      await download?.add(effect.chunk, effect.content);
      deliver({ kind: "chunkStored" });
      return;
    case "install": {
      if (download === undefined) return;
      const { index } = effect.manifest;
      if (effect.why !== "missed") writeProofs(options.folder, index, effect);
      const isOutdated = (): boolean => {
        const own = checkpointIn(options.folder);
        return own > index && (effect.why === "missed" || own !== host.foundCheckpoint);
      };
      const offer = (file: string): Promise<void> => keepSnapshot(file, index, effect.head);
      await download.finish(join(options.folder, "checkpoint"), offer, isOutdated);
      await closeDownload(host);
      options.onTransferEnded?.(effect);
      deliver({ kind: "installed" });
      return;
    }
    case "closeDownload":
      await closeDownload(host);
      options.onTransferEnded?.(undefined);
  }
}

function checkpointIn(folder: string): number {
  return unlessDamaged(() => readCheckpointIndex(join(folder, "checkpoint"))) ?? 0;
}

async function closeDownload(host: CatchUpHost): Promise<void> {
  const { download } = host;
  host.download = undefined;
  // An error changes nothing here: a finished file was synced, and the chunks of another are checked when it is opened again.
  await download?.close().catch(() => undefined);
}

export async function closeCatchUpHost(host: CatchUpHost): Promise<void> {
  host.isClosed = true;
  await Promise.all([host.links.close(0), host.disk]);
  await closeDownload(host);
}
