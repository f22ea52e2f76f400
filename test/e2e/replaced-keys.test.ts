/** A call that begins a second after a key was replaced never uses the former key, whatever its caller has missed meanwhile. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { presentKey, promisedMs, replaceKey, replaceKeyWhilePaused } from "../gateway/replace-key.ts";
import { startShop } from "../gateway/shop.ts";
import { mostlyIdle } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

const echo = "table seen : Principal => Nat\ncommand echo (who : Principal) =\n  put seen[who] = 1\n  who\n";
const call = { module: "echo", command: "echo", args: { who: "@client4" } };
const isMembersQuery = (body: { $case: string; value: object }) =>
  body.$case === "query" && Buffer.from(Object(body.value).question).includes("juno/members");

test.serial("a program that has computed since a stolen key was replaced pays the new key", async (t) => {
  const { dir, open } = await startShop(t, 4);
  t.like(await runJunoHere(["contract", "publish", "std/money", "--dir", dir]), { code: 0 });
  const ledger = await open(2);
  const usd = 'Unit(@client2, "USD")';
  const transfer = `transfer(${usd}, main(@client2), main(@client4), 100)`;
  await ledger.call("std/money", `issue(${usd}, main(@client2), 1000)`);
  await ledger.call("std/money", transfer);

  const key = `key("${replaceKeyWhilePaused(dir).slice("key:".length)}")`;
  const [named, , expecting] = await Promise.all([
    ledger.query("std/money", `@client4 == ${key}`),
    ledger.call("std/money", transfer),
    ledger.call("std/money", transfer.replace("@client4", key), { expect: [`purse[${usd}, main(@client4)] >= 100`] }),
  ]);
  t.like(named, { value: true });
  t.like(expecting, { ok: true });
  t.like(await ledger.query("std/money", `(get purse[${usd}, main(${key})] else None).amount`), { value: "200" });
});

test.serial(
  "a rotation keeps a member's accounts and currency, also through a recovery, and a theft moves its name",
  async (t) => {
    const { dir, cluster, open, startGateway } = await startShop(t);
    const juno = async (...words: string[]) => {
      const { code, stdout, stderr } = await runJunoHere([...words, "--dir", dir]);
      t.is(code, 0, stderr);
      t.notRegex(stderr, /^warning: @/m);
      return stdout.trim();
    };
    await juno("contract", "publish", "std/money");
    const usd = 'Unit(@client0, "USD")';
    const issue = () => juno("contract", "call", "std/money", `issue(${usd}, main(@client4), 1000)`);
    const balance = `get purse[${usd}, main(@client4)].amount or 0`;
    const [first, who] = [presentKey(dir), await juno("contract", "who", "--client", "4")];
    await issue();
    for (const name of ["client4", "client0", "client4"]) await juno("keys", "rotate", name);
    await issue();
    t.regex(await juno("contract", "query", "std/money", balance), /^2000 for/);
    t.is(await juno("contract", "who", "--client", "4"), who);
    const { ask } = await startGateway();
    t.like(await ask("/v1/query", { module: "std/money", expression: balance }), {
      value: "2000",
      warnings: undefined,
    });
    const owner = await open(4);
    await owner.call("std/money", `transfer(${usd}, main(@client4), main(@client2), 1)`);
    t.is(owner.principal(), first);

    const [backup, successor] = [join(dir, "monday.sqlite"), join(dir, "successor")];
    await runJunoHere(["backup", "node0", backup, "--dir", dir]);
    const places = ["--genesis", join(dir, "genesis.json"), "--dir", successor, "--base-port", "0"];
    await cluster.end(0, "SIGTERM");
    t.like(await runJunoHere(["recover", backup, "-n", "1", ...places]), { code: 0 });
    cluster.start(0, mostlyIdle);
    await cluster.leader();
    t.is((await runJunoHere(["contract", "who", "--client", "4", "--dir", successor])).stdout.trim(), who);

    const second = await replaceKey(dir);
    await juno("keys", "rotate", "client4");
    t.is((await open(4)).principal(), second);
    await issue();
    const { stdout, stderr } = await runJunoHere(["contract", "query", "std/money", balance, "--dir", dir]);
    t.regex(stdout, /^1000 for/, "the payment is under a key that the thief never had");
    t.true(stderr.includes(`its first principal was ${who}`), stderr);
  },
);

test.serial("no verb, library, gateway or SDK pays a key that nobody holds", async (t) => {
  const { dir, open, publish, startGateway, signingAt } = await startShop(t);
  await publish("echo", echo);
  const { url, ask } = await startGateway();
  const [ledger, signing] = [await open(1), await signingAt(url, 2)];
  const genesis = JSON.parse(readFileSync(join(dir, "genesis.json"), "utf8"));
  const { publicKey } = genesis.clients[4];
  const message = /nobody can sign for key/;
  for (const written of ["client4", "stranger", publicKey, publicKey.toUpperCase()]) {
    const command = `echo(key("${written}"))`;
    for (const words of [
      ["call", "echo", command],
      ["policy", "@client0", `key("${written}")`],
    ]) {
      const { code, stderr } = await runJunoHere(["contract", ...words, "--dir", dir]);
      t.is(code, 2);
      t.regex(stderr, message);
    }
    await t.throwsAsync(ledger.call("echo", command), { message });
    t.like(await ask("/v1/commands", { call: { module: "echo", command } }), { status: 400, effect: "never" });
  }
  const mistaken = { ...call, args: { who: `key:${publicKey}` } };
  for (const sender of [ledger, signing, openLedger(url)])
    await t.throwsAsync(sender.send(mistaken), { message: /hash of a public key.*@client4/ });
  t.like(await ledger.query("echo", `get seen[key("${publicKey}")] or 0`), { value: "0" }, "a read may name it");
});

test.serial("only calls with names ask for the members, and they share their questions", async (t) => {
  const { open, publish, proxy } = await startShop(t);
  await publish("echo", echo);
  const ledger = await open(1);
  proxy.hold(isMembersQuery);
  await ledger.call("echo", "echo", { args: { who: ledger.principal() } });
  await ledger.query("echo", '"@client4"');
  t.deepEqual(proxy.held(), []);

  const questions = new Set<object>();
  proxy.hold((body) => void (isMembersQuery(body) && questions.add(body)) ?? false);
  const begunAt = performance.now();
  await Promise.all(Array.from({ length: 256 }, () => ledger.send(call)));
  for (let count = 0; count < 20; count++) await ledger.send(call);
  const seconds = (performance.now() - begunAt) / 1000;
  t.true(questions.size >= 1 && questions.size <= 2 + 2 * seconds, `${questions.size} questions in ${seconds} s`);
});

test.serial("a gateway whose links are open but silent uses no replaced key", async (t) => {
  const { dir, publish, proxy, startGateway, signingAt } = await startShop(t);
  await publish("echo", echo);
  const { url, ask } = await startGateway();
  const signing = await signingAt(url, 2);
  const former = (await signing.send(call)).value;
  const books = (...words: string[]) => runJunoHere(["books", ...words, "--gateway", url, "--dir", dir]);
  t.like(await books("open", "trade", "--currency", "USD"), { code: 0 });
  const query = { module: "echo", expression: "@client4" };
  t.like(await ask("/v1/query", query), { value: former });

  const speak = proxy.silence();
  // This comes first, since the gateway refuses all reads once it has noticed the silence.
  await sleep(promisedMs);
  t.like(await ask("/v1/query", { module: "echo", expression: '"@client4"' }), { status: 200, value: "@client4" });
  const key = await replaceKey(dir);
  await sleep(promisedMs);
  const [refusedCall, refusedQuery, staleQuery, rows, members, opening, owning] = await Promise.all([
    ask("/v1/commands?wait=0", { call }),
    ask("/v1/query", query),
    ask("/v1/query?stale=1", query),
    ask(`/v1/tables/echo.seen?key=${encodeURIComponent('["@client4"]')}`),
    ask("/v1/members"),
    books("open", "other", "--currency", "USD", "--keeper", "client0,client4", "--via-gateway", "--timeout", "1"),
    books("account", "trade", "Cash", "--owner", "client4", "--floor", "0", "--via-gateway", "--timeout", "1"),
  ]);
  t.like(refusedCall, { status: 503, code: "no-quorum", effect: "never" });
  t.like(staleQuery, { status: 200, value: former });
  t.regex(staleQuery.headers.get("Juno-Warnings"), /^\["the gateway [^"]* out of date"/);
  for (const read of [refusedQuery, rows, members]) t.like(read, { status: 503, code: "behind" });
  for (const verb of [opening, owning]) {
    t.is(verb.code, 4, verb.stderr);
    t.regex(verb.stderr, /may be out of date/);
  }
  speak();
  await eventually("the new key", async () => (await ask("/v1/query", query)).value === key || undefined);
  t.like(await signing.send(call), { value: key });
});

test.serial("verbs of books that sign themselves use the new key next to a gateway that is cut off", async (t) => {
  const { dir, proxy, startGateway } = await startShop(t);
  const { url, ask } = await startGateway();
  const books = (...words: string[]) => runJunoHere(["books", ...words, "--gateway", url, "--dir", dir]);
  t.like(await books("open", "trade", "--currency", "USD"), { code: 0 });

  proxy.cut("close");
  const key = await replaceKey(dir);
  await sleep(promisedMs);
  const flags = ["--stale", "--timeout", "9"];
  const verbs = await Promise.all([
    books("open", "own", "--currency", "USD", ...flags),
    books("open", "shared", "--currency", "USD", "--keeper", "client0,client4", ...flags),
    books("account", "trade", "Cash", "--owner", "client0,client4", "--floor", "0", ...flags),
  ]);
  for (const verb of verbs) t.is(verb.code, 0, verb.stderr);
  proxy.cut(undefined);
  for (const path of ["/v1/books?name=shared", "/v1/books/trade/balances"])
    await eventually(`the new key in ${path}`, async () => JSON.stringify(await ask(path)).includes(key) || undefined);
});

test.serial("a cosigner's name stands for the key that replaced the one in the caller's files", async (t) => {
  const { dir, startGateway } = await startShop(t);
  const { url } = await startGateway();
  const books = (...words: string[]) =>
    runJunoHere(["books", ...words, "--gateway", url, "--dir", dir, "--client", "2"]);
  t.like(await books("open", "trade", "--currency", "USD"), { code: 0 });
  await replaceKey(dir);
  const out = join(dir, "closing.json");
  // Without an answer in three seconds, as on a busy machine, the verb says that it uses its files.
  let attempts = 0;
  const file = await eventually("a file without a warning", async () => {
    const attempt = `${out}.${attempts++}`;
    const { code, stderr } = await books("close", "trade", "2016-12-31", "--cosigner", "client4", "--out", attempt);
    t.is(code, 0, stderr);
    return stderr.includes("do not answer") ? undefined : attempt;
  });
  const { stdout } = await runJunoHere(["keys", "show", join(dir, "client4/key.pem")]);
  t.true(readFileSync(file, "utf8").includes(/[\da-f]{64}/.exec(stdout)?.[0] ?? "a key"));
});
