/** Later members of a cluster of real processes, and changes that its admin sends. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { signCard } from "../../cli/members/change/card.ts";
import { changeOf } from "../../cli/members/change/steps.ts";
import { permitFirstStart } from "../../cluster/files/first-start.ts";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { generateKeyFile, readKeyFile } from "../../config/files/key-file.ts";
import { nodeDefaults, readNodeConfig, renderNodeConfig } from "../../config/node-config.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { parseAddress } from "../../transport/address.ts";
import { dial } from "../../transport/dialer.ts";
import { encodeChange, type Put, type Step } from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { changerIdOf } from "../../wire/configuration.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import type { Checked, Configuration, RequestId } from "../../wire/types.ts";

export function must<T>(checked: Checked<T>): T {
  if (checked.ok) return checked.value;
  throw new Error(checked.reason);
}

export type LaterNode = ClusterLayout["nodes"][number] & { readonly card: Put };

/** Makes the folder of a node that is not in the genesis; it gets the log from the nodes that are there. */
export async function makeLaterNode(layout: ClusterLayout, id: number): Promise<LaterNode> {
  const name = `node${id}`;
  const dir = join(layout.dir, name);
  mkdirSync(dir, { mode: 0o700 });
  const key = join(dir, "key.pem");
  const pair = must(generateKeyFile(key, name));
  permitFirstStart(key);
  const [peers, clients] = (await freePorts(2, "127.0.0.1")).map((port) => `tcp://127.0.0.1:${port}`);
  if (peers === undefined || clients === undefined) throw new Error("no free ports");
  const known = layout.nodes.map(({ id: peer, config }) => {
    const { listen } = must(readNodeConfig(config, {}, {}));
    return { id: peer, url: listen.peers, clients: listen.clients };
  });
  const defaults = nodeDefaults(id, name);
  const verifier = { ...defaults.verifier, threads: 1 };
  const config = join(dir, "config.toml");
  writeFileSync(
    config,
    renderNodeConfig({ ...defaults, listen: { ...defaults.listen, peers, clients }, peers: known, verifier }),
  );
  const { clusterId } = must(readGenesisFile(layout.genesis));
  return { id, name, dir, config, card: signCard(clusterId, "standby", { id, name, peers, clients }, pair) };
}

/** Sends a change by the only admin to one node. */
export async function sendChange(
  layout: ClusterLayout,
  node: number,
  current: Pick<Configuration, "index">,
  steps: readonly Step[],
): Promise<void> {
  const { clusterId } = must(readGenesisFile(layout.genesis));
  const { secretSeed } = must(readKeyFile(join(layout.admins[0]?.dir ?? "", "key.pem")));
  const sign = (message: Uint8Array): Uint8Array => opensslEngine.sign(message, secretSeed);
  const payload = encodeChange(changeOf(current as Configuration, steps));
  const command = commandWriter(clusterId, changerIdOf(0), sign)((current.index + 1) as RequestId, payload);
  const { listen } = must(readNodeConfig(layout.nodes[node]?.config ?? "", {}, {}));
  const parsed = parseAddress(listen.clients);
  if (!parsed.ok) throw new Error(parsed.reason);
  const limits = { handshakeMs: 5_000, frameMs: 30_000, frameBytesMax, queueBytesMax: 1_000_000, queueFramesMax: 16 };
  const link = dial({ address: parsed.address, protocol: "pair0", limits, backoffMs: { min: 20, max: 200 } });
  link.send(command);
  await link.close(5_000);
}
