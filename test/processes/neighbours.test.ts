/** Nodes of one process decide by themselves, start again by themselves, and fail together. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { type UpReport, up } from "../../cluster/ops/launch/launcher.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { openLinks } from "../../config/links.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { connectionsPerPeer } from "../../config/open-files.ts";
import { encodeEnvelope, encodeSigned } from "../../wire/envelope.ts";
import type { ClientId, NodeId, RequestId } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clientsEntries } from "../e2e/clients-entries.ts";
import { importing, makeCluster, type TestCluster } from "../e2e/cluster-processes.ts";
import { openRawClient } from "../e2e/raw-client.ts";
import { eventually } from "../eventually.ts";
import { writeMutatedActors } from "../loading/bundle.ts";
import { startShared } from "./shared-process.ts";

const all = [0, 1, 2, 3];

async function newCluster(t: ExecutionContext): Promise<TestCluster> {
  const cluster = await makeCluster(4, 2, 1);
  t.teardown(() => cluster.dispose());
  return cluster;
}

/** Runs the launcher, with all nodes in one process. */
function launch(
  t: ExecutionContext,
  cluster: TestCluster,
  more: object = {},
): { shown: () => string; end: () => Promise<UpReport> } {
  const stop = new AbortController();
  let shown = "";
  const output = {
    write: (text: string) => {
      shown += text;
      return true;
    },
    on: () => output,
    removeListener: () => output,
  } as never;
  const { nodes } = cluster.layout;
  const ending = up({
    nodes,
    processes: 1,
    env: { ...process.env, JUNO_THREADS_LAYOUT: "auto", ...more },
    stop: stop.signal,
    stdout: output,
    stderr: output,
  });
  const end = (): Promise<UpReport> => {
    stop.abort();
    return ending;
  };
  t.teardown(async () => void (await end()));
  return { shown: () => shown, end };
}

const occurrences = (text: string, part: string): number => text.split(part).length - 1;

test.serial("each neighbour checks a forged command itself, and refuses it", async (t) => {
  const cluster = await newCluster(t);
  const { pid } = startShared(cluster, all).child;
  await cluster.leader();
  if (process.platform === "linux") {
    // A thread may end meanwhile, and a new one has its parent's name for a moment.
    const nameOf = (id: string) => readFile(`/proc/${pid}/task/${id}/comm`, "utf8").catch(() => "");
    await eventually("exactly one thread of actors", async () => {
      const names = await Promise.all(readdirSync(`/proc/${pid}/task`).map(nameOf));
      return names.filter((name) => name.includes("/actors")).length === 1 || undefined;
    });
  }
  const raw = await openRawClient(cluster, 0);
  await raw.close();
  const { clusterId } = accepted(readGenesisFile(cluster.layout.genesis));
  const value = { client: 0 as ClientId, request: 1 as RequestId, payload: Buffer.from("CreateAccount forged") };
  const forged = encodeEnvelope(encodeSigned(clusterId, 0, { $case: "command", value }), randomBytes(64));
  const { nodes } = accepted(readClientConfig(cluster.layout.clients[0]?.config ?? "", {}, {}));
  const refusals = () =>
    Promise.all(all.map(async (node) => (await cluster.status(node))?.rejects["invalid signature"]));
  for (const { id, url } of nodes) {
    const ignore = (): void => undefined;
    const links = openLinks({
      urls: new Map([[id as NodeId, url]]),
      hello: raw.identity.hello,
      onOpen: ignore,
      onClose: ignore,
      onFrame: ignore,
    });
    await eventually("a connection", async () => links.send(id as NodeId, forged) || undefined);
    await eventually("the refusal", async () => (await refusals())[id]);
    await links.close(0);
    t.deepEqual(
      await refusals(),
      all.map((node) => (node <= id ? 1 : undefined)),
    );
  }
  t.deepEqual(await clientsEntries(cluster), []);
});

