/** The files of version 0.2 keep working, and its cluster goes on under rules 3 (0.2/README.md). */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test from "ava";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { junoIn, startGateway } from "./programs.ts";
import { unpack } from "./unpack.ts";
import "../gateway/as-own-user.ts";

const dir = unpack(new URL("0.2/cluster/", import.meta.url), "juno-data");
const at = (name: string) => join(dir, name);
const { bank, alice, keyedIndex } = JSON.parse(readFileSync(at("expected.json"), "utf8"));
const usd = `Unit(${bank}, "USD")`;
const cluster = clusterOf(accepted(findCluster(dir)));

test.after.always(async () => {
  await cluster.dispose();
  rmSync(dirname(dir), { recursive: true, force: true });
});

const juno = junoIn.bind(undefined, dir);

test.serial("its pruned backup makes a new node", async (t) => {
  await juno(t, 0, "restore", at("backup-pruned.sqlite"), "--host", "127.0.0.1");
});

test.serial("nodes and gateway continue from its folders", async (t) => {
  for (const node of [0, 1, 2])
    cluster.start(node, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_THREADS_LAYOUT: "single" });
  await juno(t, 0, "send", "ObserveAccounts", "--timeout", "120");
  const url = await startGateway(dir, t);
  await eventually(url, async () => (await fetch(`${url}/readyz`)).ok || undefined);
  const repeat = { method: "POST", headers: { "Idempotency-Key": "order 17" }, body: "AdjustAccount Acct1 5%1" };
  t.like(await (await fetch(`${url}/v1/commands?wait=30`, repeat)).json(), { ok: true, index: keyedIndex });
});

test.serial("rules 3 stop the module that steals, and keep balances, rows and callers", async (t) => {
  t.regex(await juno(t, 0, "status", "--timeout", "0"), /WARNING: under rules 2/);
  t.regex(await juno(t, 1, "contract", "submit", at("pay-3.json"), "--yes"), /run before.*signs what it submits/s);
  const listed = await juno(t, 0, "rules", "3", "--force");
  t.deepEqual(listed.match(/^\S+(?= does not check)/gm), ["orders"]);
  t.regex(listed, /they can upgrade std\/coin/);

  const source = readFileSync(at("orders.hop"), "utf8");
  writeFileSync(at("orders.hop"), source.replace("signed by a.from", "signed by b.from"));
  const theft = `settle(${usd}, Order("s", 1, main(${bank})), Order("s", 1, main(${alice})), 10)`;
  t.regex(await juno(t, 1, "contract", "call", at("orders.hop"), theft), /^Fault ModuleStopped/);
  await juno(t, 0, "contract", "publish", at("orders.hop"));
  t.regex(await juno(t, 1, "contract", "call", at("orders.hop"), theft), /^Fault NotSigned/);
  t.regex(await juno(t, 0, "contract", "query", "orders", "get settled[1]"), /^10 for/);
  await juno(t, 0, "contract", "call", at("till.hop"), `fetch(${usd}, ${alice})`, "--client", "1");
  await juno(t, 0, "contract", "call", "std/money", `retire(${usd}, main(${alice}), 93)`, "--client", "1");
  await cluster.agreement();
});
