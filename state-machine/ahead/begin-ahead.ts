/** The applier's side of running calls ahead (docs/decisions/0030-running-ahead.md): what other threads get, and what it keeps. */
import {
  createSharedPages,
  type SharedPage,
  type SharedPages,
  sharePages,
} from "../../hopper/run/tables/shared-pages.ts";
import { exportPolicies } from "../../hopper/run/tables/state-bytes.ts";
import type { Table } from "../../hopper/run/tables/table.ts";
import type { Contracts } from "../contracts.ts";
import type { StateMachine } from "../state-machine.ts";

/** All that a plain call may depend on, apart from rows and the time. It holds for one `revision` of the contracts. */
export type AheadSetting = {
  readonly rules: number;
  /** A state with the modules and policies, and without other rows. */
  readonly state: Uint8Array;
  /** For each client that may send calls. */
  readonly signers: ReadonlyMap<number, ReadonlySet<string>>;
};

export type Ahead = {
  readonly contracts: Contracts;
  readonly revision: number;
  readonly setting: AheadSetting;
  readonly pages: SharedPages;
};

/** Each thread compiles all modules and holds all policies. */
export const aheadStateBytesMax: number = 1024 * 1024;
/** Under older rules, stored values have special cases that calls on other threads are not tested with. */
const rulesMin = 7;

/** Undefined if calls cannot run ahead of this state. Otherwise `endAhead` has to be called in the end. */
export function beginAhead(
  { contracts, callers }: Pick<StateMachine, "contracts" | "callers">,
  allocate: SharedPages["allocate"],
): Ahead | undefined {
  const { machine, revision } = contracts;
  // A watcher would not hear of the changes of calls that ran elsewhere.
  if (machine.rules.number < rulesMin || machine.upgrades.size > 0 || machine.home.watcher !== undefined)
    return undefined;
  const state = exportPolicies(machine, aheadStateBytesMax);
  if (state === undefined) return undefined;
  machine.home.openRows.lendsAll = true;
  const setting = { rules: machine.rules.number, state, signers: callers() };
  return { contracts, revision, setting, pages: createSharedPages(tablesOfModules(contracts), allocate) };
}

export function endAhead({ contracts }: Ahead): void {
  contracts.machine.home.openRows.lendsAll = false;
}

/** The pages that the other threads need next; this many calls pay for them. To be called between commands. */
export function nextPages({ contracts, pages }: Ahead, calls: number): SharedPage[] {
  contracts.machine.home.openRows.trim();
  return sharePages(pages, calls);
}

export function tablesOfModules({ machine }: Contracts): Table[] {
  const linked = machine.modules.values().flatMap((module) => module.linked.tables);
  return [...new Set(linked.map(({ table }) => table))];
}
