/** Balances, statements and postings over HTTP and in the SDK, compared with a plain list of the postings. */
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { standardSource } from "../../client/find-source.ts";
import { connect } from "../../client/index.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { removeBooksFile } from "../../gateway/replica/books/books-file.ts";
import { openResults } from "../../gateway/replica/results.ts";
import { readAmount, showAmount } from "../../sdk/decimals.ts";
import { type NewPosting, openLedger, postingCall } from "../../sdk/index.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { LogIndex } from "../../wire/types.ts";
import { accepted } from "../cluster/reason-of.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { startBooks } from "./running-books.ts";
import "../gateway/as-own-user.ts";

const { at, client, url, restart, notes, checkpointPast, pruneNode } = await startBooks();
const books = () => openLedger(url()).books;
const get = (path: string) => fetch(`${url()}/v1/books/${path}`);
const json = async (path: string) => JSON.parse(await (await get(path)).text());
const bookOf = (name: string) => ({ keeper: client.principal(), name, decimals: 2 });
const accounts = ["Assets:Bank", "Assets:Bank:Old", "Assets Other", "Income:Sales"];
const posted: (NewPosting & { index: number })[] = [];
let atLeast = 0;

async function open(name: string, by = client): Promise<void> {
  const args = { book: { keeper: by.principal(), name }, code: "USD", decimals: 2 };
  atLeast = (await by.call("std/books", "open", { args })).index;
}

async function post(name: string, postings: readonly NewPosting[]): Promise<void> {
  const results = await client.sendAll(postings.map((one) => postingCall(bookOf(name), one)));
  for (const [i, one] of postings.entries()) {
    if (!results[i]?.ok) throw new Error(results[i]?.text);
    atLeast = Math.max(atLeast, results[i].index);
    if (name === "trade") posted.push({ ...one, index: results[i].index });
  }
}

const transfer = (ref: string, day: string, amount: string, memo = "", to = "Assets:Bank"): NewPosting => ({
  ref,
  day,
  memo,
  legs: [
    { account: to, amount },
    { account: "Income:Sales", amount: `-${amount}` },
  ],
});

const anyDay = fc.integer({ min: -70, max: 70 }).map((day) => new Date(day * 86_400_000).toISOString().slice(0, 10));

function expected(account: string, from = "1000", to = "9999") {
  const legs = posted
    .toSorted((a, b) => a.day.localeCompare(b.day) || a.index - b.index)
    .flatMap((one) => one.legs.filter((leg) => leg.account === account).map((leg) => ({ ...one, ...leg })));
  const sum = (some: typeof legs) =>
    showAmount(
      some.reduce((all, { amount }) => all + (readAmount(amount, 2) ?? 0n), 0n),
      2,
    );
  const lines = legs
    .map(({ index, day, ref, amount }, i) => ({ index, day, ref, amount, balance: sum(legs.slice(0, i + 1)) }))
    .filter(({ day }) => from <= day && day <= to);
  return {
    opening: sum(legs.filter(({ day }) => day < from)),
    lines,
    closing: sum(legs.filter(({ day }) => day <= to)),
  };
}

async function stated(account: string, from?: string, to?: string) {
  const { opening, lines, closing } = await books().statement("trade", account, { from, to, atLeast });
  return { opening, lines: lines.map(({ memo: _, others: __, time: ___, signers: ____, ...line }) => line), closing };
}

test.serial("without the module there are no books", async (t) => {
  t.deepEqual((await books().list({ atLeast: 1 })).books, []);
  await t.throwsAsync(books().balances("trade"), { code: "not-found", message: /has not published/ });
  await client.send(
    encodeContractCommand({ kind: "publish", path: "std/books", source: standardSource("std/books")?.text ?? "" }),
  );
  await open("trade");
});

