/**
 * Runs plain calls against the applier's shared pages, with the applier's own code, and writes a record of each (call-record.ts).
 *
 * In    a setting, the pages as they are shared, and calls in any order
 * Out   a record, or nothing if only the applier can run the command
 * Rule  it changes nothing that the applier has
 */
import { rulesOf } from "../../hopper/ir/rules.ts";
import type { Span } from "../../hopper/run/codec/byte-strings.ts";
import type { SharedPage } from "../../hopper/run/tables/shared-pages.ts";
import {
  adoptPage,
  createReads,
  leftToApplier,
  type Reads,
  readShared,
  type SharedRows,
} from "../../hopper/run/tables/shared-rows.ts";
import { bytesOf, gasOf } from "../applied-bytes.ts";
import { beginsCall } from "../contract-command.ts";
import { type ContractOptions, type Contracts, importContracts, runContractCommand } from "../contracts.ts";
import type { AheadSetting } from "./begin-ahead.ts";
import { putRecord } from "./call-record.ts";

export type CallRunner = {
  readonly contracts: Contracts;
  readonly signers: AheadSetting["signers"];
  readonly reads: Reads;
  /** By the id of their table. */
  readonly rows: ReadonlyMap<string, SharedRows>;
};

export function createCallRunner(
  { rules, state, signers }: AheadSetting,
  sha256: ContractOptions["sha256"],
): CallRunner {
  const signatures = { cluster: new Uint8Array(), verify: noSignatures };
  const restored = importContracts(state, { sha256, rules: rulesOf(rules), signatures });
  if (!restored.ok) throw new Error(restored.reason);
  const { contracts } = restored;
  const { tables, own } = contracts.machine;
  const reads = createReads(contracts.machine.rules);
  const shared = [...tables].filter(([, table]) => table !== own.policies);
  return { contracts, signers, reads, rows: new Map(shared.map(([id, table]) => [id, readShared(table, reads)])) };
}

function noSignatures(): never {
  throw new Error("assert: a plain call has no signatures inside");
}

export function addPage({ rows }: CallRunner, page: SharedPage): void {
  const table = rows.get(page.table);
  if (table === undefined) throw new Error("assert: pages belong to the tables of the setting");
  adoptPage(table, page);
}

/** `now` is the time that contracts see, as `StateMachine.knownTime` gives it. */
export type CallAhead = { readonly payload: Uint8Array; readonly client: number; readonly now: number };

/** Returns the end of the record that it has written into `room`, or undefined. */
export function runAhead(runner: CallRunner, { payload, client, now }: CallAhead, room: Span): number | undefined {
  const { contracts, reads } = runner;
  const { machine } = contracts;
  const signers = runner.signers.get(client);
  if (signers === undefined || !beginsCall(payload[0])) return undefined;
  reads.found.length = 0;
  machine.home.openRows.trim();
  try {
    // No payer is set: a quota matters only to a call that changes a row's weight, and that is left to the applier.
    const applied = runContractCommand(contracts, payload, { signers, now, index: 0 });
    const hasReadTime = machine.idle?.hasReadTime ?? false;
    const outcome = bytesOf(contracts, applied);
    return putRecord(room, { now, hasReadTime, found: reads.found, gas: gasOf(applied), outcome });
  } catch (error) {
    if (error === leftToApplier) return undefined;
    throw error;
  }
}
