/** Commands that publish modules: every node checks and compiles the source itself. */
import type { CheckedModule } from "../hopper/check/checked-module.ts";
import { type Checked, checkInStages, checkModule, type Imports } from "../hopper/check/module.ts";
import { isSameModule } from "../hopper/check/module-hash.ts";
import { parseModule } from "../hopper/check/reader/parse.ts";
import { checkUpgrade } from "../hopper/check/upgrade.ts";
import type { Meter } from "../hopper/core/budget.ts";
import type { Stages } from "../hopper/core/stages.ts";
import type { IrModule } from "../hopper/ir/ir.ts";
import type { Rules } from "../hopper/ir/rules.ts";
import { lowerWithinBudget } from "../hopper/lower/lower-module.ts";
import type { Circumstances } from "../hopper/run/execution.ts";
import type { Machine, Published } from "../hopper/run/machine.ts";
import {
  continueUpgrade,
  gasOfSource,
  isRebinding,
  type Publishing,
  publish,
  tryPermission,
} from "../hopper/run/publish.ts";
import { decodeContractCommand, mayPublish, type PlainCommand } from "./contract-command.ts";
import type { CommandContext, Contracts } from "./contracts.ts";
import { givenUpText, rowsLeftText } from "./long-upgrade.ts";
import { addPublishers, whyForeign } from "./module-publishers.ts";
import { failed, type Outcome } from "./outcome.ts";
import { publishedAlreadyText, replacedText } from "./published-already.ts";
import { byKey, faultText, placeOf, shownChanges } from "./show-outcome.ts";
import { mayRun, signersOf } from "./signed-command.ts";

/** For the source, the authority and the first migrations. From rules 4 on, each step of the checker costs a gas more, which its budget bounds. */
const publishGas = 1_000_000;

type Publish = Extract<PlainCommand, { kind: "publish" }>;

/** A check depends only on the source, the rules and the published modules, and these are never removed. */
type Ahead = Publish & {
  readonly rules: number;
  readonly modules: number;
  readonly stages: Stages<Checked>;
  readonly meter: Meter;
  result: Checked | undefined;
};

const checkedAhead = new WeakMap<Contracts, Ahead>();

/**
 * Checks the source of a publication that is applied next, at `index`, until `mustPause`. The next call goes on from there, so the caller
 * can do other work meanwhile. It changes no outcome. Returns false if the payload needs no check, or is checked already.
 * With `sender`, the client of the entry, it also skips what will be refused for lack of permission.
 */
