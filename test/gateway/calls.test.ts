/** Calls of contracts over HTTP and by the SDK, at the gateway of a real node. All tests share one ledger, which the first takes from rules 2 to the newest. */

import assert from "node:assert";
import { execFile } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { isDeepStrictEqual, promisify } from "node:util";
import test from "ava";
import { generateApi } from "swagger-typescript-api";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { connect } from "../../client/index.ts";
import { problemSchema, resultSchema } from "../../gateway/http/schemas.ts";
import { standardModule } from "../../gateway/replica/published-sources.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { readGenesis } from "../../sdk/genesis.ts";
import {
  checkProof,
  checkReceipt,
  GatewayError,
  openLedger,
  Refused,
  StillPending,
  signCall,
} from "../../sdk/index.ts";
import { signCommand } from "../../sdk/sign.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { breakingProxy } from "../sdk/breaking-proxy.ts";
import { bankOf } from "./bank.ts";
import { doubling, endless, heavyRequests, publications, sendHeavy } from "./heavy-requests.ts";
import { localSettings } from "./local-settings.ts";
import "./as-own-user.ts";

const cluster = await makeCluster(1, 3, 1, 2);
const { dir } = cluster.layout;
cluster.start(0, { JUNO_THREADS_LAYOUT: "single" });
const { genesis, pay, principal, user, unit, ...bank } = await bankOf(cluster);
const client = await connect(join(dir, "client0/config.toml"));
for (const command of bank.founding) await client.sendAll([command]);

const notes: string[] = [];

async function start(listen: string, unsigned = true, more: { readonly tokenFile?: string } = {}) {
  const files = { client: join(dir, "client1/config.toml"), data: join(dir, "gateway") };
  const gateway = { ...localSettings(files), listen, unsigned, ...more };
  const onNote = (_: string, text: string): void => void notes.push(text);
  const started = accepted(await startGateway({ gateway, node: [] }, { env: {}, onNote }));
  await eventually(
    "the replica",
    async () => (await fetch(`${started.url}/readyz`).catch(() => undefined))?.ok || undefined,
  );
  return started;
}

let running = await start("http://127.0.0.1:0");
const { url } = running;
const ledger = openLedger(url);
const money = interfaceOfModule(standardModule("std/money") ?? assert.fail());
const signing = (at = url) => openLedger(at, { signer: bank.signer(2), genesis, interface: money });
const keyOf = (owner: string) => `key("${owner.slice("key:".length)}")`;
const usd = `Unit(${keyOf(principal(0))}, "USD")`;
const purseOf = (name: string) => `get purse[${usd}, Account(${keyOf(principal(0))}, "${name}")].amount`;
const balanceOf = async (name: string) => (await ledger.query("std/money", purseOf(name))).value;
const read = async (path: string) => JSON.parse(await (await fetch(url + path)).text());

