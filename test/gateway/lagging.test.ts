/** A gateway that is slower than its cluster loses nothing, and says that it is behind. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, writeFileSync } from "node:fs";
import { getPriority } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { ledgerOf } from "../../client/ledger.ts";
import { replayedMax } from "../../gateway/limits.ts";
import { snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { openLedger } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { Body } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { junoEntry, makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { askAt, startConfigured, writeConfig } from "./configured-gateway.ts";
import { type HoldingProxy, holdingProxy } from "./holding-proxy.ts";
import "./as-own-user.ts";

const notes = "table notes : (n : Int) => Int\ncommand note (n : Int) = put notes[n] = n\n";
const far = 2 * replayedMax;
const callOf = (module: string, command = "note") => ({ call: { module, command, args: { n: 1 } } });
const after = (index: number) => (body: Body) => body.$case === "logRequest" && body.value.fromIndex > index;

async function setUp(t: ExecutionContext, settings: (dir: string) => Record<string, string> = () => ({})) {
  const cluster = await makeCluster(1, 2, 1);
  t.teardown(cluster.dispose);
  const { dir } = cluster.layout;
  const node = cluster.start(0, { ...oneThread, ...settings(dir) });
  const client = await cluster.client();
  t.teardown(client.close);
  for (const name of ["Ann", "other"]) await client.send(`CreateAccount ${name}`);
  const ledger = ledgerOf(client);
  const publish = (path: string, text = notes) => {
    const source = `module ${path} upgrade by key("${ledger.principal().slice(4)}")\n${text}`;
    return ledger.send(encodeContractCommand({ kind: "publish", path, source }));
  };
  const startGateway = async (name = "gateway") => {
    const gateway = await startConfigured(
      writeConfig(join(dir, name), join(dir, "client1/config.toml"), "unsigned = true"),
    );
    t.teardown(gateway.stop);
    const ask = (path: string, body?: unknown) => askAt(gateway.url + path, { body });
    const until = (status: number, path: string, body?: unknown) =>
      eventually(`${status} for ${path}`, async () => (await ask(path, body)).status === status || undefined);
    const restarts = () => gateway.notes.filter((note) => note.startsWith("starting again")).length;
    return { ...gateway, ask, until, restarts };
  };
  // In small batches, so that each answer to the gateway ends with a certificate and can be applied alone.
  const fill = async (count: number) => {
    for (let left = count; left > 0; left -= 512)
      await client.flood(Array(Math.min(left, 512)).fill("AdjustAccount other 1%1"), { batched: true });
  };
  return { cluster, node, dir, ledger, publish, fill, startGateway, proxy: await holdingProxy(t, cluster.layout) };
}

/** Stops the gateway's copy, and returns the index that it asks for next. */
function holdLog(proxy: HoldingProxy): Promise<number> {
  proxy.hold(after(0));
  return eventually(
    "a request",
    async () => proxy.held().findLast((body) => body.$case === "logRequest")?.value.fromIndex,
  );
}

test.serial(
  "a starting gateway fetches one state although the cluster moves on, and takes calls while it lags",
  async (t) => {
    const { dir, ledger, publish, fill, proxy, startGateway } = await setUp(t, () => ({
      JUNO_CONSENSUS_CHECKPOINT_ENTRIES: String(far),
    }));
    const fillUpTo = async (index: number) => {
      await fill(far);
      await eventually("a snapshot", async () => snapshotsIn(join(dir, "node0/data")).find((at) => at >= index));
    };
    await publish("own");
    await fillUpTo(far);
    proxy.hold(() => true);
    const { ask, until, restarts } = await startGateway();
    proxy.hold((body) => restarts() > 0 || after(0)(body));
    await eventually("the restart", async () => restarts() || undefined);
    await fillUpTo(2 * far);
    proxy.hold(after(far + replayedMax / 2));
    // It repeats a request after seconds, and decides about a snapshot at every tick.
    await eventually("a repeated request", async () => proxy.held().length > 1 || undefined);
    const { index } = await ledger.send("ObserveAccount Ann");
    await fill(far);
    proxy.hold(after(index));
    await until(200, "/v1/commands?wait=60", callOf("own"));
    t.is(restarts(), 1);
    t.true((await ask("/v1/cluster")).gateway.behind > 0);
  },
);

