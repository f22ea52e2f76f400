/**
 * The contracts of a ledger: published modules and their state. Every node compiles the modules itself, and all nodes agree on every byte
 * of every outcome.
 */

import type { CheckedModule } from "../hopper/check/checked-module.ts";
import { checkModule } from "../hopper/check/module.ts";
import { limits } from "../hopper/ir/cost-table.ts";
import { defaultRules, type Rules } from "../hopper/ir/rules.ts";
import { lowerModule } from "../hopper/lower/lower-module.ts";
import { decode } from "../hopper/run/codec/decode.ts";
import { gasOfInput } from "../hopper/run/decoding-gas.ts";
import type { Signers } from "../hopper/run/execution.ts";
import {
  attempt,
  changeRules,
  commandOf,
  createMachine,
  type Evaluator,
  executeBytes,
  type Lower,
  type Machine,
  moduleNamed,
} from "../hopper/run/machine.ts";
import type { Expectation } from "../hopper/run/moves.ts";
import { hexOf } from "../hopper/run/print/show.ts";
import { setPolicy } from "../hopper/run/set-policy.ts";
import { exportState, importState, type Recompile } from "../hopper/run/tables/state-bytes.ts";
import { partsOfKey } from "../hopper/run/tables/table.ts";
import { giveUp } from "../hopper/run/upgrade.ts";
import { type ReportedState, reportState } from "./agreed-state.ts";
import { correctClock, reachedTime, reportClock } from "./agreed-time.ts";
import {
  beginsCall,
  type ClockCommand,
  type ContractExpectation,
  decodeContractCommand,
  isValidatorCommand,
  type PlainCommand,
  type Runnable,
} from "./contract-command.ts";
import { type Call, decodeCall } from "./decode-call.ts";
import { demoPath } from "./demo/front.ts";
import { appliedBy, clockText, type Reporters, reportApplied, stampText, timeMax } from "./entry-times.ts";
import { failed, type Outcome } from "./outcome.ts";
import { applyPublish } from "./publish-command.ts";
import { importsAmong, publishedSources, type Recheck, recheck, startRecheck } from "./recheck.ts";
import { type Applied, faultText, shownChanges } from "./show-outcome.ts";
import { applySigned, applyVerified, type Verified } from "./signed-command.ts";

export type Contracts = {
  readonly machine: Machine;
  /** Checked modules by hash, for the modules that import them. */
  readonly checked: Map<string, CheckedModule>;
  readonly signatures: SignatureCheck;
  /**
   * Grows with each command that may change modules, policies, members or rules: all that a call depends on, apart from rows and the
   * time. It is no part of the state.
   */
  revision: number;
};

export type ContractOptions = {
  readonly sha256: Machine["sha256"];
  readonly evaluator?: Evaluator;
  /** The newest by default. */
  readonly rules?: Rules;
  readonly signatures: SignatureCheck;
};

export type SignatureCheck = {
  /** The id of the cluster: signatures are valid in this cluster only. */
  readonly cluster: Uint8Array;
  /** Must give the same answer on all nodes. */
  readonly verify: (signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array) => boolean;
};

export function createContracts(options: ContractOptions): Contracts {
  const checked = new Map<string, CheckedModule>();
  return {
    machine: createMachine({ ...options, lower: lowerAmong(checked) }),
    checked,
    signatures: options.signatures,
    revision: 0,
  };
}

function lowerAmong(checked: ReadonlyMap<string, CheckedModule>): Lower {
  return (hash, rules) => {
    const module = checked.get(hash);
    if (module === undefined) throw new Error(`assert: module ${hash} was published before`);
    return lowerModule(module, rules);
  };
}

/**
 * Other rules decide about commands from now on. Upgrades in progress are given up: the old rules have migrated some of their rows, and a
 * restart would migrate them by the new rules. From rules 3 on, modules that no longer check are stopped.
 */
export function changeContractRules({ machine, checked }: Contracts, rules: Rules): void {
  for (const upgrade of [...machine.upgrades.values()]) {
    giveUp(machine, upgrade);
    checked.delete(upgrade.linked.ir.hash);
  }
  changeRules(machine, rules);
  if (rules.number < 3) return;
  const rechecked = startRecheck(rules, publishedSources(machine));
  for (const [hash, module] of rechecked.checked) checked.set(hash, module);
  stopModules(machine, rechecked);
}

