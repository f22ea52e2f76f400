/** Checks what users were told about the state: balances, tables, exports and the mirror. */
import { rateOf } from "../bank.ts";
import type { Of, SqlRow } from "../observations.ts";
import type { Checking } from "./check.ts";
import { beyondLog, differs, type Flaw, rowsDiffer } from "./compare.ts";
import { accountAt, jsonOf, type Truth, tableAt } from "./replay.ts";
import { timeDiffers } from "./times.ts";

export function checkBalance({ truth }: Checking, { account, index, atLeast, value }: Of<"balance">): Flaw {
  if (index < atLeast) return `the balance is of index ${index}, but has to include ${atLeast}`;
  const right = `${accountAt(truth, account, index)?.balance ?? 0}`;
  return beyondLog(truth, index) ?? differs(`the balance of ${account} at ${index}`, value, right);
}

export function checkRows({ truth }: Checking, { index, rows }: Of<"rows">): Flaw {
  const right = tableAt(truth, index).map(([n, row]) => ({ key: [`${n}`], value: jsonOf(row) }));
  return beyondLog(truth, index) ?? rowsDiffer(`the table at ${index}`, rows, right);
}

export function checkExport({ truth }: Checking, { at, code, csv }: Of<"export">): Flaw {
  if (code !== 0) return csv === "" ? undefined : `an export that ended with ${code} printed rows`;
  const [names = [], ...lines] = csv
    .trimEnd()
    .split("\n")
    .map((line) => line.split(","));
  const rows = lines.map((cells) => Object.fromEntries(cells.map((cell, i) => [names[i], cell])));
  // Only one state can have these rows: that of their highest serial number and of their version.
  const serial = Math.max(0, ...rows.map((row) => Number(row.serial)));
  const version = Number(/rate(\d+)/.exec(names.join())?.[1]);
  const index = at ?? Math.max(truth.serials[serial] ?? 0, truth.versions[version] ?? 0);
  const right = cellsAt(truth, index).map((row) =>
    Object.fromEntries(Object.entries(row).map(([k, v]) => [k, `${v}`])),
  );
  return beyondLog(truth, index) ?? rowsDiffer(`the export at ${index}`, rows, right);
}

export function checkMirror(checking: Checking, { position, after, accounts, paid }: Of<"mirror">): Flaw {
  const { truth, mirrorGaps } = checking;
  const present = new Set(paid.map((row) => row._index));
  const isExcused = (index: number): boolean => mirrorGaps.some(({ first, last }) => first <= index && index <= last);
  const events = truth.log.slice(after, position).flatMap((entry) => {
    const { index } = entry;
    const serial = truth.results.get(index)?.value;
    if (entry.kind !== "pay" || serial === undefined || (isExcused(index) && !present.has(index))) return [];
    return [{ _index: index, _position: 0, memo: entry.payment.memo, serial: Number(serial) }];
  });
  const fields = accounts.map(({ _key, _index, ...row }) => row);
  return (
    beyondLog(truth, position) ??
    rowsDiffer(`the mirror's table at ${position}`, fields, cellsAt(truth, position)) ??
    rowsDiffer(
      `the mirror's table of events at ${position}`,
      paid.map(({ _time, ...row }) => row),
      events,
    ) ??
    paid.map(({ _index, _time }) => timeDiffers(checking, Number(_index), _time)).find((flaw) => flaw !== undefined)
  );
}

/** The table with the columns of CSV and SQL. */
function cellsAt(truth: Truth, index: number): SqlRow[] {
  return tableAt(truth, index).map(([n, { balance, serial, version }]) => {
    const { field, exact, number } = rateOf(version);
    return { n, balance, serial, [field]: number, [`${field}_exact`]: exact };
  });
}
