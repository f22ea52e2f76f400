/**
 * Reads the value, the events and the rows of an outcome (show-outcome.ts) as JSON, for the gateway, both clients and the command line.
 *
 *     const { value, events, rows } = typedOutcome(result);
 */

import { type JsonFields, type JsonValue, memberOf } from "../hopper/json/interface.ts";
import { isSurelyWhole, readColumns, readFields, readValue } from "../hopper/json/read-value.ts";
import { isGivenUp } from "./long-upgrade.ts";
import type { Change } from "./outcome.ts";
import { textLettersMax } from "./show-outcome.ts";

export type ContractEvent = { readonly module: string; readonly name: string; readonly fields: JsonFields };

export type ChangedRow = {
  readonly module: string;
  readonly table: string;
  /** An item for each column of the key. */
  readonly key: readonly JsonValue[];
  /** Null if there was no such row, or is none any more. */
  readonly before: JsonValue | null;
  readonly after: JsonValue | null;
};

/** The demo's commands have none of these members. */
export type TypedOutcome = {
  readonly gas?: number;
  /** The result of a call or a query. */
  readonly value?: JsonValue;
  readonly events?: readonly ContractEvent[];
  /** The rows of contracts that a call or an upgrade changed. */
  readonly rows?: readonly ChangedRow[];
  /** Why a contract refused, and in which function. */
  readonly fault?: { readonly name: string; readonly where?: string };
  /** The nodes left out a part of a very large outcome. A shortened value reads `{ "$cut": TEXT }`. */
  readonly cut?: true;
};

export type Shown = { readonly ok: boolean; readonly text: string; readonly changes?: readonly Change[] };
type Reading = { isCut: boolean };

/** Never throws. */
export function typedOutcome({ ok, text, changes = [] }: Shown): TypedOutcome {
  if (!ok) return faultOf(text);
  const [first = "", ...lines] = text.split("\n");
  // No text of the demo ends like this, so an account's name cannot pass for a row.
  const [ending, gas] = / for (\d+) gas$/.exec(first) ?? [];
  if (ending === undefined) return {};
  const shown = first.slice(0, -ending.length);
  if (shown === "Policy set" || isGivenUp({ text })) return { gas: Number(gas) };
  const { rows, isCut } = typedRows(changes);
  const reading = { isCut };
  const called = /^Published [^{]/.test(shown)
    ? {}
    : { value: valueIn(reading, shown), events: lines.flatMap((line) => eventIn(reading, line)) };
  return { gas: Number(gas), ...called, rows, ...(reading.isCut ? { cut: true } : {}) };
}

/** The `gas` and `value` of a successful call, if `typedOutcome` would add nothing to them but `events` and `rows`. */
export function headOfWholeCall({ ok, text, changes = [] }: Shown): Pick<TypedOutcome, "gas" | "value"> | undefined {
  if (!ok || !isSurelyWhole(text) || lacksEvents(text) || !changes.every(isWholeRow)) return undefined;
  const [, shown, gas] = /^(.*) for (\d+) gas(?:\n|$)/.exec(text) ?? [];
  const value = shown === undefined ? undefined : readValue(shown);
  return value === undefined ? undefined : { gas: Number(gas), value };
}

function isWholeRow({ key, before, after }: Change): boolean {
  return isSurelyWhole(key) && isSurelyWhole(before ?? "") && isSurelyWhole(after ?? "") && !key.startsWith("upgrade[");
}

/** The `rows` of these changes, for a caller that reads a large outcome in parts. */
export function typedRows(changes: readonly Change[]): {
  readonly rows: readonly ChangedRow[];
  readonly isCut: boolean;
} {
  // The last command of a long upgrade lists only the rows that it migrated itself.
  const reading = { isCut: changes.some(({ key }) => key.startsWith("upgrade[")) };
  const rows = changes.flatMap((change) => rowIn(reading, change));
  return { rows, isCut: reading.isCut };
}

/** `typedOutcome` for the answer to a query, which has neither events nor rows. */
export function typedAnswer(answer: Shown): Omit<TypedOutcome, "events" | "rows"> {
  const { events: _events, rows: _rows, ...rest } = typedOutcome(answer);
  return rest;
}

/** Whether the nodes left out the last events of an outcome. */
export function lacksEvents(text: string): boolean {
  return /\nand \d+ more$/.test(text.slice(-30));
}

function faultOf(text: string): TypedOutcome {
  const [, name, where, gas] = /^Fault ([^ ,]+)(?: in (.*))?, for (\d+) gas(?:; .*)?$/.exec(text) ?? [];
  return name === undefined ? {} : { gas: Number(gas), fault: { name, ...(where === undefined ? {} : { where }) } };
}

function cut(reading: Reading, text: string): JsonFields {
  reading.isCut = true;
  return { $cut: text };
}

function valueIn(reading: Reading, text: string): JsonValue {
  return readValue(text) ?? cut(reading, text);
}

function eventIn(reading: Reading, line: string): readonly ContractEvent[] {
  const [start, module = "", name = ""] = /^([^ .]+)\.([^ ]+) /.exec(line) ?? [];
  if (start === undefined) {
    // "and 5 more"
    reading.isCut = true;
    return [];
  }
  const text = line.slice(start.length);
  const fields = mayBeShortened(text) ? undefined : readFields(text);
  reading.isCut ||= Object.values(fields ?? {}).some((field) => memberOf(field, "$cut") !== undefined);
  return [{ module, name, fields: fields ?? cut(reading, text) }];
}

/**
 * Before rules 3, a field that is cut inside a text leaves its quotes open, and the next text would be read as fields. So such an event is
 * not read at all. The mark of a cut stands after a field's share of `textLettersMax`; an earlier one is part of a user's text.
 */
function mayBeShortened(fields: string): boolean {
  if (!fields.includes("…#")) return false;
  const share = textLettersMax / fields.split(" = ").length;
  return /…#[\da-f]{16}(, | }$)/.test(fields.slice(share));
}

function rowIn(reading: Reading, { key, before, after }: Change): readonly ChangedRow[] {
  const [start, module = "", table = ""] = /^([^.[]+)\.([^[]+)/.exec(key) ?? [];
  if (start === undefined) return [];
  const columns = key.slice(start.length);
  const side = (text: string | null): JsonValue | null => (text === null ? null : valueIn(reading, text));
  return [
    { module, table, key: readColumns(columns) ?? [cut(reading, columns)], before: side(before), after: side(after) },
  ];
}
