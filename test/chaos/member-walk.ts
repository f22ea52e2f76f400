/**
 * Takes a cluster of real processes through many changes of its members while clients send commands, as an operator does it: each new node
 * has a folder of its own, only cards go between folders, and the folders of removed nodes are deleted.
 *
 * After each stage all ledgers are audited and compared, and every answer is looked up in them.
 */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, type JunoClient } from "../../client/client.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { readClientConfig } from "../../config/client-config.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { type Identity, readClientIdentity } from "../../config/identity.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { audit } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { clusterOf, type TestCluster } from "../e2e/cluster-processes.ts";
import { must } from "../e2e/member-changes.ts";
import { eventually } from "../eventually.ts";
import { flawsOfAnswers } from "./judge.ts";
import { flawOfOrder } from "./linearizability/check-witness.ts";
import { ask, type Load, type Recorded, startLoad } from "./load.ts";
import { type Entry, readLedger } from "./read-ledger.ts";
import { seeded } from "./seeded.ts";

type Member = ClusterLayout["nodes"][number];

export type MemberWalk = {
  readonly cluster: TestCluster;
  /** The admin's folder, which has no node. */
  readonly dir: string;
  /** All nodes that ever were, by id. */
  readonly nodes: Member[];
  /** Each with the id of its first client. */
  readonly loads: { readonly load: Load; readonly first: number }[];
  readonly clients: JunoClient[];
  /** Of clients that know the genesis and one present node. */
  readonly newcomers: Recorded[];
  readonly note: (line: string) => void;
};

export type WalkReport = { readonly acknowledged: number; readonly unknown: number; readonly entries: number };

/** Clients by what they do: two send all the time, one floods, and one comes for a single command. */
const [steady, flooding, newcomer, clientCount] = [0, 2, 3, 4];
const waitMs = 120_000;

/** A cluster of one validator, with two clients that send commands until the end. */
export async function startWalk(note: MemberWalk["note"], restMs = 20): Promise<MemberWalk> {
  const dir = mkdtempSync(join(tmpdir(), "juno-walk-"));
  const made = must(await initCluster({ dir, nodes: 1, clients: clientCount, admins: 1, basePort: 0, threads: 1 }));
  const nodes = [...made.nodes];
  const cluster = clusterOf({ ...made, nodes });
  // Where a run is ended by a signal, nothing can be waited for any more.
  process.once("exit", () => {
    for (const one of cluster.processes) one?.child.kill("SIGKILL");
    rmSync(dir, { recursive: true, force: true });
  });
  cluster.start(0);
  await present(cluster, 1);
  const walk: MemberWalk = { cluster, dir, nodes, loads: [], clients: [], newcomers: [], note };
  const clients = [await cluster.client(steady), await cluster.client(steady + 1)];
  addLoad(walk, steady, clients, 4, restMs);
  return walk;
}

/** A new client with 256 commands under way at a time; returns a function that ends it. */
export async function startFlood(walk: MemberWalk): Promise<() => Promise<unknown>> {
  const [present = 0] = running(walk);
  return addLoad(walk, flooding, [await connectLate(walk, flooding, present)], 256, 0).end;
}

function addLoad(
  { loads, clients }: MemberWalk,
  first: number,
  sending: readonly JunoClient[],
  processes: number,
  restMs: number,
): Load {
  const random = seeded(1, `walk ${first}`);
  const load = startLoad({ clients: sending, random, processes, groups: 4, patienceMs: waitMs, restMs });
  clients.push(...sending);
  loads.push({ load, first });
  return load;
}

function historyOf({ loads, newcomers }: MemberWalk): Recorded[] {
  const sent = loads.flatMap(({ load, first }) =>
    load.history().map((one) => ({ ...one, client: one.client + first })),
  );
  return [...sent, ...newcomers];
}

/** Waits until so many validators run, in one configuration and with a leader. */
export async function present(cluster: TestCluster, count: number): Promise<void> {
  const ask = async (): Promise<true | undefined> => {
    const running = cluster.processes.flatMap((one, node) => (one === undefined ? [] : [node]));
    const all = await Promise.all(running.map(cluster.status));
    const voting = all.filter((one) => one?.membership === "validator");
    const agreed = new Set(voting.map((one) => one?.configurationIndex)).size === 1;
    return (agreed && voting.length === count && voting.every((one) => one?.leader !== null)) || undefined;
  };
  await eventually(`${count} validators`, ask);
}

/** Runs `juno` where the admin's key is. */
export async function operate({ dir }: MemberWalk, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runJunoHere([...args, "--dir", dir]);
  if (code !== 0) throw new Error(`juno ${args.join(" ")} ended with ${code}: ${stderr}`);
  return stdout;
}

/** Makes a node's key on its own machine; returns the card that the admin gets. */
export async function newMachine({ dir, nodes }: MemberWalk): Promise<string> {
  const id = nodes.length;
  const [name, machine] = [`node${id}`, join(dir, "machines", String(id))];
  mkdirSync(join(machine, "admin0"), { recursive: true });
  for (const file of ["genesis.json", "configuration.json", "admin0/config.toml"])
    if (existsSync(join(dir, file))) copyFileSync(join(dir, file), join(machine, file));
  const made = await runJunoHere(["member", "card", "--host", "127.0.0.1", "--id", String(id), "--dir", machine]);
  if (made.code !== 0) throw new Error(made.stderr);
  nodes.push({ id, name, dir: join(machine, name), config: join(machine, name, "config.toml") });
  const card = join(dir, `${name}.card`);
  copyFileSync(made.stdout.trim(), card);
  return card;
}

