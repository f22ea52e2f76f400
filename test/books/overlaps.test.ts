/** A bank's export is imported rightly or not at all. If it stops, its advice leads to the true balance under either reading. */
import { writeFileSync } from "node:fs";
import test from "ava";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { openResults } from "../../gateway/replica/results.ts";
import type { LogIndex } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { type BankBook, bank, bookOpener, textOf } from "./bank-book.ts";
import { importAsAdvised, type Knowledge, withoutMarks } from "./follow-advice.ts";
import { startBooks } from "./running-books.ts";
import { verbsOf } from "./verbs-of.ts";
import "../gateway/as-own-user.ts";

const running = await startBooks();
const { books, must } = verbsOf(running);
const openBook = bookOpener(running);

const ids = "Transaction ID,Date,Description,Amount";
const plain = "Date,Description,Amount";
const balanced = `${plain},Balance`;
const card = "Transaction Date,Post Date,Description,Amount";

/** A text is an earlier import, and a list is a posting by hand. */
type Earlier = readonly (string | readonly [day: string, ...words: string[]])[];

async function bookWith(earlier: Earlier): Promise<BankBook> {
  const book = await openBook();
  for (const step of earlier) {
    if (typeof step !== "string") await book.post(...step);
    else {
      const { code, stderr } = await book.load(step, ...bank);
      if (code !== 0) throw new Error(stderr);
    }
  }
  return book;
}

const opening = ["@01", "OPEN", "Bank=1000", "Equity=-1000"] as const;
const cheque = ["@01", "CHQ-7", "Repairs=200", "Bank=-200"] as const;
const settled = "a1x,@03,Rent,-640|b2x,@05,Grocer,-37";
const withHold = `${ids}|${settled}|c3x,@07,Hotel,-210`;
const march = `${card}|@02,@03,Books,-18|@14,@15,Metro,-3|@14,@15,Grocer,-41|@15,@15,Metro,-3`;
const statement = `${ids}|a1x,@01,Rent,-640|b2x,@14,Baker,-4|c3x,@15,Chemist,-9`;
const nextStatement = `${ids}|d4x,@13,Fuel,-60|e5x,@22,Baker,-4`;
const morning = `${balanced}|@13,Tea,-1,999|@14,Metro,-3,996`;

