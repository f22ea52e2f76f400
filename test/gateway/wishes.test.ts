/** No wish is dropped silently: by any route of /openapi.json, by the SDK, or by the library. All tests share a real node. */

import { mkdirSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import test from "ava";
import { connect } from "../../client/index.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { checkReceipt, openLedger, signCall } from "../../sdk/index.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { ownTokenAt } from "./as-own-user.ts";
import { bankOf } from "./bank.ts";
import { localSettings } from "./local-settings.ts";

/** Requests and options here are wrong on purpose. */
type Loose = ReturnType<typeof JSON.parse>;
type Use = (more: Loose) => Loose;

const cluster = await makeCluster(1, 2, 1);
const { dir } = cluster.layout;
cluster.start(0, oneThread);
const { genesis, pay, principal, founding, user, signer } = await bankOf(cluster);
const client = await connect(join(dir, "client0/config.toml"));
for (const command of founding) await client.send(command);
const files = { client: join(dir, "client1/config.toml"), data: join(dir, "gateway") };
// The routes of deals always need a token. Without a card, they check a request and then refuse it.
const dealToken = "juno-deal-token";
mkdirSync(join(dir, "client1/deals"));
writeFileSync(join(dir, "client1/deals/token"), dealToken, { mode: 0o600 });
const gateway = localSettings(files);
const { url, stop } = accepted(await startGateway({ gateway, node: [] }, { env: {}, onNote: () => undefined }));
await eventually("the replica", async () => (await fetch(`${url}/readyz`)).ok || undefined);
const ownToken = await ownTokenAt(url);
const ledger = openLedger(url);
const call = pay(principal(1), "shop");
await ledger.send(call);
const money = (await ask("GET", "/v1/modules/std/money")).json.interface;
const { paths } = (await ask("GET", "/openapi.json")).json;

test.after.always(async () => {
  await Promise.all([stop(), client.close()]);
  await cluster.dispose();
});

/** Of a stream, it reads the first piece. `said` is a refusal's text, or else the warnings. */
function ask(method: string, path: string, given?: Loose, headers = {}): Promise<Loose> {
  const body = typeof given === "object" ? JSON.stringify(given) : (given ?? "");
  return new Promise((resolve, reject) => {
    const bearer = path.startsWith("/v1/deals") ? dealToken : ownToken;
    const token = bearer !== undefined && { Authorization: `Bearer ${bearer}` };
    const options = { method, headers: { ...headers, ...token, "Content-Length": Buffer.byteLength(body) } };
    const asking = request(url + path, options, async (response) => {
      let text = "";
      for await (const piece of response.setEncoding("utf8")) {
        text += piece;
        if (response.headers["content-length"] === undefined) break;
      }
      const json = /^application\/(problem\+)?json/.test(response.headers["content-type"] ?? "") && JSON.parse(text);
      const warnings = JSON.parse(String(response.headers["juno-warnings"] ?? "[]"));
      const isRefused = response.statusCode === 400 || json.status === "Failure" || /^the (param|header)/.test(text);
      resolve({ status: response.statusCode, text, json, warnings, isRefused, said: isRefused ? text : `${warnings}` });
    });
    asking.on("error", reject).end(body);
  });
}

const command = "ObserveAccounts";
const payload = (fields: object) => ({ payload: fields, digest: { hash: "h", key: "k" } });
/** A valid body for each POST, with every kind of object that it may have. */
const bodies: Loose = {
  sendCommand: { call },
  sendBatch: { commands: [{ command }, { call }] },
  sendSigned: { signed: "", greetings: [] },
  query: { module: "std/money", expression: "1" },
  flood: { count: 1 },
  openDeal: { with: [], attach: [{ name: "a", content: "" }] },
  takeStep: { call: { command: "buy", args: {} } },
  queryDeal: { expression: "1" },
  discloseDeal: { all: true },
  eraseInDeal: { seal: "0".repeat(64) },
  restoreDeals: "",
  oldHopper: command,
  oldCreate: payload({ account: "Ann" }),
  oldAdjust: payload({ account: "Ann", amount: "1%1" }),
  oldTransact: payload({ code: command }),
  oldBatch: payload({ cmds: [JSON.stringify({ code: command })] }),
  oldPoll: payload({ cmdids: [] }),
};
const parts: Loose = {
  table: "std/money.purse",
  path: "std/money",
  name: "Ann",
  client: "1",
  request: "1",
  index: "1",
  deal: "0".repeat(64),
  seal: "0".repeat(64),
};
const routes = Object.entries<Loose>(paths).flatMap(([path, methods]) =>
  Object.entries<Loose>(methods).map(([method, { operationId: id, parameters }]) => ({
    id,
    method: method.toUpperCase(),
    path: path.replace(/\{(\w+)\}/g, (_, name) => parts[name]),
    query: (parameters as Loose[]).filter((one) => one.in === "query").map(({ name }): string => name),
    body: bodies[id],
    sends: method === "post" && !["query", "oldPoll", "queryDeal", "discloseDeal", "restoreDeals"].includes(id),
  })),
);
const memberNames = ["module", "command", "call", "args", "gas", "expect", "signed", "key", "at", "atLeast", "count"];
const allNames = [...new Set([...routes.flatMap(({ query }) => query), ...memberNames, "memo"])];

/** The objects in a body that the route reads. */
function objectsIn(value: Loose): object[] {
  if (typeof value !== "object") return [];
  const inner = Object.entries(value).flatMap(([name, one]) => (/^(args|digest)$/.test(name) ? [] : objectsIn(one)));
  return Array.isArray(value) ? inner : [value, ...inner];
}

test.serial(
  "every route refuses or names each parameter that it does not know, and refuses a second value",
  async (t) => {
    t.true(routes.length > 25);
    for (const { id, method, path, query, body, sends } of routes) {
      t.true(method === "GET" || body !== undefined, `add a body for ${id}`);
      const strays = allNames.filter((name) => !query.includes(name));
      await Promise.all([
        ...strays.map(async (name) => {
          const { said } = await ask(method, `${path}?${name}=1`, body);
          t.regex(said, new RegExp(`parameter ${name} `), `${id} ${name}`);
        }),
        ...query.flatMap((name) =>
          [`${name}=0&${name}=1`, `${name}[order]=7`].map(async (search) => {
            const { isRefused, said } = await ask(method, `${path}?${search}`, body);
            t.true(isRefused && said.includes(`parameter ${name}`), `${id} ${search}`);
          }),
        ),
      ]);
      if (method === "GET") t.true((await ask(method, path, "{}")).isRefused, id);
      const { status, json, warnings } = await ask(method, `${path}?memo=1`, body);
      if (path.startsWith("/v1/") && !sends) {
        t.deepEqual([status, /^the parameter memo is unknown; /.test(json.detail)], [400, true], id);
        continue;
      }
      t.deepEqual(warnings, ["the parameter memo was ignored"]);
      if (json) t.deepEqual(json.warnings, id === "getOpenApi" ? undefined : warnings, id);
    }
  },
);

test.serial("every object of every body refuses or names each unknown field, and refuses a second value", async (t) => {
  for (const { id, method, path, body, sends } of routes) {
    for (const [i, { ...object }] of objectsIn(body).entries()) {
      const changed = (more: object) => {
        const copy = structuredClone(body);
        Object.assign(objectsIn(copy)[i] ?? {}, more);
        return JSON.stringify(copy);
      };
      const strays = allNames.filter((name) => !(name in object));
      await Promise.all(
        strays.map(async (name) => {
          const { said } = await ask(method, path, changed({ [name]: -1.5 }));
          t.regex(said, new RegExp(`\\b${name}\\b`), `${id} ${name}`);
        }),
      );
      const [first] = Object.keys(object);
      const twice = await ask(method, path, changed({ "@": 7 }).replace('"@"', `"${first}"`));
      t.true(twice.isRefused && twice.said.includes(`${first} is given twice`), `${id} ${first}`);
      if (!sends || (id === "sendSigned" && i === 0)) continue;
      for (const more of [{ key: "order 17" }, { idempotency_key: "a" }, { options: { key: "a" } }, { expects: [] }])
        t.true((await ask(method, path, changed(more))).isRefused, `${id} ${JSON.stringify(more)}`);
    }
  }
});

test.serial("a key in a header takes effect, or is refused or named, on every route that sends", async (t) => {
  for (const { id, path, body } of routes.filter(({ sends }) => sends)) {
    t.regex((await ask("POST", path, body, { "X-Idempotency-Key": id })).said, /x-idempotency-key/);
    const send = () => ask("POST", path, body, { "Idempotency-Key": id });
    const [first, second] = [await send(), await send()];
    if (first.said !== "") t.regex(first.said, /idempotency-key/);
    else if (id !== "oldHopper") t.is(second.text, first.text);
    else t.regex((await ask("POST", path, "CreateAccount Eve", { "Idempotency-Key": id })).text, /other commands/);
  }
});

test.serial("a program's own fields pass with a warning, also where they resemble ours", async (t) => {
  const own = { signer: "Ann", cell: "B2", commend: "x", at: 17, memo: { key: "k" }, gap: 5, export: "csv", orgs: {} };
  const sent = await ask("POST", "/v1/commands?want=5", { ...own, call: { ...call, model: "m", expected: "ok" } });
  t.like(sent, { status: 200, warnings: { length: Object.keys(own).length + 3 } });
  t.is(sent.json.warnings[1], "signer was ignored; did you mean signed?");
  const lossy = `{"id":12345678901234567890,"id":1,"meta":{"a":1,"a":2},"command":"${command}","command":"${command}"}`;
  t.like(await ask("POST", "/v1/commands", lossy), { status: 200, warnings: ["id was ignored", "meta was ignored"] });
  t.like(await ask("GET", "/v1/entries?from=2&from=2"), { status: 200 });
  const keyed = await ask("POST", "/v1/commands?key=17", { command, key: 17 }, { "Idempotency-Key": "17" });
  t.like(keyed, { status: 200, warnings: { length: 2 } });
  t.like(await ask("POST", "/v1/commands", { command, key: 17 }, { "Idempotency-Key": "18" }), { status: 400 });
  const cmds = [JSON.stringify({ code: command, account: "Ann", memo: 1 })];
  t.regex((await ask("POST", "/api/juno/v1/cmd/batch", payload({ cmds }))).said, /memo was ignored.*account/);
  const many = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`ü\n${"x".repeat(200 - i)}`, 1]));
  const { json, warnings } = await ask("POST", "/v1/commands", { command, ...many });
  t.deepEqual([json.warnings.length, warnings.at(-1)], [200, "and more"]);
});

