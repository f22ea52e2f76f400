/** `juno books` against a real node and gateway. All tests share one ledger. */

import { readFileSync, writeFileSync } from "node:fs";
import test from "ava";
import { showAmount } from "../../sdk/decimals.ts";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { runJuno } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";
import { tokenFlagsFor } from "../gateway/as-own-user.ts";
import { startBooks } from "./running-books.ts";
import { openByCall, verbsOf } from "./verbs-of.ts";

const running = await startBooks();
const { dir, at, url } = running;
const { wordsOf, books, must } = verbsOf(running);
const example = new URL("../../examples/books/postings.csv", import.meta.url).pathname;

function fileOf(name: string, ...rows: string[]): string {
  writeFileSync(at(name), ["reference,date,from,to,amount,memo", ...rows].join("\n"));
  return at(name);
}

test.serial("the first book publishes the module, and opening it again changes nothing", async (t) => {
  t.like(await books("import", "trade", example), { code: 2, stdout: "" });
  t.regex((await books("open", "trade", "--currency", "USD", "--via-gateway")).stderr, /contract publish std\/books/);
  t.regex(
    await must("open", "trade", "--currency", "usd"),
    /^Opened the book "trade" in USD with 2 decimals, kept by client0/,
  );
  t.regex(await must("open", "trade", "--currency", "USD"), /already open/);
  t.is((await books("open", "trade", "--currency", "EUR")).code, 1);
  t.regex((await books("open", "gold", "--currency", "GRAMS")).stderr, /add --decimals/);
  t.regex(await must("open", "yen", "--currency", "JPY"), /with 0 decimals/);
});

test.serial("a file with one mistake in its last row sends nothing", async (t) => {
  const { code, stderr } = await books(
    "import",
    "trade",
    fileOf("wrong.csv", "1,2026-01-01,A,B,5,", "2,2026-01-01,A,B,five,"),
  );
  t.is(code, 2);
  t.regex(stderr, /wrong\.csv, line 3, column 5 \(amount\)/);
  t.regex(
    await must("import", "trade", example, "--check"),
    /has 7 postings from 2026-01-02 to 2026-03-03, with debits of 16918.00 USD/,
  );
  t.is(await must("balances", "trade", "-o", "csv"), "account,balance\n");
});

test.serial("the example gives its balances, a statement in every form, and a receipt", async (t) => {
  t.is(await must("import", "trade", example), "7 postings: 7 new, 0 already in the book, 0 refused.\n");
  t.is(
    await must("balances", "trade", "--at", "2026-01-31", "--depth", "1", "-o", "csv"),
    "account,balance\nAssets,9150.00\nEquity,-10000.00\nExpenses,2090.50\nIncome,0.00\nLiabilities,-1240.50\n",
  );
  const statement = (form: string) => must("statement", "trade", "Assets:Bank", "--month", "2026-02", "-o", form);
  t.regex(
    await statement("table"),
    /Opening balance +9150\.00\n.*INV-1 +Sales of week 5 +Income:Sales, Liabilities:Tax +client0 +\d+ +595\.00 +9745\.00\n/,
  );
  t.regex(await statement("csv"), /\n2026-02-28,,Closing balance,,\d+,,,7654\.50\n$/);
  t.like(JSON.parse(await statement("json")), {
    opening: "9150.00",
    closing: "7654.50",
    lines: { 2: { ref: "PAY-1" } },
  });
  t.is((await statement("ndjson")).split("\n").length, 4);
  t.regex((await books("statement", "trade", "bank")).stderr, /no account "bank"; it has Assets:Bank/);
  writeFileSync(at("receipt.json"), await must("receipt", "trade", "INV-1"));
  const verified = await runJunoHere(["verify", at("receipt.json"), "--dir", dir]);
  t.is(verified.code, 0);
  t.regex(
    verified.stdout,
    /\nposting +"INV-1" of 2026-02-03\nbook +"trade", kept by @client0\nmemo +Sales of week 5\nleg +595\.00 USD {2}Assets:Bank\n/,
  );
  t.notRegex(verified.stdout, / gas/);
});

test.serial("an import that is killed and run again posts everything once, in the file's order", async (t) => {
  const count = 3_000;
  const file = fileOf(
    "long.csv",
    ...Array.from({ length: count }, (_, i) => `k${i},2026-05-01,From,To,${showAmount(BigInt(i), 2)},`),
  );
  await must("open", "long", "--currency", "USD");
  const { books: reader } = openLedger(url());
  let kill = (_: NodeJS.Signals): void => undefined;
  const killed = runJuno(wordsOf(["import", "long", file, ...(await tokenFlagsFor(url()))]), {
    onStart: (given) => (kill = given),
  });
  await eventually("the first postings", async () => (await reader.balances("long")).balances[0]);
  kill("SIGKILL");
  await killed;
  const [, fresh, repeated] =
    /(\d+) new, (\d+) already in the book, 0 refused/.exec(await must("import", "long", file)) ?? [];
  t.true(Number(repeated) > 0 && Number(fresh) + Number(repeated) === count, `${fresh} and ${repeated}`);
  const { lines, closing } = JSON.parse(await must("statement", "long", "To", "-o", "json"));
  t.is(closing, showAmount(BigInt((count * (count - 1)) / 2), 2));
  t.deepEqual(
    lines.map(({ ref }: { ref: string }) => ref),
    Array.from({ length: count }, (_, i) => `k${i}`),
  );
});

