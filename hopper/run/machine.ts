/**
 * The state of all contracts and its only transition: a command runs alone, and either succeeds completely or changes nothing.
 * The same commands in the same order give the same state, results and gas on every computer, with either evaluator.
 *
 * source -> syntax tree (check/reader/) -> typed core, whose hash names the module (check/) -> IR with costs (lower/)
 * -> interpret.ts, which defines the meaning, or JavaScript (compiler/)
 *
 * Nothing here may use a clock, randomness, a locale, inexact arithmetic or the order of properties;
 * test/hopper/run/README.md lists the hazards. Only faults of the language end a command. Any other error, such as a
 * RangeError with less than about 700 KiB of stack, stops the node instead of giving another result.
 */
import { decodingCharges, limits } from "../ir/cost-table.ts";
import type { IrCommand, IrModule } from "../ir/ir.ts";
import { defaultRules, type Rules } from "../ir/rules.ts";
import { decodeBy, type Encoded, type Reader, readerOf } from "./codec/decode.ts";
import { limitGeneration } from "./codec/straight.ts";
import { compile, runCompiled } from "./compiler/compile.ts";
import {
  type Circumstances,
  type Emitted,
  Execution,
  type Ground,
  type Linked,
  type LinkedTable,
} from "./execution.ts";
import { Fault, type FaultKind, fault, faultNumbers } from "./fault.ts";
import { interpret } from "./interpret.ts";
import { checkExpectations, checkMoves, type Expectation } from "./moves.ts";
import { spendOutcome } from "./outcome-gas.ts";
import { gasOfComparedParts } from "./parts-gas.ts";
import { charge, createUsage, type Usage } from "./quota.ts";
import { eventWeigher, refuseUnstorable, spendResult } from "./steps.ts";
import { type Home, homeOf } from "./tables/home.ts";
import type { Change } from "./tables/journal.ts";
import { createAppliedTable, createOwnTables, createPublishersTable, type OwnTables } from "./tables/own-tables.ts";
import { Table } from "./tables/table.ts";
import type { Upgrade } from "./upgrade.ts";
import type { Data, Value } from "./value.ts";

export type Evaluator = "compiled" | "reference";

export type Machine = {
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
  readonly evaluator: Evaluator;
  /** The rules in force; replaced by `changeRules`. */
  rules: Rules;
  /** Compiles a published module under other rules. */
  readonly lower: Lower;
  /** Every published version by hash. */
  readonly modules: Map<string, Published>;
  /** The lineage and the newest version of each path. */
  readonly names: Map<string, { readonly lineage: string; readonly current: string }>;
  /** Upgrades in progress by path: those with more rows than one command can migrate. */
  readonly upgrades: Map<string, Upgrade>;
  /** By lineage and name. */
  readonly tables: Map<string, Table>;
  readonly home: Home;
  /** The tables that belong to no module. */
  readonly own: OwnTables;
  /** How many bytes each client has added. Its table is among `tables` from rules 4 on. */
  readonly usage: Usage;
  /** How far each validator has applied the log. It is among `tables` from rules 4 on. */
  readonly applied: Table;
  /** Who has published each path. It is among `tables` from rules 7 on. */
  readonly publishers: Table;
  /** The execution of the last command, for the next one to reuse; undefined while a command runs. */
  idle: Execution | undefined;
};

export type Published = {
  readonly linked: Linked;
  readonly source: string;
  /** The number of modules when it was compiled: an import by path means the newest version among these. */
  readonly among: number;
};

/** Compiles the published module with this hash. */
export type Lower = (hash: string, rules: Rules) => IrModule;

export type MachineOptions = {
  readonly sha256: Machine["sha256"];
  readonly evaluator?: Evaluator;
  readonly rules?: Rules;
  /** Needed only if the rules change. */
  readonly lower?: Lower;
};

export function createMachine(options: MachineOptions): Machine {
  const { sha256, evaluator = "compiled", rules = defaultRules, lower = noLower } = options;
  const modules: Machine["modules"] = new Map();
  const home: Home = { ...homeOf(sha256), findModule: (hash) => modules.get(hash)?.linked };
  const own = createOwnTables(home);
  const tables = new Map(Object.values(own).map((table) => [table.id, table]));
  const usage = createUsage(home);
  const applied = createAppliedTable(home);
  if (rules.number >= 4) for (const table of [usage.table, applied]) tables.set(table.id, table);
  const publishers = createPublishersTable(home);
  if (rules.number >= 7) tables.set(publishers.id, publishers);
  const machine = { sha256, evaluator, rules, lower, home, tables, own, usage, applied, publishers, idle: undefined };
  return { ...machine, modules, names: new Map(), upgrades: new Map() };
}

