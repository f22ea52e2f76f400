/**
 * Runs a deal's contract. It is the ledger's own machine, with the deal's modules alone.
 *
 *     const opened = openMachine(sha256, contractItem);
 *     if (opened.ok) tryCall(opened.value, { payload, by, time });      // the outcome and the payments; changes nothing
 */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import type { CheckedModule } from "../hopper/check/checked-module.ts";
import { newestRules, rulesOf } from "../hopper/ir/rules.ts";
import { bytesOfHex } from "../hopper/run/codec/canonical.ts";
import { decodeUtf8 } from "../hopper/run/codec/utf8.ts";
import { moduleNamed } from "../hopper/run/machine.ts";
import type { Change } from "../hopper/run/tables/journal.ts";
import type { Value } from "../hopper/run/value.ts";
import { decodeContractCommand, encodeContractCommand } from "../state-machine/contract-command.ts";
import {
  type ContractOptions,
  type Contracts,
  createContracts,
  importContracts,
  runContractCommand,
} from "../state-machine/contracts.ts";
import { encodeOutcome } from "../state-machine/outcome-bytes.ts";
import { outcomeOf } from "../state-machine/show-outcome.ts";
import { typedOutcome } from "../state-machine/typed-outcome.ts";
import { payloadBytesMax } from "../wire/limits.ts";
import { type Checked, sameBytes } from "../wire/types.ts";
import { hashForm, type Sha256 } from "./items.ts";
import { callGasMax, contractBytesMax, modulesMax, stateBytesMax } from "./limits.ts";
import { flawOfPayEvent, paymentsOf } from "./payments.ts";

/** The item of an opening, as JSON. A new deal gets the newest rules and keeps them, whatever its cluster's rules are. */
export type DealContract = {
  readonly rules: number;
  /** The path and the hash of the last module, whose commands the parties call. */
  readonly path: string;
  readonly hash: string;
  /** Says that `@name` means the same as in public calls. Openings from before version 0.6 lack it. */
  readonly names?: "members" | undefined;
  /** Each follows its imports. */
  readonly modules: readonly { readonly path: string; readonly source: string }[];
};

/** No stored deal has older rules. */
const firstRules = 4;

export type PrivateMachine = {
  readonly contracts: Contracts;
  readonly module: CheckedModule;
  /** A running total, for `stateBytesMax`. */
  stateBytes: number;
};

export type PrivateCall = { readonly payload: Uint8Array; readonly by: string; readonly time: number };
export type CallResult = { readonly outcome: Uint8Array; readonly payments: string };

export function encodeContract({ rules, path, hash, modules, names }: DealContract): Uint8Array {
  return utf8ToBytes(JSON.stringify({ rules, path, hash, modules, names }));
}

/** The item that others get. The hash does not cover comments, which may be meant for someone else. */
export function withoutComments(contract: DealContract, names?: DealContract["names"]): Uint8Array {
  const strip = (source: string): string => source.replaceAll(/("(?:[^"\\]|\\.)*"?)|--[^\n]*/gs, "$1");
  const modules = contract.modules.map(({ path, source }) => ({ path, source: strip(source) }));
  const item = encodeContract({ ...contract, modules, names });
  return item.length <= contractBytesMax ? item : encodeContract({ ...contract, modules, names: undefined });
}

/** Checks the form alone. `openMachine` checks that the sources have this hash. */
export function decodeContract(bytes: Uint8Array): DealContract | undefined {
  const text = bytes.length > contractBytesMax ? undefined : decodeUtf8(bytes);
  try {
    const read: DealContract = JSON.parse(text?.ok ? text.text : "");
    const { rules, path, hash, modules } = read;
    const texts = [path, hash, ...modules.flatMap((one) => [one.path, one.source])];
    const isValid = texts.every((one) => typeof one === "string") && hashForm.test(hash);
    return isValid && Number.isInteger(rules) && rules >= firstRules && modules.length <= modulesMax ? read : undefined;
  } catch {
    return undefined;
  }
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}

