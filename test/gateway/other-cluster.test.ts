/** Verbs that find their gateway in a cluster's folder, while another cluster's gateway has that address. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { gatewayOf, juno } from "../e2e/application-cluster.ts";
import { mostlyIdle } from "../e2e/cluster-processes.ts";
import { watchedCluster } from "../monitoring/watched-cluster.ts";
import { ownTokenAt } from "./as-own-user.ts";
import { untilEntry } from "./until-entry.ts";

test("no verb shows another cluster's ledger as that of its folder", async (t) => {
  const running = await watchedCluster(t, 1);
  const { dir, gateway: file } = (await watchedCluster(t, 1)).layout;
  running.start(0, mostlyIdle);
  const url = await gatewayOf(t, running);
  await juno(t, 0, running.layout.dir, "send", "CreateAccount Acct1");
  await untilEntry(url, (await running.agreement()).commitIndex);
  writeFileSync(file, readFileSync(file, "utf8").replace(/^listen = .*$/m, `listen = "${url}"`));
  // Otherwise the gateway would refuse the verbs before they see its cluster.
  const token = await ownTokenAt(url);
  if (token !== undefined) writeFileSync(join(dir, "gateway/token"), token);

  const verbs = [
    ["entries"],
    ["entries", "-o", "json", "--stale"],
    ["books", "list"],
    ["contract", "rows", "std/money.purse"],
    ["receipt", "1"],
    ["mirror", join(dir, "copy.sqlite")],
  ];
  for (const verb of verbs) t.regex(await juno(t, 1, dir, ...verb), /serves another cluster than the one in /);
  t.regex(await juno(t, 0, running.layout.dir, "entries"), /CreateAccount Acct1/);
  t.regex(await juno(t, 0, dir, "entries", "--gateway", url), /CreateAccount Acct1/);
});
