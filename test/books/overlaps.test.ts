/** A bank's row is skipped only if it is shown to be in the book. In doubt the import stops, and its advice leads to the true balance. */
import test from "ava";
import fc from "../properties.ts";
import { isLongForm, seededRuns } from "../search-size.ts";
import { bank, bookOpener } from "./bank-book.ts";
import { startBooks } from "./running-books.ts";
import { verbsOf } from "./verbs-of.ts";

const running = await startBooks();
const { books } = verbsOf(running);
const openBook = bookOpener(running);

const files = {
  ann: "Date,Description,Amount|@13,Florist,-22.00|@14,Lunch,-14.50|@20,Fuel,-60.00",
  "april-bakery":
    "Transaction Date,Post Date,Description,Amount|03/20/2025,03/21/2025,FUEL,-32.50|03/14/2025,03/16/2025,BAKERY,-2.90",
  "april-fare":
    "Transaction Date,Post Date,Description,Amount|03/20/2025,03/21/2025,FUEL,-32.50|03/14/2025,03/16/2025,CITY METRO,-2.90",
  "april-refund":
    "Transaction Date,Post Date,Description,Amount|03/20/2025,03/21/2025,FUEL,-32.50|03/02/2025,03/18/2025,BOOKSHOP,18.00",
  bob: "Date,Description,Amount|@13,Cinema,-26.00|@14,Chemist,-14.50|@21,Parking,-9.00",
  columns:
    "Date,Description,Debit,Credit,Balance|@13,Deposit,,300.00,1300.00|@14,Ferry,12.00,,1288.00|@15,Fuel,30.00,,1258.00",
  "dated-1":
    "Transaction ID,Date,Description,Amount|POS-@13-001,@13,Rent of the terminal,-7.00|POS-@14-001,@14,Bob,45.00",
  "dated-2": "Transaction ID,Date,Description,Amount|POS-@14-002,@14,Cem,45.00|POS-@15-001,@15,Refund to Dora,-15.00",
  "from-noon": "Date,Description,Amount,Balance|@14,Ferry,-12.00,1276.00|@15,Baker,-6.00,1270.00",
  "late-1":
    "Date,Description,Amount,Balance|@13,Deposit,300.00,1300.00|@30,Ferry,-12.00,1288.00|@31,Kiosk,-7.00,1281.00",
  "late-2":
    "Date,Description,Amount,Balance|2025-04-01,Baker,-6.00,1275.00|@29,Fuel,-30.00,1245.00|2025-04-02,Chemist,-10.00,1235.00",
  "letters-1": "Transaction ID,Date,Description,Amount|QGH7XK2LMN,@13,Fee,-7.00|QGJ2PW9RTS,@14,Bob,45.00",
  "letters-2": "Transaction ID,Date,Description,Amount|QGJ8ZV4KHY,@14,Cem,45.00|QGK1MN6XWU,@15,Refund to Dora,-15.00",
  march:
    "Transaction Date,Post Date,Description,Amount|03/15/2025,03/15/2025,CITY METRO,-2.90|03/14/2025,03/15/2025,GROCER,-41.10|03/14/2025,03/15/2025,CITY METRO,-2.90|03/02/2025,03/03/2025,BOOKSHOP,-18.00",
  sides:
    "Date,Description,Amount,Type|@13,Deposit,300.00,Credit|@14,Fuel,30.00,Debit|@15,Fee,5.00,Debit|@16,Fee reversed,-5.00,Debit",
  "terminal-1":
    "Transaction ID,Date,Description,Amount|70011,@13,Refund,-7.00|70012,@14,Card sale,12.00|70013,@15,Card sale,9.00",
  "terminal-2":
    "Transaction ID,Date,Description,Amount|81021,@13,Refund,-4.00|81022,@14,Card sale,12.00|81023,@15,Card sale,50.00",
  "two-fares":
    "Transaction Date,Post Date,Description,Amount|03/14/2025,03/17/2025,CITY METRO,-2.90|03/15/2025,03/16/2025,GROCER,-41.10|03/14/2025,03/15/2025,CITY METRO,-2.90",
  "until-noon": "Date,Description,Amount,Balance|@13,Deposit,300.00,1300.00|@14,Ferry,-12.00,1288.00",
  voucher: "Transaction ID,Date,Description,Amount|5531,@14,Landlord,-800.00|5532,@15,Baker,-30.00",
};
const ids = "Transaction ID,Date,Description,Amount";
const plain = "Date,Description,Amount";