function stopModules({ modules }: Machine, { stopped }: Recheck): void {
  for (const [hash, { linked }] of modules) linked.isStopped = stopped.has(hash);
}

/** A command's data in the log, apart from its payload. */
export type CommandContext = {
  /** SHA-256 of the public keys that signed, each as a string of 32 characters below 256. */
  readonly signers: Signers & Iterable<string>;
  /** Milliseconds since 1970. */
  readonly now: number;
  /** The command's log index. */
  readonly index: number;
  /** The validator that sent the command; undefined if a client did. */
  readonly validator?: number | undefined;
  /** For a validator's command. Default: it is the only validator. */
  readonly reporters?: Reporters;
  /** The keys that members no longer have, in the form of `signers`. */
  readonly retired?: ReadonlySet<string>;
  /** For a signed command whose signatures were checked before: the result of `verifyCommand`. */
  readonly verified?: Verified | undefined;
};

const policyGas = 1_000_000;

/** Runs one command. Total: any error is part of the outcome. The caller prints the outcome of a successful call. */
export function runContractCommand(contracts: Contracts, payload: Uint8Array, given: CommandContext): Applied {
  const early = applyVerified(contracts, given, applyPlain);
  if (early !== undefined) return early;
  const command = beginsCall(payload[0]) ? decodeCall(payload) : decodeContractCommand(payload);
  const isTooNew = command?.kind === "clock" && command.applied !== undefined && contracts.machine.rules.number < 4;
  if (command === undefined || isTooNew) return failed("Error: not a command for contracts in its canonical form");
  if (isValidatorCommand(command)) {
    if (given.validator === undefined)
      return failed("Error: only validators say what clocks show and what the state is");
    return command.kind === "clock"
      ? applyClock(contracts, command, given.validator, given)
      : applyState(contracts, command, given.validator, given.index);
  }
  if (given.validator !== undefined)
    return failed("Error: a validator's command says what its clock shows or what its state was, and nothing else");
  if (command.kind !== "signed") return applyPlain(contracts, command, given);
  return applySigned(contracts, command, given, applyPlain);
}

function applyClock(
  { machine }: Contracts,
  { time, applied }: ClockCommand,
  validator: number,
  { index: entry, now, reporters = { faulty: 0, quorum: 1, since: 0 } }: CommandContext,
): Outcome {
  if (machine.rules.number >= 4 && time > timeMax) return failed("Error: this clock shows a time after the year 9999");
  if (applied !== undefined && applied.index >= entry) return failed(`Error: entry ${applied.index} is still to come`);
  // From rules 5 on, the index shows which of a validator's reports is the newest, so that its time may go back.
  const isOrdered = machine.rules.number >= 5 && applied !== undefined && applied.index >= reporters.since;
  if (isOrdered && applied.index < appliedBy(machine.applied, validator))
    return failed("Error: this validator has reported a later entry before");
  const { clocks } = machine.own;
  const shown = isOrdered ? correctClock(clocks, validator, time, now) : reportClock(clocks, validator, time);
  if (shown === false) return failed("Error: this clock has shown as late a time before");
  const before = shown.before === null ? null : String(shown.before);
  const stamp = applied && reportApplied(machine.applied, validator, { entry, index: applied.index, time }, reporters);
  const reached = reachedTime(machine.own.clocks);
  const text = stamp === undefined ? clockText : stampText({ ...stamp, time: Math.max(stamp.time, reached) });
  return { ok: true, text, diff: [{ key: `clock[${validator}]`, before, after: String(time) }] };
}

function applyState({ machine }: Contracts, said: ReportedState, validator: number, index: number): Outcome {
  if (said.index >= index) return failed(`Error: the state at index ${said.index} is still to come`);
  const recorded = reportState(machine.own.states, validator, said);
  if (recorded === false) return failed("Error: this validator has spoken of as late a state before");
  const shown = ({ index: at, format, hash }: ReportedState) =>
    `index ${at}, format ${format}, ${hexOf({ bytes: hash })}`;
  const before = recorded.before === undefined ? null : shown(recorded.before);
  return { ok: true, text: "State said", diff: [{ key: `state[${validator}]`, before, after: shown(said) }] };
}

function applyPlain(contracts: Contracts, command: Runnable, given: CommandContext): Applied {
  if (command.kind === "call") return applyCall(contracts, command, given);
  const outcome =
    command.kind === "publish" ? applyPublish(contracts, command, given) : applyPolicy(contracts, command, given);
  if (outcome.ok) contracts.revision++;
  return outcome;
}

