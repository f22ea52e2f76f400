/** The status of a cluster's nodes as a table for people. */

import { styleText } from "node:util";
import { busiestThread, fullestMailbox, namedShare } from "./bottleneck.ts";
import type { NodeStatus } from "./node-status.ts";
import { printable } from "./printable.ts";
import { showDuration } from "./show-duration.ts";
import { statusWarnings } from "./status-warnings.ts";

export type StatusRow = {
  readonly name: string;
  /** Lets other nodes' warnings name it while it gives no status. */
  readonly id?: number | undefined;
  /** Undefined if the node does not answer. */
  readonly status?: NodeStatus | undefined;
  /** An earlier status of the same node, for its processor use; without it that is the average since the node's start. */
  readonly before?: NodeStatus | undefined;
  /** Entries that it commits per second, if it has been watched. */
  readonly rate?: number | undefined;
  /** How often the launcher has restarted it. Absent if no launcher watches it. */
  readonly restarts?: number;
  /** Shown in place of the role if the node does not answer, such as `busy`. */
  readonly note?: string;
  /** The last status of such a node. */
  readonly last?: NodeStatus | undefined;
};

type TableOptions = {
  readonly colour?: boolean;
  /** Width of the screen in characters; the least useful columns are left out if the table is wider. */
  readonly width?: number;
};

type Column = {
  readonly title: string;
  readonly right?: true;
  /** Columns of a higher rank are left out first. */
  readonly rank: number;
  /** The width that it keeps free, so that other columns do not come and go on a live screen when its text changes. */
  readonly reserved?: number;
  /** `highest` is the highest commit index of all rows. */
  readonly cell: (row: StatusRow, status: NodeStatus, highest: number) => string;
};

const nameColumn: Column = { title: "NODE", rank: 0, cell: ({ name }) => name };

const stateColumns: readonly Column[] = [
  nameColumn,
  { title: "ROLE", rank: 0, cell: (_, status) => roleOf(status) },
  { title: "TERM", rank: 1, right: true, cell: (_, { term }) => String(term) },
  { title: "LEADER", rank: 4, right: true, cell: (_, { leader }) => (leader === null ? "-" : String(leader)) },
  { title: "COMMIT", rank: 0, right: true, cell: (_, { commitIndex }) => String(commitIndex) },
  { title: "BEHIND", rank: 4, right: true, cell: (_, { commitIndex }, highest) => String(highest - commitIndex) },
  { title: "APPLIED", rank: 5, right: true, cell: (_, { appliedIndex }) => String(appliedIndex) },
  { title: "LOG FROM", rank: 5, right: true, cell: (_, { logFrom }) => String(logFrom ?? 1) },
  { title: "LOG HASH", rank: 3, cell: (_, { logHash }) => logHash.slice(0, 8) || "-" },
  { title: "CMD/S", rank: 1, right: true, cell: ({ rate }) => rate?.toFixed(0) ?? "-" },
  { title: "CPU", rank: 1, right: true, cell: (row, status) => `${cpuPercent(row.before, status).toFixed(0)}%` },
  { title: "MEMORY", rank: 4, right: true, cell: (_, { rssBytes }) => `${(rssBytes / 2 ** 20).toFixed(0)}M` },
  { title: "VERSION", rank: 5, cell: (_, { version }) => version ?? "-" },
  { title: "LAYOUT", rank: 7, cell: (_, { layout }) => layout ?? "-" },
  { title: "REJECTS", rank: 6, right: true, cell: (_, { rejects }) => String(sum(Object.values(rejects))) },
  {
    title: "PEERS",
    rank: 2,
    right: true,
    cell: (_, { peers }) => `${peers.filter((it) => it.connected).length}/${peers.length}`,
  },
  { title: "UP", rank: 6, right: true, cell: (_, { uptimeMs }) => showDuration(uptimeMs) },
  {
    title: "RESTARTS",
    rank: 2,
    right: true,
    cell: ({ restarts }) => (restarts === undefined ? "-" : String(restarts)),
  },
];

const loadColumns: readonly Column[] = [
  { title: "BUSIEST THREAD", rank: 3.1, reserved: 14, cell: (_, status) => namedShare(busiestThread(status)) },
  { title: "FULLEST MAILBOX", rank: 3.2, reserved: 27, cell: (_, status) => namedShare(fullestMailbox(status)) },
];

const allColumns: readonly Column[] = [...stateColumns, ...loadColumns];

/** Columns that are still useful if they are some seconds old. */
const lasting: ReadonlySet<string> = new Set(["TERM", "COMMIT", "APPLIED"]);

function roleOf({ role: votes, membership = "validator", busy = [], stuck, starting }: NodeStatus): string {
  const role = membership === "validator" ? votes : membership;
  if (starting !== undefined) return `starting ${Math.floor((100 * starting.applied) / Math.max(1, starting.total))}%`;
  if (stuck !== undefined) return `${role}, stuck`;
  return busy.length === 0 ? role : `${role}, busy`;
}

const gap = "  ";
type Colour = "bold" | "red" | "green" | "yellow" | "blue";

