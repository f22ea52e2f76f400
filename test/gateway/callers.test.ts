/** Named callers at the gateway of a real node: scopes, keys, revocation, rates and the access log. The tests share one gateway. */

import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { connect } from "../../client/index.ts";
import type { HttpRequest } from "../../cluster/http/server.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers } from "../../config/gateway-token.ts";
import { closeCallers, identify, openCallers } from "../../gateway/callers/callers.ts";
import { indexesOf } from "../../gateway/http/access-log.ts";
import { readGenesis } from "../../sdk/genesis.ts";
import { openLedger, signCall } from "../../sdk/index.ts";
import { signCommand, signGreeting } from "../../sdk/sign.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { bankOf } from "./bank.ts";
import { type Asked, askAt, openStream, startConfigured, tokenFor, writeConfig } from "./configured-gateway.ts";
import { executablePath, launchChromium } from "./console/launch-chromium.ts";
import { testWithoutToken } from "./running-gateway.ts";
import "./as-own-user.ts";

const cluster = await makeCluster(1, 3, 1);
const { dir } = cluster.layout;
cluster.start(0, oneThread);
const { genesis, pay, principal, user, ...bank } = await bankOf(cluster);
{
  await using client = await connect(join(dir, "client0/config.toml"));
  const source = "module front\nuse std/money\n";
  for (const command of bank.founding) await client.sendAll([command]);
  await client.sendAll([encodeContractCommand({ kind: "publish", path: "front", source })]);
}
const file = writeConfig(join(dir, "own"), join(dir, "client1/config.toml"), "flood = true # stays");
// Where a gateway cannot see its own user, it would get a token for everything.
const firstToken = knowsUsers() ? undefined : await tokenFor(file, "first", "--scope", "read");
const { url, stop, notes, accesses } = await startConfigured(file);
const ask = (path: string, asked?: Asked, headers?: Record<string, string>) => askAt(url + path, asked, headers);
const name = (caller: string, scope: string, ...more: string[]) => tokenFor(file, caller, "--scope", scope, ...more);
const juno = (...args: string[]) => runJunoHere(["gateway", ...args, "--config", file]);
await eventually("the replica", async () => (await ask("/v1/modules/std/money", { token: firstToken })).status === 200);

test.after.always(async () => {
  await stop();
  await cluster.dispose();
});

testWithoutToken(
  "the first caller closes the gateway at once, and repeats of earlier keys take effect once",
  async (t) => {
    const early = { body: "CreateAccount early", key: "early" };
    const { index } = await ask("/v1/commands", early);
    const stream = await openStream(url);
    t.deepEqual(accesses, []);
    const token = await name("first", "demo");
    t.like(await ask("/v1/commands", early), { status: 401, code: "no-token", effect: "unknown" });
    t.true(await stream.ended);
    t.like(await ask("/v1/commands", { ...early, token }), { status: 200, index });
    t.like(await ask("/v1/commands", { ...early, token, body: "{" }), { status: 400, effect: "unknown" });
    t.like(await ask("/v1/commands", { ...early, token: await name("other", "relay") }), {
      code: "no-scope",
      effect: "unknown",
    });
    t.true((await ask("/v1/commands", { ...early, token, body: "CreateAccount late" })).index > index);
    t.false(readFileSync(file, "utf8").includes(token.slice(5)));
  },
);

