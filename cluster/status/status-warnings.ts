/** The notes and warnings below the table of a cluster's nodes. */

import { abstentionText } from "../../actors/abstention-text.ts";
import { resultsMemoryMax } from "../../actors/applier/results-memory.ts";
import { juno } from "../../config/juno-command.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { isValidator, stateFaults, stuckText } from "../http/readiness.ts";
import { expiryWarning } from "../tls/expiry.ts";
import type { Attendance } from "./attendance.ts";
import { clockWarning } from "./clock-warning.ts";
import type { Health } from "./health.ts";
import type { NodeStatus } from "./node-status.ts";
import { isCatchingUp } from "./position.ts";
import { printable } from "./printable.ts";
import { attendanceAt } from "./quorum-line.ts";
import { sharedProcessLines } from "./shared-process-lines.ts";
import { showBytes } from "./show-bytes.ts";
import { showDuration } from "./show-duration.ts";
import { adviceOnSlowness } from "./slowness.ts";
import type { StatusRow } from "./status-table.ts";

/** The lines of one kind. */
export type Warnings = { readonly texts: readonly string[]; readonly colour?: "yellow" | "red" };

/** Notes first, and the gravest last. */
export function statusWarnings(rows: readonly StatusRow[]): Warnings[] {
  const plain = (texts: readonly string[]): Warnings => ({ texts });
  const yellow = (texts: readonly string[]): Warnings => ({ texts, colour: "yellow" });
  const red = (texts: readonly string[]): Warnings => ({ texts, colour: "red" });
  const uses = quotas(rows);
  const known = statusesIn(rows);
  const nameOf = (id: number): string =>
    rows.find((row) => (row.status?.id ?? row.last?.id ?? row.id) === id)?.name ?? `node ${id}`;
  const attendance = attendanceAt(known, []);
  return [
    ...[sharedProcessLines(rows), ...configurations(rows).map((text) => [text]), keptResults(rows)].map(plain),
    plain(parts(rows, "ok")),
    uses.some((text) => text.startsWith("WARNING")) ? yellow(uses) : plain(uses),
    ...[certificates(rows), clocks(rows), abstentions(rows), handOvers(rows)].map(yellow),
    ...[silences(rows, nameOf), prunings(rows)].map(yellow),
    ...[parts(rows, "degraded"), stuckNodes(rows), brokenLinks(attendance, nameOf)].map(yellow),
    ...[cutOffs(attendance.cutOff, nameOf), stalls(rows, attendance)].map(yellow),
    red(liars(known, nameOf)),
    ...[contradictions(rows), faults(rows), departures(rows), laggards(rows)].map(red),
  ];
}

type NameOf = (id: number) => string;

/** The lines about lasting faults of nodes, for the console, the gravest first. Its cards already show nodes that are behind or have left. */
export function faultLines(rows: readonly StatusRow[], attendance: Attendance, nameOf: NameOf): string[] {
  return [
    ...liars(statusesIn(rows), nameOf),
    ...faults(rows),
    ...stalls(rows, attendance),
    ...cutOffs(attendance.cutOff, nameOf),
    ...brokenLinks(attendance, nameOf),
    ...stuckNodes(rows),
    ...parts(rows, "degraded"),
    ...silences(rows, nameOf),
    ...abstentions(rows),
    ...clocks(rows),
    ...certificates(rows),
  ].map((line) => line.replace(/^WARNING: /, ""));
}

function statusesIn(rows: readonly StatusRow[]): NodeStatus[] {
  return rows.map(({ status }) => status).filter((status) => status !== undefined);
}

/** One line for all nodes that have the same text. */
function nodeLines(
  rows: readonly StatusRow[],
  label: string,
  textsOf: (status: NodeStatus) => readonly string[],
): string[] {
  const reports = rows.flatMap(({ name, status }) => (status ? textsOf(status) : []).map((text) => ({ name, text })));
  return [...Map.groupBy(reports, ({ text }) => text)].map(
    ([text, nodes]) => `${label}: ${nameList(nodes.map(({ name }) => name))}: ${printable(text)}`,
  );
}

function parts(rows: readonly StatusRow[], wanted: Health["state"]): string[] {
  return nodeLines(rows, wanted === "ok" ? "note" : "WARNING", ({ health = [] }) =>
    health.filter(({ state }) => state === wanted).map(({ detail }) => detail),
  );
}

function stuckNodes(rows: readonly StatusRow[]): string[] {
  return nodeLines(rows, "WARNING", ({ stuck }) => (stuck === undefined ? [] : [stuckText(stuck)]));
}

function cutOffs(ids: readonly number[], nameOf: NameOf): string[] {
  if (ids.length === 0) return [];
  const subject = `${nameList(ids.map(nameOf))} ${ids.length === 1 ? "is" : "are"}`;
  return [
    `WARNING: ${subject} cut off from the other validators and cannot vote; check firewalls, [listen] peers and the [[peer]] addresses`,
  ];
}

