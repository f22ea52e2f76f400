/** Two real gateways of one validator, whose files, partner and cluster fail. North sells, and east buys. */
import { once } from "node:events";
import { copyFileSync, existsSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { dealModuleHash } from "../../deals/public-step.ts";
import { addressOf, openDealFolder } from "../../gateway/deals/cards.ts";
import { requestsMax } from "../../gateway/deals/limits.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { type Deal, openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { hasNginx, startNginx } from "../gateway/nginx.ts";
import { blocksOf } from "../package/follow-page.ts";
import { standard } from "../state-machine/keyed-ledger.ts";
import { filesWith, initParties, type Organisation, type Parties, untilPartnersHave } from "./three-parties.ts";
import "../gateway/as-own-user.ts";

let parties: Parties;
let east: Organisation;
let north: Organisation;

const pathOf = (name: string): string => join(parties.root, name);
const storeOf = ({ dir }: Organisation): string => join(dir, "gateway/data/deals.sqlite");
const inCluster = (...args: string[]) => runJunoHere([...args, "--dir", pathOf("cluster")]);

test.before(async (t) => {
  parties = await initParties();
  ({ east, north } = parties);
  for (const one of [east, north])
    await one.must("deal", "card", "--name", one.name, "--listen", one.address, "--out", one.cardFile);
  await east.must("deal", "partner", north.cardFile);
  await north.must("deal", "partner", east.cardFile);
  await Promise.all([east.start(), north.start()]);
  t.like(await inCluster("contract", "publish", "std/money", "std/deal"), { code: 0 });
});
test.after.always(() => parties.dispose());

test.serial("a damaged store and a taken port make the gateway sick, until they are fixed", async (t) => {
  const metricsWith = (part: string, state: string) =>
    eventually(`${part} to be ${state}`, async () => {
      const { text } = await askAt(`${east.url}/metrics`);
      return text.includes(`juno_gateway_health{part="${part}",state="${state}"} 1`) ? String(text) : undefined;
    });
  await east.stop();
  writeFileSync(storeOf(east), "text ".repeat(1000));
  await using squatter = createServer();
  await once(squatter.listen(addressOf(east.address)), "listening");
  await east.start("/livez");
  t.regex(await metricsWith("deals", "sick"), /^juno_sick 1$/m);
  t.regex((await askAt(`${east.url}/readyz?verbose`)).text, /\[-\] deals: .*is damaged.*not ready/s);
  t.like(await askAt(`${east.url}/v1/deals`, { token: east.token() }), { status: 500 });
  rmSync(storeOf(east));
  t.regex(await metricsWith("partners", "sick"), /^juno_sick 1$/m);
  squatter.close();
  t.regex(await metricsWith("partners", "ok"), /^juno_sick 0$.*certificate="card of north"\} \d{10}$/ms);
  await runJunoHere(["backup", "gateway", pathOf("empty.sqlite"), "--config", join(east.dir, "gateway/config.toml")]);
  t.true(existsSync(pathOf("empty.deals.sqlite")));
});

const saved = (name: string, content: string): string => {
  writeFileSync(pathOf(name), content);
  return pathOf(name);
};
const billing = `module billing
use std/money (Unit, Account, main)
event Pay { u : Unit, from, to : Account, n : Nat }
pub proc settle (a, b : Principal, n : Nat) -> () = emit Pay { u = Unit(a, "U--D"), from = main(a), to = main(b), n }
`;
const sale = `module sale
use billing (settle)
command buy (a, b : Principal, n : Nat) signed by a = settle(a, b, n)
`;
const buy = { command: "buy(@east, @north-gateway, 5)", expect: ['purse[Unit(@east, "U--D"), main(@client0)] >= -5'] };
const earned = async () =>
  Number(
    (await openLedger(east.url).query("std/money", 'get purse[Unit(@client0, "U--D"), main(@client1)].amount or 0'))
      .value,
  );
const post = (path: string, body: object, key = "") =>
  askAt(`${east.url}/v1/deals${path}`, { token: east.token(), body, key });
const verify = (proof: string) => inCluster("verify", saved("proof.json", proof));
let id = "";
let seller: Deal;
let buyer: Deal;

test.serial("a partner gets no comment, and an imported module pays", async (t) => {
  saved("billing.hop", billing);
  await openLedger(east.url).send({
    module: "std/money",
    command: 'issue(Unit(@client0, "U--D"), main(@client0), 9000)',
  });
  await east.must("deal", "allow", saved("sale.hop", sale));
  await north.must("deal", "allow", saved("sale.hop", `${sale}test "West gets a rebate" { check true }\n`));
  const file = saved("sale.hop", `-- West gets a "rebate\n${sale}`);
  id = await north.must("deal", "open", file, "--with", "east", "--attach", saved("terms.txt", "copper"));
  t.deepEqual(filesWith(east.dir, "West gets a"), []);
  [seller, buyer] = [await north.ledger().deals.get(id), await east.ledger().deals.get(id)];
  await buyer.send(buy, { after: 0 });
  t.is(await earned(), 5);
  const { stdout } = await verify(await north.must("deal", "disclose", id, "--all"));
  t.regex(
    stdout,
    /all calls replay.*step 0 .*\n {2}submitted by client1 alone; only received by client0\n {2}document/s,
  );
  t.notRegex(stdout, /all parties/);
});

