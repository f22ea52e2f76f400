/**
 * Checks the objects that programs give to `juno-bft` and `juno-bft/http`, by the rules of unknown-names.ts.
 *
 *     const warnings = checkOptions(options, sendNames);        // throws a TypeError for `reciept`
 *     return warned(await send(options), warnings);             // { …, warnings: ["note was ignored"] }
 */
import { copyOf } from "./copy-of.ts";
import { type Fits, judgeOf, type Names, shownName } from "./unknown-names.ts";

export type Warned = {
  /** Each names something that the program gave and that had no effect, or says that the answer may be old. Absent if there is none. */
  readonly warnings?: readonly string[];
};

/** The kinds of values, for the `known` of `Names`. */
export const kinds: Readonly<Record<"text" | "number" | "switch" | "object" | "function", Fits>> = {
  text: (value) => typeof value === "string",
  number: (value) => typeof value === "number" || typeof value === "bigint",
  switch: (value) => typeof value === "boolean",
  object: (value) => typeof value === "object" && value !== null,
  function: (value) => typeof value === "function",
};

const inTheCall = (name: string): string => `is misspelt or in the wrong place; write ${name} in the call`;

/** For every object that leads to a command. */
export const commandGuards: NonNullable<Names["guarded"]> = {
  expect: inTheCall("expect"),
  gas: inTheCall("gas"),
  args: inTheCall("args"),
  key: "has no effect here; juno-bft/http takes a key as in send(command, { key })",
};

/** For a batch, which has no receipts. */
export const noReceipts: NonNullable<Names["elsewhere"]> = {
  receipt: "a batch has no receipts: ask a gateway for that of each entry, as with ledger.receipt(index)",
};

export const queryNames: Names = {
  known: { atLeast: kinds.number, receipt: kinds.switch, signal: kinds.object },
  isRead: true,
  guarded: {
    atLeast: "",
    at: "is not supported: a query reads the newest state. Use atLeast, or juno contract query --ledger FILE --at INDEX",
  },
};

const inOptions = { receipt: "it is an option, as in send(command, { receipt: true })" };
const callNames: Names = {
  known: { module: kinds.text, command: kinds.text, args: kinds.object, gas: kinds.number, expect: kinds.object },
  guarded: commandGuards,
  elsewhere: inOptions,
};
const relayNames: Names = { known: { signed: kinds.object }, guarded: commandGuards, elsewhere: inOptions };
const anything: Fits = () => true;
const fileNames: Names = {
  known: { command: kinds.text, until: kinds.number, keys: kinds.object, signatures: kinds.object },
  guarded: commandGuards,
};
const limitNames: Names = { known: { table: kinds.text, unit: anything, account: anything, least: anything } };

/** Another value in the place of options, as in `events(5)` or `send(command, signal)`, becomes an unknown option. A text may be a key. */
export function spreadable<T extends object>(given: T): T {
  if (typeof given === "string") throw new TypeError("options: expected an object, not a text");
  return typeof given === "object" && !(given instanceof AbortSignal) ? given : Object({ "the last argument": given });
}

/** Returns the warnings. Throws a `TypeError` for a name that must not be ignored. `place` stands before each name. */
export function checkOptions(given: object | null | undefined, names: Names, place = ""): string[] {
  if (given === undefined || given === null) return [];
  const unknownFields = Object.entries(spreadable(given)).filter(
    ([name, value]) => value !== undefined && value !== null && !Object.hasOwn(names.known, name),
  );
  return unknownFields.map(([name, value]) => {
    const { isRefused, text } = judgeOf(name, names)(value, (other) => Object(given)[other] !== undefined);
    const message = `${place}${shownName(name)} ${text}`;
    if (isRefused) throw new TypeError(message);
    return message;
  });
}

/** The same for a call, or a command that others have signed. `known` is a copy without the unknown names. */
export function checkCommand<T extends object>(command: T): { readonly known: T; readonly warnings: string[] } {
  const warnings: string[] = [];
  const keepKnown = <Part>(part: Part, names: Names, place: string): Part => {
    if (typeof part !== "object" || part === null) return part;
    warnings.push(...checkOptions(part, names, place));
    return knownPart(part, names);
  };
  if ("signed" in command && kinds.object(command.signed)) {
    const known = keepKnown(command, relayNames, "");
    return { known: { ...known, signed: keepKnown(command.signed, fileNames, "signed.") }, warnings };
  }
  const known = keepKnown(command, callNames, "");
  if (!("expect" in known) || !Array.isArray(known.expect)) return { known, warnings };
  const expect = known.expect.map((one: unknown, i) => {
    const bound = ["most", "max", "atMost"].find((name) => Object(one)[name] !== undefined);
    if (bound !== undefined) throw new TypeError(`expect[${i}].${bound} is unknown; a limit has only least`);
    return keepKnown(one, limitNames, `expect[${i}].`);
  });
  return { known: { ...known, expect }, warnings };
}

/** A copy without the unknown names. */
export function knownPart<T extends object>(given: T, { known }: Names): T {
  return Object.fromEntries(Object.entries(given).filter(([name]) => Object.hasOwn(known, name))) as T;
}

/** The answer with these warnings before its own. */
export function warned<T extends object>(answer: T & Warned, warnings: readonly string[]): T & Warned {
  return warnings.length === 0 ? answer : { ...answer, warnings: [...warnings, ...(answer.warnings ?? [])] };
}

/** Throws a `TypeError` for a text that UTF-8 would silently change. `what` is "command" or "question". */
export function checkText(what: string, text: string): void {
  if (!text.isWellFormed()) throw new TypeError(`the ${what} has half of a surrogate pair`);
}

/** Copies the options of a read now, and checks them at its first step. */
export function readChecked<Options extends object, T extends object>(
  options: Options | undefined,
  names: Names,
  read: (known: Options) => AsyncIterable<T>,
): AsyncGenerator<T & Warned, void, undefined> {
  return checkAndRead(copyOf(options), names, read);
}

async function* checkAndRead<Options extends object, T extends object>(
  options: Options | undefined,
  names: Names,
  read: (known: Options) => AsyncIterable<T>,
): AsyncGenerator<T & Warned, void, undefined> {
  checkOptions(options, names);
  // JSON has no such values, so the condition would vanish, and all rows would match.
  for (const [name, value] of Object.entries(Object(Object(options).where))) {
    if ("where" in names.known && ["undefined", "function", "symbol"].includes(typeof value))
      throw new TypeError(`where.${shownName(name)} has no value; leave it out to get all rows`);
  }
  yield* read(knownPart(Object(options), names));
}
