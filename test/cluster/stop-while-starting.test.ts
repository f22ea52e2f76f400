/** A node that is asked to stop while it starts does not finish the start first, and its ledger stays sound. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import test, { type ExecutionContext } from "ava";
import { setUpNode } from "../../cluster/node/node-setup.ts";
import { startNode } from "../../cluster/node/start-node.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { audit } from "../../ledger/audit/audit.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { decodeGenesis } from "../../wire/genesis.ts";
import { junoEntry } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { temporaryFolder } from "./temporary-folder.ts";

/** A node that never ran, in a cluster of its own. */
async function newNode(t: ExecutionContext) {
  const made = await initCluster({ dir: temporaryFolder(t), nodes: 1, clients: 1, basePort: 0, threads: 1 });
  if (!made.ok) throw new Error(made.reason);
  const file = made.value.nodes[0]?.config ?? "";
  const config = readNodeConfig(file, {}, {});
  if (!config.ok) throw new Error(config.reason);
  const setup = setUpNode(config.value);
  if (!setup.ok) throw new Error(setup.reason);
  return { file, setup: { ...setup.value, layout: "packed" } as const };
}

test("the start ends at a signal, and the store that it has just made is sound", async (t) => {
  const { setup } = await newNode(t);
  const signal = new AbortController();
  const onStore = (): void => signal.abort("SIGTERM");
  const started = startNode(setup, { onNote: () => undefined, onStore }, signal.signal);
  t.is(await started.then(() => "it runs", String), "SIGTERM");
  const genesis = decodeGenesis(setup.genesis);
  if (!genesis.ok) throw new Error(genesis.reason);
  const report = audit({ file: setup.storeFile, genesis: genesis.value, verify: nobleEngine.verify });
  t.true(report.ok, JSON.stringify(report));
});

const pipes = spawnSync("mkfifo", ["--version"]).error === undefined;
(pipes ? test : test.skip)(
  "SIGTERM ends a node whose disk hangs while it reads its store (needs mkfifo)",
  async (t) => {
    const { file, setup } = await newNode(t);
    // Nobody writes into this pipe: the thread that opens it is stuck inside of a system call.
    const hanging = `${setup.storeFile}-wal`;
    mkdirSync(setup.dataFolder, { recursive: true });
    t.is(spawnSync("mkfifo", [hanging]).status, 0);
    const child = spawn(process.execPath, [junoEntry, "start", "--config", file], { stdio: "ignore" });
    const exited = once(child, "exit");
    t.teardown(() => child.kill("SIGKILL"));
    await eventually("the node locks its store", () => existsSync(`${setup.storeFile}-lock`));
    const status = await readStatus(setup.dataFolder, 0);
    t.deepEqual(status.ok && status.value.starting, { applied: 0, total: 0 });
    child.kill("SIGTERM");
    t.deepEqual(await exited, [0, null]);
  },
);
