/** The verbs of `juno books`, with their flags and help texts. Each verb's code is loaded when it is called. */
import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import { isDate } from "../../hopper/core/calendar.ts";
import type { Context } from "../context.ts";
import { clientFlags, gatewayFlags, outputFlag, pathOf, textOf, timeoutFlag, wholeNumberIn } from "../flags.ts";
import { outputForms } from "../print-data.ts";
import { briefs } from "../verb-list.ts";
import type { ImportFlags } from "./import-postings.ts";
import { limits } from "./limits.ts";
import type { BalancesFlags, ExportFlags, ListFlags, StatementFlags } from "./read-books.ts";
import type { BooksFlags } from "./session.ts";
import { type Role, roles } from "./sheet/roles.ts";
import type { UndoFlags } from "./undo-import.ts";
import type { AccountFlags, OpenFlags, PostFlags, ReverseFlags, WriteFlags } from "./write-books.ts";

function dayOf(text: string): string {
  const [year = 0, month = 0, day = 0] = /^([1-9]\d{3})-(\d\d)-(\d\d)$/.exec(text)?.slice(1).map(Number) ?? [];
  if (year > 0 && isDate(year, month, day)) return text;
  throw new RangeError("must be a day such as 2016-03-31");
}

function columnOf(text: string): Partial<Record<Role, string>> {
  const [, role = "", title] = /^(\w+)=(.+)$/s.exec(text) ?? [];
  if (roles.some((one) => one === role)) return { [role]: title };
  throw new RangeError(`must be a field and a column title, as in date=Booked; the fields are ${roles.join(", ")}`);
}

function entriesOf(text: string): NonNullable<UndoFlags["entries"]> {
  const [first = 1, last = 0] = /^(\d{1,15})-(\d{1,15})$/.exec(text)?.slice(1).map(Number) ?? [];
  if (first <= last) return { first, last };
  throw new RangeError("must be two log indexes, as in 120-450");
}

function whoOf(text: string): string {
  if (text === "anyone" || text === "owner") return text;
  throw new RangeError("must be anyone or owner");
}

function encodingOf(text: string): string {
  try {
    return new TextDecoder(text).encoding;
  } catch {
    throw new RangeError("must be an encoding such as utf-8, windows-1250 or shift_jis");
  }
}

const optional = <Value>(parse: (text: string) => Value, placeholder: string, brief: string) =>
  ({ kind: "parsed", parse, placeholder, brief, optional: true }) as const;
const argument = (placeholder: string, brief: string, parse = textOf) => ({ brief, placeholder, parse });

const book = argument("book", "The book's name");
const connection = {
  ...gatewayFlags,
  ...clientFlags,
  timeout: { ...timeoutFlag, brief: "Seconds to wait for each answer; 0 waits forever" },
} as const;
const common = {
  keeper: optional(textOf, "name", "The book's keeper, if several keepers have a book with this name"),
  ...connection,
};
const sending = {
  ...common,
  viaGateway: { kind: "boolean", brief: "Let the gateway sign, instead of a client on this machine", optional: true },
} as const;
const writing = {
  cosigner: {
    ...optional(textOf, "name,...", "Members who must also sign: the command is written to --out and not sent"),
    variadic: ",",
  },
  out: optional(pathOf, "file", "With --cosigner: the file to write"),
  ...sending,
} as const;
const posting = {
  day: { kind: "parsed", parse: dayOf, placeholder: "day", brief: "The posting's day, such as 2016-03-31" },
  memo: { kind: "parsed", parse: textOf, placeholder: "text", brief: "The posting's memo", default: "" },
} as const;
const reporting = {
  year: optional(wholeNumberIn(1000, 9999), "year", "One calendar year, such as 2016"),
  month: optional(textOf, "month", "One month, such as 2016-03"),
  from: optional(dayOf, "day", "The period's first day"),
  to: optional(dayOf, "day", "The period's last day"),
  output: {
    ...outputFlag,
    values: [...outputForms, "csv"],
    brief: "table for people, csv for spreadsheets, json or ndjson for programs",
  },
  bom: { kind: "boolean", brief: "Start the CSV with a byte order mark, for Excel", default: false },
  ...common,
} as const;

