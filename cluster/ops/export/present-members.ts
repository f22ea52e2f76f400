/** The members of a cluster today, by the newest configuration that a file of its folder has. */

import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../../config/files/genesis-file.ts";
import { configurationIn, readKnownConfiguration } from "../../../config/files/known-configuration.ts";
import { configurationOf, removedNodes } from "../../../wire/configuration.ts";
import type { Checked, Configuration, Genesis } from "../../../wire/types.ts";

export type PresentMembers = {
  readonly genesis: Genesis;
  readonly configuration: Configuration;
  /** The file of that configuration; undefined for that of the genesis. */
  readonly file: string | undefined;
  /** The folders of nodes, without those that were removed. */
  readonly nodes: ClusterLayout["nodes"];
};

export function presentMembers(layout: ClusterLayout): Checked<PresentMembers> {
  const founding = readGenesisFile(layout.genesis);
  if (!founding.ok) return founding;
  const { genesis, clusterId } = founding.value;
  let configuration = configurationOf(genesis);
  let file: string | undefined;
  for (const { dir } of [layout, ...layout.nodes, ...layout.clients, ...layout.admins]) {
    const known = readKnownConfiguration(configurationIn(dir), clusterId)?.configuration;
    if (known === undefined || known.index <= configuration.index) continue;
    configuration = known;
    file = configurationIn(dir);
  }
  const removed = removedNodes(configuration);
  return {
    ok: true,
    value: { genesis, configuration, file, nodes: layout.nodes.filter(({ id }) => !removed.has(id)) },
  };
}
