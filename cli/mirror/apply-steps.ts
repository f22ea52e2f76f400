/** Writes what a round of the mirror has fetched, in one transaction that never waits for the network. */
import { inWriteTransaction } from "../../ledger/sqlite.ts";
import { type Cell, timeField } from "./cell.ts";
import { type Conversion, convertColumn } from "./convert-old-file.ts";
import { readStanding, type SqlFile, type Standing, writeStanding } from "./sql-file.ts";
import { ensureTable, putRow, removeRow, resetTable, type SqlTable } from "./sql-tables.ts";

/** `id` is a row's key in JSON, or an event's position in its entry. */
export type Step = { readonly table: SqlTable } & (
  | { readonly do: "put"; readonly index: number; readonly id: string | number; readonly cells: Map<string, Cell> }
  | { readonly do: "remove"; readonly id: string }
  | { readonly do: "awaitTime"; readonly index: number }
  | { readonly do: "reset" | "ensure"; readonly fields: readonly string[] }
  | Conversion
);

/** False if another process has moved the file from `before` meanwhile. Then, and after an error, nothing has changed. */
export function applySteps(
  file: SqlFile,
  batches: Iterable<readonly Step[]>,
  before: Standing | undefined,
  after: Pick<Standing, "cluster" | "position">,
): boolean {
  const { db, statements } = file;
  try {
    return inWriteTransaction(db, () => {
      const now = readStanding(file);
      if (now?.position !== before?.position || now?.isOld !== before?.isOld) return false;
      for (const steps of batches) for (const step of steps) applyStep(file, step);
      writeStanding(file, before, after);
      return true;
    });
  } finally {
    statements.clear();
  }
}

/** Gives the waiting events of the entries up to `upTo` their times. An entry that is not in `times` will never have one. */
export function addTimes(file: SqlFile, times: ReadonlyMap<number, string | undefined>, upTo: number): void {
  const { db } = file;
  inWriteTransaction(db, () => {
    const waiting = db.prepare("DELETE FROM juno_untimed WHERE entry <= ? RETURNING entry, event").all(upTo);
    for (const [name, events] of Map.groupBy(waiting, ({ event }) => String(event))) {
      const { table, columns } = ensureTable(file, { kind: "event", name }, [timeField]);
      const column = columns.get(timeField);
      if (column === undefined) continue;
      const update = db.prepare(`UPDATE ${table} SET ${column} = ? WHERE _index = ?`);
      for (const { entry } of events) update.run(times.get(Number(entry)) ?? null, Number(entry));
    }
  });
}

function applyStep(file: SqlFile, step: Step): void {
  if (step.do === "put") putRow(file, step.table, step.index, step.id, step.cells);
  else if (step.do === "remove") removeRow(file, step.table.name, step.id);
  else if (step.do === "awaitTime")
    file.db.prepare("INSERT OR IGNORE INTO juno_untimed VALUES (?, ?)").run(step.index, step.table.name);
  else if (step.do === "convert") convertColumn(file, step);
  else if (step.do === "reset") resetTable(file, step.table.name, step.fields);
  else ensureTable(file, step.table, step.fields);
}
