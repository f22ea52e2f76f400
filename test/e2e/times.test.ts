/** Times and receipts of past entries, from four real validators and a gateway. All tests share one ledger. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { timeAgeMsMax } from "../../actors/applier/statements.ts";
import { connect } from "../../client/index.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { checkProof, checkReceipt, type Entry, openLedger } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted, reasonOf } from "../cluster/reason-of.ts";
import { eventually } from "../eventually.ts";
import { localSettings } from "../gateway/local-settings.ts";
import { makeCluster, oneThread } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const cluster = await makeCluster(4, 2, 1);
const { dir } = cluster.layout;
const at = (name: string) => join(dir, name);
// The first node hashes outcomes on a thread of its own.
for (const node of [0, 1, 2, 3]) cluster.start(node, node === 0 ? { JUNO_THREADS_LAYOUT: "packed" } : oneThread);
const client = await connect(at("client0/config.toml"));
const files = { client: at("client1/config.toml"), data: at("gateway") };
const own = localSettings(files);
const gateway = accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote: () => undefined }));
const ledger = openLedger(gateway.url);
test.after.always(async () => {
  await Promise.all([gateway.stop(), client.close()]);
  await cluster.dispose();
});

const source = `module a/clock
event Read { at : Time }
command read () =
  emit Read { at = now }
  now`;
/** With a new object for the genesis, a check knows no change but those in the receipt. */
const check = async (index: number) =>
  accepted(checkReceipt(JSON.parse(readFileSync(at("genesis.json"), "utf8")), await ledger.receipt(index)));
const timeOf = ({ time }: { time?: string }) => Date.parse(time ?? "");
const juno = async (...args: string[]) => {
  const { code, stdout, stderr } = await runJunoHere([...args, "--dir", dir]);
  if (code !== 0) throw new Error(`exit code ${code}: ${stdout}${stderr}`);
  return stdout;
};
/** How much earlier than the call's start its `now` is. */
async function ageOfNow(): Promise<number> {
  const sentAt = Date.now();
  const { value } = await client.send({ module: "a/clock", command: "read", args: {} });
  return sentAt - Number(value);
}
const sent: { index: number; text: string }[] = [];