const open = buildCommand<OpenFlags, [string], Context>({
  loader: async () => (await import("./write-books.ts")).openBook,
  parameters: {
    flags: {
      currency: { kind: "parsed", parse: textOf, placeholder: "code", brief: "The book's currency, such as USD" },
      decimals: optional(
        wholeNumberIn(0, limits.decimals),
        "count",
        "Digits after the point; default: those of the currency",
      ),
      ...sending,
      keeper: optional(
        textOf,
        "name,...",
        "The members who keep the book, each of whom may sign alone; default: this client, or its organisation",
      ),
    },
    positional: { kind: "tuple", parameters: [book] },
  },
  docs: {
    brief: "Open a book",
    customUsage: [
      { input: "trade --currency USD", brief: "kept by this client" },
      { input: "shop --currency EUR --keeper client0,gateway", brief: "programs can post through the gateway too" },
    ],
    fullDescription:
      "Opens a book with one currency, under a name that no other book has. The cluster's first book also publishes the module std/books.",
  },
});

const switchOf = (brief: string) => ({ kind: "boolean", brief, optional: true }) as const;
const allowSimilar = switchOf("Post everything whose reference the book lacks, even if it has similar postings");

const reading = {
  check: { kind: "boolean", brief: "Show what would happen, and send nothing", default: false },
  column: {
    ...optional(
      columnOf,
      "meaning=title",
      "Names a column by its title or number, as in date=Booked or reference=Journal+Number",
    ),
    variadic: true,
  },
  dates: {
    kind: "enum",
    values: ["dmy", "mdy", "ymd", "serial"],
    brief: "How dates are written, if the file is ambiguous",
    optional: true,
  },
  decimal: {
    kind: "enum",
    values: ["point", "comma"],
    brief: "The decimal mark, if the file is ambiguous",
    optional: true,
  },
  encoding: optional(
    encodingOf,
    "name",
    "The file's encoding, such as windows-1252; default: UTF-8, or UTF-16 by its mark",
  ),
  keepReferences: {
    kind: "boolean",
    brief: "Accept references that look like reformatted numbers, such as 1.001",
    optional: true,
  },
  deriveReferences: switchOf("For payments without references: derive them from each row's contents"),
  prefix: optional(textOf, "text", "Put this before each reference, as for numbers that start again each year"),
  account: optional(textOf, "name", "The one account that the file is about, as in a bank's export"),
  counterpart: optional(textOf, "name", "With --account: the account of the opposite legs"),
  moneyIn: optional(
    textOf,
    "mark",
    "With --account: how the file marks money that comes in: positive, negative, credit, debit, or values in its column of sides",
  ),
  moneyOut: optional(textOf, "value,...", "With --account: the values in the column of sides for money that leaves"),
  minus: {
    kind: "enum",
    values: ["ignore", "reverse"],
    brief: "What a minus does where other columns give the direction",
    optional: true,
  },
  split: optional(textOf, "account", "Post an entry with too many legs or days in parts, which this account balances"),
  ignore: { ...optional(textOf, "title", "A column that does not matter, by its title or number"), variadic: true },
  titlesLine: optional(
    wholeNumberIn(0, 1_000_000),
    "line",
    "The line of the titles, or 0 if there are none; all above it is skipped",
  ),
  allowRepeats: switchOf("Accept rows that look like repeats or totals within the file"),
} as const;
const file = argument("file", "A CSV file, or - for the standard input", pathOf);

const importing = buildCommand<ImportFlags, [string, string], Context>({
  loader: async () => (await import("./import-postings.ts")).importPostings,
  parameters: {
    flags: {
      ...reading,
      allowSimilar,
      refused: optional(pathOf, "file", "A new file for refused postings; default: NAME.refused.csv next to the file"),
      ...sending,
    },
    positional: {
      kind: "tuple",
      parameters: [book, file],
    },
  },
  docs: {
    brief: "Import postings from a CSV file",
    customUsage: [
      { input: "trade postings.csv", brief: "with the columns reference, date, account, amount and memo" },
      { input: "trade payments.csv --column from=Payer --column to=Payee", brief: "with a row for each payment" },
      {
        input: "trade bank.csv --account Assets:Bank --counterpart Unsorted --check",
        brief: "previews a bank's export",
      },
    ],
    fullDescription:
      "Checks the whole file, and compares it with the book, before it sends anything. A reference takes effect once, so an interrupted import can simply be run again.\n" +
      `The fields for --column are ${roles.join(", ")}.\n` +
      "Exits with 1 if the ledger refuses postings, with 2 if the file has mistakes or allows two readings, and with 4 if the cluster does not answer.",
  },
});

