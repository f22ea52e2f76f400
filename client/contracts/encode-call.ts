/**
 * Turns a call in either notation into a command, for the client, the gateway and the command line.
 *
 *     encodeCall({ module: "std/money", command: "issue", args: { u, to, n: "5" } }, find);
 *     encodeCall({ module: "std/money", command: 'issue(Unit(key("…"), "USD"), main(key("…")), 5)' }, find);
 */
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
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
import { interfaceOfModule, pathOfExpectation, readWrittenCall, readWrittenExpectation } from "./written-call.ts";

/** With `args`, `command` is a name. Without, it is a call in Hopper's notation, which must not contain texts of strangers. */
export type ContractCall = Omit<TypedCall, "args" | "expect"> & {
  readonly args?: TypedCall["args"];
  /** A text is written as `purse[UNIT, ACCOUNT] >= -30`. */
  readonly expect?: readonly (string | TypedExpectation)[];
};

export type FindModule = (path: string) => CheckedModule | undefined;

/** The path of the module whose table an expectation of a call of `module` names. */
export function moduleOfExpectation(module: string, wanted: string | TypedExpectation): string {
  return typeof wanted === "string" ? (pathOfExpectation(wanted) ?? module) : splitTable(module, wanted.table).path;
}

/** `argumentGas` limits what it costs to compute each text in Hopper's notation here. */
export function encodeCall(
  call: ContractCall,
  find: FindModule,
  argumentGas: number = Number.POSITIVE_INFINITY,
): Checked<CallCommand> {
  const { module: path, command, args, gas: gasLimit = gasDefault, expect: wanted = [] } = call;
  const flaw = flawOfCall(call);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  const module = find(path);
  if (module === undefined) return unpublished(path);
  const findInterface: FindInterface = (name) => {
    const found = find(name);
    return found && interfaceOfModule(found);
  };
  const read =
    args === undefined
      ? readWrittenCall(module, command, argumentGas)
      : encodeTypedCall({ module: path, command, args }, findInterface);
  if (!read.ok) return read;
  const expect: ContractExpectation[] = [];
  for (const [i, one] of wanted.entries()) {
    const owner = find(moduleOfExpectation(path, one));
    if (owner === undefined) return unpublished(moduleOfExpectation(path, one));
    const expectation =
      typeof one === "string"
        ? readWrittenExpectation(owner, one, argumentGas)
        : encodeExpectation(path, one, findInterface);
    if (!expectation.ok)
      return typeof one === "string" ? expectation : { ok: false, reason: `expect[${i}].${expectation.reason}` };
    expect.push(expectation.value);
  }
  return { ok: true, value: { kind: "call", ...read.value, gasLimit, expect } };
}

function unpublished(path: string): Checked<never> {
  return { ok: false, reason: `no module ${JSON.stringify(path)} is published` };
}
