/**
 * A contract with the types that `juno hopper types` has written for it.
 *
 *     const invoices = ledger.contract(invoice);
 *     await invoices.call.issue({ seller, number, amount: 5000n, due: new Date() });
 *     for await (const { value } of invoices.rows("invoices", { where: { buyer: me } })) console.log(value.amount);
 *     for await (const { fields } of invoices.events("Paid", { from })) console.log(fields.number);
 */
import { keyColumnsOf, type ModuleInterface } from "../hopper/json/interface.ts";
import type { TypedCall } from "../state-machine/typed-call.ts";
import { readChecked, spreadable, type Warned, warned } from "./check-options.ts";
import { type EventOptions, eventsOf } from "./events.ts";
import type { Gateway } from "./http.ts";
import { fieldsFromJson, fromJson, toJson } from "./native-values.ts";
import { rowNames, typedEventNames } from "./option-names.ts";
import { type RowOptions, rowsOf } from "./rows.ts";
import type { SendOptions } from "./send.ts";
import type { Call, Result } from "./types.ts";

/** A key is `"key:HASH"`. */
export type Principal =
  | string
  | { readonly $: "atLeast"; readonly 0: string | bigint; readonly 1: readonly Principal[] }
  | { readonly $: "role"; readonly 0: Principal; readonly 1: string }
  | { readonly $: "module"; readonly 0: string };

export type ContractTypes = {
  readonly commands: Record<string, { readonly args: Record<string, unknown>; readonly result: unknown }>;
  readonly events: Record<string, unknown>;
  readonly tables: Record<
    string,
    { readonly key: readonly unknown[]; readonly value: unknown; readonly columns: object }
  >;
};

/** `types` exists only for the compiler. */
export type Contract<Types extends ContractTypes = ContractTypes> = ModuleInterface & { readonly types?: Types };

type CallOptions = SendOptions & Pick<TypedCall, "gas" | "expect">;

/** `position` counts the entry's events from 0. */
export type TypedEvent<Fields> = Warned & {
  readonly index: number;
  readonly position: number;
  /** When its entry was committed at the latest. A new event has it only with the option `timed`. */
  readonly time?: Date;
  readonly fields: Fields;
};

export type TypedContract<Types extends ContractTypes> = {
  /** Each rejects as `send` does. */
  readonly call: {
    readonly [Name in keyof Types["commands"]]: (
      args: Types["commands"][Name]["args"],
      options?: CallOptions,
    ) => Promise<Omit<Result, "value"> & { readonly value: Types["commands"][Name]["result"] }>;
  };
  readonly rows: <Name extends keyof Types["tables"] & string>(
    table: Name,
    options?: Omit<RowOptions, "key" | "where"> & {
      readonly key?: Partial<Types["tables"][Name]["key"]>;
      readonly where?: Partial<Types["tables"][Name]["columns"]>;
    },
  ) => AsyncGenerator<Pick<Types["tables"][Name], "key" | "value"> & Warned, void, undefined>;
  /** Without end, until the `signal` aborts. */
  readonly events: <Name extends keyof Types["events"] & string>(
    event: Name,
    options?: Pick<EventOptions, "from" | "signal" | "timed" | "since" | "until">,
  ) => AsyncGenerator<TypedEvent<Types["events"][Name]>, void, undefined>;
};

/** Sends a call of a module with this interface. */
type Send = (call: Call, options: SendOptions) => Promise<Result>;

/** The types follow from the same shapes as the conversions here. */
export function typedContract<Types extends ContractTypes>(
  gateway: Gateway,
  send: Send,
  module: Contract<Types>,
): TypedContract<Types>;
export function typedContract(gateway: Gateway, send: Send, module: ModuleInterface): unknown {
  const { path, shapes } = module;
  const calls = module.commands.map(({ name: command, result: shape }) => {
    const call = async (args: Record<string, unknown>, options: SendOptions & Pick<Call, "gas" | "expect"> = {}) => {
      const { gas, expect, ...rest } = spreadable(options);
      const limits = { ...(gas !== undefined && { gas }), ...(expect !== undefined && { expect }) };
      const result = await send(toJson({ module: path, command, args, ...limits }), rest);
      return { ...result, value: fromJson(result.value, shape, shapes) };
    };
    return [command, call] as const;
  });
  return {
    call: Object.fromEntries(calls),
    rows: (table: string, options?: RowOptions) =>
      readChecked(options, rowNames, (known) => typedRows(gateway, module, table, known)),
    events: (event: string, options?: EventOptions) =>
      readChecked(options, typedEventNames, (known) => typedEvents(gateway, module, event, known)),
  };
}

async function* typedRows(
  gateway: Gateway,
  { path, shapes, tables }: ModuleInterface,
  name: string,
  options?: RowOptions,
): AsyncGenerator<object> {
  const table = tables.find((one) => one.name === name);
  if (table === undefined) throw new TypeError(`${path} has no table ${name}`);
  const items = keyColumnsOf(table).map(({ shape }) => shape);
  for await (const { key, value, warnings = [] } of rowsOf(gateway, `${path}.${name}`, options)) {
    const row = { key: fromJson(key, { of: "tuple", items }, shapes), value: fromJson(value, table.value, shapes) };
    yield warned(row, warnings);
  }
}

async function* typedEvents(
  gateway: Gateway,
  { path, shapes, events }: ModuleInterface,
  name: string,
  options?: EventOptions,
): AsyncGenerator<TypedEvent<object>> {
  const declared = events.find((one) => one.name === name);
  if (declared === undefined) throw new TypeError(`${path} has no event ${name}`);
  for await (const { index, time, events: all = [] } of eventsOf(gateway, {
    ...options,
    event: `${path}.${name}`,
    typed: true,
  })) {
    for (const [position, event] of all.entries()) {
      if (event.module !== path || event.name !== name) continue;
      const fields = fieldsFromJson(event.fields, declared.fields, shapes);
      yield { index, position, ...(time !== undefined && { time: new Date(time) }), fields };
    }
  }
}
