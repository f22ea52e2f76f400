/** After each import or undo that succeeds, a bank account has its true balance. */
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import test from "ava";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { bank, bookOpener, textOf } from "./bank-book.ts";
import { read } from "./read-sheet.ts";
import { startBooks } from "./running-books.ts";
import { verbsOf } from "./verbs-of.ts";
import "../gateway/as-own-user.ts";

const running = await startBooks();
const { dir, at, url, client } = running;
const { books, must } = verbsOf(running);
const reader = openLedger(url()).books;
const openBook = bookOpener(running);
const plain = "Date,Description,Amount";
const balanced = `${plain},Balance`;
const payments = "reference,date,from,to,amount,memo";

const raw = `${plain},Cat|@13,ACME,1000,Sales|@14,LANDLORD,-800,Rent`;
const positive = ["--money-in", "positive"];
const morning = `${balanced}|@13,Pay,100,100|@14,Metro,-3,97`;
const card = `${balanced}|@01,Grocer,82,82|@03,Music,12,94|@05,Thanks,-50,44`;
const texts = "Date,Reference,Amount";
const ids = "Date,Transaction ID,Amount";

type Second = readonly [
  first: string,
  second: string,
  code: number,
  balance: number,
  message: RegExp,
  ...flags: string[],
];
const seconds: Readonly<Record<string, Second>> = {
  "notes and categories": [
    raw,
    `${plain},Notes,Cat|@13,ACME,1000,7,Sales|@14,LANDLORD,-800,March,Rent`,
    0,
    200,
    /Skipped/,
    "--column",
    "counterpart=Cat",
  ],
  "other columns": [raw, raw, 0, 200, /Bank has this amount on this day/, "--column", "reference=Cat"],
  "a recurring text": [
    `${texts}|@01,RENT,-8|@02,TEA,-2`,
    `${texts}|@01,RENT,-8|@02,TEA,-2|@08,RENT,-8|@08,RENT,-8|@09,,-1`,
    0,
    -27,
    /--postings 3/,
  ],
  "next month's rent": [
    `${texts},Saldo|@01,RENT,-8,-8`,
    `${texts},Saldo|@31,RENT,-8,-16`,
    0,
    -16,
    /agrees with the file/,
  ],
  "another identifier": [`${ids}|@01,T17,-3`, `${ids}|@01,T18,-3`, 2, -3, /"T17" .*, which line 2 equals/],
  "an identifier on another day": [`${ids}|@01,T17,-3`, `${ids}|@02,T17,-3`, 2, -3, /other contents/],
  "an equal payment later that day": [
    morning,
    `${balanced}|@14,Metro,-3,94|@15,Shop,-10,84`,
    2,
    97,
    /end of 2025-03-15, Bank would have 87.00, but the file gives 84.00/,
  ],
  "another payment later that day": [morning, `${balanced}|@14,Tea,-4,93|@15,Shop,-10,83`, 0, 83, /agrees/],
  "only that day's beginning": [`${morning}|@14,Tea,-4,93`, morning, 2, 93, /The file lacks .*"Tea"/s],
  "a payment that has moved": [
    morning,
    `${balanced}|@13,Pay,100,100|@17,Metro,-3,97`,
    2,
    97,
    /end of 2025-03-17.*The file lacks/s,
  ],
  "only a payment that has moved": [morning, `${balanced}|@17,Metro,-3,97`, 2, 97, /end of 2025-03-17/],
  "an amount that has changed": [morning, `${balanced}|@13,Pay,100,100|@14,Metro,-4,96`, 2, 97, /end of 2025-03-14/],
  "an opening row in Finnish": [
    morning,
    `${plain}|@20,Alkusaldo,97|@21,Tea,-4`,
    2,
    97,
    /line 2.* 97.00 is the balance/,
  ],
  "an opening row that sets the balance": [
    morning,
    `${balanced}|@14,Alkusaldo,97,97|@21,Tea,-4,93`,
    2,
    97,
    /line 2.* 97.00 is the balance/,
  ],
  "a closing row in Finnish": [
    morning,
    `${plain}|@21,Tea,-4|@22,Loppusaldo,93`,
    2,
    97,
    /line 3.* 93.00 is the balance/,
  ],
  "a recurring payment that equals the balance": [
    `${plain}|@01,Rent,-8`,
    `${plain}|@08,Rent,-8|@09,Tea,-1`,
    2,
    -8,
    /line 2.* -8.00 is the balance.* --allow-repeats/,
  ],
  "a balance row without an amount": [
    morning,
    `${balanced}|@20,Opening balance,0,97|@21,Tea,-4,93`,
    0,
    93,
    /agrees.*--postings 1/s,
  ],
  "a card payment that was booked late": [morning, `${balanced}|@13,Card,-5,92|@16,Tea,-4,88`, 0, 88, /agrees/],
  "another number and payee": [
    `${texts},Memo|@02,T-1001,-25,Ann`,
    `${texts},Memo|@02,T-1002,-25,Bob`,
    2,
    -25,
    /line 2 .* may be "T-1001"/,
  ],
  "a corrected number": [
    `${texts},Memo|@02,T-1001,-25,Ann`,
    `${texts},Memo|@02,T-1002,-25,Ann Lee`,
    2,
    -25,
    /may be "T-1001"/,
  ],
  "a second card's equal payment": [
    `${ids},Memo|@02,T11,-25,Taxi`,
    `${ids},Memo|@01,T21,-1,Tea|@02,T22,-25,Hotel|@03,T23,-2,Bus`,
    0,
    -53,
    /--postings 3/,
    "--allow-similar",
  ],
  "the other direction": [card, card, 2, 44, /one import has the wrong --money-in/, "--money-in", "negative"],
  "the other direction, for a card that is paid off": [
    `${card}|@06,Thanks,-44,0`,
    `${card}|@06,Thanks,-44,0`,
    2,
    0,
    /one import has the wrong --money-in/,
    "--money-in",
    "negative",
  ],
};

