/**
 * The documents of the HTTP API that have a name. These schemas check requests and make /openapi.json, and `npm run api` writes their
 * types to sdk/types.ts. A document that only one route knows has its schema there.
 */

import { z } from "zod";
import { isTable } from "../../config/settings/layers.ts";
import type { JsonValue, ModuleInterface } from "../../hopper/json/interface.ts";
import type { Receipt } from "../../sdk/check-receipt.ts";
import type * as Api from "../../sdk/types.ts";
import { keysMax } from "../../state-machine/signed-command.ts";
import { gasDefault } from "../../state-machine/typed-call.ts";
import { waitMax } from "../limits.ts";
import { problemCodes } from "./problems.ts";
import type { Content } from "./route.ts";

/** Unlike `z.record`, it keeps a field named `__proto__`. */
export const anyObject: z.ZodType<Readonly<Record<string, unknown>>> = z
  .custom<Record<string, unknown>>(isTable, "expected an object")
  .meta({ type: "object", additionalProperties: true });

export const base64: z.ZodString = z.string().meta({ contentEncoding: "base64" });

export const jsonValueSchema: z.ZodType<JsonValue> = z.custom<JsonValue>().meta({
  id: "JsonValue",
  description: "A Hopper value: a string, a boolean, an array or an object. See docs/clients/javascript.md.",
});

export const interfaceSchema: z.ZodType<ModuleInterface> = z.custom<ModuleInterface>(isTable).meta({
  id: "ModuleInterface",
  description: "The shapes of a module's commands, events and tables. See docs/clients/javascript.md.",
  type: "object",
  additionalProperties: true,
});

const expectation = z
  .strictObject({
    table: z.string().describe("Such as std/money.purse; without a path, a table of the called module."),
    unit: z.unknown().exactOptional().describe("The first column of a two-column key."),
    account: z.unknown(),
    least: z.union([z.string(), z.int()]),
  })
  .meta({
    id: "Expectation",
    description: "The account's row has to change by at least `least`, or the call changes nothing.",
  });

export const expectSchema: z.ZodType<NonNullable<Api.Call["expect"]>> = z.array(z.union([z.string(), expectation]));

export const callSchema: z.ZodType<Api.Call> = z
  .object({
    module: z.string().describe("The path of a published module, such as std/money."),
    command: z.string().describe("With `args`, the command's name. Without, a call in Hopper's notation."),
    args: anyObject.exactOptional().describe("JSON values, by the names of the parameters."),
    gas: z.int().min(1).exactOptional().describe(`The most gas that the call may use; default: ${gasDefault}.`),
    expect: expectSchema
      .exactOptional()
      .describe("Limits that hold whatever the module does. A text is written as purse[UNIT, ACCOUNT] >= -30."),
  })
  .meta({ id: "Call", description: "A call of a published contract." });

const signedFile = z.strictObject({
  command: z.string().describe("In hex, like keys and signatures."),
  until: z.int().min(0).describe("The last log index at which it may run."),
  keys: z.array(z.string()).min(1).max(keysMax),
  signatures: z.array(z.string().nullable()),
});

export const commandSchema: z.ZodType<Api.CommandBody> = z
  .object({
    command: z.string().exactOptional().describe("A command of the demo, such as CreateAccount Ann."),
    call: callSchema.exactOptional(),
    signed: signedFile.exactOptional().describe("A call or a policy that end users have signed. Needs rules 3."),
  })
  .refine((body) => Object.keys(body).length === 1, "expected exactly one of command, call and signed")
  .meta({ id: "CommandBody", description: "A command, in one of three forms." });

export function waitParameter(seconds: number): z.ZodType<number> {
  return z.int().min(0).max(waitMax).default(seconds).describe("Seconds to wait for the result.");
}

export function receiptParameter(): z.ZodType<number> {
  return z.int().min(0).max(1).default(0).describe("1: adds `receipt`, which proves the answer offline.");
}

export function shortParameter(): z.ZodType<number> {
  return z.int().min(0).max(1).default(0).describe("1: leaves out the rows and events of a result, which is faster.");
}

const receipt = z
  .custom<Receipt>(isTable)
  .meta({ id: "Receipt", description: "See docs/clients/receipts.md.", type: "object", additionalProperties: true });
