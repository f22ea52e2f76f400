/** Large files, journals and banks' exports are read right, or stop with line, column and a flag that reads them right. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import test from "ava";
import { limits } from "../../cli/books/limits.ts";
import { legsKey } from "../../cli/books/references.ts";
import { decoded } from "../../cli/books/sheet/decode.ts";
import type { FileOptions } from "../../cli/books/sheet/options.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { posting, read } from "./read-sheet.ts";

function postingsOf(found: Awaited<ReturnType<typeof read>>) {
  if (typeof found === "string") throw new Error(found);
  return found;
}

function balanceOf(found: Awaited<ReturnType<typeof read>>, name: string): number {
  return postingsOf(found)
    .flatMap(({ legs }) => legs)
    .reduce((sum, { account, amount }) => sum + (account === name ? Number(amount) : 0), 0);
}

const encoders: Readonly<Record<string, readonly [encode: (text: string) => Buffer, encoding?: string]>> = {
  "UTF-8": [(text) => Buffer.from(text)],
  "UTF-8 with a mark": [(text) => Buffer.from(`\ufeff${text}`)],
  "UTF-16": [(text) => Buffer.from(`\ufeff${text}`, "utf16le"), "utf-16le"],
  "Windows-1252": [(text) => Buffer.from(text, "latin1"), "windows-1252"],
};

for (const [name, [encode, encoding]] of Object.entries(encoders)) {
  test(`${name} is read in any size, with any delimiter, wherever its pieces end`, async (t) => {
    const folder = temporaryFolder(t);
    // Nearly every byte of a memo is inside a character, a doubled quote or a line end.
    const memo = (name === "Windows-1252" ? 'é"\nü' : '😀"\n€é').repeat(name === "Windows-1252" ? 80 : 35);
    const form = fc.record({
      count: fc.constantFrom(160, 240, 320),
      shift: fc.nat(15),
      delimiter: fc.constantFrom(",", ";", "\t", "|"),
      end: fc.constantFrom("\n", "\r\n", "\r"),
      cut: fc.integer({ min: 1, max: 99 }),
    });
    const holds = fc.property(form, async ({ count, shift, delimiter, end, cut }) => {
      const right = Array.from({ length: count }, (_, i) =>
        posting(`r${i || "x".repeat(shift)}`, "2026-01-31", "1.50", memo),
      );
      const rows = right.map(({ ref, day }) => [ref, day, "Bank", "Büro", "1.50", `"${memo.replaceAll('"', '""')}"`]);
      const text = [["ref", "date", "from", "to", "amount", "memo"], ...rows]
        .map((row) => row.join(delimiter))
        .join("\n")
        .replaceAll("\n", end);
      const bytes = encode(text);
      t.deepEqual(await read(folder, bytes, { encoding }), right);
      const pieces = () => [bytes.subarray(0, 1), bytes.subarray(1, 1 + cut), bytes.subarray(1 + cut)];
      t.is([...decoded(pieces, encoding ?? "utf-8")].join(""), text);
    });
    await fc.assert(holds, seededRuns(3));
  });
}

test("a row of 30 MB of commas is refused under a heap of 256 MB, and a long cell is called that", async (t) => {
  const [folder, titles] = [temporaryFolder(t), "ref,date,account,amount,memo\n"];
  const script = `const { read } = await import(process.argv[1]); console.log(await read(process.argv[2], process.argv[3] + ",".repeat(3e7)))`;
  const args = [
    "--max-old-space-size=256",
    "--input-type=module",
    "-e",
    script,
    import.meta.resolve("./read-sheet.ts"),
    folder,
    titles,
  ];
  t.regex((await promisify(execFile)(process.execPath, args)).stdout, /^line 2: the row has more than 16384 cells/);
  t.regex(
    String(await read(folder, `${titles}1,2026-01-31,A,5,${"x".repeat(1_100_000)}`)),
    /^line 2, column 5 .* the cell is too long/,
  );
});

const bank = { account: "Bank", counterpart: "Open" };
const [journal, payments] = ["ref,date,account,amount", "id,date,from,to,amount"];
const rent = "1,@,Rent,5\n1,@,Bank,-5";

/** `@` stands for a day. With `flags` added, the file gives the account Bank this balance. */
const doubtful: Readonly<
  Record<
    string,
    readonly [content: string, options: FileOptions, message: RegExp, flags?: FileOptions, balance?: number]
  >
