/** A file goes into a book once, can be taken out again, and a book comes out as it went in. */
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import test from "ava";
import { parse } from "csv-parse/sync";
import { addToPlan, emptyPlan } from "../../cli/books/plan.ts";
import { openLedger, postingCall } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { posting } from "./read-sheet.ts";
import { startBooks } from "./running-books.ts";
import { verbsOf } from "./verbs-of.ts";
import "../gateway/as-own-user.ts";

const running = await startBooks();
const { dir, at, url, client } = running;
const { books, must } = verbsOf(running);
const reader = openLedger(url()).books;
const open = (name: string) => must("open", name, "--currency", "EUR");
const balanceOf = async (name: string, search: string) =>
  (await reader.balances(name, { search })).balances[0]?.balance;

let files = 0;
function fileOf(...lines: string[]): string {
  writeFileSync(at(`${++files}.csv`), lines.join("\n"));
  return at(`${files}.csv`);
}
const payments = (...rows: string[]) => fileOf("reference,date,from,to,amount", ...rows);

test.serial("a second import never doubles a book, and --check says what it would do", async (t) => {
  await open("twice");
  const first = payments("01001,2026-01-30,Bank,Rent,850");
  await must("import", "twice", first);
  const sorted = fileOf("ref,date,account,amount", "01001,30.1.2026,Bank,-850", "01001,30.1.2026,Rent,850");
  t.regex(await must("import", "twice", sorted), /0 new, 1 already/);
  for (const again of [
    [payments("1001,2026-01-30,Bank,Rent,850")],
    [payments("1.001,2026-01-30,Bank,Rent,850"), "--keep-references"],
    [first, "--prefix", "2026-"],
    [first, "--derive-references"],
    [payments("x,2026-01-30,Bank,Rent,850")],
  ]) {
    const { code, stderr } = await books("import", "twice", ...again);
    t.is(code, 2);
    t.regex(stderr, /line 2, column \d .* in the book already, as "01001"/);
  }
  const corrected = await books("import", "twice", payments("01001,2026-01-30,Bank,Rent,805"), "--check");
  t.regex(corrected.stderr, /other contents .* another reference; .* reverse it and import this file again\n/);
  const foreign = await books("import", "twice", payments("01001,2026-02-02,Bank,Tea,4"));
  t.regex(foreign.stderr, /other contents .* add --prefix; .* reverse it and import this file again\n/);
  const nextYear = payments("01001,2027-01-29,Bank,Rent,870", "01002,2027-01-30,Bank,Tea,5");
  const checked = await books("import", "twice", nextYear, "--check");
  t.regex(
    checked.stdout,
    /3 +from +credited account\n.*Bank +-850.00 +-5.00 +-855.00\nTea +new .*1 new, 0 already in the book, 0 reversed, 1 in conflict/s,
  );
  t.regex(checked.stderr, /line 2, column 1 .* --prefix 2027-/);
  t.deepEqual([checked.code, (await books("import", "twice", nextYear)).code], [2, 2]);
  t.is(await balanceOf("twice", "Bank"), "-850.00");
  t.regex(await must("import", "twice", nextYear, "--prefix", "2027-"), /2 new/);
  const equal = payments("01003,2026-01-30,Bank,Rent,850");
  t.regex(await must("import", "twice", equal, "--allow-similar"), /1 new/);
  await must("reverse", "twice", "01001", "--day", "2026-01-30");
  t.regex(await must("import", "twice", first, "--check"), /0 new, 0 already in the book, 1 reversed/);
  t.regex(await must("import", "twice", first), /0 new, 1 already in the book, 0 refused/);
  t.is(
    await must("balances", "twice", "--year", "2027", "--search", "bank", "-o", "csv"),
    "account,opening,debits,credits,closing\nBank,-850.00,0.00,-875.00,-1725.00\n",
  );
});

test.serial("a known reference with other contents stops the whole file, until that posting is reversed", async (t) => {
  await open("edited");
  const numbered = (...amounts: number[]) => payments(...amounts.map((n, i) => `${i},2026-01-30,Bank,Rent,${n}`));
  await must("import", "edited", numbered(1, 2, 4));
  const edited = numbered(1, 20, 4, 8);
  const { code, stderr } = await books("import", "edited", edited);
  t.regex(stderr, /line 3, .* reverse it and import this file again\nNothing was sent/);
  t.deepEqual([code, await balanceOf("edited", "Rent")], [2, "7.00"]);
  await must("reverse", "edited", "1", "--day", "2026-01-30");
  t.regex(await must("import", "edited", edited), /2 new, 2 already/);
  t.is(await balanceOf("edited", "Rent"), "33.00");
});

