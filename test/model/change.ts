/**
 * A small model of changes of the configuration (docs/internals/catching-up.md, Changes of the configuration). Each configuration has three
 * honest validators and a liar, which leads any term and signs anything. A node in several configurations has a seat in each.
 * Seats move independently, so the model covers equal, overlapping and separate sets of validators.
 *
 * A log is a text: "a", then the change "X" or its rival "b". Behind a change comes the next one or its rival "c", and behind the
 * last one "c" or "d".
 */
import { createNumbering, unorderedKey } from "./numbering.ts";

type Seat = {
  /** 0 until this node enters the configuration. It votes for a leader in each later term that it enters. */
  readonly term: number;
  /**
   * By term: the log of its last commit vote, or "". The latest one is its lock. Locks without such a vote would only narrow
   * what a leader may extend.
   */
  readonly votes: readonly string[];
  /** A crash took back its votes of terms below this one. Others have them. */
  readonly recalls: number;
  /** It knows that the change is committed, which ends this configuration for it. */
  readonly knows: boolean;
  /** Equal for seats in equal states. */
  readonly number: number;
};
type Side = {
  readonly seats: readonly Seat[];
  /** By term: the log with a replication certificate. A term has one chain, which only grows. */
  readonly replicated: readonly string[];
  /** Equal for equal seats in any order, and for equal certificates. */
  readonly seatsKey: number;
  readonly replicatedKey: number;
  readonly commits: Commits;
};
/** The logs that a side's own votes commit, and a number that is equal for equal logs. */
type Commits = { readonly logs: ReadonlySet<string>; readonly key: number };
/** The configurations, in their order: C, C' and C''. */
export type World = readonly Side[];
export type Move = { readonly text: string; readonly world: World };

/** The rules of a change. Each broken one shows that the search finds faults. */
export type Rules = {
  /** Honest validators acknowledge nothing after an uncommitted change. */
  readonly changeIsLast: boolean;
  /** Nor after a committed one: a node that knows of the commit no longer acts in the old configuration. */
  readonly commitCloses: boolean;
  /** Votes of one configuration do not count in the next. */
  readonly votesStayAtHome: boolean;
  /** A node votes in the next configuration only after the change is committed. */
  readonly switchAfterCommit: boolean;
  /** It does so only once this is on its disk: a crash takes back no vote there. */
  readonly switchIsDurable: boolean;
  /** The commit and the end of all promises are one write: a crash takes back both or none. */
  readonly oneWrite: boolean;
};
export const soundRules: Rules = {
  changeIsLast: true,
  commitCloses: true,
  votesStayAtHome: true,
  switchAfterCommit: true,
  switchIsDurable: true,
  oneWrite: true,
};

/** The term of each change's entry, in which the next configuration begins. */
const originTerm = 1;
const names = ["C", "C'", "C''", "C'''"];

const numberOf = createNumbering();

function seatOf({ term, votes, recalls, knows }: Omit<Seat, "number">): Seat {
  return { term, votes, recalls, knows, number: numberOf(`${term} ${knows ? "!" : recalls} ${votes}`) };
}

/** Many worlds have the same seats. */
const commitsBySeats = new Map<number, Commits>();

function sideOf(
  seats: readonly Seat[],
  replicated: readonly string[],
  replicatedKey = numberOf(`${replicated}`),
): Side {
  const seatsKey = unorderedKey(seats.map(({ number }) => number));
  let commits = commitsBySeats.get(seatsKey);
  if (commits === undefined) {
    const logs = committedIn(seats);
    commits = { logs, key: numberOf([...logs].sort().join()) };
    commitsBySeats.set(seatsKey, commits);
  }
  return { seats, replicated, seatsKey, replicatedKey, commits };
}

function sideAt(term: number, termMax: number): Side {
  const replicated = Array.from({ length: termMax + 1 }, () => "");
  const seat = seatOf({ term, votes: replicated, recalls: 0, knows: false });
  return sideOf([seat, seat, seat], replicated);
}

const termMaxOf = (world: World): number => (world[0]?.replicated.length ?? 1) - 1;

/** All of C have elected the leader of term 1. */
export const firstWorld = (changes: number, termMax = 3): World =>
  Array.from({ length: changes + 1 }, (_, at) => sideAt(at === 0 ? originTerm : 0, termMax));

/** The log up to the change that creates a configuration. */
const originOf = (at: number): string => (at === 0 ? "" : `a${"X".repeat(at)}`);

