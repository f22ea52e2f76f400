/** A cluster of real processes with a folder for each machine, operated by the documented commands. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import type { Ended } from "../cli/juno-process.ts";
import { junoEntry, mostlyIdle, type NodeProcess } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";

export type Setting = { readonly nodes: number; readonly tls: boolean; readonly admins: 1 | 3 };

export type Machines = {
  readonly setting: Setting;
  readonly root: string;
  /** The folder of each member's machine, by the member's name. */
  readonly dirs: Map<string, string>;
  readonly processes: Map<string, NodeProcess>;
  validators: string[];
  gatewayUrl: string;
};

/** It shares the gateway's machine. */
export const gatewayClient = "client1";

export function createMachines(setting: Setting): Machines {
  const root = mkdtempSync(join(tmpdir(), "juno-op-"));
  return { setting, root, dirs: new Map(), processes: new Map(), validators: [], gatewayUrl: "" };
}

export async function dispose(machines: Machines): Promise<void> {
  await stopAll(machines);
  rmSync(machines.root, { recursive: true, force: true });
}

export function newFolder({ root }: Machines): string {
  return mkdtempSync(join(root, "m"));
}

export function dirOf({ dirs }: Machines, name: string): string {
  return dirs.get(name) ?? assert.fail(`${name} has no machine`);
}

export function fileOf(machines: Machines, name: string, file = "config.toml"): string {
  return join(dirOf(machines, name), name, file);
}

export async function juno(dir: string, args: readonly string[], code = 0): Promise<Ended> {
  const ended = await runJunoHere([...args, "--dir", dir]);
  assert.equal(ended.code, code, `juno ${args.join(" ")}: exit code ${ended.code}\n${ended.stdout}${ended.stderr}`);
  return ended;
}

export async function found(machines: Machines): Promise<void> {
  const { nodes, tls, admins } = machines.setting;
  const dir = newFolder(machines);
  await juno(dir, `init -n ${nodes} --clients 1 --admins ${admins} --base-port 0${tls ? " --tls" : ""}`.split(" "));
  distribute(machines, dir);
}

/** Moves each member of a new cluster to a machine of its own. */
export function distribute(machines: Machines, dir: string): void {
  machines.dirs.clear();
  const names = readdirSync(dir)
    .filter((name) => name !== "genesis.json")
    .sort();
  for (const name of names) {
    const machine = name === "gateway" ? dirOf(machines, gatewayClient) : newFolder(machines);
    cpSync(join(dir, "genesis.json"), join(machine, "genesis.json"));
    renameSync(join(dir, name), join(machine, name));
    machines.dirs.set(name, machine);
  }
  machines.validators = names.filter((name) => name.startsWith("node"));
  machines.gatewayUrl = readSetting(machines, "gateway", "listen");
}

export function readSetting(machines: Machines, name: string, key: string): string {
  return new RegExp(`^${key} = "?([^"\\s]+)`, "m").exec(readFileSync(fileOf(machines, name), "utf8"))?.[1] ?? "";
}

export function writeSetting(machines: Machines, name: string, key: string, value: number | string): void {
  const file = fileOf(machines, name);
  writeFileSync(
    file,
    readFileSync(file, "utf8").replace(new RegExp(`^${key} = .*`, "m"), `${key} = ${JSON.stringify(value)}`),
  );
}

/** Does nothing if it runs. */
export function start(machines: Machines, name: string): void {
  if (machines.processes.has(name)) return;
  const isNode = name !== "gateway";
  const settings = isNode ? { ...mostlyIdle, JUNO_VERIFIER_THREADS: "1" } : {};
  if (isNode) writeSetting(machines, name, "checkpointEntries", 100);
  const args = [junoEntry, isNode ? "start" : "gateway", "--config", fileOf(machines, name)];
  const { PATH, NODE_COMPILE_CACHE, NODE_OPTIONS } = process.env;
  const child = spawn(process.execPath, args, {
    env: { PATH, NODE_COMPILE_CACHE, NODE_OPTIONS, ...launchedMark, ...settings },
  });
  const started: NodeProcess = { child, exited: once(child, "exit").then(() => child.exitCode), output: "" };
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    started.output += text;
  });
  machines.processes.set(name, started);
}

export async function stop({ processes }: Machines, name: string): Promise<void> {
  const running = processes.get(name);
  processes.delete(name);
  running?.child.kill("SIGKILL");
  await running?.exited;
}

export async function stopAll(machines: Machines): Promise<void> {
  await Promise.all([...machines.processes.keys()].map((name) => stop(machines, name)));
}

/** Starts the node, and waits until it follows a leader and has applied this entry. */
export async function untilVoting(machines: Machines, name: string, index = 0): Promise<NodeStatus> {
  start(machines, name);
  return eventually(`${name} to vote at ${index}`, async () => {
    assert.equal(machines.processes.get(name)?.child.exitCode, null, machines.processes.get(name)?.output ?? name);
    const status = await readStatus(fileOf(machines, name, "data"), 2_000, "brief");
    if (!status.ok) return undefined;
    const { membership, leader, appliedIndex } = status.value;
    return membership === "validator" && leader !== null && appliedIndex >= index ? status.value : undefined;
  });
}

/** The first admin begins a change; of three, the second one signs it, and the first submits it. */
export async function change(machines: Machines, ...args: readonly string[]): Promise<Ended> {
  const first = dirOf(machines, "admin0");
  if (machines.setting.admins === 1) return juno(first, args);
  const file = join(newFolder(machines), "change.json");
  await juno(first, [...args, "--file", file], 4);
  await juno(dirOf(machines, "admin1"), ["change", "sign", file]);
  return juno(first, ["change", "submit", file]);
}

/** Runs a verb that makes a card on a new machine, and has the member's certificate signed. */
export async function makeCard(
  machines: Machines,
  ...args: readonly string[]
): Promise<{ name: string; card: string }> {
  const [admin, dir] = [dirOf(machines, "admin0"), newFolder(machines)];
  for (const file of ["genesis.json", "configuration.json", "admin0/config.toml", "admin0/tls/ca.pem"])
    if (existsSync(join(admin, file))) cpSync(join(admin, file), join(dir, file));
  const card = (await juno(dir, args)).stdout.trim();
  const name = basename(card, ".card");
  machines.dirs.set(name, dir);
  if (machines.setting.tls) await juno(admin, ["keys", "certify", fileOf(machines, name, "tls/cert.pem")]);
  return { name, card };
}

/** Copies these members' folders to one machine, next to the admin's genesis. */
export function gather(machines: Machines, names: readonly string[]): string {
  const dir = newFolder(machines);
  cpSync(dirOf(machines, "admin0"), dir, { recursive: true });
  for (const name of names)
    cpSync(fileOf(machines, name, ""), join(dir, name), { recursive: true, filter: (file) => !file.endsWith(".sock") });
  return dir;
}