test.serial(
  "a new reference with a known posting's day and legs stops the file, unless its memo differs",
  async (t) => {
    await open("renumbered");
    const load = (...rows: string[]) => books("import", "renumbered", fileOf("ref,date,from,to,amount,memo", ...rows));
    await load("5,2026-02-02,Bank,Rent,70,Garage in February");
    for (const memo of ["Garage in February", "Garage in February (paid)", ""]) {
      const { code, stderr } = await load(`9,2026-02-02,Bank,Rent,70,${memo}`, "10,2026-02-09,Bank,Tea,4,");
      t.regex(stderr, /line 2, .* "9" seems to be in the book already, as "5"/);
      t.deepEqual([code, await balanceOf("renumbered", "Bank")], [2, "-70.00"]);
    }
    t.like(await load("9,2026-02-02,Bank,Rent,70,Cellar in February"), { code: 0 });
    t.is(await balanceOf("renumbered", "Bank"), "-140.00");
  },
);

test.serial("with derived references, one payment in common is no overlap", async (t) => {
  await open("till");
  const load = (rows: readonly string[], ...flags: string[]) =>
    books("import", "till", fileOf("date,from,to,amount", ...rows), "--derive-references", ...flags);
  const [cake, tea, soup] = ["2026-02-02,Sales,Cash,4", "2026-02-02,Sales,Cash,2", "2026-02-02,Sales,Cash,8"];
  await load([cake, tea]);
  t.regex((await load([cake, tea])).stdout, /0 new, 2 already/);
  const { code, stderr } = await load([tea, soup]);
  t.deepEqual([code, await balanceOf("till", "Cash")], [2, "6.00"]);
  await load([tea, soup], ...(/line 2, .* add (--allow-similar.*)/.exec(stderr)?.[1]?.split(" ") ?? []));
  t.is(await balanceOf("till", "Cash"), "16.00");
});

test.serial("a single posting gets the import's checks", async (t) => {
  const post = (...words: string[]) => books("post", "twice", ...words, "--day", "2026-01-30");
  t.regex((await post("x", "bank=1", "Rent=-1")).stderr, /differs from the account "Bank"/);
  t.regex((await post("x", "New=1", "new=-1")).stderr, /differs from the account "New"/);
  t.regex((await post("1003", "Bank=-850", "Rent=850")).stderr, /in the book already, as "01003"/);
  t.is((await post("1003", "Bank=-850", "Rent=850", "--allow-similar")).code, 0);
  t.regex((await post("1003", "Bank=-1", "Rent=1")).stderr, /ReferenceTaken/);
});

test.serial("an import is undone, also in two runs, and the corrected file then goes in once", async (t) => {
  await open("undo");
  await must("account", "undo", "Cash", "--floor", "0");
  const [old, income, expense] = [
    "a,2026-01-01,Bank,Cash,1",
    `${"b".repeat(200)},2026-01-02,Bank,Cash,50`,
    "c,2026-01-03,Cash,Tea,40",
  ];
  await must("import", "undo", payments(old));
  const wrong = payments(old, income, expense);
  const { stderr } = await books("import", "undo", wrong);
  t.regex(stderr, /leave out --entries and --postings to get its command/);
  const entries = /--entries \S+/.exec(stderr)?.[0].split(" ") ?? [];
  t.regex(
    await must("undo", "undo", wrong, ...entries, "--check"),
    /Cash .* 11.00 +-10.00 +1.00\n.* 2 to reverse, .* 1 left alone/s,
  );
  t.regex((await books("undo", "undo", wrong, ...entries, "--day", "2026-01-02")).stderr, /line 4.* cannot be earlier/);
  // The state after an interruption: only the last posting is reversed.
  await must("undo", "undo", payments(expense));
  t.regex(await must("undo", "undo", wrong, ...entries), /1 reversed, 1 reversed before/);
  t.is(await balanceOf("undo", "Cash"), "1.00");
  const right = payments(old, income, expense.replace("40", "4"));
  t.regex(await must("import", "undo", right), /2 new, 1 already/);
  t.regex(await must("import", "undo", right), /0 new, 3 already/);
  t.regex(await must("undo", "undo", wrong, ...entries), /: 0 reversed/);
  t.regex(
    await must("import", "undo", fileOf(await must("export", "undo"))),
    /0 new, 7 already in the book, 0 refused/,
  );
  t.is(await balanceOf("undo", "Cash"), "47.00");
  await must("close", "undo", "2026-01-31");
  const whole = /has made them: .* (--entries) (\S+)/.exec((await books("undo", "undo", right)).stderr)?.slice(1) ?? [];
  t.regex((await books("undo", "undo", right, ...whole)).stderr, /closed up to 2026-01-31; .* --day/);
  t.regex(await must("undo", "undo", right, ...whole, "--day", "2026-02-01"), /: 3 reversed/);
  t.is(await balanceOf("undo", "Cash"), "0.00");
});

