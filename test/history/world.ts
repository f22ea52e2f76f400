/** All processes of a run: four validators, two gateways, three payers, a reader and a mirror. Every connection can fail. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import { snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { type ChaosCluster, makeChaosCluster } from "../chaos/chaos-cluster.ts";
import { type LinkProxy, openLink } from "../chaos/link-proxy.ts";
import { type Reaper, startReaper } from "../chaos/reaper.ts";
import { seeded } from "../chaos/seeded.ts";
import { junoEntry, layoutOfRun, rareTicks } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { sourceOf } from "./bank.ts";
import { end, type Program, programOf, start } from "./programs.ts";
import { openBook } from "./users/bookkeeping.ts";
import { openUser, type Setup, type User } from "./users/user.ts";

export type World = {
  readonly chaos: ChaosCluster;
  readonly reaper: Reaper;
  readonly programs: Map<string, Program>;
  /** The links to the two gateways, and the balancer. */
  readonly links: readonly LinkProxy[];
  /** The gateways' own addresses, behind the links. */
  readonly direct: readonly string[];
  /** The test's own process, which publishes the bank and sends the closing payments. */
  readonly operator: User;
  version: number;
};

export const clientCount = 4;
export const userNames: readonly string[] = ["payer0", "payer1", "payer2", "reader"];

const checkpointEntries = 200;
const keepEntries = 200;

/** Checkpoints and pruning come every few seconds. */
export const nodeEnv: Readonly<Record<string, string>> = {
  JUNO_THREADS_LAYOUT: layoutOfRun,
  ...rareTicks,
  JUNO_CONSENSUS_CHECKPOINT_ENTRIES: `${checkpointEntries}`,
  JUNO_LOG_KEEP_ENTRIES: `${keepEntries}`,
};

const userEntry = fileURLToPath(new URL("./users/user-process.ts", import.meta.url));
const host = "127.0.0.1";

/** Starts nothing yet. With an odd seed, the library, both gateways and the signer all share one key. */
export async function makeWorld(seed: number, waveSize: number): Promise<World> {
  const random = seeded(seed, "links");
  const chaos = await makeChaosCluster(4, clientCount, random, { admins: 1, env: nodeEnv });
  const { dir } = chaos.cluster.layout;
  const ports = await freePorts(2, host);
  const either = {
    host,
    get port(): number {
      return random.pick(ports);
    },
  };
  const links = await Promise.all([...ports.map((port) => ({ host, port })), either].map((to) => openLink(to, random)));
  const [first = "", second = "", balancer = ""] = links.map(({ port }) => `http://${host}:${port}`);
  const [journals, mirror] = [join(dir, "journals"), join(dir, "mirror.sqlite")];
  mkdirSync(journals);
  mkdirSync(join(dir, "tmp"));
  const clients = {
    library: 3,
    operator: 3,
    ...(seed % 2 === 1 ? { gateway: 0, signer: 0 } : { gateway: 1, signer: 2 }),
  };
  const setup = {
    name: "operator",
    seed,
    waveSize,
    dir,
    journals,
    mirror,
    clients,
    gateways: [first, second],
    balancer,
  };
  const [operator, direct] = [await openUser(setup, 0), ports.map((port) => `http://${host}:${port}`)];
  return { chaos, reaper: startReaper(), programs: new Map(), links, direct, operator, version: 0 };
}

/** Resolves when the bank is open and all users are at work. */
export async function startWorld(world: World): Promise<void> {
  const { chaos, operator, direct } = world;
  const { seed, waveSize, dir, journals, mirror, clients, gateways, balancer } = operator;
  for (let node = 0; node < chaos.size; node++) chaos.start(node);
  for (const [i, url] of direct.entries()) {
    const [name, client] = [`gateway${i}`, `client${clients.gateway}/config.toml`];
    const config = join(dir, `${name}.toml`);
    const values = Object.entries({ listen: url, client, data: name, keepEntries: keepEntries * (1 + 3 * i) });
    writeFileSync(config, `[gateway]\n${values.map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`).join("")}`);
    launch(world, name, () => [junoEntry, "gateway", "--config", config], launchedMark);
  }
  await publishNext(world);
  await openBook(operator);
  const { index } = await operator.library.call("bank", "open", { args: {}, gas: 5_000_000 });
  const bank = await waitForBank(direct[0], index);
  await waitForBank(direct[1], index);
  operator.bank = bank;
  // A gateway has to fetch its first checkpoint, and nodes offer each one only until the next but one.
  await operator.library.sendAll(Array.from({ length: checkpointEntries }, () => "ObserveAccount nobody"));
  await eventually(
    "the first checkpoint",
    whileAlive(world, () => snapshotsIn(join(dir, "gateway0")).length > 0),
  );
  for (const name of userNames) {
    const file = join(dir, `${name}.json`);
    const shared = { seed, waveSize, dir, journals, mirror, gateways, balancer, bank };
    writeFileSync(file, JSON.stringify({ ...shared, name, clients: { ...clients, library: 0 } } satisfies Setup));
    launch(world, name, (life) => ["--experimental-eventsource", "--no-warnings", userEntry, file, `${life}`]);
  }
  launch(world, "mirror", () => [junoEntry, "mirror", mirror, "--skip-missing", "--gateway", balancer]);
  await eventually(
    "the users",
    whileAlive(world, () => userNames.every((name) => programIn(world, name).output.includes("started"))),
  );
}

function waitForBank(url: string | undefined, index: number): Promise<ModuleInterface> {
  return eventually(`the gateway ${url}`, async () => {
    const answer = await fetch(`${url}/v1/modules/bank?atLeast=${index}`).catch(() => undefined);
    return answer?.ok ? JSON.parse(await answer.text()).interface : undefined;
  });
}

export async function publishNext(world: World): Promise<void> {
  const { library } = world.operator;
  const source = sourceOf(++world.version, library.principal());
  await library.send(encodeContractCommand({ kind: "publish", path: "bank", source }));
}

export function launch(world: World, name: string, argsOf: Program["argsOf"], more: Program["env"] = {}): void {
  // A killed process leaves its temporary files behind.
  const env = { TMPDIR: join(world.operator.dir, "tmp"), ...more };
  const program = programOf({ name, argsOf, env, reaper: world.reaper });
  world.programs.set(name, program);
  start(program);
}

export function programIn({ programs }: World, name: string): Program {
  const program = programs.get(name);
  if (program === undefined) throw new Error(`there is no program ${name}`);
  return program;
}

export function deathsIn({ chaos, programs }: World): string[] {
  return [...chaos.deaths(), ...[...programs.values()].flatMap(({ death }) => death ?? [])];
}

/** A condition for `eventually` that ends the wait at once if a process has ended by itself. */
export function whileAlive(world: World, holds: () => boolean | Promise<boolean>): () => boolean | Promise<boolean> {
  return () => {
    if (deathsIn(world).length > 0) throw new Error("stopped waiting, since a process has ended");
    return holds();
  };
}

export async function disposeWorld({ chaos, reaper, programs, links, operator }: World): Promise<void> {
  await Promise.all([...programs.values()].map((program) => end(program, "SIGKILL")));
  await Promise.all([operator.library.close(), reaper.close(), ...links.map((link) => link.close())]);
  await chaos.dispose();
}