const undo = buildCommand<UndoFlags, [string, string], Context>({
  loader: async () => (await import("./undo-import.ts")).undoImport,
  parameters: {
    flags: {
      entries: optional(entriesOf, "first-last", "Only postings at these log indexes, which the import has printed"),
      postings: optional(
        wholeNumberIn(1, Number.MAX_SAFE_INTEGER),
        "count",
        "With --entries: how many postings the import has made there",
      ),
      day: optional(dayOf, "day", "The day of all reversals; default: each posting's own"),
      ...reading,
      ...writing,
      out: optional(pathOf, "folder", "With --cosigner: a new folder, which gets a file for each reversal"),
    },
    positional: { kind: "tuple", parameters: [book, file] },
  },
  docs: {
    brief: "Reverse the postings of an imported file",
    customUsage: [{ input: "trade postings.csv --check", brief: "shows how the balances would change" }],
    fullDescription:
      "Run the command that the import has printed, even if the file has changed since. An interrupted undo can be run again, and the corrected file can then be imported.\n" +
      "Without --entries, it reverses the postings that the file has now, if one import has made them all. Otherwise it prints a command for each import.",
  },
});

const balances = buildCommand<BalancesFlags, [string], Context>({
  loader: async () => (await import("./read-books.ts")).balances,
  parameters: {
    flags: {
      at: optional(dayOf, "day", "The balances at the end of this day"),
      depth: optional(
        wholeNumberIn(1, 200),
        "count",
        "Add up sub-accounts below this level; colons in a name separate the levels",
      ),
      search: optional(textOf, "text", "Only accounts whose names contain this text"),
      ...reporting,
    },
    aliases: { o: "output" },
    positional: { kind: "tuple", parameters: [book] },
  },
  docs: {
    brief: "Print the balances of a book's accounts",
    customUsage: [
      { input: "trade --at 2016-12-31 --depth 2 -o csv", brief: "a year's end, for a spreadsheet" },
      { input: "trade --year 2016 --depth 1", brief: "a year's income and expenses" },
    ],
    fullDescription:
      "Prints each account's balance, all as of one log index. Debits are positive.\nFor a period, it prints the opening balance, debits, credits and closing balance.",
  },
});

const statement = buildCommand<StatementFlags, [string, string], Context>({
  loader: async () => (await import("./read-books.ts")).statement,
  parameters: {
    flags: { signers: switchOf("Add a column of signers to the CSV; the other forms always have them"), ...reporting },
    aliases: { o: "output" },
    positional: { kind: "tuple", parameters: [book, argument("account", "The account's whole name")] },
  },
  docs: {
    brief: "Print the statement of an account",
    customUsage: [{ input: "trade Assets:Bank --month 2016-03 -o csv", brief: "one month, for a spreadsheet" }],
    fullDescription:
      "Prints the opening balance, each line with its running balance, and the closing balance, all as of one log index.",
  },
});

const exporting = buildCommand<ExportFlags, [string], Context>({
  loader: async () => (await import("./read-books.ts")).exportJournal,
  parameters: {
    flags: {
      search: optional(textOf, "text", "Only postings whose reference or memo contains this text"),
      ...reporting,
      output: {
        kind: "enum",
        values: ["csv", "hledger", "json", "ndjson"],
        brief: "csv for spreadsheets and the import, hledger for that program, json or ndjson for others",
        default: "csv",
      },
    },
    aliases: { o: "output" },
    positional: { kind: "tuple", parameters: [book] },
  },
  docs: {
    brief: "Print a book's postings, with their signers and times",
    customUsage: [
      { input: "trade > journal.csv", brief: "a file that juno books import reads" },
      { input: "trade --year 2016 -o hledger > 2016.journal", brief: "one year, for hledger" },
    ],
  },
});

const reference = argument("reference", "The posting's reference");