test.serial("every route declares its scope, and admits no other", async (t) => {
  const kinds = ["read", "relay", "publish", "policy", "demo", "call"];
  const tokens = new Map<string, string>();
  for (const kind of kinds) tokens.set(kind, await name(`only-${kind}`, kind === "call" ? "call:none" : kind));
  const { paths } = await ask("/openapi.json");
  const routes = Object.entries<object>(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { security }]) => ({ path, method, security })),
  );
  const unusual: Record<string, string> = {};
  for (const { path, method, security } of routes) {
    const scopes: string[] = security.flatMap(({ token = [] }) => token);
    if (scopes.join() !== "read") unusual[path] = scopes.join(" ") || "open";
    const statusWith = async (token = "wrong") => {
      const asked = { method: method.toUpperCase(), headers: { Authorization: `Bearer ${token}` } };
      const answer = await fetch(url + path.replaceAll(/\{\w+\}/g, "1"), asked);
      await answer.body?.cancel();
      return answer.status;
    };
    t.is((await statusWith()) === 401, scopes.length > 0, path);
    for (const [kind, token] of tokens)
      t.is((await statusWith(token)) === 403, scopes.length > 0 && !scopes.includes(kind), `${path} ${kind}`);
  }
  const all = (scopes: string, ...some: string[]) => Object.fromEntries(some.map((path) => [path, scopes]));
  const old = ["accounts/create", "accounts/adjust", "transact", "cmd/batch"].map((path) => `/api/juno/v1/${path}`);
  t.deepEqual(unusual, {
    ...all("open", "/", "/assets/{path}", "/livez", "/readyz", "/openapi.json"),
    ...all("call demo relay policy", "/v1/commands", "/v1/batch"),
    ...all("read call demo relay policy", "/v1/commands/{client}/{request}"),
    ...all("relay publish policy", "/v1/signed"),
    ...all("read relay publish policy", "/v1/genesis", "/v1/changes", "/v1/clients/{client}"),
    ...all("demo", "/hopper", "/v1/flood", ...old),
    ...all(
      "deal-read",
      "/v1/deals",
      ...["party", "{deal}", "{deal}/steps", "{deal}/query", "{deal}/documents/{seal}"].map(
        (path) => `/v1/deals/${path}`,
      ),
    ),
    "/v1/deals/restorations": "deal-write",
    "/v1/deals/{deal}/disclosures": "deal-disclose",
    "/v1/deals/{deal}/erasures": "deal-erase",
    ...all("read demo", "/api/juno/v1/poll"),
  });
});

test.serial("a command needs its scope in every notation, and a batch is refused as a whole", async (t) => {
  const reader = await name("reader", "read");
  const money = (await ask("/v1/modules/std/money", { token: reader })).interface;
  const key = (client: number) => `key("${principal(client).slice("key:".length)}")`;
  const written = (as: string) =>
    `${as}transfer(${as}Unit(${key(0)}, "USD"), ${as}main(${key(1)}), ${as}main(${key(0)}), 1)`;
  const paying = ["call:std/money", "call:std/money.transfer"];
  const sign = () =>
    signCall({ genesis, interface: money, call: pay(user.principal, "a"), keys: [user.pair], after: 0 });
  const forms: [() => Promise<object> | object, string[]][] = [
    [() => ({ call: pay(principal(1), "a") }), paying],
    [() => ({ call: { module: "std/money", command: written("") } }), paying],
    [() => ({ call: { module: "front", command: written("money.") } }), paying],
    [() => ({ command: "ObserveAccounts" }), ["demo"]],
    [async () => ({ signed: await sign() }), ["relay"]],
  ];
  const scopes = [
    ...paying,
    "call:std/money.issue",
    "call:std/mon",
    "call:std",
    "call:front",
    "demo",
    "relay",
    "policy",
  ];
  for (const [i, scope] of scopes.entries()) {
    const token = await name(`sender${i}`, scope);
    for (const [form, allowed] of forms) {
      const wanted = allowed.includes(scope) ? { status: 200 } : { status: 403, code: "no-scope", effect: "never" };
      t.like(await ask("/v1/commands", { token, body: await form() }), wanted, `${scope} ${form}`);
      t.like(await ask("/v1/batch", { token, body: { commands: [await form()] } }), wanted, `${scope} ${form}`);
    }
  }
  const commands = ["CreateAccount never", { call: pay(principal(1), "a") }];
  t.like(await ask("/v1/batch", { token: await name("mixed", "demo"), body: { commands } }), {
    status: 403,
    command: 1,
  });
  t.is((await ask("/v1/accounts/never", { token: reader })).status, 404);

  const relay = await name("relay", "relay");
  const signing = openLedger(url, { token: async () => relay, signer: bank.signer(2), genesis, interface: money });
  const paid = await signing.send(pay(principal(2), "a"));
  const [id, who] = [accepted(readGenesis(genesis)).cluster, [0, { bytes: "k".repeat(32) }] as never];
  const greetings = [Buffer.from(await signGreeting(id, bank.signer(2), 0)).toString("base64")];
  let number = paid.request + 1;
  for (const inner of [
    { kind: "publish", path: "more", source: "module more\n" },
    { kind: "policy", who, policy: who },
  ] as const) {
    const own = await name(inner.kind, inner.kind);
    for (const command of [inner, { kind: "signed", inner, until: 9999, keys: [], signatures: [] } as const]) {
      const envelope = await signCommand(id, bank.signer(2), number++, encodeContractCommand(command));
      const body = { signed: Buffer.from(envelope).toString("base64"), greetings };
      t.like(await ask("/v1/signed", { token: relay, body }), { status: 403, code: "no-scope" });
      const { status, detail } = await ask("/v1/signed", { token: own, body });
      t.true([200, 422].includes(status), detail);
    }
  }
});

