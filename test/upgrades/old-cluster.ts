/** A running cluster that a released version has created: four nodes, and two gateways that are partners for deals. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { ExecutionContext } from "ava";
import { runJuno } from "../../cli/application.ts";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { runHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, rareHeartbeats, type TestCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { type CheckoutReader, dismiss, newReader, untilGateway } from "../pages/reader.ts";
import { unpackReleased } from "./released.ts";

/** Returns a verb's stdout, and rejects unless it exits with 0. */
export type Juno = (...args: string[]) => Promise<string>;

export type Party = {
  readonly url: string;
  readonly config: string;
  /** Stops the gateway, starts this program in its place, and waits until it is ready. */
  readonly replace: (entry: string) => Promise<unknown>;
};

export type OldCluster = {
  readonly reader: CheckoutReader;
  readonly cluster: TestCluster;
  readonly nodeSettings: Readonly<Record<string, string>>;
  readonly north: Party;
  readonly east: Party;
  /** A path in the cluster's folder. */
  readonly at: (name: string) => string;
  /** Of this version. */
  readonly juno: Juno;
  readonly old: {
    readonly entry: string;
    readonly juno: Juno;
    readonly client: typeof import("../../client/index.ts");
    readonly sdk: typeof import("../../sdk/index.ts");
  };
};

/** East's gateway signs as client1, and North's as client3. Everything ends with the test. */
export async function startOldCluster(t: ExecutionContext, commit: string, layout: string): Promise<OldCluster> {
  // At each checkpoint, nodes of both versions compare their states.
  const nodeSettings = { ...rareHeartbeats, JUNO_THREADS_LAYOUT: layout, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "300" };
  const reader = newReader();
  t.teardown(() => dismiss(reader));
  const dir = join(reader.folder, "juno-data");
  const at = (name: string) => join(dir, name);
  const entry = unpackReleased(commit, join(reader.root, "released"));
  const load = (file: string) => import(pathToFileURL(join(reader.root, "released", file)).href);
  const juno = verbsIn(dir, (await load("cli/application.ts")).runJuno);
  const old = { entry, juno, client: await load("client/index.ts"), sdk: await load("sdk/index.ts") };

  await juno("init", "--clients", "3", "--base-port", "0");
  const cluster = clusterOf(accepted(findCluster(dir)));
  t.teardown(cluster.dispose);
  for (const node of [0, 1, 2, 3]) cluster.start(node, nodeSettings, entry);
  await juno("contract", "publish", "std/money", "std/deal", "--timeout", "180");

  const ports = await freePorts(3, "127.0.0.1");
  const partnerPorts = ports.slice(0, 2);
  mkdirSync(at("east"));
  const settings = `listen = "http://127.0.0.1:${ports.pop()}"\nclient = "../client1/config.toml"`;
  writeFileSync(at("east/config.toml"), `[gateway]\n${settings}\n`);
  for (const [name, own, other] of [
    ["north", "gateway", "east"],
    ["east", "east", "gateway"],
  ] as const) {
    const [card, listen] = [at(`${name}.partner`), `127.0.0.1:${ports.pop()}`];
    await juno("deal", "card", "--name", name, "--listen", listen, "--out", card, "--config", at(`${own}/config.toml`));
    await juno("deal", "partner", card, "--config", at(`${other}/config.toml`));
  }
  const [north, east] = await Promise.all([
    startParty(t, reader, "gateway", entry),
    startParty(t, reader, "east", entry),
  ]);
  // A gateway can be ready before it listens to its partners.
  for (const port of partnerPorts) await eventually(`a listener at port ${port}`, () => isListening(port));
  return { reader, cluster, nodeSettings, north, east, at, old, juno: verbsIn(dir, runJuno) };
}

async function isListening(port: number): Promise<true | undefined> {
  const socket = connect(port, "127.0.0.1");
  const isConnected = await once(socket, "connect").catch(() => undefined);
  socket.destroy();
  return isConnected && true;
}

function verbsIn(dir: string, run: typeof runJuno): Juno {
  return async (...args) => {
    const { code, stdout, stderr } = await runHere((context) =>
      run(context, args.includes("--config") ? args : [...args, "--dir", dir]),
    );
    if (code !== 0) throw new Error(`juno ${args.join(" ")}: ended with ${code}\n${stdout}${stderr}`);
    return stdout.trim();
  };
}

async function startParty(t: ExecutionContext, reader: CheckoutReader, folder: string, first: string): Promise<Party> {
  const file = `juno-data/${folder}/config.toml`;
  const config = join(reader.folder, file);
  let stop: (() => Promise<unknown>) | undefined;
  let output = "";
  t.teardown(() => stop?.());
  const replace = async (entry: string): Promise<string> => {
    if (stop !== undefined) t.deepEqual(await stop(), [0, null], output);
    const child = spawn(process.execPath, [entry, "gateway", "--config", config]);
    const closed = once(child, "close");
    child.stderr.on("data", (data) => (output += data));
    stop = () => {
      child.kill();
      return closed;
    };
    return untilGateway(reader, file).catch((cause) => Promise.reject(new Error(output, { cause })));
  };
  return { url: await replace(first), config, replace };
}