test.serial(
  "numbers are not rounded, and reads are not answered for another index or without their filter",
  async (t) => {
    const rounded = JSON.stringify({ call }).replace('"n":1', '"n":4503599627370497.5');
    t.regex((await ask("POST", "/v1/commands", rounded)).json.detail, /^call\.args\.n would be rounded/);
    t.regex((await ask("POST", "/v1/query", { ...bodies.query, at: 3 })).json.detail, /^at is not supported/);
    for (const path of [
      '/v1/tables/std/money.purse?where={"amount":1,"amount":2}',
      '/v1/tables/std/money.purse?where={"amount":1.00000000000000001}',
      "/v1/tables/std/money.purse?where.amount=1",
      '/v1/tables/std/money.purse?wher={"amount":1}',
      '/v1/entries?where={"amount":1}',
      "/v1/entries?acount=Ann",
      "/v1/accounts?at=3",
      "/v1/books/trade/balances?year=2025",
    ])
      t.is((await ask("GET", path)).status, 400, path);
    t.regex((await ask("POST", "/v1/query", { ...bodies.query, year: 2025 })).json.detail, /^year is unknown/);
  },
);

test.serial("an old result has its own receipt, also in a batch with a key", async (t) => {
  const { json } = await ask("POST", "/v1/batch?receipt=1", bodies.sendBatch, { "Idempotency-Key": "two" });
  t.regex(json.warnings[0], /receipt was ignored; ask for each/);
  for (const { client: id, request: number, index } of [...json.results, ...json.results]) {
    const { receipt } = (await ask("GET", `/v1/commands/${id}/${number}?receipt=1`)).json;
    t.is(accepted(checkReceipt(genesis, receipt)).index, index);
    t.is(
      accepted(checkReceipt(genesis, Object(await ledger.result(id, number, { receipt: true })).receipt)).index,
      index,
    );
  }
});