async function bookWithOpening() {
  const book = await openBook();
  await book.post("@01", "OPEN", "Bank=1000", "Equity=-1000");
  return book;
}

const advisedFlags = (stderr) => /If it is another one, add (.*)/.exec(stderr)?.[1].split(" ");

for (const [first, second, balance, message, ...flags] of [
  ["dated-1", "dated-2", 68, /New, although/],
  ["dated-1", "dated-2", 68, /--postings 2/, "--allow-similar"],
  ["letters-1", "letters-2", 68, /New, although/],
  ["terminal-1", "terminal-2", 72, /New, although/],
  ["march", "april-refund", -79.4, /--postings 2/],
  ["late-1", "late-2", 235, /warning: .* lacks an opening balance/],
]) {
  test.serial(`${[first, second, ...flags].join(", ")}: each payment is imported once`, async (t) => {
    const book = await openBook();
    await book.load(files[first], ...bank);
    const { code, stderr } = await book.load(files[second], ...bank, ...flags);
    t.regex(stderr, message);
    t.deepEqual([code, await book.balance()], [0, balance], stderr);
    for (const name of [first, second]) {
      const again = await book.load(files[name], ...bank, ...flags);
      t.regex(again.stdout, / 0 new/, again.stderr);
    }
  });
}

for (const [name, first, second, line, balance, ...flags] of [
  ["an equal fare on the next statement", files.march, files["april-fare"], 3, -100.3],
  ["the same with --allow-similar", files.march, files["april-fare"], 3, -100.3, "--allow-similar"],
  ["an equal amount on the next statement", files.march, files["april-bakery"], 3, -100.3],
  ["an equal amount on a second card", files.ann, files.bob, 3, -146],
  [
    "one equal amount with another text",
    `${plain}|@12,Tea,-1|@14,Lunch,-5`,
    `${plain}|@14,Chemist,-5|@15,Bus,-2`,
    2,
    -13,
  ],
  ["a day's only fare", `${plain}|@14,Metro,-3|@15,Shop,-9`, `${plain}|@14,Metro,-3|@20,Fuel,-30`, 2, -45],
]) {
  test.serial(`${name} stops the import, and the advice leads to the true balance`, async (t) => {
    const book = await openBook();
    await book.load(first, ...bank);
    const before = await book.balance();
    const { code, stderr } = await book.load(second, ...bank, ...flags);
    t.regex(stderr, new RegExp(`line ${line}, .* the book has this amount on this day`));
    t.deepEqual([code, await book.balance()], [2, before]);
    t.like(await book.load(second, ...bank, ...advisedFlags(stderr)), { code: 0 });
    t.regex((await book.load(second, ...bank, ...advisedFlags(stderr))).stdout, / 0 new/);
    t.regex((await book.load(first, ...bank)).stdout, / 0 new/);
    t.is(await book.balance(), balance);
  });
}

test.serial(
  "in a true overlap, only the doubtful row is named, and no flag is advised that doubles the others",
  async (t) => {
    const book = await openBook();
    const shared = `${plain}|@15,Tea,-1|@16,Bus,-2`;
    await book.load(`${shared}|@14,Metro,-3|@14,Shop,-9`, ...bank);
    const { stderr } = await book.load(`${shared}|@17,Fuel,-30|@14,Metro,-3`, ...bank);
    t.regex(stderr, /line 5, .* enter it with juno books post --allow-similar.*\n.* has 1 mistake/);
    await book.load(`${shared}|@17,Fuel,-30`, ...bank);
    await book.post("@14", "FARE", "Unsorted=3", "Bank=-3", "--allow-similar");
    t.is(await book.balance(), -48);
  },
);

test.serial("on days that another card shares, an import can be resumed, and an export extended", async (t) => {
  const rows = ["@13,Tea,-1", "@13,Bus,-2", "@14,Shop,-4", "@14,Fuel,-8", "@15,Fee,-16", "@16,Rent,-32"];
  const otherCard = `${plain}|@13,Cinema,-100|@14,Chemist,-200`;
  const book = await openBook();
  const load = (part) => book.load([plain, ...part].join("|"), ...bank);
  await book.load(otherCard, ...bank);
  await load(rows.slice(0, 3));
  t.regex((await load(rows.slice(0, 5))).stdout, /2 new, 3 already/);
  await book.load(`${plain}|@13,Taxi,-400`, ...bank);
  t.regex((await load(rows)).stdout, /1 new, 5 already/);
  t.is(await book.balance(), -763);
});