test.serial("each command of a batch gets a time and a receipt, and then the cluster writes nothing", async (t) => {
  await cluster.leader();
  const before = Date.now();
  sent.push(...(await ledger.batch(Array.from({ length: 600 }, (_, i) => `CreateAccount A${i % 599}`))).map(Object));
  const entries = await ledger.entries(sent[0]?.index ?? 0, 1000, { timed: true, reports: false });
  t.is(entries.length, 600);
  t.true(entries.every((entry) => before <= timeOf(entry) && timeOf(entry) <= Date.now()));
  for (const row of [0, 254, 255, 511, 599]) {
    const { index = 0, time, ok } = entries[row] ?? {};
    t.like(await check(index), { index, time, ok, text: sent.find((one) => one.index === index)?.text });
  }
  t.like(await check(1), { ok: true, text: "Configuration 1 is in force" });
  // A validator that was slow may still report once.
  const isQuiet = async () => {
    const { commitIndex } = await cluster.agreement();
    await new Promise((resolve) => setTimeout(resolve, 1_200));
    return (await cluster.agreement()).commitIndex === commitIndex ? commitIndex : undefined;
  };
  const index = await eventually("a quiet log", isQuiet);
  const receipt = await ledger.receipt(index);
  // Each check gets a genesis of its own, since one that is used again remembers the changes of the members.
  t.regex(reasonOf(checkReceipt(await ledger.genesis(), receipt)), /does not show the command's result/);
  t.like(accepted(checkProof(await ledger.genesis(), receipt)), { index });
  t.regex(reasonOf(checkProof(await ledger.genesis(), receipt.proof)), /changes of the members are missing/);
  const mixed = { ...(await ledger.proof(index)), proof: receipt.proof };
  for (const [other, reason] of [
    [mixed, /without a version/],
    [{ ...mixed, version: 2 }, /has only version, proof/],
    [{ ...receipt, version: 9 }, /not a receipt of version 2/],
    [await ledger.receipt(1), /checkReceipt checks one with a result/],
  ] as const)
    t.regex(reasonOf(checkProof(await ledger.genesis(), other)), reason);
});

test.serial("`now` is fresh at the first call, and since and until select by time", async (t) => {
  await client.sendAll([encodeContractCommand({ kind: "publish", path: "a/clock", source })]);
  t.true((await ageOfNow()) < timeAgeMsMax);
  await ledger.send("ObserveAccounts");
  const all = await ledger.entries(1, 1000, { timed: true, reports: false });
  const indexes = (entries: Entry[]) => entries.map(({ index }) => index);
  const [early, late] = [all[300]?.time ?? "", all[601]?.time ?? ""];
  const between = (since: string, until: string) =>
    indexes(all.filter(({ time = "" }) => since <= time && time <= until));
  for (const [since, until] of [
    [early, early],
    [early, late],
    [late, "2999-01-01"],
    ["2000-01-01", "2001-01-01"],
  ] as const)
    t.deepEqual(indexes(await ledger.entries(1, 1000, { since, until, reports: false })), between(since, until));
  const fed: Entry[] = [];
  for await (const entry of ledger.events({ since: new Date(early), until: early, reports: false })) fed.push(entry);
  t.deepEqual(indexes(fed), between(early, early), "a feed ends after `until`");
  await t.throwsAsync(ledger.entries(1, 1, { since: "2026-02-30" }), { message: /since: expected a day or a time/ });
});

test.serial("the mirror, CSV and juno verify show the entry's time", async (t) => {
  const { index } = await ledger.send({ module: "a/clock", command: "read", args: {} });
  await juno("mirror", at("mirror.sqlite"), "--once", "--gateway", gateway.url);
  const { time } = await check(index);
  using db = new DatabaseSync(at("mirror.sqlite"));
  t.is(db.prepare('SELECT _time FROM "a/clock.Read" WHERE _index = ?').get(index)?._time, time);
  const csv = await juno("entries", "--since", time ?? "", "--gateway", gateway.url, "-o", "csv");
  t.regex(
    csv,
    new RegExp(`^index,time,client,command,ok,result,client_name\n(.*\n)*${index},${time},1,a/clock.read\\(\\),true,`),
  );
  t.is(JSON.parse(await juno("entries", "--gateway", gateway.url, "-o", "json")).length, 605);
  writeFileSync(at("read.json"), await juno("receipt", `${index}`, "--gateway", gateway.url));
  t.regex(
    await juno("verify", at("read.json")),
    new RegExp(`^Valid: .*committed at or before ${time}.*a/clock.read`, "s"),
  );
  await t.throwsAsync(juno("receipt", "999999", "--gateway", gateway.url), { message: /code 1: .*not committed yet/ });
});

test.serial("juno entries --stale lists the newest command without a quorum that could give it a time", async (t) => {
  const stopped = [2, 3].flatMap((node) => cluster.processes[node]?.child ?? []);
  const { index } = await ledger.send({ module: "a/clock", command: "read", args: {} });
  for (const child of stopped) child.kill("SIGSTOP");
  t.teardown(() => {
    for (const child of stopped) child.kill("SIGCONT");
  });
  const listing = ["entries", "--stale", "--from=-1", "--gateway", gateway.url, "-o", "json"];
  const newest = await eventually("the command", async () => {
    const { code, stdout } = await runJunoHere(listing);
    return code === 0 ? JSON.parse(stdout).find((entry) => entry.index === index) : undefined;
  });
  t.like(newest, { ok: true, call: { command: "read" } });
});

test.serial("`now` is fresh after an outage", async (t) => {
  const stopped = [2, 3].flatMap((node) => cluster.processes[node]?.child ?? []);
  for (const child of stopped) child.kill("SIGSTOP");
  await new Promise((resolve) => setTimeout(resolve, timeAgeMsMax + 200));
  const age = ageOfNow();
  await new Promise((resolve) => setTimeout(resolve, 200));
  for (const child of stopped) child.kill("SIGCONT");
  t.true((await age) < timeAgeMsMax);
});

test.serial("receipts come in read-only mode, and after every validator's key has gone", async (t) => {
  await juno("readonly", "on", "audit");
  const { configurationIndex = 0 } = await cluster.agreement();
  t.like(await check(configurationIndex), { isResultProved: true, command: "read-only on: audit" });
  writeFileSync(at("change.json"), JSON.stringify(await ledger.receipt(configurationIndex)));
  t.regex(await juno("verify", at("change.json")), /^command {2}read-only on: audit\nsent by {2}admin 0 \(@admin0\)$/m);
  await juno("readonly", "off");
  await juno("member", "remove", "node1", "node2", "node3", "--force");
  await juno("keys", "rotate", "node0", "--force");
  const { index } = await ledger.send("ObserveAccounts");
  t.like(await check(index), { ok: true, nodes: [0], trust: { validators: 1 } });
  t.like(await check(sent[7]?.index ?? 0), { text: sent[7]?.text, trust: { validators: 4 } });
  await juno("audit", at("node0/data/ledger.sqlite"));
});