async function firstOf(items: AsyncIterable<unknown>) {
  for await (const item of items) return item;
  return undefined;
}

const contract: Loose = ledger.contract(money);
const own = pay(principal(0), "shop");
const sending: Use[] = [
  (more) => ledger.send(call, more),
  (more) => ledger.send({ ...call, ...more }),
  async (more) => (await ledger.batch([call], more))[0],
  async (more) => (await ledger.batch([{ ...call, ...more }]))[0],
  (more) => contract.call.transfer(call.args, more),
  (more) => client.send(own, more),
  (more) => client.send({ ...own, ...more }),
  async (more) => (await client.sendAll([own], more))[0],
  async (more) => (await client.sendAll([{ ...own, ...more }]))[0],
  (more) => client.call(own.module, own.command, { args: own.args, ...more }),
  (more) => signCall({ genesis, interface: money, call, keys: [user.pair], after: 0, ...more }),
];
const queries: Use[] = [ledger, client].map((one) => (more) => one.query("std/money", "1", more));
const rows: Use[] = [
  (more) => firstOf(ledger.rows("std/money.purse", more)),
  (more) => firstOf(contract.rows("purse", more)),
];
const feeds: Use[] = [
  (more) => firstOf(ledger.events(more)),
  (more) => firstOf(contract.events("Moved", more)),
  async (more) => (await ledger.entries(1, 1, more))[0],
];