test.serial("an export gives a new book the same balances and statements, whatever its texts", async (t) => {
  for (const name of ["odd", "copy"]) await must("open", name, "--currency", "KWD");
  const letters = [..."aA01.'=-\",;:([*#) \u00a0\u0301漢"];
  const name = fc.string({ unit: fc.constantFrom(...letters), minLength: 1, maxLength: 3 });
  const memo = fc.string({ unit: fc.constantFrom(...letters, ..."\r\n\t"), maxLength: 6 });
  const drawn = await fc.sample(fc.tuple(name, name, memo, fc.integer({ min: 1, max: 9 })), seededRuns(80));
  const postings = new Map(
    drawn.map(([ref, account, text, n]) => [ref, posting(ref, `2026-0${n}-01`, `${n}.234`, text, account)]),
  );
  const { book } = await reader.balances("odd");
  await client.sendAll([...postings.values()].map((one) => postingCall(book, one)));
  const { balances } = await reader.balances("odd");
  await must("import", "copy", fileOf(await must("export", "odd", "--bom")));
  t.deepEqual((await reader.balances("copy")).balances, balances);
  const linesOf = async (of: string) =>
    (await reader.statement(of, "Bank")).lines.map(({ index: _, time: __, ...line }) => line);
  t.deepEqual(await linesOf("copy"), await linesOf("odd"));
  t.is(JSON.parse(await must("export", "copy", "-o", "json")).postings.length, postings.size);
});

const hasHledger = (process.env.PATH ?? "").split(":").some((folder) => existsSync(`${folder}/hledger`));
if (!hasHledger) console.log("the export for hledger is not tested: hledger is not installed");

(hasHledger ? test.serial : test.serial.skip)("hledger reads an export to the same balances", async (t) => {
  const options = { input: await must("export", "odd", "-o", "hledger"), env: { ...process.env, LC_ALL: "C.UTF-8" } };
  const rows: string[][] = parse(execFileSync("hledger", ["-f-", "balance", "--flat", "-N", "-O", "csv"], options), {
    from: 2,
  });
  t.deepEqual(
    rows.map(([account = "", balance]) => `${decodeURIComponent(account)} ${balance}`).sort(),
    (await reader.balances("odd")).balances.map(({ account, balance }) => `${account} ${balance} KWD`).sort(),
  );
});

test.serial("an import knows its size within 3 %, and says first if it would not fit", async (t) => {
  const used = async (): Promise<number> => (await (await fetch(`${url()}/v1/clients/0`)).json()).usedBytes;
  for (const [name, keeper, accounts] of [
    ["trade", "client0", 1],
    ["joint", "client0,gateway", 1],
    ["chart", "client0", 200],
  ] as const) {
    await must("open", name, "--currency", "EUR", "--keeper", keeper);
    const [plan, before] = [emptyPlan(await reader.balances(name)), await used()];
    const all = Array.from({ length: 200 }, (_, i) =>
      posting(`INV-${100_000 + i}`, "2026-01-01", "850.00", "", `A${i % accounts}`),
    );
    for (const one of all) addToPlan(plan, one);
    await must(
      "import",
      name,
      payments(...all.map(({ ref, day, legs }) => `${ref},${day},Bank,${legs[0]?.account},850`)),
    );
    const real = (await used()) - before;
    t.log(`${name}: ${real} bytes, estimated as ${plan.bytes}`);
    t.true(Math.abs(plan.bytes / real - 1) < 0.03);
  }
  t.is((await runJunoHere(["quota", String((await used()) + 2000), "client0", "--dir", dir])).code, 0);
  const rows = Array.from({ length: 20 }, (_, i) => `q${i},2026-01-02,Bank,A0,1`);
  const { code, stdout, stderr } = await books("import", "trade", payments(...rows));
  t.like({ code, stdout }, { code: 1, stdout: "" });
  t.regex(stderr, /Nothing was sent: the postings need about .* quota \d+MiB client0/);
  t.regex(await must("import", "trade", payments(...rows.slice(0, 10))), /10 new/);
});