function brokenLinks({ brokenLinks: pairs }: Attendance, nameOf: NameOf): string[] {
  if (pairs.length === 0) return [];
  const named = pairs.slice(0, namedMax).map((pair) => pair.map((id) => printable(nameOf(id))).join(" and "));
  const more = pairs.length > namedMax ? ` (and ${pairs.length - namedMax} more)` : "";
  return [
    `WARNING: the link is broken between ${named.join(", between ")}${more}; check firewalls and the [[peer]] addresses at both ends`,
  ];
}

/** Leaves out the nodes whose commands wait for a reason that has a line of its own. */
function stalls(rows: readonly StatusRow[], { cutOff, stop = "stalled" }: Attendance): string[] {
  const stalled = statusesIn(rows).filter(({ id, stalledMs }) => stalledMs !== undefined && !cutOff.includes(id));
  if (stalled.length === 0 || stop !== "stalled") return [];
  const waited = showDuration(Math.min(...stalled.map(({ stalledMs = 0 }) => stalledMs)));
  return [
    `WARNING: ${nameList(stalled.map(({ name }) => name))}: commands have waited for ${waited} without a commit; check the validators' logs and disks, and the network for lost packets`,
  ];
}

/** Evidence is kept forever, so the warning ends when the accused is no longer a validator. */
function liars(known: readonly NodeStatus[], nameOf: NameOf): string[] {
  const charges = known.flatMap((status) => {
    const validators = [...status.peers, ...(isValidator(status) ? [status] : [])].map(({ id }) => id);
    return (status.accused ?? []).filter((id) => validators.includes(id)).map((id) => ({ id, holder: status.name }));
  });
  return [...Map.groupBy(charges, ({ id }) => id)].map(([id, all]) => {
    const holders = nameList(all.map(({ holder }) => holder));
    return `WARNING: ${printable(nameOf(id))} has lied, according to evidence on ${holders}; keep that data, and see ${juno} member replace --help`;
  });
}

/** An idle cluster's nodes hear each other several times a second. */
const silentMsMin = 3_000;
/** More nodes than this are counted, since their names would not fit into a line. */
const namedMax = 7;

/** A line for each node that others have not heard: a broken network may do this without closing connections. */
function silences(rows: readonly StatusRow[], nameOf: NameOf): string[] {
  const known = rows.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const silent = known.flatMap(({ name, peers }) =>
    peers.flatMap(({ id, silentMs = 0 }) => (silentMs < silentMsMin ? [] : [{ id, silentMs, by: name }])),
  );
  const byNode = [...Map.groupBy(silent, ({ id }) => id).values()];
  const byListeners = [...Map.groupBy(byNode, (all) => all.map(({ by }) => by).join()).values()];
  const lines = byListeners.flatMap((nodes) => (nodes.length > namedMax ? [nodes.flat()] : nodes));
  return lines.map((all) => {
    const since = showDuration(Math.min(...all.map(({ silentMs }) => silentMs)));
    return `${nameList(all.map(({ id }) => nameOf(id)))} not heard for ${since} by ${nameList(all.map(({ by }) => by))}`;
  });
}

function nameList(names: readonly string[]): string {
  const distinct = [...new Set(names)].map(printable);
  return distinct.length > namedMax ? `${distinct[0]} and ${distinct.length - 1} others` : distinct.join(", ");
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

function abstentions(rows: readonly StatusRow[]): string[] {
  return statusesIn(rows)
    .filter(({ isAbstaining }) => isAbstaining === true)
    .map(({ name, term }) => `WARNING: ${printable(name)} ${abstentionText(term)}`);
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
    if (status?.catchUp === undefined || !isCatchingUp(status)) return [];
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
  const serving = statusesIn(rows).filter(({ left, starting }) => left === undefined && starting === undefined);
  const first = Math.min(...serving.map(({ logFrom = 1 }) => logFrom));
  if (first === 1 || first === Number.POSITIVE_INFINITY) return [];
  const unknown = rows.filter(({ status }) => status === undefined || status.starting !== undefined);
  if (unknown.length > 0) {
    const names = nameList(unknown.map(({ name }) => name));
    return [`the nodes that are ready lack entries up to ${first - 1}; ${names} may have them, but keep the archives`];
  }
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
      const sides = [...Map.groupBy(group, (it) => pointOf(it)[1]).values()].sort((a, b) => a.length - b.length);
      // A screen may cut a long list, so the nodes that differ from most come first.
      const listed = group.length > namedMax ? sides.flat() : group;
      const hashes = listed.map((it) => `${printable(it.name)} ${printable(pointOf(it)[1].slice(0, 8))}`);
      return `DIFFERENT ${what.toUpperCase()} at index ${index}: ${hashes.join(", ")}`;
    });
}
