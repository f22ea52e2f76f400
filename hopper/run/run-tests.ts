/** Runs the tests of a module: each on a machine without rows, with simulated signers and time. */

import type { IrModule } from "../ir/ir.ts";
import { rulesOf } from "../ir/rules.ts";
import type { ModuleTest, StepOf, TestStep } from "../ir/tests.ts";
import { equal } from "./compare.ts";
import type { Emitted, Linked } from "./execution.ts";
import { addVersion, createMachine, type Evaluator, type Failure, link, type Machine, moduleNamed } from "./machine.ts";
import { showUpTo } from "./print/show.ts";
import { continueUpgrade, publish } from "./publish.ts";
import type { Change } from "./tables/journal.ts";
import {
  type Called,
  callOf,
  evaluate,
  type Flaw,
  makeCall,
  resultOf,
  signedBy,
  type TestRun,
  Unusable,
  watchInvariants,
  whyNot,
} from "./test-run.ts";
import type { Value } from "./value.ts";

export type TestResult = {
  readonly name: string;
  /** The first step that did not do what was expected; undefined if all did. */
  readonly flaw: Flaw | undefined;
  readonly gasUsed: number;
  /** In order, up to the flaw. */
  readonly calls: readonly CallResult[];
};

/** A command that a test called, and its outcome. */
export type CallResult = {
  readonly module: string;
  readonly command: string;
  readonly fault: string | undefined;
  readonly gasUsed: number;
  readonly changes: readonly Change[];
};

/** A module with the hashes of its imports. */
export type Installable = { readonly ir: IrModule; readonly imports: readonly string[] };

export type TestBench = {
  readonly sha256: Machine["sha256"];
  readonly evaluator?: Evaluator;
  /** The module's direct and indirect imports; each follows its own imports. */
  readonly imports: readonly Installable[];
  /** By file: an older version after its imports; or the reason why the tested module cannot follow it. */
  readonly versions?: ReadonlyMap<string, readonly Installable[] | string>;
};

export function runTests(
  ir: IrModule,
  imports: readonly string[],
  tests: readonly ModuleTest[],
  bench: TestBench,
): TestResult[] {
  // Compiling the modules takes longer than most tests, so those that publish nothing share a machine.
  let shared: TestRun | string | undefined;
  const startShared = (): TestRun | string => {
    shared ??= startTest({ ir, imports }, null, bench);
    return typeof shared === "string" ? shared : restart(shared);
  };
  return tests.map(({ name, from, steps, place }) => {
    const publishes = from !== null || steps.some(({ kind }) => kind === "upgrade");
    const test = publishes ? startTest({ ir, imports }, from, bench) : startShared();
    if (typeof test === "string") return { name, flaw: { message: test, place }, gasUsed: 0, calls: [] };
    const flaw = runSteps(test, steps);
    const calls = test.calls.map(({ linked, command, outcome: { gasUsed, changes, failure } }) => {
      return { module: linked.ir.path, command: command.name, fault: failure?.name, gasUsed, changes };
    });
    return { name, flaw, gasUsed: calls.reduce((sum, call) => sum + call.gasUsed, 0), calls };
  });
}

/** A new machine with the module, or with the version `from`; a reason if that cannot be used. */
export function startTest({ ir, imports }: Installable, from: string | null, bench: TestBench): TestRun | string {
  const older = from === null ? [] : (bench.versions?.get(from) ?? `${from} cannot be read here`);
  if (typeof older === "string") return older;
  const machine = createMachine({ ...bench, rules: rulesOf(ir.rules) });
  for (const one of [...older, ...bench.imports]) {
    if (!machine.modules.has(one.ir.hash)) install(machine, one.ir, one.imports);
  }
  const before = older.at(-1);
  const tested = before === undefined ? install(machine, ir, imports) : link(machine, ir, before.ir.hash, imports);
  return { machine, tested, invariants: [], calls: [] };
}

/** Removes all rows. A test that publishes nothing changes no other part of its machine. */
function restart({ machine, tested }: TestRun): TestRun {
  for (const table of machine.tables.values()) for (const row of table.unsortedRows()) table.remove(row);
  return { machine, tested, invariants: [], calls: [] };
}

/** Adds a module without checking signatures. */
export function install(machine: Machine, ir: IrModule, imports: readonly string[]): Linked {
  return addVersion(machine, link(machine, ir, ir.hash, imports), "").linked;
}