test.serial("statements and balances of any period agree with the postings, in whatever order they came", async (t) => {
  const leg = fc.tuple(fc.constantFrom(...accounts), fc.bigInt(-(10n ** 25n), 10n ** 25n));
  const drawn = await fc.sample(fc.tuple(anyDay, fc.array(leg, { minLength: 1, maxLength: 4 })), seededRuns(150));
  await post(
    "trade",
    drawn.map(([day, legs], i) => {
      const all = [...legs, ["Income:Sales", -legs.reduce((sum, [, units]) => sum + units, 0n)] as const];
      return { ref: `r${i}`, day, legs: all.map(([account, units]) => ({ account, amount: showAmount(units, 2) })) };
    }),
  );
  const agrees = async (account: string, days: string[]) => {
    const [from, to] = days.toSorted();
    t.deepEqual(await stated(account, from, to), expected(account, from, to));
    const { balances } = await books().balances("trade", { at: to });
    t.is(balances.find((one) => one.account === account)?.balance, expected(account, from, to).closing);
    const inPeriod = posted.filter(({ day }) => (from ?? "") <= day && day <= (to ?? "9999"));
    const journal = [];
    for await (const one of books().journal("trade", { from, to })) journal.push(one);
    t.deepEqual(
      journal.map(({ index, ref, day, legs }) => ({ index, ref, day, legs })),
      inPeriod.toSorted((a, b) => a.day.localeCompare(b.day) || a.index - b.index),
    );
    const { opening, lines, closing } = expected(account, from, to);
    const [debits, credits] = [false, true].map((isCredit) =>
      showAmount(
        lines.reduce(
          (sum, { amount }) => sum + (amount.startsWith("-") === isCredit ? (readAmount(amount, 2) ?? 0n) : 0n),
          0n,
        ),
        2,
      ),
    );
    const period = await books().balances("trade", { from: from ?? "1000-01-01", to });
    t.like(
      period.balances.find((one) => one.account === account),
      { opening, debits, credits, balance: closing },
    );
  };
  await fc.assert(
    fc.property(fc.constantFrom(...accounts), fc.array(anyDay, { maxLength: 2 }), agrees),
    seededRuns(30),
  );
  const february = await books().statement("trade", "Income:Sales", { month: "1970-02" });
  t.like(february, {
    from: "1970-02-01",
    to: "1970-02-28",
    closing: expected("Income:Sales", "1000", "1970-02-28").closing,
  });
});

test.serial("balances come in the order of a tree, add up by depth, and are found by a part of the name", async (t) => {
  const names = async (options: object) =>
    (await books().balances("trade", options)).balances.map((one) => one.account);
  t.deepEqual(await names({}), accounts);
  t.deepEqual(await names({ search: "bANK" }), accounts.slice(0, 2));
  const [bank, old] = accounts.map((one) => readAmount(expected(one).closing, 2) ?? 0n);
  const [top] = (await books().balances("trade", { depth: 1 })).balances;
  t.deepEqual(top, { account: "Assets", balance: showAmount((bank ?? 0n) + (old ?? 0n), 2) });
  await t.throwsAsync(books().balances("trade", { At: "1970-01-01" } as object), { instanceOf: TypeError });
});

test.serial("a journal refuses an unknown option", async (t) => {
  await t.throwsAsync(Array.fromAsync(books().journal("trade", { colour: "red" } as object)), { message: /^colour/ });
});

test.serial("all pages of a statement are of one index, while earlier days get new postings", async (t) => {
  const before = expected("Assets:Bank");
  const lines = [];
  for (let after = ""; ;) {
    const page = await json(`trade/statement?account=Assets:Bank&limit=20${after}`);
    lines.push(...page.lines.map(({ balance }: { balance: string }) => balance));
    t.is(page.closing, before.closing);
    if (page.next === null) break;
    t.like(await json(`trade/statement?account=Income:Sales&after=${page.next}`), { code: "malformed" });
    await post("trade", [transfer(`a${atLeast}`, "1969-01-01", "1.00"), transfer(`b${atLeast}`, "1970-03-11", "2.00")]);
    after = `&after=${page.next}&atLeast=${atLeast}`;
  }
  t.deepEqual(
    lines,
    before.lines.map(({ balance }) => balance),
  );
});

test.serial("a report up to an index equals the one that was made at that index", async (t) => {
  await open("past");
  await post("past", [transfer("a", "1970-01-20", "5.00"), transfer("b", "1970-02-10", "7.00")]);
  const paths = ["", "month=1970-02", "from=1970-02-05&to=1970-02-15"]
    .flatMap((period) => ["statement?account=Assets:Bank", "journal?", "balances?"].map((one) => `${one}&${period}`))
    .concat(["balances?at=1970-02-12", "balances?depth=1"]);
  const read = async (path: string, more: string) => json(`past/${path}&${more}`);
  const before = await Promise.all(paths.map((path) => read(path, `atLeast=${atLeast}`)));
  const days = ["1970-01-01", "1970-02-01", "1970-02-11", "1970-02-20", "1970-03-01"];
  await post("past", [
    ...days.map((day) => transfer(day, day, "1.00")),
    transfer("new", "1970-02-11", "2.00", "", "New"),
  ]);
  await post("trade", [transfer("other book", "1970-02-11", "3.00")]);
  const args = {
    book: { keeper: client.principal(), name: "past" },
    ref: "b",
    newRef: "undo",
    day: "1970-02-12",
    memo: "",
  };
  atLeast = (await client.call("std/books", "reverse", { args })).index;
  // Times arrive later, and `book` describes the present.
  const figures = (report: unknown) =>
    JSON.stringify(report, (name, value) => (["time", "book"].includes(name) ? undefined : value));
  for (const [i, path] of paths.entries())
    t.is(figures(await read(path, `upTo=${before[i].index}&atLeast=${atLeast}`)), figures(before[i]), path);
});

