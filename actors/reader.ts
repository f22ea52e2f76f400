/**
 * Reader: sends committed entries, proofs of the configuration and snapshots to clients that ask for them.
 *
 * In    `request` from the receiver's host, with a valid signature; `later` from its own
 * Out   frames for the connections that brought the requests
 * Owns  a read-only connection to the store, and the files of snapshots and archives
 * Rule  docs/internals/requests.md, Readers: neither votes nor the log's writes wait for them
 *
 * It keeps the newest request of each client and kind, so the number of members bounds its memory. It answers one at a time.
 */
import type { CommittedEntries } from "../ledger/store/log-reader.ts";
import type { Hash } from "../wire/chain.ts";
import { standbyClientsFrom } from "../wire/commanders.ts";
import { encodeSigned } from "../wire/envelope.ts";
import { seal } from "../wire/signature-input.ts";
import type { Body, ClientId, ConfigurationProof, Digest, LogIndex, NodeId } from "../wire/types.ts";
import { type Counters, tally, unreachable } from "./mailbox.ts";

export type Question = {
  /** Entries from `fromIndex` on, the changes of the configuration above it, or a part of the snapshot at it. */
  readonly about: "log" | "configuration" | "snapshot";
  readonly client: ClientId;
  readonly connection: number;
  readonly fromIndex: LogIndex;
  /** How many milliseconds the answer may wait for entries that do not exist yet. */
  readonly wait: number;
  /** The part of a snapshot. */
  readonly chunk?: number;
  /** A former member gets no later entries. */
  readonly lastIndex?: LogIndex;
};

export type Mail =
  | { readonly kind: "request"; readonly question: Question }
  | { readonly kind: "closed"; readonly connection: number }
  /** The answer to `io.later`. */
  | { readonly kind: "later" };

export type Config = {
  readonly cluster: Digest;
  readonly self: NodeId;
  /** SHA-256. */
  readonly hash: Hash;
  /** Of this program, and the newest rules that it knows (hopper/ir/rules.ts). */
  readonly version: string;
  readonly rules: number;
  /** Bytes a second for all clients together. */
  readonly servedBytesMax: number;
};

export type Io = {
  readonly commitIndex: () => LogIndex;
  /** The index of the newest configuration, and proofs of those above `from`: the oldest ones, as many as fit into an answer. */
  readonly configurations: (from: LogIndex) => {
    readonly newest: LogIndex;
    readonly proofs: readonly ConfigurationProof[];
  };
  readonly read: (from: LogIndex, entriesMax: number, bytesMax: number) => CommittedEntries | undefined;
  /** The same for entries that have left the store; absent if the node has no archives. */
  readonly readArchived?: Io["read"];
  /** A part of a snapshot, as in ledger/snapshots/snapshot-files.ts. */
  readonly readSnapshot: (index: LogIndex, chunk: number) => { readonly index: LogIndex; readonly content: Uint8Array };
  readonly sign: (input: Uint8Array) => Uint8Array;
  readonly reply: (connection: number, frame: Uint8Array) => void;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** Delivers `later` mail after `ms` milliseconds; replaces an earlier call. */
  readonly later: (ms: number) => void;
};

type Waiting = Question & { readonly since: number; readonly until: number };

export type State = {
  readonly config: Config;
  readonly io: Io;
  readonly counters: Counters;
  /** By `keyOf`. */
  readonly waiting: Map<number, Waiting>;
  /** When each client may get its next answer, by `keyOf`, and when any client may. */
  readonly freeAt: Map<number, number>;
  /** Connections that asked for the configuration, with the newest change that each has got: later ones are sent to them too. */
  readonly told: Map<number, { readonly client: ClientId; readonly index: LogIndex }>;
  /** When changes were last looked for. */
  lookedAt: number;
  anyFreeAt: number;
  /** When the next `later` mail is due; infinite if none was ordered. */
  laterAt: number;
};

/** Entries and bytes of commands in one answer. Kept certificates are closer together, unless one covers more. */
export const answerEntriesMax = 2048;
export const answerBytesMax: number = 1024 * 1024;
/** Bytes a second for one client. */
const clientBytesMax: number = 16 * 1024 * 1024;
/** The least time between two answers to one client, so that a busy log is not sent entry by entry. */
const pauseMs = 10;
/** The longest wait for entries that do not exist yet. */
const waitMsMax = 1_000;
/** Time between two checks for new entries while requests wait for them. It starts short, since an awaited entry is often being written. */
const [lookMsMin, lookMsMax] = [2, 20];
/** Time between two checks for changes of the configuration, and the most connections that get them. */
const changesMs = 500;
const toldMax = 1024;

export function start(config: Config, io: Io): State {
  return {
    config,
    io,
    counters: {},
    waiting: new Map(),
    freeAt: new Map(),
    told: new Map(),
    lookedAt: 0,
    anyFreeAt: 0,
    laterAt: Infinity,
  };
}

export function receive(state: State, mail: Mail): void {
  switch (mail.kind) {
    case "request":
      keep(state, mail.question);
      break;
    case "closed":
      state.told.delete(mail.connection);
      break;
    case "later":
      state.laterAt = Infinity;
      answerNext(state);
      sendChanges(state);
      break;
    default:
      unreachable(mail);
  }
  const wait = msUntilNext(state);
  if (wait === undefined) return;
  const at = state.io.now() + wait;
  // If each request set the timer again, a steady stream of requests would keep it from firing, and nobody would get an answer.
  if (at >= state.laterAt) return;
  state.laterAt = at;
  state.io.later(wait);
}