const receipt = buildCommand<BooksFlags, [string, string], Context>({
  loader: async () => (await import("./read-books.ts")).receipt,
  parameters: { flags: common, positional: { kind: "tuple", parameters: [book, reference] } },
  docs: {
    brief: "Print the receipt of a posting",
    customUsage: [{ input: "trade INV-17 > posting.json", brief: "anyone can check it offline with juno verify" }],
  },
});

const post = buildCommand<PostFlags, string[], Context>({
  loader: async () => (await import("./write-books.ts")).post,
  parameters: {
    flags: { ...posting, allowSimilar, ...writing },
    positional: {
      kind: "array",
      minimum: 4,
      parameter: argument("word", "The book, the reference, and two or more legs as ACCOUNT=AMOUNT"),
    },
  },
  docs: {
    brief: "Enter one posting",
    customUsage: [
      { input: "trade INV-17 Assets:Bank=12.50 Income:Sales=-12.50 --day 2016-03-31 --memo Tea", brief: "a sale" },
    ],
    fullDescription:
      "Debits are positive, and the legs add up to 0. The owner of each account has to sign, except for debits that it has allowed.",
  },
});

const reverse = buildCommand<ReverseFlags, [string, string], Context>({
  loader: async () => (await import("./write-books.ts")).reverse,
  parameters: {
    flags: {
      ...posting,
      as: optional(textOf, "reference", "The new posting's reference; default: REFERENCE-reversal"),
      ...writing,
    },
    positional: { kind: "tuple", parameters: [book, reference] },
  },
  docs: {
    brief: "Cancel a posting by posting its opposite",
    customUsage: [{ input: "trade INV-17 --day 2016-04-01", brief: "both postings stay in the book" }],
  },
});

const account = buildCommand<AccountFlags, [string, string], Context>({
  loader: async () => (await import("./write-books.ts")).setAccount,
  parameters: {
    flags: {
      owner: optional(textOf, "name,...", "The members who own the account, each of whom may sign for it alone"),
      floor: optional(textOf, "amount", "The lowest balance that is allowed, or none"),
      allowSimilar: switchOf("Accept a name that differs from another only in case, spaces or leading zeros"),
      ...writing,
    },
    positional: { kind: "tuple", parameters: [book, argument("account", "The account's whole name")] },
  },
  docs: {
    brief: "Give an account an owner or a floor",
    customUsage: [
      { input: "trade Assets:Cash --floor 0", brief: "it can never be overdrawn" },
      {
        input: "trade South --owner south-client --floor=-500 --cosigner south-client --out south.json",
        brief: "another organisation's account",
      },
    ],
    fullDescription: "Creates or changes an account. The keeper signs, and so do the account's old and new owner.",
  },
});

const debits = buildCommand<WriteFlags, [string, string, string], Context>({
  loader: async () => (await import("./write-books.ts")).setDebits,
  parameters: {
    flags: writing,
    positional: {
      kind: "tuple",
      parameters: [book, argument("account", "The account's whole name"), argument("who", "anyone or owner", whoOf)],
    },
  },
  docs: {
    brief: "Say who may debit an account",
    customUsage: [{ input: "trade South anyone", brief: "others can pay into it without its owner's signature" }],
    fullDescription:
      "The account's owner signs. Allow this only for an account that holds money: in an account of debts, a debit is a charge.",
  },
});

const close = buildCommand<WriteFlags, [string, string], Context>({
  loader: async () => (await import("./write-books.ts")).close,
  parameters: {
    flags: writing,
    positional: { kind: "tuple", parameters: [book, argument("day", "The period's last day", dayOf)] },
  },
  docs: {
    brief: "Refuse all further postings up to a day",
    customUsage: [{ input: "trade 2016-12-31", brief: "this cannot be undone" }],
  },
});

const list = buildCommand<ListFlags, [], Context>({
  loader: async () => (await import("./read-books.ts")).listBooks,
  parameters: { flags: { output: outputFlag, ...connection }, aliases: { o: "output" } },
  docs: { brief: "List the cluster's books", customUsage: [{ input: "", brief: "with their keepers and currencies" }] },
});

const routes = {
  open,
  import: importing,
  undo,
  export: exporting,
  balances,
  statement,
  receipt,
  post,
  reverse,
  account,
  debits,
  close,
  list,
};

export const booksRoutes: RouteMap<Context> = buildRouteMap<keyof typeof routes, Context>({
  routes,
  docs: { brief: briefs.books },
});
