/** Adds modules to a machine. A publisher (consortium.ts) signs the first version of a path; its `authority` has to sign later ones. */

import type { IrModule } from "../ir/ir.ts";
import { imitatesStandard, renewsStandard } from "../ir/standard-versions.ts";
import { consortium, hasClusterRole, hasNamedPublisher } from "./consortium.ts";
import type { Circumstances, Execution, Linked } from "./execution.ts";
import { fault } from "./fault.ts";
import { attempt, link, type Machine, type Outcome, run } from "./machine.ts";
import {
  addMigrated,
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
  const { ir, source, imports } = publication;
  let begun: Upgrade | undefined;
  let more: readonly MigratedRow[] = [];
  const outcome = attempt(machine, circumstances, true, (execution) => {
    execution.spend(Math.ceil(source.length / 4));
    if (machine.modules.has(ir.hash)) fault("Exists", "ModuleExists");
    if (machine.upgrades.has(ir.path)) fault("Exists", "UpgradeUnderWay");
    const lineage = lineageOf(machine, ir, execution);
    const linked = link(machine, ir, lineage, imports);
    const upgrade = startUpgrade({ linked, source, among: machine.modules.size });
    more = migrateRows(machine, upgrade, execution);
    begun = upgrade;
    return [0];
  });
  return begun === undefined ? outcome : settle(machine, begun, more, outcome);
}

/** Migrates further rows of an upgrade; anyone may send the command. If a row faults, the upgrade is given up. */
export function continueUpgrade(machine: Machine, upgrade: Upgrade, circumstances: Circumstances): Publishing {
  let more: readonly MigratedRow[] = [];
  const outcome = attempt(machine, circumstances, true, (execution) => {
    more = migrateRows(machine, upgrade, execution);
    return [0];
  });
  if (outcome.failure === undefined) return settle(machine, upgrade, more, outcome);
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

/** A first version founds a lineage, named by its hash. A later version needs the signature of the current version's authority. */
function lineageOf(machine: Machine, ir: IrModule, execution: Execution): string {
  const before = machine.names.get(ir.path);
  if (before === undefined) {
    if (!hasClusterRole(execution, "publisher")) fault("NotSigned", "NotPublisher");
    if (machine.rules.number >= 3 && imitatesStandard(ir) && !hasNamedPublisher(execution))
      fault("NotSigned", "PathOfStandardModule");
    return ir.hash;
  }
  const old = machine.modules.get(before.current)?.linked;
  if (old === undefined) throw new Error("assert: a name points to a module");
  if (!execution.hasSigned(authorityOf(machine, old, ir, execution))) fault("NotSigned");
  return before.lineage;
}

/**
 * The admins may repair a module that nobody else can upgrade, if it or an import is stopped: its rows would be locked forever. They may
 * also renew a standard module, since any client can publish an earlier version with known faults.
 */
function authorityOf(machine: Machine, module: Linked, next: IrModule, execution: Execution): Data {
  const { authority } = module.ir;
  if (authority === null) {
    const needsRepair = [module, ...module.modules.values()].some(({ isStopped }) => isStopped);
    const isRenewed = machine.rules.number >= 3 && renewsStandard(module.ir, next);
    return needsRepair || isRenewed ? consortium(machine.sha256) : fault("NotSigned", "Frozen");
  }
  // Stopped code runs only where it cannot write.
  execution.mayWrite = false;
  const who = run(machine, module, authority, [], execution) as Data;
  execution.mayWrite = true;
  return who;
}