test.serial("a slow gateway gets pruned entries from the archives, and a damaged archive is a gap", async (t) => {
  const { cluster, node, dir, ledger, fill, proxy, startGateway } = await setUp(t, (root) => ({
    JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "500",
    JUNO_LOG_KEEP_ENTRIES: "100",
    JUNO_LOG_ARCHIVE_FOLDER: join(root, "archives"),
  }));
  const slow = await startGateway();
  await slow.until(200, "/readyz");
  await holdLog(proxy);
  const paid: number[] = [];
  while (paid.length < 20) {
    paid.push((await ledger.send("AdjustAccount Ann 1%1")).index);
    await fill(150);
  }
  await eventually(
    "pruning",
    async () => ((await cluster.status(0))?.logFrom ?? 0) > Math.max(...paid) || void (await fill(200)),
  );
  proxy.release();
  const streamed: number[] = [];
  for await (const { index } of openLedger(slow.url).events({ from: Math.min(...paid), account: "Ann" }))
    if (streamed.push(index) === paid.length) break;
  t.deepEqual(streamed, paid);
  t.is(slow.restarts(), 0);
  await slow.stop();

  for (const file of globSync(join(dir, "archives/*/ledger-1-*.sqlite"))) writeFileSync(file, "damaged");
  const next = await startGateway("next");
  await next.until(410, "/v1/entries?from=1");
  await next.until(200, "/v1/commands?wait=60", "ObserveAccount Ann");
  t.is(node.output.match(/gateways cannot get entries from \S+ledger-1-/g)?.length, 1);
});

test.serial(
  "a gateway that is behind refuses nothing for good, and its readers wait unless they accept old answers",
  async (t) => {
    const { dir, ledger, publish, fill, proxy, startGateway } = await setUp(t);
    const { index: early } = await publish("early");
    const { url, ask, until } = await startGateway();
    await until(200, `/v1/modules?atLeast=${early}`);
    const next = await holdLog(proxy);
    await fill(far);
    await publish("late");
    await publish("early", `${notes}command added (n : Int) = put notes[n] = 0`);
    await ledger.call("early", "note", { args: { n: 7 } });
    const { index: last } = await ledger.send("CreateAccount Bob");
    // The next answer shows the gateway how far the log goes.
    proxy.hold(after(next));
    await until(503, "/readyz");
    await eventually("the log's end", async () => (await ask("/v1/cluster")).gateway.commitIndex >= last || undefined);

    const valid: readonly (readonly [string, unknown?])[] = [
      ["/v1/commands?wait=60", callOf("late")],
      ["/v1/commands?wait=60", callOf("early", "added")],
      ["/v1/query", { module: "late", expression: "1" }],
      ["/v1/modules/late"],
      ["/v1/accounts/Ann"],
      ["/v1/tables/late.notes"],
      ["/v1/entries?table=late.notes"],
    ];
    const askAll = (field: string) => Promise.all(valid.map(async ([path, body]) => (await ask(path, body))[field]));
    t.deepEqual(await askAll("code"), Array(valid.length).fill("behind"));
    const ann = await ask("/v1/accounts/Ann?stale=1");
    t.like(ann, { status: 200, warnings: undefined });
    t.true(Number(ann.headers.get("Juno-Behind")) >= last - ann.index);
    const bob = await ask("/v1/accounts/Bob?stale=1");
    t.is(bob.status, 404);
    t.regex(bob.warnings.join(), /^the gateway is [\d,]+ entries behind/);
    const juno = (...words: string[]) => runJunoHere([...words, "--gateway", url]);
    for (const verb of [
      ["contract", "rows", "early.notes"],
      ["books", "list"],
    ]) {
      const { code, stderr } = await juno(...verb, "--stale");
      t.is(code, 0);
      t.regex(stderr, /^warning: the gateway is [\d,]+ entries behind the cluster/);
    }

    // The mirror ends although the gateway never reaches the end of the log, nor its own last command.
    const file = join(dir, "mirror.sqlite");
    const mirroring = juno("mirror", file, "--once");
    const select = (sql: string) => {
      using db = new DatabaseSync(file, { readOnly: true, timeout: 10_000 });
      return db.prepare(sql).get();
    };
    await eventually("its first round", () => Promise.try(select, "SELECT * FROM juno_mirror").catch(() => undefined));
    const { index: reached } = await ledger.send("ObserveAccount Ann");
    await fill(far);
    t.like(await ask("/v1/commands?wait=60", "ObserveAccount Ann"), { status: 200 });
    proxy.hold(after(reached));
    t.like(await mirroring, { code: 0 });
    t.true(Number(select("SELECT position FROM juno_mirror")?.position) >= last);
    t.like(select('SELECT count(*) AS count FROM "early.notes"'), { count: 1 });

    const waiting = ask("/v1/accounts/Bob");
    proxy.release();
    t.not((await waiting).status, 404);
    await until(200, "/readyz");
    t.deepEqual(await askAll("status"), Array(valid.length).fill(200));
    await until(400, "/v1/commands", callOf("early", "missing"));
    await until(404, "/v1/modules/missing");
    t.like(await juno("contract", "rows", "early.notes"), { code: 0, stderr: "" });
  },
);

