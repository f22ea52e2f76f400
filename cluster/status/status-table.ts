/** The status of a cluster's nodes as a table for people. */

import { stripVTControlCharacters } from "node:util";
import { resultsMemoryMax } from "../../actors/applier/results-memory.ts";
import { juno } from "../../config/juno-command.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { stateFaults } from "../http/readiness.ts";
import { expiryWarning } from "../tls/expiry.ts";
import { clockWarning } from "./clock-warning.ts";
import type { NodeStatus } from "./node-status.ts";
import { sharedProcessLines } from "./shared-process-lines.ts";
import { showBytes } from "./show-bytes.ts";
import { adviceOnSlowness } from "./slowness.ts";

export type StatusRow = {
  readonly name: string;
  /** Undefined if the node does not answer. */
  readonly status?: NodeStatus | undefined;
  /** An earlier status of the same node, for computing rates; without it they are averages since the node's start. */
  readonly before?: NodeStatus | undefined;
  /** How often the launcher has restarted it. */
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
  /** `highest` is the highest commit index of all rows. */
  readonly cell: (row: StatusRow, status: NodeStatus, highest: number) => string;
};

const columns: readonly Column[] = [
  { title: "NODE", rank: 0, cell: ({ name }) => name },
  { title: "ROLE", rank: 0, cell: (_, status) => roleOf(status) },
  { title: "TERM", rank: 1, right: true, cell: (_, { term }) => String(term) },
  { title: "LEADER", rank: 4, right: true, cell: (_, { leader }) => (leader === null ? "-" : String(leader)) },
  { title: "COMMIT", rank: 0, right: true, cell: (_, { commitIndex }) => String(commitIndex) },
  { title: "BEHIND", rank: 4, right: true, cell: (_, { commitIndex }, highest) => String(highest - commitIndex) },
  { title: "APPLIED", rank: 5, right: true, cell: (_, { appliedIndex }) => String(appliedIndex) },
  { title: "LOG FROM", rank: 5, right: true, cell: (_, { logFrom }) => String(logFrom ?? 1) },
  { title: "LOG HASH", rank: 3, cell: (_, { logHash }) => logHash.slice(0, 8) || "-" },
  { title: "CMD/S", rank: 1, right: true, cell: (row, status) => throughput(row.before, status)?.toFixed(0) ?? "-" },
  { title: "CPU", rank: 1, right: true, cell: (row, status) => `${cpuPercent(row.before, status).toFixed(0)}%` },
  { title: "MEMORY", rank: 4, right: true, cell: (_, { rssBytes }) => `${(rssBytes / 2 ** 20).toFixed(0)}M` },
  { title: "VERSION", rank: 5, cell: (_, { version }) => version ?? "-" },
  { title: "LAYOUT", rank: 7, cell: (_, { layout }) => layout ?? "-" },
  { title: "MAILBOX", rank: 3, right: true, cell: (_, { mailboxes }) => fullest(mailboxes) },
  { title: "REJECTS", rank: 6, right: true, cell: (_, { rejects }) => String(sum(Object.values(rejects))) },
  {
    title: "PEERS",
    rank: 2,
    right: true,
    cell: (_, { peers }) => `${peers.filter((it) => it.connected).length}/${peers.length}`,
  },
  { title: "UP", rank: 6, right: true, cell: (_, { uptimeMs }) => duration(uptimeMs) },
  {
    title: "RESTARTS",
    rank: 2,
    right: true,
    cell: ({ restarts }) => (restarts === undefined ? "-" : String(restarts)),
  },
];

/** Columns that are still useful if they are some seconds old. */
const lasting: ReadonlySet<string> = new Set(["TERM", "COMMIT", "APPLIED"]);

function roleOf({ role: votes, membership = "validator", busy = [], stuck, starting }: NodeStatus): string {
  const role = membership === "validator" ? votes : membership;
  if (starting !== undefined) return `starting ${Math.floor((100 * starting.applied) / Math.max(1, starting.total))}%`;
  if (stuck !== undefined) return `${role}, stuck`;
  return busy.length === 0 ? role : `${role}, busy`;
}

const gap = "  ";
const sgr = { bold: 1, red: 31, green: 32, yellow: 33, blue: 34 } as const;

/** The table, without a line end at its end: titles, a line for each node, then silent peers and contradictions. */
export function renderStatusTable(rows: readonly StatusRow[], options: TableOptions = {}): string {
  const highest = Math.max(0, ...rows.map(({ status }) => status?.commitIndex ?? 0));
  const cells = rows.map((row) => columns.map((column) => cellOf(column, row, highest)));
  const widths = columns.map(({ title }, i) => Math.max(title.length, ...cells.map((line) => line[i]?.length ?? 0)));
  const shown = fitting(widths, useful(rows), options.width ?? Number.POSITIVE_INFINITY);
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
  const further = [
    ...sharedProcessLines(rows),
    ...configurations(rows),
    ...keptResults(rows),
    ...quotas(rows).map((text) => (text.startsWith("WARNING") ? paint(text, "yellow") : text)),
    ...[...certificates(rows), ...clocks(rows), ...handOvers(rows)].map((text) => paint(text, "yellow")),
    ...[...silences(rows), ...prunings(rows)].map((text) => paint(text, "yellow")),
    ...[...contradictions(rows), ...faults(rows), ...departures(rows), ...laggards(rows)].map((text) =>
      paint(text, "red"),
    ),
  ];
  return [titles, ...body, ...further].join("\n");
}