const ordinary: Readonly<Record<string, readonly [earlier: Earlier, file: string, balance: number]>> = {
  "the next days": [[`${plain}|@03,Metro,-3`], `${plain}|@04,Metro,-3`, -6],
  "one shared identifier": [[`${ids}|a1x,@03,Metro,-3`], `${ids}|a1x,@03,Metro,-3|b2x,@03,Metro,-3`, -6],
  "two shared days": [[`${plain}|@03,Metro,-3|@04,Metro,-3`], `${plain}|@03,Bus,-3|@04,Bus,-3|@05,Bus,-3`, -9],
  "two shared amounts": [[`${plain}|@03,Tea,-1|@03,Bus,-2`], `${plain}|@03,Tea,-1|@03,Bus,-2|@03,Bus,-2`, -5],
  "one shared payment and balances": [[opening, morning], `${balanced}|@14,Metro,-3,996|@15,Shop,-6,990`, 990],
  "the rest of a day and balances": [[opening, morning], `${balanced}|@14,Shop,-6,990`, 990],
  "a late payment and balances": [[opening, morning], `${balanced}|@15,Shop,-6,990|@12,Fuel,-30,960`, 960],
  "a longer first file with balances": [[morning], `${morning}|@15,Shop,-6,990`, -10],
  "deposits that the book shares": [[withHold], `${ids}|c3x,@07,Hotel,-210|d4x,@08,Pay,900`, 13],
  "deposits and a balance that the book shares": [[opening], `${balanced}|@13,Pay,50,1050`, 1050],
  "deposits with a column of sides": [[], `${plain},Type|@20,Pay,7,Credit|@21,Tea,-2,Debit|@22,Cash,1,Deposit`, 6],
  "a card's next statement": [[march], `${card}|@13,@16,Fuel,-30|@20,@21,Metro,-3`, -98],
  "a card's next statement without days of posting": [[statement], nextStatement, -717],
  "a card's previous statement without days of posting": [[nextStatement], statement, -717],
  "that next statement again": [[statement, nextStatement], nextStatement, -717],
  "a late purchase on the last statement's last day": [[statement], `${plain}|@15,Fuel,-60|@20,Tea,-1`, -714],
  "a purchase that is booked a week late": [[statement], `${ids}|d4x,@08,Fuel,-60|e5x,@20,Tea,-1`, -714],
  "a late purchase, where all memos begin alike": [
    [`${plain}|@01,Card payment Rent,-640|@15,Card payment Baker,-4`],
    [
      plain,
      ...["Fuel", "Tea", "Bus", "Books", "Films"].map((shop, i) => `@${14 + i},Card payment ${shop},-1${i}`),
    ].join("|"),
    -704,
  ],
  "a card's statement again": [[march], march, -65],
  "a beginning within a settled day": [
    [`${plain}|@03,Tea,-1|@03,Bus,-2|@10,Shop,-4`],
    `${plain}|@03,Bus,-2|@10,Shop,-4|@11,Fuel,-8`,
    -15,
  ],
  "an older export that ends in the book's": [[withHold], `${ids}|z0x,@01,Tea,-1|${settled}`, -888],
  "a forgotten month without an overlap": [[`${plain}|@01,Tea,-1`, `${plain}|@20,Tea,-1`], `${plain}|@10,Tea,-1`, -3],
  "the rest of an interrupted import, newest first": [
    [`${plain}|@05,Tea,-1|@04,Bus,-2`],
    `${plain}|@05,Tea,-1|@04,Bus,-2|@04,Shop,-4|@03,Fuel,-8`,
    -15,
  ],
  "a payment that was entered by hand": [[cheque], `${ids}|a1x,@01,Cheque 7,-200|b2x,@02,Tea,-1`, -201],
  "a cheque that is not cleared": [[cheque], `${plain}|@01,Tea,-1|@02,Bus,-2`, -203],
  "a cheque's amount after four weeks": [[cheque], `${plain}|@30,Garage,-200`, -400],
  "a cheque's amount and balances": [[opening, cheque], `${balanced}|@03,Garage,-200,600`, 600],
};

for (const [name, [earlier, file, balance]] of Object.entries(ordinary)) {
  test.serial(`no flag is needed for ${name}`, async (t) => {
    const book = await bookWith(earlier);
    const { code, stderr } = await book.load(file, ...bank);
    t.deepEqual([code, await book.balance()], [0, balance], stderr);
    await book.load(file, ...bank);
    t.is(await book.balance(), balance);
  });
}

/** Each reading has the file with the marks of `importAsAdvised`, and the true balance. */
type Doubtful = readonly [
  earlier: Earlier,
  message: RegExp,
  ...readings: (readonly [marked: string, balance: number, knowledge?: Knowledge])[],
];

const charges = `${plain}|@14,Florist,22|@18,Fuel,60|@26,Thank you,-50`;
const tipped = `${ids}|=a1x,@03,Rent,-640|=b2x,@05,Grocer,-37|d4x,@07,Hotel,-225|e5x,@09,Tea,-1`;
const renamed = `${ids}|=b2x,@05,Grocer,-37|d4x,@07,Hotel,-210`;

