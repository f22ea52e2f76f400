/** A node and a gateway of this version go back to a released version, and forward again. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually, junoEntry, makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { bankOf } from "../gateway/bank.ts";
import { askAt, startConfigured, tokenFor, writeConfig } from "../gateway/configured-gateway.ts";
import { testWith, unpackReleased } from "./released.ts";

const ready = (url: string) =>
  eventually("the gateway", async () => (await askAt(`${url}/readyz`)).status === 200 || undefined);

/** Waits until the gateway is ready. If it refuses to start, its `url` is empty. */
async function runGateway(t: ExecutionContext, entry: string, file: string) {
  const child = spawn(process.execPath, [entry, "gateway", "--config", file]);
  const closed = once(child, "close");
  t.teardown(() => child.kill() && closed);
  let output = "";
  child.stderr.on("data", (data) => (output += data));
  const url = await eventually(
    "its address",
    async () => /"url":"(.*?)"/.exec(output)?.[1] ?? (child.stderr.closed ? "" : undefined),
  );
  if (url !== "") await ready(url);
  return { url, output: () => output, stop: () => child.kill() && closed };
}

const released = "54c0e1fe";

testWith(
  released,
  "going back to 0.3 is refused until the files are converted, and no repeat pays twice",
  async (t) => {
    t.timeout(300_000);
    const cluster = await makeCluster(1, 3, 1, 3);
    t.teardown(() => cluster.dispose());
    const { dir } = cluster.layout;
    const oldEntry = unpackReleased(released, join(dir, "released"));
    const settings = { ...oneThread, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" };
    cluster.start(0, settings);
    const { founding, pay, principal, signer } = await bankOf(cluster);
    {
      await using client = await connect(join(dir, "client0/config.toml"));
      for (const command of founding) await client.sendAll([command]);
      await client.sendAll(Array.from({ length: 250 }, (_, i) => `CreateAccount a${i}`));
    }
    const file = writeConfig(join(dir, "own"), join(dir, "client1/config.toml"));
    const plain = readFileSync(file, "utf8");
    const [ann, bob] = [
      await tokenFor(file, "ann", "--scope", "read,relay,call:std/money"),
      await tokenFor(file, "bob", "--scope", "call:std/money"),
    ];
    const named = readFileSync(file, "utf8");
    const downgrade = () => runJunoHere(["gateway", "downgrade", "--config", file]);
    const change = (name: string, text: string) => {
      using db = new DatabaseSync(join(dir, "own/data", name));
      db.exec(text);
    };

    let url = "";
    const run = async (entry: string) => {
      const gateway = await runGateway(t, entry, file);
      url = gateway.url;
      return gateway;
    };
    const send = (key: string, token?: string) =>
      askAt(`${url}/v1/commands`, { token, key, body: { call: pay(principal(1), "shop") } });
    const relay = () =>
      openLedger(url, { token: ann, signer: signer(2) }).send(pay(principal(2), "shop"), { key: "s" });
    const paid = async () => {
      const { rows } = await askAt(`${url}/v1/tables/std/money.purse`, { token: ann });
      return rows.find(({ key }: { key: [unknown, { name: string }] }) => key[1].name === "shop").value.amount;
    };

    const first = await run(junoEntry);
    const [own, signed] = [await send('"a \\"key\\""', ann), await relay()];
    const shared = [await send("shared", ann), await send("shared", bob)];
    t.is(await paid(), "4");
    t.regex(first.output(), new RegExp(`"caller":"ann".*"index":${own.index},"msg":"request"`));
    t.regex((await downgrade()).stderr, /in use by a running gateway/);
    await first.stop();
    // As after outages of three days, in which the keys' clock stood still.
    change(
      "keys.sqlite",
      "UPDATE age SET written_ms = written_ms - 72 * 3600000; UPDATE clock SET ms = ms - 72 * 3600000",
    );

    const { stateHash, commitIndex } = await cluster.agreement();
    await cluster.end(0, "SIGTERM");
    cluster.start(0, settings, oldEntry);
    t.like(await cluster.agreement(), { stateHash, commitIndex });
    t.regex((await run(oldEntry)).output(), /\[caller\]: unknown section/);
    writeFileSync(file, plain);
    t.regex((await run(oldEntry)).output(), /run juno gateway downgrade/);
    for (const _ of ["once", "again"]) t.like(await downgrade(), { code: 0 });
    {
      using keys = new DatabaseSync(join(dir, "own/data/keys.sqlite"));
      t.is(keys.prepare("SELECT 1 FROM age WHERE written_ms < unixepoch('now', '-1 hour') * 1000").get(), undefined);
    }
    change("results.sqlite", "CREATE TABLE kept (mark)");

    const old = await run(oldEntry);
    t.like(await send('"a \\"key\\""'), { status: 200, index: own.index });
    t.like(await relay(), { index: signed.index });
    t.like(await send("shared"), { status: 409, effect: "unknown" });
    const meanwhile = await send("meanwhile");
    t.is(await paid(), "5");
    await old.stop();
    change("results.sqlite", "DROP TABLE kept");

    writeFileSync(file, named);
    const again = await startConfigured(file);
    t.teardown(again.stop);
    url = again.url;
    await ready(url);
    const repeats = [
      send('"a \\"key\\""', ann),
      relay(),
      send("shared", ann),
      send("shared", bob),
      send("meanwhile", bob),
    ];
    t.like(
      await Promise.all(repeats),
      [own, signed, ...shared, meanwhile].map(({ index }) => ({ index })),
    );
    t.is(await paid(), "5");
  },
);

for (const [version, commit, rules] of [
  ["0.6", "f0ddd487", 5],
  ["0.7", "413c29b2", 6],
  ["0.8", "13ec86c5", 6],
  ["0.9", "ce58d4c8", 6],
  ["0.10", "b42896e6", 6],
  ["0.11", "1e6131c9", 6],
  ["0.12", "7e60e4af", 6],
] as const)
  testWith(commit, `going back to ${version} needs no conversion, and no repeat pays twice`, (t) =>
    goBack(t, commit, rules),
  );

async function goBack(t: ExecutionContext, commit: string, rules: number): Promise<void> {
  t.timeout(300_000);
  const cluster = await makeCluster(1, 2, 1, rules);
  t.teardown(() => cluster.dispose());
  const { dir } = cluster.layout;
  const oldEntry = unpackReleased(commit, join(dir, "released"));
  const file = writeConfig(join(dir, "own"), join(dir, "client1/config.toml"));
  const { founding, pay, principal } = await bankOf(cluster);
  const indexes: number[] = [];
  for (const [round, entry] of [junoEntry, oldEntry, junoEntry].entries()) {
    cluster.start(0, { ...oneThread, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" }, entry);
    await cluster.agreement();
    {
      await using client = await connect(join(dir, "client0/config.toml"));
      if (round === 0) for (const command of founding) await client.sendAll([command]);
      await client.sendAll(Array.from({ length: 110 }, (_, i) => `CreateAccount a${round}x${i}`));
    }
    const gateway = await runGateway(t, entry, file);
    t.not(gateway.url, "", gateway.output());
    const send = (key: number) =>
      askAt(`${gateway.url}/v1/commands`, { key: `k${key}`, body: { call: pay(principal(1), "shop") } });
    for (const [key, index] of indexes.entries()) t.like(await send(key), { status: 200, index });
    indexes.push((await send(round)).index);
    const { rows } = await askAt(`${gateway.url}/v1/tables/std/money.purse?atLeast=${indexes.at(-1)}`);
    const shop = rows.find(({ key }: { key: [unknown, { name: string }] }) => key[1].name === "shop");
    t.is(shop.value.amount, String(round + 1));
    await gateway.stop();
    t.is(await cluster.end(0, "SIGTERM"), 0);
  }
}
