/** Runs the pods of exported manifests as processes, with their own Secrets, copy script and arguments. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { manifestFiles } from "../../../../cluster/ops/export/kubernetes.ts";
import { hostOf, ports } from "../../../../cluster/ops/export/pod-files.ts";
import { freePorts } from "../../../../cluster/ops/init/free-ports.ts";
import { launchedMark } from "../../../../cluster/ops/launch/stop-signals.ts";
import { findCluster } from "../../../../config/files/cluster-layout.ts";
import { readNodeConfig } from "../../../../config/node-config.ts";
import { importing, junoEntry, mostlyIdle } from "../../../e2e/cluster-processes.ts";
import { eventually } from "../../../eventually.ts";
import { accepted } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";
import { secretsIn } from "./exported-cluster.ts";
import "./pod-network.ts";

type PodSpec = {
  readonly volumes: readonly { readonly name: string; readonly secret?: { readonly secretName: string } }[];
  readonly initContainers: readonly [{ readonly command: readonly [string, ...string[]] }];
  readonly containers: readonly [Container];
};
type Container = {
  readonly args: readonly string[];
  readonly ports: readonly [{ readonly containerPort: number }];
  readonly readinessProbe: { readonly httpGet: { readonly path: string } };
};
type Resource = { readonly metadata: { readonly name: string }; readonly spec: { readonly template?: object } };

export type Pods = {
  /** The port on loopback at which a pod's port listens. */
  readonly portOf: (host: string, port: number) => number;
  /** Replaces the pods of these StatefulSets or Deployments by those of the newest export, and waits for their probes. */
  readonly restart: (...names: string[]) => Promise<void>;
};

/** A node's port for clients is the one that the cluster's folder names, as with `kubectl port-forward`. One further node may join. */
export async function podsOf(t: ExecutionContext, dir: string, out: string): Promise<Pods> {
  const root = temporaryFolder(t);
  const table = await portTable(dir);
  process.env.TEST_POD_PORTS = JSON.stringify(table);
  const portOf = (host: string, port: number): number => Number(table[`${host}:${port}`]);
  const stops = new Map<string, () => Promise<unknown>>();
  t.teardown(() => Promise.all([...stops.values()].map((stop) => stop())));

  const start = async (name: string): Promise<void> => {
    const { items } = JSON.parse(readFileSync(join(out, manifestFiles.cluster), "utf8"));
    const spec: PodSpec = items.find(({ metadata, spec }: Resource) => metadata.name === name && spec.template).spec
      .template.spec;
    const pod = join(root, name);
    copyFiles(pod, spec, { ...secretsIn(out), ...secretsIn(out, manifestFiles.firstStart) });
    const { args, ports: opened, readinessProbe } = spec.containers[0];
    const host = args[0] === "start" ? `${name}-0.juno` : name;
    const child = spawn(process.execPath, [junoEntry, ...args.map((word) => word.replace(/^\/juno/, pod))], {
      env: {
        ...process.env,
        ...mostlyIdle,
        ...launchedMark,
        ...importing(new URL("pod-network.ts", import.meta.url)),
        ...listeningOnLoopback(join(pod, "files/config.toml"), (port) => portOf(host, port)),
      },
    });
    const closed = once(child, "close");
    stops.set(name, () => {
      child.kill();
      return closed;
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data));
    const probe = `http://127.0.0.1:${portOf(host, opened[0].containerPort)}${readinessProbe.httpGet.path}`;
    await eventually(
      () => `${name}: ${output.slice(-1500)}`,
      async () => {
        if (child.exitCode !== null) throw new Error(`${name} has ended: ${output}`);
        return (await fetch(probe).catch(() => undefined))?.ok;
      },
    );
  };
  return {
    portOf,
    restart: async (...names) => {
      await Promise.all(names.map((name) => stops.get(name)?.()));
      await Promise.all(names.map(start));
    },
  };
}

async function portTable(dir: string): Promise<Record<string, number | undefined>> {
  const { nodes } = accepted(findCluster(dir));
  const hosts = Array.from({ length: nodes.length + 1 }, (_, id) => hostOf(id));
  const addresses = hosts.flatMap((host) => [ports.peers, ports.clients, ports.http].map((port) => `${host}:${port}`));
  addresses.push(`juno-gateway:${ports.gateway}`);
  const free = await freePorts(addresses.length, "127.0.0.1");
  const table = Object.fromEntries(addresses.map((address, i) => [address, free[i]]));
  for (const { id, config } of nodes)
    table[`${hostOf(id)}:${ports.clients}`] = Number(
      new URL(accepted(readNodeConfig(config, {}, {})).listen.clients).port,
    );
  return table;
}

/** Mounts the Secrets, readable by all as in Kubernetes, and runs the init container. The volume stays from earlier starts. */
function copyFiles(pod: string, { volumes, initContainers }: PodSpec, secrets: ReturnType<typeof secretsIn>): void {
  mkdirSync(join(pod, "files"), { recursive: true });
  for (const { name, secret } of volumes) {
    if (secret === undefined) continue;
    rmSync(join(pod, name), { recursive: true, force: true });
    mkdirSync(join(pod, name));
    for (const [file, text] of Object.entries(secrets[secret.secretName] ?? {}))
      writeFileSync(join(pod, name, file), text, { mode: 0o644 });
  }
  const [program, ...args] = initContainers[0].command;
  execFileSync(program, args, { cwd: pod });
}

/** Variables that move each listener of a configuration to loopback, and keep its scheme. */
function listeningOnLoopback(config: string, portFor: (port: number) => number): Record<string, string> {
  const listeners = readFileSync(config, "utf8").matchAll(/^(\w+) = "(\S+):\/\/0\.0\.0\.0:(\d+)"/gm);
  const variables = listeners.map(([, key = "", scheme, port]) => [
    key === "listen" ? "JUNO_GATEWAY_LISTEN" : `JUNO_LISTEN_${key.toUpperCase()}`,
    `${scheme}://127.0.0.1:${portFor(Number(port))}`,
  ]);
  return Object.fromEntries(variables);
}