test.serial("a new member does not take the name of a party", async (t) => {
  const party = await east.must("deal", "query", id, "@north-gateway");
  t.is(await east.must("deal", "query", id, "@north"), party);
  t.like(await inCluster("client", "add", "north"), { code: 0 });
  const refusal = await eventually(
    "the refusal",
    async () => (await east.juno("deal", "query", id, "@north")).stderr || undefined,
  );
  t.regex(refusal, /several meanings; write key.* for the client north, or key.* for the card north/);
});

test.serial("a party runs and discloses its own copy of a contract, whatever sources the opening has", async (t) => {
  const [allowed] = openDealFolder(pathOf("cluster/client1/deals"), t.fail).contracts();
  const { file = "", modules = [] } = allowed ?? {};
  const right = readFileSync(file);
  writeFileSync(file, JSON.stringify({ ...allowed, modules: [{ path: "x", source: "no module" }, ...modules] }));
  const body = { with: ["east"], contract: "sale" };
  const { deal } = await askAt(`${north.url}/v1/deals`, { token: north.token(), body });
  await untilPartnersHave(north, deal);
  writeFileSync(file, right);
  await east.must("deal", "allow", "--remove", "sale");
  t.is(await east.must("deal", "query", deal, "1 + 1"), "2");
  await east.must("deal", "allow", pathOf("sale.hop"));
  t.like(await post(`/${deal}/steps`, { call: buy, after: 0 }), { step: 1 });
  const proof = await east.must("deal", "disclose", deal, "--all");
  t.regex((await verify(proof)).stdout, /all calls replay/);
  t.is((await verify(JSON.stringify({ ...JSON.parse(proof), sources: "" }))).code, 5);
});

test.serial("a call follows the step that it names, and a party's own calls never make it stale", async (t) => {
  const { step, head } = await seller.attach([{ name: "bill", content: "sand" }]);
  for (const after of [step - 1, step + 1, id]) await t.throwsAsync(buyer.send(buy, { after }), { code: "stale" });
  t.regex((await east.juno("deal", "call", id, buy.command, "--after", "0")).stderr, /Stale/);
  t.like(await post(`/${id}/steps`, { call: { ...buy, after: 0 } }), { status: 400 });
  t.like(await post(`/${id}/steps?after=0`, { call: buy }), { status: 400 });
  const taken = await Promise.all([step, head, step].map((after) => buyer.send(buy, { after })));
  t.deepEqual(taken.map((one) => one.step - step).toSorted(), [1, 2, 3]);
  t.true((await post("", { with: ["x".repeat(100_000)] })).detail.length < 200);
});

test.serial("without after, a call is stale after any step of a partner since its party's last call", async (t) => {
  const opened = await north.must("deal", "open", pathOf("sale.hop"), "--with", "east");
  const [offering, buying] = [await north.ledger().deals.get(opened), await east.ledger().deals.get(opened)];
  await t.throwsAsync(buying.send(buy), { code: "stale" }, "the opening is unread");
  await buying.send(buy, { after: 0 });
  t.like(await buying.send(buy), { step: 2 });
  await offering.attach([{ name: "price", content: "8000" }]);
  const unread = await east.juno("deal", "call", opened, buy.command, "--expect", ...buy.expect);
  t.is(unread.code, 1);
  t.regex(unread.stderr, /Stale.*after/);
  await buying.attach([{ name: "note", content: "" }]);
  await t.throwsAsync(buying.send(buy), { code: "stale" }, "a document of its own does not count as reading");
  t.like(await buying.send(buy, { after: 3 }), { step: 5 });
});