function noLower(): never {
  throw new Error("assert: a machine whose rules change can compile its modules again");
}

/** Other rules decide about commands from now on. Each module is compiled again at its next call. */
export function changeRules(machine: Machine, rules: Rules): void {
  machine.rules = rules;
  if (rules.number >= 4)
    for (const table of [machine.usage.table, machine.applied]) machine.tables.set(table.id, table);
  if (rules.number >= 7) machine.tables.set(machine.publishers.id, machine.publishers);
  machine.idle = undefined;
}

export type Failure = {
  readonly kind: FaultKind;
  /** The fault's number, which never changes. */
  readonly number: number;
  /** The program's own name for the fault, or its kind. */
  readonly name: string;
  readonly where: string | undefined;
  readonly place: { readonly start: number; readonly end: number } | undefined;
};

/** A failed command has no changes or events, but reports its gas and its reason. */
export type Outcome = {
  readonly failure: Failure | undefined;
  readonly value: Value | undefined;
  readonly gasUsed: number;
  readonly gasLimit: number;
  readonly changes: readonly Change[];
  readonly events: readonly Emitted[];
};

/** Runs a command of a module, named by path (its newest version) or by hash. It does not pay for a printed outcome. */
export function execute(
  machine: Machine,
  module: string,
  command: string,
  args: readonly Value[],
  circumstances: Circumstances,
): Outcome {
  return executeIn(machine, moduleNamed(machine, module), command, args, circumstances, false);
}

function executeIn(
  machine: Machine,
  module: Linked | undefined,
  command: string,
  args: readonly Value[],
  circumstances: Circumstances,
  paysForOutcome: boolean,
): Outcome {
  return attempt(machine, circumstances, true, (execution) => {
    const linked = module ?? fault("Missing", "NoSuchModule");
    const found = findCommand(machine, linked, command, args.length);
    let frame = args;
    if (found.signer !== null) {
      const who = run(machine, linked, found.signer, args, execution) as Data;
      if (!execution.hasSigned(who)) fault("NotSigned");
      frame = withLast(args, [0, who]);
    }
    const value = run(machine, linked, found.body, frame, execution);
    execution.assets.refuseDropped();
    const size = spendResult(execution, value);
    refuseUnstorable(value, size, found.withFunctions, found.result, linked.ir.shapes);
    if (paysForOutcome) spendOutcome(execution, found, linked.ir.shapes, value);
    return value;
  });
}

function findCommand(machine: Machine, linked: Linked, name: string, argumentCount: number): IrCommand {
  if (isSuperseded(machine, linked)) fault("Expired", "Superseded");
  const found = commandOf(linked, name) ?? fault("BadArgument", "NoSuchCommand");
  if (argumentCount !== found.params.length) fault("BadArgument", "WrongNumberOfArguments");
  return found;
}

/** From rules 3 on, an upgrade ends the commands of older versions: callers could avoid its checks by naming their hashes. */
function isSuperseded({ rules, names }: Machine, { ir }: Linked): boolean {
  return rules.number >= 3 && names.get(ir.path)?.current !== ir.hash;
}

/** Allocates exactly the length needed: a list that is pushed to reserves room for some twenty items. */
function withLast(values: readonly Value[], last: Value): readonly Value[] {
  const all = new Array<Value>(values.length + 1);
  for (let i = 0; i < values.length; i++) all[i] = values[i] as Value;
  all[values.length] = last;
  return all;
}

export function commandOf({ ir }: Linked, command: string): IrCommand | undefined {
  for (const one of ir.commands) if (one.name === command) return one;
  return undefined;
}

/** Runs a call of a ledger, which has the canonical bytes of each argument, and whose outcome is printed. */
export function executeBytes(
  machine: Machine,
  module: string,
  command: string,
  args: readonly Encoded[],
  circumstances: Circumstances,
): Outcome {
  const linked = moduleNamed(machine, module);
  const values = linked && decodeArguments(linked, command, args);
  if (values === undefined) {
    return attempt(machine, circumstances, true, () => {
      // Older rules do not name the cause.
      if (machine.rules.number >= 3) findCommand(machine, findModule(machine, module), command, args.length);
      return fault("BadArgument");
    });
  }
  return executeIn(machine, linked, command, values, circumstances, machine.rules.number >= 7);
}