for (const [name, [first, second, code, balance, message, ...flags]] of Object.entries(seconds)) {
  test.serial(`a second export with ${name}`, async (t) => {
    const book = await openBook();
    t.like(await book.load(first, ...bank, ...positive), { code: 0 });
    const ended = await book.load(second, ...bank, ...flags);
    t.regex(ended.stderr, message);
    t.deepEqual([ended.code, await book.balance()], [code, balance], ended.stderr);
  });
}

/** Each has a refund of 20 and a charge of 5, and lacks several flags. */
const lackingFlags: Readonly<Record<string, Buffer>> = {
  "an encoding, titles, an order and a direction": Buffer.from(
    "Päivä;Saaja;Otto;Pano\n03.04.25;Kahvila Sävy;5,00;\n04.04.25;Palautus;;20,00",
    "latin1",
  ),
  "a row of titles": Buffer.from("03.04.2025;Tea, milk, 1,5 l;-5,00\n04.04.2025;Refund, thanks;20,00"),
  "a choice of dates, references and sides": Buffer.from(
    "Transaction Date,Posting Date,No,Amount,Kind\n03/04/2025,05/04/2025,1,5,Purchase\n04/04/2025,05/04/2025,1,20,Other",
  ),
  "a choice of amounts, and the meaning of a minus": Buffer.from(
    "\ufeffDate,Amount,Debit,Credit\n2025-04-03,-5,-5,\n2025-04-04,20,,20",
    "utf16le",
  ).swap16(),
};

/** The words of the commands that a stop prints. */
function previewsIn(message: string): string[][] {
  return [...message.matchAll(/^ {2}.*?(books \w+ .*) --check$/gm)].map(([, words = ""]) => words.split(" "));
}

for (const [name, content] of Object.entries(lackingFlags)) {
  test.serial(`one stop prints the command for a file that lacks ${name}`, async (t) => {
    const book = await openBook();
    const file = at(`${book.name}.csv`);
    writeFileSync(file, content);
    const { code, stderr } = await books("import", book.name, file, ...bank);
    const [words = []] = previewsIn(stderr);
    t.is(code, 2);
    t.like(await runJunoHere([...words, "--check", "--timeout", "120"]), { code: 0 }, stderr);
    t.is(await book.balance(), 0);
    t.like(await runJunoHere([...words, "--timeout", "120"]), { code: 0 });
    t.is(await book.balance(), 15, stderr);
    const undone = await books("undo", book.name, file, "--entries", "1-999999", ...bank);
    const [undoing] = previewsIn(undone.stderr);
    t.like(undoing === undefined ? undone : await runJunoHere([...undoing, "--timeout", "120"]), { code: 0 });
    t.is(await book.balance(), 0);
  });
}