/** The logs with one more entry. */
function longer(log: string, changes: number): readonly string[] {
  if (log === "") return ["a"];
  if (log === "a") return ["aX", "ab"];
  if (!log.endsWith("X")) return [];
  return log === originOf(changes) ? [`${log}c`, `${log}d`] : [`${log}X`, `${log}c`];
}

/** All pairs of honest validators: with the liar, each is a quorum. */
function pairsOf(seats: readonly Seat[]): [Seat, Seat][] {
  const pairs: [Seat, Seat][] = [];
  for (const [at, one] of seats.entries()) for (const other of seats.slice(at + 1)) pairs.push([one, other]);
  return pairs;
}

/** Whose votes count in a configuration. */
function votersOf(world: World, at: number, rules: Rules): readonly Seat[] {
  const own = world[at]?.seats ?? [];
  return rules.votesStayAtHome ? own : [...(world[at - 1]?.seats ?? []), ...own];
}

/** The logs that are committed in a configuration. */
function committed(world: World, at: number, rules: Rules): ReadonlySet<string> {
  return (rules.votesStayAtHome ? world[at]?.commits.logs : undefined) ?? committedIn(votersOf(world, at, rules));
}

function committedIn(seats: readonly Seat[]): ReadonlySet<string> {
  const logs = new Set<string>();
  for (const [one, other] of pairsOf(seats)) {
    for (const [term, a] of one.votes.entries()) {
      const b = other.votes[term] ?? "";
      if (a !== "" && b.startsWith(a)) logs.add(a);
      else if (b !== "" && a.startsWith(b)) logs.add(b);
    }
  }
  return logs;
}

/** The first property that does not hold; undefined if all do. */
export function flawOf(world: World, rules: Rules): string | undefined {
  const all = world.map((_, at) => [...committed(world, at, rules)]);
  for (const [at, logs] of all.entries()) {
    const end = originOf(at + 1);
    const above = at === world.length - 1 ? undefined : logs.find((log) => log !== end && log.startsWith(end));
    if (above !== undefined) return `above the change in ${names[at]}: ${above}`;
  }
  const logs = all.flat().sort();
  for (const a of logs) for (const b of logs) if (a < b && !b.startsWith(a)) return `two logs: ${a} and ${b}`;
  return undefined;
}

/** The logs that some quorum of votes lets the leader of a term extend. The liar shows any lock that exists, or none. */
function basesOf(world: World, at: number, term: number, rules: Rules): Set<string> {
  const start = originOf(at);
  const bases = new Set<string>();
  const voters = votersOf(world, at, rules).filter((seat) => seat.term >= term);
  const replicated = world[at]?.replicated ?? [];
  for (const pair of pairsOf(voters)) {
    // The highest lock of both when they voted: of the last term before this one with a commit vote.
    const voteOf = ({ votes, recalls }: Seat, of: number): string => (of < recalls ? "" : (votes[of] ?? ""));
    let lockTerm = term - 1;
    while (lockTerm > 0 && pair.every((seat) => voteOf(seat, lockTerm) === "")) lockTerm--;
    const [a = "", b = ""] = pair.map((seat) => voteOf(seat, lockTerm));
    const lock = a.length > b.length ? a : b;
    const shown = replicated.filter((log, of) => of < term && (of > lockTerm || (of === lockTerm && log > lock)));
    for (const log of [lock, ...shown.filter((one) => one !== "")]) {
      if (log.startsWith(start)) bases.add(log);
      else if (start.startsWith(log)) bases.add(start);
    }
  }
  return bases;
}

const isClosed = ({ knows }: Seat, { commitCloses }: Rules): boolean => knows && commitCloses;

/** Whether a quorum acknowledges this log. */
function mayGrow(world: World, at: number, log: string, rules: Rules): boolean {
  const isAbove = at < world.length - 1 && log !== originOf(at + 1) && log.startsWith(originOf(at + 1));
  const seats = world[at]?.seats.filter((seat) => !isClosed(seat, rules)) ?? [];
  return seats.filter(({ knows }) => !isAbove || knows || !rules.changeIsLast).length >= 2;
}

/** The logs that can get the next replication certificate of a term. */
function nextLogs(world: World, at: number, term: number, rules: Rules): readonly string[] {
  const after = (log: string): readonly string[] => longer(log, world.length - 1);
  const log = world[at]?.replicated[term] ?? "";
  const logs =
    log === ""
      ? [...basesOf(world, at, term, rules)].flatMap((base) => (base === "" ? after(base) : [base]))
      : after(log);
  return logs.filter((one) => mayGrow(world, at, one, rules));
}

