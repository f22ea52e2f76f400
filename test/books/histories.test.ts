/** Generated exports, cut anywhere and imported in any order, give the true balance, at once or by the advice of a stop. */
import test from "ava";
import { shiftDay } from "../../cli/books/days.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { bank, bookOpener } from "./bank-book.ts";
import { bankHistory, openingCents } from "./bank-histories.ts";
import { importAsAdvised } from "./follow-advice.ts";
import { isInvisible, isOrdinary, knowledgeOf } from "./judge-history.ts";
import { startBooks } from "./running-books.ts";
import "../gateway/as-own-user.ts";

const openBook = bookOpener(await startBooks());

test.serial("two overlapping exports leave the true balance, and ordinary ones need no flag", async (t) => {
  const seen = { passed: 0, stopped: 0, invisible: 0 };
  const holds = fc.property(bankHistory, async (history) => {
    const book = await openBook();
    const first = history.textOf(history.files[0]);
    const opening = history.form === "balances" ? openingCents / 100 : 0;
    if (opening > 0 && !history.isNewerFirst) await book.post("@01", "OPEN", `Bank=${opening}`, `Equity=${-opening}`);
    t.like(await book.load(first, ...bank, "--allow-repeats"), { code: 0 });
    const { marked, ...knowledge } = knowledgeOf(history);
    const lacking = opening > 0 && history.isNewerFirst ? opening : undefined;
    const stops = await importAsAdvised(book, marked, { ...knowledge, opening: lacking }, "--allow-repeats");
    const shown = [first, marked, ...stops].join("\n");
    const cents = Math.round(-100 * (await book.balance("Unsorted")));
    if (cents !== history.cents) {
      seen.invisible++;
      t.true(isInvisible(history), shown);
    } else seen[stops.length === 0 ? "passed" : "stopped"]++;
    if (isOrdinary(history)) t.is(stops.length, 0, shown);
  });
  await fc.assert(holds, { ...seededRuns(60), endOnFailure: true });
  t.log(seen);
  t.true(seen.passed > 0 && seen.stopped > seen.invisible);
});

type Payment = { readonly id: string; readonly day: number; readonly text: string; readonly amount: number };

function sumOf(payments: Iterable<Payment>): number {
  return Iterator.from(payments).reduce((sum, { amount }) => sum + amount, 0);
}

test.serial("statements of two cards, cut by days of posting that lag, leave the true balance", async (t) => {
  const visit = fc.record({ card: fc.nat(1), day: fc.nat(2), lag: fc.nat(2), fares: fc.nat(2) });
  const statement = fc.record({ card: fc.nat(1), cuts: fc.tuple(fc.nat(4), fc.nat(4)), isNewestFirst: fc.boolean() });
  let stops = 0;
  const holds = fc.property(
    fc.array(visit, { minLength: 8, maxLength: 10 }),
    fc.array(statement, { minLength: 5, maxLength: 5 }),
    async (visits, statements) => {
      // Fares come with a purchase of its own amount. Statements that share nothing but equal fares look like an overlap to any reader.
      const truth = visits
        .flatMap(({ card, day, lag, fares }, i) =>
          Array.from({ length: 1 + fares }, (_, n) => ({
            ...{ id: `POS-${i}x${n}`, card, day, posted: day + lag },
            ...(n === 0 ? { text: `Shop ${i}`, amount: -10 - i } : { text: "Metro", amount: -3 }),
          })),
        )
        .sort((a, b) => a.posted - b.posted);
      for (const idTitle of ["Transaction ID", "Unread"]) {
        const book = await openBook();
        const inBook = new Set<Payment>();
        for (const { card, cuts, isNewestFirst } of statements) {
          const part = truth.filter(
            (row) => row.card === card && Math.min(...cuts) <= row.posted && row.posted <= Math.max(...cuts),
          );
          const rows = (isNewestFirst ? part.toReversed() : part).map(
            (row) => `${inBook.has(row) ? "=" : ""}${row.id},@1${row.day},@1${row.posted},${row.text},${row.amount}`,
          );
          const text = [`${idTitle},Transaction Date,Post Date,Description,Amount`, ...rows].join("|");
          const messages = await importAsAdvised(book, text, {}, "--allow-repeats");
          stops += messages.length;
          for (const row of part) inBook.add(row);
          t.is(await book.balance(), sumOf(inBook), [text, ...messages].join("\n"));
        }
      }
    },
  );
  await fc.assert(holds, { ...seededRuns(4), endOnFailure: true });
  t.true(stops > 0);
});

