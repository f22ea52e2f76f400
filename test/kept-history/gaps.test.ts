/** A gateway keeps what it has when nodes prune past it, and fills the gap from a node or from files. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { archivesIn } from "../../cluster/replica/log-copy.ts";
import { checkProof, checkReceipt } from "../../sdk/index.ts";
import { junoEntry } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { settled } from "../gateway/settled.ts";
import { expectAlertAt } from "../monitoring/alerts.ts";
import {
  ask,
  at,
  backUp,
  damageEntry,
  fill,
  hasAll,
  hasStatement,
  juno,
  openSite,
  post,
  pruneAll,
  pruning,
  receipts,
  recover,
  startGateway,
  startNode,
  stopGateway,
  untilText,
} from "./site.ts";
import "../gateway/as-own-user.ts";

test.serial(
  "a gap is named, refuses only what needs it, and is filled when the node with the whole log returns",
  async (t) => {
    const site = await openSite(t, [pruning, pruning, pruning, {}]);
    await startGateway(site);
    const early = await post(site, "2016-01-01");
    t.true(await hasAll(site));
    await stopGateway(site);
    await fill(site, 10);
    const missed = await post(site, "2016-02-01");
    await pruneAll(site, [0, 1, 2]);
    await site.cluster.agreement();
    await site.cluster.end(3, "SIGTERM");
    await startGateway(site);
    // It starts again with the nodes' state, and no request may find its port closed meanwhile.
    while (!/^juno_gateway_gap_entries\{/m.test((await ask(site, "/metrics")).text)) await sleep(20);
    const [, first, last] = await untilText(site, "/metrics", /^juno_gateway_gap_entries\{first="(\d+)",last="(\d+)"/m);
    await post(site, "2016-03-01");
    const gap = new RegExp(`lacks entries ${first} to ${last}`);
    t.regex((await settled(`${site.gateway?.url}/readyz?verbose`)).text, gap);
    for (const alert of ["JunoGatewayGap", "JunoGatewayDegraded"])
      await expectAlertAt(t, site.gateway?.url ?? "", alert, "juno-gateway");
    await eventually(
      "the gap in the status",
      async () => gap.exec((await juno(0, "status", "--dir", at(site, ""))).stdout) ?? undefined,
    );
    t.deepEqual(await receipts(site), ["r0", "r2"]);
    t.deepEqual([await hasStatement(site, "2016-02-01"), await hasStatement(site, "2016-02-02")], [false, true]);
    const posting = [
      "--day",
      "2016-02-01",
      "--dir",
      at(site, ""),
      "--gateway",
      site.gateway?.url ?? "",
      "--timeout",
      "120",
    ];
    t.regex(
      (await juno(1, "books", "post", "trade", "x", "Bank=1", "Sales=-1", ...posting)).stderr,
      /cannot be compared/,
    );
    const untouched = await juno(0, "books", "post", "trade", "x", "Tea=1", "Cash=-1", ...posting);
    t.like(await ask(site, "/v1/books/trade/posting?ref=r0"), { index: early.index });
    t.like(await ask(site, `/v1/entries/${early.index}/proof`), { index: early.index });
    for (const filter of ["", "since=2000-01-01", `until=${new Date().toISOString()}`])
      t.like(await ask(site, `/v1/entries?limit=1000&${filter}`), { status: 200, next: Number(first) }, filter);
    for (const path of [`entries?from=${first}`, `events?from=${first}`, `entries/${missed.index}/proof`])
      t.like(await ask(site, `/v1/${path}`), { status: 410, first: Number(last) + 1 }, path);
    t.regex((await ask(site, "/v1/events")).text, /^id: 1\n.*event: problem\n.*lacks entries/s);
    const mirror = ["mirror", at(site, "mirror.sqlite"), "--once", "--gateway", site.gateway?.url ?? ""];
    t.regex((await juno(1, ...mirror)).stderr, /no longer has entries .* --skip-missing/);
    t.regex((await juno(0, ...mirror, "--skip-missing")).stderr, /their events are missing here/);

    startNode(site, 3);
    await eventually("the gap to close", async () => site.gateway?.notes.find((note) => /no gap any more/.test(note)));
    t.true(await hasAll(site));
    const { entries } = await ask(site, "/v1/entries?event=std/books.Posted");
    t.deepEqual(
      entries.map(({ index }: { index: number }) => index),
      [...site.postings.map(({ index }) => index), Number(/index (\d+)/.exec(untouched.stdout)?.[1])],
    );
    t.notRegex((await juno(0, "status", "--dir", at(site, ""))).stdout, /gateway: lacks/);
  },
);

async function startAuditor(t, genesis, ...files) {
  const auditor = spawn(process.execPath, [junoEntry, "gateway", "offline", ...files, "--genesis", genesis]);
  t.teardown(() => void auditor.kill());
  auditor.stderr.on("data", (text) => t.log(String(text)));
  const exited = once(auditor, "exit");
  const url = String(await Promise.race([once(auditor.stdout, "data"), exited])).trim();
  return { auditor, exited, url };
}

test.serial("an auditor lists a backup whose last commands have no time, and is warned of them", async (t) => {
  const site = await openSite(t, [{}]);
  const early = await post(site, "2016-01-01");
  await using client = await site.cluster.client();
  const keepSending = async () => {
    for (;;) await client.send("ObserveAccounts").then(() => sleep(10));
  };
  for (let left = 10; left > 0; left--) await client.send("ObserveAccounts");
  // Closing the client ends it.
  keepSending().catch(() => undefined);
  const { url, entries } = await eventually("a backup that does not end with a report", async () => {
    const { url } = await startAuditor(t, site.cluster.layout.genesis, await backUp(site));
    const { entries } = await settled(`${url}/v1/entries?from=-1&reports=0`);
    return entries[0].time === undefined ? { url, entries } : undefined;
  });
  const { stdout, stderr } = await juno(0, "entries", "--gateway", url, "--output", "json");
  const listed = JSON.parse(stdout);
  t.is(listed.at(-1).index, entries[0].index);
  t.truthy(listed.find(({ index }) => index === early.index).time);
  t.regex(stderr, /^warning: the entries after \d+ have no time/);
  const period = ["entries", "--gateway", url, "--stale", "--since", "2016-01-01"];
  t.regex((await juno(1, ...period)).stderr, /select by index.* earlier --until.* --stale and --from instead/);
  await juno(0, ...period, "--until", "2016-01-02");
  const byIndex = await juno(0, "entries", "--gateway", url, "--stale", `--from=${entries[0].index}`);
  t.regex(byIndex.stdout, /no time {2}ObserveAccounts/);
});

test.serial("a stale listing names another way if its gateway has started without validators", async (t) => {
  const site = await openSite(t, [{}]);
  await site.cluster.end(0, "SIGTERM");
  await startGateway(site);
  const { stderr } = await juno(4, "entries", "--stale", "--since", "2016-01-01", "--dir", at(site, ""));
  t.regex(stderr, /too few validators have answered; .* gateway offline serves/);
});

test.serial("archives and backups fill a running gateway's gap, and serve an auditor without any node", async (t) => {
  const site = await openSite(t, [pruning]);
  const early = await post(site, "2016-01-01");
  await juno(0, "keys", "rotate", "node0", "--dir", at(site, ""));
  await post(site, "2016-02-01");
  await pruneAll(site);
  await post(site, "2016-03-01");
  const backup = await backUp(site);
  await startGateway(site);
  t.false(await hasStatement(site));
  const archives = archivesIn(at(site, "node0/data"));
  const importing = ["gateway", "import", "--config", site.cluster.layout.gateway];
  const damaged = join(site.root, "damaged.sqlite");
  copyFileSync(archives.find((file) => /ledger-1-/.test(file)) ?? "", damaged);
  damageEntry(damaged, early.index);
  t.regex((await juno(1, ...importing, damaged)).stderr, /damaged.sqlite is damaged.*still lacks entries/s);
  t.false(await hasStatement(site));
  t.regex((await juno(0, ...importing, damaged, at(site, "node0"))).stdout, /^added entries \d+ to/);
  t.true(await hasAll(site));

  await stopGateway(site);
  await site.cluster.end(0, "SIGTERM");
  const { genesis } = site.cluster.layout;
  const { auditor, exited, url } = await startAuditor(t, genesis, ...archives, backup);
  t.true(await hasAll(site, url));
  t.regex((await juno(0, "books", "statement", "trade", "Bank", "--gateway", url)).stdout, /r0.*r1.*r2/s);
  const receipt = JSON.parse((await juno(0, "receipt", String(site.postings[2]?.index), "--gateway", url)).stdout);
  const verdicts = [receipt.proofs, receipt.proofs.slice(1), receipt.proofs.slice(0, -1)].map(
    (proofs) => checkReceipt(JSON.parse(readFileSync(genesis, "utf8")), { ...receipt, proofs }).ok,
  );
  t.deepEqual(verdicts, [true, false, false]);
  const proof = await (await fetch(`${url}/v1/entries/${receipt.index}/proof`)).json();
  t.like(checkProof(JSON.parse(readFileSync(genesis, "utf8")), { version: 2, proof, proofs: receipt.proofs }), {
    ok: true,
  });
  auditor.kill();
  t.deepEqual(await exited, [0, null]);
});

test.serial("a gateway that prunes keeps its postings with their times, also when its books are damaged", async (t) => {
  const site = await openSite(t, [pruning]);
  const config = site.cluster.layout.gateway;
  writeFileSync(
    config,
    readFileSync(config, "utf8")
      .replace(/^keepEntries.*/m, "")
      .replace(/^\[gateway\]$/m, "$&\nkeepEntries = 50"),
  );
  await startGateway(site);
  await post(site, "2016-01-01");
  await receipts(site);
  t.true(await hasStatement(site));
  t.truthy(site.served.get("time r0"));
  await pruneAll(site);
  await eventually(
    "the gateway to prune",
    async () => (await receipts(site)).length === 0 || void (await fill(site, 100)),
  );
  t.true(await hasStatement(site));
  t.notRegex((await ask(site, "/readyz?verbose")).text, /lacks/);
  await stopGateway(site);
  {
    using db = new DatabaseSync(at(site, "gateway/data/books.sqlite"));
    db.exec("UPDATE month SET legs = 9");
  }
  await startGateway(site);
  t.true(await hasStatement(site));
});

