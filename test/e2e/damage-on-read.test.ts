/** Damage that a gateway's request uncovers ends the node, as damage that the background check finds does. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { openDatabase } from "../../ledger/sqlite.ts";
import { eventually } from "../eventually.ts";
import { startConfigured, writeConfig } from "../gateway/configured-gateway.ts";
import { makeCluster, oneThread } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

test("a node stops and records the index when it reads a damaged entry for a gateway", async (t) => {
  const cluster = await makeCluster(1, 2);
  t.teardown(cluster.dispose);
  const { dir } = cluster.layout;
  const node = cluster.start(0, oneThread);
  const client = await cluster.client();
  t.teardown(client.close);
  for (const name of ["a", "b", "c"]) await client.send(`CreateAccount ${name}`);
  {
    using db = openDatabase(join(dir, "node0/data/ledger.sqlite"), "write");
    const commands = db.prepare("SELECT commands FROM log WHERE first = 1").get()?.commands as Uint8Array;
    db.prepare("UPDATE log SET commands = ? WHERE first = 1").run(commands.with(60, (commands[60] ?? 0) ^ 1));
  }

  const gateway = await startConfigured(writeConfig(join(dir, "new"), join(dir, "client1/config.toml")));
  t.teardown(gateway.stop);
  t.is(await eventually("the node's end", async () => node.child.exitCode ?? undefined), 1);
  t.regex(node.output, /the node has stopped: .*ledger.sqlite is damaged at index 1: the chain hash/);
  t.is(readFileSync(join(dir, "node0/data/damaged"), "utf8"), "1\n");
});
