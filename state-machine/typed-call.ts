/**
 * Calls whose arguments are JSON values, to commands and back, for the gateway, both clients and the command line.
 *
 *     const command = encodeTypedCall({ module: "std/money", command: "transfer", args }, (path) => interfaces.get(path));
 */

import { limits } from "../hopper/ir/cost-table.ts";
import type { Shape } from "../hopper/ir/ir.ts";
import { type Encoded, encodeArguments, encodeJson } from "../hopper/json/encode-json.ts";
import { parseExactJson } from "../hopper/json/exact-json.ts";
import { type JsonFields, type JsonValue, keyColumnsOf, type ModuleInterface } from "../hopper/json/interface.ts";
import type { NamedMember } from "../hopper/json/member-names.ts";
import { readValue } from "../hopper/json/read-value.ts";
import { readInteger } from "../hopper/json/scalars.ts";
import { decode } from "../hopper/run/codec/decode.ts";
import { canonical } from "../hopper/run/primitives/integer.ts";
import { hexOf, showUpTo } from "../hopper/run/print/show.ts";
import type { ContractExpectation, PlainCommand } from "./contract-command.ts";

export type CallCommand = Extract<PlainCommand, { kind: "call" }>;

/** The account's row has to change by at least `least`, or the call changes nothing. */
export type TypedExpectation = {
  /** Such as `std/money.purse`; without a path, a table of the called module. */
  readonly table: string;
  /** The first column of a key of two; absent for other tables. */
  readonly unit?: unknown;
  readonly account: unknown;
  readonly least: string | number | bigint;
};

export type TypedCall = {
  readonly module: string;
  /** The command's name. */
  readonly command: string;
  /** By the names of the parameters. */
  readonly args: Readonly<Record<string, unknown>>;
  /** The most gas that the call may use; default: `gasDefault`. */
  readonly gas?: number;
  readonly expect?: readonly TypedExpectation[];
};

/** A call as it stands in the log. Without the module's interface, `args` has the bytes of each argument in hex. */
export type ShownCall = {
  readonly module: string;
  readonly command: string;
  readonly args: JsonFields | readonly string[];
};

export type FindInterface = (path: string) => ModuleInterface | undefined;

export const gasDefault = 100_000;

const callMembers: readonly string[] = ["module", "command", "args", "gas", "expect"];

/** A misspelt `expect` must not go unnoticed, so a call has no other members. */
export function flawOfCall(call: Pick<TypedCall, "gas">): string | undefined {
  const unknown = Object.keys(call).find((name) => !callMembers.includes(name));
  if (unknown !== undefined) return `${unknown}: unknown; a call has ${callMembers.join(", ")}`;
  const { gas = gasDefault } = call;
  return Number.isSafeInteger(gas) && gas >= 1 ? undefined : "gas must be a whole number from 1";
}

/** Values have to be in their JSON form. A principal may name one of the `members`. */
export function encodeTypedCall(
  call: TypedCall,
  find: FindInterface,
  members: readonly NamedMember[] = [],
): Encoded<CallCommand> {
  const { module, command, args: values, gas: gasLimit = gasDefault, expect: wanted = [] } = call;
  const flaw = flawOfCall(call);
  if (flaw !== undefined) return refuse(flaw);
  const called = find(module);
  if (called === undefined) return refuse(`module: no module ${JSON.stringify(module)} is published`);
  const args = encodeArguments(called, command, values, members);
  if (!args.ok) return args;
  const expect: ContractExpectation[] = [];
  for (const [i, one] of wanted.entries()) {
    const expectation = encodeExpectation(module, one, find, members);
    if (!expectation.ok) return refuse(`expect[${i}].${expectation.reason}`);
    expect.push(expectation.value);
  }
  return { ok: true, value: { kind: "call", module, command, args: args.value, gasLimit, expect } };
}

/** An expectation of a call of `module`. A reason begins with the name of a member. */
export function encodeExpectation(
  module: string,
  wanted: TypedExpectation,
  find: FindInterface,
  members: readonly NamedMember[] = [],
): Encoded<ContractExpectation> {
  const { path, name } = splitTable(module, wanted.table);
  const { tables = [], shapes = [] } = find(path) ?? {};
  const table = tables.find((one) => one.name === name);
  if (table === undefined) return refuse(`table: no table ${JSON.stringify(`${path}.${name}`)} is known`);
  const least = readInteger(wanted.least);
  if (least === undefined) return refuse('least: expected a whole number, such as "-30"');
  const columns = keyColumnsOf(table);
  const [first, second] = columns.length === 2 ? columns : [];
  if (first === undefined && wanted.unit !== undefined) return refuse(`unit: the key of ${name} has no unit`);
  const unit = first && encodeJson(wanted.unit, first.shape, shapes, "unit", members);
  if (unit?.ok === false) return unit;
  const account = encodeJson(wanted.account, second?.shape ?? table.key, shapes, "account", members);
  if (!account.ok) return account;
  return {
    ok: true,
    value: { table: `${path}.${name}`, unit: unit?.value ?? "", account: account.value, least: canonical(least) },
  };
}

/** The path and the name in `std/money.purse`; without a path, that of `module`. */
export function splitTable(module: string, table: unknown): { readonly path: string; readonly name: string } {
  const text = String(table);
  const dot = text.lastIndexOf(".");
  return { path: dot < 0 ? module : text.slice(0, dot), name: text.slice(dot + 1) };
}

function refuse(reason: string): Encoded<never> {
  return { ok: false, reason };
}

/** The arguments have names and values if `called` is given and they fit its parameters. */
export function showTypedCall({ module, command, args }: CallCommand, called?: ModuleInterface): ShownCall {
  const isOfModule = called?.path === module || called?.hash === module;
  const params = isOfModule ? called.commands.find(({ name }) => name === command)?.params : undefined;
  const fields = (params ?? []).flatMap(({ name, shape }, i) => {
    const value = called && jsonOfBytes(args[i] ?? "", shape, called);
    return value === undefined ? [] : [[name, value] as const];
  });
  const fits = params?.length === args.length && fields.length === args.length;
  return { module, command, args: fits ? Object.fromEntries(fields) : args.map((bytes) => `0x${hexOf({ bytes })}`) };
}

/** Undefined unless these are the canonical bytes of a value of the shape. */
export function jsonOfBytes(
  bytes: string,
  shape: Shape,
  { shapes }: Pick<ModuleInterface, "shapes">,
): JsonValue | undefined {
  const decoded = decode(bytes, shape, shapes);
  return decoded.ok ? readValue(showUpTo(limits.valueBytes, decoded.value, shape, shapes).text) : undefined;
}

/** Reads the text of a principal as JSON, and replaces the names in it by keys. */
export function principalOfJson(members: readonly NamedMember[], text: string): Encoded<JsonValue> {
  const shape = { of: "Principal" } as const;
  try {
    const bytes = encodeJson(parseExactJson(text), shape, [], "principal", members);
    if (!bytes.ok) return bytes;
    const value = jsonOfBytes(bytes.value, shape, { shapes: [] });
    return value === undefined ? refuse("this principal is too large") : { ok: true, value };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return refuse("this is not JSON; give members' names, key:HASH, or a principal as JSON");
  }
}
