/** Two overlapping exports, cut anywhere and imported in either order, give the true balance, a named row, or a stop of a documented kind. */
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import fc from "../properties.ts";
import { isLongForm, seededRuns } from "../search-size.ts";
import { bank, bookOpener } from "./bank-book.ts";
import { bankHistory } from "./bank-histories.ts";
import { mayStop, namesAmount, showsChange } from "./judge-history.ts";
import { startBooks } from "./running-books.ts";

const openBook = bookOpener(await startBooks());
const ids = "Transaction ID,Date,Description,Amount";
const plain = "Date,Description,Amount";

async function importAll(...texts) {
  const book = await openBook();
  let ended: Awaited<ReturnType<typeof book.load>>;
  for (const text of texts) ended = await book.load(text, ...bank, "--allow-repeats");
  return { ...ended, book, balance: await book.balance() };
}

const newestOnTop = (rows: string): string => rows.split("|").toReversed().join("|");

for (const [name, older, newer, balance] of [
  [
    "begins within a day",
    "x71a,@10,Tram,-2.90|x82b,@10,Bakery,-6.40|x93c,@11,Tram,-2.90",
    "x82b,@10,Bakery,-6.40|x93c,@11,Tram,-2.90|y04d,@13,Tram,-2.90|y15e,@14,Books,-21.00",
    -36.1,
  ],
  [
    "is cut by the day of posting",
    "a1x,@11,Tram,-3|b2x,@10,Bakery,-6|c3x,@12,Tram,-3",
    "b2x,@10,Bakery,-6|c3x,@12,Tram,-3|d4x,@14,Tram,-3",
    -15,
  ],
  [
    "has the price once, while the book had it the week before",
    "a1x,@04,Tram,-3|b2x,@10,Tram,-3|c3x,@10,Bakery,-6",
    "c3x,@10,Bakery,-6|d4x,@13,Tram,-3",
    -15,
  ],
  [
    "overlaps only between two fares of one day",
    "a1x,@09,Tram,-3|b2x,@10,Tram,-3|c3x,@10,Bakery,-6",
    "c3x,@10,Bakery,-6|d4x,@10,Tram,-3|e5x,@11,Books,-20",
    -35,
  ],
] as const) {
  test.serial(`a recurring price stops no export that ${name}`, async (t) => {
    for (const files of [[older, newer], [newer, older], [older, newer].map(newestOnTop)])
      t.like(await importAll(...files.map((rows) => `${ids}|${rows}`)), { code: 0, balance }, files.join("\n"));
  });
}

for (const [name, older, newer] of [
  [
    "two tickets",
    "a1x,@10,Tea,-1|b2x,@10,Air,-189|c3x,@10,Air,-189",
    "a1x,@10,Tea,-1|d4x,@12,Air,-189|e5x,@12,Air,-189",
  ],
  ["a fare that keeps its place", "a1x,@10,Tram,-3|b2x,@11,Tram,-3", "a1x,@10,Tram,-3|c3x,@11,Tram,-3|d4x,@12,Tea,-1"],
  [
    "a fare far from the file's ends",
    "a1x,@01,Tram,-3|b2x,@09,Tram,-3",
    "a1x,@01,Tram,-3|c3x,@10,Tram,-3|d4x,@12,Tea,-1",
  ],
  [
    "a monthly rent",
    "a1x,2025-02-01,Rent,-640|b2x,@01,Tea,-1|c3x,@01,Rent,-640",
    "b2x,@01,Tea,-1|d4x,@03,Rent,-640|e5x,2025-04-01,Rent,-640",
  ],
]) {
  test.serial(`a rebooking under a new identifier stops the import: ${name}`, async (t) => {
    const { code, stderr } = await importAll(`${ids}|${older}`, `${ids}|${newer}`);
    t.regex(stderr, /line 3, .* If it is the same payment, delete the row/);
    t.is(code, 2);
  });
}

const settled = "a1x,@03,Rent,-640.00|b2x,@05,Grocer,-37.15|c3x,@07,Chemist,-12.80";
const withoutIds = (rows: string): string => `${plain}|${rows.replaceAll(/\w+,@/g, "@")}`;

