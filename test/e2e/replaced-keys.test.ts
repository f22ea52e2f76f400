/** A call that begins a second after a key was replaced never uses the former key, whatever its caller has missed meanwhile. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { promisedMs, replaceKey, replaceKeyWhilePaused } from "../gateway/replace-key.ts";
import { startShop } from "../gateway/shop.ts";
import { eventually } from "./cluster-processes.ts";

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

  const key = `key("${replaceKeyWhilePaused(dir, "--stolen").slice("key:".length)}")`;
  const [named, , expecting] = await Promise.all([
    ledger.query("std/money", `@client4 == ${key}`),
    ledger.call("std/money", transfer),
    ledger.call("std/money", transfer.replace("@client4", key), { expect: [`purse[${usd}, main(@client4)] >= 100`] }),
  ]);
  t.like(named, { value: true });
  t.like(expecting, { ok: true });
  t.like(await ledger.query("std/money", `(get purse[${usd}, main(${key})] else None).amount`), { value: "200" });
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
  const { dir, publish, proxy, startGateway, signerOf } = await startShop(t);
  await publish("echo", echo);
  const { url, ask } = await startGateway();
  const signing = openLedger(url, { signer: await signerOf(2) });
  const former = (await signing.send(call)).value;
  const books = (...words: string[]) => runJunoHere(["books", ...words, "--gateway", url, "--dir", dir]);
  t.like(await books("open", "trade", "--currency", "USD"), { code: 0 });
  const query = { module: "echo", expression: "@client4" };
  t.like(await ask("/v1/query", query), { value: former });

  const speak = proxy.silence();
  const key = await replaceKey(dir);
  await sleep(promisedMs);
  const [refusedCall, warnedQuery, unnamed, rows, members, opening, owning] = await Promise.all([
    ask("/v1/commands?wait=0", { call }),
    ask("/v1/query", query),
    ask("/v1/query", { module: "echo", expression: '"@client4"' }),
    ask(`/v1/tables/echo.seen?key=${encodeURIComponent('["@client4"]')}`),
    ask("/v1/members"),
    books("open", "other", "--currency", "USD", "--keeper", "client0,client4", "--via-gateway", "--timeout", "1"),
    books("account", "trade", "Cash", "--owner", "client4", "--floor", "0", "--via-gateway", "--timeout", "1"),
  ]);
  t.like(refusedCall, { status: 503, code: "no-quorum", effect: "never" });
  t.is(warnedQuery.status, 200);
  t.like(unnamed, { status: 200, value: "@client4" });
  for (const read of [warnedQuery, rows, members])
    t.regex(read.headers.get("Juno-Warnings"), /^\["the gateway [^"]* out of date"/);
  for (const verb of [opening, owning]) {
    t.is(verb.code, 4, verb.stderr);
    t.regex(verb.stderr, /nothing was sent/);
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
  const verbs = await Promise.all([
    books("open", "own", "--currency", "USD", "--timeout", "9"),
    books("open", "shared", "--currency", "USD", "--keeper", "client0,client4", "--timeout", "9"),
    books("account", "trade", "Cash", "--owner", "client0,client4", "--floor", "0", "--timeout", "9"),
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