for (const [name, rows, balance] of [
  [
    "unknown titles",
    "Date,Text,Receipts,Payments,Balance|@13,A,,48.00,52.00|@14,B,,10.00,42.00|@15,C,500.00,,542.00",
    442,
  ],
  ["the same in the other order", "Date,Text,Payments,Receipts,Balance|@13,A,48.00,,52.00|@15,C,,500.00,552.00", 452],
  ["unknown sides", `${balanced},Way|@13,A,5,105,X|@14,B,7,112,X|@15,C,3,109,Y`, 9],
  ["positive charges", `${balanced}|03/04/2025,A,5,95|04/04/2025,B,7,88`, -12],
  ["a card's debits, which raise its debt", "Date,Text,Debit,Credit,Balance|@13,A,48,,148|@15,C,,20,128", -28],
] as const) {
  test.serial(`the printed command has the direction of a file with balances and ${name}`, async (t) => {
    const book = await openBook();
    const { stderr } = await book.load(rows, ...bank);
    t.regex(stderr, /may be wrong.* Compare .*\n.* --check\n$/);
    t.like(await runJunoHere([...(previewsIn(stderr)[0] ?? []), "--timeout", "120"]), { code: 0 });
    t.is(await book.balance(), balance, stderr);
  });
}

test.serial("a balance that is read as a debt is quoted as the file has it", async (t) => {
  const book = await openBook();
  const charges = (rows: string) => book.load(`${balanced}|${rows}`, ...bank, "--money-in", "negative");
  const quoting = (balance: number) =>
    new RegExp(`gives ${balance}.00, read as a debt and so as -${balance}.00.*\n.*If it is no debt`);
  t.regex((await charges("@13,A,5,105|@14,B,7,112")).stderr, quoting(112));
  t.regex((await charges("@15,C,5,117|@16,D,7,124")).stderr, quoting(124));
});

/** The flags that read a file as 0.14 has, the flags that 0.14 needed for that, and those of the right reading. */
const misread: Readonly<Record<string, readonly [rows: string, forced: string, given: string, right: string]>> = {
  "a refund as a charge": [
    "Datum;Text;Betrag;Belastung;Gutschrift|@13;Benzin;48;48;|@15;Laden;130;130;|@22;Laden;130;;130",
    "--ignore 4 --ignore 5",
    "--money-in negative",
    "--column debit=4",
  ],
  "a foreign amount": [
    "Datum;Text;Betrag;Originalwährung;Belastung;Gutschrift|@13;Benzin;48;EUR;48;|@15;Hotel;1300;NOK;113;",
    "--ignore 4 --ignore 5 --ignore 6",
    "--money-in negative",
    "--column debit=5",
  ],
  "an amount before its conversion": [
    "Date,Text,Billing Amount,Amount|@13,Fuel,-48,-48|@15,Hotel,-113,-1300",
    "--ignore 3",
    "--money-in positive",
    "--column amount=3",
  ],
  "rent as income": [
    `${plain},D/K|@13,Invoice 12,900,K|@15,Rent,700,D|@19,Invoice 14,350,K`,
    "--ignore 4",
    "--money-in positive",
    "--column side=4 --money-in credit",
  ],
};

for (const [name, [rows, forced, given, right]] of Object.entries(misread)) {
  test.serial(`an import that has posted ${name} is undone with its own flags, and with no others`, async (t) => {
    const book = await openBook();
    const { file, code } = await book.load(rows, ...bank, ...`${forced} ${given}`.split(" "));
    const wrong = await book.balance();
    const undo = (flags: string) => books("undo", book.name, file, ...bank, ...flags.split(" "));
    const refused = await undo(right);
    t.regex(refused.stderr, /these flags read this row as .*, but the book has .* the flags that the import had/);
    t.deepEqual([code, refused.code, await book.balance()], [0, 2, wrong]);
    t.deepEqual([(await undo(given)).code, await book.balance()], [0, 0]);
    t.like(await book.load(rows, ...bank, ...right.split(" ")), { code: 0 });
  });
}

