/** A node and a gateway of this version go back to the last release, and forward again. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { junoEntry, makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { bankOf } from "../gateway/bank.ts";
import { askAt, writeConfig } from "../gateway/configured-gateway.ts";
import { tokenOf } from "../gateway/token-of.ts";
import { testWith, unpackReleased } from "./released.ts";
import { lastRelease } from "./releases.ts";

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

testWith(
  lastRelease.commit,
  `going back to ${lastRelease.version} needs no conversion, and no repeat pays twice`,
  (t) => goBack(t, lastRelease.commit, lastRelease.rules),
);

async function goBack(t: ExecutionContext, commit: string, rules: number): Promise<void> {
  const cluster = await makeCluster(1, 2, 1, rules);
  t.teardown(() => cluster.dispose());
  const { dir } = cluster.layout;
  const oldEntry = unpackReleased(commit, join(dir, "released"));
  const file = writeConfig(join(dir, "gateway"), join(dir, "client1/config.toml"));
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
    const token = tokenOf(dir);
    const send = (key: number) =>
      askAt(`${gateway.url}/v1/commands`, { token, key: `k${key}`, body: { call: pay(principal(1), "shop") } });
    for (const [key, index] of indexes.entries()) t.like(await send(key), { status: 200, index });
    indexes.push((await send(round)).index);
    const { rows } = await askAt(`${gateway.url}/v1/tables/std/money.purse?atLeast=${indexes.at(-1)}`, { token });
    const shop = rows.find(({ key }: { key: [unknown, { name: string }] }) => key[1].name === "shop");
    t.is(shop.value.amount, String(round + 1));
    await gateway.stop();
    t.is(await cluster.end(0, "SIGTERM"), 0);
  }
}