function keep({ waiting, io }: State, question: Question): void {
  const key = keyOf(question);
  // The newest request goes to the end of the queue, so that nobody gains by asking often.
  waiting.delete(key);
  const since = io.now();
  waiting.set(key, { ...question, since, until: since + Math.min(question.wait, waitMsMax) });
}

/**
 * The newest request of each client and kind is kept. A request that waits for new entries is a kind of its own: a new gateway fetches
 * old entries at the same time.
 */
export function keyOf({ about, client, wait }: Pick<Question, "about" | "client" | "wait">): number {
  return client + 2 ** 32 * (about === "log" && wait > 0 ? 3 : ["log", "configuration", "snapshot"].indexOf(about));
}

/** Answers only one client, the first whose time has come, so that newer requests are read between two answers. */
function answerNext(state: State): void {
  const { waiting, io } = state;
  const now = io.now();
  if (waiting.size === 0 || now < state.anyFreeAt) return;
  const commitIndex = io.commitIndex();
  for (const question of waiting.values()) {
    if (now < freeAt(state, question) || !isDue(question, commitIndex, now)) continue;
    waiting.delete(keyOf(question));
    answer(state, question, bodyOf(state, question, commitIndex));
    return;
  }
}

/** A client may know only nodes that a change removes: it has to learn of the others before these are switched off. */
function sendChanges(state: State): void {
  const { io, told } = state;
  const now = io.now();
  if (told.size === 0 || now < state.lookedAt + changesMs) return;
  state.lookedAt = now;
  const { newest } = io.configurations(Number.MAX_SAFE_INTEGER as LogIndex);
  for (const [connection, { client, index: fromIndex }] of [...told]) {
    if (fromIndex >= newest) continue;
    const question: Question = { about: "configuration", client, connection, fromIndex, wait: 0 };
    answer(state, question, changesAbove(state, question));
  }
}

function bodyOf(state: State, question: Question, commitIndex: LogIndex): Body {
  const { about, fromIndex, chunk = 0 } = question;
  switch (about) {
    case "log":
      return entriesFor(state, question, commitIndex);
    case "configuration":
      return changesAbove(state, question);
    case "snapshot": {
      const value = { node: state.config.self, chunk, ...state.io.readSnapshot(fromIndex, chunk) };
      return { $case: "snapshotResponse", value };
    }
  }
}

/** Only requests for entries that do not exist yet have to wait. */
function isDue(question: Waiting, commitIndex: LogIndex, now: number): boolean {
  return question.about !== "log" || hasEntriesFor(question, commitIndex) || now >= question.until;
}

function hasEntriesFor({ fromIndex, lastIndex }: Question, commitIndex: LogIndex): boolean {
  return fromIndex <= Math.min(lastIndex ?? commitIndex, commitIndex);
}

function entriesFor({ config, io, counters }: State, question: Question, commitIndex: LogIndex): Body {
  const { fromIndex } = question;
  const hasEntries = hasEntriesFor(question, commitIndex);
  const found = hasEntries ? readEntries(io, question) : undefined;
  const { prevHash = new Uint8Array(0) as Digest, entries = [], commit } = found ?? {};
  tally(counters, "entries", entries.length);
  const prevIndex = (fromIndex - 1) as LogIndex;
  return { $case: "logResponse", value: { node: config.self, prevIndex, prevHash, entries, commit, commitIndex } };
}

/** Nodes get no archived entries: a snapshot lets them vote again sooner. */
function readEntries(io: Io, { client, fromIndex }: Question): CommittedEntries | undefined {
  const stored = io.read(fromIndex, answerEntriesMax, answerBytesMax);
  if (stored !== undefined || client >= standbyClientsFrom) return stored;
  return io.readArchived?.(fromIndex, answerEntriesMax, answerBytesMax);
}

function changesAbove({ config, io, told }: State, { client, connection, fromIndex }: Question): Body {
  const { self: node, version, rules } = config;
  // Read first: the answer promises that there is no other change up to this index.
  const commitIndex = io.commitIndex();
  const { newest: configurationIndex, proofs } = io.configurations(fromIndex);
  told.delete(connection);
  told.set(connection, { client, index: configurationIndex });
  // A connection that closed before its answer stays in the list.
  for (const oldest of told.keys()) if (told.size > toldMax) told.delete(oldest);
  const value = { node, fromIndex, proofs, configurationIndex, commitIndex, version, rules };
  return { $case: "configurationResponse", value };
}

function answer(state: State, question: Question, body: Body): void {
  const { config, io, counters } = state;
  const frame = seal(config.hash, body.$case, encodeSigned(config.cluster, config.self, body), io.sign);
  const now = io.now();
  state.anyFreeAt = now + (frame.length * 1000) / config.servedBytesMax;
  state.freeAt.set(keyOf(question), now + Math.max(pauseMs, (frame.length * 1000) / clientBytesMax));
  tally(counters, "answers");
  io.reply(question.connection, frame);
}

function freeAt({ freeAt: times, anyFreeAt }: State, question: Question): number {
  return Math.max(anyFreeAt, times.get(keyOf(question)) ?? 0);
}

/** Milliseconds until a request may be answered; undefined if none waits. */
function msUntilNext(state: State): number | undefined {
  const { waiting, io } = state;
  if (waiting.size === 0) return state.told.size === 0 ? undefined : changesMs;
  const [now, commitIndex] = [io.now(), io.commitIndex()];
  let wait = lookMsMax;
  for (const question of waiting.values()) {
    if (isDue(question, commitIndex, now)) wait = Math.min(wait, Math.max(0, freeAt(state, question) - now));
    else wait = Math.min(wait, Math.max(lookMsMin, now - question.since));
    if (wait === 0) break;
  }
  return wait;
}