test.serial("a file without signs gets a command for each direction, also next to other questions", async (t) => {
  const book = await openBook();
  t.regex((await book.load(`${plain}|03/04/2025,Tea,5`, ...bank)).stderr, /ambiguous.*\n.*No amount has a sign/);
  const { stderr } = await book.load(`${plain}|@01,Tea,5|@02,Bus,3`, ...bank);
  t.regex(stderr, /No amount has a sign.* --column side=TITLE/);
  const [, leaving = []] = previewsIn(stderr);
  t.like(await runJunoHere([...leaving, "--timeout", "120"]), { code: 0 });
  t.is(await book.balance(), -8);
});

test.serial("a payment that was entered by hand is neither imported nor undone", async (t) => {
  const book = await openBook();
  await book.post("@14", "BILL-3", "Rent=800", "Bank=-800");
  const { stderr, file, undo } = await book.load(raw, ...bank);
  t.regex(stderr, /Bank has this amount on this day.*"BILL-3" in line 3/);
  t.is(await book.balance(), 200);
  t.regex((await books("undo", book.name, file, ...bank)).stderr, /left alone.*"BILL-3"/);
  t.regex((await undo()).stdout, /0 reversed, 1 reversed before/);
  t.is(await book.balance(), -800);
});

test.serial("balances and totals are found by their words or their arithmetic", async (t) => {
  const stopsAt = async (rows: string): Promise<number[]> => {
    const found = await read(dir, textOf(rows), { account: "Bank", counterpart: "Unsorted" });
    return typeof found === "string" ? [...found.matchAll(/^line (\d+)/gm)].map(([, line]) => Number(line)) : [];
  };
  const body = "@13,Pay,100|@14,Hotel,-60";
  for (const [rows, ...lines] of [
    [`${plain}|@01,Opening balance,500|${body}|@31,Total,40|@31,Closing balance,540`, 2, 5, 6],
    [`${plain}|${body}|@31,Endsaldo,5200`, 4],
    [`${plain}|@01,Alkusaldo,500|${body}|@31,Yhteensä,40|@31,Loppusaldo,540`, 5, 6],
    [`${plain}|@31,Loppusaldo,540|@14,Hotel,-60|@13,Pay,100|@01,Alkusaldo,500`, 2],
    [`${plain}|${body}|@15,Loppusaldo,40|@16,Alkusaldo,40|@17,Tea,-1`, 4, 5],
    [`${plain}|${body}|@14,Total,40|@15,A,7|@16,B,-2|@16,Total,5|@17,C,9|@17,Total,9|@18,D,-1`, 4, 7, 9],
    [`${plain}|@18,D,-1|@16,Total,5|@16,B,-2|@15,A,7|@14,Total,40|@14,Hotel,-60|@13,Pay,100`, 3, 6],
    [`${plain}|${body}|@14,Yhteensä,40|@15,A,7|@16,B,-2|@16,Yhteensä,5`, 4, 7],
    [`${plain}|@11,A,3|@12,B,5|@12,C,8|${body}|@15,D,-1`],
    [`${plain}|${body}|@31,Closing Balance 31 Mar 2025,5200`, 4],
    [`${plain}|@01,Opening balance as of March 1 2025,500|${body}`, 2],
    [`${plain}|@02,TOTAL,-45|@03,New Balance,-80|${body}`],
    [`${plain},Payer|@01,Deposit,100,Ann|@02,BALANCE,433,Ann|@03,Tea,-7,Bob`, 3],
    [`${plain},Kind|@01,A,-1,x|@01,Saldo,9,x|@02,B,-2,x|@02,Saldo,7,x|@03,C,-4,x`, 3, 5],
    [`${plain},Kind|@01,A,-1,x|@02,Saldo,9,x`, 3],
    [`${plain}|@01,Opening balance,0|${body}`],
    [`${plain}|@01,Metro,-3|@02,Metro,-3|@03,Metro,-6`],
    [`${balanced}|@01,A,-5,77|@02,B,60,77|@03,C,12,77`],
    [`${balanced}|@01,A,-5,5|@02,B,-4,1|@03,TOTAL,-9,-8`],
    [`${balanced}|@13,Pay,100,600|@14,Hotel,-60,540|@14,Loppusaldo,540,540`, 4],
    [`${balanced}|@13,Pay,100,600|@14,Hotel,-60,540|@31,Loppusaldo,540,`, 4],
    [`${balanced}|@13,Tea,-1,9|@13,Tea,-1,9`, 3],
    [`${plain},Stav|@01,A,-1,9|@02,B,-2,7|@03,C,-4,3|@05,E,-1,0`, 5],
    [`${balanced}|@02,B,-2,7|@01,A,-1,9|@02,C,-4,3`],
    [`${balanced}|@01,A,-1,9|@02,B,-2,3|@02,C,-4,3`],
  ] as const)
    t.deepEqual(await stopsAt(rows), lines, rows);
});