const doubtful: Readonly<Record<string, Doubtful>> = {
  "mostly positive amounts": [
    [],
    /which way the money goes in line 2/,
    [charges, -32, { isCard: true }],
    [charges, 32],
  ],
  "as many positive amounts as negative ones": [[], /which way/, [`${plain}|@14,Pay,5|@15,Tea,-1`, 4]],
  "an overlap of only a charge and its refund": [
    [`${plain}|@02,Fuel,-60|@09,Shoes,-80|@09,Shoes,80`],
    /which way/,
    [`${plain}|=@09,Shoes,80|=@09,Shoes,-80|@16,Fuel,55|@17,Books,12`, -127, { isCard: true }],
  ],
  "a charge that equals a repayment by hand": [
    [["@05", "REPAY", "Savings=-300", "Bank=300"]],
    /which way/,
    [`${plain}|@05,Flight,300|@06,Taxi,21|@07,Lunch,14`, -35, { isCard: true }],
  ],
  "sides against the signs": [
    [],
    /which way/,
    [`${plain},Type|@14,Pay,-5,In|@15,Pay,-7,In|@16,Tea,1,Out`, 11, { isCard: true }],
  ],
  "a card's balance that fits in the other direction": [
    [["@01", "OPEN", "Bank=-100", "Equity=100"]],
    /which way/,
    [`${balanced}|@14,Florist,22,122`, -122, { isCard: true }],
  ],
  "balances in a second file, without an opening balance": [
    [morning],
    /would have -10.00, but the file gives 990.00/,
    [`${balanced}|@15,Shop,-6,990`, 990, { opening: 1000 }],
  ],
  "balances without a cheque that is not cleared": [[opening, cheque], /a difference of 200.00/, [morning, 796]],
  "balances after a payment that has moved": [
    [opening, morning],
    /If a payment before 2025-03-17 has changed/,
    [`${balanced}|@17,Metro,-3,996`, 996, { stale: ["@14"], longer: `${balanced}|=@13,Tea,-1,999|@17,Metro,-3,996` }],
  ],
  "balances after two pages with the same two payments": [
    [opening, `${balanced}|@14,Tea,-1,999|@14,Bus,-2,997`],
    /line 2 .* may be .*\n {2}line 3 /,
    [`${balanced}|@14,Tea,-1,996|@14,Bus,-2,994`, 994],
  ],
  "a changed amount": [
    [withHold],
    /lacks these .*\n {2}"c3x" \(2025-03-07, "Hotel", -210.00\)\n.*--allow-similar.\nOnly if .*\n.* books reverse \w+ c3x --day 2025-03-07/,
    [tipped, -903, { stale: ["c3x"] }],
    [tipped, -1113],
  ],
  "a purchase that is booked more than a week late": [
    [statement],
    /lacks these/,
    [`${ids}|d4x,@07,Fuel,-60|e5x,@20,Tea,-1`, -714],
  ],
  "a changed amount and no payment in common": [
    [statement],
    /lacks these/,
    [`${ids}|d4x,@15,Chemist Main Street,-12|e5x,@20,Tea,-1`, -657, { stale: ["c3x"] }],
    [`${ids}|d4x,@15,Chemist Main Street,-12|e5x,@20,Tea,-1`, -666],
  ],
  "a changed amount a week later, and no payment in common": [
    [statement],
    /lacks these/,
    [`${plain}|@15,Fuel,-60|@22,Chemist,-12`, -716, { stale: ["c3x"] }],
    [`${plain}|@15,Fuel,-60|@22,Chemist,-12`, -725],
  ],
  "a changed amount and text, and no payment in common": [
    [`${plain}|@01,Rent,-640|@15,PENDING BISTRO,-40`],
    /lacks these/,
    [`${plain}|@14,Fuel,-60|@15,SQ BISTRO LYON 4411,-46|@25,Tea,-1`, -747, { stale: ["BISTRO"] }],
  ],
  "a changed day and text, and no payment in common": [
    [statement],
    /lacks these/,
    [`${plain}|@15,Fuel,-60|@17,Pharmacy,-9`, -713, { stale: ["c3x"] }],
  ],
  "a changed amount without a memo": [
    [statement],
    /lacks these/,
    [`${plain}|@15,Fuel,-60|@17,,-12`, -716, { stale: ["c3x"] }],
  ],
  "an overlap whose days have all moved": [
    [statement],
    /lacks these/,
    [`${plain}|@13,Baker,-4|@14,Chemist,-9|@20,Tea,-1`, -654, { stale: ["b2x", "c3x"] }],
  ],
  "a payment that is lacking after the file's first day of posting": [
    [march],
    /lacks these/,
    [`${card}|@13,@15,Fuel,-30|@20,@21,Tea,-1`, -96],
  ],
  "a changed identifier": [[withHold], /which line 3 equals/, [renamed, -887, { stale: ["c3x"] }], [renamed, -1097]],
  "a changed amount under the same identifier": [
    [withHold],
    /"c3x"/,
    [`${ids}|c3x,@07,Hotel,-225`, -902, { stale: ["c3x"] }],
  ],
  "a cancelled payment and no new row": [
    [`${plain}|@03,Rent,-640|@05,Hotel,-210|@07,Tea,-1`],
    /lacks these/,
    [`${plain}|=@03,Rent,-640|=@07,Tea,-1`, -641, { stale: ["Hotel"] }],
  ],
  "an identifier that looks like a flag": [
    [`${ids}|--help,@07,Hotel,-210`],
    /-- \w+ --help/,
    [`${ids}|d4x,@07,Hotel,-225`, -225, { stale: ["--help"] }],
  ],
  "a beginning within a day that may not be settled": [
    [`${plain}|@03,Tea,-1|@03,Bus,-2|@09,Shop,-4`],
    /lacks these/,
    [`${plain}|=@03,Bus,-2|=@09,Shop,-4|@11,Fuel,-8`, -15],
  ],
  "other identifiers on a settled day": [
    [`${ids}|a1x,@03,Tea,-1|b2x,@20,Bus,-2`],
    /lacks these/,
    [`${ids}|c3x,@03,Tea,-1`, -3, { stale: ["a1x"] }],
  ],
  "other identifiers on a card that is paid off": [
    [`${ids},Balance|a1x,@03,Tea,-1,-1|b2x,@03,Bus,-2,-3|c3x,@05,Thanks,3,0`],
    /lacks these/,
    [`${ids},Balance|d4x,@03,Tea,-1,-1|e5x,@03,Bus,-2,-3|f6x,@05,Thanks,3,0`, 0, { stale: ["a1x", "b2x", "c3x"] }],
  ],
  "a second card with the same fare and subscription": [
    [`${plain}|@03,Metro,-3|@05,Films,-13|@07,Grocer,-41`],
    /That still skips lines 2, 3\./,
    [`${plain}|@03,Metro,-3|@05,Films,-13|@08,Chemist,-9`, -82],
    [`${plain}|=@03,Metro,-3|@05,Films,-13|@08,Chemist,-9`, -79],
  ],
  "a second card with a payment that was entered by hand": [
    [cheque, `${ids}|a1x,@12,Tea,-1`],
    /That also posts line 2,/,
    [`${ids}|=b2x,@01,Cheque 7,-200|c3x,@13,Bus,-2`, -203],
  ],
  "an older export with a further payment": [
    [`${ids}|${settled}|e5x,@09,Tea,-1`],
    /A newer export has not brought .*\n {2}line 4 /,
    [`${ids}|=a1x,@03,Rent,-640|=b2x,@05,Grocer,-37|!c3x,@07,Hotel,-210`, -678],
    [`${ids}|=a1x,@03,Rent,-640|=b2x,@05,Grocer,-37|c3x,@07,Hotel,-210`, -888],
  ],
  "an export of the same days with a further payment": [
    [`${ids}|${settled}`],
    /A newer export has not brought .*\n {2}line 3 /,
    [`${ids}|=a1x,@03,Rent,-640|!c3x,@04,Hotel,-210|=b2x,@05,Grocer,-37`, -677],
  ],
  "one payment in common": [
    [`${plain}|@13,Florist,-22|@14,Metro,-3`],
    /nothing shows that the exports overlap.*\n {2}line 2 /,
    [`${plain}|@14,Metro,-3|@15,Fuel,-60`, -88],
    [`${plain}|=@14,Metro,-3|@15,Fuel,-60`, -85],
    [`${plain}|=@14,Metro,-3|@14,Metro,-3|@15,Fuel,-60`, -88],
  ],
  "two amounts in common under other texts": [
    [`${plain}|@14,Tea,-1|@14,Bus,-2`],
    /nothing shows that the exports overlap/,
    [`${plain}|@14,Gum,-1|@14,Soap,-2`, -6],
  ],
  "late fares on a card's next statement": [
    [march],
    /line 2 .*\n {2}line 3 /,
    [`${card}|@14,@16,Metro,-3|@15,@16,Metro,-3|@20,@21,Fuel,-30`, -101],
  ],
  "a late fare in a card's overlapping export": [
    [`${card}|@14,@14,Metro,-3|@15,@15,Tea,-1|@16,@16,Bus,-2`],
    /overlap.*\n {2}line 4 .*\n.*--prefix.*\nThat also posts lines 2, 3,/,
    [`${card}|=@15,@15,Tea,-1|=@16,@16,Bus,-2|@14,@17,Metro,-3|@18,@18,Fuel,-30`, -39],
  ],
  "a cheque's amount within four weeks": [
    [cheque],
    /postings by hand.*\n {2}line 3 .* may be "CHQ-7"/,
    [`${plain}|@28,Tea,-1|=@29,Cheque 7,-200`, -201],
    [`${plain}|@28,Tea,-1|@29,Garage,-200`, -401],
  ],
  "a cheque that balances show twice": [
    [opening, cheque],
    /a difference of 200.00.*may be "CHQ-7"/s,
    [`${balanced}|@03,Tea,-1,999|=@04,Cheque 7,-200,799|@05,Bus,-2,797`, 797],
  ],
  "a bill that was entered after the file's balances end": [
    [opening, ["@09", "BILL-3", "Rent=800", "Bank=-800"]],
    /may be "BILL-3"/,
    [`${balanced}|@03,Tea,-1,999|=@04,Landlord,-800,199`, 199],
  ],
};

