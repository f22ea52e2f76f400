/** Mistakes of an application that must not stop its cluster, and a program that outlives a recovery. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { ledgerOf } from "../../client/ledger.ts";
import { openLedger } from "../../sdk/index.ts";
import { eventually } from "../eventually.ts";
import { breakingProxy } from "../sdk/breaking-proxy.ts";
import { clusterIn, example, gatewayOf, initWith, juno, saved } from "./application-cluster.ts";
import { mostlyIdle } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const patient = ["--timeout", "120"];
const single = { ...mostlyIdle, JUNO_THREADS_LAYOUT: "single" };

/** A counter that answers queries in SQL. Any version but the first stores `since` in its migration. */
const counter = (since?: string) => `import { randomBytes } from "node:crypto";
import { DatabaseSync } from "node:sqlite";
export function create(snapshot) {
  const state = snapshot ? JSON.parse(Buffer.from(snapshot)) : { count: 0, ${since ? "since: 0" : ""} };
  ${since ? `state.since ??= ${since};` : ""}
  return {
    apply: () => ({ ok: true, text: String(++state.count) }),
    query: (sql) => ({ ok: true, text: JSON.stringify(new DatabaseSync(":memory:").prepare(Buffer.from(sql).toString()).get()) }),
    snapshot: () => Buffer.from(JSON.stringify(state)),
  };
}`;

test.serial("the trial refuses a migration that reads the clock, randomness or its machine", async (t) => {
  const dir = await initWith(2, counter());
  const cluster = clusterIn(t, dir);
  for (const node of [0, 1]) cluster.start(node, single);
  await using ledger = ledgerOf(await cluster.client());
  await ledger.send("add");
  const upgrade = (code: number, since: string) =>
    juno(t, code, dir, "application", "upgrade", saved(dir, "next.mjs", counter(since)), ...patient);
  t.regex(await upgrade(2, "Date.now()"), /node0 tried the version, which failed: it calls Date.now\(\)/);
  t.regex(await upgrade(2, "crypto.randomUUID()"), /it calls crypto.randomUUID\(\)/);
  t.regex(await upgrade(2, "randomBytes(16).join()"), /two runs of its migration give different snapshots/);
  t.regex(await upgrade(2, "state.count && process.pid"), /node1 turns the same state into other bytes than node0/);
  t.regex(await upgrade(2, "Math.random() < 0.9"), /it calls Math.random\(\)/);
  t.notRegex(await upgrade(0, "state.count"), /full comparison/);
  t.is((await ledger.send("add")).text, "2");
  t.regex(
    await upgrade(0, "0; const scratch = crypto.randomUUID()"),
    /warning: the new version calls crypto.randomUUID/,
  );
  t.is((await ledger.send("add")).text, "3");
});

test.serial("an endless SQL query is refused after one restart", async (t) => {
  const dir = await initWith(1, counter());
  const cluster = clusterIn(t, dir);
  cluster.start(0, single);
  await using ledger = ledgerOf(await cluster.client());
  await ledger.send("add");
  const endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n";
  const asked = ledger.query("application", endless);
  const file = join(dir, "node0/data/hung-queries");
  await eventually(
    "the note",
    async () => (existsSync(file) && readFileSync(file, "utf8").endsWith("\n")) || undefined,
  );
  await cluster.end(0, "SIGKILL");
  cluster.start(0, single);
  t.regex((await asked.catch((error) => ({ text: error.message }))).text, /hung in this query/);
  t.is((await ledger.send("add")).text, "2");
  t.is((await ledger.query("application", "SELECT 1 AS one")).text, '{"one":1}');
});

test.serial("an object of the SDK reads after a recovery that has lost entries", async (t) => {
  const dir = await initWith(1, example);
  const old = clusterIn(t, dir);
  old.start(0, single);
  const address = new URL(await gatewayOf(t, old));
  const proxy = await breakingProxy(address, (answer, to) =>
    answer.pipe(to.writeHead(answer.statusCode, answer.headers)),
  );
  t.teardown(proxy.close);
  const [writer, reader] = [openLedger(proxy.url), openLedger(proxy.url)];
  await writer.send("set a kept");
  const backup = join(dir, "backup.sqlite");
  await juno(t, 0, dir, "backup", "node0", backup);
  const lost = await writer.batch(Array(500).fill("set b lost"));
  await reader.query("application", "get b", lost.at(-1).index);
  await old.end(0, "SIGKILL");
  const next = join(dir, "next");
  const flags = ["--genesis", old.layout.genesis, "-n", "1", "--base-port", "0"];
  await juno(t, 0, next, "recover", backup, ...flags, "--application", join(dir, "store.mjs"));
  const successor = clusterIn(t, next);
  successor.start(0, single);
  address.href = await gatewayOf(t, successor);

  await writer.send("set b new");
  t.regex((await writer.query("application", "get b")).text, /"new"/);
  t.regex((await reader.query("application", "get b")).text, /"new"/);
  t.not((await reader.entries(-1)).length, 0);
});
