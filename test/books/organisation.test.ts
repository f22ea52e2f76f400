/** A founder's command line and gateway keep one book, and people can read what they did. */

import { spawn } from "node:child_process";
import { createPrivateKey, sign } from "node:crypto";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { printPieces } from "../../cli/print-data.ts";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { connect } from "../../client/index.ts";
import { standardModule } from "../../gateway/replica/published-sources.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { openLedger, readSignedCall, signCall, withConfiguration } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { oneThread } from "../e2e/cluster-processes.ts";
import { localSettings } from "../gateway/local-settings.ts";
import "../gateway/as-own-user.ts";

const dir = mkdtempSync(join(tmpdir(), "juno-"));
const at = (name: string) => join(dir, name);

async function juno(...args: string[]) {
  const ran = await runJunoHere([...args, "--dir", dir]);
  if (ran.code !== 0) throw new Error(`${args.join(" ")}: ${ran.code} ${ran.stderr}`);
  return ran;
}

await juno("found", "card", "--name", "north", "--host", "127.0.0.1", "--base-port", "0", "--out", at("north.card"));
await juno("found", "join", at("north.card"), "--name", "trade");
const program = new URL("../../cli/juno.ts", import.meta.url).pathname;
const env = { ...process.env, ...oneThread };
const node = spawn(process.execPath, [program, "start", "--config", at("north/config.toml")], { env, stdio: "ignore" });
const ended = once(node, "exit");
const files = { client: at("north-gateway/config.toml"), data: at("gateway") };
const settings = localSettings(files);
const gateway = accepted(await startGateway({ gateway: settings, node: [] }, { env: {}, onNote: () => {} }));
const viaGateway = async (...args: string[]) => (await juno(...args, "--gateway", gateway.url)).stdout;
const books = (...args: string[]) => viaGateway("books", ...args, "--timeout", "120");
const ledger = openLedger(gateway.url);
const book = { keeper: "@north", name: "trade" };

test.after.always(async () => {
  await gateway.stop();
  node.kill("SIGKILL");
  await ended;
  rmSync(dir, { recursive: true });
});

test.serial("the command line reverses what the gateway has posted, and an auditor can read the receipt", async (t) => {
  t.regex(await books("open", "trade", "--currency", "USD"), /kept by north \(/);
  const legs = [
    { account: "Bank", amount: "1250" },
    { account: "Sales", amount: "-1250" },
  ];
  const args = { book, ref: "1", day: "2016-03-01", memo: "@north", legs };
  await ledger.send({ module: "std/books", command: "post", args });
  t.regex(
    await viaGateway(
      "contract",
      "rows",
      "std/books.accounts",
      "--key",
      JSON.stringify([book]),
      "--readable",
      "-o",
      "csv",
    ),
    /^book.keeper,book.name,name,number,owner,floor,balance,lines,latest\n.*\nnorth,trade,Sales,1,north,,-12.50,1,2016-03-01\n$/,
  );
  t.regex(await books("reverse", "trade", "1", "--day", "2016-03-02"), /^Reversed/);
  writeFileSync(at("receipt.json"), await books("receipt", "trade", "1"));
  const { stdout } = await juno("verify", at("receipt.json"));
  for (const part of [
    '"keeper":"@north","name":"trade"},"ref":"1","day":"2016-03-01"',
    "(@north-gateway)\namounts  in USD\n",
    'Posted { book = Book { keeper = @north, name = "trade" }, ref = "1", day = 2016-03-01, memo = "@north"',
    'Line { account = "Sales", amount = -12.50 }',
    "balance = 12.50, lines = 1, latest = Just(2016-03-01)",
  ])
    t.true(stdout.includes(part), `${part}\n${stdout}`);
  t.like(JSON.parse((await juno("verify", at("receipt.json"), "-o", "json")).stdout), [
    { call: { args: { day: "1456790400000", legs } } },
  ]);
  await t.throwsAsync(ledger.send({ module: "std/books", command: "post", args }), { message: /AlreadyPosted/ });
  const listed = await viaGateway("entries", "-o", "csv");
  t.regex(listed, /post\(Book \{ keeper = @north, .* 2016-03-01, .*amount = -12.50 \}\]\)",true,/);
  t.regex(listed, /amount = -1250 \}\]\), amounts in the smallest unit",false,/);
  t.like(await ledger.books.balances("trade", { keeper: "@north" }), { balances: [{ balance: "0.00" }] });
});