function applyPolicy(
  contracts: Contracts,
  { who, policy }: Extract<PlainCommand, { kind: "policy" }>,
  { signers, now, retired }: CommandContext,
): Outcome {
  const ran = setPolicy(contracts.machine, who, policy, { signers, now, gasLimit: policyGas }, retired);
  if (ran.failure !== undefined) return failed(faultText(ran));
  return { ok: true, text: `Policy set for ${ran.gasUsed} gas`, diff: shownChanges(contracts.machine, ran.changes) };
}

function applyCall(
  contracts: Contracts,
  { module, command, args, gasLimit, expect: wanted }: Call,
  { signers, now }: CommandContext,
): Applied {
  const { machine } = contracts;
  const linked = moduleNamed(machine, module);
  // Only the demo's parser checks names of accounts; the module accepts any text.
  if (linked?.ir.path === demoPath) return failed(`Error: ${demoPath} is called by the demo's commands`);
  const inputGas = gasOfInput(machine.rules, args, wanted, gasLimit);
  // A call that cannot pay for its arguments ends before they are decoded.
  if (inputGas > Math.min(gasLimit, limits.gas))
    return failed(faultText(attempt(machine, { signers, now, gasLimit, inputGas }, true, () => 0)));
  const expect: Expectation[] = [];
  for (const one of wanted) {
    const read = expectationOf(machine, one);
    if (read === undefined) return failed(`Error: no account of a table is expected to change by ${one.table}`);
    expect.push(read);
  }
  const ran = executeBytes(machine, module, command, args, { signers, now, gasLimit, expect, inputGas });
  const { failure, value, gasUsed, events, changes } = ran;
  if (failure !== undefined) return failed(faultText(ran));
  const found = linked && commandOf(linked, command);
  if (linked === undefined || found === undefined || value === undefined) {
    throw new Error("assert: a command that ran is there");
  }
  return { ok: true, command: found, shapes: linked.ir.shapes, value, gasUsed, events, changes, mark: undefined };
}

/** Undefined if there is no such table, or if account and unit are not encoded as parts of its key. */
function expectationOf(machine: Machine, expected: ContractExpectation): Expectation | undefined {
  const dot = expected.table.lastIndexOf(".");
  const lineage = machine.names.get(expected.table.slice(0, Math.max(dot, 0)))?.lineage;
  const table = machine.tables.get(`${lineage}/${expected.table.slice(dot + 1)}`);
  if (table === undefined) return undefined;
  const [unitShape, accountShape] = partsOfKey(table.shape);
  const account = decode(expected.account, accountShape, table.shapes);
  if (!account.ok) return undefined;
  if (unitShape === undefined) {
    return expected.unit === "" ? { table, account: account.value, unit: undefined, least: expected.least } : undefined;
  }
  const unit = decode(expected.unit, unitShape, table.shapes);
  return unit.ok ? { table, account: account.value, unit: unit.value, least: expected.least } : undefined;
}

/** The whole state as canonical bytes. */
export function exportContracts({ machine }: Contracts): Uint8Array {
  return exportState(machine);
}

export type RestoredContracts =
  { readonly ok: true; readonly contracts: Contracts } | { readonly ok: false; readonly reason: string };

/** Restores what `exportContracts` wrote. */
export function importContracts(bytes: Uint8Array, options: ContractOptions): RestoredContracts {
  const rechecked = startRecheck(options.rules ?? defaultRules);
  const { checked, rules } = rechecked;
  const recompile: Recompile = (path, source, among, hash) => {
    const module =
      hash === undefined
        ? checkUnfinished(rechecked, path, source, among)
        : recheck(rechecked, { hash, path, source, among, position: rechecked.sources.length });
    checked.set(module.hash, module);
    return { ir: lowerModule(module, rules), imports: module.core.imports };
  };
  const restored = importState(bytes, { ...options, lower: lowerAmong(checked), recompile });
  if (!restored.ok) return restored;
  stopModules(restored.machine, rechecked);
  return { ok: true, contracts: { machine: restored.machine, checked, signatures: options.signatures, revision: 0 } };
}

/** An upgrade in progress began under the rules in force. */
function checkUnfinished(rechecked: Recheck, path: string, source: string, among: number): CheckedModule {
  const result = checkModule(source, path, importsAmong(rechecked, among), rechecked.rules.number);
  if (!result.ok) throw new Error(`module ${path} does not check`);
  return result.module;
}
