/** Deals between three real gateways of a cluster that `juno found` has made. North sells, east buys, and west is a partner of both but no party. */
import { hash, randomBytes } from "node:crypto";
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { knowsUsers } from "../../config/gateway-token.ts";
import { stepBytesMax } from "../../deals/limits.ts";
import { addressOf, openDealFolder, pemOf } from "../../gateway/deals/cards.ts";
import { messageBytesMax } from "../../gateway/deals/limits.ts";
import { askPartner, closeDialer } from "../../gateway/deals/partner-dialer.ts";
import { checkDisclosure, type Deal, type DealStep, type GatewayError, openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { cases } from "../search-size.ts";
import { filesWith, foundParties, hasText, type Organisation, organisation } from "./three-parties.ts";
import "../gateway/as-own-user.ts";

/** It stands in every private field. */
const mark = "Qzxmarkedtext";
const source = `module ${mark.toLowerCase()}/supply
use std/money (Unit, Account, main)

-- ${mark} in a comment
data Order = Order { buyer, seller : Principal, u : Unit, price : Nat, note : Text }
table orders : Text => Order
event Pay { u : Unit, from, to : Account, n : Nat }
event Offered { name : Text }

command offer (name : Text, order : Order) signed by order.seller =
  put new orders[name] = order else Exists${mark}
  emit Offered { name }
  (order.note, order.price)

command buy (name : Text, buyer : Principal, count : Nat) signed by buyer =
  let o = take orders[name] else NoOrder${mark}
  require o.buyer == buyer else NotYours
  emit Pay { u = o.u, from = main(buyer), to = main(o.seller), n = count * o.price }
`;
const supply = interfaceOfModule(accepted(checkSource({ file: "supply.hop", text: source })));

const { root, cluster, east, north, west, dispose } = await foundParties({
  JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "1200",
  JUNO_LOG_KEEP_ENTRIES: "10",
  // The nodes mostly wait, so ticks and heartbeats are most of their work.
  JUNO_CONSENSUS_TICK_MS: "100",
  JUNO_CONSENSUS_CANDIDATE_DELAY_MS: "100",
  JUNO_CONSENSUS_HEARTBEAT_MS: "300",
});
test.after.always(dispose);

const inRoot = (name: string, content: string): string => {
  writeFileSync(join(root, name), content);
  return join(root, name);
};
const contractFile = inRoot("supply.hop", source);
const terms = inRoot(`terms-${mark}.txt`, `Terms: ${mark} pays in thirty days.`);
const genesis = JSON.parse(readFileSync(join(west.dir, "genesis.json"), "utf8"));
const folderOf = ({ dir, name }: Organisation) => openDealFolder(join(dir, `${name}-gateway/deals`), console.warn);
const principalOf = (one: Organisation): string => folderOf(one).own()[0]?.card.principal ?? "";
const unit = () => ({ issuer: principalOf(east), code: "USD" });
const accountOf = (one: Organisation) => ({ owner: principalOf(one), name: "main" });
const limit = (least: number) => [{ table: "std/money.purse", unit: unit(), account: accountOf(east), least }];
const order = (price: number) => ({
  buyer: principalOf(east),
  seller: principalOf(north),
  u: unit(),
  price,
  note: mark,
});
const failureOf = (attempt: Promise<unknown>) =>
  attempt.then(
    () => "none",
    ({ status, code, effect }: GatewayError) => `${status} ${code} ${effect}`,
  );

let id = "";
let seller: Deal;
let buyer: Deal;

async function balanceOf(one: Organisation): Promise<unknown> {
  const expression = `get purse[Unit(key("${unit().issuer.slice(4)}"), "USD"), main(key("${principalOf(one).slice(4)}"))].amount or 0`;
  return (await openLedger(east.url).query("std/money", expression)).value;
}

async function historyOf(deal: Deal): Promise<Omit<DealStep, "index">[]> {
  const steps = [];
  for await (const { index: _, ...step } of deal.steps()) steps.push(step);
  return steps;
}

async function sell(name: string): Promise<void> {
  const offered = await seller.call.offer?.({ name, order: order(1) }, { after: (await seller.state()).steps });
  await buyer.call.buy?.({ name, buyer: principalOf(east), count: 1 }, { expect: limit(-1), after: offered?.step });
}

test.serial("running gateways become partners, and refuse a card that is not its client's", async (t) => {
  const all = [east, north, west];
  await Promise.all(all.map((one) => one.start()));
  t.regex((await east.juno("deal", "list")).stderr, /begin with juno deal card/);
  await Promise.all(all.map((one) => one.must("deal", "card", "--listen", one.address, "--out", one.cardFile)));
  t.regex((await east.juno("deal", "open")).stderr, /juno contract publish std\/money std\/deal/);
  await east.must("contract", "publish", "std/money", "std/deal");
  const card = JSON.parse(readFileSync(west.cardFile, "utf8"));
  const forged = inRoot("forged.partner", JSON.stringify({ ...card, principal: principalOf(north) }));
  t.regex((await east.juno("deal", "partner", forged)).stderr, /not signed by the current key/);
  t.regex((await east.juno("deal", "partner", east.cardFile)).stderr, /own card/);
  await north.must("deal", "partner", east.cardFile, west.cardFile);
  t.regex(
    (await north.juno("deal", "open", "--with", "east")).stderr,
    /east has not signed: .*has not accepted this gateway's card/,
  );
  await east.must("deal", "partner", north.cardFile, west.cardFile);
  await west.must("deal", "partner", north.cardFile, east.cardFile);
  await openLedger(east.url).send({
    module: "std/money",
    command: "issue",
    args: { u: unit(), to: accountOf(east), n: 30_000 },
  });
});

test.serial("two parties agree on a price, attach terms, and one pays once", async (t) => {
  t.regex(
    (await north.juno("deal", "open", contractFile, "--with", "east")).stderr,
    /east has not signed: .* is not allowed/,
  );
  await east.must("deal", "allow", contractFile);
  id = await north.must("deal", "open", contractFile, "--with", "east", "--key", `open ${mark}`);
  t.is(await north.must("deal", "open", contractFile, "--with", "east", "--key", `open ${mark}`), id);
  const offer = JSON.stringify({
    name: mark,
    order: { ...order(800), buyer: "@east-gateway", seller: "@north-gateway" },
  });
  t.regex(
    await north.must("deal", "call", id, "offer", "--args", offer, "--attach", terms),
    /^step 1 by north.*document {2}terms-/s,
  );
  [seller, buyer] = [await north.ledger().deals.get(id, supply), await east.ledger().deals.get(id, supply)];
  t.is((await buyer.query(`get orders["${mark}"].price or 0`)).value, "800");
  t.is((await buyer.query(`get orders["${mark}"].seller == @north-gateway`)).value, true);
  for (const name of ["@east", "@west", "@west-gateway", "@north-client"])
    t.deepEqual((await buyer.query(name)).value, (await openLedger(east.url).query("std/money", name)).value, name);
  t.is((await buyer.query("@east")).warnings, undefined);
  {
    // As if earlier versions had opened the deal.
    using db = new DatabaseSync(join(east.dir, "gateway/data/deals.sqlite"), { timeout: 60_000 });
    db.exec("PRAGMA secure_delete = ON");
    const replace = db.prepare(
      "UPDATE item SET content = CAST(replace(content, ?, ?) AS BLOB) WHERE head = ? AND position = 1",
    );
    const ask = () => buyer.query(`get orders["${mark}"].seller == @north`);
    replace.run('"names":', '"other":', id);
    await t.throwsAsync(ask(), { message: /@north has two meanings.* @north-gateway for the party/ });
    t.regex((await east.juno("deal", "call", id, 'buy("none", @east, 1)')).stderr, /@east has two meanings/);
    db.prepare("INSERT INTO card_names VALUES (?)").run(id);
    t.is((await ask()).value, true);
    replace.run('"other":', '"names":', id);
  }
  t.is(await failureOf(buyer.send({ command: 'buy("tea", @south, 1)' })), "400 malformed never");
  const buy = (count: number, options: object) =>
    buyer.call.buy?.({ name: mark, buyer: principalOf(east), count }, { after: 1, ...options }) as Promise<DealStep>;
  t.is(await failureOf(buy(30, {})), "422 refused never", "no expect");
  t.is(await failureOf(buy(30, { expect: limit(-23_999) })), "422 refused never", "a limit one below");
  t.is(await failureOf(buy(40, { expect: limit(-32_000) })), "422 refused never", "too little money");
  t.is(
    await failureOf(seller.send({ command: "buy", args: { name: mark, buyer: principalOf(east), count: 1 } })),
    "422 refused never",
    "north is not east",
  );
  const key = `buy ${mark}`;
  const [paid, again] = await Promise.all([
    buy(30, { expect: limit(-24_000), key }),
    buy(30, { expect: limit(-24_000), key }),
  ]);
  t.like(paid, { step: 2, payments: [{ from: "main", n: "24000" }] });
  const written = 'purse[Unit(@east-gateway, "USD"), main(@east-gateway)] >= -24000';
  t.deepEqual([again, await buy(30, { expect: [written], key })], [paid, paid]);
  t.is(await failureOf(buy(1, { expect: limit(-800), key })), "409 key-reused done");
  t.deepEqual([await balanceOf(east), await balanceOf(north)], ["6000", "24000"]);
  t.deepEqual(await historyOf(seller), await historyOf(buyer));
  t.is(await east.must("deal", "get", id.slice(0, 8), `terms-${mark}.txt`), readFileSync(terms, "utf8"));
  t.like(await seller.call.offer?.({ name: "typed", order: order(5) }, { after: 2 }), { value: [mark, 5n] });
});

test.serial("competing steps each end as done or stale, and a party's own steps never compete", async (t) => {
  const note = (deal: Deal, name: string) => failureOf(deal.attach([{ name, content: mark }]));
  const ends = await Promise.all([1, 2, 3].flatMap((i) => [note(seller, `north ${i}`), note(buyer, `east ${i}`)]));
  t.deepEqual(
    ends.filter((end) => end !== "none" && end !== "409 stale never"),
    [],
  );
  const names = (await historyOf(buyer)).slice(4).map(({ documents }) => documents[0]?.name);
  const wanted = [1, 2, 3].flatMap((i) => [`north ${i}`, `east ${i}`]).filter((_, i) => ends[i] === "none");
  t.deepEqual(names.toSorted(), wanted.toSorted());
  t.deepEqual(await Promise.all([1, 2, 3].map((i) => note(seller, `alone ${i}`))), ["none", "none", "none"]);
});

test.serial("the third party can fetch nothing, and no node or third party has the marked text", async (t) => {
  const {
    head,
    seals: [seal = ""],
  } = (await historyOf(seller))[1] as DealStep;
  const [stranger, party] = [west, east].map((one) => ({ folder: folderOf(one), lines: new Map(), timeoutScale: 1 }));
  for (const dialer of [stranger, party]) t.teardown(() => dialer && closeDialer(dialer));
  const fetchAll = (dialer = stranger as NonNullable<typeof stranger>, deal = id) =>
    Promise.all([
      askPartner(dialer, principalOf(north), "steps", { deal, head }),
      askPartner(dialer, principalOf(north), "document", { deal, seal }),
      askPartner(dialer, principalOf(north), "settled", { deal, index: 1 }),
      askPartner(dialer, principalOf(north), "propose", {
        target: { deal, before: head },
        time: 1,
        index: 1,
        keys: [],
        items: [],
      }),
    ]);
  const noDeal = { ok: false, code: "not-found", reason: "there is no such deal" } as const;
  t.deepEqual(await fetchAll(), [noDeal, noDeal, noDeal, noDeal]);
  t.deepEqual(
    (await fetchAll(party)).map(({ ok }) => ok),
    [true, true, true, false],
  );
  // Nor by way of a deal of its own.
  const own = await west.must("deal", "open", "--with", "north");
  t.like(await fetchAll(stranger, own), [{ ok: true, value: [] }, { ok: false }]);
  t.is(await failureOf(west.ledger().deals.get(id)), "404 not-found unknown");
  t.deepEqual(
    (await west.ledger().deals.restore()).deals.map((one) => one.id),
    [own],
  );

  await cluster.agreement();
  const paths = [
    "/metrics",
    "/v1/entries?from=1&limit=1000&typed=1",
    "/v1/tables/std/deal.deals",
    "/v1/modules",
    "/v1/cluster",
  ];
  const urls = [east, north, west].flatMap(({ url }) => paths.map((path) => url + path));
  for (const { dir, name } of [east, north, west])
    urls.push(`${/^http = "(.*)"/m.exec(readFileSync(join(dir, name, "config.toml"), "utf8"))?.[1]}/metrics`);
  const answers = await Promise.all(urls.map((url) => fetch(url)));
  t.deepEqual(
    answers.filter(({ ok }) => !ok).map(({ url }) => url),
    [],
  );
  const shown = [
    ...(await Promise.all(answers.map((answer) => answer.text()))),
    ...cluster.processes.map((node) => node?.output),
  ].join();
  t.true(shown.includes(id));
  for (const text of [mark, mark.toLowerCase(), supply.hash, seal]) {
    t.false(hasText(shown, text), text);
    t.deepEqual(filesWith(west.dir, text), [], text);
    for (const { dir, name } of [north, east]) {
      const isPrivate = (file: string) =>
        file.startsWith("gateway/data/deals.sqlite") || file.startsWith(`${name}-gateway/deals/contracts/`);
      t.deepEqual(
        filesWith(dir, text).filter((file) => !isPrivate(file)),
        [],
        text,
      );
      t.notDeepEqual(filesWith(dir, text), [], text);
    }
  }
  t.is(statSync(join(north.dir, "gateway/data/deals.sqlite")).mode & 0o777, 0o600);
});

test.serial("a stranger checks one document with the genesis alone, and any changed byte fails", async (t) => {
  const text = await east.must("deal", "disclose", id, "--step", "1", "--only", `terms-${mark}.txt`);
  const alone = join(root, "stranger");
  mkdirSync(alone);
  copyFileSync(join(west.dir, "genesis.json"), join(alone, "genesis.json"));
  const verify = (proof: string, ...more: string[]) =>
    runJunoHere(["verify", inRoot("proof.json", proof), "--dir", alone, ...more]);
  const { code, stdout } = await verify(text, "--save", alone);
  t.is(code, 0);
  t.regex(
    stdout,
    new RegExp(
      `^party +north-gateway.*^step 1 of \\d+ by north-gateway.*SHA-256 ${hash("sha256", readFileSync(terms))}`,
      "ms",
    ),
  );
  t.notRegex(stdout, /call|result/);
  t.deepEqual(readFileSync(join(alone, `1.1-terms-${mark}.txt`)), readFileSync(terms));
  t.is(
    JSON.parse(text)
      .steps.flatMap(({ items = [] }) => items)
      .filter((item: object) => "content" in item).length,
    1,
  );
  t.is((await verify(text.replace('"disclosure"', '"disclosurf"'))).code, 5);
  const isValid = (changed: string): boolean => {
    try {
      return checkDisclosure(genesis, JSON.parse(changed)).ok;
    } catch {
      return false;
    }
  };
  // Each check verifies signatures, so the short form changes every 41st byte.
  const stride = Math.ceil(41 / cases(1));
  const accepted = [...text].flatMap((sign, at) => {
    const changed = [1, 32].map(
      (bit) => text.slice(0, at) + String.fromCharCode(sign.charCodeAt(0) ^ bit) + text.slice(at + 1),
    );
    return at % stride === 0 && changed.some(isValid) ? [text.slice(Math.max(at - 20, 0), at + 1)] : [];
  });
  t.deepEqual([isValid(text), accepted], [true, []]);
  t.regex(
    (await verify(await north.must("deal", "disclose", id, "--all"))).stdout,
    /all calls replay to their results.*"buyer":"@east-gateway".*paid +24000 "USD" of "@east-gateway"/s,
  );
});

test.serial("a step has at most 8 MiB, and a longer message of a partner is refused unread", async (t) => {
  const deal = await north.ledger().deals.open(null, { with: ["east"] });
  const room = stepBytesMax - 32 - '{"name":"a","type":"a/b"}\n'.length;
  const content = randomBytes(room + 1);
  t.is(await failureOf(deal.attach([{ name: "a", type: "a/b", content }])), "413 too-large never");
  const {
    seals: [seal = ""],
  } = await deal.attach([{ name: "a", type: "a/b", content: content.subarray(1) }]);
  t.true(content.subarray(1).equals(await (await east.ledger().deals.get(deal.id)).document(seal)));
  t.is(await failureOf(deal.attach([{ name: "../a", content: "" }])), "400 malformed never");
  for (const one of [north, east]) await one.must("deal", "erase", deal.id, "--all");

  const statusAs = (own: ReturnType<ReturnType<typeof folderOf>["own"]>[number] | undefined, length: number) =>
    new Promise((resolve, reject) => {
      const tls = {
        ca: pemOf(JSON.parse(readFileSync(north.cardFile, "utf8"))),
        servername: "any",
        checkServerIdentity: () => undefined,
      };
      const options = { ...addressOf(north.address), ...tls, ...(own && { key: own.key, cert: pemOf(own.card) }) };
      const asking = request({
        ...options,
        method: "POST",
        path: "/v1/propose",
        headers: { "Content-Length": length },
      });
      asking
        .on("error", reject)
        .on("response", ({ statusCode }) => resolve(statusCode))
        .flushHeaders();
      t.teardown(() => void asking.destroy());
    });
  t.is(await statusAs(folderOf(west).own()[0], messageBytesMax + 1), 413);
  t.is(await statusAs(undefined, 10), 401);
});

const erased = "Jkvforgetthisaddress";

test.serial("after an erasure the party's files lack the document, and its partner sees the request", async (t) => {
  const {
    seals: [seal = ""],
    step,
  } = await buyer.attach([{ name: `${erased}.txt`, content: `1 ${erased} Street` }]);
  await east.must("backup", "gateway", join(root, "monday.sqlite"));
  await sell("after the backup");
  t.notDeepEqual(filesWith(east.dir, erased), []);
  await east.must("deal", "erase", id, `${erased}.txt`);
  t.deepEqual(filesWith(east.dir, erased), []);
  t.regex(await failureOf(buyer.document(seal)), /^410 gone/);
  t.regex(await failureOf(buyer.disclose({ step, seals: [seal] })), /^404/);
  await eventually("the declaration", async () => (await seller.state()).erasures[0]);
  t.regex(await north.must("deal", "show", id), new RegExp(`^erased by east at .*: seal ${seal}$`, "m"));
  t.is(Buffer.from(await seller.document(seal)).toString(), `1 ${erased} Street`);
});

test.serial("deals go on while nodes prune, and while a party rotates its key and its certificate", async (t) => {
  await using client = await cluster.client();
  for (const _ of [1, 2]) await Promise.all(client.sendBatch(Array.from({ length: 650 }, () => "ObserveAccounts")));
  await eventually("pruning", async () => ((await cluster.status(1))?.logFrom ?? 0) > 1 || undefined);

  const before = folderOf(north).own()[0]?.fingerprint ?? "";
  await north.must("deal", "card", "--renew", "--out", north.cardFile);
  await sell("east knows the old certificate");
  await east.must("deal", "partner", north.cardFile, "--remove", before);
  await sell("east knows the new one");
  await north.must("deal", "card", "--retire", "--out", north.cardFile);
  t.regex((await west.juno("deal", "open", "--with", "north")).stderr, /certificate that is on none of its cards/);
  await west.stop("SIGKILL");

  // A change needs two admins.
  cpSync(join(west.dir, "west-admin"), join(east.dir, "west-admin"), { recursive: true });
  await east.must("keys", "rotate", "east-gateway");
  await eventually(
    "the new key",
    async () =>
      (readFileSync(join(east.dir, "gateway.log"), "utf8").split('"listening"').length > 1 &&
        (await failureOf(buyer.attach([{ name: "new key", content: "" }], { key: "new key" }))) === "none") ||
      undefined,
  );
  await sell("east has a new key");
  t.true(checkDisclosure(genesis, await buyer.disclose({ step: 2, call: true })).ok);
});

test.serial("an offline party stops only its own deals, and gets them back after the loss of its disk", async (t) => {
  const history = await historyOf(buyer);
  const paid = await balanceOf(north);
  await east.stop("SIGKILL");
  const refusal = await seller.attach([{ name: "a", content: "" }]).catch((error) => error);
  t.like(refusal, { status: 503, code: "no-partner", effect: "never" });
  t.regex(refusal.message, /^east has not signed/);
  t.is((await historyOf(seller)).length, history.length);
  await north.must("deal", "open", "--attach", terms);

  const data = join(east.dir, "gateway/data");
  rmSync(data, { recursive: true });
  await east.start();
  const restoreAndErase = async () => {
    const printed = await east.must("deal", "restore");
    const advised = new RegExp(`^${id}  last step ${history.length - 1}  complete\n.*to erase it: juno (.*)$`, "m");
    t.regex(printed, advised);
    await east.must(...(advised.exec(printed)?.[1] ?? "").split(" "));
  };
  await restoreAndErase();
  t.deepEqual(await historyOf(buyer), history);
  t.deepEqual(filesWith(east.dir, erased), []);
  t.like(
    await buyer.call.buy?.(
      { name: mark, buyer: principalOf(east), count: 30 },
      { expect: limit(-24_000), key: `buy ${mark}` },
    ),
    { step: 2 },
  );
  t.is(await balanceOf(north), paid);

  // The backup has the erased document, and lacks the later steps.
  await east.stop();
  copyFileSync(join(root, "monday.deals.sqlite"), join(data, "deals.sqlite"));
  t.notDeepEqual(filesWith(data, erased), []);
  await east.start();
  await restoreAndErase();
  t.deepEqual(filesWith(data, erased), []);
  t.deepEqual(await historyOf(buyer), history);
  await sell("restored");
});

test.serial("deal routes need a token with their own scopes", async (t) => {
  // On other systems than Linux, as-own-user.ts would add a token to a request without the header.
  const withoutToken = knowsUsers() ? {} : { Authorization: "" };
  const status = async (token: string | undefined, path: string, body?: object) => {
    const headers = token === undefined ? withoutToken : { Authorization: `Bearer ${token}` };
    const sending = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
    return (await fetch(`${north.url}/v1/deals${path}`, { headers, ...sending })).status;
  };
  t.deepEqual([await status(undefined, ""), await status("juno-deal-wrong", `/${id}`)], [401, 401]);
  const tokenFor = async (name: string, scope: string) =>
    (
      await runJunoHere([
        "gateway",
        "token",
        name,
        "--scope",
        scope,
        "--config",
        join(north.dir, "gateway/config.toml"),
      ])
    ).stdout.trim();
  const [other, reader, writer] = [
    await tokenFor("a", "read,relay,demo"),
    await tokenFor("b", "deal-read"),
    await tokenFor("c", "deal-write"),
  ];
  const attach = { attach: [{ name: "<b>.html", type: "text/html", content: "PGI+" }] };
  const paying = { call: { command: "buy", args: {}, expect: limit(-1) } };
  t.deepEqual(
    await Promise.all([
      status(other, `/${id}`),
      status(reader, `/${id}/steps`, attach),
      status(writer, `/${id}/steps`),
      status(writer, `/${id}/steps`, paying),
      status(writer, `/${id}/erasures`, { seal: id }),
      status(reader, `/${id}/disclosures`, { all: true }),
      status(north.token(), `/${id}/disclosures`, { step: 1, seal: [id] }),
      status(reader, `/${id}`),
      status(writer, `/${id}/steps`, attach),
    ]),
    [403, 403, 403, 403, 403, 403, 400, 200, 200],
  );
  t.is(
    (await fetch(`${north.url}/v1/accounts`, { headers: { Authorization: `Bearer ${north.token()}` } })).status,
    403,
  );
  const seal = (await historyOf(seller)).at(-1)?.seals[0];
  const { headers } = await fetch(`${north.url}/v1/deals/${id}/documents/${seal}`, {
    headers: { Authorization: `Bearer ${reader}` },
  });
  t.is(headers.get("Content-Disposition"), "attachment; filename*=UTF-8''%3Cb%3E.html");
  t.regex(headers.get("Content-Security-Policy") ?? "", /^sandbox/);
});

test.serial("after the erasure of a whole deal, the party's data lack all of it, and the deal stops", async (t) => {
  await east.must("deal", "erase", id, "--all");
  t.deepEqual(
    [mark, mark.toLowerCase(), supply.hash].flatMap((text) => filesWith(join(east.dir, "gateway"), text)),
    [],
  );
  t.regex(await east.must("deal", "restore"), new RegExp(`^${id}.*erased$`, "m"));
  t.is(await failureOf(seller.attach([{ name: "a", content: "" }])), "422 refused never");
  t.true(checkDisclosure(genesis, await seller.disclose({ all: true })).ok);
});

test.serial(
  "after juno recover, both parties undo the steps that the new log lacks, and the deal goes on",
  async (t) => {
    id = await north.must("deal", "open", contractFile, "--with", "east", "--attach", terms);
    [seller, buyer] = [await north.ledger().deals.get(id, supply), await east.ledger().deals.get(id, supply)];
    await seller.call.offer?.({ name: "tea", order: order(7) });
    const [kept, paid] = [await historyOf(buyer), Number(await balanceOf(north))];
    const backup = join(root, "node.sqlite");
    await cluster.agreement();
    await north.must("backup", "north", backup);
    const buy = () =>
      buyer.call.buy?.(
        { name: "tea", buyer: principalOf(east), count: 1 },
        { expect: limit(-7), key: "tea", after: 1 },
      );
    await buy();
    const seal = kept[0]?.seals[0] ?? "";
    await buyer.erase(seal);
    const lost = await north.must("deal", "open", "--with", "east");
    await Promise.all([
      north.stop("SIGKILL"),
      east.stop("SIGKILL"),
      ...[0, 1, 2].map((id) => cluster.end(id, "SIGKILL")),
    ]);

    const dir = join(root, "successor/north");
    const places = ["--genesis", join(north.dir, "genesis.json"), "--dir", dir, "--base-port", "0"];
    const recovered = await runJunoHere(["recover", backup, "--only-named", "-n", "1", "--threads", "1", ...places]);
    t.is(recovered.code, 0, recovered.stderr);
    const successor = clusterOf(accepted(findCluster(dir)));
    const newNorth = organisation(join(root, "successor"), "north", north.address);
    t.teardown(() => newNorth.stop("SIGKILL").then(successor.dispose));
    successor.start(0, oneThread);
    // East keeps its folders, and gets the new genesis and addresses.
    copyFileSync(join(dir, "genesis.json"), join(east.dir, "genesis.json"));
    const nodesIn = /(^\[\[node\]\]\n(?:[^[].*\n|\n)*)+/m;
    for (const [from, to] of [
      ["north-gateway", "east-gateway"],
      ["gateway", "gateway"],
    ] as const) {
      const [nodes = ""] = nodesIn.exec(readFileSync(join(dir, from, "config.toml"), "utf8")) ?? [];
      const file = join(east.dir, to, "config.toml");
      writeFileSync(file, readFileSync(file, "utf8").replace(nodesIn, nodes));
    }
    await Promise.all([newNorth.start(), east.start()]);

    seller = await newNorth.ledger().deals.get(id, supply);
    t.deepEqual(await historyOf(seller), kept);
    for (const one of [newNorth, east]) {
      t.regex(await one.must("deal", "show", id), /step 2 by east.*lost/i);
      t.like(await (await one.ledger().deals.get(lost)).state(), { state: "lost" });
    }
    t.is(Number(await balanceOf(north)), paid);
    const again = await buy();
    t.like(again, { step: 2, payments: [{ n: "7" }] });
    t.deepEqual(await buy(), again);
    t.is(Number(await balanceOf(north)), paid + 7);
    t.like(await eventually("the declaration", async () => (await seller.state()).erasures[0]), { seal });
    const proof = await seller.disclose({ all: true });
    const newGenesis = JSON.parse(readFileSync(join(dir, "genesis.json"), "utf8"));
    t.deepEqual([checkDisclosure(newGenesis, proof).ok, checkDisclosure(genesis, proof).ok], [true, false]);
  },
);