test.serial(
  "a node fetches a snapshot and another gets new keys while their neighbours go on, and nothing leaks",
  async (t) => {
    const cluster = await newCluster(t);
    const { dir } = cluster.layout;
    const countsFile = join(dir, "counts.json");
    const pruning = { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "500", JUNO_LOG_KEEP_ENTRIES: "50" };
    const before = startShared(cluster, [0, 1, 2], pruning);
    const client = await cluster.client();
    t.teardown(() => client.close());
    await client.send("CreateAccount a");
    const hasPruned = async (node: number) => ((await cluster.status(node))?.logFrom ?? 1) > 100;
    await eventually("pruned logs", async () => {
      await Promise.all(client.sendBatch(Array.from({ length: 500 }, () => "AdjustAccount a 1%1")));
      return (await Promise.all([0, 1, 2].map(hasPruned))).every(Boolean) || undefined;
    });
    before.child.kill("SIGTERM");
    t.is(await before.exited, 0, before.output);

    const counting = { ...importing(new URL("count-objects.cjs", import.meta.url)), COUNTS_FILE: countsFile };
    const shared = startShared(cluster, all, { ...pruning, ...counting });
    await eventually(
      "the snapshot",
      async () => shared.output.includes("starting again with the state of other nodes") || undefined,
    );
    await cluster.agreement();
    const { pid } = shared.child;
    const resources = async (): Promise<Record<string, number>> => {
      // This asks every node, so that each has its reader.
      await runJunoHere(["member", "list", "--dir", dir]);
      rmSync(countsFile, { force: true });
      await eventually("the counts", async () => existsSync(countsFile) || undefined);
      const ofSystem = (kind: string): number =>
        process.platform === "linux" ? readdirSync(`/proc/${pid}/${kind}`).length : 0;
      const { ports, sockets, dialed } = JSON.parse(readFileSync(countsFile, "utf8"));
      // Nodes dial their connections for bulk only when they need them. Each has both ends in this process.
      const ofLinks = 2 * Math.min(dialed, connectionsPerPeer * all.length * (all.length - 1));
      const files = Math.max(0, ofSystem("fd") - ofLinks);
      return { ports, sockets: sockets - ofLinks, files, threads: ofSystem("task") };
    };
    const rotate = async (): Promise<void> => {
      const restarts = (): number => occurrences(shared.output, "starting again with the node's new key");
      const earlier = restarts();
      const { code, stderr } = await runJunoHere(["keys", "rotate", "node1", "--dir", dir]);
      t.is(code, 0, stderr);
      await eventually(
        () => `the restart: ${shared.output.slice(-8000)}`,
        () => restarts() > earlier,
      );
      await client.send("AdjustAccount a 1%1");
      await cluster.agreement();
    };
    await rotate();
    // A link's check, a status or the check of old entries has files open for a moment.
    const first = await resources();
    for (const [name, count] of Object.entries(await resources())) first[name] = Math.min(first[name] ?? 0, count);
    const uptimeOf = async (node: number) => (await eventually("a status", () => cluster.status(node))).uptimeMs;
    const rounds = 4;
    const neighbourMs = await uptimeOf(0);
    const startedAt = performance.now();
    for (let round = 0; round < rounds; round++) await rotate();
    const passedMs = performance.now() - startedAt;
    t.true((await uptimeOf(0)) >= neighbourMs + passedMs - 1, "a neighbour has started again");
    let last = first;
    const isLevel = async (): Promise<true | undefined> => {
      last = await resources();
      return Object.entries(first).every(([name, count]) => (last[name] ?? 0) < count + rounds) || undefined;
    };
    await eventually(() => `fewer new resources than restarts: ${JSON.stringify({ first, last })}`, isLevel);
    shared.child.kill("SIGTERM");
    t.is(await shared.exited, 0, shared.output);
    t.notRegex(shared.output, /MaxListeners|"level":[56]0/);
  },
);

test.serial("a node that cannot start ends its process, and is named", async (t) => {
  const cluster = await newCluster(t);
  const { listen } = accepted(readNodeConfig(cluster.layout.nodes[2]?.config ?? "", {}, {}));
  const blocker = createServer().listen(Number(listen.clients.split(":").at(-1)), "127.0.0.1");
  t.teardown(() => blocker.close());
  await once(blocker, "listening");
  const shared = startShared(cluster, all);
  t.is(await shared.exited, 1);
  t.regex(shared.output, /^node2: cannot listen on .* the port is taken/m);
  for (const { dir } of cluster.layout.nodes) t.false(existsSync(join(dir, "data/node.pid")));
});