const withReceipt = {
  receipt: receipt
    .nullable()
    .exactOptional()
    .describe("Present if requested. If it is null, the answer is still valid."),
  noReceipt: z.string().exactOptional().describe("Why `receipt` is null."),
};

const withWarnings = {
  warnings: z.array(z.string()).exactOptional().describe("Each names a part of the request that was ignored."),
};

export function atLeastParameter(): z.ZodType<number> {
  return z.int().min(0).default(0).describe("Waits until this entry has taken effect.");
}

export function staleParameter(): z.ZodType<number> {
  return z
    .int()
    .min(0)
    .max(1)
    .default(0)
    .describe("1: accepts an old answer from a gateway that is behind or cut off.");
}

const change = z
  .object({ key: z.string(), before: z.string().nullable(), after: z.string().nullable() })
  .meta({ id: "Change", description: "One row that a command changed, as text; null where there was or is no row." });

export const eventSchema: z.ZodType<Api.ContractEvent> = z
  .object({ module: z.string(), name: z.string(), fields: z.record(z.string(), jsonValueSchema) })
  .meta({ id: "ContractEvent", description: "An event that a call emitted." });

export const changedRowSchema: z.ZodType<Api.ChangedRow> = z
  .object({
    module: z.string(),
    table: z.string(),
    key: z.array(jsonValueSchema).describe("An item for each column of the key."),
    before: jsonValueSchema.nullable(),
    after: jsonValueSchema.nullable(),
  })
  .meta({
    id: "ChangedRow",
    description: "One row of a contract that a command changed; null where there was or is none.",
  });

/** The fields of `typedAnswer` and `typedOutcome`. The demo's commands have none of them. */
const typedAnswer = {
  gas: z.int().exactOptional(),
  value: jsonValueSchema.exactOptional().describe("The result of a call or a query."),
  fault: z
    .object({ name: z.string(), where: z.string().exactOptional() })
    .exactOptional()
    .describe("Why a contract refused, and in which function."),
  cut: z.literal(true).exactOptional().describe("The nodes left out a part of a very large outcome."),
};
const typedOutcome = {
  ...typedAnswer,
  events: z.array(eventSchema).exactOptional(),
  rows: z.array(changedRowSchema).exactOptional(),
};

export const resultSchema: z.ZodType<Api.Result> = z
  .object({
    client: z.int().describe("The client whose key signed the command."),
    request: z.int().describe("The command's number, unique for this client."),
    index: z.int().describe("The command's log index."),
    ok: z.boolean().describe("False if the ledger refused the command, which then changed nothing."),
    text: z.string().describe("For people."),
    nodes: z
      .array(z.int())
      .describe("The validators that agree; none if the gateway found the result in its copy of the log."),
    changes: z.array(change),
    ...typedOutcome,
    short: z
      .literal(true)
      .exactOptional()
      .describe(
        "Rows and events are left out, and `changes` is empty: this request, or the first one with its key, asked for that.",
      ),
    answers: z.array(base64).exactOptional().describe("Only from /v1/signed: what these validators signed."),
    signed: base64
      .exactOptional()
      .describe("Only from /v1/signed: the envelope that took effect, if it is an earlier one with this key."),
    ...withReceipt,
    ...withWarnings,
  })
  .meta({ id: "Result", description: "A command's result." });

export const pendingSchema: z.ZodType<Api.Pending> = z
  .object({
    client: z.int(),
    request: z.int().nullable().describe("Null until the command is signed."),
    pending: z.literal(true),
    ...withWarnings,
  })
  .meta({ id: "Pending", description: "A command without a result, which may still take effect." });