for (const [name, [earlier, message, ...readings]] of Object.entries(doubtful)) {
  test.serial(`the import stops at ${name}, and its advice gives the true balance`, async (t) => {
    for (const [marked, balance, knowledge] of readings) {
      const book = await bookWith(earlier);
      const stops = await importAsAdvised(book, marked, knowledge);
      t.regex(stops[0] ?? "", message);
      t.is(await book.balance(), balance, stops.join("\n"));
    }
  });
}

test.serial(
  "--allow-similar alone answers neither the direction, nor balances, nor one payment in common",
  async (t) => {
    const book = await bookWith([`${plain}|@14,Metro,-3`]);
    for (const file of [`${plain}|@20,Pay,5`, `${balanced}|@20,Tea,-1,50`, `${plain}|@14,Metro,-3|@15,Tea,-1`])
      t.like(await book.load(file, ...bank, "--allow-similar"), { code: 2 }, file);
  },
);

test.serial("a statement that goes in names the imported payments that it lacks on its days", async (t) => {
  const { code, stderr } = await (await bookWith([statement])).load(nextStatement, ...bank);
  t.regex(stderr, /lacks these imported payments of its days. They stay .*\n {2}"b2x" .*\n {2}"c3x" /);
  t.is(code, 0);
});

test.serial("after the advised reversal, both exports import again, also in a closed period", async (t) => {
  const book = await openBook();
  const older = `${balanced}|@03,Rent,-640,-640|@07,Hotel,-210,-850`;
  const newer = `${balanced}|@03,Rent,-640,-640|@09,Hotel,-225,-865`;
  await book.load(older, ...bank);
  await must("close", book.name, "2025-03-08");
  t.regex((await importAsAdvised(book, newer, { stale: ["Hotel"] })).join(), /reverse .* --day 2025-03-09/);
  for (const again of [older, newer]) t.like(await book.load(again, ...bank), { code: 0 });
  t.is(await book.balance(), -865);
});