/** Five days, each with a purchase and up to two equal fares. */
const week = fc
  .array(fc.record({ fares: fc.constantFrom(2, 2, 1, 0), position: fc.nat(2) }), { minLength: 5, maxLength: 5 })
  .map((days) => {
    let balance = 1000;
    return days.flatMap(({ fares, position }, day) =>
      Array.from({ length: fares }, () => ({ text: "Metro", amount: -3 }))
        .toSpliced(position, 0, { text: `Shop ${day}`, amount: -20.5 - day })
        .map(({ text, amount }, n) => {
          balance += amount;
          return { id: `7${day}a${n}`, day, text, amount, balance };
        }),
    );
  });
const forms = [
  "Unread,Date,Description,Amount",
  "Unread,Date,Description,Amount,Balance",
  "Transaction ID,Date,Description,Amount",
];

function exportOf(titles: string, rows: readonly (Payment & { readonly balance: number })[]): string {
  const cells = rows.map(({ id, day, text, amount, balance }) => [id, `@1${day}`, text, amount, balance]);
  return [titles, ...cells.map((row) => row.slice(0, titles.split(",").length).join())].join("|");
}

test.serial("pages that are cut anywhere lose no fare, in either order", async (t) => {
  let stops = 0;
  const holds = fc.property(week, fc.integer({ min: 3, max: 5 }), fc.boolean(), async (truth, size, isReversed) => {
    for (const titles of forms) {
      const book = await openBook();
      await book.post("@01", "OPEN", "Bank=1000", "Equity=-1000");
      const rows = isReversed && !titles.endsWith("Balance") ? truth.toReversed() : truth;
      for (let at = 0; at < rows.length; at += size) {
        const messages = await importAsAdvised(book, exportOf(titles, rows.slice(at, at + size)));
        stops += messages.length;
        t.is(await book.balance(), 1000 + sumOf(rows.slice(0, at + size)), messages.join("\n"));
      }
    }
  });
  await fc.assert(holds, { ...seededRuns(6), endOnFailure: true });
  t.true(stops > 0);
});

test.serial("consecutive and overlapping exports among postings by hand need no flag", async (t) => {
  const step = fc.record({ back: fc.constantFrom(0, 2, 3), isByHand: fc.boolean(), isNewestFirst: fc.boolean() });
  const holds = fc.property(week, fc.array(step, { minLength: 5, maxLength: 5 }), async (truth, steps) => {
    for (const titles of forms) {
      const book = await openBook();
      await book.post("@10", "OPEN", "Bank=1000", "Equity=-1000");
      for (const [day, { back, isByHand, isNewestFirst }] of steps.entries()) {
        // A single shared payment shows no overlap, and neither does a posting by hand.
        const part = truth.filter((row) => day - (day < 2 ? 0 : back) <= row.day && row.day <= day);
        if (isByHand && part.filter((row) => row.day === day).length > 1)
          await book.post(`@1${day}`, `BILL-${day}`, `Bank=${-20.5 - day}`, `Goods=${20.5 + day}`);
        const { code, stderr } = await book.load(exportOf(titles, isNewestFirst ? part.toReversed() : part), ...bank);
        t.deepEqual([code, await book.balance()], [0, 1000 + sumOf(truth.filter((row) => row.day <= day))], stderr);
      }
    }
  });
  await fc.assert(holds, { ...seededRuns(4), endOnFailure: true });
});

const dayOf = (day: number): string => shiftDay("2025-01-01", day);
const shops = ["Grocer", "Baker", "Fuel", "Chemist", "Books", "Films", "Florist", "Garage", "Tailor", "Diner"];
const withAndWithoutIdentifiers = ["Transaction ID", "Unread"].map((title) => `${title},Date,Description,Amount`);