/** The table, without a line end at its end: titles, a line for each node, then silent peers and contradictions. */
export function renderStatusTable(rows: readonly StatusRow[], options: TableOptions = {}): string {
  const warnings = statusWarnings(rows).flatMap(({ texts, colour }) =>
    texts.map((text) => (options.colour === true ? painted(text, colour) : text)),
  );
  return [...wholeTableLines(rows, options), ...warnings].join("\n");
}

/** If the screen is too narrow for all columns, the load gets a table of its own. */
function wholeTableLines(
  rows: readonly StatusRow[],
  { width = Number.POSITIVE_INFINITY, ...rest }: TableOptions,
): string[] {
  if (tableLines(rows, {}).every((line) => line.length <= width)) return tableLines(rows, rest);
  const options = { ...rest, width };
  const state = tableLines(rows, options, stateColumns);
  const answering = rows.filter(({ status }) => status !== undefined);
  const load = loadColumns.map((column) => ({ ...column, reserved: 0 }));
  const second = tableLines(answering, options, [nameColumn, ...load]);
  const saysSomething = answering.length > 0 && second[0]?.includes(gap) === true;
  return saysSomething ? [...state, "", ...second] : state;
}

/** The titles, and a line for each row. */
export function tableLines(
  rows: readonly StatusRow[],
  options: TableOptions,
  columns: readonly Column[] = allColumns,
): string[] {
  const highest = Math.max(0, ...rows.map(({ status }) => status?.commitIndex ?? 0));
  const cells = rows.map((row) => columns.map((column) => cellOf(column, row, highest)));
  const widths = columns.map(({ title }, i) => Math.max(title.length, ...cells.map((line) => line[i]?.length ?? 0)));
  const shown = fitting(columns, widths, useful(columns, rows), options.width ?? Number.POSITIVE_INFINITY);
  const paint = options.colour === true ? painted : (text: string) => text;
  const line = (texts: readonly string[]) =>
    shown
      .map((i) =>
        columns[i]?.right ? (texts[i] ?? "").padStart(widths[i] ?? 0) : (texts[i] ?? "").padEnd(widths[i] ?? 0),
      )
      .join(gap)
      .trimEnd();
  const titles = paint(line(columns.map(({ title }) => title)), "bold");
  const body = rows.map((row, i) => paint(line(cells[i] ?? []), colourOf(row)));
  return [titles, ...body];
}

/** The text in the column ROLE. */
export function roleOfRow({ status, note = "no answer" }: StatusRow): string {
  return status === undefined ? note : roleOf(status);
}

/** Processor use since an earlier status of the same process, or since its start; 100 is one processor. */
export function cpuPercent(before: NodeStatus | undefined, now: NodeStatus): number {
  const ms = elapsedMs(before, now);
  if (before === undefined || ms === undefined) return (now.cpuMs * 100) / Math.max(1, now.uptimeMs);
  return ((now.cpuMs - before.cpuMs) * 100) / ms;
}

/** Measured by the node's own clock, so that late answers do not matter. */
function elapsedMs(before: NodeStatus | undefined, now: NodeStatus): number | undefined {
  const ms = before?.pid === now.pid ? now.uptimeMs - before.uptimeMs : 0;
  return ms > 0 ? ms : undefined;
}

function cellOf(column: Column, row: StatusRow, highest: number): string {
  if (row.status !== undefined) return printable(column.cell(row, row.status, highest));
  if (column.title === "NODE") return printable(row.name);
  if (column.title === "ROLE") return printable(roleOfRow(row));
  if (row.last !== undefined && lasting.has(column.title)) return printable(column.cell(row, row.last, highest));
  return column.title === "RESTARTS" && row.restarts !== undefined ? String(row.restarts) : "-";
}

/** The columns in which any row says something. */
function useful(columns: readonly Column[], rows: readonly StatusRow[]): readonly number[] {
  // Only the launcher watches nodes over time. One status gives no rate, and only the mean processor use since the node's start.
  const isWatched = rows.some(({ restarts }) => restarts !== undefined);
  const hidden = new Set<string>(isWatched ? [] : ["CMD/S", "CPU", "RESTARTS"]);
  if (rows.every(({ status }) => (status?.logFrom ?? 1) === 1)) hidden.add("LOG FROM");
  return columns.flatMap(({ title }, i) => (hidden.has(title) ? [] : i));
}

function fitting(
  columns: readonly Column[],
  widths: readonly number[],
  of: readonly number[],
  width: number,
): readonly number[] {
  let shown = of;
  const rankOf = (i: number) => columns[i]?.rank ?? 0;
  const widthOf = (i: number) => Math.max(widths[i] ?? 0, columns[i]?.reserved ?? 0);
  while (sum(shown.map((i) => widthOf(i) + gap.length)) - gap.length > width) {
    const last = Math.max(...shown.map(rankOf));
    if (last === 0) break;
    shown = shown.filter((i) => rankOf(i) < last);
  }
  return shown;
}

function colourOf({ status }: StatusRow): Colour | undefined {
  if (status === undefined || status.left !== undefined) return "red";
  if (status.starting !== undefined) return "yellow";
  switch (status.role) {
    case "leader":
      return "blue";
    case "candidate":
      return "yellow";
    case "follower":
      return "green";
  }
}

export function painted(text: string, colour: Colour | undefined): string {
  return colour === undefined ? text : styleText(colour, text, { validateStream: false });
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