for (const titles of [ids, ids.replace("Transaction ID", "Unread")]) {
  const first = `${titles}|${settled}|c3x,@07,Hotel,-210|d4x,@08,Tea,-1`;
  const exportWith = (mark: string, more = "|f6x,@15,Films,-18"): string =>
    `${titles}|=b2x,@05,Grocer,-37|${mark}c3x,@07,Hotel,-210|=d4x,@08,Tea,-1|=e5x,@12,Bus,-2${more}`;
  const bookWithoutHold = async (): Promise<BankBook> => {
    const book = await bookWith([first]);
    const second = `${titles}|=b2x,@05,Grocer,-37|=d4x,@08,Tea,-1|e5x,@12,Bus,-2`;
    await importAsAdvised(book, second, { stale: ["Hotel"] });
    return book;
  };

  test.serial(`a reversed payment that returns stops the import, with the columns ${titles}`, async (t) => {
    for (const [marked, balance] of [
      [exportWith(""), -908],
      [exportWith("!"), -698],
      [exportWith("", ""), -890],
    ] as const) {
      const book = await bookWithoutHold();
      t.like(await book.load(first, ...bank), { code: 0 }, "the old export brings nothing");
      const stops = await importAsAdvised(book, marked);
      t.regex(stops.join(), /has reversed these payments.*\n {2}line 3 .*"Hotel"/);
      t.deepEqual([stops.length, await book.balance()], [1, balance], stops.join("\n"));
    }
  });

  test.serial(`a payment that has returned is posted once, with the columns ${titles}`, async (t) => {
    const book = await bookWithoutHold();
    const file = withoutMarks(exportWith(""));
    const { undo } = await book.load(file, ...bank, "--allow-similar");
    t.regex(await must("export", book.name), /~2,2025-03-07,Bank,-210.00/);
    for (const flags of [[], ["--allow-similar"]]) t.regex((await book.load(file, ...bank, ...flags)).stdout, /0 new/);
    await undo();
    t.is(await book.balance(), -680);
  });

  test.serial(`a reversed payment that was replaced needs no answer, with the columns ${titles}`, async (t) => {
    for (const [leg, otherLeg, ...flags] of [
      ["Travel=210", "Bank=-210"],
      ["Bank=-210", "Unsorted=210"],
      ["Travel=210", "Bank=-210", "--allow-similar"],
    ] as const) {
      const book = await bookWithoutHold();
      await book.post("@07", "HOTEL", leg, otherLeg, "--allow-similar");
      const { code, stderr } = await book.load(withoutMarks(exportWith("")), ...bank, ...flags);
      t.deepEqual([code, await book.balance()], [0, -908], stderr);
    }
  });
}

