/** The tasks of docs/operating. Each gets a validator to work on, which may be down. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openClientOf } from "../../client/open-client.ts";
import { eventually } from "../eventually.ts";
import {
  change,
  dirOf,
  distribute,
  fileOf,
  gatewayClient,
  gather,
  juno,
  type Machines,
  makeCard,
  newFolder,
  readSetting,
  start,
  stop,
  stopAll,
  untilVoting,
  writeSetting,
} from "./machines.ts";

type Task = (machines: Machines, node: string) => Promise<unknown>;

export const tasks: Readonly<Record<string, Task>> = {
  add: (machines) => add(machines, "member", "card"),
  replace,
  remove,
  "rotate node": rotateNode,
  "rotate client": (machines) => rotateClient(machines, "client0"),
  "rotate gateway": (machines) => rotateClient(machines, gatewayClient),
  "rotate admin": rotateAdmin,
  "read-only": async (machines) => {
    await juno(dirOf(machines, "admin0"), ["readonly", "on", "drill"]);
    await change(machines, "readonly", "off");
  },
  prune,
  "back up": backUp,
  restore: async (machines, node) => add(machines, "restore", await backUp(machines, node)),
  recover,
  restart: stopAll,
};

/** By how many validators a task makes the cluster grow; others leave its size. */
export const growthOf: Readonly<Record<string, number>> = { add: 1, restore: 1, remove: -1 };

async function add(machines: Machines, ...verb: readonly string[]): Promise<void> {
  const { name, card } = await makeCard(machines, ...verb, "--host", "127.0.0.1");
  await change(machines, "member", "add", card);
  await untilVoting(machines, name);
  machines.validators.push(name);
}

/** The new node takes the old one's addresses. */
async function replace(machines: Machines, node: string): Promise<void> {
  await stop(machines, node);
  const { port } = new URL(readSetting(machines, node, "peers"));
  const { name, card } = await makeCard(machines, "member", "card", "--host", "127.0.0.1", "--base-port", port);
  // The old node's ports were chosen freely, and those above --base-port may belong to another test.
  const clients = readSetting(machines, node, "clients");
  writeFileSync(card, JSON.stringify({ ...JSON.parse(readFileSync(card, "utf8")), clients }));
  for (const key of ["clients", "http"]) writeSetting(machines, name, key, readSetting(machines, node, key));
  await change(machines, "member", "replace", node, card);
  await untilVoting(machines, name);
  machines.validators = [...machines.validators.filter((one) => one !== node), name];
}

async function remove(machines: Machines, node: string): Promise<void> {
  await change(machines, "member", "remove", node);
  machines.validators = machines.validators.filter((one) => one !== node);
  const isNeeded = (): boolean => machines.processes.get(node)?.output.includes("may be switched off") === false;
  await eventually(`${node} to leave`, async () => (isNeeded() ? undefined : true));
  await stop(machines, node);
}

async function approveKey(machines: Machines, name: string): Promise<void> {
  const { stdout } = await juno(dirOf(machines, name), ["keys", "rotate", name], 4);
  await change(machines, "keys", "rotate", stdout.trim());
}

async function rotateNode(machines: Machines, node: string): Promise<void> {
  await approveKey(machines, node);
  start(machines, node);
  await eventually(`the new key of ${node}`, async () =>
    existsSync(fileOf(machines, node, "key.next.pem")) ? undefined : true,
  );
}

async function rotateClient(machines: Machines, name: string): Promise<void> {
  await approveKey(machines, name);
  await juno(dirOf(machines, name), ["keys", "rotate", name]);
}

async function rotateAdmin(machines: Machines): Promise<void> {
  await change(machines, "keys", "rotate", "admin0");
  if (machines.setting.admins > 1) await juno(dirOf(machines, "admin0"), ["keys", "rotate", "admin0"]);
  assert(!existsSync(fileOf(machines, "admin0", "key.next.pem")));
}

async function prune(machines: Machines, node: string): Promise<void> {
  await stop(machines, node);
  writeSetting(machines, node, "keepEntries", 10);
  const { commitIndex } = await untilVoting(machines, node);
  const opened = await openClientOf(fileOf(machines, "client0"), {});
  assert(opened.ok);
  await using client = opened.value.client;
  await eventually(`${node} to prune`, async () => {
    await Promise.all(client.sendBatch(Array<string>(20).fill("ObserveAccount a")));
    return ((await untilVoting(machines, node)).logFrom ?? 0) > commitIndex || undefined;
  });
}

/** Returns the file, which has passed the audit. */
export async function backUp(machines: Machines, node: string): Promise<string> {
  const file = join(newFolder(machines), "backup.sqlite");
  await juno(dirOf(machines, node), ["backup", node, file]);
  await juno(dirOf(machines, node), ["audit", file]);
  return file;
}

/** Two validators survive a disaster in read-only mode. */
async function recover(machines: Machines, node: string): Promise<void> {
  await juno(dirOf(machines, "admin0"), ["readonly", "on", "disaster"]);
  await stopAll(machines);
  const survivors = machines.validators.filter((one) => one !== node).slice(-2);
  const others = [...machines.dirs.keys()].filter((name) => !name.startsWith("node"));
  const [old, dir] = [gather(machines, [...survivors, ...others]), newFolder(machines)];
  const size = String(machines.validators.length);
  await juno(dir, ["recover", ...survivors.map((name) => join(old, name)), "-n", size, "--base-port", "0"]);
  distribute(machines, dir);
  for (const status of await Promise.all(machines.validators.map((name) => untilVoting(machines, name)))) {
    assert.equal(status.readOnly, "disaster");
    assert.equal(status.tlsExpiresMs !== undefined, machines.setting.tls);
  }
  await change(machines, "readonly", "off");
}