test.serial("refused postings go to a file, which is imported after its correction", async (t) => {
  await must("close", "trade", "2026-01-31");
  await must("account", "trade", "Cash", "--floor", "0");
  const memo = "=1+1\u001b[2J";
  const file = fileOf(
    "late.csv",
    `a,2026-01-31,Assets:Bank,Cash,5,${memo}`,
    "b,2026-02-01,Cash,Tips,1,",
    "c,2026-02-01,A,B,1,",
  );
  const { code, stdout, stderr } = await books("import", "trade", file);
  t.like({ code, stdout }, { code: 1, stdout: "3 postings: 1 new, 0 already in the book, 2 refused.\n" });
  t.regex(stderr, /PeriodClosed: .*\n.*BelowFloor: .*\n.*late\.refused\.csv/);
  const refused = at("late.refused.csv");
  writeFileSync(refused, readFileSync(refused, "utf8").replaceAll("2026-01-31", "2026-02-01"));
  t.regex(await must("import", "trade", refused), /2 new/);
  t.is(JSON.parse(await must("statement", "trade", "Cash", "-o", "json")).lines[0].memo, memo);
  t.true((await must("statement", "trade", "Cash")).includes("=1+1\\u{1b}[2J"));
  t.regex(await must("import", "trade", example), /0 new, 7 already in the book/, "also in a closed period");
  t.regex((await books("close", "trade", "2199-01-01")).stderr, /is in the future/);
});

test.serial("a posting is entered and reversed once", async (t) => {
  const entry = ["post", "trade", "X", "Gifts=2.5", "Assets:Bank=-2.50", "--day", "2026-04-01"];
  t.regex(await must(...entry), /^Posted "X"/);
  t.regex(await must(...entry), /already has this posting/);
  t.regex(await must("reverse", "trade", "X", "--day", "2026-04-02"), /by the posting "X-reversal"/);
  t.regex((await books("reverse", "trade", "X", "--day", "2026-04-02", "--as", "Y")).stderr, /reversed before/);
  t.is(await must("balances", "trade", "--search", "gift", "-o", "csv"), "account,balance\nGifts,0.00\n");
});

test.serial("two organisations share a book, and a gateway posts in it", async (t) => {
  await must("open", "shared", "--currency", "EUR", "--keeper", "gateway,@client0");
  const giving = ["account", "shared", "South", "--owner", "client2", "--floor=-10"];
  t.regex((await books(...giving)).stderr, /NotOwner/);
  await must(...giving, "--cosigner", "client2", "--out", at("south.json"));
  for (const client of ["0", "2"])
    await runJunoHere(["contract", "sign", at("south.json"), "--dir", dir, "--client", client]);
  const submitted = await runJunoHere(["contract", "submit", at("south.json"), "--dir", dir]);
  t.is(submitted.code, 0, submitted.stderr);
  const [toNorth, toSouth] = [
    fileOf("n.csv", "s1,2026-01-01,South,North,10,"),
    fileOf("s.csv", "n1,2026-01-01,North,South,3,"),
  ];
  t.regex((await books("import", "shared", toNorth)).stderr, /NotOwner/);
  t.regex((await books("import", "shared", toNorth, "--client", "2")).stderr, /only the keeper adds an account/);
  await must("account", "shared", "North");
  t.regex((await books("import", "shared", toNorth, "--client", "2")).stderr, /NotOwner/);
  await must("debits", "shared", "North", "anyone");
  await must("debits", "shared", "South", "anyone", "--client", "2");
  t.regex(await must("import", "shared", toNorth, "--client", "2"), /1 new/);
  t.regex(await must("import", "shared", toSouth, "--via-gateway"), /1 new/);
  t.regex(await must("import", "shared", toSouth), /0 new, 1 already/);
  t.regex(await must("balances", "shared"), /\nSouth +client2 \(anyone may debit\) +-10\.00 +-7\.00\nTotal +0\.00\n$/);
  const taken = await books("open", "shared", "--currency", "EUR", "--client", "2");
  t.regex(taken.stderr, /"shared" exists, kept by client0,client1; choose another name/);
  t.is(taken.code, 1);
  await openByCall(running, 2, "shared", "EUR");
  t.regex(await must("statement", "shared", "South", "-o", "csv", "--signers"), /,s1,.*,client2\n.*,n1,.*,client1\n/);
  t.notRegex(await must("balances", "shared", "--client", "2"), /South/);
  t.regex(await must("balances", "shared", "--keeper", "client0,client1"), /South/);
  const overdrawn = fileOf("o.csv", "s2,2026-01-02,South,North,10,");
  const { stderr } = await books("import", "shared", overdrawn, "--keeper", "client0,client1", "--client", "2");
  t.regex(stderr, /Then: .*o\.refused\.csv --dir .* --keeper client0,client1 --client 2\n/);
  t.regex(await must("list"), /\ntrade +client0 +USD +2026-01-31 +2 +\d+\n/);
});
