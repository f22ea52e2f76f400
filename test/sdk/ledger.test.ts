/** The client for browsers, here in Node.js, with a real gateway. */

import test from "ava";
import { connect } from "../../client/client.ts";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { loadEngine } from "../../pools/engine.ts";
import { readGenesis } from "../../sdk/genesis.ts";
import { GatewayError, openLedger, Refused, StillPending } from "../../sdk/index.ts";
import { signCommand } from "../../sdk/sign.ts";
import { replace } from "../client/change-members.ts";
import { testClient } from "../client/test-cluster.ts";
import { accepted } from "../cluster/reason-of.ts";
import { gatewayTo } from "../gateway/running-gateway.ts";
import { breakingProxy } from "./breaking-proxy.ts";
import "../gateway/as-own-user.ts";

const engine = await loadEngine("openssl");

test("sends commands, and rejects with what the gateway says", async (t) => {
  const { url } = await gatewayTo(t, ["honest", "honest", "honest", "lying"]);
  const ledger = openLedger(url());
  const { client, request, ...created } = await ledger.send("CreateAccount Acct1");
  t.like(created, { ok: true, text: 'Created Account: "Acct1"', index: 1 });
  t.like(await ledger.result(client, request), created);
  const refused = await t.throwsAsync(ledger.send("CreateAccount Acct1"), { instanceOf: Refused });
  t.like(refused.result, { ok: false, index: 2 });
  const mistyped = await t.throwsAsync(ledger.send("AdjustAccount Acct1 one"), { instanceOf: GatewayError });
  t.like(mistyped, { code: "malformed", problem: { position: 20 } });
  const results = await ledger.batch(["AdjustAccount Acct1 5%1", "CreateAccount Acct1"]);
  t.deepEqual(
    results.map(({ ok }) => ok),
    [true, false],
  );
  const given = await t.throwsAsync(ledger.send("ObserveAccount Acct1", { signal: AbortSignal.abort() }));
  t.true(given instanceof StillPending);
});

test("a command takes effect once, although the connection breaks or a proxy answers in place of the gateway", async (t) => {
  const { url, token } = await gatewayTo(t, ["honest", "honest", "honest", "honest"]);
  const proxy = await breakingProxy(url(), (answer, to, number) => {
    if (number === 0) to.destroy();
    else if (number < 3) to.writeHead(500 + 2 * number).end("<html>");
    else if (number === 3) to.writeHead(429).end('{"code":"busy","effect":"never"}');
    else answer.pipe(to);
  });
  t.teardown(proxy.close);
  t.is((await openLedger(proxy.url, { token }).send("CreateAccount Acct1")).index, 1);
  t.is(proxy.connections(), 5);
});

test("a program that signs its commands goes on when all validators it knew are replaced", async (t) => {
  const { url, cluster, restart } = await gatewayTo(t, ["honest", "honest", "honest", "honest"]);
  const sign = async (message: Uint8Array) => engine.sign(message, cluster.clientKey.secretSeed);
  const genesis = JSON.parse(renderGenesis(cluster.genesis));
  const ledger = openLedger(url(), { signer: { client: testClient, sign }, genesis });
  t.deepEqual((await ledger.send("CreateAccount Acct1")).nodes.length, 2);
  for (const old of [1, 2, 3, 4]) await replace(cluster, old);
  // After a start the gateway looks for the present members at once.
  await restart({ listen: url() });
  let nodes: readonly number[] = [];
  while (nodes.length === 0 || nodes.some((node) => node <= 4)) {
    const result = await ledger.send("ObserveAccount Acct1");
    t.is(result.text, "Just (0 % 1)");
    nodes = result.nodes;
  }
});

test("a signer signs again if validators sign that its number is too low, but not on the gateway's word", async (t) => {
  const { url, cluster, token } = await gatewayTo(t, ["honest"]);
  const { secretSeed } = cluster.clientKey;
  const signer = { client: testClient, sign: async (message: Uint8Array) => engine.sign(message, secretSeed) };
  const genesis = JSON.parse(renderGenesis(cluster.genesis));
  const ahead = (Date.now() + 60_000) * 1000;
  await using other = await connect({ ...cluster, client: testClient, secretSeed });
  await Promise.all(
    other.pass([
      await signCommand(accepted(readGenesis(genesis)).cluster, signer, ahead, Buffer.from("ObserveAccounts")),
    ]),
  );
  const ledger = openLedger(url(), { signer, genesis });
  const results = await Promise.all(["A", "B", "C"].map((name) => ledger.send(`CreateAccount ${name}`)));
  t.deepEqual(results.map(({ index }) => index).sort(), [2, 3, 4]);

  const liar = await breakingProxy(url(), (answer, to) => {
    if (to.req.method === "POST") to.writeHead(410).end('{"code":"gone","effect":"never","mayHaveTakenEffect":false}');
    else answer.pipe(to);
  });
  t.teardown(liar.close);
  await t.throwsAsync(openLedger(liar.url, { token, signer, genesis }).send("CreateAccount D"), { code: "gone" });
  t.is((await ledger.send("ObserveAccounts")).index, 6);
});