/** `snapshot` is the result of `exportContracts`. Without it, the tables are empty. */
export function openMachine(sha256: Sha256, item: Uint8Array, snapshot?: Uint8Array): Checked<PrivateMachine> {
  const contract = decodeContract(item);
  if (contract === undefined)
    return refuse(`a contract has at most ${modulesMax} modules of ${contractBytesMax} bytes`);
  if (contract.rules > newestRules) return refuse(`it needs rules ${contract.rules}; install a newer version of Juno`);
  const signatures = { cluster: new Uint8Array(32), verify: () => false };
  const options = { sha256, rules: rulesOf(contract.rules), signatures };
  const made = snapshot === undefined ? publishAll(contract, options) : importContracts(snapshot, options);
  if (!made.ok) return made;
  const { contracts } = made;
  const { ir } = moduleNamed(contracts.machine, contract.path) ?? {};
  const module = contracts.checked.get(contract.hash);
  if (ir?.hash !== contract.hash || module === undefined) return refuse("the sources do not have the contract's hash");
  const flaw = flawOfPayEvent(ir.events, ir.shapes);
  if (flaw !== undefined) return refuse(flaw);
  const rows = [...contracts.machine.tables.values()].flatMap((table) => table.unsortedRows());
  const stateBytes = rows.reduce((sum, row) => sum + bytesOfRow(row, row.value), 0);
  return { ok: true, value: { contracts, module, stateBytes } };
}

function publishAll({ modules }: DealContract, options: ContractOptions): ReturnType<typeof importContracts> {
  const contracts = createContracts(options);
  for (const { path, source } of modules) {
    const payload = encodeContractCommand({ kind: "publish", path, source });
    const applied = runContractCommand(contracts, payload, { signers: new Set(), now: 0, index: 0 });
    if (!applied.ok) return { ok: false, reason: applied.text };
  }
  return { ok: true, contracts };
}

function bytesOfRow({ table, bytes }: Pick<Change, "table" | "bytes">, value: Value | undefined): number {
  return value === undefined ? 0 : bytes.length + table.valueBytes(value).length;
}

/** Applies a call that all parties have signed. Returns false, and changes nothing, if it does not have this outcome. */
export function applyCall(machine: PrivateMachine, call: PrivateCall, outcome: Uint8Array): boolean {
  const ran = tryCall(machine, call, { importsPay: false, keepIf: outcome });
  return ran.ok && sameBytes(ran.value.outcome, outcome);
}

/** Runs a call, and takes its changes back unless its outcome is `keepIf`. Steps stored by version 0.4 lack the payments of imports. */
export function tryCall(
  machine: PrivateMachine,
  { payload, by, time }: PrivateCall,
  { importsPay = true, keepIf }: { readonly importsPay?: boolean; readonly keepIf?: Uint8Array } = {},
): Checked<CallResult> {
  const { contracts, module } = machine;
  const command = payload.length > payloadBytesMax ? undefined : decodeContractCommand(payload);
  if (command?.kind !== "call" || command.module !== module.path || command.expect.length > 0)
    return refuse(`a step calls a command of ${module.path}, in at most ${payloadBytesMax} bytes`);
  if (command.gasLimit > callGasMax) return refuse(`a private call has at most ${callGasMax} gas`);
  contracts.machine.home.openRows.trim();
  const signers = new Set([bytesOfHex(by.slice("key:".length))]);
  const applied = runContractCommand(contracts, payload, { signers, now: time, index: 0 });
  if ("text" in applied) return refuse(applied.text);
  const outcome = outcomeOf(contracts.machine, applied);
  const { changes, events } = applied;
  const growth = changes.reduce((sum, one) => sum + bytesOfRow(one, one.after) - bytesOfRow(one, one.before), 0);
  const paying = events.filter((one) => importsPay || one.module.ir.hash === module.hash);
  const payments = paymentsOf(paying, by);
  let result: Checked<CallResult> = payments.ok
    ? { ok: true, value: { outcome: encodeOutcome(outcome), payments: payments.value } }
    : payments;
  if (machine.stateBytes + growth > stateBytesMax) result = refuse(`a deal has at most ${stateBytesMax} bytes of rows`);
  // The parties compare outcomes, and a disclosure shows them, so each has to be whole.
  else if (typedOutcome({ ...outcome, changes: outcome.diff }).cut) result = refuse("the call's outcome is too large");
  if (result.ok && keepIf && sameBytes(result.value.outcome, keepIf)) machine.stateBytes += growth;
  else for (const change of changes) undo(change);
  return result;
}

function undo({ table, key, bytes, before }: Change): void {
  if (before === undefined) table.remove({ bytes });
  else table.set(key, before);
}
