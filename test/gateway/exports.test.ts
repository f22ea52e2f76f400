/** Exports and mirrors while the ledger changes, through a proxy that acts between their requests. All tests share one real node. */

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { brotliDecompressSync } from "node:zlib";
import test, { type ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { openLedger, principalOf } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";
import { makeCluster } from "../e2e/cluster-processes.ts";
import { askAt } from "./configured-gateway.ts";
import { localSettings } from "./local-settings.ts";
import { waitingForGateway } from "./until-entry.ts";
import "./as-own-user.ts";

const cluster = await makeCluster(1, 2, 1);
const at = (name: string) => join(cluster.layout.dir, name);
cluster.start(0);
const { genesis, clusterId } = accepted(readGenesisFile(cluster.layout.genesis));
const me = `key("${principalOf(genesis.clients[0]?.publicKey ?? "").slice(4)}")`;
const client = waitingForGateway(await connect(at("client0/config.toml")), () => running.url);
const files = { client: at("client1/config.toml"), data: at("gateway") };
const own = localSettings(files);
const running = accepted(await startGateway({ gateway: own, node: [] }, { env: {}, onNote: () => undefined }));
test.after.always(async () => {
  await Promise.all([running.stop(), client.close()]);
  await cluster.dispose();
});

async function send(command: Parameters<typeof client.sendAll>[0][number]): Promise<number> {
  const [result] = await client.sendAll([command]);
  if (!result?.ok) throw new Error(result?.text);
  return result.index;
}

const publish = (path: string, text: string) =>
  send(encodeContractCommand({ kind: "publish", path, source: `module ${path} upgrade by ${me}\n${text}` }));
const run = (module: string, command: string, args: object) => send({ module, command, args: { ...args }, gas: 5e6 });

async function proxy(t: ExecutionContext, before: (url: URL) => Promise<void>): Promise<string> {
  const server = createServer(async ({ url: path = "" }, response) => {
    const url = new URL(path, running.url);
    await before(url);
    const answer = await fetch(url);
    response.writeHead(answer.status).end(await answer.text());
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.teardown(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const mirror = (file: string, url = running.url) => runJunoHere(["mirror", file, "--once", "--gateway", url]);
const csv = (table: string, url: string, ...more: string[]) =>
  runJunoHere(["contract", "rows", table, "-o", "csv", "--gateway", url, ...more]);

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found = [];
  for await (const item of items) found.push(item);
  return found;
}

function select(file: string, query: string) {
  using db = new DatabaseSync(file);
  return db.prepare(query).all().map(Object.values);
}

const bank = `table purse : (n : Nat) => Int
command open (count : Nat) = for n in range(count), _ = () { put purse[n] = 10 }
command move (from, to : Nat) = put purse[to] = (take purse[from] else None) + (get purse[to] or 0)`;

test.serial("an export is of one index during payments, and starts again after an upgrade", async (t) => {
  await publish("bank", bank);
  const opened = await run("bank", "open", { count: 1100 });
  const moves = [1099, 1098, 1097].map((from, to) => () => run("bank", "move", { from, to }));
  const upgrade = () => publish("bank", `${bank}\nmigrate table purse (n : Int) = 2 * n`);
  const acts = [moves[0], moves[1], upgrade, moves[2]];
  const url = await proxy(t, async ({ searchParams }) => void (searchParams.has("after") && (await acts.shift()?.())));
  const sumOf = ({ stdout }: { stdout: string }) =>
    stdout.match(/\d+$/gm)?.reduce((sum, text) => sum + Number(text), 0);

  t.is(sumOf(await csv("bank.purse", url)), 11_000);
  const rows = await all(openLedger(url).rows("bank.purse", { limit: 1000 }));
  t.deepEqual([rows.length, rows[1]?.value, rows.at(-1)?.key], [1099, "10", ["1098"]]);
  t.like(await csv("bank.purse", running.url, "--at", `${opened}`, "--key", "[1099]"), {
    stdout: "n,value\n1099,10\n",
  });
  t.is(sumOf(await csv("bank.purse", url)), 22_000);
  t.deepEqual(acts, []);
  const refused = await csv("bank.purse", url, "--at", `${opened}`);
  t.like(refused, { code: 1, stdout: "" });
  t.regex(refused.stderr, /from index \d+ on, since its module was published or upgraded there/);
});

test.serial("all pages of a plain listing show the state of the first", async (t) => {
  await publish("purses", bank);
  await run("purses", "open", { count: 250 });
  const page = (search: string) => askAt(`${running.url}/v1/tables/purses.purse?${search}`);
  let [sum, from] = [0, 0];
  const first = await page("");
  for (let one = first; ; one = await page(`after=${one.next}`)) {
    t.is(one.index, first.index);
    for (const { value } of one.rows) sum += Number(value);
    if (one.next === null) break;
    // From a row that has been read to one that has not.
    await run("purses", "move", { from: from++, to: 249 });
  }
  t.is(sum, 2_500);
  t.like(await page(`after=${first.next}&at=${first.index + 1}`), { status: 400 });
  t.like(await page(`after=${first.next.split("~")[1]}`), { status: 400 });
  await publish("purses", `${bank}\nmigrate table purse (n : Int) = 2 * n`);
  t.like(await page(`after=${first.next}`), { status: 410, code: "gone" });
});

test.serial("fractions are numbers next to their exact text, also nested, huge and in keys", async (t) => {
  await publish(
    "fees",
    `data Fee = Fee { rate : Rat, rate_exact : Text, cap : Maybe(Rat) }
table fee : (share : Rat) => Fee
event Charged { rate : Rat }
command set (share, rate : Rat, cap : Maybe(Rat)) =
  put fee[share] = Fee(rate, "1%2", cap)
  emit Charged { rate }`,
  );
  const huge = `${10n ** 400n + 1n}%${2n * 10n ** 400n}`;
  await run("fees", "set", { share: "1%4", rate: "-0.05", cap: { $: "Just", 0: "3%2" } });
  await run("fees", "set", { share: "1%4", rate: huge, cap: "Nothing" });
  await run("fees", "set", { share: "1%4", rate: "-0.05", cap: { $: "Just", 0: "3%2" } });
  t.is(
    (await csv("fees.fee", running.url)).stdout,
    "share,rate,rate_exact,cap,share_exact,rate_exact_2,cap_exact\n" +
      `0.25,-0.05,1%2,"{""0"":1.5,""$"":""Just""}",1%4,'-1%20,"{""0"":""3%2"",""$"":""Just""}"\n`,
  );
  const file = at("fees.sqlite");
  t.like(await mirror(file), { code: 0 });
  t.deepEqual(
    select(file, `SELECT share, share_exact, rate, rate_exact, rate_exact_2, cap ->> '$."0"' FROM "fees.fee"`),
    [[0.25, "1%4", -0.05, "1%2", "-1%20", 1.5]],
  );
  t.deepEqual(select(file, 'SELECT rate, rate_exact FROM "fees.Charged" LIMIT 2'), [
    [-0.05, "-1%20"],
    [0.5, huge],
  ]);
});

test.serial("the mirror gets an upgrade's columns, and never locks its file while it waits", async (t) => {
  const file = at("late.sqlite");
  const command = (values: string) => `table t : (n : Nat) => R\ncommand add (n : Nat) = put t[n] = R(${values})`;
  await publish("late", `data R = R { old : Nat }\n${command("n")}`);
  const index = await run("late", "add", { n: 1 });
  t.like(await mirror(file), { code: 0 });
  const migration = "data Old = Old { old : Nat }\nmigrate table t (o : Old) = R(o.old + 1, true)";
  await publish("late", `data R = R { fresh : Nat, is : Bool }\n${command("n, false")}\n${migration}`);
  await run("late", "add", { n: 5 });
  const locked: unknown[] = [];
  let views = 0;
  const url = await proxy(t, async ({ pathname, searchParams }) => {
    try {
      select(file, `CREATE VIEW mine${views++} AS SELECT n FROM "late.t"`);
    } catch (error) {
      locked.push(error);
    }
    if (pathname === "/v1/modules/late") t.true(Number(searchParams.get("atLeast")) > index);
  });
  t.like(await mirror(file, url), { code: 0 });
  t.deepEqual(locked, []);
  t.deepEqual(
    select(file, 'SELECT * FROM "late.t" ORDER BY n').map((row) => row.slice(2)),
    [
      [1, 2, 1],
      [5, 5, 0],
    ],
  );
});

test.serial("the mirror finishes its round in a steady stream of shortened outcomes", async (t) => {
  const command = "command set (n : Nat, text : Text) =\n  put t[n] = n\n  [text, text, text]";
  await publish("long", `table t : (n : Nat) => Nat\n${command}`);
  const indexes: number[] = [];
  const url = await proxy(t, async ({ pathname }) => {
    if (/^\/v1\/(tables\/long|entries)/.test(pathname) && indexes.length < 30)
      indexes.push(await run("long", "set", { n: indexes.length, text: "x".repeat(40_000) }));
  });
  const file = at("long.sqlite");
  const { code } = await mirror(file, url);
  t.like(await openLedger(running.url).entries(indexes[0] ?? 0, 1, { typed: true }), [{ cut: true }]);
  t.true(code === 0 && indexes.length < 30, `${indexes.length} entries`);
  const position = Number(select(file, "SELECT position FROM juno_mirror"));
  t.deepEqual(select(file, 'SELECT count(*) FROM "long.t"'), [[indexes.filter((one) => one <= position).length]]);
});

test.serial("a unique index of one's own stops the mirror, and removes no row", async (t) => {
  await publish("unique", bank);
  const file = at("unique.sqlite");
  t.like(await mirror(file), { code: 0 });
  select(file, 'CREATE UNIQUE INDEX mine ON "unique.purse" (value)');
  await run("unique", "open", { count: 2 });
  const { code, stderr } = await mirror(file);
  t.is(code, 1);
  t.regex(stderr, /UNIQUE constraint failed/);
  select(file, "DROP INDEX mine");
  t.like(await mirror(file), { code: 0 });
  t.deepEqual(select(file, 'SELECT count(*) FROM "unique.purse"'), [[2]]);
});

const unpacked = (name: string) =>
  brotliDecompressSync(readFileSync(new URL(`../upgrades/0.3/cluster/${name}.sqlite.br`, import.meta.url)));

test.serial("the mirror refuses every file that is not its own, and leaves it as it is", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const names = ["backup", "backup-keys", "gateway/data/results", "gateway/data/keys", "node0/data/ledger"];
  for (const bytes of [...names.map(unpacked), Buffer.from("x"), Buffer.from("a,b\n1,2\n")]) {
    const file = join(folder.path, "file");
    writeFileSync(file, bytes);
    const { code, stderr } = await mirror(file);
    t.is(code, 1);
    t.regex(stderr, /it is not a mirror, and was left as it is/);
    t.true(readFileSync(file).equals(bytes));
    t.deepEqual(readdirSync(folder.path), ["file"]);
  }
});

test.serial("a mirror of version 0.3 is migrated", async (t) => {
  const file = at("old.sqlite");
  writeFileSync(file, unpacked("mirror"));
  const source = readFileSync(new URL("../upgrades/0.3/cluster/rates.hop", import.meta.url), "utf8");
  await publish("rates", source.replace(/^module.*/, ""));
  const index = await run("rates", "lend", { name: "x", rate: "0.05", principal: 1, note: "" });
  // The file continues with this cluster, from here.
  select(file, `UPDATE juno_mirror SET cluster = '${Buffer.from(clusterId).toString("hex")}', position = ${index}`);
  select(file, 'CREATE VIEW mine AS SELECT sum(rate) FROM "rates.loans"');
  const texts = select(file, 'SELECT rate FROM "rates.Lent"').map(([text]) => String(text));
  t.true(texts.includes("1%20"));
  const divide = (text: string) => Number(text.split("%")[0]) / Number(text.split("%")[1]);
  for (const _ of ["migrated", "the same again"]) {
    t.like(await mirror(file), { code: 0 });
    t.deepEqual(select(file, "SELECT * FROM mine"), [[0.05]]);
    t.deepEqual(
      select(file, 'SELECT rate, rate_exact FROM "rates.Lent"'),
      texts.map((text) => [divide(text), text]),
    );
  }
});
