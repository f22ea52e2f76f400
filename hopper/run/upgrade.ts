/**
 * Upgrades that migrate rows. If there are too many rows for one command, the tables are closed until further commands have migrated
 * the rest. Then all rows change at once, or none does if one of them faults. Each command takes bounded time, whatever the number of
 * rows.
 *
 * Open tables would let a fast writer keep an upgrade from ending. Anyone may continue one, since its authority has
 * approved all of it with the first publication.
 */

import { limits } from "../ir/cost-table.ts";
import type { IrModule, IrTable } from "../ir/ir.ts";
import { type Weigher, weigherFor } from "./codec/canonical.ts";
import { equal } from "./compare.ts";
import type { Execution, Linked } from "./execution.ts";
import { guardRow } from "./guards.ts";
import { interpret } from "./interpret.ts";
import { addVersion, attempt, type Machine, type Published, run } from "./machine.ts";
import { bytesIn, charge, record } from "./quota.ts";
import { refuseUnstorable } from "./steps.ts";
import type { Change } from "./tables/journal.ts";
import type { NewValue } from "./tables/page.ts";
import type { Row } from "./tables/row.ts";
import type { Table } from "./tables/table.ts";
import type { Value } from "./value.ts";

/** A version that is not in force yet. Its rows are migrated in the order of the migrations, then of their key bytes. */
export type Upgrade = Published & {
  readonly steps: readonly Step[];
  /** The number of rows to migrate, and of those already migrated. */
  readonly rows: number;
  migrated: number;
  /** By table: the bytes by which the migrated rows grow. */
  growth: Map<string, number>;
  /** The current step, and the key from which it continues. */
  at: { readonly step: number; readonly from: string };
};

type Step = {
  readonly migration: IrModule["migrations"][number];
  readonly table: Table;
  readonly shape: IrTable;
  readonly weigh: Weigher;
};
/** A row with its value after the upgrade. */
export type MigratedRow = NewValue & { readonly row: Row; readonly step: number };

export function startUpgrade(version: Published): Upgrade {
  const { linked } = version;
  const { migrations, tables, shapes } = linked.ir;
  const steps = migrations.map((one): Step => {
    const shape = tables[one.table];
    const table = linked.tables[one.table]?.table;
    if (shape === undefined || table === undefined) throw new Error("assert: a migration's table is there");
    return { migration: one, table, shape, weigh: weigherFor(shape.value, shapes) };
  });
  const rows = steps.reduce((sum, { table }) => sum + table.size, 0);
  return { ...version, steps, rows, migrated: 0, growth: new Map(), at: { step: 0, from: "" } };
}

function* rowsLeft({ steps, at }: Upgrade): Generator<{ readonly row: Row; readonly step: number }> {
  for (let step = at.step; step < steps.length; step++) {
    for (const row of steps[step]?.table.rowsFrom(step === at.step ? at.from : "") ?? []) yield { row, step };
  }
}

/**
 * Computes the new values of the next rows, as many as fit into a diff, half of the gas and `visitedBytes`. It changes nothing, and
 * faults if a migration does.
 */
export function migrateRows(
  machine: Machine,
  upgrade: Upgrade,
  execution: Execution,
  rows: Iterable<{ readonly row: Row; readonly step: number }> = rowsLeft(upgrade).take(limits.diffEntries),
): readonly MigratedRow[] {
  const { linked, steps } = upgrade;
  const reserve = Math.floor(execution.gasLeft / 2);
  const more: MigratedRow[] = [];
  let bytesLeft = machine.rules.bounds.visitedBytes;
  for (const { row, step } of rows) {
    const how = steps[step];
    if (how === undefined || execution.gasLeft < reserve || bytesLeft < 0) break;
    bytesLeft -= row.weight;
    const { shape, weigh } = how;
    const value = migrateRow(machine, linked, how, row, execution);
    const weight = weigh(value);
    execution.spend(execution.costs.write + Math.ceil((row.bytes.length + weight) / execution.costs.writeBytesPerGas));
    refuseUnstorable(value, weight, shape.withFunctions, shape.value, linked.ir.shapes);
    more.push({ row, step, value, weight });
  }
  return more;
}

/** For guards, a migration takes the old row and puts the new one. */
function migrateRow(
  machine: Machine,
  module: Linked,
  { migration, shape }: Step,
  row: Row,
  execution: Execution,
): Value {
  const { table, guard } = migration;
  const at = { execution, module, interpret };
  const founder = module.tables[table]?.migratedFrom;
  let value = row.value as Value;
  if (guard !== undefined) value = guardRow(at, { table, guard, founder }, "take", row.key, value);
  value = run(machine, module, migration.function, [value], execution);
  if (shape.guard !== undefined)
    value = guardRow(at, { table, guard: shape.guard, founder: undefined }, "put", row.key, value);
  execution.assets.refuseDropped();
  return value;
}

