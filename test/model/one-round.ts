/**
 * A small model of a rule that Juno does not have (docs/decisions/0022-one-round-commit.md): an entry is committed after
 * one round if all n validators acknowledge it. Three honest nodes and a liar, which may lead every term.
 *
 * A log is a text such as "a1b2": the commands a and b, first appended in terms 1 and 2.
 */
import type { Random } from "../sim/random.ts";
import { createNumbering, unorderedKey } from "./numbering.ts";

export type Point = { readonly term: number; readonly log: string };

/** Claims of a voter in its vote: the last log it acknowledged, and its lock. */
type Report = { readonly acknowledged: Point; readonly lock: Point };

type Node = Report & {
  readonly term: number;
  /** By term: its vote, the longest log that it acknowledged, and the log that it sent a commit vote for. */
  readonly reports: readonly (Report | null)[];
  readonly acks: readonly (string | null)[];
  readonly votes: readonly (string | null)[];
};
export type World = readonly Node[];
export type Move = { readonly text: string; readonly world: World };

/** Which log a new leader has to extend. The broken ones show that the search finds faults. */
export type Rule = {
  /** How many of Q reports must acknowledge a log so that it may have been committed in one round. */
  readonly support: number;
  /** Where the supported log and the lock differ, the higher term wins: that of the supported log where they part, or at
   * its end; or the lock always wins. */
  readonly termOf: "parting" | "end" | "lock";
};
export type Bounds = { readonly termMax: number; readonly lengthMax: number };

const [faulty, quorum] = [1, 3];
export const soundRule: Rule = { support: quorum - faulty, termOf: "parting" };

const nothing: Point = { term: 0, log: "" };
const noTerms = [null, null, null, null, null];
export const firstWorld: World = Array.from({ length: 3 }, () => ({
  term: 0,
  acknowledged: nothing,
  lock: nothing,
  reports: noTerms,
  acks: noTerms,
  votes: noTerms,
}));

const isAbove = (a: Point, b: Point): boolean => a.term > b.term || (a.term === b.term && a.log.length > b.log.length);

const prefixesByLog = new Map<string, readonly string[]>();

function prefixesOf(log: string): readonly string[] {
  const prefixes =
    prefixesByLog.get(log) ?? Array.from({ length: log.length / 2 + 1 }, (_, count) => log.slice(0, 2 * count));
  prefixesByLog.set(log, prefixes);
  return prefixes;
}

/** In the order of their first appearance. */
function allPrefixesOf(logs: readonly string[]): Set<string> {
  const all = new Set<string>();
  for (const log of logs) for (const prefix of prefixesOf(log)) all.add(prefix);
  return all;
}

const known = (logs: readonly (string | null | undefined)[]): string[] => logs.filter((log) => typeof log === "string");

/** The log that a leader has to extend, given Q reports. */
export function baseOf(reports: readonly Report[], rule: Rule): string {
  const lock = reports.map((one) => one.lock).reduce((a, b) => (isAbove(b, a) ? b : a));
  const termOf = (log: string): number | undefined => {
    const terms = reports.filter((one) => one.acknowledged.log.startsWith(log)).map((one) => one.acknowledged.term);
    return terms.sort((a, b) => b - a)[rule.support - 1];
  };
  const supported = reports
    .flatMap((one) => prefixesOf(one.acknowledged.log))
    .filter((log) => termOf(log) !== undefined)
    .reduce((a, b) => (b.length > a.length ? b : a), "");
  if (lock.log.startsWith(supported)) return lock.log;
  if (supported.startsWith(lock.log)) return supported;
  if (rule.termOf === "lock") return lock.log;
  const parting = prefixesOf(supported).find((log) => !lock.log.startsWith(log)) ?? supported;
  return (termOf(rule.termOf === "end" ? supported : parting) ?? 0) > lock.term ? supported : lock.log;
}

/** The points that have a replication certificate, with the liar's signature. */
function replicated(world: World, termMax: number): Point[] {
  const points: Point[] = [];
  for (let term = 1; term <= termMax; term++) {
    const logs = known(world.map((node) => node.acks[term]));
    for (const log of allPrefixesOf(logs)) {
      if (log !== "" && logs.filter((one) => one.startsWith(log)).length >= quorum - faulty) points.push({ term, log });
    }
  }
  return points;
}

/** All logs committed in one round, which takes every node, or in two. */
export function committed(world: World): string[] {
  const logs = new Set<string>();
  for (const [term] of noTerms.entries()) {
    const acks = known(world.map((node) => node.acks[term]));
    const votes = known(world.map((node) => node.votes[term]));
    for (const log of allPrefixesOf(acks)) {
      if (acks.filter((one) => one.startsWith(log)).length === world.length) logs.add(log);
    }
    for (const log of votes) if (votes.filter((one) => one.startsWith(log)).length >= quorum - faulty) logs.add(log);
  }
  return [...logs];
}

/** Two committed logs of which neither continues the other; undefined where there are none. */
export function fork(world: World): string | undefined {
  const logs = committed(world);
  for (const a of logs) for (const b of logs) if (!a.startsWith(b) && !b.startsWith(a)) return `${a} and ${b}`;
  return undefined;
}

const textOfPoint = ({ term, log }: Point): string => `${term}${log}`;
const textOfReport = (report: Report | null): string =>
  report === null ? "-" : `${textOfPoint(report.acknowledged)}/${textOfPoint(report.lock)}`;

