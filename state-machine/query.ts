/**
 * Queries: an expression in the language of a published module, evaluated on the current state of the contracts. The expression is checked
 * as one more command of the module, and then interpreted. Nothing changes.
 *
 *   question = path || line feed || expression        in UTF-8, such as "std/coin\nget purse[usd, alice]"
 */
import { addedCommandOffset, checkAddedCommand } from "../hopper/check/added-command.ts";
import type { CheckedModule } from "../hopper/check/checked-module.ts";
import { checkModule, type Imports } from "../hopper/check/module.ts";
import type { IrCommand, IrModule } from "../hopper/ir/ir.ts";
import { compileByForm, createForms, type Forms, type Learning } from "../hopper/lower/forms.ts";
import { lowerAddedCommand, lowerWithinBudget } from "../hopper/lower/lower-module.ts";
import { weight } from "../hopper/run/compare.ts";
import type { Linked } from "../hopper/run/execution.ts";
import { interpret } from "../hopper/run/interpret.ts";
import { attempt, type Machine, moduleNamed, renew } from "../hopper/run/machine.ts";
import { cutAfter } from "../hopper/run/show.ts";
import { decodeUtf8 } from "../hopper/run/utf8.ts";
import { compareCodePoints } from "./code-points.ts";
import type { Contracts } from "./contracts.ts";
import { failed, type Outcome } from "./outcome.ts";
import { faultText, placeOf, shownValue } from "./show-outcome.ts";

export type Question = { readonly module: string; readonly expression: string };

/** A tenth of what a command may use. */
const queryGas = 1_000_000;
/** Under rules 1 and 2, a message of the checker may be longer than a frame. */
const messageLettersMax = 10_000;

/** Undefined if the bytes are not a question. */
export function decodeQuestion(bytes: Uint8Array): Question | undefined {
  const decoded = decodeUtf8(bytes);
  const end = decoded.ok ? decoded.text.indexOf("\n") : -1;
  if (!decoded.ok || end < 0) return undefined;
  return { module: decoded.text.slice(0, end), expression: decoded.text.slice(end + 1) };
}

/** The answer is the same on every node that has applied the same commands. Total; changes nothing. */
export function answerQuestion(contracts: Contracts, question: Question, now: number): Outcome {
  const { machine } = contracts;
  const published = moduleNamed(machine, question.module);
  if (published === undefined)
    return failed(`Error: no module ${question.module} is published${knownPaths(contracts)}`);
  const asked = compiled(contracts, published, question.expression);
  if ("refused" in asked) return failed(asked.refused);
  const { linked, command } = asked;
  const circumstances = { signers: new Set<string>(), now, gasLimit: queryGas };
  const ran = attempt(machine, circumstances, false, (execution) => {
    const value = interpret(linked, command.body, [], execution);
    // Weighing and printing fault where a command could not return the value.
    weight(value);
    return shownValue(machine, value, command.result, linked.ir.shapes);
  });
  if (ran.failure !== undefined) return failed(faultText(ran));
  return { ok: true, text: `${ran.value} for ${ran.gasUsed} gas`, diff: [] };
}

type Asked = { readonly linked: Linked; readonly command: IrCommand } | { readonly refused: string };

/** Clients often repeat questions, and more often their forms. */
const known = new WeakMap<Contracts, Forms<Asked>>();

/** Valid until the next call. */
function compiled(contracts: Contracts, published: Linked, text: string): Asked {
  const { machine, checked } = contracts;
  const { hash } = published.ir;
  const { source } = machine.modules.get(hash) ?? {};
  const module = checked.get(hash);
  if (source === undefined || module === undefined) throw new Error("assert: a published module was checked");
  const forms = known.get(contracts) ?? createForms();
  known.set(contracts, forms);
  return compileByForm(forms, { scope: `${machine.rules.number} ${hash}`, text, rules: module.rules }, (learning) => {
    const name = unused(source);
    const parts = { published, module, source, name, head: `command ${name} () =\n  `, expression: text };
    const alone = compileAlone(machine, parts, learning);
    if (alone !== undefined) return { value: alone, isOfForm: true };
    return { value: compileWithModule(contracts, parts), isOfForm: false, letters: source.length };
  });
}