/** Adds so many validators in one step. */
export async function grow(walk: MemberWalk, by: number): Promise<void> {
  const { cluster, nodes } = walk;
  const before = running(walk).length;
  const cards: string[] = [];
  for (let i = 0; i < by; i++) cards.push(await newMachine(walk));
  await operate(walk, "member", "add", ...cards);
  for (const { id } of nodes.slice(-by)) cluster.start(id);
  await present(cluster, before + by);
}

/** Removes nodes in one step; their folders are deleted as soon as they say that they may be switched off. */
export async function shrink(walk: MemberWalk, ids: readonly number[]): Promise<void> {
  const names = ids.map((id) => walk.nodes[id]?.name ?? "");
  await operate(walk, "member", "remove", ...names, "--force");
  for (const id of ids) await switchOff(walk, id);
  await present(walk.cluster, running(walk).length);
}

/** A new node on a new machine takes the place of this one. */
export async function replace(walk: MemberWalk, id: number): Promise<void> {
  const { cluster, nodes } = walk;
  const card = await newMachine(walk);
  await operate(walk, "member", "replace", nodes[id]?.name ?? "", card);
  cluster.start(nodes.length - 1);
  await switchOff(walk, id);
  await present(cluster, running(walk).length);
}

async function switchOff({ cluster, nodes }: MemberWalk, id: number): Promise<void> {
  const process = cluster.processes[id];
  const isAdvised = async () => process?.output.includes("may be switched off") || undefined;
  if (process !== undefined) {
    await eventually(`the advice of node ${id}`, isAdvised);
    const code = await cluster.end(id, "SIGTERM");
    if (code !== 0) throw new Error(`node ${id} ended with ${code}`);
  }
  rmSync(nodes[id]?.dir ?? "", { recursive: true });
}

export function running({ cluster }: MemberWalk): number[] {
  return cluster.processes.flatMap((one, node) => (one === undefined ? [] : [node]));
}

/** Throws what is wrong with the ledgers of all running nodes, or with the answers. */
export async function checkStage(walk: MemberWalk, stage: string): Promise<WalkReport> {
  const { cluster, dir, nodes, loads, newcomers, note } = walk;
  await Promise.all(loads.map(({ load }) => load.pause()));
  newcomers.push(await askAsNewcomer(walk, Math.max(...running(walk))));
  const { commitIndex } = await cluster.agreement();
  const { genesis, clusterId } = identityOf(dir, newcomer);
  const { verify } = await loadEngine("simd");
  const history = historyOf(walk);
  let first: readonly Entry[] | undefined;
  for (const id of running(walk)) {
    const file = join(nodes[id]?.dir ?? "", "data", "ledger.sqlite");
    const report = audit({ file, genesis, verify });
    if (!report.ok) throw new Error(`${stage}: audit of node ${id}: ${report.reason}`);
    // The validators go on logging their reports while the files are read.
    const entries = readLedger(file, clusterId).slice(0, commitIndex);
    if (entries.length < commitIndex)
      throw new Error(`${stage}: node ${id} has ${entries.length} of ${commitIndex} committed entries`);
    first ??= entries;
    const differs = entries.findIndex(
      (one, i) => Buffer.compare(one.payload, first?.[i]?.payload ?? Buffer.of()) !== 0,
    );
    if (differs >= 0) throw new Error(`${stage}: node ${id} has another entry ${differs + 1}`);
  }
  const flaws = [...flawsOfAnswers(first ?? [], history), ...[flawOfOrder(history) ?? []].flat()];
  if (flaws.length > 0) throw new Error(`${stage}: ${flaws.join("\n")}`);
  const acknowledged = history.filter(({ output }) => output !== undefined).length;
  const report = { acknowledged, unknown: history.length - acknowledged, entries: first?.length ?? 0 };
  note(`${stage}: nodes ${running(walk)}; ${acknowledged} commands acknowledged, ${report.unknown} unknown`);
  for (const { load } of loads) load.resume();
  return report;
}

function identityOf(dir: string, client: number): Identity {
  return must(readClientIdentity(must(readClientConfig(join(dir, `client${client}`, "config.toml"), {}, {}))));
}

/** A client that has the genesis and the address of one present node; with `trust`, it believes that node alone. */
export function connectNewcomer(walk: MemberWalk, node: number, trust = false): Promise<JunoClient> {
  return connectLate(walk, newcomer, node, trust);
}

async function connectLate(
  { dir, nodes }: MemberWalk,
  client: number,
  node: number,
  trust = false,
): Promise<JunoClient> {
  const { genesis, secretSeed } = identityOf(dir, client);
  const { listen } = must(readNodeConfig(nodes[node]?.config ?? "", {}, {}));
  const urls = [{ id: node, url: listen.clients }];
  return connect({ genesis, secretSeed, client, urls, ...(trust ? { trust: node } : {}) });
}

async function askAsNewcomer(walk: MemberWalk, node: number): Promise<Recorded> {
  const client = await connectNewcomer(walk, node);
  try {
    const answer = await ask(client, newcomer, { kind: "observe", account: "g0a" }, waitMs);
    if (answer.output === undefined) throw new Error(`no answer for a client that knows node ${node}`);
    return answer;
  } finally {
    await client.close();
  }
}

export async function endWalk({ cluster, loads, clients }: MemberWalk): Promise<void> {
  const ending = Promise.all(loads.map(({ load }) => load.end()));
  // After a failure, commands under way may have no answer: closing a client ends them.
  await Promise.race([ending, new Promise((resolve) => setTimeout(resolve, 2_000))]);
  await Promise.all(clients.map((client) => client.close()));
  await ending;
  await cluster.dispose();
}