/** Many worlds have the same reports, logs and certificates. */
const basesByRule = new WeakMap<Rule, Map<string, ReadonlySet<string>>>();

/** The logs that some quorum of votes lets a leader of the term extend. */
function basesOf(world: World, term: number, rule: Rule, certified: readonly Point[]): ReadonlySet<string> {
  const reports = world.flatMap((node) => node.reports[term] ?? []);
  const logs = [...allPrefixesOf(known(world.flatMap((node) => node.acks)))];
  const locks = [nothing, ...certified.filter((point) => point.term < term)];
  const key = `${term} ${reports.map(textOfReport)} ${logs.length} ${logs} ${locks.map(textOfPoint)}`;
  const cache = basesByRule.get(rule) ?? new Map<string, ReadonlySet<string>>();
  const bases = cache.get(key) ?? basesFrom(reports, logs, locks, term, rule);
  basesByRule.set(rule, cache.set(key, bases));
  return bases;
}

/** The liar reports whatever helps it: any of the logs in any earlier term, and any of the locks. */
function basesFrom(
  reports: readonly Report[],
  logs: readonly string[],
  locks: readonly Point[],
  term: number,
  rule: Rule,
): Set<string> {
  const bases = new Set<string>();
  if (reports.length === quorum) bases.add(baseOf(reports, rule));
  const claims = [nothing];
  for (let claimed = 1; claimed < term; claimed++) for (const log of logs) claims.push({ term: claimed, log });
  for (const [i, one] of reports.entries()) {
    for (const other of reports.slice(i + 1)) {
      for (const acknowledged of claims) {
        for (const lock of locks) bases.add(baseOf([one, other, { acknowledged, lock }], rule));
      }
    }
  }
  return bases;
}

export function movesOf(world: World, rule: Rule, { termMax, lengthMax }: Bounds): Move[] {
  const moves: Move[] = [];
  const certified = replicated(world, termMax);
  const bases: ReadonlySet<string>[] = [];
  for (const [id, node] of world.entries()) {
    const add = (text: string, change: Partial<Node>): void =>
      void moves.push({ text: `node ${id} ${text}`, world: world.with(id, { ...node, ...change }) });
    const { term, lock, acknowledged } = node;
    for (let next = term + 1; next <= termMax; next++) {
      add(`votes in term ${next}`, { term: next, reports: node.reports.with(next, { acknowledged, lock }) });
    }
    for (const point of certified) {
      if (point.term > term || !isAbove(point, lock)) continue;
      const votes = point.term === term ? node.votes.with(term, point.log) : node.votes;
      add(`locks ${point.log} of term ${point.term}`, { lock: point, votes });
    }
    const before = node.acks[term] ?? "";
    if (term === 0) continue;
    bases[term] ??= basesOf(world, term, rule, certified);
    for (const base of bases[term]) {
      const start = before.startsWith(base) ? before : base;
      for (const log of [start, `${start}a${term}`, `${start}b${term}`]) {
        if (log === before || !log.startsWith(before) || log.length > 2 * lengthMax) continue;
        add(`acknowledges ${log}`, { acknowledged: { term, log }, acks: node.acks.with(term, log) });
      }
    }
  }
  return moves;
}

function textOf({ term, acknowledged, lock, reports, acks, votes }: Node): string {
  let text = `${term} ${textOfReport({ acknowledged, lock })}`;
  for (let at = 0; at < reports.length; at++) {
    text += ` ${textOfReport(reports[at] ?? null)},${acks[at] ?? "-"},${votes[at] ?? "-"}`;
  }
  return text;
}

/** Visits every world within the bounds; returns their number, and the first fork. */
export function exploreAll(rule: Rule, bounds: Bounds): { worlds: number; fork: string | undefined } {
  const numberOf = createNumbering();
  const numbersOf = (world: World): number[] => world.map((node) => numberOf(textOf(node)));
  const seen = new Set([unorderedKey(numbersOf(firstWorld))]);
  const open = [firstWorld];
  for (let world = open.pop(); world !== undefined; world = open.pop()) {
    const found = fork(world);
    if (found !== undefined) return { worlds: seen.size, fork: found };
    const [before, numbers] = [world, numbersOf(world)];
    for (const next of movesOf(world, rule, bounds)) {
      // Honest nodes have equal roles: worlds that differ in their order only are one.
      const key = unorderedKey(
        next.world.map((node, id) => (node === before[id] ? numbers[id] : undefined) ?? numberOf(textOf(node))),
      );
      if (seen.has(key)) continue;
      seen.add(key);
      open.push(next.world);
    }
  }
  return { worlds: seen.size, fork: undefined };
}

/** Follows random moves from the start, again and again; returns the moves to the first fork. */
export function wander(rule: Rule, bounds: Bounds, random: Random, walks: number): string[] | undefined {
  for (let walk = 0; walk < walks; walk++) {
    const path: string[] = [];
    for (let world = firstWorld; ;) {
      const moves = movesOf(world, rule, bounds);
      const move = moves[random.between(0, moves.length - 1)];
      if (move === undefined) break;
      world = move.world;
      path.push(move.text);
      const found = fork(world);
      if (found !== undefined) return [...path, `${found} are both committed`];
    }
  }
  return undefined;
}
