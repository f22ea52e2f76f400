/** Files as spreadsheets of many countries save them are read exactly, or refused with line, column and remedy. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { limits } from "../../cli/books/limits.ts";
import { currencyOf, readDecimal } from "../../cli/books/sheet/amounts.ts";
import { readDay } from "../../cli/books/sheet/dates.ts";
import type { FileOptions } from "../../cli/books/sheet/options.ts";
import { appendRefused, createRefusedFile } from "../../cli/books/sheet/refused-file.ts";
import { csvOf, escapeText, unescapeText } from "../../gateway/csv.ts";
import { showAmount } from "../../sdk/decimals.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { posting, read } from "./read-sheet.ts";

const both = [posting("007", "2016-03-04", "1234.50", 'Café, "x"'), posting("8", "2016-03-31", "0.05")];
const german =
  'Buchungen 2016;;;;;\r\n\r\nBeleg;Datum;Konto;Soll;Haben;Buchungstext\r\n007;04.03.2016;Büro;1.234,50 €;;"Café, ""x"""\r\n' +
  "007;04.03.2016;Bank;;1.234,50 €;\r\n8;31.03.2016;Büro;0,05 €;- €;\r\n8;31.03.2016;Bank;;0,05 €;\r\n;;;;;\r\n";

const files: Readonly<Record<string, string | Uint8Array>> = {
  "German, below a heading": german,
  "German, with tabs": german.replaceAll(";", "\t"),
  "Excel's Unicode text": Buffer.from(`\ufeff${german.replaceAll(";", "\t")}`, "utf16le"),
  "UTF-16 in the other byte order": Buffer.from(`\ufeff${german}`, "utf16le").swap16(),
  "American, with brackets and without repeats": `\ufeffRef,Date,Account,Amount (EUR),Description\n="007",3/4/16,Büro,"1,234.50","Café, ""x"""\n,,Bank,"(1,234.50)",\n8,3/31/16 0:00,Büro,.05,\n,,Bank,(0.05),`,
  "French, sorted by account, from a Mac":
    `sep=;\rPièce;Date;Compte;Montant;Sens;Libellé\r007;4 mars 2016;Büro;1\u202f234,5;D;Café, "x"\r8;31 mars 2016;Büro;0,05;D;\r007;4 mars 2016;Bank;1\u202f234,5;C;\r8;31 mars 2016;Bank;0,05;C;\r`.normalize(
      "NFD",
    ),
  "Swiss payments": `ID|Date|Debit|Credit|Amount|Text|Currency\n007|20160304|Büro|Bank|1'234.50|Café, "x"|EUR\nID|Date|Debit|Credit|Amount|Text|Currency\n8|20160331|Büro|Bank|0.050||€\n`,
};

for (const [name, content] of Object.entries(files))
  test(`it reads: ${name}`, async (t) => t.deepEqual(await read(temporaryFolder(t), content), both));

test("without a byte-order mark, other encodings than UTF-8 are read only if --encoding names them", async (t) => {
  const folder = temporaryFolder(t);
  for (const [encoding, bytes, line] of [
    ["windows-1252", Buffer.from(german.replaceAll("€", "\x80"), "latin1"), 4],
    ["utf-16le", Buffer.from(german, "utf16le"), 1],
    ["utf-16be", Buffer.from(german, "utf16le").swap16(), 1],
  ] as const) {
    t.regex(String(await read(folder, bytes)), new RegExp(`^line ${line}: this line is not UTF-8; .* --encoding`));
    t.deepEqual(await read(folder, bytes, { encoding }), both);
  }
  const twoReadings = Buffer.from("id,date,from,to,amount\n1,2016-03-04,Bank,Mzdy p\xf8edem,5", "latin1");
  t.regex(String(await read(folder, twoReadings)), /^line 2: this line is not UTF-8/);
  t.like(await read(folder, twoReadings, { encoding: "windows-1250" }), [{ legs: [{ account: "Mzdy předem" }] }]);
  t.regex(String(await read(folder, `\ufeff${german}`, { encoding: "windows-1252" })), /remove --encoding/);
  t.regex(String(await read(folder, german, { encoding: "windows-1252" })), /also valid UTF-8.*remove --encoding/);
  const bigEndian = Buffer.from(`\ufeff${german}`, "utf16le").swap16();
  t.regex(String(await read(folder, bigEndian, { encoding: "utf-16le" })), /mark of UTF-16BE; remove --encoding/);
  const otherOrder = String(await read(folder, Buffer.from("\ud8d8\n", "utf16le"), { encoding: "utf-16le" }));
  t.regex(otherOrder, /not UTF-16LE; .* Central Europe, utf-16be\n/);
  // The file is read in pieces of 64 KiB, and the first one ends within a line end.
  const long = Buffer.from(`x${"\r\n".repeat(40_000)}\xe9`, "latin1");
  t.regex(String(await read(folder, long)), /^line 40001: /);
});

test("a byte-order mark of UTF-16 allows no other encoding, and no broken character", async (t) => {
  const folder = temporaryFolder(t);
  const marked = Buffer.from(`\ufeff${german}`, "utf16le");
  t.deepEqual(await read(folder, marked, { encoding: "utf-16le" }), both);
  t.regex(String(await read(folder, marked, { encoding: "windows-1252" })), /mark of UTF-16LE; remove --encoding/);
  const broken = Buffer.from(`\ufeff${german.replace("Café", "\ud800")}`, "utf16le");
  t.regex(String(await read(folder, broken)), /^line 4: this line is not UTF-16LE/);
});

test("bytes that a legacy encoding turns into control characters are refused", async (t) => {
  const folder = temporaryFolder(t);
  const withMemo = (memo: string): string => `id,date,from,to,amount,memo\n1,2016-03-04,A,B,5,${memo}`;
  for (const [encoding, memo] of [
    ["euc-kr", "\x8c\x63"],
    ["iso-8859-2", "\x8akoda"],
    ["windows-1252", "M\x81ller"],
  ] as const) {
    const found = await read(folder, Buffer.from(withMemo(memo), "latin1"), { encoding });
    t.regex(String(found), new RegExp(`^line 2: this line is not ${encoding.toUpperCase()}; `));
  }
  t.like(await read(folder, withMemo("a\x85b")), [{ memo: "a\x85b" }]);
});

test("flags name columns, notations and encodings", async (t) => {
  const content = Buffer.concat([
    Buffer.from("When,Payer,Payee,Sum,Ref\n03/04/2016,Bank,"),
    Buffer.of(0xca, 0xe0, 0xf1, 0xf1, 0xe0),
    Buffer.from(',"1,230",P1\n'),
  ]);
  const column = [{ date: "when" }, { to: "Payee" }, { amount: "4" }];
  const options = { column, dates: "dmy", decimal: "comma", encoding: "windows-1251" } as const;
  t.deepEqual(await read(temporaryFolder(t), content, options), [posting("P1", "2016-04-03", "1.23", "", "Касса")]);
});

test("amounts", (t) => {
  const of = (cell: string, code = "USD") =>
    (["point", "comma"] as const)
      .map((mark) => readDecimal(cell, mark, { currency: currencyOf(code), hasSides: true }))
      .join("|");
  const expected = {
    "12.50-": "-12.50|",
    "-$12.50": "-12.50|",
    "$ (1,012.50)": "-1012.50|",
    "US$−5": "-5|-5",
    "12,50 CR": "|-12.50",
    "1,234": "1234|1.234",
    "0,123": "|0.123",
    "12,34,567.5": "1234567.5|",
    "1.234,-": "|1234.0",
    "１２": "12|12",
  };
  for (const [cell, both] of Object.entries(expected)) t.is(of(cell), both, cell);
  for (const cell of [
    "1,23,4",
    "1.2.3",
    "--5",
    "(5",
    "-5-",
    "(-5)",
    "-5 CR",
    "5%",
    "€5",
    "5k",
    "1e3",
    "5²",
    "1 2",
    "-",
    "12.5,000",
  ])
    t.is(of(cell), "|", cell);
  t.is(of("Fr.12.–", "CHF"), "12.0|");
  t.is(of("kr. 1.200,50", "DKK"), "|1200.50");
});

test("days", (t) => {
  const cells = [
    "2016-03-04T23:30:00-08:00",
    "2016/3/4",
    "2016年3月4日",
    "4-Mar-16",
    "March 4th, 2016",
    "4. März 2016",
    "4 de marzo de 2016",
    "04032016",
  ];
  for (const cell of cells) t.is(readDay(cell, "dmy"), "2016-03-04", cell);
  t.is(readDay("42433", "serial"), "2016-03-04");
  t.is(readDay("4.3.69", "dmy"), "1969-03-04");
  for (const cell of ["2015-02-29", "4.3.216", "3016-03-04", "42433", "4.3.", "-4.3.2016", "4.3.2016.5"])
    t.is(readDay(cell, "dmy"), undefined, cell);
});

const legs = (...rows: string[]) => ["reference,date,account,amount,memo", ...rows].join("\n");
const pair = (ref: string, date: string, amount: string) => [
  `${ref},${date},A,"${amount}",`,
  `${ref},${date},B,"-${amount}",`,
];
const fine = pair("1", "2016-03-04", "5.00");

const mistakes: readonly (readonly [content: string | Uint8Array, message: RegExp])[] = [
  [
    legs(...pair("1", "03/04/2016", "5")),
    /^line 2, column 2 \(date\): .* add --dates dmy for 2016-04-03, or --dates mdy for 2016-03-04/,
  ],
  [
    legs(...pair("1", "2016-03-04", "1,234")),
    /^line 2, column 4 .* --decimal point for 1234, or --decimal comma for 1.234/,
  ],
  [
    legs(...pair("1", "13/04/2016", "5"), ...pair("2", "04/13/2016", "5")),
    /^line 4, column 2 .* differently from "13\/04\/2016" in line 2/,
  ],
  [legs(...fine, ...pair("2", "2016-03-04", "5,00")), /^line 4, column 4 .* differently from "5.00" in line 2/],
  [legs(...fine, ...pair("2", "2016-03-04", "5.001")), /^line 4, column 4 .* more decimals than the book's 2/],
  [legs(...pair("1", "2016-03-04", "$5")), /^line 2, column 4 .* the book is in EUR/],
  [legs(...pair("1", "2016-03-04", "9".repeat(29))), /^line 2, column 4 .* more than 30 digits/],
  [legs(...pair("1", "2016-02-30", "5")), /^line 2, column 2 .* is not a day/],
  [
    legs('1,2016-03-04,A,5,"two\r\nlines"', "", "1,2016-03-05,B,-5,"),
    /^line 5, column 2 .* has the day 2016-03-04 in line 2/,
  ],
  [legs("1,2016-03-04,A,5,", "1,2016-03-04,B,-4.99,"), /^line 2, column 4 .* lines 2, 3 add up to 0.01/],
  [legs("1,2016-03-04,A,0,"), /^line 2, column 1 .* only this leg/],
  [legs("1,2016-03-04,A,1,234,", "1,2016-03-04,B,-1,234,"), /^line 2, column 4 .* more cells than there are titles/],
  [legs(...fine, ...pair("2", "2016-03-04", "5"), ...fine), /^line 6, column 1 .* already complete from line 2/],
  [legs(...fine, ",,Total,0.00,"), /^line 4, column 1 .* delete the row if it has totals/],
  [legs(...fine, ...pair("", "2016-03-04", "5")), /^line 4, column 1 .* the reference is empty/],
  [
    legs(fine[0] ?? "", '1,2016-03-04,B,-5,"open', "2,2016-03-04,A,1,", '2,2016-03-04,B,-1,closed"'),
    /^line 2.*\nline 3, column 5 .* quote is not closed/,
  ],
  [legs(...fine, '2,2016-03-04,A,5,"open'), /^line 4, column 5 .* quote is not closed/],
  [legs(...pair("1.23457E+11", "2016-03-04", "5")), /^line 2, column 1 .* --keep-references/],
  [legs("1,2016-03-04,known,5,", "1,2016-03-04,B,-5,"), /^line 2, column 3 .* from the account "Known" only in case/],
  [legs(...pair("r".repeat(201), "2016-03-04", "5")), /^line 2, column 1 .* longer than 200 bytes/],
  [legs(`1,2016-03-04,A,5,${"ä".repeat(1001)}`, "1,2016-03-04,B,-5,"), /^line 2, column 5 .* longer than 2000 bytes/],
  [legs(...Array(251).fill("1,2016-03-04,A,0,")), /^line 2, column 1 .* more than 250 legs/],
  [
    legs(...Array(30).fill("1,2016-03-04,A,\u001b[2J,")),
    /"\\u\{1b\}\[2J".*the file has 30 mistakes; these are the first 20\.$/s,
  ],
  [
    "ref,date,from,to,amount\n1,2016-03-04,A,B,5\n1,2016-03-04,A,B,5",
    /^line 3, column 1 .* each payment needs its own/,
  ],
  ["ref,date,from,to,amount,currency\n1,2016-03-04,A,B,5,USD", /^line 2, column 6 .* the book is in EUR/],
  ["ref,date,from,to,amount,side\n1,2016-03-04,A,B,5,C", /^line 1, column 6 /],
  ["date,from,to,amount\n2016-03-04,A,B,5", /^line 1: found no column for reference; .* --derive-references/],
  ["ref,date,account,amount (USD)\n", /^line 1: found no column for amount; add --column amount=TITLE/],
  ["id,ref,date,account,amount\n", /^line 1, column 2 .* --column reference=1 or --column reference=2/],
  ["ref,date,account,amount,debit,credit\n", /^line 1, column 5 .* --column amount=4 or --column debit=5/],
  [Buffer.from(legs(...fine, "2,2016-03-04,\xca\xe0\xf1\xf1\xe0,5,"), "latin1"), /^line 4: .* --encoding/],
  [
    Buffer.from(legs("1,2016-03-04,B\xc3\xbcro,5,", "1,2016-03-04,B\xfcro,-5,"), "latin1"),
    /^line 3: this line is not UTF-8/,
  ],
  ["PK\x03\x04", /workbook .* save the table as CSV/],
  ["", /the file is empty/],
];

for (const [content, message] of mistakes) {
  test(`it refuses: ${message.source}`, async (t) => {
    const found = String(await read(temporaryFolder(t), content));
    t.regex(found, message);
    t.regex(found, /\nNothing was sent/);
  });
}

test("it accepts a posting at each limit, and the limits are those of the module", async (t: ExecutionContext) => {
  const rows = Array.from(
    { length: 250 },
    (_, i) =>
      `${"r".repeat(200)},2016-03-04,${"a".repeat(80)},${i % 2 ? "-" : ""}${"9".repeat(28)},${"ä".repeat(1000)}`,
  );
  t.is((await read(temporaryFolder(t), legs(...rows))).length, 1);
  const source = readFileSync(new URL("../../hopper/std/books.hop", import.meta.url), "utf8");
  const stated = [...source.matchAll(/^pub fn \w+ \(\) -> Nat = ([\d_]+)$/gm)].map(([, n = ""]) =>
    n.replaceAll("_", ""),
  );
  t.deepEqual(
    stated,
    [limits.nameBytes, limits.memoBytes, limits.legs, limits.namesBytes, "9".repeat(limits.digits)].map(String),
  );
});

const anyText = fc
  .string({ unit: fc.constantFrom(..."'=+-@\",;|aä漢 \n\t1"), maxLength: 6 })
  .map((text) => text.trim());

test("whatever a country's notation, a file is read exactly or called ambiguous, and then read exactly with flags", async (t) => {
  const folder = temporaryFolder(t);
  const locale = fc.constantFrom(
    "en-US",
    "en-GB",
    "en-IN",
    "de-DE",
    "de-CH",
    "fr-FR",
    "nl-NL",
    "sv-SE",
    "pt-BR",
    "pl-PL",
    "ja-JP",
    "ko-KR",
  );
  const row = fc.tuple(
    fc.integer({ min: 11_000, max: 21_000 }),
    fc.oneof(
      fc.bigInt(1n, 10n ** 12n),
      fc.bigInt(1n, 9999n).map((n) => 100n * n),
    ),
    anyText,
  );
  const form = fc.record({
    locale,
    delimiter: fc.constantFrom(",", ";", "\t"),
    year: fc.constantFrom("numeric", "2-digit"),
    hasSign: fc.boolean(),
  });
  const holds = fc.property(form, fc.array(row, { minLength: 1, maxLength: 3 }), async (how, rows) => {
    const money = how.hasSign ? ({ style: "currency", currency: "EUR", currencySign: "accounting" } as const) : {};
    const numbers = new Intl.NumberFormat(how.locale, money);
    const days = new Intl.DateTimeFormat(how.locale, {
      year: how.year,
      month: "numeric",
      day: "numeric",
      timeZone: "UTC",
    });
    const right = rows.map(([day, units, memo], i) =>
      posting(`r${i}`, new Date(day * 86_400_000).toISOString().slice(0, 10), showAmount(units, 2), memo),
    );
    const lines = right.flatMap(({ ref, day, memo, legs }) =>
      legs.map(({ account, amount }) => [
        ref,
        days.format(new Date(day)),
        account,
        numbers.format(Number(amount)),
        memo,
      ]),
    );
    const content = [["ref", "date", "account", "amount", "memo"], ...lines]
      .map((cells) => cells.map((cell) => `"${cell.replaceAll('"', '""')}"`).join(how.delimiter))
      .join("\r\n");
    const found = await read(folder, content);
    if (typeof found !== "string") return void t.deepEqual(found, right);
    t.regex(found, /^(line .* is ambiguous.*\n)+Nothing/);
    const order = days.formatToParts(0).flatMap(({ type }) => (type === "literal" ? [] : type[0]));
    const options = { dates: order.join(""), decimal: numbers.format(0.5).includes(",") ? "comma" : "point" };
    t.deepEqual(await read(folder, content, options as FileOptions), right);
  });
  await fc.assert(holds, seededRuns(100));
});

test("no exported cell has a zero byte, behind which a spreadsheet would find a formula", (t) => {
  t.is(csvOf([["\0=70+7", escapeText("\0\0@a"), "=1\0"]], false), "␀=70+7,␀␀@a,'=1␀\n");
});

test("a spreadsheet that expects semicolons finds no formula either", async (t) => {
  const texts = fc.string({ unit: fc.constantFrom(...";=+-@'\"\t\r\n\0a,") });
  const holds = fc.property(texts, (text) => {
    for (const written of [text, escapeText(text)]) t.notRegex(csvOf([["a", written]], false), /[;\t\r\n]"*[=+\-@]/);
    t.is(unescapeText(escapeText(text)), text);
  });
  await fc.assert(holds, seededRuns(500));
});

test("a file of refused postings runs no formula, and is read back exactly", async (t) => {
  const folder = temporaryFolder(t);
  const name = anyText.map((text) => `${text.replaceAll(/\s/g, "")}x`);
  let count = 0;
  const holds = fc.property(
    name,
    name,
    anyText,
    fc.constantFrom("point", "comma"),
    async (ref, account, memo, mark) => {
      const [file, right] = [join(folder, `${count++}.csv`), posting(ref, "2016-03-04", "-1.50", memo, account)];
      createRefusedFile(file);
      appendRefused(file, { ...right, line: 2 }, "BelowFloor", mark);
      t.notRegex(readFileSync(file, "utf8").split("\n")[1] ?? "", /^"?[=+@-]/);
      t.deepEqual(await read(folder, readFileSync(file)), [right]);
    },
  );
  await fc.assert(holds, seededRuns(60));
});
