/** Tables, histories, CSV and the mirror, from the gateway of a real node. All tests share one ledger. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { connect } from "../../client/index.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { lastIndexOf } from "../../gateway/replica/chunk.ts";
import { openResults } from "../../gateway/replica/results.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { openGateway } from "../../sdk/http.ts";
import { openLedger, principalOf, signCall } from "../../sdk/index.ts";
import { pageOf, type RowOptions, rowsOf } from "../../sdk/rows.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import type { LogIndex } from "../../wire/types.ts";
import { anyCharacter } from "../any-character.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { junoEntry, makeCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import fc from "../properties.ts";
import { tokenFlagsFor } from "./as-own-user.ts";
import { localSettings } from "./local-settings.ts";

const cluster = await makeCluster(1, 2, 1);
const at = (name: string) => join(cluster.layout.dir, name);
cluster.start(0);
const { genesis, clusterId } = accepted(readGenesisFile(cluster.layout.genesis));
const me = principalOf(genesis.clients[0]?.publicKey ?? "");
const client = await connect(at("client0/config.toml"));

async function start() {
  const files = { client: at("client1/config.toml"), data: at("gateway") };
  const own = localSettings(files);
  return accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote: () => undefined }));
}

let running = await start();
test.after.always(async () => {
  await Promise.all([running.stop(), client.close()]);
  await cluster.dispose();
});

const source = (fields: string, values: string, more = "") => `module a/books upgrade by key("${me.slice(4)}")
data Note = Note { memo : Text, amount : Int, ${fields} }
table noted : (book : Text, n : Nat) => Note
event Noted { n : Nat, memo : Text }
command note (book : Text, n : Nat, memo : Text, amount : Int) =
  put noted[book, n] = Note(memo, amount, ${values})
  emit Noted { n, memo }
command drop (book : Text, n : Nat) = (take noted[book, n] else None).amount
command fill (book, memo : Text, count : Nat) = for n in range(count), _ = () { put noted[book, n] = Note(memo, mod(n, 7), ${values}) }
${more}`;
const table = "a/books.noted";
const long = "k".repeat(150);
let last = 0;

async function send(command: string | Uint8Array, args = {}): Promise<number> {
  const [result] = await client.sendAll([
    typeof command === "string" ? { module: "a/books", command, args, gas: 5_000_000 } : command,
  ]);
  if (result === undefined || /^Error/.test(result.text)) throw new Error(result?.text);
  last = result.index;
  return last;
}

const publish = (text: string) => send(encodeContractCommand({ kind: "publish", path: "a/books", source: text }));
const http = () => openGateway(running.url, undefined);

async function rows(options: RowOptions = {}) {
  const all = [];
  for await (const row of rowsOf(http(), table, { atLeast: last, ...options })) all.push(row);
  return all;
}

async function entries(filter: object) {
  await eventually("the replica", () => pageOf(http(), table, { atLeast: last }).catch(() => undefined));
  return openLedger(running.url).entries(1, 1000, { typed: true, ...filter });
}

test.serial(
  "the log has every row of a call, and finds a row's history also where nodes shortened its key",
  async (t) => {
    const published = await publish(source("due : Time", "2027-01-31T12:00Z"));
    const small = await send("fill", { book: long, memo: long, count: 31 });
    const large = await send("fill", { book: long, memo: "", count: 1200 });
    const noted = await send("note", { book: long, n: 5, memo: "five", amount: 1 });
    // No date has this time.
    await client.sendAll([encodeContractCommand({ kind: "clock", time: 2 ** 53 - 1 })]);
    const [first, second] = await entries({ table });
    t.like(first, { index: small, signers: [me], call: { args: { count: "31" } }, cut: undefined });
    t.deepEqual([first?.rows?.length, first?.changes?.length, second?.rows?.length, second?.cut], [31, 31, 1200, true]);
    for (const [filter, wanted] of [
      [{ table, key: [long, 5] }, [small, large, noted]],
      [{ table, key: [long, "40"] }, [large]],
      [{ table, key: ["other", 5] }, []],
      [{ event: "a/books.Noted" }, [noted]],
      [{ event: "Noted", module: "demo/juno" }, []],
      [{ module: "a/books" }, [published, small, large, noted]],
    ] as const)
      t.deepEqual(
        (await entries(filter)).map(({ index }) => index),
        [...wanted],
      );
    await eventually("the last entry", async () => (await entries({})).find(({ index }) => index > noted));
    t.like(await openLedger(running.url).entries(-2, 2, { reports: false, table }), [
      { index: large },
      { index: noted },
    ]);
    await t.throwsAsync(entries({ table, key: [long] }), { message: /needs all 2 columns/ });
  },
);

test.serial("pages have each row once, by key and by fields, also with keys that fit into no address", async (t) => {
  await send("fill", { book: "h".repeat(20_000), memo: "", count: 3 });
  const numbers = async (options: RowOptions) => (await rows(options)).map(({ key }) => Number(key[1]));
  const all = [...Array(1200).keys()];
  t.deepEqual(await numbers({ limit: 601 }), [...all, 0, 1, 2]);
  t.deepEqual(
    await numbers({ key: [long], where: { amount: 3, due: "2027-01-31T13:00:00+01:00" } }),
    all.filter((n) => n % 7 === 3),
  );
  t.deepEqual(await numbers({ key: [long, 24] }), [24]);
  t.deepEqual(await numbers({ key: ["k"] }), []);
  await t.throwsAsync(rows({ where: { amont: 3 } }), { message: /where.amont: unknown; the fields are book, n, memo/ });
  await t.throwsAsync(pageOf(http(), "a/books.none"), { message: /it has: noted/ });
});

test.serial("CSV keeps texts from running as formulas, and numbers as they are", async (t) => {
  for (const [n, memo] of ["=1+1", "-2", "@a", "\0=70+7", 'José;=1\r\n"'].entries())
    await send("note", { book: "csv", n, memo, amount: -5 });
  const { stdout } = await runJunoHere([
    "contract",
    "rows",
    table,
    "--key",
    '["csv"]',
    "--at-least",
    `${last}`,
    "-o",
    "csv",
    "--gateway",
    running.url,
  ]);
  const lines = ["'=1+1", "'-2", "'@a", "␀=70+7", `"José;'=1\r\n"""`].map(
    (memo, n) => `csv,${n},${memo},-5,2027-01-31T12:00:00.000Z\n`,
  );
  t.is(stdout, `book,n,memo,amount,due\n${lines.join("")}`);
});

test.serial("after random commands, a migration and kill -9, the mirror equals the state", async (t) => {
  const args = ["mirror", at("books.sqlite"), "--gateway", running.url, ...(await tokenFlagsFor(running.url))];
  const key = { book: fc.constantFrom("a", "'); --"), n: fc.nat(4) };
  const notes = fc.record({
    ...key,
    memo: fc.oneof(fc.constantFrom("007", "a\0b"), fc.string({ unit: anyCharacter })),
    amount: fc.bigInt(-(2n ** 64n), 2n ** 64n),
  });
  const migration =
    "data Old = Old { memo : Text, amount : Int, due : Time }\nmigrate table noted (o : Old) = Note(o.memo, o.amount + 1, true)";
  for (const seed of [1, 2, 3]) {
    const child = spawn(process.execPath, [junoEntry, ...args], { stdio: ["ignore", "pipe", "ignore"] });
    const exited = once(child, "exit");
    if (seed === 1) await eventually("the mirror's file", async () => existsSync(at("books.sqlite")) || undefined);
    else await Promise.race([once(child.stdout, "data"), exited]);
    if (seed === 2) await publish(source("_index : Bool", "true", migration));
    if (seed === 3) await send("fill", { book: long, memo: long, count: 1100 });
    for (const one of await fc.sample(fc.oneof(notes, fc.record(key)), { seed, numRuns: 25 }))
      await send("memo" in one ? "note" : "drop", one);
    child.kill("SIGKILL");
    t.deepEqual(await exited, [null, "SIGKILL"]);
  }
  const state = await rows({ limit: 1000 });
  t.like(await runJunoHere([...args, "--once"]), { code: 0 });
  using db = new DatabaseSync(at("books.sqlite"), { readBigInts: true });
  const mirrored = db
    .prepare('SELECT * FROM "a/books.noted"')
    .all()
    .map(({ _key, _index, book, n, __index, amount, ...rest }) => {
      t.is(typeof amount === "bigint", BigInt.asIntN(64, BigInt(`${amount}`)) === BigInt(`${amount}`));
      return JSON.stringify({
        key: [book, `${n}`],
        value: { $: "Note", ...rest, amount: `${amount}`, _index: __index === 1n },
      });
    });
  t.deepEqual(mirrored.sort(), state.map((row) => JSON.stringify(row)).sort());
  const events = db.prepare('SELECT _index, memo FROM "a/books.Noted_2" ORDER BY _index').all();
  const logged = await entries({ event: "Noted" });
  t.deepEqual(
    events.map(({ _index, memo }) => [Number(_index), memo]),
    logged.map((one) => [one.index, one.events?.[0]?.fields.memo]),
  );
});

test.serial("both clients refuse a misplaced limit or key, and ignore a program's own options", async (t) => {
  const call = { module: "a/books", command: "note", args: { book: "a", n: 1, memo: "", amount: 1 } };
  const ledger = openLedger(running.url);
  for (const name of ["expects", "Expect", "maxGas", "idempotencyKey", "idempotency_key", "Key"]) {
    const stray = { [name]: "1" };
    const attempts = [
      () => ledger.send(call, stray),
      () => ledger.batch([{ ...call, ...stray }]),
      () => client.send(call, stray),
      () => client.sendAll([call], stray),
      () => client.call(call.module, call.command, { args: call.args, ...stray }),
    ];
    for (const attempt of attempts)
      await t.throwsAsync(attempt, { instanceOf: TypeError, message: new RegExp(`^${name} `) });
  }
  for (const one of [ledger, client]) {
    await t.throwsAsync(one.send(call, Object({ reciept: true })), { message: /write receipt/ });
    await t.throwsAsync(one.query("a/books", "1", Object({ atleast: 1 })), { message: /write atLeast/ });
  }
  await t.throwsAsync(ledger.send(call, { key: Object({ order: 1 }) }), { message: "key: expected a text" });
  t.throws(() => openLedger(running.url, Object({ singer: {} })), { message: /write signer/ });
  await t.throwsAsync(signCall(Object({ call, expect: [] })), { message: /write expect in the call/ });
  const own = { gas: 100_000, note: "as in a program of version 0.2" };
  t.true((await client.call("a/books", 'note("a", 1, "", 1)', own)).ok);
});

test.serial("feeds of an event and the mirror stop at events that the nodes left out or shortened", async (t) => {
  const more =
    "event Ended { n : Nat }\ncommand many (memo : Text) =\n  for n in range(9), _ = () { emit Noted { n, memo } }\n  emit Ended { n = 1 }";
  await publish(source("_index : Bool", "true", more));
  const lacking = await send("many", { memo: "m".repeat(20_000) });
  const shortened = await send("note", { book: "a", n: 1, memo: "m".repeat(40_000), amount: 1 });
  const whole = await send("note", { book: "a", n: 1, memo: "", amount: 1 });
  t.like(await entries({ event: "Ended", typed: false }), [{ index: lacking, cutEvents: true }]);
  const other = await send(encodeContractCommand({ kind: "publish", path: "b", source: "module b\ncommand f () = 1" }));
  t.like(await entries({ module: "b" }), [{ index: lacking, cutEvents: true }, { index: other }]);
  const feed = (event: string, from: number) => openLedger(running.url).events({ event, from });
  const stopsAt = (index: number) => ({ code: "gone", message: new RegExp(`entry ${index} .* from: ${index + 1}$`) });
  await t.throwsAsync(feed("Ended", 1).next(), stopsAt(lacking));
  await t.throwsAsync(feed("Noted", lacking + 1).next(), stopsAt(shortened));
  const rest = feed("Noted", shortened + 1);
  t.like((await rest.next()).value, { index: whole });
  await rest.return();
  const mirror = ["mirror", at("cut.sqlite"), "--once", "--gateway", running.url];
  const stopped = await runJunoHere(mirror);
  t.is(stopped.code, 1);
  t.regex(stopped.stderr, new RegExp(`entry ${lacking} .* --skip-missing`));
  t.like(await runJunoHere([...mirror, "--skip-missing"]), { code: 0 });
});

test.serial("outcomes that version 0.2 cut are computed again from the stored commands", async (t) => {
  const history = { table, key: [long, 5] };
  const before = await entries(history);
  await running.stop();
  const results = openResults(at("gateway/results.sqlite"), clusterId);
  for (let chunk = results.chunkAt(results.first); chunk; chunk = results.chunkAt((lastIndexOf(chunk) + 1) as LogIndex))
    results.renew({ ...chunk, outcomes: chunk.outcomes.map(() => encodeOutcome({ ok: true, text: "…", diff: [] })) });
  results.close();
  using db = new DatabaseSync(at("gateway/results.sqlite"));
  db.exec("DROP TABLE cut; DROP TABLE history; PRAGMA user_version = 1");
  running = await start();
  t.deepEqual(await entries(history), before);
});
