/** Adds modules to a machine. A publisher (consortium.ts) signs the first version of a path; its `authority` has to sign later ones. */

import type { IrModule } from "../ir/ir.ts";
import { rebindsDeal } from "../ir/rebinds-deal.ts";
import { imitatesStandard, isRenewable, mayBeginPath, renewsStandard } from "../ir/standard-versions.ts";
import { consortium, hasClusterRole, hasNamedPublisher } from "./consortium.ts";
import type { Circumstances, Execution, Linked } from "./execution.ts";
import { fault } from "./fault.ts";
import { attempt, link, type Machine, type Outcome, run, withImports } from "./machine.ts";
import { isQuotaFailure } from "./quota.ts";
import {
  addMigrated,
  chargeUpgrade,
  finish,
  giveUp,
  type MigratedRow,
  migrateRows,
  startUpgrade,
  suspend,
  type Upgrade,
} from "./upgrade.ts";
import type { Data } from "./value.ts";

export type Publication = {
  readonly ir: IrModule;
  readonly source: string;
  /** The hashes of its imports. */
  readonly imports: readonly string[];
  /** How much the module counts against a quota. Default: 0. */
  readonly bytes?: number;
  /** The price of checking it. Default: 0. */
  readonly checkGas?: number;
};

export type Publishing = Outcome & {
  /** Set if one command cannot migrate all rows: their number, and how many were migrated before and after it; `after` is null at the end. */
  readonly upgrade?: { readonly rows: number; readonly before: number; readonly after: number | null };
};

/**
 * Publishes a checked module. The checker decides whether it may follow the version before (checkUpgrade); this function checks who may
 * publish it. Its migrations apply to all rows or to none. If there are too many rows for one command, the upgrade only starts, and has
 * to be continued with `continueUpgrade`.
 */
export function publish(machine: Machine, publication: Publication, circumstances: Circumstances): Publishing {
  const { ir, source, imports, bytes = 0, checkGas = 0 } = publication;
  let begun: Upgrade | undefined;
  let more: readonly MigratedRow[] = [];
  const outcome = attempt(machine, circumstances, true, (execution) => {
    execution.spend(gasOfSource(source) + checkGas);
    if (machine.modules.has(ir.hash)) fault("Exists", "ModuleExists");
    if (machine.upgrades.has(ir.path)) fault("Exists", "UpgradeUnderWay");
    requirePermission(machine, ir.path, source, ir, execution);
    // A first version founds a lineage, named by its hash.
    const lineage = machine.names.get(ir.path)?.lineage ?? ir.hash;
    const linked = link(machine, ir, lineage, imports);
    const upgrade = startUpgrade({ linked, source, among: machine.modules.size });
    more = migrateRows(machine, upgrade, execution);
    chargeUpgrade(machine, upgrade, more, bytes);
    begun = upgrade;
    return [0];
  });
  return begun === undefined ? outcome : settle(machine, begun, more, outcome);
}

export function gasOfSource(source: string): number {
  return Math.ceil(source.length / 4);
}

/** Fails if `publish` would refuse this source, however it checks, from these signers. It changes nothing. */
export function tryPermission(machine: Machine, path: string, source: string, circumstances: Circumstances): Outcome {
  return attempt(machine, circumstances, false, (execution) => {
    if (machine.upgrades.has(path)) fault("Exists", "UpgradeUnderWay");
    requirePermission(machine, path, source, undefined, execution);
    return [0];
  });
}

/**
 * Migrates further rows of an upgrade; anyone may send the command. If a row faults, the upgrade is given up. `bytes` is that of its
 * `Publication`.
 */
export function continueUpgrade(
  machine: Machine,
  upgrade: Upgrade,
  circumstances: Circumstances,
  bytes = 0,
): Publishing {
  let more: readonly MigratedRow[] = [];
  const outcome = attempt(machine, circumstances, true, (execution) => {
    more = migrateRows(machine, upgrade, execution);
    chargeUpgrade(machine, upgrade, more, bytes);
    return [0];
  });
  if (outcome.failure === undefined) return settle(machine, upgrade, more, outcome);
  // Otherwise any client at its quota could end the upgrade.
  if (isQuotaFailure(outcome.failure)) return outcome;
  giveUp(machine, upgrade);
  return { ...outcome, upgrade: { rows: upgrade.rows, before: upgrade.migrated, after: null } };
}

function settle(machine: Machine, upgrade: Upgrade, more: readonly MigratedRow[], outcome: Outcome): Publishing {
  const rows = upgrade.rows;
  const before = upgrade.migrated;
  const changes = addMigrated(upgrade, more);
  const after = upgrade.migrated;
  if (after < rows) {
    suspend(machine, upgrade);
    return { ...outcome, changes, upgrade: { rows, before, after } };
  }
  finish(machine, upgrade);
  return { ...outcome, changes, ...(before === 0 ? {} : { upgrade: { rows, before, after: null } }) };
}

export function isRebinding({ rules, names, modules }: Machine, path: string, source: string): boolean {
  const first = modules.get(names.get(path)?.lineage ?? "");
  return rebindsDeal(rules.number, first && { ...first.linked.ir, source: first.source }, source);
}

/** A later version needs the signature of the current version's authority. `next` is undefined if the module is not checked yet. */
function requirePermission(
  machine: Machine,
  path: string,
  source: string,
  next: IrModule | undefined,
  execution: Execution,
): void {
  const { number } = machine.rules;
  const before = machine.names.get(path);
  if (before === undefined) {
    if (!hasClusterRole(execution, "publisher")) fault("NotSigned", "NotPublisher");
    if (next === undefined || number < 3) return;
    if (!mayBeginPath(next, number) || (imitatesStandard(next, number) && !hasNamedPublisher(execution)))
      fault("NotSigned", "PathOfStandardModule");
    return;
  }
  const old = machine.modules.get(before.current)?.linked;
  if (old === undefined) throw new Error("assert: a name points to a module");
  const authority = isRebinding(machine, path, source)
    ? consortium(machine.sha256)
    : authorityOf(machine, old, next, execution);
  if (!execution.hasSigned(authority)) fault("NotSigned");
}

/**
 * The admins may repair a module that nobody else can upgrade, if it or an import is stopped: its rows would be locked forever. They may
 * also renew a standard module, since any client can publish an earlier version with known faults.
 */
function authorityOf(machine: Machine, module: Linked, next: IrModule | undefined, execution: Execution): Data {
  const { authority } = module.ir;
  if (authority === null) {
    const needsRepair = [...withImports(module)].some(({ isStopped }) => isStopped);
    const { number } = machine.rules;
    const isRenewed = next === undefined ? isRenewable(module.ir, number) : renewsStandard(module.ir, next, number);
    return needsRepair || isRenewed ? consortium(machine.sha256) : fault("NotSigned", "Frozen");
  }
  // Stopped code runs only where it cannot write.
  execution.mayWrite = false;
  const who = run(machine, module, authority, [], execution) as Data;
  execution.mayWrite = true;
  return who;
}