test.serial("a reversed payment needs no answer if the file has its return, or nothing newer", async (t) => {
  const book = await bookWith([withHold]);
  await book.reverse("@09", "c3x");
  t.like(await book.load(withHold, ...bank), { code: 0 });
  t.like(await book.load(`${withHold}|d4x,@09,Returned,210|e5x,@10,Tea,-1`, ...bank), { code: 0 });
  t.is(await book.balance(), -678);
});

test.serial("balances agree with a reversed payment that returns, whatever the reversal's day", async (t) => {
  for (const day of ["@07", "@20"]) {
    const file = `${ids},Balance|a1x,@03,Rent,-640,-640|b2x,@05,Tea,-1,-641|c3x,@07,Hotel,-210,-851`;
    const book = await bookWith([file]);
    await book.reverse(day, "c3x");
    const stops = await importAsAdvised(book, `${file}|d4x,@09,Bus,-2,-853`);
    t.deepEqual([stops.length, await book.balance()], [1, -853], stops.join("\n"));
  }
});

test.serial("a column of counterparts hides neither a cheque nor a cancelled payment", async (t) => {
  const sorted = ["--column", "counterpart=Kind"];
  const book = await bookWith([["@01", "CHQ-7", "Bank=-200", "Repairs=200"]]);
  t.regex((await book.load(`${plain},Kind|@04,Cheque 7,-200,Repairs`, ...bank, ...sorted)).stderr, /may be "CHQ-7"/);
  await book.load(`${ids},Kind|a1x,@10,Tea,-1,Food|b2x,@11,Hotel,-210,Travel`, ...bank, ...sorted);
  const { stderr } = await book.load(`${ids},Kind|a1x,@10,Tea,-1,Food|c3x,@12,Tea,-1,Food`, ...bank, ...sorted);
  t.regex(stderr, /lacks these .*\n {2}"b2x"/);
});

for (const [titles, id] of [
  [plain, ""],
  [ids, "a1x,"],
]) {
  test.serial(`a transfer from an own account with the columns ${titles} is not posted twice`, async (t) => {
    for (const day of ["@04", "@06", "@08"]) {
      const book = await openBook();
      const transfer = `${titles}|${id}${day},Transfer,-100`;
      t.like(await book.load(transfer, "--account", "Savings", "--counterpart", "Bank"), { code: 0 });
      const stops = await importAsAdvised(book, `${plain}|@05,Tea,-1|=@07,Transfer,100|@07,Bus,-2`);
      t.regex(stops[0] ?? "", /line 3 .* may be /, day);
      t.is(await book.balance(), 97, day);
    }
  });
}