function decodeArguments(linked: Linked, name: string, args: readonly Encoded[]): readonly Value[] | undefined {
  const command = commandOf(linked, name);
  if (command === undefined || command.params.length !== args.length) return undefined;
  const readers = readersOf(command, linked.ir);
  const values = new Array<Value>(args.length);
  for (let i = 0; i < args.length; i++) {
    const decoded = decodeBy(readers[i] as Reader, args[i] as Encoded, limits.valueBytes);
    if (!decoded.ok) return undefined;
    values[i] = decoded.value;
  }
  return values;
}

const argumentReaders = new WeakMap<IrCommand, readonly Reader[]>();

function readersOf(command: IrCommand, { shapes }: IrModule): readonly Reader[] {
  const known = argumentReaders.get(command);
  if (known !== undefined) return known;
  const readers = command.params.map(({ shape }) => readerOf(shape, shapes));
  argumentReaders.set(command, readers);
  return readers;
}

/** Calls a function that may read but not write. */
export function query(
  machine: Machine,
  module: string,
  index: number,
  args: readonly Value[],
  circumstances: Circumstances,
): Outcome {
  return attempt(machine, circumstances, false, (execution) => {
    return run(machine, findModule(machine, module), index, args, execution);
  });
}

/** Runs `act` on the state; either all its changes take effect or none. Throws only for errors in Juno itself. */
export function attempt(
  machine: Machine,
  circumstances: Circumstances,
  mayWrite: boolean,
  act: (execution: Execution) => Value,
): Outcome {
  const { expect, inputGas = 0 } = circumstances;
  const execution = machine.idle ?? new Execution(groundOf(machine), circumstances, mayWrite);
  machine.idle = undefined;
  execution.restart(circumstances, mayWrite);
  limitGeneration();
  const limit = execution.gasLeft;
  try {
    if (inputGas > 0) execution.spend(inputGas);
    const value = act(execution);
    spendPromises(execution, expect ?? noExpectations);
    const changes = execution.journal.changes();
    for (const promised of execution.promises) checkMoves(promised, changes, machine.rules);
    if (expect !== undefined) checkExpectations(expect, changes, machine.rules);
    if (mayWrite && machine.usage.payer !== undefined) chargeRows(machine, execution);
    execution.journal.settle();
    machine.idle = execution;
    const gasUsed = limit - execution.gasLeft;
    return { failure: undefined, value, gasUsed, gasLimit: limit, changes, events: execution.events };
  } catch (error) {
    execution.journal.rollBack();
    machine.idle = execution;
    if (!(error instanceof Fault)) throw error;
    const { kind, fault: name, where, place } = error;
    const failure = { kind, number: faultNumbers[kind], name, where, place };
    return { failure, value: undefined, gasUsed: limit - execution.gasLeft, gasLimit: limit, changes: [], events: [] };
  }
}

function chargeRows(machine: Machine, { journal }: Execution): void {
  const growth = journal.growth();
  if (growth !== undefined || machine.usage.unchecked > 0) charge(machine, growth ?? noGrowth);
}

const noGrowth: ReadonlyMap<string, number> = new Map();

function groundOf(machine: Machine): Ground {
  const { sha256, own, rules } = machine;
  return { sha256, policies: own.policies, rules, renew: (module) => renew(machine, module) };
}

const noExpectations: readonly Expectation[] = [];

/** Charges for comparing each `moves` and expectation with each change. */
function spendPromises(execution: Execution, expectations: readonly Expectation[]): void {
  const count = execution.promises.length + expectations.length;
  if (count === 0) return;
  const { rows, weight } = execution.journal.touched();
  const held = (execution.promised + expectations.length) * rows;
  const { movesRow, textBytesPerGas } = execution.costs;
  execution.spend(held * movesRow + count * Math.ceil(weight / textBytesPerGas));
  // Summing amounts is several times as fast as encoding.
  execution.visit(Math.floor((count * weight) / 8));
  if (execution.ground.rules.number < 7 || held <= decodingCharges.freeComparisons) return;
  for (const promised of execution.promises) {
    for (const account of promised.accounts)
      execution.spend(rows * gasOfComparedParts(execution, promised.unit, account));
  }
  for (const { unit = 0, account } of expectations)
    execution.spend(rows * gasOfComparedParts(execution, unit, account));
}