test.serial("a command of both clients names the options that it ignores, and a read refuses them", async (t) => {
  for (const use of [...sending, (more: Loose) => openLedger(url, more)]) {
    const { warnings } = await use({ memo: 1n, next: 1, cell: "B2", nothing: undefined });
    t.regex(`${warnings}`, /^memo was ignored,next was ignored[^,]*,cell was ignored[^,]*$/, `${use}`);
    t.is((await use({})).warnings, undefined);
  }
  for (const use of [...queries, ...rows, ...feeds, (more: Loose) => ledger.books.list(more)]) {
    await t.throwsAsync(use({ year: 2025 }), { instanceOf: TypeError, message: /^year is unknown; / }, `${use}`);
    t.is((await use({ nothing: undefined })).warnings, undefined);
  }
  for (const [result] of [
    await ledger.batch([call], { receipt: true }),
    await client.sendAll([own], Object({ receipt: true })),
  ])
    t.regex(`${result?.warnings}`, /^receipt was ignored/);
});

test.serial("both clients refuse a wish whose loss would change the answer", async (t) => {
  for (const [uses, wishes] of [
    [sending, [{ idempotencyKey: "a" }, { expcet: [] }, { maxGas: 5 }]],
    [sending.filter((_, i) => ![0, 2, 4].includes(i)), [{ key: "a" }]],
    [queries, [{ at: 3 }, { atleast: 3 }]],
    [rows, [{ where: { order: undefined } }, { wehre: {} }, { filter: {} }, { keys: [] }]],
    [feeds, [{ acount: "Ann" }, { accounts: "Ann" }, { Table: "a.b" }, { modul: "a" }, { where: {} }]],
    [[sending[0], sending[5], sending[4]], ["order 17"]],
    [[sending[1], sending[6]], [{ expect: [{ table: "purse", account: "a", least: 1, most: 2 }] }]],
  ] as [Use[], unknown[]][]) {
    for (const use of uses)
      for (const wish of wishes)
        await t.throwsAsync(async () => use(wish), { instanceOf: TypeError }, `${use} ${JSON.stringify(wish)}`);
  }
});

test.serial("a number that is no index or limit is refused, and the client goes on", async (t) => {
  for (const wrong of [Number.NaN, Number.POSITIVE_INFINITY]) {
    await t.throwsAsync(ledger.send({ ...call, gas: wrong }), { message: /^gas: expected a whole number/ });
    await t.throwsAsync(ledger.query("std/money", "1", wrong), { message: /^atLeast: expected a whole number/ });
  }
  // More than are asked at once, so that some begin during the answer to another.
  const given: Loose[] = [...Array(20).fill(1), Number.NaN, 1.5, "x", 2 ** 64, -1, "1", 1n, null];
  const ends = given.map((atLeast) => client.query("std/money", "7", { atLeast }).then(({ value }) => value, String));
  t.deepEqual((await Promise.all(ends)).slice(19), [
    "7",
    ...given.slice(20, 24).map((one) => `TypeError: atLeast: expected a log index; is ${one}`),
    ...["7", "7", "7", "7"],
  ]);
});

test.serial("a signer takes neither genesis nor interface from the gateway, and they need a signer", async (t) => {
  t.throws(() => openLedger(url, { signer: signer(0) }), {
    instanceOf: TypeError,
    message: /^genesis: a signer needs/,
  });
  t.throws(() => openLedger(url, { genesis }), { instanceOf: TypeError, message: /need a signer/ });
  const signing = openLedger(url, { signer: signer(0), genesis });
  // The gateway's copy of the log may still lack the library's last command.
  const { index: last } = await ledger.send(call);
  await t.throwsAsync(signing.send(own), { instanceOf: TypeError, message: /^interface: .* std\/money/ });
  const { index } = await signing.send(own, { interface: money });
  const sent = await signing.entries(last + 1, 1000, { client: 0, module: "std/money" });
  t.deepEqual(
    sent.map((entry) => entry.index),
    [index],
  );
});
