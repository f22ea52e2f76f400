/** A client's key and its connections to a cluster, without a client's rules: it sends any frame. */
import { createIdentity, type Identity } from "../../client/core/identity.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { openLinks } from "../../config/links.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { ClientId, NodeId, RequestId } from "../../wire/types.ts";

export type RawClient = {
  readonly identity: Identity;
  /** Signs a command with the next request id, from 1. */
  readonly command: (payload: Uint8Array) => Uint8Array;
  /** Leaves out nodes that have much to read already. */
  readonly sendToAll: (frame: Uint8Array) => void;
  /** Frames that `sendToAll` has queued, for all nodes together. */
  readonly sent: () => number;
  readonly connections: () => number;
  readonly answers: () => number;
  readonly close: () => Promise<void>;
};

export const backlogBytesMax: number = 1024 * 1024;

/** Begins to connect to the nodes that a client's configuration file lists. */
export async function dialRawClient(configFile: string): Promise<RawClient> {
  const config = readClientConfig(configFile, {}, {});
  if (!config.ok) throw new Error(config.reason);
  const own = readClientIdentity(config.value);
  if (!own.ok) throw new Error(own.reason);
  const engine = await loadEngine("simd");
  const sign = (message: Uint8Array): Uint8Array => engine.sign(message, own.value.secretSeed);
  const identity = createIdentity(own.value.clusterId, config.value.client.id as ClientId, sha256, sign);
  const connected = new Set<NodeId>();
  let sent = 0;
  let answers = 0;
  let lastRequest = 0;
  const links = openLinks({
    urls: new Map(config.value.nodes.map(({ id, url }) => [id as NodeId, url])),
    hello: identity.hello,
    onOpen: (node) => connected.add(node),
    onClose: (node) => connected.delete(node),
    onFrame: () => answers++,
  });
  return {
    identity,
    command: (payload) => identity.command(++lastRequest as RequestId, payload),
    sendToAll: (frame) => {
      for (const node of connected) if (links.backlogBytes(node) < backlogBytesMax && links.send(node, frame)) sent++;
    },
    sent: () => sent,
    connections: () => connected.size,
    answers: () => answers,
    close: () => links.close(0),
  };
}