async function post(path: string, body: unknown, key?: string) {
  const headers = key === undefined ? {} : { "Idempotency-Key": key };
  const answer = await fetch(url + path, {
    method: "POST",
    headers,
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  return { ...JSON.parse(await answer.text()), status: answer.status };
}

test.after.always(async () => {
  await Promise.all([running.stop(), client.close()]);
  await cluster.dispose();
});

test.serial(
  "an end user's command is relayed only from rules 3 on, with valid signatures, and no publication",
  async (t) => {
    const money = (await read("/v1/modules/std/money")).interface;
    const sign = (owner: string) =>
      signCall({ genesis, interface: money, call: pay(owner, "shop"), keys: [user.pair], after: 0 });
    const signed = await sign(user.principal);
    t.like(await post("/v1/commands", { signed }), { code: "off", effect: "never" });
    await t.throwsAsync(signing().send({ signed }), { message: /only under rules 3/ });
    const raised = await runJunoHere(["rules", String(newestRules), "--dir", dir, "--force"]);
    t.is(raised.code, 0);
    t.regex(raised.stderr, /Upgrade every gateway first/);
    await running.stop();
    running = await start(url, false);
    for (const [wrong, message] of [
      [{ until: signed.until + 1 }, /signatures\[0\]: not valid/],
      [{ signatures: [null] }, /has not signed/],
      [{ command: Buffer.from(bank.founding[0]).toString("hex") }, /calls and policies only/],
    ] as const)
      await t.throwsAsync(ledger.send({ signed: { ...signed, ...wrong } }), { code: "malformed", message });
    await t.throwsAsync(ledger.batch([{ signed }, "ObserveAccounts"]), { code: "unsigned" });
    await ledger.send({ signed });
    await t.throwsAsync(signing().send({ signed }), { instanceOf: Refused, message: /has run before/ });
    await t.throwsAsync(ledger.send({ signed: await sign(principal(1)) }), { message: /NotSigned/ });
    t.is(await balanceOf("shop"), "1");
    // The first entries have no time, so no period can be known to leave them out.
    const { detail } = await read("/v1/entries?since=2000-01-01");
    const [, firstTimed] = /have no time; start from (\d+)/.exec(detail) ?? t.fail(detail);
    t.like(await read(`/v1/entries?since=2000-01-01&limit=1&from=${firstTimed}`), {
      entries: [{ index: Number(firstTimed) }],
    });
    await running.stop();
    running = await start(url);
  },
);

test.serial("values arrive unchanged, results are typed, and `expect` holds, with and without a signer", async (t) => {
  const name = '12" pipes\r\n"), 500) -- José 🧾';
  for (const [i, one] of [ledger, signing()].entries()) {
    const owner = principal(i + 1);
    const expect = [{ table: "purse", unit, account: { owner, name: "main" }, least: -30n }];
    const paid = await one.send({ ...pay(owner, name, 30), expect }, { receipt: true, key: "pipes" });
    t.deepEqual(resultSchema.parse(paid), paid);
    t.like(
      paid.rows?.find(({ key }) => Object(key[1]).name === name),
      { table: "purse", after: { amount: String(30 * (i + 1)) } },
    );
    t.like(paid.receipt && accepted(checkReceipt(genesis, paid.receipt)), { index: paid.index, rows: paid.rows });
    const refused = await t.throwsAsync(one.send({ ...pay(owner, name, 31), expect }), { instanceOf: Refused });
    t.regex(refused.result.fault?.name ?? "", /Expect/);
    t.deepEqual(await one.send({ ...pay(owner, name, 30), expect }, { receipt: true, key: "pipes" }), paid);
    await t.throwsAsync(one.send(pay(owner, name, -1)), { message: /^args\.n: / });
    await t.throwsAsync(one.send({ ...pay(owner, name), ...{ expcet: expect } }), { message: /expcet/ });
  }
  const { value, receipt } = await ledger.query("std/money", purseOf("main"), { receipt: true });
  t.deepEqual([value, receipt && accepted(checkReceipt(genesis, receipt)).value], ["1000000", "1000000"]);
  const other = { ...(await read("/v1/modules/std/money")).interface, commands: [] };
  await t.throwsAsync(signing().send(pay(principal(2), name), { interface: other }), {
    instanceOf: TypeError,
    message: /transfer/,
  });
});

test.serial("short results lack rows and events, which stay in receipts and in the log", async (t) => {
  const spared = async () => (await cluster.status(0))?.counters.sender?.["bytes spared by short answers"] ?? 0;
  for (const [number, one] of [client, ledger].entries()) {
    const call = pay(principal(number), "short");
    const before = await spared();
    // A client asks the nodes for short answers only after a second without other commands.
    await eventually("a short answer", async () => {
      await one.send(call, { short: true });
      return (await spared()) > before || undefined;
    });
    const options = { short: true, receipt: true, ...(one === ledger && { key: "short" }) };
    const short = await one.send(call, options);
    const proven = accepted(checkReceipt(genesis, Object(short.receipt)));
    t.like(short, {
      ok: true,
      short: true,
      changes: [],
      rows: undefined,
      events: undefined,
      gas: proven.gas,
      value: proven.value,
    });
    t.deepEqual([proven.index, proven.rows?.length, proven.events?.length], [short.index, 2, 1]);
    if (one === ledger) {
      t.deepEqual(resultSchema.parse(short), short);
      t.like((await ledger.entries(short.index, 1, { typed: true }))[0], { rows: proven.rows });
      t.deepEqual(await ledger.send(call, { key: "short", receipt: true }), short, "a key keeps its first result");
    }
    const mixed = await Promise.all([true, false, true, false].map((isShort) => one.send(call, { short: isShort })));
    t.deepEqual(
      mixed.map(({ rows }) => rows?.length),
      [undefined, 2, undefined, 2],
    );
    const refused = await t.throwsAsync(one.send(pay(principal(number), "short", 1e9), { short: true }));
    t.truthy(Object(refused).result.fault.name);
  }
});

test.serial("a misplaced or misspelt member is named, and a program's own members are ignored", async (t) => {
  const call = pay(principal(1), "limited", 500);
  for (const [path, body, detail] of [
    ["/v1/commands", { call, expect: [] }, /^expect is in the wrong place.* call\.expect$/],
    ["/v1/commands", { call, options: { gasLimit: 5 } }, /^options\.gasLimit is in the wrong place/],
    ["/v1/commands?expect=1", { call }, /^the parameter expect is in the wrong place/],
    ["/v1/commands?reciept=1", { call }, /reciept is unknown; write receipt/],
    ["/v1/commands", { call, idempotency_key: "a" }, /send the header/],
    ["/v1/commands", { call, command: "ObserveAccounts" }, /exactly one/],
    ["/v1/commands", { call: { ...call, args: { ...call.args, expect: [] } } }, /^args\.expect/],
    [
      "/v1/commands",
      { call: { ...call, expect: [{ table: "purse", account: "a", least: 1, most: 2 }] } },
      /expect\[0\].*most/,
    ],
    ["/v1/commands", { call: { module: "std/money", command: "x".repeat(9000) } }, /at most 8192 characters/],
    ["/v1/batch", { commands: [{ call }], expect: [] }, /commands\[\]\.call\.expect$/],
    ["/v1/batch", { commands: [{ call }, { call: { ...call, gas: 0 } }] }, /^commands\[1\]\.call\.gas: /],
    ...["Expect", "expects", "expectations", "except", "exepct", "expekt"].map(
      (name) =>
        [
          "/v1/commands",
          { call: { ...call, [name]: [] } },
          new RegExp(`^call.${name} is unknown; write expect`),
        ] as const,
    ),
  ] as const) {
    const answer = await post(path, body);
    t.like(problemSchema.parse(answer), { status: 400, effect: "never" });
    t.regex(answer.detail, detail);
  }
  const own = { id: 1, memo: "m", comment: "c", caller: "c", account: "a", tags: [], meta: { module: "m" } };
  t.is((await post("/v1/commands?_=1", { ...own, call: { ...own, ...call, gas: null } })).status, 200);
  const question = { module: "std/money", expression: purseOf("limited") };
  t.like(await post("/v1/query", { ...question, atLeast: null }), { value: "500" });
  t.regex((await post("/v1/query", { ...question, at_least: 1 })).detail, /write atLeast/);
});

test.serial("a module can be called as soon as it is published, also in Hopper's notation", async (t) => {
  await client.sendAll(publications);
  t.is((await ledger.send({ module: "till", command: "double(twice(21))" })).value, "84");
});

test.serial("with a signer, the key of StillPending pays once, also in another run of the program", async (t) => {
  const patience = new AbortController();
  const proxy = await breakingProxy(url, (answer, to) => {
    if (to.req.method === "POST") patience.abort();
    answer.pipe(to.writeHead(answer.statusCode ?? 0));
  });
  t.teardown(proxy.close);
  const [first, call] = [signing(proxy.url), pay(principal(2), "twice")];
  const { key } = await t.throwsAsync(first.batch([call, call], { signal: patience.signal }), {
    instanceOf: StillPending,
  });
  t.deepEqual(await signing().batch([call, call], { key }), await first.batch([call, call], { key }));
  await t.throwsAsync(signing().send("ObserveAccounts", { key }), { code: "key-reused" });
  t.is(await balanceOf("twice"), "2");
});

test.serial("send, read and prove, again and again, right after another program has used the key", async (t) => {
  const one = signing();
  for (let round = 1; round <= Number(process.env.PROOF_ROUNDS ?? 6); round++) {
    if (round % 3 === 0) {
      await using other = await cluster.client(2);
      await other.send("ObserveAccounts");
    }
    const { index } = await (round % 2 === 0 ? one : signing()).send(pay(principal(2), "rounds"));
    const [balance, proof, entries] = await Promise.all([balanceOf("rounds"), one.proof(index), one.entries(index)]);
    t.deepEqual(
      [balance, accepted(checkProof(genesis, proof)).index, entries[0]?.index],
      [String(round), index, index],
    );
  }
});

test.serial(
  "in read-only mode a new command is never sent, a signed one is unknown, and a known key is done",
  async (t) => {
    const [call, own] = [pay(principal(1), "closed"), pay(principal(2), "closed")];
    const done = await ledger.send(call, { key: "before" });
    await runJunoHere(["readonly", "on", "audit", "--dir", dir]);
    // A validator's report may come between that command and the change.
    await ledger.query("std/money", "1", (await cluster.agreement()).configurationIndex);
    t.like(await t.throwsAsync(ledger.send(call), { instanceOf: GatewayError }), {
      code: "read-only",
      effect: "never",
    });
    const one = signing();
    const { key } = await t.throwsAsync(one.send(own), { instanceOf: StillPending, message: /audit/ });
    t.deepEqual(await ledger.send(call, { key: "before" }), done);
    // As if the gateway had signed this key's command just before the mode began.
    const request = done.request + 1;
    const envelope = await signCommand(
      accepted(readGenesis(genesis)).cluster,
      bank.signer(1),
      request,
      Buffer.from("CreateAccount Late"),
    );
    using keys = new DatabaseSync(join(dir, "gateway", "keys.sqlite"));
    keys
      .prepare("UPDATE command SET outcome = NULL, request = ?, envelope = ? WHERE key = 'before'")
      .run(request, envelope);
    t.like(await post("/v1/commands?wait=60", { call }, "before"), { code: "read-only", effect: "unknown" });
    await runJunoHere(["readonly", "off", "--dir", dir]);
    t.like(await read(`/v1/commands/1/${request}?wait=60`), { ok: true, request });
    await one.send(own, { key });
    t.is(await balanceOf("closed"), "2");
  },
);

test.serial("a result that a power cut took and the validators have forgotten is found in the log", async (t) => {
  const call = pay(principal(1), "forgotten");
  const { index, request, rows } = await ledger.send(call, { key: "cut" });
  await eventually(
    "a window of later numbers",
    async () => (await ledger.send("ObserveAccounts")).request > request + 20_000 || undefined,
  );
  using keys = new DatabaseSync(join(dir, "gateway", "keys.sqlite"));
  keys
    .prepare("UPDATE command SET outcome = NULL, envelope = ? WHERE key = 'cut'")
    .run(Buffer.from((await ledger.proof(index)).signed, "base64"));
  t.like(await ledger.send(call, { key: "cut" }), { index, rows, nodes: [] });
  t.is(await balanceOf("forgotten"), "1");
});

test.serial("a signed command whose answers were missed is not to be signed again", async (t) => {
  const [one, call] = [signing(), pay(principal(2), "missed")];
  const { index, request } = await one.send(call, { key: "missed" });
  await using other = await cluster.client(2);
  await eventually(
    "a window of later numbers",
    async () => (await other.send("ObserveAccounts")).request > request + 20_000 || undefined,
  );
  using keys = new DatabaseSync(join(dir, "gateway", "keys.sqlite"));
  keys.exec("DELETE FROM key_note");
  t.like(await t.throwsAsync(one.send(call, { key: "missed" })), {
    code: "gone",
    effect: "done",
    problem: { result: { index } },
  });
  t.is(await balanceOf("missed"), "1");
});

// Before the heavy commands, which each start would replay.
test.serial("a gateway that cannot start with its new key says why, and tries until it can", async (t) => {
  const [tokenFile, token] = [join(dir, "token"), "t".repeat(32)];
  writeFileSync(tokenFile, token, { mode: 0o600 });
  await running.stop();
  running = await start(url, true, { tokenFile });
  rmSync(tokenFile);
  t.like(await runJunoHere(["keys", "rotate", "client1", "--dir", dir]), { code: 0 });
  const warning = await eventually("the warning", async () => notes.find((text) => text.includes("tries again")));
  t.true(warning.includes(tokenFile), warning);
  writeFileSync(tokenFile, token, { mode: 0o600 });
  await eventually("the gateway", async () => (await fetch(`${url}/readyz`).catch(() => undefined))?.ok || undefined);
  const request = { method: "POST", headers: { Authorization: `Bearer ${token}` }, body: "CreateAccount again" };
  t.is((await fetch(`${url}/v1/commands?wait=60`, request)).status, 200);
  await running.stop();
  running = await start(url);
});

test.serial("a text that takes too long to check is declined, and validators answer it on request", async (t) => {
  const question = { module: "std/money", expression: doubling };
  for (const _ of ["first", "again"])
    t.regex((await post("/v1/query", question)).detail, /too long to check here; with \?receipt=1/);
  // On a loaded machine, the validator's own check may outlast the gateway's wait for it.
  const text = await eventually(
    "the validator's answer",
    async () => (await post("/v1/query?receipt=1", question)).text,
  );
  t.regex(text, /^Error: the query does not check .* too long/);
  const refused = await post("/v1/commands", { call: { module: "till", command: `double(${doubling})` } });
  t.like(refused, { status: 400, effect: "never" });
  t.regex(refused.detail, /too long to check; give its arguments as values/);
  t.regex((await post("/v1/query", { ...question, expression: "nothing" })).text, /there is no `nothing` here/);
});

test.serial("a result with thousands of rows is the same as in the library", async (t) => {
  const call = (n: number) => ({ module: "heavy", command: "fill", args: { n }, gas: 5e6 });
  await client.send(call(7));
  const { results } = await post("/v1/batch?wait=60", { commands: [{ call: call(8) }] });
  await client.send(call(7));
  const alone = await post("/v1/commands?wait=60", { call: call(8) });
  await client.send(call(7));
  const { changes, rows, gas } = await client.send(call(8));
  t.is(rows?.length, 4000);
  for (const one of [results[0], alone])
    t.true(isDeepStrictEqual([one.changes, one.rows, one.gas, one.cut], [changes, rows, gas, undefined]));
});

test.serial("a module that takes several turns is published, and read at once", async (t) => {
  const functions = Array.from({ length: 700 }, (_, i) => `fn number${i} () -> Nat = ${i}`);
  const source = `module large\n${functions.join("\n")}\n`;
  const { index } = await client.send(encodeContractCommand({ kind: "publish", path: "large", source }));
  t.regex((await post("/v1/query", { module: "large", expression: "number699()", atLeast: index })).text, /^699 for/);
  t.like((await read(`/v1/entries?from=${index}&limit=1`)).entries[0], { index, ok: true });
});

// test/speed/gateway-turns.test.ts measures how long these keep the gateway from other requests.
test.serial("heavy requests are answered or refused, and the gateway goes on", async (t) => {
  for (const request of await heavyRequests(url, { pay, principal })) {
    const { status, text } = await sendHeavy(url, request, 0);
    t.is(status, request.status, request.name);
    if (request.body.includes(endless)) t.regex(text, /Gas/);
    await balanceOf("main");
  }
});

test.serial("a client that is generated from /openapi.json compiles and runs", async (t) => {
  const spec = await read("/openapi.json");
  const ids = Object.values<object>(spec.paths).flatMap((path) =>
    Object.values(path).map(({ operationId }) => operationId),
  );
  t.is(new Set(ids.filter((id) => /^\w+$/.test(id ?? ""))).size, ids.length);
  const { files } = await generateApi({ spec, output: false, silent: true, generateUnionEnums: true });
  writeFileSync(join(dir, "api.mts"), files[0]?.fileContent.replace("// @ts-nocheck", "") ?? "");
  const program = `import { Api } from "./api.mjs";
    const { v1 } = new Api({ baseUrl: "${url}" });
    const { data } = await v1.sendCommand({ call: { module: "till", command: "double", args: { n: "4" } } }, { wait: 60 });
    const index: number = data.index;
    export const found = [data.value, (await v1.getProof(index)).data.index - index, (await v1.getModule("till")).data.path];
    // @ts-expect-error
    export const misplaced = () => v1.sendCommand({ expect: [] });`;
  writeFileSync(join(dir, "program.mts"), program);
  const tsc = join(import.meta.dirname, "../../node_modules/typescript/bin/tsc");
  const flags = ["--strict", "--skipLibCheck", "--module", "nodenext", "program.mts"];
  await promisify(execFile)(process.execPath, [tsc, ...flags], { cwd: dir });
  t.deepEqual((await import(join(dir, "program.mjs"))).found, ["8", 0, "till"]);
});