> = {
  "a sign that repeats the direction": [
    `${payments}\n1,@,Job,Bank,20\n2,@,Bank,Shop,-5`,
    {},
    /^line 3, column 5 .* --minus ignore/,
    { minus: "ignore" },
    15,
  ],
  "a minus next to a payment between the same accounts": [
    `${payments}\n1,@,Bank,Shop,20\n2,@,Bank,Shop,-5`,
    {},
    /^line 3, column 5 .* --minus reverse/,
    { minus: "reverse" },
    -15,
  ],
  "a list's pending payment": [
    `${payments},status\n1,@,Bank,Shop,20,Pending`,
    {},
    /^line 2, column 6 .* not booked.* --ignore 6/,
    { ignore: ["6"] },
    -20,
  ],
  "a refund": [`${payments}\n2,@,Bank,Shop,-5`, {}, /^line 2, column 5 .* --minus reverse/, { minus: "reverse" }, 5],
  "joined exports that overlap": [
    `${journal}\n${rent}\n${journal}\n${rent}`,
    {},
    /^line 5, column 1 .* delete the repeat/,
  ],
  "the same without titles between": [
    `${journal}\n${rent}\n${rent}`,
    {},
    /^line 4, column 1 .* --allow-repeats/,
    { allowRepeats: true },
    -10,
  ],
  "the same in two spellings": [
    `${journal}\n${rent}\n${rent.replaceAll("1,", "01,")}`,
    {},
    /^line 4, column 1 .* repeats "1"/,
  ],
  "a wider export below": [
    `${journal}\n${rent}\n${journal},memo\n2,@,A,1,x\n2,@,Bank,-1,x`,
    {},
    /^line 2, column 2 .* --titles-line 4/,
    { titlesLine: 4 },
    -1,
  ],
  "an export with swapped columns below": [
    `${payments}\n1,@,A,B,5\nid,date,to,from,amount\n2,@,A,B,5`,
    {},
    /^line 3, column 3 .* titles differ/,
  ],
  "sides under any title": [
    `${payments},Kz\n1,@,A,Bank,30,S\n2,@,B,Bank,2,H`,
    {},
    /^line 3, column 6 .* --column side=6/,
    { column: [{ side: "6" }] },
    28,
  ],
  "a currency's code": [
    `${payments},currency_code\n1,@,A,B,3,EUR\n2,@,A,B,9,HUF`,
    {},
    /^line 3, column 6 .* the book is in EUR/,
  ],
  "currencies under any title": [
    `${payments},WKZ\n2,@,A,Bank,9,HUF`,
    {},
    /^line 2, column 6 .* --ignore 6/,
    { ignore: ["6"] },
    9,
  ],
  "amounts next to debits": [
    "date,No.,G/L,amount,Debit Amount,Credit Amount\n@,1,61,8.00,8.00,0.00",
    { deriveReferences: true },
    /^line 1: found no column for account/,
  ],
  "amounts as accounts": [
    "id,date,amount,debit,credit\n1,@,8.00,8.00,0.00",
    {},
    /^line 2, column 4 .* --column account=/,
  ],
  "a failed payment": ["date,amount,state\n@,-5,DONE\n@,-6,DECLINED", bank, /^line 3, column 3 .* not booked/],
  "a fee": ["date,amount,fee\n@,-5,0.00\n@,-6,0.10", bank, /^line 3, column 3 .* --ignore 3/, { ignore: ["fee"] }, -11],
  "two accounts in one export": [
    "date,amount,account\n@,-5,X\n@,-6,Y",
    bank,
    /^line 3, column 3 .* counterpart=3/,
    { column: [{ counterpart: "3" }] },
    -11,
  ],
  "a bank's debits": [
    "date,debit,credit\n@,5,\n@,,20",
    bank,
    /^line 2, column 2 .* --money-in credit/,
    { moneyIn: "credit" },
    15,
  ],
  "a bank's negative debits": [
    "date,debit,credit\n@,-5,",
    { ...bank, moneyIn: "credit" },
    /^line 2, column 2 .* --minus/,
    { minus: "ignore" },
    -5,
  ],
  "a bank's directions": [
    "date,amount,way\n@,5,Af\n@,7,Bij",
    bank,
    /^line 2, column 3 .* side=3/,
    { column: [{ side: "3" }] },
    2,
  ],
  "a refund that only the column of credits shows": [
    "Datum;Betrag;Belastung;Gutschrift\n@;48.00;48.00;\n@;130.00;130.00;\n@;130.00;;130.00",
    { ...bank, moneyIn: "negative" },
    /^line 1, column 3 .* --column debit=3\n/,
    { column: [{ debit: "3" }] },
    -48,
  ],
  "an amount in another currency next to its debit": [
    "Datum;Betrag;Originalwährung;Währung;Belastung;Gutschrift\n@;48.00;EUR;EUR;48.00;\n@;1300.00;NOK;EUR;113.00;",
    { ...bank, moneyIn: "negative" },
    /^line 1, column 5 .* --column debit=5\n/,
    { column: [{ debit: "5" }] },
    -161,
  ],
  "the same under unknown titles": [
    "date;amount;Original currency;Ut;Inn\n@;48.00;EUR;48.00;\n@;1300.00;NOK;113.00;",
    { ...bank, moneyIn: "negative" },
    /^line 3, column 3 .* looks like a currency/,
    { column: [{ debit: "4" }, { credit: "5" }], moneyIn: "credit" },
    -161,
  ],
  "columns of amounts that take turns": [
    "date,amount,Ut,Inn,Card\n@,5,5,0.00,1234\n@,7,7,,1234\n@,20,,20,1234",
    { ...bank, moneyIn: "negative" },
    /^line 1, column 3 .* takes turns with "Inn".* --column debit=3 --column credit=4/,
    { column: [{ debit: "3" }, { credit: "4" }], moneyIn: "credit" },
    8,
  ],
  "sides D and K": [
    "date,amount,D/K\n@,900,K\n@,700,D\n@,350,K",
    { ...bank, moneyIn: "positive" },
    /^line 2, column 3 .* --column side=3/,
    { column: [{ side: "3" }], moneyIn: "K" },
    550,
  ],
  "one known side among unknown ones": [
    "date,amount,kind\n@,9,Z\n@,7,D\n@,3,Z",
    { ...bank, moneyIn: "positive" },
    /^line 3, column 3 .* --column side=3.* --money-in Z .*--money-out D/s,
    { column: [{ side: "3" }], moneyIn: "z", moneyOut: "D" },
    5,
  ],
  "unknown sides under a known title": [
    "date,amount,Is debit\n@,9,yes\n@,7,\n@,3,yes",
    { ...bank, moneyIn: "negative" },
    /^line 3, column 3 .* --column side=3/,
    { column: [{ side: "3" }], moneyIn: "", moneyOut: "yes" },
    -5,
  ],
  "kinds of payments": [
    "date,amount,type\n@,9,Sale\n@,7,Refund\n@,3,Fee\n@,1,Thanks",
    { ...bank, moneyIn: "negative" },
    /^line 3, column 3 .* --column side=3/,
    { column: [{ side: "3" }], moneyIn: "Refund,Thanks", moneyOut: "Sale,Fee" },
    -4,
  ],
  "two unknown letters": [
    "date,amount,way\n@,9,O\n@,7,I",
    { ...bank, moneyIn: "positive" },
    /^line 3, column 3 .* --money-in I --column side=3 --money-out O$/s,
    { column: [{ side: "3" }], moneyIn: "I", moneyOut: "O" },
    -2,
  ],
  "two unknown words": [
    "fecha;tipo;importe\n@;Cargo;700,00\n@;Abono;900,00\n@;Cargo;50,00",
    bank,
    /^line 3, column 2 .* --column side=2 --money-in Abono --money-out Cargo$/s,
    { column: [{ side: "2" }], moneyIn: "Abono", moneyOut: "Cargo" },
    150,
  ],
  "takings with two tills and two ways to pay": [
    "date,amount,till,paid by\n@,9,Front,Cash\n@,7,Back,Card\n@,4,Back,Cash",
    { ...bank, moneyIn: "positive" },
    /^line 3, column 3 .* --column side=4 for "paid by". If all rows go the same way, add --ignore 3 --ignore 4 instead/,
    { ignore: ["3", "4"] },
    20,
  ],
  "a column that only refunds fill": [
    `date,amount,Credit\n@,900.00,\n${Array.from({ length: 12 }, (_, i) => `@,${i + 1}.50,${i + 1}.50`).join("\n")}`,
    { ...bank, moneyIn: "negative" },
    /^line 3, column 3 .* --money-in filled --column side=3 --money-out $/s,
    { column: [{ side: "3" }], moneyIn: "filled", moneyOut: "" },
    -816,
  ],
  "the same under an unknown title": [
    "date,amount,Inn\n@,9.00,0.00\n@,7.00,7.00\n@,3.00,",
    { ...bank, moneyIn: "negative" },
    /^line 3, column 3 .* --column side=3/,
    { column: [{ side: "3" }], moneyIn: "filled", moneyOut: "" },
    -5,
  ],
  "a settled amount next to a transaction's": [
    "Date,Transaction Amount,Rate,Settlement Amount\n@,-48.00,1.0,-48.00\n@,-1300.00,0.087,-113.00",
    bank,
    /^line 1, column 2 .* --column amount=3 for "Rate", or --column amount=4 .* --column amount=4$/s,
    { column: [{ amount: "4" }] },
    -161,
  ],
  "the same in whole numbers under an unknown title": [
    "Datum;Transaktionsbetrag;Belastet\n@;48;48\n@;1300;113",
    { ...bank, moneyIn: "negative" },
    /^line 1, column 2 .* --column amount=3 for "Belastet"/,
    { column: [{ amount: "3" }] },
    -161,
  ],
  "the same next to its currency": [
    "Date,Transaction Amount,Transaction Currency,Billed\n@,-48.00,EUR,-48.00\n@,-1300.00,NOK,-113.00",
    bank,
    /for "Billed"\nNothing was sent\.\n.* --column amount=4$/s,
    { column: [{ amount: "4" }] },
    -161,
  ],
  "a billed amount next to a plain one": [
    "Date,Amount,Billing Amount\n@,-1300.00,-113.00",
    bank,
    /--column amount=3$/,
    { column: [{ amount: "3" }] },
    -113,
  ],
  "a settled amount next to a plain one": [
    "Datum;Betrag;Abrechnungsbetrag\n@;-1300,00;-113,00",
    bank,
    /--column amount=3$/,
    { column: [{ amount: "3" }] },
    -113,
  ],
  "a side that no flag names": [
    "date,amount,side\n@,9,T\n@,7,U\n@,3,R",
    { ...bank, moneyIn: "T", moneyOut: "U" },
    /^line 4, column 3 .* "R" is not a known side/,
    { moneyIn: "T,R" },
    5,
  ],
  "a total below the sides": [
    "date,amount,side\n@,9,C\n@,7,D\nTotal,16,",
    { ...bank, moneyIn: "credit" },
    /^line 4, column 1 .* "Total" is not a day/,
  ],
  "sides in the memo": [
    "date,amount,details\n@,9,DEBIT\n@,7,CREDIT",
    { ...bank, moneyIn: "negative" },
    /^line 3, column 3 .* --column side=3/,
    { column: [{ side: "3" }], moneyIn: "credit" },
    -2,
  ],
  "a plus on the refunds alone": [
    "date,amount\n@,9\n@,+7",
    { ...bank, moneyIn: "negative" },
    /some amounts have a plus/,
  ],
  "a misspelt --money-in": ["date,amount\n@,9", { ...bank, moneyIn: "negativ" }, /without a column of sides/],
  "a value for both directions": ["date,amount,side\n@,9,T", { ...bank, moneyIn: "T", moneyOut: "t" }, /both have "t"/],
  "identifiers that are too long": [
    `date,amount,id\n@,-5,${"x".repeat(201)}`,
    bank,
    /^line 2, column 3 .* add --derive-references\n.* --derive-references$/s,
    { deriveReferences: true },
    -5,
  ],
  "a bank's joined exports": [
    "date,amount\n@,-5\ndate,amount\n@,-5",
    bank,
    /^line 4, column 1 .* equals line 2/,
    { allowRepeats: true },
    -10,
  ],
  "no titles": [
    "@,-5,x\n@,-6,y",
    { ...bank, column: [{ date: "1" }, { amount: "2" }] },
    /^line 1, column 1 .* no titles/,
  ],
};