export function run(
  machine: Machine,
  linked: Linked,
  index: number,
  args: readonly Value[],
  execution: Execution,
): Value {
  return machine.evaluator === "compiled"
    ? runCompiled(linked, index, args, execution)
    : interpret(linked, index, args, execution);
}

export function moduleNamed(machine: Machine, name: string): Linked | undefined {
  // Before rules 3, a module whose path is another one's hash gets the calls that name this hash.
  if (machine.rules.number >= 3 && machine.modules.has(name)) return machine.modules.get(name)?.linked;
  return machine.modules.get(machine.names.get(name)?.current ?? name)?.linked;
}

function findModule(machine: Machine, name: string): Linked {
  return moduleNamed(machine, name) ?? fault("Missing", "NoSuchModule");
}

/** Resolves a module's references. Its imports have to be published; its lineage's tables stay as they are until `addVersion`. */
export function link(machine: Machine, ir: IrModule, lineage: string, imports: readonly string[]): Linked {
  const modules = new Map<string, Linked>();
  for (const hash of imports) {
    const imported = machine.modules.get(hash)?.linked;
    if (imported === undefined) throw new Error(`assert: module ${hash} was published before ${ir.path}`);
    renew(machine, imported);
    modules.set(hash, imported);
  }
  // Not `moduleNamed`: a path may look like the hash of another module.
  const previous = machine.modules.get(machine.names.get(ir.path)?.current ?? "")?.linked;
  const tables = ir.tables.map((shape, index): LinkedTable => {
    const id = `${lineage}/${shape.name}`;
    const before = machine.tables.get(id);
    if (before === undefined) return { table: new Table(id, shape, ir.shapes, machine.home), epoch: 0 };
    const isMigrated = ir.migrations.some((one) => one.table === index);
    const earlier = previous?.tables[index];
    const founder = earlier?.table === before ? (earlier.founder ?? previous) : undefined;
    if (isMigrated) return { table: before, epoch: before.epoch + 1, migratedFrom: founder };
    return { table: before, epoch: before.epoch, founder };
  });
  const eventWeighers = ir.events.map((event) => eventWeigher(event, ir.shapes));
  const imported = { modules, findModule: (hash: string) => machine.modules.get(hash)?.linked };
  const linked: Linked = { ir, lineage, tables, eventWeighers, ...imported, compiled: [], isStopped: false };
  if (ir.rules !== machine.rules.number) throw new Error(`assert: ${ir.path} is compiled by the rules in force`);
  if (machine.evaluator === "compiled") linked.compiled = compile(linked, machine.rules.costs);
  return linked;
}

/** Compiles a module and its imports under the rules in force, unless they are already. */
export function renew(machine: Machine, module: Linked): void {
  const { rules, evaluator } = machine;
  if (module.ir.rules === rules.number) return;
  for (const one of withImports(module, ({ ir }) => ir.rules !== rules.number)) {
    one.ir = machine.lower(one.ir.hash, rules);
    if (evaluator === "compiled") one.compiled = compile(one, rules.costs);
  }
}

/** A module after its direct and indirect imports, each after its own. It leaves out those that are not `isWanted`, with their imports. */
export function withImports(module: Linked, isWanted: (one: Linked) => boolean = () => true): ReadonlySet<Linked> {
  const found = new Set<Linked>();
  // No recursion: a chain of imports may be longer than the stack.
  const open = [{ module, imports: module.modules.values() }];
  for (let top = open.at(-1); top !== undefined; top = open.at(-1)) {
    const { value: next } = top.imports.next();
    if (next === undefined) {
      found.add(top.module);
      open.pop();
    } else if (!found.has(next) && isWanted(next)) open.push({ module: next, imports: next.modules.values() });
  }
  return found;
}

/** Makes a module the newest version of its path, and gives the lineage's tables the form that it declares. */
export function addVersion(
  machine: Machine,
  linked: Linked,
  source: string,
  among: number = machine.modules.get(linked.ir.hash)?.among ?? machine.modules.size,
): Published {
  const { ir, lineage, tables } = linked;
  for (const [index, { table, epoch }] of tables.entries()) {
    table.epoch = epoch;
    table.reshape(ir.tables[index] ?? table.shape, ir.shapes);
    machine.tables.set(table.id, table);
  }
  const published = { linked, source, among };
  machine.modules.set(ir.hash, published);
  machine.names.set(ir.path, { lineage, current: ir.hash });
  return published;
}
