/** A cluster of real processes, each node and a client on a machine of its own, on a switch that a test turns off. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Host } from "../../bench/testbed/bench-cluster.ts";
import type { Hosts } from "../../bench/testbed/links/network-namespace.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { junoEntry } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";

export type SwitchedCluster = {
  /** Waits until the client, which sends one command after another, has had so many more answers; returns the milliseconds. */
  readonly answered: (more: number) => Promise<number>;
  readonly status: (node: number) => Promise<NodeStatus | undefined>;
  /** Ends every process by SIGKILL and removes the folder. */
  readonly dispose: () => void;
};

const clientProgram = fileURLToPath(new URL("./switched-client.ts", import.meta.url));

/** The last machine of the network is the client's. */
export async function startSwitchedCluster({ hosts: machines }: Hosts): Promise<SwitchedCluster> {
  const dir = mkdtempSync(join(tmpdir(), "juno-switched-"));
  const hosts = machines.slice(0, -1).map(({ address }) => address);
  const made = await initCluster({ dir, nodes: hosts.length, clients: 1, hosts, tls: false, threads: 1 });
  if (!made.ok) throw new Error(made.reason);
  const { nodes, clients } = made.value;
  const children = nodes.map(({ config }, i) => run(machines[i], [junoEntry, "start", "--config", config]));
  const client = run(machines.at(-1), [clientProgram, clients[0]?.config ?? ""]);
  let answers = 0;
  client.stdout?.on("data", () => {
    answers++;
  });
  return {
    answered: async (more) => {
      const [before, startedAt] = [answers, performance.now()];
      await eventually("answers", async () => answers >= before + more || undefined);
      return performance.now() - startedAt;
    },
    status: async (node) => {
      const read = await readStatus(join(nodes[node]?.dir ?? "", "data"), 5_000);
      return read.ok ? read.value : undefined;
    },
    dispose: () => {
      for (const child of [...children, client]) child.kill("SIGKILL");
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

function run(machine: Host | undefined, args: readonly string[]): ChildProcess {
  const [program = "", ...first] = machine?.enter ?? [];
  return spawn(program, [...first, process.execPath, ...args], { stdio: ["ignore", "pipe", "ignore"] });
}