test.serial("another card's fare stays in doubt, even if it follows this card's rows in the log", async (t) => {
  const book = await openBook();
  const known = `${plain}|@12,Tea,-5|@13,Bus,-2|@14,Shop,-4`;
  await book.load(known, ...bank);
  await book.load(`${plain}|@14,Metro,-3|@14,Chemist,-20`, ...bank);
  const { stderr } = await book.load(`${known}|@14,Metro,-3|@15,Fuel,-8`, ...bank);
  t.regex(stderr, /line 5, .* another card.*\n.* has 1 mistake/);
});

for (const [name, first, second, line] of [
  [
    "two cards that share a fare and a subscription",
    "@03,Metro,-3|@05,Films,-13|@07,Grocer,-41|@09,Fuel,-30",
    "@03,Metro,-3|@05,Films,-13|@08,Chemist,-9|@10,Books,-20",
    2,
  ],
  [
    "an overlap whose only new row is an equal fare",
    "@14,Grocer,-41|@14,Metro,-3|@14,Books,-20",
    "@14,Books,-20|@14,Metro,-3",
    3,
  ],
]) {
  test.serial(`${name}: no fare is dropped in silence`, async (t) => {
    const book = await openBook();
    await book.load(`${plain}|${first}`, ...bank);
    const { code, stderr } = await book.load(`${plain}|${second}`, ...bank);
    t.regex(stderr, new RegExp(`line ${line}, .* another card or statement`));
    t.is(code, 2);
  });
}

test.serial("the advice to delete a row does not let an equal row take its place", async (t) => {
  const book = await openBook();
  await book.load(`${plain}|@12,Cinema,-20|@12,Tea,-1|@14,Metro,-3`, ...bank);
  const { stderr } = await book.load(`${plain}|@12,Tea,-1|@14,Metro,-3|@14,Metro,-3`, ...bank, "--allow-repeats");
  t.regex(stderr, /line 2, .* delete the row\. .*\n.*line 3, .* delete the row and all others with its day and amount/);
});

test.serial("the form of a reference does not decide whether a payment was entered by hand", async (t) => {
  for (const ref of ["2041", "BILL-1"]) {
    const book = await bookWithOpening();
    await book.post("@14", ref, "Rent=800", "Bank=-800");
    t.regex((await book.load(files.voucher, ...bank)).stderr, /Skipped/);
    t.is(await book.balance(), 170);
  }
  const book = await openBook();
  await book.post("@14", "2041", "Bank=-800", "Rent=800");
  t.regex((await book.load(files.voucher, ...bank)).stderr, /line 2.*"2041", but the import cannot tell/);
  t.is(await book.balance(), -800);
});

test.serial("a row that version 0.6 has skipped is not posted unasked when its file is imported again", async (t) => {
  const book = await openBook();
  await book.load(files["letters-1"], ...bank);
  await book.load(files["letters-2"].replace(/\|[^|]*Cem[^|]*/, ""), ...bank);
  const { code, stderr } = await book.load(files["letters-2"], ...bank);
  t.deepEqual([code, await book.balance()], [2, 23]);
  await book.load(files["letters-2"], ...bank, ...advisedFlags(stderr));
  t.is(await book.balance(), 68);
});

test.serial("identifiers that were prefixed or renumbered double nothing", async (t) => {
  const book = await openBook();
  await book.load(files["terminal-1"], ...bank);
  t.like(await book.load(`${ids}|70012,@14,Card sale,12|7,@16,Fee,-1`, ...bank, "--prefix", "A-"), { code: 2 });
  t.like(await book.load(files["terminal-1"].replaceAll("700", "900"), ...bank), { code: 2 });
  t.is(await book.balance(), 14);
});

test.serial("a column of sides is ignored only if it repeats the signs", async (t) => {
  const book = await openBook();
  t.regex((await book.load(files.sides, ...bank)).stderr, /looks like a side; add --column side=4.*\nNothing was sent/);
  await book.load(files.sides, ...bank, "--column", "side=4", "--money-in", "credit", "--minus", "reverse");
  t.is(await book.balance(), 270);
  await book.load(`${plain},Type|@20,Pay,7,Credit|@21,Tea,-2,Debit|@22,Cash,1,Deposit`, ...bank);
  t.is(await book.balance(), 276);
});

