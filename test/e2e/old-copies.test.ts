/** No call is computed from a copy of a module, or of the members, that was replaced before the call began. */
import { utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { StillPending } from "../../client/index.ts";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { isLogRequest, priceOf, shop, startShop, supplierOf, tariff } from "../gateway/shop.ts";
import "../gateway/as-own-user.ts";

const byFunctions = "pay(supplier(), price())";
const paymentOf = (version: number) => [supplierOf(version), String(priceOf(version))];
const isModulesQuery = (body: { $case: string; value: object }) =>
  body.$case === "query" && Buffer.from(Object(body.value).question).includes("juno/modules");

test.serial("a program that stays connected calls with the values of the newest version", async (t) => {
  const { dir, open, publish, sourceOf } = await startShop(t);
  const ledger = await open(2);
  const call = async (text: string, options = {}) => (await ledger.call("shop", text, options)).value;
  t.deepEqual(await call(byFunctions), paymentOf(1));
  await publish("shop", shop(2));
  t.deepEqual(await call(byFunctions), paymentOf(2));
  await publish("shop", shop(3));
  t.deepEqual(await call('pay("a", since3())'), ["a", "3"]);
  await t.throwsAsync(call('pay("a", since2())'), { message: /since2/ });
  await t.throwsAsync(call("pay", { to: "a" }), { message: /^args is missing: .* args: \{to, n\}/ });

  const terms = (fields: string) => `data Terms = Terms { ${fields} }\ncommand echo (n : Nat) = n\n`;
  for (const [fields, net] of [
    ["net : Nat, tax : Nat", "100"],
    ["tax : Nat, net : Nat", "19"],
  ] as const) {
    await publish("terms", terms(fields));
    t.like(await ledger.call("terms", "echo(Terms(100, 19).net)"), { value: net });
  }

  // A module keeps the versions of its imports until it is published again.
  await publish("tariff", tariff(2));
  t.deepEqual(await call('pay("a", tariff.fee())'), ["a", "1"]);
  await publish("shop", shop(4));
  t.deepEqual(await call('pay("a", tariff.fee())'), ["a", "2"]);

  await publish("shop", shop(5));
  const verb = await runJunoHere(["contract", "call", "shop", byFunctions, "--dir", dir]);
  t.regex(verb.stdout, /"supplier 5", 995/);

  // A file keeps meaning that file, with the files that it imports.
  const write = (path: string, text: string, seconds: number) => {
    writeFileSync(join(dir, `${path}.hop`), sourceOf(path, text));
    utimesSync(join(dir, `${path}.hop`), seconds, seconds);
  };
  const callFile = async () => (await ledger.call(join(dir, "shop.hop"), "pay(supplier(), tariff.fee())")).value;
  write("tariff", tariff(7), 1);
  write("shop", shop(1), 1);
  t.deepEqual(await callFile(), [supplierOf(1), "7"]);
  write("tariff", tariff(8), 2);
  t.deepEqual(await callFile(), [supplierOf(1), "8"]);
});

test.serial("an earlier text comes back into force only with a change of its code", async (t) => {
  const { open, publish } = await startShop(t);
  const ledger = await open(2);
  await publish("shop", shop(2));
  await t.throwsAsync(publish("shop", `${shop(1)}-- back to version 1\n`), { message: /replaced.*stays in force/ });
  t.like(await ledger.call("shop", byFunctions), { value: paymentOf(2) });
  await publish("shop", `${shop(1)}fn revision () -> Nat = 3\n`);
  t.like(await ledger.call("shop", byFunctions), { value: paymentOf(1) });
});

test.serial("an expectation in Hopper's notation names the account of the newest version", async (t) => {
  const { open, publish, startGateway, holdLog, proxy } = await startShop(t);
  const bank = (holder: string) => `
asset Coin = Coin { amount : Nat }
pub table purse : Text => Coin
pub fn holder () -> Text = "${holder}"
pub proc credit (to : Text) -> () writes purse = put new purse[to] = Coin(5) else Exists
`;
  const till = "use bank\ncommand credit (to : Text) = bank.credit(to)\n";
  await publish("bank", bank("a"));
  await publish("till", till);
  const [ledger, { url }] = [await open(2), await startGateway()];
  const creditOf = (to: string) => ({
    module: "till",
    command: "credit",
    args: { to },
    expect: ["bank.purse[holder()] >= 5"],
  });
  t.like(await ledger.send(creditOf("a")), { ok: true });
  await publish("bank", bank("b"));
  t.like(await ledger.send(creditOf("b")), { ok: true });
  await holdLog();
  await publish("bank", bank("c"));
  const sending = openLedger(url).send(creditOf("c"));
  proxy.release();
  t.like(await sending, { ok: true });
});

test.serial("only calls that run a module's code ask the validators, and open calls share a question", async (t) => {
  const { open, proxy, publish } = await startShop(t);
  await publish(
    "plain",
    "data Box = Box { price : Nat }\nfn price () -> Nat = 1\ncommand keep (box : Box, note : Text) = box.price\n",
  );
  const ledger = await open(1);
  await ledger.call("plain", 'keep(Box(price()), "")');
  await ledger.call("shop", byFunctions);
  proxy.hold(isModulesQuery);
  await ledger.call("shop", "pay", { args: { to: "a", n: 1 } });
  await ledger.call("plain", 'keep(Box { price = 1 + 2 }, "price()")');
  t.deepEqual(proxy.held(), []);

  const questions = new Set<object>();
  proxy.hold((body) => void (isModulesQuery(body) && questions.add(body)) ?? false);
  const results = await Promise.all(Array.from({ length: 256 }, () => ledger.call("shop", byFunctions)));
  t.true(results.every(({ index }, i) => index > (results[i - 1]?.index ?? 0)));
  // A slow machine may repeat it.
  t.true(questions.size >= 1 && questions.size <= 10, String(questions.size));

  proxy.hold(isModulesQuery);
  const waiting = t.throwsAsync(ledger.call("shop", byFunctions), { instanceOf: StillPending });
  await eventually("the question", async () => proxy.held()[0]);
  await ledger.close();
  t.deepEqual((await waiting).requests, []);
});

test.serial("a gateway that does not know that it lags refuses only calls that the upgrade changes", async (t) => {
  const { owner, publish, startGateway, holdLog, proxy } = await startShop(t);
  const { ask } = await startGateway();
  const send = (command: string, more = {}, key?: string) =>
    ask("/v1/commands?wait=60", { call: { module: "shop", command, ...more } }, key);
  const first = await send(byFunctions, {}, "first");
  t.like(first, { value: paymentOf(1) });
  await holdLog();
  await owner.send("CreateAccount Ann");
  t.like(await send(byFunctions), { status: 200, value: paymentOf(1) });
  await publish("shop", shop(2));
  const [query, ...refusals] = await Promise.all([
    ask("/v1/query", { module: "shop", expression: "since2()" }),
    send(byFunctions, {}, "second"),
    send('pay("a", since2())'),
  ]);
  t.like(query, { status: 503, code: "behind" });
  for (const refusal of refusals) t.like(refusal, { status: 503, code: "behind", effect: "never" });
  t.like(await send(byFunctions, {}, "first"), { index: first.index, value: paymentOf(1) });

  proxy.hold((body) => isLogRequest(body) || isModulesQuery(body));
  t.like(await send('pay("a", 1)'), { status: 200 });
  t.like(await send("pay", { args: { to: "a", n: 1 } }), { status: 200 });
  proxy.release();
  const second = await eventually("the upgrade", async () => {
    const answer = await send(byFunctions, {}, "second");
    return answer.code === "behind" ? undefined : answer;
  });
  t.like(second, { value: paymentOf(2) });
  t.like(await send(byFunctions, {}, "second"), { index: second.index });
  t.like(await owner.query("shop", '(get paid["supplier 1"] or 0, get paid["supplier 2"] or 0)'), {
    value: [String(2 * priceOf(1)), String(priceOf(2))],
  });
});

test.serial("a name stands for the key that replaced the one in the caller's files", async (t) => {
  const { dir, open, publish, startGateway, proxy, signingAt } = await startShop(t);
  await publish("echo", "command echo (who : Principal) = who\n");
  const juno = (...words: string[]) => runJunoHere([...words, "--dir", dir]);
  const rotate = async () => {
    t.like(await juno("keys", "rotate", "client3", "--stolen"), { code: 0 });
    return (await juno("contract", "who", "--client", "3")).stdout.slice(5, 69);
  };
  const call = { module: "echo", command: "echo", args: { who: "@client3" } };

  const first = (await juno("contract", "who", "--client", "3")).stdout.slice(5, 69);
  let key = await rotate();
  t.regex((await juno("contract", "query", "echo", "@client3", "--client", "1", "-o", "json")).stdout, new RegExp(key));
  key = await rotate();
  const verb = await juno("contract", "call", "echo", "echo(@client3)", "--client", "1", "-o", "json");
  t.regex(verb.stdout, new RegExp(`"value": ?"key:${key}"`));
  t.is((await (await open(2)).send(call)).value, `key:${key}`);

  const { url, ask } = await startGateway();
  const signing = await signingAt(url, 2);
  t.like(await signing.send(call), { value: `key:${key}` });
  proxy.cut("close");
  key = await rotate();
  const unknown = await ask("/v1/commands", { call: { module: "echo", command: "later(1)" } });
  t.like(unknown, { code: "behind", effect: "never" });
  const signed = signing.send(call);
  await ask("/v1/changes");
  const sending = ask("/v1/commands?wait=60", { call });
  t.like(await ask("/v1/commands?wait=0", { call }), { code: "no-quorum", effect: "never" });
  proxy.cut(undefined);
  for (const result of [await sending, await signed]) t.like(result, { value: `key:${key}` });
  const { warnings } = await ask("/v1/query", { module: "echo", expression: "@client3" });
  t.regex(warnings[0], new RegExp(`its first principal was key\\("${first}`));
});