const sales = `${payments}|A1,@13,Sales,Bank,100,|A2,@14,Sales,Bank,5000,|A3,@15,Sales,Bank,10,`;

test.serial("undo follows the log, whatever the file now says, and periods show what was undone", async (t) => {
  const book = await openBook();
  const { file, printed = [], undo } = await book.load(sales);
  const corrected = sales.replace(/A2.*?\|/, "");
  writeFileSync(file, textOf(corrected));
  const withoutCount = await books(...printed.slice(1, 6));
  t.regex(withoutCount.stderr, /warning: .* also have "A2", which the file lacks.* --postings 3/);
  t.deepEqual([withoutCount.code, await book.balance()], [0, 5000]);
  t.deepEqual([(await undo()).code, await book.balance()], [0, 0]);
  await book.reverse("@13", "A1~undo", "--as", "back");
  t.regex((await book.load(corrected)).stderr, /"back" has put it into the book again.*\nNothing was sent/);
  t.like((await reader.balances(book.name, { month: "2025-03" })).balances, [
    { debits: "5210.00", undoneDebits: "5110.00", undoneCredits: "-5110.00" },
  ]);
  rmSync(file);
  t.regex((await undo()).stdout, /1 reversed, 2 reversed before/);
  t.deepEqual([(await book.load(corrected)).code, await book.balance()], [0, 110]);
  t.regex(
    await must("balances", book.name, "--from", "2025-03-15"),
    /undone credits\nBank +100.00 +20.00 +-10.00 +110.00 +10.00 +-10.00/,
  );
});

test.serial("undo leaves alone what was posted between an import's entries", async (t) => {
  const book = await openBook();
  await book.load(sales.replace(/\|A2.*/, ""));
  await book.post("@13", "other", "Bank=7", "Sales=-7");
  const { file } = await book.load(sales);
  await must("undo", book.name, file, "--entries", "1-999999", "--postings", "3");
  t.is(await book.balance(), 7);
});

test.serial("undo misses no posting if another one between its entries was reversed", async (t) => {
  const book = await openBook();
  await book.load(sales.replace(/\|A2.*/, ""));
  await book.post("@13", "other", "Bank=7", "Sales=-7");
  const { file } = await book.load(sales);
  await book.reverse("@13", "other");
  await book.post("@13", "kept", "Bank=3", "Sales=-3");
  const undo = (last: number) => books("undo", book.name, file, "--entries", `1-${last}`, "--postings", "3");
  const { index } = await reader.posting(book.name, "kept");
  writeFileSync(file, textOf(sales.replace(/A2.*?\|/, "")));
  const ended = await undo(index - 1);
  t.deepEqual([ended.code, await book.balance()], [2, 5113]);
  t.regex(ended.stderr, /also have "A2", which the file lacks/);
  writeFileSync(file, textOf(sales));
  t.regex((await undo(index)).stdout, /3 reversed, 0 reversed before/);
  t.regex((await undo(index)).stdout, /0 reversed, 3 reversed before/);
  t.is(await book.balance(), 3);
});

