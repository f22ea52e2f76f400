/** Plans `juno up --processes`: refuses nodes that cannot share a process, and finds the settings of this launch. Nothing is stored. */
import { flawOfSharing } from "../../cluster/node/flaw-of-sharing.ts";
import {
  groupsText,
  type Processes,
  processCount,
  processGroups,
  timeoutScaleIn,
} from "../../cluster/ops/launch/process-groups.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { usableProcessors } from "../../config/processors.ts";
import type { Environment } from "../../config/settings/layers.ts";
import type { FoundingFlags } from "./init.ts";

export type ProcessesPlan = {
  readonly processes: number;
  /** Added to the environment of the nodes and the gateway. */
  readonly env: Readonly<Record<string, string>>;
  /** For the user, with line ends. */
  readonly text: string;
};

/** Why the nodes cannot run with `--processes`, with the way out; undefined if they can. */
export function flawOfProcesses(layout: ClusterLayout, configs: readonly NodeConfig[]): string | undefined {
  const founding = readGenesisFile(layout.genesis);
  // The nodes report a damaged genesis.
  const genesis = founding.ok ? founding.value.genesis : {};
  const flaw = configs.map((config) => flawOfSharing(config, genesis)).find((reason) => reason !== undefined);
  if (flaw === undefined) return undefined;
  const runsApplication = founding.ok && founding.value.genesis.application !== undefined;
  return `${flaw}; leave out --processes${runsApplication ? "" : ", or use --layout single"}`;
}

export function planProcesses(
  asked: Processes,
  flags: Pick<FoundingFlags, "timeoutScale">,
  { nodes }: ClusterLayout,
  configs: readonly NodeConfig[],
  env: Environment,
): ProcessesPlan {
  const processes = processCount(asked, nodes.length);
  const names = nodes.map(({ name }) => name);
  const text = `${groupsText(processGroups(names, processes))}\n`;
  const layout = { JUNO_THREADS_LAYOUT: "single" };
  const needed = timeoutScaleIn(nodes.length, processes);
  const isChosen = flags.timeoutScale !== undefined || env.JUNO_CONSENSUS_TIMEOUT_SCALE !== undefined;
  const suffices =
    processes >= usableProcessors() || configs.every(({ consensus }) => (consensus.timeoutScale ?? 1) >= needed);
  if (isChosen || suffices) return { processes, env: layout, text };
  return {
    processes,
    env: { ...layout, JUNO_CONSENSUS_TIMEOUT_SCALE: `${needed}`, JUNO_CLIENT_TIMEOUT_SCALE: `${needed}` },
    text: `${text}A process uses about one processor, so this launch has timeoutScale ${needed}. For clients, set JUNO_CLIENT_TIMEOUT_SCALE=${needed}.\n`,
  };
}
