/**
 * The rows of tables as they were at an earlier index. The replica keeps the old value of each row that an entry changes, for the latest
 * changes. A view collects those of one table since one index, and lasts while a reader goes through its pages.
 *
 * Rule  a row at index `at` has the old value of its first change after `at`, or its present value if there is no such change
 */
import { hash } from "node:crypto";
import type { Stages } from "../../hopper/core/stages.ts";
import type { Home } from "../../hopper/run/tables/home.ts";
import type { Table } from "../../hopper/run/tables/table.ts";
import type { Value } from "../../hopper/run/value.ts";
import { pastBytesMax, viewBytesMax, viewIdleMs, viewsMax } from "../limits.ts";

/** `value` is undefined if there is no row with this key. */
export type KeyedValue = { readonly bytes: string; readonly value: Value | undefined };

type Change = KeyedValue & {
  readonly table: Table;
  readonly index: number;
  readonly isRemoval: boolean;
  /** An estimate of its memory. */
  readonly size: number;
};

export type View = {
  readonly table: Table;
  readonly at: number;
  /** The first change of each row after `at`, by `nameOf` its key. */
  readonly old: Map<string, KeyedValue & { wasRemoved: boolean }>;
  /** Those of these rows that the table may lack now. */
  readonly removed: KeyedValue[];
  isSorted: boolean;
  /** The position in `changes` up to which it has read. */
  read: number;
  size: number;
  usedAt: number;
  /** Whether a reader has further pages to read. */
  isNeeded: boolean;
  /** Whether a reader has come back for a further page. */
  isContinued: boolean;
};

export type PastRows = {
  /** In the order of the log. */
  readonly changes: Change[];
  size: number;
  readonly sizeMax: number;
  /** All changes after this entry are there. */
  first: number;
  /** The entry that gave a table its present form. */
  readonly shapedAt: WeakMap<Table, number>;
  /** The one that was used last comes last. */
  readonly views: Set<View>;
};

/** Of a change's own objects. */
const changeBytes = 128;
/** V8 hashes longer strings by their length alone. */
const namedByBytesMax = 16_383;
/** Changes that a view reads between two looks at the clock. */
const stepChanges = 1024;

/** `first` is the index of the present state. */
export function createPastRows(first: number, sizeMax: number = pastBytesMax): PastRows {
  return { changes: [], size: 0, sizeMax, first, shapedAt: new WeakMap(), views: new Set() };
}

/** Keeps the old values of the rows that `apply` changes. Queries are not watched, since they change nothing. */
export function watchEntry<T>(past: PastRows, home: Home, index: number, apply: () => T): T {
  home.watcher = {
    beforeChange: ({ table, bytes, value, weight }, isRemoval) => {
      const size = changeBytes + bytes.length + weight;
      past.changes.push({ table, bytes, value, index, isRemoval, size });
      past.size += size;
      if (past.size > past.sizeMax) dropOldest(past);
    },
    onReshape: (table) => {
      past.shapedAt.set(table, index);
      for (const view of past.views) if (view.table === table) past.views.delete(view);
    },
  };
  try {
    return apply();
  } finally {
    home.watcher = undefined;
  }
}

/** Drops a sixteenth at once, since the others have to move. */
function dropOldest(past: PastRows): void {
  let count = 0;
  for (const { size, index } of past.changes) {
    if (past.size <= (past.sizeMax * 15) / 16) break;
    past.size -= size;
    past.first = index;
    count++;
  }
  for (const view of past.views) {
    readChanges(past, view, count);
    view.read -= count;
  }
  past.changes.splice(0, count);
  dropViews(past);
}

/** Most readers never ask for a second page, so their views go first, except for the one in use. */
function dropViews({ views }: PastRows): void {
  const now = performance.now();
  for (const view of views) if (now - view.usedAt >= viewIdleMs) views.delete(view);
  let size = views.values().reduce((sum, view) => sum + view.size, 0);
  const fits = (): boolean => views.size <= viewsMax && size <= viewBytesMax;
  if (fits()) return;
  const unused = [...views].slice(0, -1).filter(({ isContinued }) => !isContinued);
  for (const view of new Set([...unused, ...views])) {
    views.delete(view);
    size -= view.size;
    if (fits()) return;
  }
}

function nameOf(bytes: string): string {
  // No canonical encoding starts with this byte.
  return bytes.length <= namedByBytesMax ? bytes : `\xff${hash("sha256", bytes)}`;
}

function readChanges({ changes }: PastRows, view: View, end: number): void {
  for (; view.read < end; view.read++) {
    const change = changes[view.read];
    if (change?.table !== view.table || change.index <= view.at) continue;
    const name = nameOf(change.bytes);
    let old = view.old.get(name);
    if (old === undefined) {
      old = { bytes: change.bytes, value: change.value, wasRemoved: false };
      view.old.set(name, old);
      view.size += change.size;
    }
    if (!change.isRemoval || old.wasRemoved || old.value === undefined) continue;
    old.wasRemoved = true;
    view.removed.push(old);
    view.isSorted = false;
  }
}

/** The earliest index for which a new view of this table can be made. */
export function firstIndexOf({ first, shapedAt }: PastRows, table: Table): number {
  return Math.max(first, shapedAt.get(table) ?? 0);
}

/** Undefined if that state is no longer known. `at` must have been applied. */
export function viewOf(past: PastRows, table: Table, at: number): View | undefined {
  const known = past.views.values().find((one) => one.table === table && one.at === at);
  if (known === undefined && at < firstIndexOf(past, table)) return undefined;
  const view = known ?? {
    table,
    at,
    old: new Map(),
    removed: [],
    isSorted: true,
    // Otherwise each lookup of one row would pass over all earlier changes.
    read: past.changes.findLastIndex(({ index }) => index <= at) + 1,
    size: 0,
    usedAt: 0,
    isNeeded: false,
    isContinued: false,
  };
  view.usedAt = performance.now();
  past.views.delete(view);
  past.views.add(view);
  dropViews(past);
  return view;
}

/** Reads the changes so far in steps, so that `rowsAt` has little left to do. */
export function* catchUp(past: PastRows, view: View): Stages<void> {
  while (past.views.has(view) && view.read + stepChanges < past.changes.length) {
    readChanges(past, view, view.read + stepChanges);
    yield;
  }
}

/** In ascending order of their keys, from `from` on. To be read before the next entry. `views` must have the view. */
export function* rowsAt(past: PastRows, view: View, from: string): Generator<KeyedValue, void, undefined> {
  readChanges(past, view, past.changes.length);
  const { table, old, removed } = view;
  if (!view.isSorted) removed.sort((a, b) => (a.bytes < b.bytes ? -1 : 1));
  view.isSorted = true;
  let place = placeOf(removed, from);
  for (const row of table.rowsFrom(from)) {
    for (let one = removed[place]; one !== undefined && one.bytes <= row.bytes; one = removed[++place])
      if (one.bytes < row.bytes) yield one;
    yield old.get(nameOf(row.bytes)) ?? row;
  }
  for (let one = removed[place]; one !== undefined; one = removed[++place]) yield one;
}

/** The position of the first row that is not below this key. */
function placeOf(rows: readonly KeyedValue[], bytes: string): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((rows[middle]?.bytes ?? "") < bytes) low = middle + 1;
    else high = middle;
  }
  return low;
}
