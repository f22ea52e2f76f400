/** The files of version 0.3 keep working (0.3/README.md). */

import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, mostlyIdle } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { untilEntry } from "../gateway/until-entry.ts";
import { junoIn, startGateway } from "./programs.ts";
import { unpack } from "./unpack.ts";
import "../gateway/as-own-user.ts";

const dir = unpack(new URL("0.3/cluster/", import.meta.url), "juno-data");
const at = (name: string) => join(dir, name);
const readJson = (file: string) => JSON.parse(readFileSync(file, "utf8"));
const { keyedIndex } = readJson(at("expected.json"));
const { entries } = readJson(at("entries.json"));
const cluster = clusterOf(accepted(findCluster(dir)));
const juno = junoIn.bind(undefined, dir);

test.after.always(async () => {
  await cluster.dispose();
  rmSync(dirname(dir), { recursive: true, force: true });
});

function unpackFor(t: ExecutionContext, name: string): string {
  const folder = unpack(new URL(`0.3/${name}/`, import.meta.url), "juno-data");
  t.teardown(() => rmSync(dirname(folder), { recursive: true, force: true }));
  return folder;
}

test.serial("its pruned backup makes a new node", async (t) => {
  await juno(t, 0, "restore", at("backup-pruned.sqlite"), "--host", "127.0.0.1");
});

test.serial("the cards of its three founders join", async (t) => {
  const folder = unpackFor(t, "founded");
  // As before the node's first start.
  rmSync(join(folder, "north/data"), { recursive: true });
  rmSync(join(folder, "north/key.pem.reached"));
  writeFileSync(join(folder, "north/key.pem.unused"), readFileSync(at("spare/key.pem.unused")));
  const joined = await junoIn(folder, t, 0, "found", "join", ...globSync(join(folder, "*.card")), "--name", "trade");
  t.regex(joined, /3 validators: one may crash, none may lie/);
});

test.serial("its certificates connect a client and a node, and its authority renews them", async (t) => {
  const folder = unpackFor(t, "tls");
  const ports = await freePorts(2, "127.0.0.1");
  for (const file of globSync(join(folder, "*/config.toml"))) {
    const text = readFileSync(file, "utf8");
    writeFileSync(
      file,
      text.replaceAll(/127\.0\.0\.1:23([45])00/g, (_, digit) => `127.0.0.1:${ports[digit - 4]}`),
    );
  }
  const secured = clusterOf(accepted(findCluster(folder)));
  t.teardown(() => secured.dispose());
  secured.start(0, mostlyIdle);
  await junoIn(folder, t, 0, "send", "CreateAccount A", "--timeout", "100");
  await junoIn(folder, t, 0, "keys", "certify", join(folder, "client0/tls/cert.pem"));
  await junoIn(folder, t, 0, "send", "CreateAccount B", "--timeout", "100");
  // The node's certificate has no key identifiers, and the renewed authority has.
  await junoIn(folder, t, 0, "keys", "renew-authority");
  await junoIn(folder, t, 0, "send", "CreateAccount C", "--timeout", "100");
});

test.serial("nodes, gateway and mirror continue from its files", async (t) => {
  for (const node of [0, 1, 2]) cluster.start(node, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", ...mostlyIdle });
  await juno(t, 0, "send", "ObserveAccounts", "--timeout", "120");
  const url = await startGateway(dir, t);
  await eventually(url, async () => (await fetch(`${url}/readyz`)).ok || undefined);
  const repeat = { method: "POST", headers: { "Idempotency-Key": "order 17" }, body: "AdjustAccount Acct1 5%1" };
  const { receipt } = readJson(at("receipts/gateway.json"));
  t.like(await (await fetch(`${url}/v1/commands?wait=30&receipt=1`, repeat)).json(), { index: keyedIndex, receipt });

  const offer = 'offer(@client0, "Coffee", 2)';
  await juno(t, 0, "contract", "call", at("shop.hop"), offer);
  await untilEntry(url, (await cluster.agreement()).commitIndex);

  const page1 = await (await fetch(`${url}/v1/entries?from=1&limit=${keyedIndex}&text=1&typed=1`)).json();
  t.like(Object(page1).entries, entries.slice(0, keyedIndex));
  const mirrored = await runJunoHere(["mirror", at("mirror.sqlite"), "--gateway", url, "--once"]);
  t.is(mirrored.code, 0, mirrored.stderr);
  using mirror = new DatabaseSync(at("mirror.sqlite"), { readOnly: true });
  const column = (sql: string) => mirror.prepare(sql).all().flatMap(Object.values);
  t.deepEqual(column('SELECT item FROM "shop.prices" ORDER BY item'), ["Coffee", "Tea"]);
  t.deepEqual(column('SELECT name FROM "rates.Lent" ORDER BY _index'), ["small", "third", "whole"]);
});

test.serial("its cards add a client and a standby", async (t) => {
  await juno(t, 0, "client", "add", at("till.card"));
  await juno(t, 0, "member", "add", at("spare.card"), "--standby");
  t.regex(await juno(t, 0, "member", "list"), /spare/);
  t.is((await runJunoHere(["send", "ObserveAccounts", "--config", at("till/config.toml")])).code, 0);
});