for (const [name, [written, options, message, flags, balance = 0]] of Object.entries(doubtful)) {
  test(`it does not guess at ${name}`, async (t) => {
    const [folder, content] = [temporaryFolder(t), written.replaceAll("@", "2026-01-31")];
    t.regex(String(await read(folder, content, options)), message);
    if (flags !== undefined) t.is(balanceOf(await read(folder, content, { ...options, ...flags }), "Bank"), balance);
  });
}

test("equal legs and equal payments stay allowed, and an empty memo hides no description", async (t) => {
  const of = (content: string) => read(temporaryFolder(t), content.replaceAll("@", "2026-01-31"));
  t.is(balanceOf(await of(`${journal}\n1,@,Tea,5\n1,@,Tea,5\n1,@,Bank,-10`), "Tea"), 10);
  t.deepEqual(await of(`${payments},Memo,Description\n1,@,Bank,Büro,5,,Ink\n2,@,Bank,Büro,5,Red,Ink`), [
    posting("1", "2026-01-31", "5.00", "Ink"),
    posting("2", "2026-01-31", "5.00", "Red; Ink"),
  ]);
});

test("overlapping exports of a bank give each payment one reference, in either order and notation", async (t) => {
  const folder = temporaryFolder(t);
  const days = fc.array(
    fc.array(fc.constantFrom("-3.50;Tea", "-3.50;Bus", "-9.00;Tea"), { minLength: 1, maxLength: 4 }),
    { minLength: 3, maxLength: 3 },
  );
  const refsOf = async (rows: string[]) =>
    postingsOf(await read(folder, ["date;amount;text", ...rows].join("\n"), bank)).map(({ ref }) => ref);
  const holds = fc.property(days, async (drawn) => {
    const rows = drawn.map((own, i) => own.map((row) => `2026-01-2${i};${row}`));
    const later = rows
      .slice(1)
      .flat()
      .toReversed()
      .map((row) => row.replace(/\.(\d)0/, ",$1"));
    t.is(new Set([...(await refsOf(rows.slice(0, 2).flat())), ...(await refsOf(later))]).size, rows.flat().length);
  });
  await fc.assert(holds, seededRuns(20));
  t.deepEqual(await refsOf(['2026-01-20;-1;"Shop; Tea"']), await refsOf(['2026-01-20;-1;"Tea; Shop"']));
  t.deepEqual(
    await refsOf(["2026-01-20;-3.50;Tea"]),
    ["2026-01-20-be6799aa0052-1"],
    "books have references of this formula",
  );
});