export function checkAhead(
  contracts: Contracts,
  payload: Uint8Array,
  index: number,
  mustPause: () => boolean,
  sender?: Pick<CommandContext, "signers" | "now">,
): boolean {
  const whole = mayPublish(payload) ? decodeContractCommand(payload) : undefined;
  const command = whole?.kind === "signed" ? whole.inner : whole;
  if (command?.kind !== "publish") return false;
  const { rules, modules, upgrades } = contracts.machine;
  if (hasText(rules, upgrades.get(command.path), command.source)) return false;
  const begun = aheadOf(contracts, command);
  // Validators refuse such commands quickly, so a flood of them would leave the caller behind.
  if (begun === undefined && whole?.kind === "signed" && !mayRun(contracts, whole, index)) return false;
  if (begun === undefined && sender !== undefined) {
    const signers =
      whole?.kind === "signed" ? new Set(signersOf(whole.keys, contracts.machine.sha256)) : sender.signers;
    if (outcomeUnchecked(contracts, command, { signers, now: sender.now, gasLimit: publishGas }) !== undefined)
      return false;
  }
  const meter = { steps: 0 };
  const ahead = begun ?? {
    ...command,
    rules: rules.number,
    modules: modules.size,
    stages: checkInStages(command.source, command.path, importsOf(contracts), rules.number, meter),
    meter,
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
  const ahead = aheadOf(contracts, command);
  checkedAhead.delete(contracts);
  const underWay = machine.upgrades.get(path);
  // Do not compile it again: the modules that it imports may have newer versions by now.
  if (underWay !== undefined && hasText(machine.rules, underWay, source)) {
    const { ir } = underWay.linked;
    const ran = continueUpgrade(machine, underWay, circumstances, quotaBytesOf(underWay.source, checked.get(ir.hash)));
    if (ran.failure !== undefined && ran.upgrade !== undefined) checked.delete(ir.hash);
    return outcomeOf(machine, ir, ran);
  }
  const early = outcomeUnchecked(contracts, command, circumstances);
  if (early !== undefined) return early;
  const meter = ahead?.result === undefined ? { steps: 0 } : ahead.meter;
  const result = ahead?.result ?? checkModule(source, path, importsOf(contracts), machine.rules.number, meter);
  const checkGas = machine.rules.number >= 4 ? meter.steps : 0;
  if (!result.ok) {
    const [first] = result.diagnostics;
    const more = result.diagnostics.length - 1;
    const where = first === undefined ? "" : ` at ${placeOf(source, first.span.start)}: ${first.message}`;
    return failed(`Error: module ${path} does not check${where}${more > 0 ? `, and ${more} more` : ""}`);
  }
  const { module } = result;
  const same = machine.rules.number >= 4 ? publishedAs(contracts, module) : undefined;
  if (same !== undefined) return publishedAlready(machine, command, same, checkGas);
  const foreign = whyForeign(machine, path, source, [...signers]);
  if (foreign !== undefined) return failed(`Error: ${foreign}`);
  const current = machine.names.get(path)?.current;
  const before = current === undefined ? undefined : checked.get(current);
  const [flaw] = before === undefined || isRebinding(machine, path, source) ? [] : checkUpgrade(before, module);
  if (flaw !== undefined) {
    return failed(
      `Error: module ${path} cannot follow its version before at ${placeOf(source, flaw.span.start)}: ${flaw.message}`,
    );
  }
  const ir = lowerWithinBudget(module, machine.rules);
  if (ir === null) return failed(`Error: module ${path} takes too long to compile: its types grow too large`);
  const publication = { ir, source, imports: module.core.imports, bytes: quotaBytesOf(source, module), checkGas };
  const ran = publish(machine, publication, { ...circumstances, gasLimit: publishGas + checkGas });
  // An upgrade that has only started is included; no module can import it before it is complete.
  if (ran.failure === undefined) {
    checked.set(module.hash, module);
    addPublishers(machine, path, [...signers]);
  }
  return outcomeOf(machine, ir, ran);
}

/** From rules 4 on, a file also counts as the source that `juno contract publish` has made of it by pinning its imports. */
function hasText(rules: Rules, published: Published | undefined, text: string): boolean {
  if (published === undefined) return false;
  return (
    published.source === text || (rules.number >= 4 && published.source.replaceAll(/ #"[\da-f]{64}"/g, "") === text)
  );
}

/** From rules 4 on: the outcome if it needs no check, since the text is that of the current version, or the signers may not publish it. */
function outcomeUnchecked(contracts: Contracts, command: Publish, circumstances: Circumstances): Outcome | undefined {
  const { machine } = contracts;
  if (machine.rules.number < 4) return undefined;
  const { path, source } = command;
  const current = machine.modules.get(machine.names.get(path)?.current ?? "");
  if (current !== undefined && hasText(machine.rules, current, source)) {
    const { ir, modules } = current.linked;
    const { uses } = parseModule(source).tree;
    // With a newer version of an import, the same text is another module.
    const isSame = uses.every(
      (use) => use.hash !== null || modules.has(machine.names.get(use.path.name)?.current ?? ""),
    );
    if (isSame) return publishedAlready(machine, command, ir.hash);
  }
  const tried = tryPermission(machine, path, source, circumstances);
  return tried.failure === undefined ? undefined : failed(faultText(tried));
}

/** The hash under which a module is published; undefined if it is not. */
function publishedAs(contracts: Contracts, module: CheckedModule): string | undefined {
  return [module.hash, module.codeHash].find((hash) => {
    const published = importsOf(contracts)(module.path, hash);
    return published !== undefined && isSameModule(published, module);
  });
}

function publishedAlready({ names, rules }: Machine, { path, source }: Publish, hash: string, checkGas = 0): Outcome {
  const current = names.get(path)?.current ?? hash;
  if (rules.number >= 7 && current !== hash) return failed(`Error: ${replacedText(path, hash, current)}`);
  const text = publishedAlreadyText(path, hash, current);
  return { ok: true, text: `${text}, for ${gasOfSource(source) + checkGas} gas`, diff: [] };
}

/** Nodes keep a module checked and compiled, which takes many times the bytes of its source and its core. */
function quotaBytesOf(source: string, module: CheckedModule | undefined): number {
  return 8192 + 16 * (source.length + (module?.bytes.length ?? 0));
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