/** Entries applied per second since an earlier status of the same process; undefined without one. */
export function throughput(before: NodeStatus | undefined, now: NodeStatus): number | undefined {
  const ms = elapsedMs(before, now);
  return before === undefined || ms === undefined ? undefined : ((now.appliedIndex - before.appliedIndex) * 1000) / ms;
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
  if (column.title === "ROLE") return printable(row.note ?? "no answer");
  if (row.last !== undefined && lasting.has(column.title)) return printable(column.cell(row, row.last, highest));
  return column.title === "RESTARTS" && row.restarts !== undefined ? String(row.restarts) : "-";
}

/** Names and hashes come from another process, and must not control the terminal. */
function printable(text: string): string {
  return stripVTControlCharacters(text).replace(/\p{Cc}/gu, "");
}

/** The columns in which any row says something. */
function useful(rows: readonly StatusRow[]): readonly number[] {
  const hidden = new Set<string>();
  if (rows.every(({ restarts }) => restarts === undefined)) hidden.add("RESTARTS");
  if (rows.every(({ status }) => (status?.logFrom ?? 1) === 1)) hidden.add("LOG FROM");
  return columns.flatMap(({ title }, i) => (hidden.has(title) ? [] : i));
}

function fitting(widths: readonly number[], of: readonly number[], width: number): readonly number[] {
  let shown = of;
  const rankOf = (i: number) => columns[i]?.rank ?? 0;
  while (sum(shown.map((i) => (widths[i] ?? 0) + gap.length)) - gap.length > width) {
    const last = Math.max(...shown.map(rankOf));
    if (last === 0) break;
    shown = shown.filter((i) => rankOf(i) < last);
  }
  return shown;
}

