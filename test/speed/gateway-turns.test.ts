/** A gateway has one event loop for all requests, so it has to divide heavy work into short turns. */

import { join } from "node:path";
import test from "ava";
import { connect } from "../../client/index.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { openLedger } from "../../sdk/index.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { bankOf } from "../gateway/bank.ts";
import { type HeavyRequest, heavyRequests, publications, sendHeavy } from "../gateway/heavy-requests.ts";
import { localSettings } from "../gateway/local-settings.ts";
import { median, processorMs, threadMicros } from "./processor-time.ts";
import "../gateway/as-own-user.ts";

/** The most processor time of this thread between two turns of its event loop, in milliseconds. */
async function longestTurnMs(work: () => Promise<unknown>): Promise<number> {
  let [longest, last] = [0, threadMicros()];
  const look = (): void => {
    const now = threadMicros();
    [longest, last] = [Math.max(longest, (now - last) / 1000), now];
  };
  const ticker = setInterval(look, 1);
  await work().finally(() => clearInterval(ticker));
  look();
  return longest;
}

const yardstick = JSON.stringify(Array.from({ length: 20_000 }, (_, i) => ({ n: [i], t: `a${i}` })));

/** How much slower this machine is right now than one on which parsing `yardstick` takes 17 ms; at least 1. */
function slowness(): number {
  return Math.max(1, processorMs(() => JSON.parse(yardstick)) / 17);
}

test("no request keeps the gateway from others for 100 ms", async (t) => {
  const cluster = await makeCluster(1, 3);
  t.teardown(() => cluster.dispose());
  cluster.start(0, { JUNO_THREADS_LAYOUT: "single" });
  const { dir } = cluster.layout;
  const bank = await bankOf(cluster);
  await using client = await connect(join(dir, "client0/config.toml"));
  for (const command of [...bank.founding, ...publications]) await client.sendAll([command]);
  const files = { client: join(dir, "client1/config.toml"), data: join(dir, "gateway") };
  const gateway = localSettings(files);
  const { url, stop } = accepted(await startGateway({ gateway, node: [] }, { env: {}, onNote: () => undefined }));
  t.teardown(stop);
  await eventually("the replica", async () => (await fetch(`${url}/readyz`)).ok);
  const ledger = openLedger(url);

  const requests = await heavyRequests(url, bank);
  // These take hundreds of turns, and garbage collection can prolong any of them. They run three times, and the median counts.
  const long = requests.filter(({ name }) => name === "batch" || name === "large results");
  const measured = new Map(requests.map((request): [HeavyRequest, number[]] => [request, []]));
  for (const [round, some] of [requests, long, long].entries()) {
    for (const request of some) {
      const before = slowness();
      const ms = await longestTurnMs(async () => {
        t.is((await sendHeavy(url, request, round)).status, request.status, request.name);
        // A query waits for the replica, whose work belongs to the request.
        await ledger.query("std/money", "1");
      });
      measured.get(request)?.push(ms / Math.max(before, slowness()));
    }
  }
  for (const [{ name }, times] of measured) {
    const text = `${name}: ${times.map(Math.round).join(", ")} ms`;
    t.log(text);
    t.true(median(times) < 100, text);
  }
});