test("a FEC is numbered by journal, and its opening entry is split in the same way in any order", async (t) => {
  const folder = temporaryFolder(t);
  const fec = (rows: string[]) =>
    ["JournalCode|EcritureNum|EcritureDate|CompteNum|CompAuxNum|EcritureLib|Debit|Credit|Idevise", ...rows].join(
      "\r\n",
    );
  const opening = (count: number, days = 1) => [
    ...Array.from(
      { length: count - 1 },
      (_, i) => `AN|1|2026010${1 + (i % days)}|411|C${i}|${days > 1 ? `Report du client ${i}` : ""}|1,00|0,00|`,
    ),
    `AN|1|20260101|101|||0,00|${count - 1},00|`,
  ];
  const sale = ["VE|1|20260105|411|C1|Thé|5,00|0,00|USD", "VE|1|20260105|707||Thé|0,00|5,00|USD"];
  t.like(await read(folder, fec([...opening(250), ...sale])), [
    { ref: "AN-1" },
    posting("VE-1", "2026-01-05", "5.00", "Thé", "411", "707"),
  ]);
  t.regex(String(await read(folder, fec(opening(251)))), /^line 2, column 1 .* --split ACCOUNT/);
  const options = { split: "890", column: [{ account: "CompteNum+CompAuxNum" }] };
  for (const rows of [opening(251), opening(700, 3)]) {
    const parts = postingsOf(await read(folder, fec(rows), options));
    t.deepEqual(
      ["890", "101", "411:C7"].map((name) => balanceOf(parts, name)),
      [0, 1 - rows.length, 1],
    );
    for (const { legs, memo } of parts) {
      t.true(legs.length <= limits.legs && Buffer.byteLength(memo) <= limits.memoBytes);
      t.is(
        legs.reduce((sum, { amount }) => sum + Number(amount), 0),
        0,
      );
    }
    t.deepEqual(postingsOf(await read(folder, fec(rows.toReversed()), options)).map(legsKey), parts.map(legsKey));
  }
});