function colourOf({ status }: StatusRow): keyof typeof sgr | undefined {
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

function painted(text: string, colour: keyof typeof sgr | undefined): string {
  return colour === undefined ? text : `\u001b[${sgr[colour]}m${text}\u001b[0m`;
}

/** An idle cluster's nodes hear each other several times a second. */
const silentMsMin = 3_000;

/** A line for each node that others have not heard: a broken network may do this without closing connections. */
function silences(rows: readonly StatusRow[]): string[] {
  const known = rows.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const silent = known.flatMap(({ name, peers }) =>
    peers.flatMap(({ id, silentMs = 0 }) => (silentMs < silentMsMin ? [] : [{ id, silentMs, by: name }])),
  );
  return [...Map.groupBy(silent, ({ id }) => id)].map(([id, all]) => {
    const name = known.find((it) => it.id === id)?.name ?? `node ${id}`;
    const since = duration(Math.min(...all.map(({ silentMs }) => silentMs)));
    return `${printable(name)} not heard for ${since} by ${all.map(({ by }) => printable(by)).join(", ")}`;
  });
}

/** The newest configuration that a node reports, unless the cluster began with it; read-only mode; old rules. */
function configurations(rows: readonly StatusRow[]): string[] {
  const known = rows.flatMap(({ status }) => (status?.configurationIndex === undefined ? [] : [status]));
  const newest = known.sort((a, b) => (b.configurationIndex ?? 0) - (a.configurationIndex ?? 0))[0];
  if (newest === undefined) return [];
  const { configurationIndex = 0, readOnly = "", rules = newestRules } = newest;
  const risk = rules < 3 ? "assets in contracts are not safe" : "the ledger has known faults (SECURITY.md)";
  const oldRules = `WARNING: under rules ${rules}, ${risk}. Next: ${juno} rules ${newestRules}`;
  return [
    ...(configurationIndex <= 1 ? [] : [`configuration of entry ${configurationIndex}`]),
    ...(readOnly === "" ? [] : [`READ-ONLY: ${printable(readOnly)}`]),
    ...(rules < newestRules ? [oldRules] : []),
  ];
}

function certificates(rows: readonly StatusRow[]): string[] {
  return rows.flatMap(({ name, status }) => {
    const warning = expiryWarning(status?.tlsExpiresMs ?? Number.POSITIVE_INFINITY);
    return warning === undefined ? [] : [`WARNING: ${printable(name)}: ${warning}`];
  });
}

function clocks(rows: readonly StatusRow[]): string[] {
  return rows.flatMap(({ name, status }) =>
    status?.clockAheadMs === undefined ? [] : [`WARNING: ${printable(name)}: ${clockWarning(status.clockAheadMs)}`],
  );
}

/** One or two may have replaced a slow leader. */
const handOversAdvised = 3;

function handOvers(rows: readonly StatusRow[]): string[] {
  const count = Math.max(0, ...rows.map(({ status }) => status?.recentHandOvers ?? 0));
  if (count < handOversAdvised) return [];
  return [
    `WARNING: late commands have changed the leader ${count} times in the last minutes`,
    printable(adviceOnSlowness(rows.map(({ status }) => status).filter((status) => status !== undefined))),
  ];
}

/** Shown from the size on at which results go to a file that no listing of the data folder has. */
function keptResults(rows: readonly StatusRow[]): string[] {
  const most = (name: string): number => Math.max(0, ...rows.map(({ status }) => status?.counters.store?.[name] ?? 0));
  const bytes = most("keptResultsBytes");
  if (bytes < resultsMemoryMax) return [];
  return [
    `results kept for repeated requests take ${Math.round(bytes / 2 ** 20)} MiB; the next checkpoint is at index ${most("nextCheckpointIndex")}`,
  ];
}

/** The same share as in the alert JunoQuotaNearlyUsed. */
const quotaWarned = 0.8;
const quotaShown = 0.01;

/** A warning for each client near its quota, or else the client that is closest to it, unless it is far away. */
function quotas(rows: readonly StatusRow[]): string[] {
  const [newest] = rows.flatMap(({ status }) => status ?? []).sort((a, b) => b.appliedIndex - a.appliedIndex);
  return (newest?.quotas ?? []).flatMap(({ client, usedBytes, quotaBytes }, place) => {
    const use = printable(`client ${client} uses ${showBytes(usedBytes)} of its quota of ${showBytes(quotaBytes)}`);
    if (usedBytes > quotaWarned * quotaBytes) return `WARNING: ${use}. See: ${juno} quota`;
    return place === 0 && usedBytes >= quotaShown * quotaBytes ? use : [];
  });
}

/** Nodes that have not applied entries which were committed seconds ago. */
function laggards(rows: readonly StatusRow[]): string[] {
  return rows.flatMap(({ status }) => {
    if (status?.catchUp?.isBehind !== true) return [];
    const { name, appliedIndex, commitIndex } = status;
    const { stage, knownIndex } = status.catchUp;
    const progress = `at index ${appliedIndex} of ${knownIndex ?? commitIndex}, fetched up to ${commitIndex}`;
    return [printable(`${name} is behind: ${progress} (${stage})`)];
  });
}

function faults(rows: readonly StatusRow[]): string[] {
  return rows.flatMap(({ name, status }) =>
    status === undefined ? [] : stateFaults(status).map(({ detail }) => printable(`${name}: ${detail}`)),
  );
}

/** Why a node has left the others. */
function departures(rows: readonly StatusRow[]): string[] {
  return rows.flatMap(({ status }) => {
    if (status?.left === undefined) return [];
    const { index, ownHash, agreedHash, dump } = status.left;
    const hashes = ownHash === "" ? "" : ` (${ownHash.slice(0, 8)}, agreed on: ${agreedHash.slice(0, 8)})`;
    const kept = dump === "" ? "" : `, kept in ${dump}`;
    const text = `${status.name} HAS LEFT: its state diverged at index ${index}${hashes}${kept}. Next: replace its machine or Juno's version, then ${juno} rejoin`;
    return [printable(text)];
  });
}

/** A warning if the oldest entries are in no node's log: then only archives have them. */
function prunings(rows: readonly StatusRow[]): string[] {
  const serving = rows.flatMap(({ status }) => (status === undefined || status.left !== undefined ? [] : [status]));
  const first = Math.min(...serving.map(({ logFrom = 1 }) => logFrom));
  if (first === 1 || first === Number.POSITIVE_INFINITY) return [];
  return [
    `no node has the whole log: entries up to ${first - 1} are only in archives or a predecessor's ledger, so keep these`,
  ];
}

/** Nodes with different hashes at the same index, which a ledger must never have. */
export function contradictions(rows: readonly StatusRow[]): string[] {
  const known = rows.flatMap(({ status }) => (status === undefined ? [] : [status]));
  return [
    ...differences("logs", known, (it) => [it.commitIndex, it.logHash]),
    ...differences("states", known, (it) => [it.appliedIndex, it.stateHash]),
  ];
}

function differences(
  what: string,
  known: readonly NodeStatus[],
  pointOf: (status: NodeStatus) => readonly [number, string],
): string[] {
  // A brief status has no hash of the state.
  const hashed = known.filter((it) => pointOf(it)[1] !== "");
  return [...Map.groupBy(hashed, (it) => pointOf(it)[0])]
    .filter(([, group]) => new Set(group.map((it) => pointOf(it)[1])).size > 1)
    .map(([index, group]) => {
      const hashes = group.map((it) => `${printable(it.name)} ${printable(pointOf(it)[1].slice(0, 8))}`);
      return `DIFFERENT ${what.toUpperCase()} at index ${index}: ${hashes.join(", ")}`;
    });
}

function fullest(mailboxes: NodeStatus["mailboxes"]): string {
  const shares = Object.values(mailboxes).map(({ depth, max }) => (max === 0 ? 0 : depth / max));
  return `${(100 * Math.max(0, ...shares)).toFixed(0)}%`;
}

function duration(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m${String(seconds % 60).padStart(2, "0")}s`;
  return `${Math.floor(seconds / 3600)}h${String(Math.floor((seconds % 3600) / 60)).padStart(2, "0")}m`;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
