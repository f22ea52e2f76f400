/** Commands that publish modules: every node checks and compiles the source itself. */
import { type Checked, checkInStages, checkModule, type Imports } from "../hopper/check/module.ts";
import { checkUpgrade } from "../hopper/check/upgrade.ts";
import type { Stages } from "../hopper/core/stages.ts";
import type { IrModule } from "../hopper/ir/ir.ts";
import { lowerWithinBudget } from "../hopper/lower/lower-module.ts";
import type { Machine } from "../hopper/run/machine.ts";
import { continueUpgrade, type Publishing, publish } from "../hopper/run/publish.ts";
import { decodeContractCommand, mayPublish, type PlainCommand } from "./contract-command.ts";
import type { CommandContext, Contracts } from "./contracts.ts";
import { givenUpText, rowsLeftText } from "./long-upgrade.ts";
import { failed, type Outcome } from "./outcome.ts";
import { byKey, faultText, placeOf, shownChanges } from "./show-outcome.ts";
import { mayRun } from "./signed-command.ts";

/** The gas of a publication is bounded by the length of its source, and so by that of a command. */
const publishGas = 1_000_000;

type Publish = Extract<PlainCommand, { kind: "publish" }>;

/** A check depends only on the source, the rules and the published modules, and these are never removed. */
type Ahead = Publish & {
  readonly rules: number;
  readonly modules: number;
  readonly stages: Stages<Checked>;
  result: Checked | undefined;
};

const checkedAhead = new WeakMap<Contracts, Ahead>();

/**
 * Checks the source of a publication that is applied next, at `index`, until `mustPause`. The next call goes on from there, so the caller
 * can do other work meanwhile. It changes no outcome. Returns false if the payload needs no check, or is checked already.
 */
export function checkAhead(
  contracts: Contracts,
  payload: Uint8Array,
  index: number,
  mustPause: () => boolean,
): boolean {
  const whole = mayPublish(payload) ? decodeContractCommand(payload) : undefined;
  const command = whole?.kind === "signed" ? whole.inner : whole;
  if (command?.kind !== "publish") return false;
  const { rules, modules, upgrades } = contracts.machine;
  if (upgrades.get(command.path)?.source === command.source) return false;
  const begun = aheadOf(contracts, command);
  // Validators refuse such commands quickly, so a flood of them would leave the caller behind.
  if (begun === undefined && whole?.kind === "signed" && !mayRun(contracts, whole, index)) return false;
  const ahead = begun ?? {
    ...command,
    rules: rules.number,
    modules: modules.size,
    stages: checkInStages(command.source, command.path, importsOf(contracts), rules.number),
    result: undefined,
  };
  if (ahead.result !== undefined) return false;
  checkedAhead.set(contracts, ahead);
  do {
    const next = ahead.stages.next();
    if (next.done === true) ahead.result = next.value;
  } while (ahead.result === undefined && !mustPause());
  return true;
}

function aheadOf(contracts: Contracts, { path, source }: Publish): Ahead | undefined {
  const { rules, modules } = contracts.machine;
  const ahead = checkedAhead.get(contracts);
  if (ahead?.path !== path || ahead.source !== source) return undefined;
  return ahead.rules === rules.number && ahead.modules === modules.size ? ahead : undefined;
}

export function applyPublish(contracts: Contracts, command: Publish, { signers, now }: CommandContext): Outcome {
  const { path, source } = command;
  const { machine, checked } = contracts;
  const circumstances = { signers, now, gasLimit: publishGas };
  const ahead = aheadOf(contracts, command)?.result;
  checkedAhead.delete(contracts);
  const underWay = machine.upgrades.get(path);
  // Do not compile it again: the modules that it imports may have newer versions by now.
  if (underWay?.source === source) {
    const { ir } = underWay.linked;
    const ran = continueUpgrade(machine, underWay, circumstances);
    if (ran.failure !== undefined) checked.delete(ir.hash);
    return outcomeOf(machine, ir, ran);
  }
  const result = ahead ?? checkModule(source, path, importsOf(contracts), machine.rules.number);
  if (!result.ok) {
    const [first] = result.diagnostics;
    const more = result.diagnostics.length - 1;
    const where = first === undefined ? "" : ` at ${placeOf(source, first.span.start)}: ${first.message}`;
    return failed(`Error: module ${path} does not check${where}${more > 0 ? `, and ${more} more` : ""}`);
  }
  const { module } = result;
  const current = machine.names.get(path)?.current;
  const before = current === undefined ? undefined : checked.get(current);
  const [flaw] = before === undefined ? [] : checkUpgrade(before, module);
  if (flaw !== undefined) {
    return failed(
      `Error: module ${path} cannot follow its version before at ${placeOf(source, flaw.span.start)}: ${flaw.message}`,
    );
  }
  const ir = lowerWithinBudget(module, machine.rules);
  if (ir === null) return failed(`Error: module ${path} takes too long to compile: its types grow too large`);
  const publication = { ir, source, imports: module.core.imports };
  const ran = publish(machine, publication, circumstances);
  // An upgrade that has only started is included; no module can import it before it is complete.
  if (ran.failure === undefined) checked.set(module.hash, module);
  return outcomeOf(machine, ir, ran);
}

function outcomeOf(machine: Machine, { path, hash }: IrModule, ran: Publishing): Outcome {
  const { failure, gasUsed, changes, upgrade } = ran;
  const diff = shownChanges(machine, changes);
  if (upgrade !== undefined) {
    const { rows, before, after } = upgrade;
    const side = (migrated: number | null) => (migrated === null ? null : `${migrated} of ${rows} rows`);
    diff.push({ key: `upgrade["${path}"]`, before: side(before === 0 ? null : before), after: side(after) });
    diff.sort(byKey);
  }
  const version = `${path}, version ${hash.slice(0, 16)}`;
  if (failure !== undefined) {
    // If an upgrade was in progress, it has now been given up, which is a change.
    return upgrade === undefined
      ? failed(faultText(ran))
      : { ok: true, text: givenUpText(version, faultText(ran)), diff };
  }
  if (upgrade === undefined || upgrade.after === null)
    return { ok: true, text: `Published ${version}, for ${gasUsed} gas`, diff };
  return { ok: true, text: rowsLeftText(version, upgrade.after, upgrade.rows, gasUsed), diff };
}

/** Finds published modules by hash, or the newest version of a path. */
function importsOf({ machine: { modules, names }, checked }: Contracts): Imports {
  return (path, hash) => {
    const version = hash ?? names.get(path)?.current ?? "";
    return modules.has(version) ? checked.get(version) : undefined;
  };
}
