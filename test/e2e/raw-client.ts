/** A client's key and its connections to a test's cluster, without a client's rules: it sends any frame. */
import { createIdentity, type Identity } from "../../client/core/identity.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { openLinks } from "../../config/links.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { ClientId, NodeId } from "../../wire/types.ts";
import { eventually, type TestCluster } from "./cluster-processes.ts";

export type RawClient = {
  readonly identity: Identity;
  /** Leaves out nodes that have much to read already. */
  readonly sendToAll: (frame: Uint8Array) => void;
  readonly answers: () => number;
  readonly close: () => Promise<void>;
};

const backlogBytesMax = 1024 * 1024;

/** Resolves once it is connected to all running nodes. */
export async function openRawClient({ layout, processes }: TestCluster, client: number): Promise<RawClient> {
  const config = readClientConfig(layout.clients[client]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  const own = readClientIdentity(config.value);
  if (!own.ok) throw new Error(own.reason);
  const engine = await loadEngine("sodium");
  const sign = (message: Uint8Array): Uint8Array => engine.sign(message, own.value.secretSeed);
  const identity = createIdentity(own.value.clusterId, config.value.client.id as ClientId, sha256, sign);
  const connected = new Set<NodeId>();
  let answers = 0;
  const links = openLinks({
    urls: new Map(config.value.nodes.map(({ id, url }) => [id as NodeId, url])),
    hello: identity.hello,
    onOpen: (node) => connected.add(node),
    onClose: (node) => connected.delete(node),
    onFrame: () => answers++,
  });
  await eventually("connections", async () => connected.size === processes.filter(Boolean).length || undefined);
  return {
    identity,
    sendToAll: (frame) => {
      for (const node of connected) if (links.backlogBytes(node) < backlogBytesMax) links.send(node, frame);
    },
    answers: () => answers,
    close: () => links.close(0),
  };
}