test.serial("in a shared book, both owners sign an undo", async (t) => {
  const book = await openBook();
  const signAndSubmit = async (file: string): Promise<void> => {
    for (const words of [["sign"], ["sign", "--client", "2"], ["submit"]])
      t.like(await runJunoHere(["contract", ...words, file, "--dir", dir]), { code: 0 });
    await client.send("ObserveAccounts");
  };
  await must("account", book.name, "Bank", "--owner", "client2", "--cosigner", "client2", "--out", at("owner.json"));
  await signAndSubmit(at("owner.json"));
  await must("debits", book.name, "Bank", "anyone", "--client", "2");
  const { undo } = await book.load(sales);
  t.regex((await undo()).stderr, /NotOwner.* --cosigner/);
  await undo("--cosigner", "client2", "--out", at("undo"));
  for (const name of readdirSync(at("undo"))) await signAndSubmit(at(`undo/${name}`));
  t.is(await book.balance(), 0);
});

test.serial("ordinary lists and journals need no flag", async (t) => {
  const book = await openBook();
  const journal = "reference,date,account,amount";
  for (const [rows] of [
    [`${payments}|T-1,@03,Tickets,Bank,25,Ann`],
    [`${payments}|T-2,@03,Tickets,Bank,25,Bob|T-3,@03,Tickets,Bank,25,Cem|T-4,@03,Tickets,Bank,25,Cem`],
    [`${journal},Original amount,Original currency|J1,@03,Travel,92,100,USD|J1,@03,Bank,-92,,`],
    [`${payments},VAT|P1,@03,Bank,Rent,800,,S|P2,@04,Bank,Books,20,,Z`],
  ] as const) {
    const { code, stderr } = await book.load(rows);
    t.is(code, 0, stderr);
  }
  t.is(await book.balance(), -812);
});

test.serial("overlapping, edited exports and undos leave the true balance", async (t) => {
  const history = fc.array(fc.array(fc.constantFrom(-3, -3, -70, 70, 1100), { minLength: 1, maxLength: 3 }), {
    minLength: 5,
    maxLength: 5,
  });
  const step = fc.record({
    undoes: fc.option(fc.nat(9), { freq: 2 }),
    cuts: fc.tuple(fc.nat(4), fc.nat(4)),
    title: fc.constantFrom("Description", "Reference", "Unread"),
    words: fc.array(fc.constantFrom("RENT", "Tea", "Tea with Ann", ""), { minLength: 1, maxLength: 3 }),
    hasBalances: fc.boolean(),
    isNewestFirst: fc.boolean(),
  });
  const codes: (number | null)[] = [];
  const holds = fc.property(history, fc.array(step, { minLength: 6, maxLength: 6 }), async (days, steps) => {
    const book = await openBook();
    let balance = 0;
    const truth = days.flatMap((amounts, day) =>
      amounts.map((amount) => {
        balance += amount;
        return { day, amount, balance };
      }),
    );
    const imports: (Awaited<ReturnType<typeof book.load>> & { brought: typeof truth })[] = [];
    const inBook = () => imports.flatMap(({ brought }) => brought);
    const check = async () =>
      t.is(
        await book.balance(),
        inBook().reduce((sum, { amount }) => sum + amount, 0),
      );
    for (const { undoes, cuts, title, words, hasBalances, isNewestFirst } of steps) {
      const part = truth.filter(({ day }) => Math.min(...cuts) <= day && day <= Math.max(...cuts));
      const rows = part.map(
        (row, i) => `@1${row.day},${words[i % words.length]},${row.amount},${hasBalances ? row.balance : ""}`,
      );
      const text = [`Date,${title},Amount,Balance`, ...(isNewestFirst ? rows.toReversed() : rows)].join("|");
      const ended = await book.load(text, ...bank, "--money-in", "positive");
      codes.push(ended.code);
      if (ended.code === 0) imports.push({ ...ended, brought: part.filter((row) => !inBook().includes(row)) });
      await check();
      const undone = undoes === null ? undefined : imports[undoes % imports.length];
      if (undone?.printed === undefined) continue;
      writeFileSync(undone.file, textOf(text));
      t.like(await undone.undo(), { code: 0 });
      undone.brought = [];
      await check();
    }
  });
  await fc.assert(holds, seededRuns(8));
  t.true(codes.filter((code) => code === 0).length > 0.5 * codes.length, "most imports pass");
});
