/** Checks the flags of `juno up` against an existing cluster, whose addresses, name and members are fixed. */

import { existsSync } from "node:fs";
import { readApplication, readBoundApplication } from "../../config/files/application-file.ts";
import { addedVersions } from "../../config/files/application-versions.ts";
import { type ClusterLayout, nodeName } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { parseAddress } from "../../transport/address.ts";
import { plural } from "../../wire/plural.ts";
import { sameBytes } from "../../wire/types.ts";
import type { FoundingFlags } from "./init.ts";

/** The verifier's settings and the layout may change at each start. */
export function overridesOfRun({ engine, threads, layout }: FoundingFlags): Record<string, string> {
  return {
    ...(engine === undefined ? {} : { JUNO_VERIFIER_ENGINE: engine }),
    ...(threads === undefined ? {} : { JUNO_VERIFIER_THREADS: String(threads) }),
    ...(layout === undefined ? {} : { JUNO_THREADS_LAYOUT: layout }),
  };
}

/** Why a flag contradicts the cluster, in one line with the way out; undefined if none does. */
export function flawOfFlags(
  flags: FoundingFlags,
  layout: ClusterLayout,
  configs: readonly NodeConfig[],
): string | undefined {
  const { nodes, name, basePort, host, transport } = flags;
  const refuse = (flag: string, has: string) =>
    `${flags.dir}: the cluster there ${has}; leave ${flag} out, correct each config.toml, or choose another --dir`;
  if (nodes !== undefined && nodes !== layout.nodes.length) {
    return `${flags.dir}: the cluster there has ${plural(layout.nodes.length, "node")}; leave --nodes out, or choose another --dir`;
  }
  const genesis = readGenesisFile(layout.genesis);
  if (genesis.ok && flags.application !== undefined) {
    const bound = readBoundApplication(genesis.value.genesis, flags.application, "--application");
    const file = readApplication(flags.application);
    const isAdded = file.ok && addedVersions(layout.application).some(({ hash }) => sameBytes(hash, file.value.hash));
    if (!bound.ok && !isAdded) return bound.reason;
  }
  const members = genesis.ok ? genesis.value.genesis.clients.length : undefined;
  // One of them may be the gateway's.
  const ownGateway = existsSync(layout.gateway) ? 1 : 0;
  if (
    flags.clients !== undefined &&
    members !== undefined &&
    ![members, members - ownGateway].includes(flags.clients)
  ) {
    return `${flags.dir}: the cluster there has ${plural(members, "client")}; leave --clients out, or choose another --dir`;
  }
  if (name !== undefined && genesis.ok && genesis.value.genesis.name !== name) {
    return `${flags.dir}: the cluster there is called "${genesis.value.genesis.name}"; leave --name out, or choose another --dir`;
  }
  const first = configs.find(({ node }) => node.name === nodeName(0)) ?? configs[0];
  const { timeoutScale = 1 } = first?.consensus ?? {};
  if ((flags.timeoutScale ?? timeoutScale) !== timeoutScale)
    return refuse("--timeout-scale", `has timeoutScale ${timeoutScale}`);
  const parsed = parseAddress(first?.listen.peers ?? "");
  if (!parsed.ok) return undefined;
  const { address } = parsed;
  const isIpc = address.scheme === "ipc";
  if (transport !== undefined && (transport === "ipc") !== isIpc) {
    return refuse("--transport", `connects by ${isIpc ? "ipc" : "tcp"}`);
  }
  if (isIpc) return undefined;
  // 0 asks for free ports, which the cluster already has.
  if (basePort !== undefined && basePort !== 0 && basePort !== address.port) {
    return refuse("--base-port", `has ports starting at ${address.port}`);
  }
  if (host !== undefined && host !== address.host) return refuse("--host", `listens on ${address.host}`);
  return undefined;
}
