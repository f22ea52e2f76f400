/** The ways on for sole validators that certified a checkpoint with rows twice (docs/operating/recovery.md, Wrong checkpoints). */
import { copyFileSync, existsSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { noteDifference } from "../../cluster/files/left-file.ts";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { clusterOf, junoEntry, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { junoIn, printed, startGateway } from "./programs.ts";
import { unpack } from "./unpack.ts";
import "../gateway/as-own-user.ts";

const settings = { ...oneThread, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" };
const lastCell = "get cells[511984]";

function open(t: ExecutionContext, name: string) {
  const dir = unpack(new URL(`0.3/${name}/`, import.meta.url), "juno-data");
  const layout = findCluster(dir);
  if (!layout.ok) throw new Error(layout.reason);
  const cluster = clusterOf(layout.value);
  t.teardown(async () => {
    await cluster.dispose();
    rmSync(dirname(dir), { recursive: true, force: true });
  });
  const at = (file: string) => join(dir, file);
  const { stateHash } = JSON.parse(readFileSync(at("expected.json"), "utf8"));
  return { dir, at, cluster, stateHash, juno: junoIn.bind(undefined, dir, t) };
}

test.serial(
  "a pruned validator starts with the right state, gives it to a gateway, and makes the next checkpoint",
  async (t) => {
    const { dir, at, cluster, stateHash, juno } = open(t, "pruned");
    for (const archive of globSync(at("node0/data/ledger-*.sqlite"))) rmSync(archive);
    const node = cluster.start(0, settings);
    t.like(await cluster.agreement(), { stateHash });
    t.regex(node.output, /checkpoint has some rows twice/);

    // After a snapshot transfer the gateway listens again, so its port has to be a fixed one.
    const config = at("gateway/config.toml");
    const [port] = await freePorts(1, "127.0.0.1");
    writeFileSync(config, readFileSync(config, "utf8").replace(/^(listen = ".*):0"/m, `$1:${port}"`));
    const gateway = await startGateway(dir, t);
    const body = JSON.stringify({ module: "grid", expression: lastCell });
    const answer = await eventually("the gateway's state", async () => {
      const response = await fetch(`${gateway}/v1/query`, { method: "POST", body }).catch(() => undefined);
      return response?.ok ? response.json() : undefined;
    });
    t.like(answer, { value: "1" });

    await using client = await cluster.client();
    await Promise.all(client.sendBatch(Array.from({ length: 100 }, () => "AdjustAccount Acct1 1%1")));
    await eventually("the next checkpoint", async () => existsSync(at("node0/data/snapshot-200.head")) || undefined);
    await cluster.end(0, "SIGTERM");
    const again = cluster.start(0, settings);
    t.regex(await juno(0, "contract", "query", "grid", lastCell, "--timeout", "120"), /^1 for/m);
    t.notRegex(again.output, /twice|not used/);
  },
);

test.serial("a validator that has left rejoins, and its backup makes a standby", async (t) => {
  const { dir, at, cluster, stateHash, juno } = open(t, "sole");
  // As after two starts that refused the checkpoint, replayed the log, and differed from the wrong hash.
  rmSync(at("node0/data/checkpoint"));
  for (const _ of [1, 2]) noteDifference(at("node0/data"), { index: 100, ownHash: "", agreedHash: "", dump: "" });
  t.is((await runJunoHere(["rejoin", "--config", at("node0/config.toml")])).code, 0);
  const node = cluster.start(0, settings);
  t.like(await cluster.agreement(), { stateHash });
  t.regex(node.output, /snapshot-100 has some rows twice/);

  await juno(0, "backup", "node0", at("backup.sqlite"));
  await juno(0, "audit", at("backup.sqlite"));
  await juno(0, "restore", at("backup.sqlite"), "--host", "127.0.0.1", "--base-port", "0");
  await juno(0, "member", "add", at("node1.card"), "--standby");
  const standby = [process.execPath, junoEntry, "start", "--config", at("node1/config.toml")];
  await printed(dir, t, standby, /checkpoint has some rows twice/);
  await eventually("equal states", async () => {
    const nodes = JSON.parse((await runJunoHere(["status", "--dir", dir, "-o", "json"])).stdout);
    return (nodes.length === 2 && nodes[0].stateHash && nodes[0].stateHash === nodes[1].stateHash) || undefined;
  });
});

test.serial(
  "without the checkpoint the node stops at its own report; a snapshot or a recovery gets past it",
  async (t) => {
    const { dir, at, cluster, juno } = open(t, "sole");
    const kept = join(dirname(dir), "snapshot");
    copyFileSync(at("node0/data/snapshot-100"), kept);
    for (const file of ["checkpoint", "snapshot-100", "snapshot-100.head"]) rmSync(at(`node0/data/${file}`));
    const node = cluster.start(0, settings);
    t.is(await node.exited, 1);
    t.regex(node.output, /state at index 100 differs/);

    const successor = join(dirname(dir), "successor");
    await junoIn(successor, t, 0, "recover", at("node0"), "-n", "1", "--base-port", "0");
    const layout = findCluster(successor);
    if (!layout.ok) return t.fail(layout.reason);
    const recovered = clusterOf(layout.value);
    t.teardown(() => recovered.dispose());
    recovered.start(0, settings);
    t.regex(await junoIn(successor, t, 0, "contract", "query", "grid", lastCell, "--timeout", "120"), /^1 for/m);

    copyFileSync(kept, at("node0/data/checkpoint"));
    cluster.start(0, settings);
    t.regex(await juno(0, "contract", "query", "grid", lastCell, "--timeout", "120"), /^1 for/m);
  },
);
