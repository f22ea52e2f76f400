/** Commands over HTTP, with the status codes that a program has to tell apart, from gateways in front of validators that may lie. */
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { connect } from "../../client/client.ts";
import { bodyBytesMax, underWayMax } from "../../gateway/limits.ts";
import { testClient } from "../client/test-cluster.ts";
import { eventually } from "../eventually.ts";
import { gatewayTo, jsonIn } from "./running-gateway.ts";
import "./as-own-user.ts";

test("a command's result, a refused command, mistyped ones, a batch; one liar of four changes nothing", async (t) => {
  const { post, ask } = await gatewayTo(t, ["honest", "honest", "honest", "lying"]);
  // These validators send no log, so the replica becomes ready only while it is empty.
  await eventually("the replica", async () => (await ask("GET", "/v1/modules")).status === 200 || undefined);
  // After the first command it is behind, and cannot tell whether a call is wrong.
  for (const [body, more] of [
    ['{"call":{"module":"../x","command":"a()"}}', { detail: 'no module "../x" is published' }],
    ['{"call":{"module":"std/coin","command":"issue("}}', { code: "malformed" }],
  ] as const) {
    const answer = await post("/v1/commands", body);
    t.is(answer.status, 400, body);
    t.like(jsonIn(answer), more);
  }
  const created = await post("/v1/commands", "CreateAccount Acct1\n");
  t.is(created.status, 200);
  const { request, nodes, ...rest } = jsonIn(created);
  t.deepEqual(rest, {
    client: testClient,
    index: 1,
    ok: true,
    text: 'Created Account: "Acct1"',
    changes: [{ key: "Acct1", before: null, after: "0%1" }],
  });
  t.false((nodes as number[]).includes(4));
  t.deepEqual(jsonIn(await ask("GET", `/v1/commands/${testClient}/${request}`)), jsonIn(created));

  const refused = await post("/v1/commands", '{"command":"CreateAccount Acct1"}');
  t.is(refused.status, 422);
  t.is(refused.headers["content-type"], "application/problem+json");
  t.like(jsonIn(refused), { code: "refused", result: { index: 2, ok: false, text: "Account Already Exists" } });

  const batch = await post("/v1/batch", '{"commands":["AdjustAccount Acct1 5%1",{"command":"ObserveAccount Acct1"}]}');
  t.is(batch.status, 200);
  const { results } = jsonIn(batch) as { results: { text: string }[] };
  t.deepEqual(
    results.map(({ text }) => text),
    ['Adjusted Account "Acct1" by 5 % 1', "Just (5 % 1)"],
  );

  for (const [path, body, status, more] of [
    ["/v1/commands", "AdjustAccount Acct1 one", 400, { code: "malformed", position: 20 }],
    ["/v1/commands", '{"comand":"ObserveAccounts"}', 400, { code: "malformed" }],
    ["/v1/commands", "", 400, { code: "malformed" }],
    ["/v1/commands", '{"call":{"module":"late","command":"a()"}}', 503, { code: "behind" }],
    ["/v1/commands?wait=61", "ObserveAccounts", 400, { detail: 'wait must be a whole number from 0 to 60; is "61"' }],
    ["/v1/batch", '{"commands":["ObserveAccounts","Observe"]}', 400, { command: 1, position: 0 }],
    ["/v1/batch", '{"commands":[]}', 400, { code: "malformed" }],
    ["/v1/commands", "x".repeat(bodyBytesMax + 1), 413, { code: "too-large" }],
    ["/v1/command", "ObserveAccounts", 404, { code: "not-found" }],
    ["/v1/cluster", "", 405, { code: "method" }],
  ] as const) {
    const answer = await post(path, body);
    t.is(answer.status, status, body.slice(0, 80));
    t.like(jsonIn(answer), more);
  }
  t.is((await ask("GET", `/v1/commands/${testClient}/1`)).status, 404);
});