/** Stops at the first step that does not do what is expected. */
export function runSteps(test: TestRun, steps: readonly TestStep[]): Flaw | undefined {
  for (const step of steps) {
    if (step.kind === "invariant") test.invariants.push(step);
    const brokenInvariant = watchInvariants(test);
    const message = orReason(() => runStep(test, step));
    if (message !== undefined) return { message, place: step.place };
    const isChange = step.kind === "call" && step.expect.kind === "ok";
    const flaw = isChange || step.kind === "upgrade" ? brokenInvariant() : undefined;
    if (flaw !== undefined) return { ...flaw, message: `${flaw.message} after call ${test.calls.length} of this test` };
  }
  return undefined;
}

export function orReason<T>(act: () => T): T | string {
  try {
    return act();
  } catch (error) {
    if (error instanceof Unusable) return error.message;
    throw error;
  }
}

function runStep(test: TestRun, step: TestStep): string | undefined {
  switch (step.kind) {
    case "check":
      return whyNot(evaluate(test, step.condition));
    case "invariant":
      // One that compares two states says nothing before a call.
      return step.befores.length > 0 ? undefined : watchInvariants({ ...test, invariants: [step] })()?.message;
    case "event":
      return missingEvent(test, step);
    case "upgrade":
      return unexpected(upgrade(test, step), step.fault);
    case "call":
      return flawOf(test, step, makeCall(test, callOf(test, step)));
  }
}

/** Calls a command of an installed module; returns a reason if an expression of the step itself fails. */
export function callStep(machine: Machine, ir: IrModule, step: StepOf<"call">, gasLimit: number): Called | string {
  const tested = moduleNamed(machine, ir.path);
  if (tested === undefined) throw new Error("assert: the module was installed");
  const test: TestRun = { machine, tested, invariants: [], calls: [] };
  return orReason(() => {
    const call = callOf(test, step);
    return makeCall(test, { ...call, given: { ...call.given, gasLimit } });
  });
}

/** Publishes the tested version as a node would, with all its migrations. */
function upgrade(test: TestRun, step: StepOf<"upgrade">): Failure | undefined {
  const { machine } = test;
  const { ir, modules } = test.tested;
  const given = signedBy(step.signers.map((who) => resultOf(test, who)));
  let { failure } = publish(machine, { ir, source: "", imports: [...modules.keys()] }, given);
  for (let open = machine.upgrades.get(ir.path); open !== undefined; open = machine.upgrades.get(ir.path))
    failure = continueUpgrade(machine, open, given).failure;
  test.tested = machine.modules.get(ir.hash)?.linked ?? test.tested;
  return failure;
}

function missingEvent(test: TestRun, { event, fields }: StepOf<"event">): string | undefined {
  const hash = event.module ?? test.tested.ir.hash;
  if (!test.machine.modules.has(hash)) return "events of this module can be expected only after the upgrade";
  const emitted = test.calls.at(-1)?.outcome.events ?? [];
  const hasValue = (value: Value, i: number): boolean => {
    const wanted = fields[i] ?? null;
    return wanted === null || equal(value, resultOf(test, wanted));
  };
  const fits = (one: Emitted): boolean =>
    one.module.ir.hash === hash && one.event === event.index && one.fields.every(hasValue);
  if (emitted.some(fits)) return undefined;
  return `the last call emitted ${emitted.length === 0 ? "no event" : `only ${emitted.map(showEvent).join(", ")}`}`;
}

function showEvent({ module: { ir }, event, fields }: Emitted): string {
  const declared = ir.events[event];
  const parts = declared?.fields.map(
    ({ name, shape }, i) => `${name} = ${showUpTo(shownMax, fields[i] ?? 0, shape, ir.shapes).text}`,
  );
  return `${declared?.name} { ${parts?.join(", ")} }`;
}

/** `fault` is null if success is expected. */
function unexpected(failure: Failure | undefined, fault: string | null): string | undefined {
  if (failure === undefined) return fault === null ? undefined : `succeeded, where the fault ${fault} was expected`;
  if (fault === null) return `failed with ${failure.name}${failure.where === undefined ? "" : ` in ${failure.where}`}`;
  return failure.name === fault ? undefined : `failed with ${failure.name}, where ${fault} was expected`;
}

function flawOf(test: TestRun, { expect }: StepOf<"call">, called: Called): string | undefined {
  const { linked, command } = called;
  const { failure, value } = called.outcome;
  if (expect.kind === "fault") return unexpected(failure, expect.name);
  if (failure !== undefined) return unexpected(failure, null);
  if (expect.value === null || value === undefined) return undefined;
  const { value: wanted, failure: none } = evaluate(test, expect.value);
  if (wanted === undefined) return `what it should give fails itself with ${none?.name}`;
  if (equal(value, wanted)) return undefined;
  const show = (one: Value): string => showUpTo(shownMax, one, command.result, linked.ir.shapes).text;
  return `gave ${show(value)}, where ${show(wanted)} was expected`;
}

/** The longest value in a message. */
const shownMax = 300;