test.serial("deals refuse the code that publish refuses, and open none under older rules", async (t) => {
  const owing = "table owed : Nat => Nat\ncommand charge (who, n : Nat) = put owed[who] = get owed[who] or 0 + n";
  const file = saved("tab.hop", `module tab\n${owing}\n`);
  const loop = "command sum (ps : List(Nat)) =\n  let total = 0\n  for p in ps { let total = total + p }\n  total";
  const lossy = saved("sum.hop", `module sum\n${loop}\n`);
  for (const args of [
    ["allow", file],
    ["open", file],
    ["allow", lossy],
  ]) {
    const { code, stderr } = await east.juno("deal", ...args);
    t.is(code, 2);
    t.regex(stderr, /tab.hop:3:\d+: error|sum.hop:4:\d+: error.*total/);
  }
  const [allowed, ...others] = openDealFolder(pathOf("cluster/client0/deals"), t.fail).contracts();
  t.deepEqual([allowed?.rules, others], [newestRules, []]);
  writeFileSync(allowed?.file ?? "", JSON.stringify({ ...allowed, rules: 4 }));
  t.regex((await post("", { contract: "sale" })).detail, /allow it again/);
  t.regex((await north.juno("deal", "open", pathOf("sale.hop"), "--with", "east")).stderr, /east .* allow it again/);
  t.like(await buyer.send(buy), { payments: [{ n: "5" }] }, "an open deal goes on");
  await east.must("deal", "allow", pathOf("sale.hop"));
});

test.serial("a silent partner delays only its own deals, and no old call runs on its next step", async (t) => {
  const before = await earned();
  north.signal("SIGSTOP");
  const calls = Array.from({ length: requestsMax + 1 }, (_, i) =>
    post(`/${id}/steps?wait=60`, { call: buy }, `old ${i}`),
  );
  t.like(await Promise.race(calls), { status: 429 });
  t.like(await post("", {}), { status: 200 });
  const ends = await Promise.all(calls);
  t.is(ends.filter(({ code, effect }) => code === "no-partner" && effect === "never").length, requestsMax);
  north.signal("SIGCONT");
  await east.stop("SIGKILL");
  await east.start();
  await buyer.state();
  const { step } = await seller.attach([{ name: "bill", content: "gravel" }]);
  for (const i of [0, 100, requestsMax])
    t.like(await post(`/${id}/steps`, { call: buy }, `old ${i}`), { code: "stale", effect: "never" });
  t.is(await earned(), before);
  t.like(await buyer.send(buy, { key: "old 0", after: step }), { step: step + 1 });
});

test.serial("after a migration of std/money, the admins alone make deals pay again", async (t) => {
  const key = globSync(pathOf("cluster/admin*/key.pem"))[0] ?? "";
  const keys = (await runJunoHere(["keys", "show", key])).stdout.trim();
  const asAdmin = async (module: string) => {
    const out = pathOf("signed.json");
    rmSync(out, { force: true });
    const { code, stderr } = await inCluster(
      "contract",
      "publish",
      module,
      "--keys",
      keys,
      "--until",
      "99999",
      "--out",
      out,
    );
    t.is(code, 0, stderr);
    await inCluster("contract", "sign", out, "--key", key);
    return JSON.stringify(await inCluster("contract", "submit", out));
  };
  const migration = "\nmigrate table purse (old : Coin(u)) = old\n";
  t.regex(await asAdmin(saved("money.hop", standard("std/money") + migration)), /Published/);
  await t.throwsAsync(buyer.send(buy), { message: /TableMigrated/ });
  t.regex(JSON.stringify(await inCluster("contract", "publish", "std/deal")), /NotSigned/);
  const { hash } = await askAt(`${east.url}/v1/modules/std/money`);
  const changed = standard("std/deal").replace("use std/money", `$& #"${hash}"`).replace("minutes(2)", "minutes(9)");
  t.regex(await asAdmin(saved("deal.hop", changed)), /Frozen/);
  t.regex(await asAdmin("std/deal"), /Published/);
  for (const { url } of [east, north])
    await eventually(
      "the new version",
      async () => (await askAt(`${url}/v1/modules/std/deal`)).hash !== dealModuleHash || undefined,
    );
  const before = await earned();
  for (const deal of [id, await north.must("deal", "open", pathOf("sale.hop"), "--with", "east")]) {
    t.like(await post(`/${deal}/steps`, { call: buy, ...(deal !== id && { after: 0 }) }), { status: 200 });
    t.is((await verify(await east.must("deal", "disclose", deal, "--all"))).code, 0);
  }
  t.is(await earned(), before + 10);
});

(hasNginx ? test.serial : test.serial.skip)(
  "the documented nginx passes large documents and encoded slashes (needs nginx)",
  async (t) => {
    const [recipe = ""] = blocksOf(join(import.meta.dirname, "../../docs/operating/deploying.md"), "nginx");
    const location = /location.*(?=\})/s.exec(recipe)?.[0] ?? "";
    const { url, stop } = await startNginx(parties.root, location.replace("http://127.0.0.1:10300", north.url));
    t.teardown(stop);
    await eventually("nginx", () => askAt(`${url}/juno/livez`).catch(() => undefined));
    const path = "/v1/books/2025%2F26/balances?keeper=client0";
    const { detail } = await askAt(north.url + path);
    t.notRegex(detail, /no route/);
    t.like(await askAt(`${url}/juno${path}`), { detail });
    const attach = [{ name: "scan", content: new Uint8Array(7_300_000) }];
    const deal = await openLedger(`${url}/juno`, { token: north.token }).deals.open(null, { attach });
    t.like(deal.opening.documents, [{ bytes: 7_300_000 }]);
  },
);