/** The expression becomes the body of the command `name`, which `head` declares. */
type Parts = {
  readonly published: Linked;
  readonly module: CheckedModule;
  readonly source: string;
  readonly name: string;
  readonly head: string;
  readonly expression: string;
};

function compileWithModule(contracts: Contracts, { published, module, source, name, head, expression }: Parts): Asked {
  const { machine } = contracts;
  const { path } = published.ir;
  const before = `${source}\n${head}`;
  const text = `${before}${expression}\n`;
  const result = checkModule(text, path, importsOf(contracts, module), machine.rules.number);
  if (!result.ok) {
    // A stopped module has errors of its own.
    const first = result.diagnostics.find(({ span }) => !published.isStopped || span.start >= before.length);
    if (first === undefined) return { refused: "Error: a query of a stopped module is one short expression" };
    const at = Math.max(0, Math.min(first.span.start - before.length, expression.length));
    const message = cutAfter(messageLettersMax, first.message);
    return { refused: `Error: the query does not check at ${placeOf(expression, at)}: ${message}` };
  }
  const ir = lowerWithinBudget(result.module, machine.rules);
  if (ir === null) return { refused: "Error: the query's types grow too large" };
  const command = ir.commands.find((one) => one.name === name);
  if (command === undefined || !isOneCommandMore(ir, published.ir))
    return { refused: "Error: a query is one expression" };
  return askedOf(published, ir, command);
}

/**
 * Compiles the command without its module. Undefined where the answer depends on the whole text: for errors, for functions declared after
 * the expression, and for a function in the result, which is shown with the hash of that text.
 */
function compileAlone(
  machine: Machine,
  { published, module, head, expression }: Parts,
  { check, constants }: Learning,
): Asked | undefined {
  // All that checks under rules 1 means the same under rules 2. The rows of a stopped module are read by the rules that accepted it.
  const { number } = machine.rules;
  const hasItsChecker = module.rules === number || number === 2 || published.isStopped === true;
  if (!hasItsChecker) return undefined;
  const text = `${head}${expression}\n`;
  const checked = check(addedCommandOffset + head.length, () => checkAddedCommand(module, text, number));
  if (checked === undefined) return undefined;
  renew(machine, published);
  const ir = lowerAddedCommand(module, published.ir, checked, machine.rules, constants);
  const command = ir?.commands.at(-1);
  return ir === null || command === undefined || command.withFunctions ? undefined : askedOf(published, ir, command);
}

function askedOf({ lineage, tables, eventWeighers, modules }: Linked, ir: IrModule, command: IrCommand): Asked {
  return { linked: { ir, lineage, tables, eventWeighers, modules, compiled: [] }, command };
}

/** False if the text has further declarations in the place of an expression: their tables would not exist. */
function isOneCommandMore(ir: IrModule, published: IrModule): boolean {
  return (
    ir.commands.length === published.commands.length + 1 &&
    ir.tables.length === published.tables.length &&
    ir.events.length === published.events.length &&
    ir.migrations.length === published.migrations.length
  );
}

/** Finds the modules that a module was compiled with. */
function importsOf({ checked }: Contracts, { core }: CheckedModule): Imports {
  const used = core.imports.flatMap((hash) => checked.get(hash) ?? []);
  return (path, hash) => used.find((one) => one.path === path && (hash === null || one.hash === hash));
}

/** A name that does not occur in the module. */
function unused(source: string): string {
  const used = new Set(source.match(/asked\d*/g));
  let name = "asked";
  for (let number = 1; used.has(name); number++) name = `asked${number}`;
  return name;
}

function knownPaths({ machine }: Contracts): string {
  const paths = [...machine.names.keys()].sort(compareCodePoints);
  return paths.length === 0 ? "" : `; there are: ${paths.slice(0, pathsShownMax).join(", ")}`;
}

const pathsShownMax = 50;