test("a command without agreement goes on: 202 and its address, also over a restart of the gateway", async (t) => {
  const { post, ask, cluster, restart } = await gatewayTo(t, ["silent", "silent", "silent", "honest"]);
  const key = { "Idempotency-Key": "a" };
  const pending = await post("/v1/commands?wait=0", "CreateAccount Acct1", key);
  t.is(pending.status, 202);
  const { location } = pending.headers;
  const { location: second } = (await post("/v1/commands?wait=0", "CreateAccount Acct9")).headers;
  t.is((await ask("GET", `${location}`)).status, 202);
  // The first process has no result; the second one sends the same bytes, which have taken effect already.
  await restart();
  t.is((await ask("GET", `${location}`)).status, 202);
  for (const validator of cluster.validators) validator.manner = "honest";
  const settled = await ask("GET", `${location}?wait=30`);
  t.is(settled.status, 200);
  t.like(jsonIn(settled), { index: 1, text: 'Created Account: "Acct1"' });
  t.like(jsonIn(await ask("GET", `${second}?wait=30`)), { index: 2, text: 'Created Account: "Acct9"' });
  await restart();
  t.deepEqual(jsonIn(await ask("GET", `${location}`)), jsonIn(settled));
  t.like(jsonIn(await ask("GET", `${second}`)), { index: 2 });

  t.deepEqual(jsonIn(await post("/v1/commands", "CreateAccount Acct1", key)), jsonIn(settled));
  const reused = await post("/v1/commands", "CreateAccount Acct2", key);
  t.is(reused.status, 409);
  t.is(jsonIn(reused).code, "key-reused");
  const [one, other] = await Promise.all(
    [1, 2].map(() => post("/v1/commands", "CreateAccount B", { "Idempotency-Key": "b" })),
  );
  t.is(one?.status, 200);
  t.is(one?.text, other?.text);
});

test("a command that another program with the same client has made too old is signed again, and takes effect once", async (t) => {
  const { post, cluster, restart } = await gatewayTo(t, ["honest", "honest", "honest", "honest"]);
  const { genesis, clientKey, urls, validators } = cluster;
  await post("/v1/commands", "CreateAccount Acct1");
  for (const validator of validators) validator.manner = "deaf";
  const key = { "Idempotency-Key": "a" };
  t.is((await post("/v1/commands?wait=0", "AdjustAccount Acct1 1%1", key)).status, 202);
  await sleep(50);
  for (const validator of validators) validator.manner = "honest";
  await using other = await connect({ genesis, client: testClient, secretSeed: clientKey.secretSeed, urls });
  await other.send("ObserveAccounts");
  await restart();
  t.is((await post("/v1/commands?wait=30", "AdjustAccount Acct1 1%1", key)).status, 200);
  await restart();
  t.is((await post("/v1/commands", "AdjustAccount Acct1 1%1", key)).status, 200);
  t.is(jsonIn(await post("/v1/commands", "ObserveAccount Acct1")).text, "Just (1 % 1)");
});

test("without enough validators nothing is sent; beyond the limit the gateway is busy", async (t) => {
  const { post, ask, cluster } = await gatewayTo(t, ["silent", "silent", "silent", "silent"]);
  t.regex(
    (await ask("GET", "/readyz?verbose")).text,
    /\[-\] log: .*too few validators have answered\n\[\+\] validators/,
  );
  const commands = JSON.stringify({ commands: Array(1000).fill("ObserveAccounts") });
  for (let sent = 0; sent + 1000 <= underWayMax; sent += 1000) {
    t.is((await post("/v1/batch?wait=0", commands, { "Idempotency-Key": `${sent}` })).status, 202);
  }
  const busy = await post("/v1/batch?wait=0", commands);
  t.like(jsonIn(busy), { status: 429, effect: "never" });
  t.is((await post("/v1/batch?wait=0", commands, { "Idempotency-Key": "0" })).status, 202);
  t.is(busy.headers["retry-after"], "1");

  await cluster.close();
  const alone = await gatewayTo(t, ["honest"]);
  await alone.cluster.close();
  while ((await alone.ask("GET", "/readyz?verbose")).text.includes("[+] validators")) await sleep(5);
  const unsent = await alone.post("/v1/commands?wait=0", "CreateAccount Acct1");
  t.is(unsent.status, 503);
  t.is(jsonIn(unsent).code, "no-quorum");
  t.regex((await alone.ask("GET", "/readyz?verbose")).text, /\[-\] validators: 0 of 1 connected, 1 needed\nnot ready/);
  t.is((await alone.ask("GET", "/livez")).status, 200);
});

test("a flood reports its progress, then its rate", async (t) => {
  const { post } = await gatewayTo(t, ["honest", "honest", "honest", "honest"]);
  await post("/v1/batch", '{"commands":["CreateAccount Acct1","CreateAccount Acct2","AdjustAccount Acct1 300%1"]}');
  const flood = await post("/v1/flood", '{"count":300,"batched":true}');
  t.is(flood.headers["content-type"], "text/event-stream");
  const events = flood.text.trim().split("\n\n");
  t.is(events[0], 'event: progress\ndata: {"done":0,"count":300}');
  t.like(JSON.parse(events.at(-1)?.replace("event: report\ndata: ", "") ?? ""), { count: 300, failed: 0 });
  t.is((await post("/v1/flood", '{"count":0}')).status, 400);
});