/** Eleven months with a purchase on most days, each booked up to three days later. */
const purchases = fc.noBias(
  fc.array(fc.record({ day: fc.nat(329), lag: fc.nat(3), shop: fc.constantFrom(...shops), cents: fc.nat(9_000) }), {
    minLength: 330,
    maxLength: 330,
  }),
);

test.serial("a card's consecutive statements with late bookings leave the true balance, and most go in", async (t) => {
  const seen = { statements: 0, stopped: 0 };
  for (const [i, drawn] of (await fc.sample(purchases, seededRuns(4))).entries()) {
    const book = await openBook();
    const truth = drawn.map((made, n) => ({ ...made, id: `c${n}x`, cents: -100 - made.cents }));
    let cents = 0;
    for (let month = 0; month < 11; month++) {
      const part = truth.filter(({ day, lag }) => Math.floor((day + lag) / 30) === month).sort((a, b) => a.day - b.day);
      const rows = part.map((row) => `${row.id},${dayOf(row.day)},${row.shop},${(row.cents / 100).toFixed(2)}`);
      const text = [withAndWithoutIdentifiers[i % 2], ...rows].join("|");
      const stops = await importAsAdvised(book, text, {}, "--allow-repeats");
      cents += part.reduce((sum, row) => sum + row.cents, 0);
      t.is(await book.balance(), cents / 100, [text, ...stops].join("\n"));
      // A statement may stop only if one of its rows could be an earlier purchase in its final form.
      const earlier = truth.filter(({ day, lag }) => day + lag < 30 * month);
      const isLacking = ({ day }: (typeof truth)[number]): boolean => day >= (part[0]?.day ?? 0);
      const mayRepeat = part.some((row) =>
        earlier
          .filter(({ day }) => Math.abs(day - row.day) <= 7)
          .some((old) => old.cents === row.cents || (isLacking(old) && old.shop === row.shop)),
      );
      t.true(stops.length <= (mayRepeat ? 1 : 0), stops.join("\n"));
      if (month > 0) seen.statements++;
      seen.stopped += stops.length;
    }
  }
  t.log(seen);
  t.true(seen.stopped < seen.statements / 2);
});

test.serial("holds that expire, and may return under their first day, leave the true balance", async (t) => {
  // Export n ends on day 3n + 2. A hold is missing from `absence` exports, beginning with the second one that covers its day.
  const hold = fc.record({ day: fc.integer({ min: 1, max: 11 }), absence: fc.constantFrom(0, 1, 1, 2, 9) });
  const titlesOf = fc.constantFrom(...withAndWithoutIdentifiers, "Unread,Date,Description,Amount,Balance");
  let returns = 0;
  const holds = fc.property(fc.array(hold, { minLength: 2, maxLength: 4 }), titlesOf, async (drawn, titles) => {
    const book = await openBook();
    const all = [
      ...Array.from({ length: 18 }, (_, day) => ({ id: `p${day}x`, day, text: "Shop", amount: -10 - day, absence: 0 })),
      ...drawn.map((made, n) => ({ ...made, id: `h${n}x`, text: `Hotel ${n}`, amount: -200 - n })),
    ].sort((a, b) => a.day - b.day);
    let previous: readonly Payment[] = [];
    for (let n = 0; n < 6; n++) {
      const listed = all.filter(({ day, absence }) => {
        const age = n - Math.floor(day / 3);
        return age === 0 || age > absence;
      });
      const rows = listed.map((row, i) => {
        const cells = [row.id, dayOf(row.day), row.text, row.amount, sumOf(listed.slice(0, i + 1))];
        return `${previous.includes(row) ? "=" : ""}${cells.slice(0, titles.split(",").length).join()}`;
      });
      const stale = previous.filter((row) => !listed.some(({ id }) => id === row.id)).map(({ text }) => text);
      const text = [titles, ...rows].join("|");
      const stops = await importAsAdvised(book, text, { stale }, "--allow-repeats");
      t.is(await book.balance(), sumOf(listed), [text, ...stops].join("\n"));
      returns += stops.filter((message) => message.includes("has reversed these payments")).length;
      previous = listed;
    }
  });
  await fc.assert(holds, { ...seededRuns(8), endOnFailure: true });
  t.true(returns > 0);
});