test.serial("a relay sends only the listed calls of end users, up to its size", async (t) => {
  const limits = 'relayCalls = ["std/money.transfer"]\nrelayBytesMax = 1024';
  const relay = await startConfigured(writeConfig(join(dir, "relay"), join(dir, "client0/config.toml"), limits));
  t.teardown(relay.stop);
  const money = await eventually(
    "the replica",
    async () => (await askAt(`${relay.url}/v1/modules/std/money`)).interface,
  );
  const send = async (call: Parameters<typeof signCall>[0]["call"]) => {
    const signed = await signCall({ genesis, interface: money, call, keys: [user.pair], after: 0 });
    return askAt(`${relay.url}/v1/commands`, { body: { signed } });
  };
  const args = { u: { issuer: user.principal, code: "X" }, to: { owner: user.principal, name: "a" }, n: 1 };
  t.regex((await send({ module: "std/money", command: "issue", args })).detail, /relayCalls/);
  const bytes = Number(/has (\d+) bytes/.exec((await send(pay(user.principal, "a".repeat(2000)))).detail)?.[1]);
  const ofSize = (size: number) => send(pay(user.principal, "a".repeat(2000 - bytes + size)));
  t.like([await ofSize(1024), await ofSize(1025)], [{ status: 200 }, { status: 403, effect: "never" }]);
});

test.serial("the description has the types of files, and the warnings of each answer", async (t) => {
  const { paths, components } = await ask("/openapi.json");
  const typesOf = (end: string) =>
    Object.keys(paths[Object.keys(paths).find((path) => path.endsWith(end)) ?? ""].get.responses[200].content);
  t.deepEqual([typesOf("/balances"), typesOf("{seal}")], [["application/json", "text/csv"], ["*/*"]]);
  for (const id of ["DealCard", "Problem"]) t.truthy(components.schemas[id].properties.warnings, id);
});

test.serial("keys and results belong to their caller, also after a new token", async (t) => {
  const [ann, bob] = [await name("ann", "demo,relay"), await name("bob", "demo,relay")];
  const sent = { body: "ObserveAccounts", key: "same" };
  const [first, second] = [
    await ask("/v1/commands", { ...sent, token: ann }),
    await ask("/v1/commands", { ...sent, token: bob }),
  ];
  t.is(second.index > first.index, true);
  const address = `/v1/commands/${first.client}/${first.request}`;
  t.like(await ask(address, { token: ann }), { index: first.index });
  t.like(await ask(address, { token: bob }), { status: 403 });
  const body = { payload: { cmdids: [`${first.client}-${first.request}`] } };
  t.like((await ask("/api/juno/v1/poll", { token: bob, body })).results, [{ status: "ERROR" }]);
  t.like((await ask("/api/juno/v1/poll", { token: ann, body })).results, [{ logidx: first.index }]);
  const signed = (token: string, text: string) =>
    openLedger(url, { token, signer: bank.signer(2), genesis }).send(text, { key: "s" });
  const { index } = await signed(ann, "CreateAccount ann");
  t.true((await signed(bob, "CreateAccount bob")).index > index);

  await t.throwsAsync(name("ann", "demo"), { message: /--replace/ });
  const renewed = await name("ann", "demo,relay", "--replace");
  t.is((await ask("/v1/commands", { ...sent, token: ann })).status, 401);
  t.like(await ask("/v1/commands", { ...sent, token: renewed }), { index: first.index });
  t.like(await signed(renewed, "CreateAccount ann"), { index });
});