test.serial("all pages of a journal are of one index, and a download has them all", async (t) => {
  const before = posted.map(({ ref }) => ref);
  const refs = [];
  for (let after = `&atLeast=${atLeast}`; ;) {
    const page = await json(`trade/journal?limit=70${after}`);
    refs.push(...page.postings.map(({ ref }: NewPosting) => ref));
    if (page.next === null) break;
    t.like(await json(`trade/journal?search=r&after=${page.next}`), { code: "malformed" });
    await post("trade", [transfer(`c${atLeast}`, "1970-03-11", "2.00", "Green TEA")]);
    after = `&after=${page.next}&atLeast=${atLeast}`;
  }
  t.deepEqual(refs.sort(), before.sort());
  t.is((await json("trade/journal?search=n+tea")).postings.length, posted.length - before.length);
  const rows = (await (await get("trade/journal?format=csv&limit=7")).text()).trimEnd().split("\n").slice(1);
  t.is(rows.length, posted.flatMap(({ legs }) => legs).length);
  t.true(rows.every((row) => /,20\d\d-.*Z,client0$/.test(row)));
});

test.serial(
  "in CSV a memo stays text, amounts are plain numbers, and the last row has the closing balance",
  async (t) => {
    await open("a/b €");
    const memo = '=1+1;"x"\nstd/books.Line { account = "Bank", amount = 7 }';
    await post("a/b €", [transfer("+1", "2016-02-29", "1234.50"), transfer("@2", "2016-03-01", "0.05", memo, "-Bank")]);
    const answer = await get(
      `a%2Fb%20€/statement?account=Income:Sales&from=2016-03-01&format=csv&limit=1&atLeast=${atLeast}`,
    );
    const index = answer.headers.get("Juno-Index");
    t.is(answer.headers.get("Content-Disposition"), 'attachment; filename="a-b-Income-Sales-2016-03-01.csv"');
    const time = (await books().statement("a/b €", "-Bank", { timed: true })).lines[0]?.time;
    t.regex(time ?? "", /^20\d\d-.*Z$/);
    t.is(
      await answer.text(),
      `day,reference,memo,other_accounts,index,recorded,amount,balance\n2016-03-01,,Opening balance,,${index},,,-1234.50\n` +
        `2016-03-01,'@2,"'${memo.replaceAll('"', '""')}",'-Bank,${atLeast},${time},-0.05,-1234.55\n,,Closing balance,,${index},,,-1234.55\n`,
    );
    t.is(
      await (await get("a%2Fb%20€/balances?format=csv&depth=1")).text(),
      "account,balance\n'-Bank,0.05\nAssets,1234.50\nIncome,-1234.55\n",
    );
    const whole = await (await get("trade/statement?account=Assets:Bank&format=csv&limit=7")).text();
    t.is(whole.split("\n").length, expected("Assets:Bank").lines.length + 4);
  },
);

test.serial("a reference takes effect once through any client, and finds its posting and its reversal", async (t) => {
  const again = openLedger(url()).send(postingCall(bookOf("a/b €"), transfer("+1", "2016-02-29", "1234.5")));
  await t.throwsAsync(again, { message: /^Fault AlreadyPosted/ });
  const args = {
    book: { keeper: client.principal(), name: "a/b €" },
    ref: "+1",
    newRef: "..",
    day: "2016-04-01T00:00:00Z",
    memo: "",
  };
  const { index } = await client.call("std/books", "reverse", { args });
  const legs = [
    { account: "Assets:Bank", amount: "-1234.50" },
    { account: "Income:Sales", amount: "1234.50" },
  ];
  t.like(await books().posting("a/b €", "..", { atLeast: index }), { index, reverses: "+1", isReversed: false, legs });
  t.like(await books().posting("a/b €", "+1"), { day: "2016-02-29", reverses: null, isReversed: true });
  await t.throwsAsync(books().posting("a/b €", "none"), { code: "not-found" });
  t.throws(() => postingCall(bookOf("x"), transfer("1", "2016-01-01", "0.001")), { message: /at most 2 decimals/ });
});

