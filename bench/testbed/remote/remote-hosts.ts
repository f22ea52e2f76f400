/** Puts a benchmark's nodes and load generators on the machines of `--hosts`. */

import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { at } from "../../data/at.ts";
import type { Setup } from "../../data/setup.ts";
import type { RunContext } from "../../load/run-context.ts";
import type { Workload } from "../../load/workloads.ts";
import { type BenchClusterOptions, startBenchCluster } from "../bench-cluster.ts";
import { clientsOf, startGenerators } from "../generator-calls.ts";
import type { Machine } from "../machine.ts";
import type { SweptCluster } from "../swept-cluster.ts";
import { type Copy, copiesOf } from "./copied-files.ts";
import { watchHosts } from "./host-usage.ts";
import { readHostsFile } from "./hosts-file.ts";
import { type Link, openLink } from "./ssh-link.ts";

export type RemoteHosts = AsyncDisposable & {
  readonly nodesMax: number;
  readonly generators: number;
  /** The hardware of each host; that of the first node also replaces this machine's. */
  readonly setup: Partial<Setup>;
  /** One cluster at a time. */
  readonly start: (options: BenchClusterOptions, workload: Workload) => Promise<SweptCluster>;
};

type NamedLink = Link & { readonly ssh: string };

type Linked = {
  readonly nodes: readonly (NamedLink & { readonly address: string })[];
  readonly generators: readonly NamedLink[];
};

/** Checks all hosts before it copies Juno to any. */
export async function openHosts(file: string, session: RunContext): Promise<RemoteHosts> {
  const { node, generator, sshConfig, basePort } = readHostsFile(file);
  const all: (NamedLink & { readonly role: string })[] = [];
  const close = async (): Promise<void> => void (await Promise.all(all.map((link) => link[Symbol.asyncDispose]())));
  try {
    // One login at a time: sshd drops connections when more than ten are logging in, as on a jump host.
    for (const [i, entry] of [...node, ...generator].entries()) {
      const role = i < node.length ? `node${i}` : `generator${i - node.length}`;
      all.push({ ...openLink(entry, sshConfig, session.signal), ssh: entry.ssh, role });
      await at(all, i).check();
    }
    const nodes = node.map(({ address }, i) => ({ ...at(all, i), address }));
    const generators = all.slice(node.length);
    session.say(`copying Juno to ${all.map(({ ssh }) => ssh).join(", ")}`);
    await Promise.all(all.map((link) => link.install()));
    const hardware = await Promise.all(all.map((link) => link.call((host) => host.hardware())));
    const hosts = all.map(({ role, ssh }, i) => ({ role, ssh, ...at(hardware, i) }));
    const placed = `nodes and generators on the ${new Set(all.map(({ ssh }) => ssh)).size} hosts of ${basename(file)}; the hardware is that of node0`;
    return {
      nodesMax: nodes.length,
      generators: generators.length,
      setup: { ...at(hardware, 0), hosts, placed },
      start: (options, workload) =>
        startOn({ nodes: nodes.slice(0, options.nodes), generators }, { ...options, basePort }, workload, session),
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function startOn(
  { nodes, generators }: Linked,
  options: BenchClusterOptions,
  workload: Workload,
  session: RunContext,
): Promise<SweptCluster> {
  await Promise.all([...nodes, ...generators].map((link) => link.call((host) => host.clear())));
  const prepare = async (layout: ClusterLayout): Promise<void> => {
    const clientsAt = (place: number) => clientsOf(layout.clients, { place, places: generators.length });
    await Promise.all([
      ...nodes.map((link, id) => link.copy(memberCopies(layout, [at(layout.nodes, id)]))),
      ...generators.map((link, place) =>
        link.copy([...memberCopies(layout, clientsAt(place)), ...workloadCopies(workload)]),
      ),
    ]);
  };
  const hosts = nodes.map((link) => ({ address: link.address, enter: [], machine: machineOver(link) }));
  await using cleaning = new AsyncDisposableStack();
  const cluster = cleaning.use(
    await startBenchCluster({ ...options, application: workload.application, clients: workload.keys, hosts, prepare }),
  );
  const calls = generators.map(({ call }) => call);
  const started = await startGenerators(calls, cluster, workload, session);
  cleaning.move();
  const used = [...nodes, ...generators].map(({ ssh, call }) => ({ ssh, read: () => call((host) => host.use()) }));
  return { ...cluster, generators: started, watchHosts: () => watchHosts(used) };
}

function machineOver({ call }: Link): Machine {
  return {
    run: (name, start) => call((host) => host.run(name, start)),
    status: (name) => call((host) => host.status(name)),
    cpuMs: (name) => call((host) => host.cpuMs(name)),
    reading: (name) => call((host) => host.reading(name)),
    log: (name) => call((host) => host.log(name)),
    stop: (name, by) => call((host) => host.stop(name, by)),
    audit: (name, after) => call((host) => host.audit(name, after)),
  };
}

/** The files that all members share, and the folders of these. */
function memberCopies({ dir }: ClusterLayout, members: ClusterLayout["nodes"]): Copy[] {
  return [
    ...copiesOf(dir, "run", /^(node|client)\d+$/),
    ...members.flatMap((one) => copiesOf(one.dir, join("run", one.name))),
  ];
}

function workloadCopies({ file }: Workload): Copy[] {
  if (file === undefined) return [];
  const names = readdirSync(dirname(file)).filter((name) => name === basename(file) || name.endsWith(".hop"));
  return names.map((name) => ({ from: join(dirname(file), name), to: join("workload", name) }));
}