test.serial("every way to ask accepts names, refuses unknown ones, and warns of a name as a key", async (t) => {
  await using client = await connect(at("north-client/config.toml"));
  const asked = (who: string) => `get books["trade", ${who}].code or "none"`;
  for (const one of [client, ledger]) {
    t.like(await one.query("std/books", asked("@north")), { value: "USD" });
    t.regex((await one.query("std/books", asked('key("north")'))).warnings?.join() ?? "", /in a call @north$/);
    await t.throwsAsync(one.query("std/books", asked("@south")), { message: /"south" is not a member/ });
  }
  t.regex((await juno("contract", "query", "std/books", asked("@north"))).stdout, /^"USD"/);
  t.regex((await juno("contract", "query", "std/books", asked('key("north")'))).stderr, /^warning: .*in a call @north/);
  await juno("contract", "call", "std/books", 'close(Book(@north, "trade"), 2016-03-31)');
  t.true((await client.call("std/books", "close", { args: { book, day: "2016-04-30" } })).ok);
  t.regex((await juno("contract", "policy", 'role(@north, "teller")', "@north-admin")).stdout, /^Policy set/);
  const stranger = { book: { ...book, keeper: "@south" }, day: "2016-05-31" };
  await t.throwsAsync(ledger.send({ module: "std/books", command: "close", args: stranger }), {
    message: /args.book.keeper: "south" is not a member/,
  });
});

test.serial("a program that signs its own calls can use names, and a cosigner reads them", async (t) => {
  const key = createPrivateKey(readFileSync(at("north-client/key.pem")));
  const signer = { client: 0, sign: async (message: Uint8Array) => sign(null, message, key) };
  const own = openLedger(gateway.url, { signer, genesis: JSON.parse(readFileSync(at("genesis.json"), "utf8")) });
  const { interface: module } = await (await fetch(`${gateway.url}/v1/modules/std/books`)).json();
  const closing = { module: "std/books", command: "close", args: { book, day: "2016-05-31" } };
  t.true((await own.send(closing, { interface: module })).ok);
  await books("close", "trade", "2016-06-30", "--cosigner", "@north-admin", "--out", at("close.json"));
  t.regex(
    (await juno("contract", "sign", at("close.json"), "--key", at("north-admin/key.pem"))).stdout,
    /^std\/books.close\(book = Book \{ keeper = @north, name = "trade" \}, day = 2016-06-30\)/,
  );
});

test.serial(
  "a cosigner reads amounts with the book's decimals, and without a client in the smallest unit",
  async (t) => {
    const cosigned = ["--cosigner", "north-admin", "--out", at("post.json")];
    await books("post", "trade", "3", "Bank=12.5", "Sales=-12.5", "--day", "2016-07-01", ...cosigned);
    const signing = ["contract", "sign", at("post.json"), "--key", at("north-admin/key.pem")];
    t.regex((await juno(...signing)).stdout, /amount = -12\.50 .*\nAmounts are in "USD"/);
    cpSync(at("genesis.json"), at("offline/genesis.json"));
    const offline = await runJunoHere([...signing, "--dir", at("offline")]);
    t.regex(offline.stdout, /amount = -1250 .*\nAmounts are in the smallest unit/);
  },
);

