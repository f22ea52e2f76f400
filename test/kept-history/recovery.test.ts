/** The only validator's disk is damaged, or put back to an earlier state. */
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import {
  ask,
  at,
  backUp,
  damageEntry,
  fill,
  hasAll,
  juno,
  openSite,
  post,
  pruneAll,
  pruning,
  receipts,
  recover,
  recoverWith,
  startGateway,
  startNode,
  stopGateway,
  untilText,
} from "./site.ts";
import "../gateway/as-own-user.ts";

test.serial("a recovery takes the sound parts of a damaged store and a backup, and the books go on", async (t) => {
  const site = await openSite(t, [{}]);
  const early = await post(site, "2016-01-01");
  const backup = await backUp(site);
  await post(site, "2016-02-01");
  await fill(site, 450);
  const late = await post(site, "2016-03-01");
  const [old, node, store] = [site.cluster, at(site, "node0"), at(site, "node0/data/ledger.sqlite")];
  await old.end(0, "SIGTERM");
  damageEntry(store, early.index);
  const refusing = startNode(site);
  await refusing.exited;
  t.regex(refusing.output, /juno recover NODE_FOLDER/);

  mkdirSync(at(site, "gateway/data"), { recursive: true });
  for (const name of ["keys", "deals"]) writeFileSync(at(site, `gateway/data/${name}.sqlite`), "text".repeat(2000));
  // The gateway has never run, so its idempotency keys are not missed.
  const alone = await recoverWith(1, site, node);
  t.notRegex(alone.stderr, /lacks the gateway's idempotency keys/);
  t.regex(
    alone.stdout,
    new RegExp(`every command that was answered.*\nno source has a sound copy of entr.* ${early.index}\\b`),
  );
  t.regex(alone.stdout, /^NOT carried over: the statements and receipts of entries/m);
  t.regex(alone.stdout, /^NOT carried over: .*idempotency keys\nNOT carried over: .*private deals$/m);
  t.regex(alone.stderr, /deals.sqlite is damaged.*keys.sqlite is damaged/s);

  rmSync(join(node, "../gateway/data/deals.sqlite"));
  const both = await recover(site, node, backup);
  t.regex(both.stdout, /^carried over: the statements and receipts of entries 1 to \d+$/m);
  t.notRegex(both.stdout, /no source has|LOST/);
  startNode(site);
  await startGateway(site);
  t.true(await hasAll(site), "before the successor's first entry");
  await post(site, "2016-01-15");
  t.true(await hasAll(site));
  t.like(await ask(site, "/v1/books/trade/balances?at=2016-01-31"), { balances: [{ balance: "2.00" }] });
  t.is((await ask(site, "/v1/entries?event=std/books.Posted")).entries.length, 4);
  await juno(0, "audit", await backUp(site), "--dir", at(site, ""), "--origin", node, "--origin", backup);
  await stopGateway(site);
  await site.cluster.end(0, "SIGTERM");

  damageEntry(store, late.index);
  t.regex(
    (await recoverWith(1, site, node, backup)).stdout,
    /continues after index 4[5-9]\d\nCOMMANDS ARE LOST: entries/,
  );
});

test.serial("a recovery from a backup keeps the later commands of a node or gateway next to the genesis", async (t) => {
  const site = await openSite(t, [{}]);
  const [node, results, genesis] = [at(site, "node0"), at(site, "gateway/data"), at(site, "genesis.json")];
  await post(site, "2016-01-01");
  const backup = await backUp(site);
  await startGateway(site);
  const { index } = await post(site, "2016-02-01");
  t.true(await hasAll(site));
  await stopGateway(site);
  const early = await runJunoHere(["recover", backup, "--genesis", genesis, "--dir", join(site.root, "early")]);
  t.is(early.code, 1);
  t.regex(early.stderr, /node0.data.ledger.sqlite is in use: stop its node first/);
  await site.cluster.end(0, "SIGTERM");
  const reached = async (): Promise<number> =>
    Number(/continues after index (\d+)/.exec((await recover(site, backup, "--genesis", genesis)).stdout)?.[1]);

  renameSync(results, `${results}.away`);
  t.true((await reached()) >= index, "the node has it");
  using store = new DatabaseSync(join(node, "data/ledger.sqlite"));
  store.prepare("DELETE FROM certificate WHERE commit_index >= ?").run(index);
  store.close();
  const incomplete = await runJunoHere(["backup", node, join(site.root, "short.sqlite")]);
  t.is(incomplete.code, 1);
  t.regex(incomplete.stderr, /the backup is incomplete|has no committed entries/);

  rmSync(node, { recursive: true });
  t.true((await reached()) < index, "nobody has it");
  renameSync(`${results}.away`, results);
  t.true((await reached()) >= index, "the gateway has it");
  startNode(site);
  await startGateway(site);
  t.true(await hasAll(site));
});

test.serial("a gateway stops at a fork and keeps its copy, from which the cluster can be recovered", async (t) => {
  const site = await openSite(t, [{}]);
  const [node, gateway, copy] = [at(site, "node0"), at(site, "gateway"), join(site.root, "copy")];
  await post(site, "2016-01-01");
  await site.cluster.end(0, "SIGTERM");
  cpSync(node, copy, { recursive: true });
  startNode(site);
  await startGateway(site);
  await fill(site, 30);
  const lost = await post(site, "2016-02-01");
  t.true(await hasAll(site));
  await site.cluster.end(0, "SIGTERM");
  rmSync(node, { recursive: true });
  cpSync(copy, node, { recursive: true });
  await untilText(site, "/readyz?verbose", /0 of 1 connected/);
  // Its answer brings the replica's standing with it.
  await ask(site, "/v1/entries?limit=1");
  const waiting = askAt(`${site.gateway?.url}/v1/commands?wait=60`, { body: "CreateAccount early" });
  startNode(site);
  t.like(await waiting, { status: 503, code: "read-only", effect: "never" });
  const [, index] = await untilText(
    site,
    "/readyz?verbose",
    /(?:lost the certified entries from|another entry at) index (\d+)/,
  );
  const send = () => askAt(`${site.gateway?.url}/v1/commands`, { body: "CreateAccount a" });
  t.like(await send(), { status: 503, effect: "never" });
  t.is((await ask(site, "/v1/books/trade/balances")).status, 500);

  await fill(site, 60);
  const forked = new RegExp(`has forked.* at index ${index}\\.`);
  await untilText(site, "/readyz?verbose", forked);
  await stopGateway(site);
  await startGateway(site);
  t.is((await ask(site, "/readyz")).status, 503);
  t.regex((await send()).detail, forked);
  t.like(await ask(site, `/v1/entries/${lost.index}/receipt`), { status: 200, index: lost.index });
  await stopGateway(site);
  await site.cluster.end(0, "SIGTERM");
  t.regex(
    (await juno(1, "recover", node, gateway, "--dir", join(site.root, "none"))).stderr,
    /only a person can choose/,
  );

  for (const source of [gateway, node]) {
    await recover(site, source);
    if (source === node) site.postings.pop();
    startNode(site);
    await startGateway(site);
    t.true(await hasAll(site), source);
    await stopGateway(site);
    await site.cluster.end(0, "SIGTERM");
  }
});

test.serial("a gateway finds a fork in the state of a validator that has pruned past it", async (t) => {
  const site = await openSite(t, [{}]);
  const [node, copy] = [at(site, "node0"), join(site.root, "copy")];
  await post(site, "2016-01-01");
  const answered = await fill(site, 250);
  const { stdout } = await juno(0, "backup", node, join(site.root, "backup.sqlite"));
  t.true(Number(/entries 1 to (\d+)/.exec(stdout)?.[1]) >= answered, stdout);
  await site.cluster.end(0, "SIGTERM");
  cpSync(node, copy, { recursive: true });
  startNode(site);
  await startGateway(site);
  const { index } = await askAt(`${site.gateway?.url}/v1/commands?wait=60`, { body: "CreateAccount lost" });
  await post(site, "2016-02-01");
  t.true(await hasAll(site));
  await stopGateway(site);
  await site.cluster.end(0, "SIGTERM");
  rmSync(node, { recursive: true });
  cpSync(copy, node, { recursive: true });
  startNode(site, 0, pruning);
  await pruneAll(site);
  await startGateway(site);
  await untilText(site, "/readyz?verbose", new RegExp(`has forked at index ${index} or before`));
  t.deepEqual(await receipts(site), ["r0", "r1"]);
  await stopGateway(site);
  await site.cluster.end(0, "SIGTERM");
  await recover(site, at(site, "gateway"));
  startNode(site);
  await startGateway(site);
  t.true(await hasAll(site));
});
