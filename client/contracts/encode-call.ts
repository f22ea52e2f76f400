/**
 * Turns a call in either notation into a command, for the client, the gateway and the command line.
 *
 *     encodeCall({ module: "std/money", command: "issue", args: { u, to, n: "5" } }, find);
 *     encodeCall({ module: "std/money", command: 'issue(Unit(key("…"), "USD"), main(key("…")), 5)' }, find);
 */

import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import {
  deadKeyIn,
  mayHaveNames,
  type NamedMember,
  namesUsedIn,
  resolveNames,
  withDaysAsTimes,
} from "../../hopper/json/member-names.ts";
import type { ContractExpectation } from "../../state-machine/contract-command.ts";
import {
  type CallCommand,
  encodeExpectation,
  encodeTypedCall,
  type FindInterface,
  flawOfCall,
  gasDefault,
  splitTable,
  type TypedCall,
  type TypedExpectation,
} from "../../state-machine/typed-call.ts";
import type { Checked } from "../../wire/types.ts";
import {
  argumentFailure,
  interfaceOfModule,
  pathOfExpectation,
  readWrittenCall,
  readWrittenExpectation,
  type Written,
} from "./written-call.ts";

/** With `args`, `command` is a name. Without, it is a call in Hopper's notation, which must not contain texts of strangers. */
export type ContractCall = Omit<TypedCall, "args" | "expect"> & {
  readonly args?: TypedCall["args"];
  /** A text is written as `purse[UNIT, ACCOUNT] >= -30`. */
  readonly expect?: readonly (string | TypedExpectation)[];
};

export type EncodedCall = Written<CallCommand>;

export type FindModule = (path: string) => CheckedModule | undefined;

/** The path of the module whose table an expectation of a call of `module` names. */
export function moduleOfExpectation(module: string, wanted: string | TypedExpectation): string {
  return typeof wanted === "string" ? (pathOfExpectation(wanted) ?? module) : splitTable(module, wanted.table).path;
}

/** `argumentGas` limits what it costs to compute each text in Hopper's notation here. A principal may name one of the `members`. */
export function encodeCall(
  call: ContractCall,
  find: FindModule,
  argumentGas: number = Number.POSITIVE_INFINITY,
  members: readonly NamedMember[] = [],
): EncodedCall {
  const { module: path, command, args, gas: gasLimit = gasDefault, expect: wanted = [] } = call;
  const flaw = flawOfCall(call);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  const module = find(path);
  if (module === undefined) return unpublished(path);
  const bare = args === undefined ? module.core.commands.find(({ name }) => name === command.trim()) : undefined;
  if (bare !== undefined) {
    const params = bare.params.map(({ name }) => name).join(", ");
    const reason = `args is missing: give ${bare.name} its arguments as args: {${params}}, or write the call as ${bare.name}(${params})`;
    return { ok: false, reason };
  }
  const dead = args === undefined ? deadKeyIn(members, command) : undefined;
  if (dead !== undefined) return { ok: false, reason: dead };
  const findInterface: FindInterface = (name) => {
    const found = find(name);
    return found && interfaceOfModule(found);
  };
  const read: Written<Pick<CallCommand, "module" | "command" | "args">> =
    args === undefined
      ? readAsTyped(command, members, (text) => readWrittenCall(module, text, argumentGas))
      : encodeTypedCall({ module: path, command, args }, findInterface, members);
  if (!read.ok) return read;
  const expect: ContractExpectation[] = [];
  let { runsCode } = read;
  for (const [i, one] of wanted.entries()) {
    const owner = find(moduleOfExpectation(path, one));
    if (owner === undefined) return unpublished(moduleOfExpectation(path, one));
    const expectation: Written<ContractExpectation> =
      typeof one === "string"
        ? readAsTyped(one, members, (text) => readWrittenExpectation(owner, text, argumentGas))
        : encodeExpectation(path, one, findInterface, members);
    if (!expectation.ok)
      return typeof one === "string" ? expectation : { ok: false, reason: `expect[${i}].${expectation.reason}` };
    expect.push(expectation.value);
    runsCode ??= expectation.runsCode;
  }
  return { ok: true, value: { kind: "call", ...read.value, gasLimit, expect }, ...(runsCode && { runsCode }) };
}

/** True if the call may name a member. A text among its `args` that begins with `@` counts too. */
export function mayNameMembers({ command, args, expect = [] }: ContractCall): boolean {
  const texts = [command, ...expect.filter((one) => typeof one === "string")];
  return texts.some((text) => namesUsedIn(String(text)).length > 0) || mayHaveNames([args, expect]);
}

/** Accepts members' names, and days as times. A text that checks as it is keeps its meaning, in which `2016-12-10` is a subtraction. */
export function readAsTyped<T>(
  typed: string,
  members: readonly NamedMember[],
  read: (text: string) => Written<T>,
): Written<T> {
  const named = resolveNames(members, typed);
  if (!named.ok) return named;
  const first = read(named.value);
  const timed = first.ok || first.reason === argumentFailure("OutOfGas") ? named.value : withDaysAsTimes(named.value);
  return timed === named.value ? first : read(timed);
}

function unpublished(path: string): Checked<never> {
  return { ok: false, reason: `no module ${JSON.stringify(path)} is published` };
}