export const entrySchema: z.ZodType<Api.Entry> = z
  .object({
    index: z.int(),
    term: z.int(),
    client: z.int(),
    request: z.int(),
    command: z.string().describe("The command as text."),
    time: z
      .string()
      .exactOptional()
      .describe(
        "The entry was committed no later than this time, in RFC 3339. Absent for up to a second, and before rules 4.",
      ),
    ok: z.boolean().exactOptional().describe("Absent with `repeat`."),
    text: z.string().exactOptional(),
    changes: z.array(change).exactOptional(),
    repeat: z
      .literal(true)
      .exactOptional()
      .describe("The entry had no effect: its request was repeated or came too late."),
    call: z
      .object({ module: z.string(), command: z.string(), args: jsonValueSchema })
      .exactOptional()
      .describe(
        "With `typed`, like the fields below. Arguments that do not fit the command are a list of their bytes.",
      ),
    published: z.string().exactOptional().describe("The path of the module that this entry published or upgraded."),
    signers: z.array(z.string()).exactOptional().describe("The keys whose authority the command had."),
    ...typedOutcome,
    cutEvents: z.literal(true).exactOptional().describe("The nodes left out events, or shortened a field of one."),
  })
  .meta({ id: "Entry", description: "A committed log entry with its result." });

export const batchResultSchema: z.ZodType<Api.BatchResult> = z
  .object({ results: z.array(z.union([resultSchema, pendingSchema])), ...withWarnings })
  .meta({ id: "BatchResult", description: "In the order of the commands." });

export const accountSchema: z.ZodType<Api.Account> = z
  .object({ name: z.string(), balance: z.string().describe("A fraction, such as 3%2.") })
  .meta({ id: "Account", description: "One of the demo's accounts." });

export const queryResultSchema: z.ZodType<Api.QueryResult> = z
  .object({
    index: z.int(),
    ok: z.boolean().describe("False if the expression is wrong or faults."),
    text: z.string().describe("For people."),
    ...typedAnswer,
    ...withReceipt,
    ...withWarnings,
  })
  .meta({ id: "QueryResult", description: "An expression's value, as of `index`." });

const moduleSummary = {
  path: z.string(),
  hash: z.string(),
  commands: z.array(z.string()),
  tables: z.array(z.string()),
};

export const moduleSummarySchema: z.ZodType<Api.ModuleSummary> = z
  .object(moduleSummary)
  .meta({ id: "ModuleSummary", description: "A published contract, with its commands and tables as text." });

export const moduleSchema: z.ZodType<Api.PublishedModule> = z
  .object({ index: z.int(), ...moduleSummary, source: z.string(), interface: interfaceSchema })
  .meta({ id: "PublishedModule", description: "The newest version of a contract, as of `index`." });

const decimal = z.string().describe("With the book's decimals, such as -12.50. A debit is positive.");
const day = z.string().describe("Such as 2016-03-31.");

const book = z
  .object({
    name: z.string(),
    keeper: jsonValueSchema,
    code: z.string().describe("The currency, such as USD."),
    decimals: z.int(),
    closed: day.nullable().describe("Nothing more can be posted up to this day."),
    accounts: z.int().describe("The number of its accounts."),
    isFirst: z.boolean().exactOptional().describe("True if other keepers have since opened books of this name."),
  })
  .meta({ id: "Book", description: "A book of std/books. Its keeper and its name identify it." });

export const bookListSchema: z.ZodType<Api.BookList> = z
  .object({ index: z.int(), books: z.array(book), ...withWarnings })
  .meta({ id: "BookList", description: "The books, as of `index`." });

const balance = z.object({
  account: z.string(),
  opening: decimal.exactOptional().describe("For a period: the balance before it. `balance` is then the closing one."),
  debits: decimal.exactOptional().describe("For a period: the sum of its positive legs."),
  credits: decimal.exactOptional().describe("For a period: the sum of its negative legs."),
  undoneDebits: decimal
    .exactOptional()
    .describe("The part of `debits` that is reversed postings and their reversals, if the period has any."),
  undoneCredits: decimal.exactOptional().describe("The same part of `credits`."),
  balance: decimal,
  owner: jsonValueSchema.exactOptional().describe("Absent with `depth`, like `floor`."),
  floor: decimal.exactOptional().describe("The lowest balance that is allowed, if there is one."),
  allowsDebits: z.boolean().exactOptional().describe("True if the owner has allowed debits by others."),
});

export const balancesSchema: z.ZodType<Api.Balances> = z
  .object({
    index: z.int(),
    book,
    from: day.nullable().exactOptional().describe("Present for a period, which ends with `at`."),
    at: day.nullable(),
    balances: z.array(balance),
    ...withWarnings,
  })
  .meta({ id: "Balances", description: "The balances of a book at the end of the day `at`, as of `index`." });

