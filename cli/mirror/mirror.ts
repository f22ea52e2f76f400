/**
 * Keeps the tables and events of all contracts in an SQLite file, as an ordinary reader of a gateway.
 *
 * Rule  every committed transaction leaves the file equal to the ledger's state at its position. Tables are read at different
 *       indexes, so the entries from the first table's index to the last one's are part of the same round.
 * Rule  each answer may come from another gateway, which may be late: every read of the state names the index that it needs
 * Rule  a round fetches everything before it locks the file
 */
import { setTimeout } from "node:timers/promises";
import { columnsOf, type JsonRow } from "../../hopper/json/columns.ts";
import { type Field, type JsonFields, type ModuleInterface, memberOf } from "../../hopper/json/interface.ts";
import type { Gateway } from "../../sdk/http.ts";
import { pagesOf } from "../../sdk/rows.ts";
import type { ContractEvent, Entry } from "../../sdk/types.ts";
import { demoPath } from "../../state-machine/demo/front.ts";
import { isGone } from "../with-gateway.ts";
import { addTimes, applySteps, type Step } from "./apply-steps.ts";
import { type CellColumn, cellColumns, timeField } from "./cell.ts";
import { conversionsOf } from "./convert-old-file.ts";
import { fractionForm } from "./fractions.ts";
import { openSpool, type Spool } from "./spool.ts";
import { firstUntimed, readStanding, type SqlFile } from "./sql-file.ts";

export type Mirror = {
  readonly file: SqlFile;
  readonly gateway: Gateway;
  readonly cluster: string;
  readonly warn: (text: string) => void;
  /** Goes on without the events that the gateway no longer has, or that the nodes have shortened. */
  readonly skipsMissing: boolean;
  /** Called after each page of entries, since a first round can take minutes. */
  readonly onRead?: (index: number) => void;
  /** By path, as of their `index`. */
  readonly modules: Map<string, Described>;
  /** The position up to which `modules` has seen all publications. */
  seenUpTo: number;
};

type Described = {
  readonly index: number;
  readonly module: ModuleInterface;
  readonly columns: ReadonlyMap<string, readonly CellColumn<JsonRow>[]>;
};

/** One transaction. */
type Round = Mirror & {
  readonly spool: Spool<readonly Step[]>;
  /** Not yet in the spool. */
  readonly steps: Step[];
  readonly isMigration: boolean;
  position: number;
  /** The newest state that a page has shown. */
  until: number;
  /** By path: the tables that were read in this round show this index or a later one. */
  readonly readAt: Map<string, number>;
  /** The same for all modules. */
  allReadAt: number;
};

/** `timedUpTo` is absent before rules 4. */
type Page = { readonly entries: Entry[]; readonly last: number; readonly next: number; readonly timedUpTo?: number };

const pageSize = 1000;
const listingsMax = 5;
/** The pause after an answer of a gateway that is late. */
const lateMs = 100;

/** Applies the next entries in one transaction. Returns the new position, and the gateway's last index. After an error, nothing has changed. */
export async function advance(mirror: Mirror): Promise<{ readonly position: number; readonly last: number }> {
  const { file, cluster } = mirror;
  const before = readStanding(file);
  if (before !== undefined && before.cluster !== cluster)
    throw new Error("it mirrors another cluster; choose another file");
  const position = before?.position ?? 0;
  // Another process has written the file.
  if (position !== mirror.seenUpTo) mirror.modules.clear();
  using spool = openSpool<readonly Step[]>();
  const isMigration = before?.isOld === true;
  const round: Round = {
    ...mirror,
    spool,
    steps: [],
    isMigration,
    position,
    until: 0,
    readAt: new Map(),
    allReadAt: 0,
  };
  if (before === undefined || isMigration) await readAllTables(round, position);
  let last = await readEntries(round);
  while (round.position < round.until) {
    if (last <= round.position) await setTimeout(lateMs);
    last = await readEntries(round);
  }
  mirror.seenUpTo = round.position;
  const isSame = round.position === before?.position && !isMigration;
  const isWritten = isSame || applySteps(file, spool.values(), before, round);
  return { position: isWritten ? round.position : position, last };
}