test.serial("the largest posting is never shortened", async (t) => {
  await open("large");
  // Nodes print each of these characters as an escape.
  const nameOf = (i: number) => `${"\u00ad".repeat(38)}${1000 + i}`;
  const legs = Array.from({ length: 250 }, (_, i) => ({
    account: nameOf(i),
    amount: `${i % 2 ? "-" : ""}${"9".repeat(28)}.99`,
  }));
  const largest = { ref: "\u00ad".repeat(100), day: "9999-12-31", memo: "\u0001".repeat(2000), legs };
  const plain = legs.map((leg) => ({ ...leg, account: leg.account.replaceAll("\u00ad", "\u007f\u007f") }));
  await post("large", [largest]);
  t.like(await books().posting("large", largest.ref, { atLeast }), largest);
  await t.throwsAsync(post("large", [{ ...largest, legs: legs.toReversed() }]), { message: /AlreadyPosted/ });
  await t.throwsAsync(post("large", [{ ...largest, ref: "2", legs: plain }]), { message: /BadName/ });
});

test.serial("a name that two keepers use stays with the first, and wrong requests say what is wrong", async (t) => {
  await using other = await connect(at("client2/config.toml"));
  await open("large", other);
  t.like(await books().balances("large", { atLeast }), { book: { keeper: client.principal(), isFirst: true } });
  t.deepEqual((await books().balances("large", { keeper: other.principal() })).balances, []);
  for (const [path, detail] of [
    ["large/balances?keeper=ann", /^keeper/],
    ["large/balances?keeper={", /^keeper/],
    ["trade/balances?at=2016-02-30", /expected a day/],
    ["trade/statement?account=Nothing", /has no account "Nothing"/],
    ["trade/statement?account=A&month=2016-03&to=2016-03-05", /either/],
    ["trade/statement?account=A&from=2016-03-06&to=2016-03-05", /before/],
  ] as const)
    t.regex((await json(path)).detail, detail);
});

function damage(sql: string): void {
  using db = new DatabaseSync(at("gateway/books.sqlite"), { timeout: 5000 });
  db.exec(sql);
}

test.serial("a damaged file is never believed, and is computed again once", async (t) => {
  damage("DELETE FROM line WHERE entry % 2 = 0");
  await t.throwsAsync(stated("Income:Sales"), { code: "behind", message: /damaged/ });
  t.deepEqual(await stated("Income:Sales"), expected("Income:Sales"));
  t.is(notes.filter((note) => note.includes("books.sqlite is damaged")).length, 1);
  damage("DELETE FROM posting WHERE ref = 'r77'");
  t.like(await json("trade/journal"), { code: "internal" });
  damage("UPDATE posting SET body = replace(body, 'r1', 'r2')");
  await t.throwsAsync(stated("Income:Sales"), { code: "internal" });
  damage("DELETE FROM month WHERE month % 2 = 0");
  await t.throwsAsync(books().balances("trade", { at: "1969-12-31" }), { code: "internal" });
});

test.serial("a gateway without the log's beginning refuses the periods that need it, and only those", async (t) => {
  await post("trade", [transfer("last old day", "1970-03-12", "1.00")]);
  const checkpoint = await checkpointPast(atLeast);
  await pruneNode();
  await post("trade", [transfer("late", "1971-01-05", "3.00"), transfer("backdated", "1970-01-05", "4.00")]);
  await restart(() => {
    removeBooksFile(at("gateway/books.sqlite"));
    const results = openResults(at("gateway/results.sqlite"), accepted(readGenesisFile(at("genesis.json"))).clusterId);
    while (results.prune(checkpoint as LogIndex));
    results.close();
  });
  t.deepEqual(await stated("Assets:Bank", "1970-03-13"), expected("Assets:Bank", "1970-03-13"));
  await t.throwsAsync(stated("Assets:Bank", "1970-03-12"), { code: "gone", message: /up to 1970-03-12/ });
  await t.throwsAsync(stated("Assets:Bank:Old", "1970-01-01"), { code: "gone" });
  await t.throwsAsync(books().balances("trade", { at: "1970-01-01" }), { code: "gone" });
  for (const part of ["journal", "balances"]) {
    t.like(await json(`trade/${part}?from=1970-03-12`), { code: "gone" });
    t.like(await json(`trade/${part}?from=1970-03-13`), { from: "1970-03-13" });
  }
  t.deepEqual((await json("trade/references?refs=r1%0Anone")).used, [{ ref: "r1", isReversed: false, posting: null }]);
  await t.throwsAsync(books().posting("trade", "r1"), { code: "gone" });
  t.is(
    (await books().balances("trade", { at: "1970-12-31" })).balances[0]?.balance,
    expected("Assets:Bank", "1000", "1970-12-31").closing,
  );
});