test.serial("a node with a wrong configuration is left out, and its neighbours run", async (t) => {
  const cluster = await newCluster(t);
  rmSync(join(cluster.layout.dir, "node1/key.pem"));
  const { shown, end } = launch(t, cluster);
  // The layout is shown once all nodes that are meant to run have started.
  const lines = [/3 of 4 nodes answer, leader/, /Layout single/, /"node":"node1","msg":"this node is down.*key\.pem/];
  await eventually("a leader", async () => lines.every((line) => line.test(shown())) || undefined);
  t.is((await end()).exitCode, 2);
  t.regex(shown(), /juno +\| the process of node0 to node3: node1: .*key\.pem/);
});

/** The environment in which node1's sender runs `fault` after the source text `find`. */
async function withFaultySender(name: string, find: string, fault: string): Promise<Record<string, string>> {
  const replace = `${find} if (self === 1) { ${fault} }`;
  return importing(
    await writeMutatedActors([
      { name, breaks: "a sender", file: "cluster/threads/sender/sender-host.ts", find, replace },
    ]),
  );
}

test.serial("an actor's error ends the process of its neighbours too, and up restarts it", async (t) => {
  const cluster = await newCluster(t);
  const FAULT_FILE = join(cluster.layout.dir, "fault");
  const throwsOnce = `const fs = process.getBuiltinModule("node:fs");
    if (fs.existsSync(process.env.FAULT_FILE)) { fs.rmSync(process.env.FAULT_FILE); throw new Error("planted"); }`;
  const faulty = await withFaultySender("sender-throws", '(mail: Mailbox["sender"]) => {', throwsOnce);
  const { shown, end } = launch(t, cluster, { ...faulty, FAULT_FILE });
  await using client = await cluster.client();
  await client.send("CreateAccount a");
  await Promise.all(all.map((node) => eventually("a status", () => cluster.status(node))));
  writeFileSync(FAULT_FILE, "");
  await Promise.all([
    client.send("AdjustAccount a 1%1"),
    eventually("the crash", async () => shown().includes("node0 to node3 crashed (exit code 1)") || undefined),
  ]);
  t.regex(shown(), /one of the 4 nodes of this process has failed: .*planted/);
  await client.send("AdjustAccount a 1%1");
  t.deepEqual(
    (await end()).nodes.map(({ restarts }) => restarts),
    [1, 1, 1, 1],
  );
});

test.serial("a node that stops slowly for its restart leaves its neighbours running", async (t) => {
  const cluster = await newCluster(t);
  const pause = "await new Promise((resolve) => setTimeout(resolve, 4000));";
  const shared = startShared(cluster, all, await withFaultySender("sender-dawdles", "stop: async () => {", pause));
  await cluster.leader();
  const { code, stderr } = await runJunoHere(["keys", "rotate", "node1", "--dir", cluster.layout.dir]);
  t.is(code, 0, stderr);
  await eventually(
    "the stop",
    async () => shared.output.includes("starting again with the node's new key") || undefined,
  );
  await eventually("the start", async () => shared.child.exitCode ?? cluster.status(1));
  t.is(shared.child.exitCode, null, shared.output);
});

test.serial("a node that cannot stop for its restart ends the process, so that it never runs twice", async (t) => {
  const cluster = await newCluster(t);
  const faulty = await withFaultySender("sender-stays", "stop: async () => {", "await new Promise(() => {});");
  const { shown } = launch(t, cluster, faulty);
  await Promise.all(
    all.map((node) => eventually("a leader", async () => (await cluster.status(node))?.leader ?? undefined)),
  );
  const { code, stderr } = await runJunoHere(["keys", "rotate", "node1", "--dir", cluster.layout.dir]);
  t.is(code, 0, stderr);
  await eventually("the crash", async () => shown().includes("node0 to node3 crashed (exit code 1)") || undefined);
  t.regex(shown(), /a node that had to start again did not stop in time/);
});