/**
 * Adds the times that the gateway has learned since the events were written. With `waits`, it waits for the validators' next reports.
 * Returns false if events are left without one.
 */
export async function completeTimes({ file, gateway }: Mirror, waits: boolean): Promise<boolean> {
  for (let from = firstUntimed(file); from !== undefined; from = firstUntimed(file)) {
    const path = `/v1/entries?limit=${pageSize}&reports=0&from=${from}${waits ? "&timed=1" : ""}`;
    const page = await gateway.json<Page>(path).catch((error: unknown): Page => {
      if (!isGone(error)) throw error;
      const next = Number(error.problem.first);
      return { entries: [], last: next, next, timedUpTo: next };
    });
    const upTo = Math.min(page.next - 1, page.timedUpTo ?? 0);
    if (upTo < from) return false;
    addTimes(file, new Map(page.entries.map(({ index, time }) => [index, time])), upTo);
  }
  return true;
}

function flush({ spool, steps }: Round, tag?: string): void {
  if (steps.length > 0) spool.add(steps.splice(0), tag);
}

/** Reads one page. Returns the gateway's last index. */
async function readEntries(round: Round): Promise<number> {
  const path = `/v1/entries?typed=1&limit=${pageSize}&from=${round.position + 1}`;
  const page = await round.gateway.json<Page>(path).catch((error: unknown) => {
    if (isGone(error) && Number(error.problem.first) > round.position + 1)
      return { lost: Number(error.problem.first) - 1 };
    throw error;
  });
  if ("lost" in page) {
    const lack = `the gateway no longer has entries ${round.position + 1} to ${page.lost}`;
    if (!round.skipsMissing)
      throw new Error(`${lack}; add them with juno gateway import, or do without their events: --skip-missing`);
    round.warn(`${lack}: their events are missing here`);
    round.position = page.lost;
    if (round.allReadAt < page.lost) await readAllTables(round, page.lost);
    return round.until;
  }
  for (const entry of page.entries) {
    // The round is complete here, and a further entry could make it read all tables once more.
    if (round.allReadAt > 0 && round.position >= round.until) break;
    await readEntry(round, entry, entry.index > (page.timedUpTo ?? entry.index));
  }
  flush(round);
  round.onRead?.(round.position);
  return page.last;
}

async function readEntry(round: Round, entry: Entry, mayGetTime: boolean): Promise<void> {
  const { index, time, published, cut, cutEvents, events = [], rows = [] } = entry;
  const isNews = (path: string): boolean => path !== demoPath && index > (round.readAt.get(path) ?? 0);
  if (cutEvents) {
    const lack = `the events of entry ${index} were too long, and the nodes kept only a part`;
    if (!round.skipsMissing) throw new Error(`${lack}; to do without the rest, add --skip-missing`);
    round.warn(lack);
  }
  if (published !== undefined) {
    if (isNews(published)) await readTables(round, published, index);
  } else if (cut && index > round.allReadAt) await readAllTables(round, index);
  for (const { module, table, key, after } of rows) {
    if (!isNews(module)) continue;
    const described = await describe(round, module, index);
    // Its types may be those of a later version, whose publication has to be part of this round.
    round.until = Math.max(round.until, described.index);
    round.steps.push(
      after === null
        ? { do: "remove", table: { kind: "table", name: `${module}.${table}` }, id: JSON.stringify(key) }
        : rowStep(described, table, index, { key, value: after }),
    );
  }
  for (const [position, event] of events.entries()) {
    const step = eventStep((await describe(round, event.module, index)).module, event, entry, position);
    round.steps.push(step);
    if (time === undefined && mayGetTime) round.steps.push({ do: "awaitTime", table: step.table, index });
  }
  round.position = index;
}

