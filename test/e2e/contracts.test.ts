/** Contracts on a real cluster, by the `juno` command: published, called, refused, upgraded and asked, and the same after a restart. */
import { join } from "node:path";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { oneThread } from "./cluster-processes.ts";
import { cluster, juno } from "./contract-cluster.ts";
// These declare their tests when they are imported, in this order.
import * as coins from "./contract-coins.ts";
import * as queries from "./contract-queries.ts";
import * as upgrades from "./contract-upgrades.ts";

const parts = [coins, queries, upgrades];
test.after.always(() => cluster.dispose());

test.serial("after all nodes were killed, the contracts are as before", async (t) => {
  const before = await cluster.agreement();
  for (let node = 0; node < 3; node++) await cluster.end(node, "SIGKILL");
  for (let node = 0; node < 4; node++) cluster.start(node, oneThread);
  const after = await cluster.agreement();
  t.true(after.appliedIndex >= before.appliedIndex);
  for (const { afterRestart } of parts) await afterRestart(t);
});

test.serial("the store of a stopped node passes the audit, and answers questions about any index", async (t) => {
  await cluster.agreement();
  for (let node = 0; node < 4; node++) await cluster.end(node, "SIGTERM");
  const store = join(cluster.layout.nodes[1]?.dir ?? "", "data");
  const { genesis } = cluster.layout;
  const audited = await runJunoHere(["audit", store, "--genesis", genesis]);
  t.is(audited.code, 0, audited.stderr);
  const query = (...args: string[]) => juno("query", "--ledger", store, "--genesis", genesis, ...args);
  t.regex(
    (await query("std/none", "1")).stdout,
    /there are: demo\/escrow, demo\/juno, reader, register, std\/coin, wide/,
  );
  t.regex((await query("std/coin", "1", "--at", "999999")).stderr, /index 999999 is not committed in this ledger/);
  for (const { fromStore } of parts) await fromStore(t, query);
});