test.serial("a transfer whose other side was imported with another counterpart is not posted twice", async (t) => {
  const flags = [...bank, "--column", "counterpart=Kind"];
  const fileOf = (day: string, kind: string) => `${balanced},Kind|@01,Tea,-1,999,Food|${day},Transfer,-200,799,${kind}`;
  const bookWithSavings = async () => {
    const book = await bookWith([opening]);
    const savings = ["--account", "Savings", "--counterpart", "Unsorted", "--money-in", "positive"];
    t.like(await book.load(`${ids}|s1x,@10,Transfer,200`, ...savings), { code: 0 });
    return book;
  };
  const book = await bookWithSavings();
  for (const day of ["@03", "@10", "@17"]) {
    const { code, stderr } = await book.load(fileOf(day, "Savings"), ...flags);
    t.is(code, 2, day);
    t.regex(stderr, /line 3 .* may be "s1x" .* with the counterpart Unsorted/);
  }
  t.like(await book.load(fileOf("@10", "Unsorted"), ...flags), { code: 0 });
  t.deepEqual([await book.balance(), await book.balance("Savings"), await book.balance("Unsorted")], [799, 200, 0]);

  for (const [day, ...more] of [["@18"], ["@10", "--allow-similar"]]) {
    const other = await bookWithSavings();
    t.like(await other.load(fileOf(day, "Savings"), ...flags, ...more), { code: 0 }, day);
    t.is(await other.balance("Savings"), 400);
  }
});

test.serial("an older export that brings nothing does not advise an opening balance", async (t) => {
  const book = await bookWith([opening, morning, `${balanced}|@14,Shop,-6,990|@15,Tea,-1,989`]);
  const { code, stderr } = await book.load(morning, ...bank);
  t.is(code, 0);
  t.regex(stderr, /Bank has 990.00 at the end of 2025-03-14, and the file gives 996.00.\n/);
});

test.serial("a column of sides is ignored only if it repeats the signs", async (t) => {
  const book = await openBook();
  const sides = `${plain},Type|@13,Deposit,300,Credit|@14,Fuel,30,Debit|@15,Fee,5,Debit|@16,Fee reversed,-5,Debit`;
  t.regex((await book.load(sides, ...bank)).stderr, /looks like a side; add --column side=4.*\nNothing was sent/s);
  await book.load(sides, ...bank, "--column", "side=4", "--money-in", "credit", "--minus", "reverse");
  t.is(await book.balance(), 270);
});

test.serial("the wrong direction stops if the opening balance shows it", async (t) => {
  const book = await bookWith([opening]);
  const columns = "Date,Description,Debit,Credit,Balance|@13,Deposit,,300,1300|@14,Ferry,12,,1288|@15,Fuel,30,,1258";
  t.regex((await book.load(columns, ...bank, "--money-in", "debit")).stderr, /other direction.*\nNothing was sent/s);
  t.regex((await book.load(columns, ...bank, "--money-in", "credit")).stderr, /agrees/);
  t.is(await book.balance(), 1258);
});

test.serial("an account's first file needs no opening balance, and names the difference", async (t) => {
  const { code, stderr } = await (await openBook()).load(morning, ...bank);
  t.regex(stderr, /Bank has -4.00 at the end of 2025-03-14, and the file gives 996.00. .* opening balance/);
  t.is(code, 0);
});

test.serial("a card that was paid off is no new account, so a missing export stops the next one", async (t) => {
  const book = await bookWith([`${balanced}|2025-01-05,Tea,-2,-2|2025-01-06,Bus,-3,-5|2025-01-20,Thanks,5,0`]);
  const next = `${balanced}|@05,Tea,-2,-102|@06,Bus,-4,-106`;
  t.regex((await book.load(next, ...bank)).stderr, /lacks an earlier export.*Nothing was sent/s);
  await book.load(`${balanced}|2025-02-10,Hotel,-100,-100`, ...bank);
  t.like(await book.load(next, ...bank), { code: 0 });
  t.is(await book.balance(), -106);
});

test.serial("equal rows are two payments if their days of posting differ", async (t) => {
  const book = await openBook();
  const fares = (posted: string): string => `${card}|@14,${posted},Metro,-3|@15,@16,Grocer,-41|@14,@15,Metro,-3`;
  for (const posted of ["@15", ""]) t.regex((await book.load(fares(posted), ...bank)).stderr, /equals line 2/);
  t.like(await book.load(fares("@17"), ...bank), { code: 0 });
  t.is(await book.balance(), -47);
});