test.serial("revoking ends a caller's streams and unfinished requests, and no others", async (t) => {
  const [gone, stays] = [await name("gone", "read,demo"), await name("stays", "read")];
  const [cut, kept] = [await openStream(url, gone), await openStream(url, stays)];
  const headers = { Authorization: `Bearer ${gone}`, Expect: "100-continue" };
  const slow = request(`${url}/v1/commands`, { method: "POST", headers });
  await once(slow, "continue");
  t.is((await juno("revoke", "gone")).code, 0);
  t.true(await cut.ended);
  t.is((await once(slow.end("CreateAccount revoked"), "response"))[0].resume().statusCode, 401);
  t.is((await ask("/v1/accounts", { token: gone })).status, 401);
  t.is(await Promise.race([kept.ended, sleep(50, "open")]), "open");
  t.regex((await juno("callers")).stdout, /^gone +revoked\nstays +1000\/s {2}read$/m);
  t.like(await juno("revoke", "nobody"), { code: 2 });
});

test.serial(
  "a wrong change leaves the file alone, and neither a broken nor an emptied file opens the gateway",
  async (t) => {
    const token = await name("patient", "read");
    const text = readFileSync(file, "utf8");
    t.regex(text, /^flood = true # stays$/m);
    for (const [caller, scope] of [
      ["a b", "read"],
      ["oidc:a", "read"],
      ["a", "write"],
      ["a", "call:"],
      ["a", "call:a.b.c"],
    ] as const)
      t.like(await juno("token", caller, "--scope", scope), { code: 2, stdout: "" });
    t.like(await juno("token", "a"), { code: 2, stdout: "" });
    t.is(readFileSync(file, "utf8"), text);
    t.is((await ask("/v1/accounts", { token })).status, 200);
    t.teardown(() => writeFileSync(file, text));
    writeFileSync(file, `${text}[[caller`);
    t.is((await ask("/v1/accounts", { token })).status, 200);
    t.regex(notes.at(-1) ?? "", /callers stay as they were.*not TOML/);
    writeFileSync(file, text.slice(0, text.indexOf("[[caller]]")));
    for (const given of [token, undefined]) t.is((await ask("/v1/accounts", { token: given })).status, 401);
  },
);

test.serial("a revocation holds although the first reads of the file fail", async (t) => {
  const own = writeConfig(join(dir, "flaky"), join(dir, "client1/config.toml"));
  const headers = { authorization: `Bearer ${await tokenFor(own, "gone", "--scope", "read")}` };
  const config = () => readGatewayConfig(own, {}, {});
  let failures = 2;
  const read = () => (failures-- > 0 ? ({ ok: false, reason: "EIO" } as const) : config());
  const before = accepted(config());
  t.is((await runJunoHere(["gateway", "revoke", "gone", "--config", own])).code, 0);
  const warnings: string[] = [];
  const callers = await openCallers(before, { file: own, read }, (text) => warnings.push(text));
  t.teardown(() => closeCallers(callers));
  await eventually(
    "the refusal",
    async () => "code" in (await identify(callers, undefined, { headers } as HttpRequest)) || undefined,
  );
  t.is(warnings.length, 1);
});

test.serial("each caller has its own rate, and a batch counts with all its commands", async (t) => {
  const [slow, other] = [await name("slow", "demo", "--rate", "1"), await name("fast", "read")];
  const body = { commands: Array(200).fill("ObserveAccount early") };
  t.is((await ask("/v1/batch", { token: slow, body })).status, 200);
  const refused = await ask("/v1/commands", { token: slow, body: "ObserveAccounts" });
  t.like(refused, { status: 429, code: "too-fast", effect: "never" });
  t.true(Math.abs(Number(refused.headers.get("Retry-After")) - 170) <= 30);
  t.is((await ask("/v1/accounts", { token: other })).status, 200);

  const [token, startedAt] = [await name("steady", "read", "--rate", "5"), performance.now()];
  const statuses = await Promise.all(
    Array.from({ length: 40 }, async () => (await ask("/v1/genesis", { token })).status),
  );
  const admitted = statuses.filter((status) => status === 200).length;
  t.true(admitted >= 5 && admitted <= 5 + (performance.now() - startedAt) / 200, `${admitted}`);
  await sleep(250);
  t.is((await ask("/v1/genesis", { token })).status, 200);
});

test.serial("a flood beyond its caller's rate is accepted, and counts with all its commands", async (t) => {
  const token = await name("flooder", "demo", "--rate", "1");
  const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
  const startedAt = performance.now();
  const flood = await fetch(`${url}/v1/flood`, { method: "POST", headers, body: '{"count":200}' });
  t.regex(await flood.text(), /event: report\ndata: \{"count":200,/);
  const refused = await ask("/v1/commands", { token, body: "ObserveAccounts" });
  t.is(refused.code, "too-fast");
  // The request itself counts as one more.
  const wait = Number(refused.headers.get("Retry-After"));
  t.true(wait <= 201 && wait >= 201 - (performance.now() - startedAt) / 1000, `${wait}`);
});

test.serial("the access log says who sent which entry, and has no arguments or tokens", async (t) => {
  const token = await name("logged", "read,demo,relay");
  const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  accesses.length = 0;
  const { index } = await ask("/v1/commands", { token, body: "CreateAccount secret1", key: "secret" }, { traceparent });
  const { results } = await ask("/v1/batch", {
    token,
    body: { commands: ["CreateAccount secret2", "ObserveAccounts"] },
  });
  await ask("/v1/accounts/secret1?atLeast=1", { token }, { traceparent: "secret" });
  await ask("/secret", { token: "secret" });
  await ask("/livez");
  t.like(accesses, [
    { caller: "logged", address: "127.0.0.1", method: "POST", route: "/v1/commands", status: 200, index, traceparent },
    { route: "/v1/batch", ...indexesOf(results.map((one: { index: number }) => one.index)) },
    { route: "/v1/accounts/{name}", status: 200 },
    { caller: null, route: "", status: 401 },
  ]);
  t.is(accesses.length, 4);
  const { cmdid } = await ask("/api/juno/v1/accounts/create", { token, body: { payload: { account: "secret3" } } });
  const late = await eventually("the late line", async () =>
    accesses.find((one) => one.route.endsWith("create") && one.index),
  );
  t.like(await ask(`/v1/commands/${cmdid.replace("-", "/")}`, { token }), { index: late.index });
  const signed = await openLedger(url, { token, signer: bank.signer(2), genesis }).send("CreateAccount secret4");
  t.like(accesses.at(-1), { caller: "logged", route: "/v1/signed", index: signed.index });
  t.notRegex(JSON.stringify(accesses), new RegExp(`secret|${token}`));
  t.deepEqual(indexesOf([12, 5, undefined, 6, 7, 9, 10]), { index: 5, indexes: "5-7,9-10,12" });
});

test.serial("no error quotes a token of two lines", async (t) => {
  const tokenFile = join(dir, "two-lines");
  writeFileSync(tokenFile, "secret1\nsecret2\n");
  for (const verb of [
    ["contract", "rows", "std/money.purse"],
    ["mirror", join(dir, "mirror.sqlite"), "--once"],
  ]) {
    const { code, stderr } = await runJunoHere([...verb, "--gateway", url, "--token-file", tokenFile]);
    t.deepEqual([code, /several lines/.test(stderr), /secret/.test(stderr)], [2, true, false]);
  }
  const error = await t.throwsAsync(openLedger(url, { token: "secret1\nsecret2" }).send("ObserveAccounts"));
  t.like(error, { code: "no-token", effect: "never" });
  t.notRegex(error.message, /secret/);
});

(existsSync(executablePath) ? test.serial : test.serial.skip)(
  "the console asks until it has a token that may read",
  async (t) => {
    await using browser = await launchChromium();
    const page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    await page.goto(url);
    for (const token of [await name("blind", "demo"), await name("viewer", "read")]) {
      await page.getByLabel("Token").fill(token);
      const answered = page.waitForResponse((answer) => answer.url().endsWith("/v1/cluster"));
      await page.getByRole("button").click();
      await answered;
    }
    await page.getByRole("navigation").waitFor();
    t.true(accesses.some(({ caller, status }) => caller === "blind" && status === 403));
    t.true(accesses.some(({ caller, status }) => caller === "viewer" && status === 200));
  },
);