test.serial("the wrong direction stops if the opening balance shows it, and never agrees", async (t) => {
  const book = await bookWithOpening();
  const wrong = [...bank, "--money-in", "debit"];
  t.regex((await book.load(files.columns, ...wrong)).stderr, /only in the other direction.*\nNothing was sent/);
  t.regex((await book.load(files.columns, ...bank, "--money-in", "credit")).stderr, /agrees/);
  t.is(await book.balance(), 1258);
  const { stderr } = await (await openBook()).load(files.columns.replaceAll(/,1(\d{3})/g, ",$1"), ...wrong);
  t.regex(stderr, /only with the opposite sign/);
  t.notRegex(stderr, /agrees/);
});

test.serial("a file that may end within a day is not said to agree", async (t) => {
  const book = await bookWithOpening();
  await book.load(files["from-noon"], ...bank);
  const { stderr } = await book.load(files["until-noon"], ...bank);
  t.regex(stderr, /warning: line 3 .* may be another payment/);
  t.notRegex(stderr, /agrees/);
});

test.serial("equal rows are two payments if their days of posting differ", async (t) => {
  const book = await openBook();
  for (const posted of ["03/15/2025", ""])
    t.regex((await book.load(files["two-fares"].replace("03/17/2025", posted), ...bank)).stderr, /equals line 2/);
  t.like(await book.load(files["two-fares"], ...bank), { code: 0 });
  t.is(await book.balance(), -46.9);
});

test.serial("an undo of a wide range takes back the file's own postings, and names those that stay", async (t) => {
  const book = await openBook();
  await book.load(files["letters-1"], ...bank);
  await book.post("@14", "BILL-1", "Rent=800", "Bank=-800");
  const { file } = await book.load(files["letters-2"], ...bank);
  const { code, stderr } = await books("undo", book.name, file, "--entries", "1-100000", ...bank);
  t.regex(stderr, /warning: .*"BILL-1", "QGJ2PW9RTS", "QGH7XK2LMN", which the file lacks/);
  t.deepEqual([code, await book.balance()], [0, -762]);
});

test.serial("an undo of a wide range leaves a payment that was entered by hand", async (t) => {
  const book = await openBook();
  await book.post("@14", "BILL-1", "Rent=800", "Bank=-800");
  const { file } = await book.load(files.voucher, ...bank);
  const { code } = await books("undo", book.name, file, "--entries", "1-100000", ...bank);
  t.deepEqual([code, await book.balance()], [0, -800]);
});

test.serial("statements of two cards, cut by days of posting that lag, leave the true balance", async (t) => {
  const visit = fc.record({ card: fc.nat(1), day: fc.nat(2), lag: fc.nat(2), fares: fc.nat(2) });
  const statement = fc.record({ card: fc.nat(1), cuts: fc.tuple(fc.nat(4), fc.nat(4)), isNewestFirst: fc.boolean() });
  const seen = { stops: 0, overlaps: 0 };
  const holds = fc.asyncProperty(
    fc.array(visit, { minLength: 8, maxLength: 10 }),
    fc.array(statement, { minLength: 5, maxLength: 5 }),
    async (visits, statements) => {
      // Fares come with a purchase of its own amount. Statements that share nothing but equal fares look like an overlap to any reader.
      const truth = visits
        .flatMap(({ card, day, lag, fares }, i) =>
          [[`Shop ${i}`, -10 - i], ...Array(fares).fill(["Metro", -3])].map(([text, amount], n) => ({
            id: `POS-@1${day}-${i + 1}${n}`,
            posted: day + lag,
            ...{ card, day, text, amount },
          })),
        )
        .sort((a, b) => a.posted - b.posted);
      for (const idTitle of ["Transaction ID", "Unread"]) {
        const book = await openBook();
        const inBook = new Set();
        const load = (part, ...flags) => {
          const rows = part.map((row) => `${row.id},@1${row.day},@1${row.posted},${row.text},${row.amount}`);
          const text = [`${idTitle},Transaction Date,Post Date,Description,Amount`, ...rows].join("|");
          return book.load(text, ...bank, "--allow-repeats", ...flags);
        };
        for (const { card, cuts, isNewestFirst } of statements) {
          const part = truth.filter(
            (row) => row.card === card && Math.min(...cuts) <= row.posted && row.posted <= Math.max(...cuts),
          );
          if (part.length === 0) continue;
          if (isNewestFirst) part.reverse();
          const fresh = part.filter((row) => !inBook.has(row));
          let ended = await load(part);
          if (ended.code === 0 && fresh.length < part.length) seen.overlaps++;
          if (ended.code !== 0) {
            seen.stops++;
            t.regex(ended.stderr, /If it is the same payment, delete the row/);
            if (fresh.length === 0) continue;
            if (fresh.length < part.length) ended = await load(fresh);
            if (ended.code !== 0) ended = await load(fresh, ...advisedFlags(ended.stderr));
          }
          for (const row of fresh) inBook.add(row);
          const sum = inBook.values().reduce((total, { amount }) => total + amount, 0);
          t.deepEqual([ended.code, await book.balance()], [0, sum], ended.stderr);
        }
      }
    },
  );
  await fc.assert(holds, { ...seededRuns(isLongForm ? 4 : 2), endOnFailure: true });
  t.true(seen.stops > 0 && seen.overlaps > 0, "the histories have both doubts and overlaps");
});