test.serial("an undo of a wide range takes back the file's own postings, and names those that stay", async (t) => {
  const book = await bookWith([`${ids}|${settled}`, ["@14", "BILL-1", "Rent=800", "Bank=-800"]]);
  const { file } = await book.load(`${ids}|c3x,@14,Tea,-1`, ...bank);
  const { code, stderr } = await books("undo", book.name, file, "--entries", "1-100000", ...bank);
  t.regex(stderr, /warning: .*"BILL-1", "b2x", "a1x", which the file lacks/);
  t.deepEqual([code, await book.balance()], [0, -1477]);
});

test.serial("an undo of a wide range leaves a payment that was entered by hand", async (t) => {
  const book = await bookWith([cheque]);
  const { file } = await book.load(`${ids}|5531,@01,Cheque 7,-200|5532,@15,Baker,-30`, ...bank);
  const { code } = await books("undo", book.name, file, "--entries", "1-100000", ...bank);
  t.deepEqual([code, await book.balance()], [0, -200]);
});

const undoCommands = (message: string): string[][] =>
  [...message.matchAll(/books undo .*/g)].map(([command]) => [...command.split(" "), "--timeout", "120"]);

for (const sending of [[], ["--via-gateway"]]) {
  test.serial(`an undo of overlapping exports prints a command for each import ${sending}`, async (t) => {
    const book = await openBook();
    if (sending.length > 0) await must("open", `${book.name}g`, "--currency", "EUR", "--keeper", "client0,gateway");
    const name = sending.length > 0 ? `${book.name}g` : book.name;
    const balance = async () => /^Bank,(.*)$/m.exec(await must("balances", name, "-o", "csv"))?.[1];
    const shared = "|@13,Fuel,-60|@14,Grocer,-31";
    const older = running.at(`${name}-1.csv`);
    const newer = running.at(`${name}-2.csv`);
    writeFileSync(older, textOf(`${plain}|@01,Rent,-700${shared}`));
    writeFileSync(newer, textOf(`${plain}${shared}|@20,Hotel,-200|@21,Tea,-1`));
    for (const file of [older, newer]) await must("import", name, file, ...bank, ...sending);
    const undo = (file: string) => books("undo", name, file, ...bank, ...sending);

    const { code, stderr } = await undo(newer);
    t.deepEqual([code, await balance()], [2, "-992.00"]);
    t.regex(stderr, /2 postings from 2025-03-20 to 2025-03-21:\n.*\n {2}2 postings from 2025-03-13 to 2025-03-14:/);
    const [newest = [], previous = []] = undoCommands(stderr);
    t.like(await runJunoHere(newest), { code: 0 });
    t.is(await balance(), "-791.00");
    const again = await undo(newer);
    t.deepEqual([again.code, undoCommands(again.stderr)[0], await balance()], [2, previous, "-791.00"]);
    t.deepEqual([(await undo(older)).code, await balance()], [0, "0.00"]);
  });
}

test.serial("the undo of several imports at once leaves a payment that was entered by hand", async (t) => {
  const book = await bookWith([`${ids}|a1x,@01,Tea,-1`, cheque]);
  const { file } = await book.load(`${ids}|a1x,@01,Tea,-1|b2x,@01,Cheque 7,-200|c3x,@15,Baker,-30`, ...bank);
  const { stderr } = await books("undo", book.name, file, ...bank);
  t.like(await runJunoHere(undoCommands(stderr).at(-1) ?? []), { code: 0 });
  t.is(await book.balance(), -200);
});

test.serial("an undo stops if the gateway has pruned the entries that show its import", async (t) => {
  const book = await openBook();
  const { file, printed = [] } = await book.load(`${ids}|${settled}`, ...bank);
  const checkpoint = await running.checkpointPast(Number(/--entries \d+-(\d+)/.exec(printed.join(" "))?.[1]));
  await running.pruneNode();
  await running.restart(() => {
    const { clusterId } = accepted(readGenesisFile(running.at("genesis.json")));
    const results = openResults(running.at("gateway/results.sqlite"), clusterId);
    while (results.prune(checkpoint as LogIndex));
    results.close();
  });
  const { code, stderr } = await books("undo", book.name, file, ...bank);
  t.is(code, 2);
  t.regex(stderr, /lacks the entries that show which import/);
  t.regex((await runJunoHere(undoCommands(stderr)[0] ?? [])).stdout, /2 reversed/);
});