test.serial("a long posting is listed in full, and its memo cannot control a terminal", async (t) => {
  await books("open", "long", "--currency", "USD");
  const legs = [`${"A".repeat(200)}=0.71`, "Bank=-0.71"];
  await books("post", "long", "1", ...legs, "--day", "2016-07-01", "--memo", "\u001b[2J");
  t.regex(await viaGateway("entries"), /keeper = @north, name = "long" \}, "1", 2016-07-01, .*amount = -0\.71 \}\]\)/);
  const csv = await books("statement", "long", "Bank", "-o", "csv");
  t.true(csv.includes("\u001b[2J"));
  let shown = "";
  const write = { value: (text: string) => (shown += text) };
  await printPieces(Object.create(process.stdout, { isTTY: { value: true }, write }), "csv", [csv]);
  t.is(shown, csv.replace("\u001b", "\\u{1b}"));
});

test.serial("a download with an unknown parameter is refused", async (t) => {
  const files = ["statement?account=Bank&format=csv", "journal?format=csv", "journal?format=hledger"];
  for (const file of files) {
    const url = `${gateway.url}/v1/books/trade/${file}`;
    t.like(await (await fetch(`${url}&year=2015`)).json(), { status: 400, code: "malformed" });
    const text = await (await fetch(url)).text();
    if (file.startsWith("statement")) t.regex(text, /^day,reference,/);
  }
});

test.serial("after a stolen key is replaced, a name finds its book, and reads that may miss rows say so", async (t) => {
  const [old] = (await ledger.books.list({ name: "trade" })).books;
  await juno("keys", "rotate", "north-client", "--stolen");
  await juno("keys", "reclaim", "north-client");
  await books("post", "trade", "2", "Bank=5", "Sales=-5", "--day", "2016-07-01", "--keeper", "north");
  t.like(await ledger.books.balances("trade", { keeper: "@north" }), { book: { keeper: old?.keeper } });
  t.regex(await books("open", "trade", "--currency", "USD"), /already open/);
  const warning = /@north has replaced a key.* atLeast\(1, /;
  const asked = 'balance(Book(@north, "trade"), "Bank")';
  t.regex((await ledger.query("std/books", asked)).warnings?.join() ?? "", warning);
  t.regex((await juno("contract", "query", "std/books", asked)).stderr, warning);
  const rows = ["contract", "rows", "std/books.accounts", "--key", JSON.stringify([book]), "--gateway", gateway.url];
  t.regex((await juno(...rows)).stderr, warning);

  // A program opens a second book under the present keys. Neither may pass for the other.
  t.true((await ledger.send({ module: "std/books", command: "open", args: { book, code: "USD", decimals: 2 } })).ok);
  await t.throwsAsync(ledger.books.balances("trade", { keeper: "@north" }), { message: /has 2 books/ });
  const refusal = await t.throwsAsync(books("balances", "trade"), { message: /choose among the books/ });
  const keepers = refusal.message.match(/key:\w+,key:\w+/g) ?? [];
  const shown = await Promise.all(keepers.map((one) => books("balances", "trade", "--keeper", one, "-o", "csv")));
  t.deepEqual(shown.sort(), ["account,balance\n", "account,balance\nBank,5.00\nSales,-5.00\n"]);
});

test.serial("signCall takes the keys for a name from the genesis, or from a newer configuration", async (t) => {
  const read = (name: string) => JSON.parse(readFileSync(at(name), "utf8"));
  const called = interfaceOfModule(standardModule("std/books") ?? t.fail());
  const argsFor = async (keeper: string, genesis = read("genesis.json")) => {
    const call = { module: "std/books", command: "close", args: { book: { ...book, keeper }, day: "2016-08-31" } };
    const signed = await signCall({ genesis, interface: called, call, keys: ["07".repeat(32)], after: 1 });
    return readSignedCall(signed, called).args;
  };
  const { members } = await (await fetch(`${gateway.url}/v1/members`)).json();
  const { principal, former } = members.find(({ name }: { name: string }) => name === "north-client");
  const newer = withConfiguration(read("genesis.json"), read("north-client/configuration.json"));
  t.like(await argsFor("@north-client"), { book: { keeper: former[0] } });
  t.like(await argsFor("@north-client", newer), { book: { keeper: principal } });
  await t.throwsAsync(argsFor("@south"), { message: /"south" is not a member/ });
});
