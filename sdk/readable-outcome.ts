/** Shows a command's result, events and rows to people. A part whose type is unknown only gets members' names. */
import { type JsonValue, keyColumnsOf, type ModuleInterface, memberOf } from "../hopper/json/interface.ts";
import { type NamedMember, namesFor, withMemberNames } from "../hopper/json/member-names.ts";
import {
  notationOfFields,
  principalNotation,
  readableEvent,
  readableFields,
  readableItems,
  readableText,
  type Style,
} from "../hopper/json/readable.ts";
import type { Change } from "../state-machine/outcome.ts";
import type { ShownCall } from "../state-machine/typed-call.ts";
import type { TypedOutcome } from "../state-machine/typed-outcome.ts";
import { booksModule, callHasAmounts } from "./books.ts";
import { showAmount } from "./decimals.ts";
import type { Entry, Leg } from "./types.ts";

export type Reader = {
  readonly members: readonly NamedMember[];
  readonly find: (path: string) => ModuleInterface | undefined;
  /** Of the book that the command is about, if that is known. */
  readonly currency?: Currency | undefined;
};

export type Currency = { readonly code: string; readonly decimals: number };

/** In `std/books`, each `Int` is an amount. */
export function styleFor({ members, currency }: Omit<Reader, "find">, module: string): Style {
  const style = { nameOf: namesFor(members), hasDays: true };
  if (module !== booksModule || currency === undefined) return style;
  return { ...style, amountOf: (units) => showAmount(units, currency.decimals) };
}

/** Read from the signed events. Undefined unless they are about exactly one book, and name its currency. */
export function currencyIn({ events = [], cut }: Pick<TypedOutcome, "events" | "cut">): Currency | undefined {
  const ofBooks = events.filter(({ module, name }) => module === booksModule && name !== "Line");
  const books = new Set(ofBooks.map(({ fields }) => JSON.stringify(fields.book)));
  const fields: JsonValue | undefined = ofBooks.find((one) => one.fields.decimals !== undefined)?.fields;
  const [code, decimals] = [memberOf(fields, "code"), Number(memberOf(fields, "decimals"))];
  const isKnown = cut !== true && books.size === 1 && typeof code === "string" && decimals >= 0 && decimals <= 18;
  return isKnown ? { code, decimals } : undefined;
}

/** `facts` are pairs of a label and a text. */
export type ReadablePosting = { readonly facts: readonly (readonly [string, string])[]; readonly legs: readonly Leg[] };

/** Read from the signed events. Undefined unless they are one whole posting of `std/books`. */
export function postingIn(
  members: Reader["members"],
  outcome: Pick<TypedOutcome, "events" | "cut">,
): ReadablePosting | undefined {
  const currency = currencyIn(outcome);
  const [head, ...lines] = outcome.events ?? [];
  const areLegs = lines.every(
    ({ module, name, fields }) => module === booksModule && name === "Line" && /^-?\d+$/.test(String(fields.amount)),
  );
  if (currency === undefined || head?.name !== "Posted" || !areLegs) return undefined;
  const { book, ref, day, memo, reverses } = head.fields;
  const [keeper = "", reversed] = [memberOf(book, "keeper"), memberOf(reverses, "0")];
  const keepers = namesFor(members)(keeper) ?? withMemberNames(members, principalNotation(keeper));
  return {
    facts: [
      [
        "Posting",
        `${JSON.stringify(ref)} of ${new Date(Number(day)).toJSON()?.slice(0, 10)}${reversed === undefined ? "" : `, which reverses ${JSON.stringify(reversed)}`}`,
      ],
      ["Book", `${JSON.stringify(memberOf(book, "name"))}, kept by ${keepers}`],
      ...(memo === "" ? [] : [["Memo", String(memo)] as const]),
    ],
    legs: lines.map(({ fields }) => ({
      account: String(fields.account),
      amount: `${showAmount(BigInt(String(fields.amount)), currency.decimals)} ${currency.code}`,
    })),
  };
}

/** As `shop.buy("Tea", 4)`. The arguments are those of the typed `call`, because the text in `command` shortens long ones. */
export function readableCall(reader: Reader, { command: text, call }: Pick<Entry, "command" | "call">): string {
  const { module: path = "", command: name = "", args = [] } = call ?? {};
  const module = reader.find(path);
  const params = module?.commands.find((one) => one.name === name)?.params;
  const shown = module && params && notationOfFields(args, params, module.shapes, styleFor(reader, path));
  if (shown === undefined) return withMemberNames(reader.members, text);
  const rest = /, signed by \d+ keys$/.exec(text)?.[0];
  // A refused call has no event that names the currency.
  const isInUnits = reader.currency === undefined && callHasAmounts(path, name);
  const note = isInUnits ? ", amounts in the smallest unit" : "";
  return withMemberNames(reader.members, `${path}.${name}(${shown})${rest ?? ""}${note}`);
}

export function readableArguments(reader: Reader, { module, command, args }: ShownCall): JsonValue {
  const { commands = [], shapes = [] } = reader.find(module) ?? {};
  const params = commands.find(({ name }) => name === command)?.params ?? [];
  return readableFields(args, params, shapes, styleFor(reader, module));
}

/** For the text of a successful call: its value and gas, then a line for each event. */
export function readableResult(
  reader: Reader,
  text: string,
  call: { readonly module: string; readonly command: string } | undefined,
): string {
  const [first = "", ...events] = text.split("\n");
  const [, value, gas] = /^(.*)( for \d+ gas)$/s.exec(first) ?? [];
  const module = call && reader.find(call.module);
  const shape = module?.commands.find(({ name }) => name === call?.command)?.result;
  const result =
    module === undefined || shape === undefined || value === undefined
      ? first
      : readableText(value, shape, module.shapes, styleFor(reader, module.path)) + gas;
  const lines = [result, ...events.map((line) => eventLine(reader, line))];
  return lines.map((line) => withMemberNames(reader.members, line)).join("\n");
}

function eventLine(reader: Reader, line: string): string {
  const [, path = "", name = ""] = /^([^ .]+)\.([^ ]+) /.exec(line) ?? [];
  const module = reader.find(path);
  const fields = module?.events.find((one) => one.name === name)?.fields;
  if (module === undefined || fields === undefined) return line;
  return `${path}.${readableEvent(line.slice(path.length + 1), name, fields, module.shapes, styleFor(reader, path))}`;
}

export function readableChange(reader: Reader, { key, before, after }: Change): Change {
  const [, path = "", name, columns = ""] = /^([^.[]+)\.([^[]+)\[(.*)\]$/s.exec(key) ?? [];
  const named = (text: string): string => withMemberNames(reader.members, text);
  const module = reader.find(path);
  const table = module?.tables.find((one) => one.name === name);
  if (module === undefined || table === undefined)
    return { key: named(key), before: before && named(before), after: after && named(after) };
  const style = styleFor(reader, path);
  const side = (text: string | null) => text && named(readableText(text, table.value, module.shapes, style));
  const shapes = keyColumnsOf(table).map(({ shape }) => shape);
  const shown = readableItems(columns, shapes, module.shapes, style);
  return { key: named(`${path}.${name}[${shown}]`), before: side(before), after: side(after) };
}
