/** The state of one running test: it evaluates the test's expressions, makes its calls, and checks its invariants. */

import type { IrCommand, Place, Ref } from "../ir/ir.ts";
import type { StepOf } from "../ir/tests.ts";
import { encode } from "./codec/canonical.ts";
import { weight } from "./compare.ts";
import { gasOfInput } from "./decoding-gas.ts";
import type { Circumstances, Linked } from "./execution.ts";
import { Fault } from "./fault.ts";
import { attempt, executeBytes, type Machine, moduleNamed, type Outcome, run } from "./machine.ts";
import { type Bytes, type Data, principal, type Value } from "./value.ts";

export type TestRun = {
  readonly machine: Machine;
  /** The version with the test's expressions. It is not in force while a test runs on an older one. */
  tested: Linked;
  readonly invariants: StepOf<"invariant">[];
  readonly calls: Called[];
};

export type Call = { readonly command: Ref; readonly args: readonly Value[]; readonly given: Circumstances };
export type Called = {
  readonly linked: Linked;
  readonly command: IrCommand;
  readonly given: Circumstances;
  readonly outcome: Outcome;
};
export type Flaw = { readonly message: string; readonly place: Place };

/** A step cannot run as it is written. */
export class Unusable extends Error {}

/** Without `as` and `at`: nobody signs, and it is 1970. */
export const unsigned: Circumstances = { signers: new Set<string>(), now: 0, gasLimit: Number.POSITIVE_INFINITY };

export function signedBy(signers: readonly Value[], now = 0): Circumstances {
  return { ...unsigned, signers: new Set(signers.flatMap((who) => keysIn(who as Data))), now };
}

/** All keys within a principal, which all sign for it in tests. */
function keysIn([tag, first, second]: Data): string[] {
  if (tag === principal.key) return [(first as Bytes).bytes];
  if (tag !== principal.atLeast) return [];
  return (second as { readonly items: readonly Data[] }).items.flatMap(keysIn);
}

export function evaluate(
  { machine, tested }: TestRun,
  index: number,
  given: Circumstances = unsigned,
  args: readonly Value[] = [],
): Outcome {
  return attempt(machine, given, false, (execution) => {
    const value = run(machine, tested, index, args, execution);
    // The value will be compared and shown.
    weight(value);
    return value;
  });
}

export function resultOf(test: TestRun, index: number): Value {
  const outcome = evaluate(test, index);
  if (outcome.value === undefined) throw new Unusable(`an expression here fails with ${outcome.failure?.name}`);
  return outcome.value;
}

/** Undefined if a condition gave true. */
export function whyNot({ value, failure }: Outcome): string | undefined {
  if (value === true) return undefined;
  return failure === undefined ? "does not hold" : `failed with ${failure.name}`;
}

export function callOf(test: TestRun, step: StepOf<"call">): Call {
  const signers = step.signers.map((who) => resultOf(test, who));
  const time = step.time === null ? 0 : resultOf(test, step.time);
  const args = step.args.map((arg) => resultOf(test, arg));
  return { command: step.command, args, given: signedBy(signers, typeof time === "number" ? time : 0) };
}

export function makeCall({ machine, tested, calls }: TestRun, { command: ref, args, given }: Call): Called {
  const linked = moduleNamed(machine, ref.module ?? tested.ir.path);
  const name = (ref.module === null ? tested : linked)?.ir.commands[ref.index]?.name;
  const command = linked?.ir.commands.find((one) => one.name === name);
  if (linked === undefined || command === undefined) throw new Unusable(`the version in force has no command ${name}`);
  const encoded = encodeArguments(linked, command, args);
  const inputGas = gasOfInput(machine.rules, encoded, [], given.gasLimit);
  const outcome = executeBytes(machine, linked.ir.hash, command.name, encoded, { ...given, inputGas });
  const called = { linked, command, given, outcome };
  calls.push(called);
  return called;
}

/** A call in a test costs as much as on a ledger, where its arguments are bytes. */
function encodeArguments({ ir }: Linked, { params }: IrCommand, args: readonly Value[]): readonly string[] {
  try {
    return params.map(({ shape }, i) => encode(args[i] ?? 0, shape, ir.shapes));
  } catch (error) {
    throw error instanceof Fault ? new Unusable(`an argument here cannot be sent: ${error.fault}`) : error;
  }
}

/** The time and signers of the last call that succeeded. */
export function lastGiven({ calls }: TestRun): Circumstances {
  return calls.findLast(({ outcome }) => outcome.failure === undefined)?.given ?? unsigned;
}

/** Evaluates each `before(…)` now. The returned function finds the first invariant that does not hold when it is called. */
export function watchInvariants(test: TestRun): () => Flaw | undefined {
  const watched = test.invariants.map((step) => ({
    ...step,
    olds: step.befores.map((one) => evaluate(test, one, lastGiven(test))),
  }));
  return () => {
    for (const { condition, level, olds, place } of watched) {
      const args = [...new Array<Value>(level).fill(0), ...olds.map(({ value }) => value ?? 0)];
      const why = whyNot(
        olds.find(({ failure }) => failure !== undefined) ?? evaluate(test, condition, lastGiven(test), args),
      );
      if (why !== undefined) return { message: `the invariant ${why}`, place };
    }
    return undefined;
  };
}