/** Whether a node may enter a configuration. */
function maySwitch(world: World, at: number, rules: Rules): boolean {
  const logs = rules.switchAfterCommit ? [...committed(world, at - 1, rules)] : (world[at - 1]?.replicated ?? []);
  return logs.some((log) => log.startsWith(originOf(at)));
}

type Put = (text: string, change: Partial<Seat>) => void;

/** What one honest node can do in one configuration. */
function moveSeat(world: World, at: number, seat: Seat, rules: Rules, put: Put): void {
  const { term, votes, knows } = seat;
  if (term === 0) {
    if (maySwitch(world, at, rules)) put("switches", { term: originTerm });
    return;
  }
  const forgotten = { term: at === 0 ? originTerm : 0, recalls: term + 1, knows: false };
  if (at > 0 && !rules.switchIsDurable) put("crashes and is back before the change", forgotten);
  if (knows) put("crashes before the commit is on its disk", rules.oneWrite ? { knows: false } : forgotten);
  else if (at < world.length - 1 && committed(world, at, rules).has(originOf(at + 1)))
    put("knows the commit", { knows: true });
  if (isClosed(seat, rules)) return;
  if (term < termMaxOf(world)) put(`votes in term ${term + 1}`, { term: term + 1 });
  const log = world[at]?.replicated[term] ?? "";
  if (log !== votes[term]) put(`sends a commit vote for ${log} in term ${term}`, { votes: votes.with(term, log) });
}

/** All moves in one configuration. */
function movesIn(world: World, at: number, rules: Rules): Move[] {
  const moves: Move[] = [];
  const side = world[at];
  if (side === undefined) return moves;
  const { seats, replicated } = side;
  const add = (text: string, next: Side): void =>
    void moves.push({ text: `${names[at]}: ${text}`, world: world.with(at, next) });
  for (const [id, seat] of seats.entries()) {
    const put: Put = (text, change) =>
      add(`${id} ${text}`, sideOf(seats.with(id, seatOf({ ...seat, ...change })), replicated, side.replicatedKey));
    moveSeat(world, at, seat, rules, put);
  }
  for (let term = at === 0 ? originTerm : originTerm + 1; term <= termMaxOf(world); term++) {
    for (const log of nextLogs(world, at, term, rules)) {
      add(`${log} is replicated in term ${term}`, sideOf(seats, replicated.with(term, log)));
    }
  }
  return moves;
}

export function movesOf(world: World, rules: Rules): Move[] {
  return world.flatMap((_, at) => movesIn(world, at, rules));
}

/** The newest configuration that any node has entered. */
const newestOf = (world: World): number => world.findLastIndex(({ seats }) => seats.some(({ term }) => term > 0));

/**
 * Validators of a configuration have equal roles: worlds that differ in their order only are one. Of earlier configurations,
 * only commits matter, unless their votes count in the next one.
 */
function keyOf(world: World, rules: Rules): string {
  const isPast = rules.votesStayAtHome && rules.switchAfterCommit;
  const newest = newestOf(world);
  let key = "";
  for (const [at, { commits, seatsKey, replicatedKey }] of world.entries()) {
    key += isPast && at < newest ? `${commits.key};` : `${seatsKey} ${replicatedKey};`;
  }
  return key;
}

/** The logs are all that were committed in some world. */
export type Found = { readonly worlds: number; readonly flaw: string | undefined; readonly logs: ReadonlySet<string> };

/**
 * Visits every world, or so many, up to the first one with a flaw. The moves of an earlier configuration come first: they never depend on a
 * later one, and whatever that needs stays true. So every other order leads to the same logs.
 */
export function exploreAll(rules: Rules, first: World, worldsMax: number = Number.POSITIVE_INFINITY): Found {
  const logs = new Set<string>();
  const seen = new Set([keyOf(first, rules)]);
  const open = [first];
  for (let world = open.pop(); world !== undefined && seen.size < worldsMax; world = open.pop()) {
    const flaw = flawOf(world, rules);
    if (flaw !== undefined) return { worlds: seen.size, flaw, logs };
    const newest = newestOf(world);
    for (const log of committed(world, newest, rules)) logs.add(log);
    for (const at of [newest, newest + 1]) {
      for (const next of movesIn(world, at, rules)) {
        const key = keyOf(next.world, rules);
        if (seen.has(key)) continue;
        seen.add(key);
        open.push(next.world);
      }
    }
  }
  return { worlds: seen.size, flaw: undefined, logs };
}