async function describe({ gateway, modules }: Mirror, path: string, atLeast: number): Promise<Described> {
  const known = modules.get(path);
  if (known !== undefined) return known;
  type Answer = { index: number; interface: ModuleInterface };
  const { index, interface: module } = await gateway.json<Answer>(`/v1/modules/${path}?atLeast=${atLeast}`);
  const { tables, shapes } = module;
  const columns = new Map(tables.map((table) => [table.name, cellColumns(columnsOf(table, shapes), shapes)]));
  const described = { index, module, columns };
  modules.set(path, described);
  return described;
}

/** The outcomes of the demo's commands list no rows of its module, so that is left out. */
async function readAllTables(round: Round, atLeast: number): Promise<void> {
  type Answer = { index: number; modules: { path: string }[] };
  const { index, modules } = await round.gateway.json<Answer>(`/v1/modules?atLeast=${atLeast}`);
  // Pages of later states extend the round, so a steady stream of shortened outcomes would never let it end.
  const at = round.allReadAt > 0 ? index : undefined;
  for (const { path } of modules.filter((one) => one.path !== demoPath)) await readTables(round, path, index, at);
  round.allReadAt = index;
  round.until = Math.max(round.until, index);
}

/** The rows are of index `at` if the gateway still knows that state. An upgrade or a restart ends a listing. */
async function readTables(round: Round, path: string, atLeast: number, at?: number): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await listTables(round, path, atLeast, attempt === 1 ? at : undefined);
    } catch (error) {
      if (!isGone(error) || attempt === listingsMax) throw error;
    }
  }
}

async function listTables(round: Round, path: string, atLeast: number, at: number | undefined): Promise<void> {
  const { gateway, steps } = round;
  flush(round);
  if (round.readAt.has(path)) round.spool.drop(path);
  round.modules.delete(path);
  const described = await describe(round, path, atLeast);
  const namesOf = (fields: readonly { readonly name: string }[]): string[] => fields.map(({ name }) => name);
  round.readAt.set(path, at ?? described.index);
  for (const [table, columns] of described.columns) {
    const name = `${path}.${table}`;
    steps.push({ do: "reset", table: { kind: "table", name }, fields: namesOf(columns) });
    for await (const { index, rows } of pagesOf(gateway, name, { limit: pageSize, atLeast: described.index, at })) {
      steps.push(...rows.map((row) => rowStep(described, table, index, row)));
      flush(round, path);
      round.until = Math.max(round.until, index);
    }
  }
  const { events, shapes } = described.module;
  for (const { name, fields } of events) {
    const table = { kind: "event", name: `${path}.${name}` } as const;
    steps.push({
      do: "ensure",
      table,
      fields: [...namesOf(cellColumns(fields.map(columnOfEvent), shapes)), timeField],
    });
  }
  if (round.isMigration) steps.push(...conversionsOf(described.module));
  flush(round);
}

function rowStep({ module, columns }: Described, table: string, index: number, row: JsonRow): Step {
  const cells = new Map(columns.get(table)?.map(({ name, read }) => [name, read(row)]));
  return {
    do: "put",
    table: { kind: "table", name: `${module.path}.${table}` },
    index,
    id: JSON.stringify(row.key),
    cells,
  };
}

function columnOfEvent(field: Field): Field & { readonly read: (fields: JsonFields) => ReturnType<typeof memberOf> } {
  return { ...field, read: (fields) => memberOf(fields, field.name) };
}

function eventStep(
  { events, shapes }: ModuleInterface,
  event: ContractEvent,
  { index, time }: Entry,
  position: number,
): Step {
  const declared = events.find(({ name }) => name === event.name)?.fields;
  // The newest version may lack a field of an earlier event.
  const fields = Object.entries(event.fields).map(
    ([name, value]): Field =>
      declared?.find((one) => one.name === name) ?? {
        name,
        shape: { of: typeof value === "string" && fractionForm.test(value) ? "Rat" : "Text" },
      },
  );
  const columns = cellColumns(fields.map(columnOfEvent), shapes);
  const cells = new Map(columns.map(({ name, read }) => [name, read(event.fields)]));
  cells.set(timeField, time ?? null);
  return { do: "put", table: { kind: "event", name: `${event.module}.${event.name}` }, index, id: position, cells };
}