const settled = ["a91f03,@10,Salary,2000", "b27c44,@11,Rent,-800", "c3d9e0,@12,Grocer,-54.10"];
const pending = "e10a77,@14,Airline,-189";

test.serial("a changed identifier stops the import, unless the file also has the old one", async (t) => {
  const book = await openBook();
  const load = (rows) => book.load([ids, ...rows].join("|"), ...bank);
  await load([...settled, pending]);
  const booked = [...settled, "f58e21,@14,Airline,-189", "0d44b1,@17,Fuel,-60"];
  for (const rows of [booked, booked.toReversed(), booked.with(2, "77aa01,@12,Market,-54.10")]) {
    const { code, stderr } = await load(rows);
    t.regex(stderr, /"e10a77", but the import cannot tell/);
    t.deepEqual([code, await book.balance()], [2, 956.9]);
  }
  t.deepEqual([(await load(booked.toSpliced(3, 1))).code, await book.balance()], [0, 896.9]);
  t.deepEqual([(await load([...booked, pending])).code, await book.balance()], [0, 707.9]);
});

test.serial("a row stops the import if both its identifier and its day may have changed", async (t) => {
  const book = await openBook();
  const load = (rows, ...flags) => book.load([ids, ...settled, ...rows].join("|"), ...bank, ...flags);
  const bookedOn = (day) => [`f58e21,@${day},Airline,-189`, "0d44b1,@17,Fuel,-60"];
  await load([pending]);
  for (const day of [13, 15, 21]) {
    const { code, stderr } = await load(bookedOn(day));
    t.regex(stderr, /line 5, .* on 2025-03-14 as "e10a77", which the file lacks/);
    t.deepEqual([code, await book.balance()], [2, 956.9]);
    const allowed = await load(bookedOn(day), "--check", ...advisedFlags(stderr));
    t.regex(allowed.stderr, /warning: line 5 counts as new, but may be the book's "e10a77"/);
    t.is(allowed.code, 0);
  }
  for (const rows of [bookedOn(22), ["f58e21,@15,Airline,-195"]]) {
    const { code, stderr } = await load(rows, "--check");
    t.regex(stderr, /warning: the file lacks the book's "e10a77" of 2025-03-14/);
    t.notRegex(stderr, /counts as new/);
    t.is(code, 0);
  }
  await book.reverse("@14", "e10a77");
  t.deepEqual([(await load(bookedOn(15))).code, await book.balance()], [0, 896.9]);
});

test.serial("an equal amount on another day stops nothing if the book shows a second card", async (t) => {
  const book = await openBook();
  await book.load([ids, ...settled].join("|"), ...bank);
  await book.load(`${ids}|901,@11,Tea,-1|902,@12,Bus,-2|903,@13,Shop,-4|904,@14,Metro,-3`, ...bank);
  const { code, stderr } = await book.load([ids, ...settled, "f58e21,@15,Metro,-3"].join("|"), ...bank);
  t.regex(stderr, /warning: line 5 counts as new.*\nwarning: the file lacks 3 of the book's payments/);
  t.deepEqual([code, await book.balance()], [0, 1132.9]);
});

test.serial("pending payments that are booked on any day under new identifiers are posted once", async (t) => {
  const lags = fc.array(fc.option(fc.integer({ min: -2, max: 7 }), { freq: 3 }), { minLength: 1, maxLength: 4 });
  const holds = fc.asyncProperty(lags, fc.boolean(), async (days, isNewestFirst) => {
    const book = await openBook();
    const load = (rows) => book.load([ids, ...rows].join("|"), ...bank);
    const rowOf = (lag, i) => `${lag === null ? 50 : 61}${i}x,@${14 + lag},Shop ${lag},-${10 + i}`;
    await load([...settled, ...days.map((_, i) => rowOf(null, i))]);
    const before = await book.balance();
    const rows = [...settled, ...days.map(rowOf), "0d44b1,@22,Fuel,-60"];
    if (isNewestFirst) rows.reverse();
    const { code, stderr } = await load(rows);
    t.is(code, days.every((lag) => lag === null) ? 0 : 2, stderr);
    t.like(await load(rows.filter((_, i) => !stderr.includes(`line ${i + 2}, `))), { code: 0 });
    t.is((await book.balance()).toFixed(2), (before - 60).toFixed(2));
  });
  await fc.assert(holds, { ...seededRuns(isLongForm ? 6 : 2), endOnFailure: true });
});

const month = ["@03,Fuel,-40", "@18,Tea,-3", "@20,Soap,-5"];
const firstRows = (count) => [plain, ...month.slice(0, count)].join("|");
const rent = `${ids}|881200,@03,Fuel,-40|881201,@14,Landlord,-800|881202,@18,Tea,-3`;

for (const [balance, opening, posting, ...exports] of [
  [957, "@03", undefined, firstRows(1), firstRows(2)],
  [752, "2025-02-28", ["@10", "CHQ-7", "Bank=-200", "Repairs=200"], firstRows(2), firstRows(3)],
  [752, "2025-02-28", ["@10", "100207", "Bank=-200", "Unsorted=200"], firstRows(2), firstRows(3)],
  [157, "2025-02-28", ["@14", "RENT-3", "Bank=-800", "Rent=800", "--memo", "March rent"], rent],
]) {
  test.serial(`a posting by hand stops no ordinary import: ${posting?.[1] ?? "OPEN"}`, async (t) => {
    const book = await openBook();
    await book.post(opening, "OPEN", "Bank=1000", "Equity=-1000");
    if (posting !== undefined) await book.post(...posting);
    for (const text of exports) t.like(await book.load(text, ...bank), { code: 0 });
    t.is(await book.balance(), balance);
  });
}

test.serial("a row is named if it may be a cheque that was entered on an earlier day", async (t) => {
  const book = await bookWithOpening();
  await book.post("@10", "CHQ-7", "Bank=-200", "Repairs=200");
  const { code, stderr } = await book.load(`${firstRows(1)}|@12,Cheque 7,-200`, ...bank, "--check");
  t.regex(stderr, /warning: line 3 counts as new, but may be the book's "CHQ-7"/);
  t.is(code, 0);
});

test.serial("an import with another counterpart is not taken for postings by hand", async (t) => {
  for (const name of ["dated", "letters", "terminal"]) {
    const book = await openBook();
    await book.load(files[`${name}-1`], "--account", "Bank", "--counterpart", "Sales");
    t.like(await book.load(files[`${name}-2`], ...bank), { code: 2 });
  }
});

/** Five days, each with a purchase and up to two equal fares. */
const week = fc
  .array(fc.record({ fares: fc.constantFrom(2, 2, 1, 0), position: fc.nat(2) }), { minLength: 5, maxLength: 5 })
  .map((days) => {
    let balance = 1000;
    return days.flatMap(({ fares, position }, day) =>
      Array(fares)
        .fill(["Metro", -3])
        .toSpliced(position, 0, [`Shop ${day}`, -20.5 - day])
        .map(([text, amount], n) => {
          balance += amount;
          return { id: `7${day}a${n}`, day, text, amount, balance };
        }),
    );
  });
const forms = ["Unread,Date,Description,Amount", "Unread,Date,Description,Amount,Balance", ids];
const sumOf = (rows) => rows.reduce((total, { amount }) => total + amount, 0);

function loadRows(book, titles, rows) {
  const cells = rows.map(({ id, day, text, amount, balance }) => [id, `@1${day}`, text, amount, balance]);
  const lines = cells.map((row) => row.slice(0, titles.split(",").length).join());
  return book.load([titles, ...lines].join("|"), ...bank, "--allow-repeats");
}

test.serial("growing exports among postings by hand stop exactly if an identifier has changed", async (t) => {
  const step = fc.record({
    back: fc.nat(2),
    isRebooked: fc.boolean(),
    isByHand: fc.boolean(),
    isNewestFirst: fc.boolean(),
  });
  let stops = 0;
  const holds = fc.asyncProperty(week, fc.array(step, { minLength: 5, maxLength: 5 }), async (history, steps) => {
    for (const titles of forms) {
      const book = await openBook();
      const truth = structuredClone(history);
      await book.post("@10", "OPEN", "Bank=1000", "Equity=-1000");
      // Balances would show that the bank lacks this cheque.
      const cheque = titles.endsWith("Balance") ? 0 : 200;
      if (cheque > 0) await book.post("@12", "CHQ-7", `Bank=-${cheque}`, `Repairs=${cheque}`);
      for (const [day, { back, isRebooked, isByHand, isNewestFirst }] of steps.entries()) {
        const part = truth.filter((row) => day - back <= row.day && row.day <= day);
        const purchase = part.findLast(({ text }) => text !== "Metro");
        purchase.isByHand = isByHand;
        if (isByHand)
          await book.post(`@1${day}`, `BILL-${day}`, `Bank=${purchase.amount}`, `Goods=${-purchase.amount}`);
        const shared = part.filter((row) => row.day < day && !row.isByHand && !row.isChanged);
        const rebooked = shared.findLast(({ text }) => text !== "Metro");
        if (titles === ids && isRebooked && rebooked && shared.length > 1)
          Object.assign(rebooked, { id: `9${day}f`, isChanged: true });
        // Without a shared identifier, nothing distinguishes a changed one from a second payment.
        const rows = part.filter((row) => shared.length > 0 || !row.isChanged);
        if (isNewestFirst) rows.reverse();
        let ended = await loadRows(book, titles, rows);
        if (rows.some((row) => row.isChanged)) {
          stops++;
          t.is(ended.code, 2);
          ended = await loadRows(
            book,
            titles,
            rows.filter((row) => !row.isChanged),
          );
        }
        const balance = 1000 - cheque + sumOf(truth.filter((row) => row.day <= day));
        t.deepEqual([ended.code, await book.balance()], [0, balance], `${titles}\n${ended.stderr}`);
      }
    }
  });
  await fc.assert(holds, { ...seededRuns(isLongForm ? 4 : 2), endOnFailure: true });
  t.true(stops > 0, "the histories have changed identifiers");
});

test.serial("pages in either order lose no fare unnamed, and stop only if the cut leaves a doubt", async (t) => {
  let lost = 0;
  const holds = fc.asyncProperty(
    week,
    fc.integer({ min: 3, max: 5 }),
    fc.boolean(),
    async (truth, size, isNewestFirst) => {
      const rows = isNewestFirst ? truth.toReversed() : truth;
      for (const titles of forms) {
        const book = await bookWithOpening();
        for (let at = 0; at < rows.length; at += size) {
          const page = rows.slice(at, at + size);
          const hasTwin = (row) =>
            titles !== ids && rows.slice(0, at).some(({ day, amount }) => day === row.day && amount === row.amount);
          const before = await book.balance();
          const { code, stderr } = await loadRows(book, titles, page);
          const named = [...stderr.matchAll(/warning: line (\d+) is taken/g)].map(([, line]) => page[line - 2]);
          lost += named.length;
          // With balances, a later payment of the page's last day looks like one whose amount the bank has changed.
          const endsWithinDay = titles.endsWith("Balance") && isNewestFirst && rows[at - 1]?.day === page[0].day;
          t.true(code === 0 || page.some(hasTwin) || endsWithinDay, `${titles}\n${stderr}`);
          t.is(await book.balance(), code === 0 ? before + sumOf(page) - sumOf(named) : before, stderr);
          if (code !== 0) break;
        }
      }
    },
  );
  await fc.assert(holds, { ...seededRuns(isLongForm ? 6 : 2), endOnFailure: true });
  t.true(lost > 0, "some pages end between equal fares");
});