test.serial(
  "after a recovery from a gateway, its folder gives the past to another gateway and to an auditor",
  async (t) => {
    const site = await openSite(t, [{}]);
    await startGateway(site);
    await post(site, "2016-01-01");
    await juno(0, "keys", "rotate", "node0", "--dir", at(site, ""));
    await post(site, "2016-02-01");
    t.true(await hasAll(site));
    const savedChanges = (data: string): string[] => globSync(join(data, "history/*/changes.json"));
    // The file may still end with the cluster's first change.
    const { configurationIndex } = await eventually("a status", () => site.cluster.status(0));
    await eventually("the saved change", async () =>
      savedChanges(at(site, "gateway/data")).find(
        (file) => JSON.parse(readFileSync(file, "utf8")).index === configurationIndex,
      ),
    );
    await stopGateway(site);
    await site.cluster.end(0, "SIGTERM");
    await recover(site, at(site, "gateway"));
    startNode(site);
    await startGateway(site);
    await post(site, "2016-03-01");
    t.true(await hasAll(site));
    await stopGateway(site);

    const { genesis, gateway: config } = site.cluster.layout;
    const { url } = await startAuditor(t, genesis, at(site, "gateway"));
    t.true(await hasAll(site, url));

    const copy = join(site.root, "copy");
    renameSync(at(site, "gateway/data"), copy);
    await startGateway(site);
    t.false(await hasStatement(site));
    await juno(0, "gateway", "import", copy, "--config", config);
    t.true(await hasAll(site));
    await stopGateway(site);

    for (const path of [...savedChanges(copy), at(site, "gateway/data")]) rmSync(path, { recursive: true });
    t.regex((await juno(1, "gateway", "import", copy, "--config", config)).stderr, /no certificate proves/);
  },
);