test.serial("a disclosure whose file has more than 64 MiB can be verified", async (t) => {
  const [deal, scan] = [await north.must("deal", "open"), saved("scan", "x".repeat(7_300_000))];
  for (let i = 0; i < 7; i++) await north.must("deal", "attach", deal, scan);
  t.like(await verify(await north.must("deal", "disclose", deal, "--all")), { code: 0, stderr: "" });
});

test.serial("a declaration on the ledger deletes nothing, and restore names a partner that has erased", async (t) => {
  await openLedger(east.url).send({ module: "std/deal", command: `erase(0x"${id}", @client0, 0x"${id}")` });
  t.like(await buyer.state(), { state: "open", erasures: [{ seal: id }] });
  await seller.erase((await seller.attach([{ name: "address", content: "" }])).seals[0] ?? "");
  await east.stop();
  rmSync(storeOf(east));
  await east.start();
  const { stdout, stderr } = await east.juno("deal", "restore");
  t.regex(stdout, /north has erased 1 of its documents/);
  t.notRegex(stderr, /again/);
  t.is(await east.must("deal", "get", id, "terms.txt"), "copper");
});

test.serial("a gateway answers while its passphraseCommand runs, and goes on with the new key", async (t) => {
  const [config, key] = [pathOf("cluster/client1/config.toml"), pathOf("cluster/client1/key.pem")];
  const command = "while [ -e ../../locked ]; do touch ../../waiting; sleep 0.2; done; echo secret";
  writeFileSync(
    config,
    readFileSync(config, "utf8").replace(/^# passphraseCommand = .*/m, `passphraseCommand = "${command}"`),
  );
  await north.stop();
  await north.start();
  north.signal("SIGSTOP");
  t.like(await runJunoHere(["keys", "encrypt", key]), { code: 0 });
  saved("locked", "");
  north.signal("SIGCONT");
  await eventually("the command", async () => existsSync(pathOf("waiting")) || undefined);
  t.true((await fetch(`${north.url}/v1/modules`, { signal: AbortSignal.timeout(20_000) })).ok);
  rmSync(pathOf("locked"));
  t.like(await inCluster("keys", "rotate", "client1"), { code: 0 });
  await eventually("a step with the new key", () =>
    north
      .ledger()
      .deals.open(null)
      .catch(() => undefined),
  );
});

test.serial("a party keeps its evidence with an old backup, after its removal, and without the cluster", async (t) => {
  const own = await east.must("deal", "open", "--attach", pathOf("terms.txt"));
  using db = new DatabaseSync(storeOf(east), { readOnly: true, timeout: 10_000 });
  await eventually("the receipt", async () => db.prepare("SELECT 1 FROM receipt WHERE deal = ?").get(own));
  db.close();
  await east.must("backup", "gateway", pathOf("monday.sqlite"));
  await east.must("deal", "attach", own, saved("later.txt", ""));
  const check = async (deal: string) => {
    const got = await east.juno("deal", "get", deal, "terms.txt");
    t.is(got.stdout, "copper", got.stderr);
    t.regex(got.stderr, /ends with step \d+ of \d{4}-.*may be out of date/);
    const disclosed = await east.juno("deal", "disclose", deal.slice(0, 8), "--all");
    t.regex(disclosed.stderr, /stored receipt/);
    t.regex((await verify(disclosed.stdout)).stdout, /^Valid.*terms.txt/s);
  };
  await east.stop();
  copyFileSync(pathOf("monday.deals.sqlite"), storeOf(east));
  await east.start();
  await check(own);

  t.like(await inCluster("client", "remove", "client0"), { code: 0 });
  t.is((await verify(await east.must("deal", "disclose", id, "--all"))).code, 0);
  await east.stop();
  await east.start("/livez");
  await check(id);

  await Promise.all([east.stop(), parties.cluster.end(0, "SIGKILL")]);
  await east.start("/livez");
  await check(id);
  t.regex(await east.must("deal", "show", id), /paid +5/);
  t.regex((await east.juno("deal", "erase", id, "terms.txt")).stderr, /Erased the document/);
  t.regex((await east.juno("deal", "get", id, "terms.txt")).stderr, /no stored document/);

  await east.stop();
  writeFileSync(join(storeOf(east), "../forked"), "the ledger has forked");
  await east.start("/livez");
  await check(own);
  t.regex((await east.juno("deal", "erase", own, "terms.txt")).stderr, /Erased the document/);
});

test("an attachment without a size obeys the limit of files", async (t) => {
  const { code, stderr } = await east.juno("deal", "open", "--attach", "/dev/zero");
  t.is(code, 2);
  t.regex(stderr, /at most 8388608 bytes/);
});