test("titles that name the direction decide it, also in a cash book", async (t) => {
  const folder = temporaryFolder(t);
  const file = "Date,Paid in,Paid out\n2026-01-30,20,\n2026-01-31,,5";
  const ways: FileOptions[] = [{}, { moneyIn: "debit" }, { column: [{ debit: "2" }, { credit: "3" }] }];
  for (const way of ways) t.is(balanceOf(await read(folder, file, { ...bank, ...way }), "Bank"), 15);
});

test("a file of takings alone needs only its direction", async (t) => {
  const folder = temporaryFolder(t);
  for (const file of [
    "date,amount,memo,till,size\n@,9,Deposit,Front,S\n@,7,Tea,Back,M\n@,4,Tea,Yard,L",
    "date,amount,value date,tip\n@,9,2026-02-01,0.50\n@,7,2026-02-01,\n@,4,2026-02-02,",
    "date,amount,customer\n@,9,Ann\n@,11,Cem",
    "date,amount,D/K\n@,9,K\n@,11,K",
    "date,amount,net,tip\n@,9,8,1\n@,11,11,",
  ]) {
    const found = await read(folder, file.replaceAll("@", "2026-01-31"), { ...bank, moneyIn: "positive" });
    t.is(balanceOf(found, "Bank"), 20, file);
  }
});