test.serial("juno books computes no commands from a book that is out of date", async (t) => {
  const { dir, ledger, fill, proxy, startGateway } = await setUp(t);
  const { url, ask, until } = await startGateway();
  const books = (...words: string[]) => runJunoHere(["books", ...words, "--dir", dir, "--gateway", url]);
  t.like(await books("open", "trade", "--currency", "USD"), { code: 0 });
  const next = await holdLog(proxy);
  await fill(far);
  const owner = ledger.principal();
  const args = { book: { keeper: owner, name: "trade" }, name: "Cash", owner, floor: { $: "Just", 0: "-500" } };
  t.like(await ledger.call("std/books", "account", { args }), { ok: true });
  proxy.hold(after(next));
  await until(503, "/readyz");

  const file = join(dir, "postings.csv");
  writeFileSync(file, "transaction,date,account,amount\n1,2026-01-05,Cash,1.00\n1,2026-01-05,Sales,-1.00\n");
  const setOwner = ["account", "trade", "Cash", "--owner", "client0"];
  const verbs = [setOwner, ["import", "trade", file, "--via-gateway"]];
  for (const { code, stderr } of await Promise.all(verbs.map((verb) => books(...verb, "--timeout", "5")))) {
    t.not(code, 0);
    t.regex(stderr, /is not available: .*read \d+ of \d+ entries/);
  }
  proxy.release();
  t.regex((await books(...setOwner)).stdout, /has the floor -5\.00/);
  const { entries } = await ask(`/v1/entries?client=1&from=${next}`);
  t.deepEqual(entries, []);
});

test.serial("a gateway keeps the priority that it was started with", async (t) => {
  const { layout, dispose } = await makeCluster(1);
  t.teardown(dispose);
  const config = writeConfig(join(layout.dir, "gateway"), join(layout.dir, "client0/config.toml"));
  const gateway = spawn(process.execPath, [junoEntry, "gateway", "--config", config]);
  const exited = once(gateway, "exit");
  t.teardown(async () => {
    gateway.kill("SIGKILL");
    await exited;
  });
  let output = "";
  for (const stream of [gateway.stdout, gateway.stderr]) stream.on("data", (data) => (output += data));
  await eventually("the gateway", async () => output.includes("listening") || undefined);
  t.is(getPriority(gateway.pid), getPriority());
});