for (const [name, booked, balance, ofOlderFirst, ofNewerFirst] of [
  ["moves", "e5x,@11,Hotel,-210.00", -899.95, /line 5 .* of 2025-03-09 \("Hotel"/, /line 5 .* of 2025-03-11 \("Hotel"/],
  ["changes its amount", "e5x,@11,Hotel,-225.00", -914.95, /-210.00\), and line 5/, /-225.00\), and line 5/],
  ["is cancelled", "e5x,@11,Tea,-2.00", -691.95, /lacks the book's .* \("Hotel"/, /line 5 is new, although/],
] as const) {
  test.serial(`a hold that ${name} is named in either order, and the printed command takes it back`, async (t) => {
    const older = `${settled}|d4x,@09,Hotel,-210.00`;
    const newer = `${settled}|${booked}`;
    for (const [first, second, warning] of [
      [withoutIds(older), withoutIds(newer), ofOlderFirst],
      [withoutIds(newer), withoutIds(older), ofNewerFirst],
      [`${ids}|${newer}`, `${ids}|${older}`, ofNewerFirst],
    ] as const) {
      const { code, stderr, book } = await importAll(first, second);
      t.is(code, 0);
      t.regex(stderr, warning);
      const [command = "", ...others] = stderr.match(/books reverse .*/g) ?? [];
      t.deepEqual(others, []);
      t.regex(command, /--day 2025-03-09/);
      t.like(await runJunoHere([...command.split(" "), "--timeout", "120"]), { code: 0 });
      for (const again of [first, second]) t.like(await book.load(again, ...bank), { code: 0 });
      t.is(await book.balance(), balance);
    }
  });
}

test.serial("the printed command reverses a hold whose identifier looks like a flag, or is very long", async (t) => {
  for (const id of ["-Kq", "--help", "k7".repeat(98)]) {
    const files = [`${id},@09,Hotel,-210.00`, "e5x,@11,Tea,-2.00"].map((last) => `${ids}|${settled}|${last}`);
    const { stderr, book } = await importAll(...files);
    const words = /books reverse (.*)/.exec(stderr)?.[1]?.split(" ") ?? [];
    t.like(await runJunoHere(["books", "reverse", "--timeout", "120", ...words]), { code: 0 }, id);
    for (const again of files) t.like(await book.load(again, ...bank), { code: 0 }, id);
    t.is(await book.balance(), -691.95, id);
  }
});

test.serial("a hold is named if the newer export brings no row, or begins on the day after it", async (t) => {
  const older = `${plain}|@03,Rent,-640|@05,Grocer,-37|@06,Hotel,-210|@07,Chemist,-12|@08,Tea,-2`;
  for (const newer of [older.replace("|@06,Hotel,-210", ""), `${plain}|@07,Hotel,-210|@07,Chemist,-12|@08,Tea,-2`]) {
    const { code, stderr } = await importAll(older, newer);
    t.regex(stderr, /warning: .* of 2025-03-06 \("Hotel"/);
    t.is(code, 0);
  }
});

test.serial("generated histories", async (t) => {
  const seen = { right: 0, named: 0, stopped: 0 };
  const holds = fc.asyncProperty(bankHistory, async (history) => {
    const texts = history.files.map(history.textOf);
    const { code, stderr, balance } = await importAll(...texts);
    const { change, pending, cents } = history;
    const shown = [...texts, stderr].join("\n");
    const excess = Math.round(100 * balance) - cents;
    if (code !== 0) {
      seen.stopped++;
      t.true(code === 2 && (change !== "none" || mayStop(history)), shown);
    } else if (excess === 0) seen.right++;
    else if (change === "none") t.regex(stderr, /warning: line \d+ is taken for/, shown);
    else if (showsChange(history)) {
      seen.named++;
      t.true(namesAmount(history, stderr, pending.cents), shown);
    }
    if (code === 0 && change === "none" && history.form === "identifiers") t.is(excess, 0, shown);
  });
  await fc.assert(holds, { ...seededRuns(isLongForm ? 40 : 15), endOnFailure: true });
  t.log(seen);
  t.true(Object.values(seen).every((count) => count > 0));
});