/**
 * Charges the sender's quota for a new module's `moduleBytes` and for the results of `migrateRows`, or faults. Until the last row, the
 * bytes are in an account of the upgrade. The sender of the last command then takes all of them over.
 */
export function chargeUpgrade(
  machine: Machine,
  upgrade: Upgrade,
  more: readonly MigratedRow[],
  moduleBytes: number,
): void {
  const account = accountOf(upgrade.linked);
  if (upgrade.migrated + more.length < upgrade.rows) {
    const grown = more.reduce((sum, { row, weight }) => sum + Math.max(0, weight - row.weight), 0);
    charge(machine, new Map([[account, grown + (upgrade.migrated === 0 ? moduleBytes : 0)]]));
    return;
  }
  const growth = growthWith(upgrade, more);
  charge(machine, growth.set("modules", moduleBytes).set(account, -bytesIn(machine.usage, account)));
}

function accountOf({ ir }: Linked): string {
  return `upgrade ${ir.path}`;
}

function growthWith(upgrade: Upgrade, more: readonly MigratedRow[]): Map<string, number> {
  const growth = new Map(upgrade.growth);
  for (const { row, weight } of more) growth.set(row.table.id, (growth.get(row.table.id) ?? 0) + weight - row.weight);
  return growth;
}

/** Stores the results of `migrateRows`, and returns them as changes. They take effect once all rows are migrated. */
export function addMigrated(upgrade: Upgrade, more: readonly MigratedRow[]): readonly Change[] {
  const { linked, steps } = upgrade;
  const changes = more.flatMap(({ row, step, value: after }): readonly Change[] => {
    const { table, bytes, key, value: before } = row;
    const shape = steps[step]?.shape.value;
    if (shape === undefined || (before !== undefined && equal(before, after))) return [];
    const old = { shape: table.shape.value, shapes: table.shapes };
    return [{ table, bytes, key, before, after, forms: { before: old, after: { shape, shapes: linked.ir.shapes } } }];
  });
  for (const { row, step, value, weight } of more) {
    row.table.stage(row, { value, weight });
    // No other key is between this one and itself with a zero byte added.
    upgrade.at = { step, from: `${row.bytes}\0` };
  }
  upgrade.migrated += more.length;
  upgrade.growth = growthWith(upgrade, more);
  return changes;
}

/** Closes the tables until the upgrade is complete or given up. */
export function suspend(machine: Machine, upgrade: Upgrade): void {
  machine.upgrades.set(upgrade.linked.ir.path, upgrade);
  for (const table of migratedTables(upgrade.linked)) table.isClosed = true;
}

/** Restores the progress of an upgrade from an exported state. Throws if the upgrade cannot have had it. */
export function resumeUpgrade(machine: Machine, upgrade: Upgrade, migrated: number): void {
  const circumstances = { signers: new Set<string>(), now: 0, gasLimit: limits.gas };
  // One walk for all rows: each new one sorts a page.
  for (const next of rowsLeft(upgrade).take(migrated)) {
    let more: readonly MigratedRow[] = [];
    attempt(machine, circumstances, false, (execution) => {
      // One row at a time, since each may have taken half of a command's gas.
      more = migrateRows(machine, upgrade, execution, [next]);
      return [0];
    });
    if (more.length === 0) break;
    addMigrated(upgrade, more);
  }
  if (upgrade.migrated < migrated) throw new Error(`the upgrade of ${upgrade.linked.ir.path} has fewer rows`);
  suspend(machine, upgrade);
}

/** Gives the upgrade up: all rows stay as they were. */
export function giveUp(machine: Machine, { linked }: Upgrade): void {
  machine.upgrades.delete(linked.ir.path);
  record(machine.usage, accountOf(linked), -bytesIn(machine.usage, accountOf(linked)));
  for (const table of migratedTables(linked)) {
    table.isClosed = false;
    table.endUpgrade(false);
  }
}

/** Puts the version and all its rows in force at once. */
export function finish(machine: Machine, { linked, source, among }: Upgrade): void {
  machine.upgrades.delete(linked.ir.path);
  addVersion(machine, linked, source, among);
  for (const table of migratedTables(linked)) table.endUpgrade(true);
}

function migratedTables({ ir, tables }: Linked): readonly Table[] {
  return ir.migrations.flatMap(({ table }) => tables[table]?.table ?? []);
}