const recorded = {
  index: z.int().describe("The posting's log entry."),
  time: z.string().exactOptional().describe("When that entry was recorded, in RFC 3339. Absent for about a second."),
  signers: z.array(z.string()).exactOptional().describe("The keys that signed it, as key:HASH."),
};

const statementLine = z
  .object({
    ...recorded,
    day,
    ref: z.string(),
    memo: z.string(),
    others: z.array(z.string()).describe("The posting's other accounts."),
    amount: decimal,
    balance: decimal.describe("The account's balance after this line."),
  })
  .meta({ id: "StatementLine", description: "One leg of a posting." });

export const statementSchema: z.ZodType<Api.Statement> = z
  .object({
    index: z.int(),
    book,
    account: z.string(),
    from: day.nullable(),
    to: day.nullable(),
    opening: decimal.describe("The balance before the whole period."),
    closing: decimal.describe("The balance after the whole period."),
    lines: z.array(statementLine),
    next: z.string().nullable().describe("The next page's `after`; null on the last page."),
    ...withWarnings,
  })
  .meta({ id: "Statement", description: "The lines of an account in a period, as of `index`." });

const leg = z.object({ account: z.string(), amount: decimal }).meta({ id: "Leg", description: "A part of a posting." });

const postingFields = {
  ...recorded,
  ref: z.string(),
  day,
  memo: z.string(),
  legs: z.array(leg),
  reverses: z.string().nullable().describe("The reference of the posting that this one reverses."),
};

const posting = z.object(postingFields).meta({ id: "JournalPosting", description: "A posting in a journal." });

export const journalSchema: z.ZodType<Api.Journal> = z
  .object({
    index: z.int(),
    book,
    from: day.nullable(),
    to: day.nullable(),
    postings: z.array(posting),
    next: z.string().nullable().describe("The next page's `after`; null on the last page."),
    ...withWarnings,
  })
  .meta({ id: "Journal", description: "The postings of a book in a period, as of `index`." });

export const usedReferenceSchema: z.ZodType<Api.UsedReference> = z
  .object({
    ref: z.string(),
    isReversed: z.boolean(),
    posting: posting.nullable().describe("Null if the gateway lacks its entry."),
  })
  .meta({ id: "UsedReference", description: "A reference that a book has." });

export const foundPostingSchema: z.ZodType<Api.FoundPosting> = z
  .object({ ...postingFields, book, isReversed: z.boolean(), ...withWarnings })
  .meta({ id: "FoundPosting", description: "A posting in a book." });

const effect = z.enum(["done", "never", "unknown"]).meta({
  id: "Effect",
  description:
    "done: the command is in the log. never: it takes no effect unless it is sent again. unknown: ask again with the same key.",
});

export const problemSchema: z.ZodType<Api.Problem> = z
  .object({
    status: z.int(),
    title: z.string(),
    detail: z.string().describe("The mistake, and how to correct it."),
    code: z.enum(problemCodes),
    effect: effect.exactOptional().describe("On the routes of commands."),
    result: resultSchema.exactOptional().describe("With `refused`."),
    results: z
      .array(z.union([resultSchema, pendingSchema]))
      .exactOptional()
      .describe("The progress so far of a batch, or of the earlier request with this key."),
    command: z.int().exactOptional().describe("The position of the malformed command in a batch, counted from 0."),
    position: z.int().exactOptional().describe("The position of the mistake in a command's text, counted from 0."),
    mayHaveTakenEffect: z.boolean().exactOptional().describe("With `gone` from /v1/signed."),
    answers: z.array(base64).exactOptional().describe("From /v1/signed: the refusals that validators signed."),
    configuration: z.int().exactOptional().describe("From /v1/signed: the index of the configuration in force."),
    first: z.int().exactOptional().describe("With `gone`: the first entry that the gateway has."),
    applied: z.int().exactOptional().describe("With `behind`: how far the gateway has read the log."),
    committed: z.int().nullable().exactOptional(),
    ...withWarnings,
  })
  .meta({ id: "Problem", description: "A refusal (RFC 9457)." });

export function problemAnswer(about: string): Content {
  return { about, schema: problemSchema, type: "application/problem+json" };
}