test("the proposed sides do not depend on the order of the rows", async (t) => {
  const folder = temporaryFolder(t);
  for (const [kinds, proposal] of [
    [["Purchase", "Refund", "Payment"], /--money-in Payment,Refund --money-out Purchase$/],
    [["Sale", "Sale", "Payment"], /--money-in Payment --money-out Sale$/],
  ] as const) {
    const rows = kinds.map((kind, i) => `2026-01-31,${10 + i},${kind}`);
    for (const order of [rows, rows.toReversed()])
      t.regex(String(await read(folder, ["date,amount,type", ...order].join("\n"), bank)), proposal);
  }
});

test("further titles need no flag, and yield to the usual ones", async (t) => {
  const folder = temporaryFolder(t);
  for (const file of [
    "Date Posted,Transaction Amount\n2026-01-30,-5",
    "Bokföringsdatum;Transaktionsdatum;Belopp\n2026-01-31;2026-01-30;-5",
    "Date Posted,Date,Transaction Amount,Transaction Currency,Billing Amount\n2026-01-31,2026-01-30,-60,NOK,-5",
    "Account Number,Date,Transaction Amount,Settlement Amount,Balance\n1234,2026-01-30,-5,-5,95",
    "Date,Transaction Amount,Paid in,Paid out\n2026-01-30,5,,5",
  ])
    t.like(await read(folder, file, bank), [{ day: "2026-01-30", legs: [{ amount: "-5.00" }] }], file);
});

test("a file without titles is read by the numbers of its columns", async (t) => {
  const folder = temporaryFolder(t);
  const file = "30.01.2026;-5,50;a, b, c\n31.01.2026;20,50;";
  const options = { ...bank, titlesLine: 0, column: [{ date: "1" }, { amount: "2" }] };
  t.is(balanceOf(await read(folder, file, options), "Bank"), 15);
  t.regex(String(await read(folder, "2026-01-30,-5,x", bank)), /--titles-line 0/);
});
