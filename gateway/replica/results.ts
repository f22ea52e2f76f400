/**
 * A part of the committed log without a gap, with the outcome of each entry, in `results.sqlite`. It may be the only copy, so a file
 * that the replica cannot continue becomes a volume (history/volume-files.ts).
 */

import { dirname } from "node:path";
import type { RecentTree } from "../../actors/applier/recent-tree.ts";
import { unlessDamaged } from "../../cluster/replica/log-copy.ts";
import { type Database, integerOf, type Statement } from "../../ledger/sqlite.ts";
import { encodeCertificate } from "../../wire/certificate.ts";
import { type CommandReader, createCommandReader } from "../../wire/command-reader.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { encodeConfiguration, type InForce } from "../../wire/configuration.ts";
import { digestAt, type Segment } from "../../wire/entries.ts";
import { withNamesFrom } from "../../wire/removed-names.ts";
import type { Configuration, Digest, LogIndex } from "../../wire/types.ts";
import { cachedBytesMax, chunkBytesMax, chunkEntriesMax, chunksCachedMax } from "../limits.ts";
import { bytesOfChunk, type Chunk, lastIndexOf, packBody } from "./chunk.ts";
import type { History } from "./history/history.ts";
import { setAside } from "./history/volume-files.ts";
import { openResultsFile } from "./open-results-file.ts";
import { checked, Damaged, damageIn, Foreign, rowWriter } from "./results-file.ts";
import { beginningOf, checkedSegment, chunkOf, inForceOf, soundEndsOf } from "./results-rows.ts";
import { openRowHistory, type RowHistory } from "./row-history.ts";
import { openStoredTimes, type StoredTimes, type TimeRow } from "./stored-times.ts";
import { openStoredTree, type StoredTree } from "./stored-tree.ts";

/** Where a copy of the log begins that lacks the first entries. */
export type Beginning = {
  /** The last entry that is missing, and the chain hash there. */
  readonly index: LogIndex;
  readonly hash: Digest;
  /** All configurations up to there but that of the genesis. */
  readonly configurations: readonly InForce[];
};

export type Results = {
  /** Present if it also reads the volumes (history/joined-results.ts). */
  readonly history?: History;
  /** The first and the last entry; 0 if there is none. Without entries after the beginning, `first` is above `last`. */
  readonly first: LogIndex;
  readonly last: LogIndex;
  /** The entries up to here have no history, and may have shortened outcomes of version 0.2; 0 if there are none. */
  readonly cutUpTo: number;
  /** True until those have been computed again, which takes the log from its first entry on. */
  readonly isRenewing: boolean;
  /** Replaces such a chunk by one with whole outcomes. */
  readonly renew: (chunk: Chunk) => void;
  /** The first entry from an index on that may have changed the row of these names; infinite if there is none. */
  readonly nextChangeOf: RowHistory["next"];
  readonly lastCommandBefore: RowHistory["lastCommandBefore"];
  /** The first entry under rules that give entries a time and hash their outcomes; undefined if there is none. */
  readonly firstTimed: number | undefined;
  /** Each entry up to here has its time, or will never have one. Later ones get theirs with the validators' next reports. */
  readonly timedUpTo: number;
  /** Milliseconds since 1970. */
  readonly timeOf: (index: number) => number | undefined;
  readonly timeRowAt: StoredTimes["rowAt"];
  /** True if a client's command up to this index has no time yet. */
  readonly awaitsTime: (upTo: number) => boolean;
  readonly isOfValidator: (index: number) => boolean;
  readonly treeNodes: StoredTree["nodes"];
  /** To be called with the applier's tree at its start, and after each entry. */
  readonly addTree: (tree: RecentTree, isStart?: boolean) => void;
  /** Removes everything, and begins after a state. Only for files whose entries are not needed. */
  readonly begin: (beginning: Beginning) => void;
  /** The last entry that is missing at the beginning, and the chain hash there; undefined if none is. */
  readonly beginning: () => Pick<Beginning, "index" | "hash"> | undefined;
  /** Appends entries that follow the last one. */
  readonly write: (chunk: Chunk) => void;
  /** The chunk that contains this entry; undefined if there is none. */
  readonly chunkAt: (index: LogIndex) => Chunk | undefined;
  /** Keeps a configuration, for the next start. */
  readonly addConfiguration: (inForce: InForce) => void;
  /** The configuration that decides about the entry after this one; undefined if it is that of the genesis. */
  readonly configurationAfter: (index: LogIndex) => InForce | undefined;
  /** A stored chunk as log entries, whose hashes are computed again. */
  readonly segmentOf: (chunk: Chunk) => Segment;
  /** The chain hash after an entry, or at the beginning; undefined elsewhere. */
  readonly hashAt: (index: number) => Digest | undefined;
  /** Deletes the oldest chunk if it ends at or before this entry; false if it stays. */
  readonly prune: (upTo: LogIndex) => boolean;
  readonly close: () => void;
};

type Store = {
  readonly db: Database;
  readonly statements: Readonly<Record<"remove" | "select", Statement>>;
  readonly insert: ReturnType<typeof rowWriter>;
  readonly configurationAfter: Results["configurationAfter"];
  /** By first index: those that were written or read last. */
  readonly cache: Cache;
  readonly history: RowHistory;
  readonly reader: CommandReader;
  readonly times: StoredTimes;
  readonly tree: StoredTree;
  firstTimed: number | undefined;
  /** The last entry of the newest row of `times`. */
  lastTimed: number | undefined;
  /** The row that was read last, and the entry for which it was. */
  timeRead: { readonly from: number; readonly row: TimeRow } | undefined;
  cutUpTo: number;
  first: LogIndex;
  last: LogIndex;
  /** Where the small chunks at the end begin. */
  smallFrom: number;
  smallBytes: number;
};
type Cache = Map<number, { readonly chunk: Chunk; readonly bytes: number }>;

/**
 * Opens or creates the file. Throws SQLite's errors. Each function throws `Damaged` if it meets damage, and `onDamage` hears of the first.
 * A replica's own file is set aside if it belongs to another cluster or version, and by `close` if it is damaged.
 */
export function openResults(
  file: string,
  cluster: Digest,
  onDamage: (damage: Damaged) => void = () => {},
  kind: "own" | "volume" | "damaged" = "own",
): Results {
  let db: Database | undefined;
  let damage: Damaged | undefined;
  const guard: Guard =
    (work) =>
    (...args) => {
      try {
        return work(...args);
      } catch (error) {
        const found = damageIn(error);
        if (found !== undefined && damage === undefined) {
          damage = found;
          onDamage(found);
        }
        throw found ?? error;
      }
    };
  const close = (): void => {
    if (db?.isOpen === false) return;
    db?.close();
    if (damage !== undefined && kind === "own") setAside(dirname(file), cluster, { damage: damage.message });
  };
  try {
    db = guard(openResultsFile)(file, cluster, kind === "damaged");
    return resultsOf(guard(openStore)(db, createCommandReader(cluster), kind === "damaged"), guard, close);
  } catch (error) {
    close();
    if (!(error instanceof Foreign) || kind !== "own") throw error;
    setAside(dirname(file), error.owner, { isWhole: true });
    return openResults(file, cluster, onDamage);
  }
}

type Guard = <Args extends unknown[], T>(work: (...args: Args) => T) => (...args: Args) => T;

function openStore(db: Database, reader: CommandReader, isDamaged: boolean): Store {
  const store: Store = {
    db,
    statements: {
      remove: db.prepare("DELETE FROM chunk WHERE first > ?"),
      select: db.prepare("SELECT * FROM chunk WHERE first <= ? ORDER BY first DESC LIMIT 1"),
    },
    insert: rowWriter(db, "chunk"),
    configurationAfter: configurationReader(db),
    cache: new Map(),
    history: openRowHistory(db),
    reader,
    times: openStoredTimes(db, reader),
    tree: openStoredTree(db, (index) => chunkAt(store, index as LogIndex)),
    firstTimed: undefined,
    lastTimed: undefined,
    timeRead: undefined,
    cutUpTo: 0,
    smallBytes: 0,
    first: 0 as LogIndex,
    last: 0 as LogIndex,
    smallFrom: 0,
  };
  if (isDamaged) findDamagedRange(store);
  else findRange(store);
  return store;
}

function resultsOf(store: Store, guard: Guard, close: () => void): Results {
  const { db, history } = store;
  return {
    get first(): LogIndex {
      return store.first;
    },
    get last(): LogIndex {
      return store.last;
    },
    get cutUpTo(): number {
      return store.cutUpTo;
    },
    get isRenewing(): boolean {
      return store.cutUpTo > 0 && store.first === 1;
    },
    get firstTimed(): number | undefined {
      return store.firstTimed;
    },
    get timedUpTo(): number {
      return timedUpTo(store);
    },
    timeOf: guard((index) => timeOf(store, index)),
    timeRowAt: guard(store.times.rowAt),
    awaitsTime: guard((upTo) => {
      for (let index = timedUpTo(store) + 1; index <= upTo; index++) if (!isOfValidator(store, index)) return true;
      return false;
    }),
    isOfValidator: guard((index) => isOfValidator(store, index)),
    treeNodes: (first) => guard(store.tree.nodes(first)),
    addTree: guard((tree, isStart = false) => addTree(store, tree, isStart)),
    renew: guard((chunk) => renew(store, chunk)),
    nextChangeOf: guard((names, from) => (from <= store.cutUpTo ? from : history.next(names, from))),
    lastCommandBefore: guard((index) => history.lastCommandBefore(index) || Math.min(index - 1, store.cutUpTo)),
    write: guard((chunk) => write(store, chunk)),
    chunkAt: guard((index) => chunkAt(store, index)),
    begin: guard((beginning) => begin(store, beginning)),
    beginning: guard(() => beginningOf(db)),
    addConfiguration: guard((inForce) => addConfiguration(db, inForce)),
    configurationAfter: guard(store.configurationAfter),
    segmentOf: guard((chunk) => checkedSegment(chunk, store.reader)),
    hashAt: guard((index) => hashAt(store, index)),
    prune: guard((upTo) => prune(store, upTo)),
    close,
  };
}

function hashAt(store: Store, index: number): Digest | undefined {
  const chunk = chunkAt(store, index as LogIndex);
  if (chunk === undefined) return index === store.first - 1 ? beginningOf(store.db)?.hash : undefined;
  return digestAt(checkedSegment(chunk, store.reader).hashes, index - chunk.first);
}

function timedUpTo({ first, last, lastTimed = last }: Store): number {
  return Math.min(last, Math.max(lastTimed, first - 1));
}

function timeOf(store: Store, index: number): number | undefined {
  if (index < store.first || index > timedUpTo(store) || store.firstTimed === undefined) return undefined;
  const { timeRead } = store;
  if (timeRead === undefined || index < timeRead.from || index > timeRead.row.last) {
    const row = store.times.rowAt(index);
    store.timeRead = row && { from: index, row };
  }
  return store.timeRead?.row.time || undefined;
}

function commandAt(store: Store, index: number): Uint8Array | undefined {
  const chunk = chunkAt(store, index as LogIndex);
  return chunk?.commands[index - chunk.first];
}

function isOfValidator(store: Store, index: number): boolean {
  const { reader } = store;
  const command = commandAt(store, index);
  return command !== undefined && reader.read(command, 0, command.length) && reader.client >= validatorClientsFrom;
}

function addTree(store: Store, tree: RecentTree, isStart: boolean): void {
  if (store.firstTimed === undefined) {
    store.times.begin(tree.first);
    [store.firstTimed, store.lastTimed] = [tree.first, tree.first - 1];
  }
  if (isStart) store.tree.addEdge(tree);
  else store.tree.addCompleted(tree);
}

function begin(store: Store, beginning: Beginning): void {
  const { db } = store;
  db.exec(
    "BEGIN; DELETE FROM beginning; DELETE FROM chunk; DELETE FROM configuration; DELETE FROM history; DELETE FROM cut",
  );
  db.exec("DELETE FROM time; DELETE FROM tree");
  rowWriter(db, "beginning")(beginning.index, beginning.hash);
  for (const one of beginning.configurations) addConfiguration(db, one);
  db.exec("COMMIT");
  findRange(store);
}

function addConfiguration(db: Database, { configuration, origin: { index, term, hash } }: InForce): void {
  rowWriter(db, "configuration")(index, term, hash, encodeConfiguration(configuration));
}

/** Readers of the log ask for one configuration again and again, so the last one stays decoded. */
function configurationReader(db: Database): Results["configurationAfter"] {
  const newest = db.prepare("SELECT max(origin) AS origin FROM configuration WHERE origin <= ?");
  const select = db.prepare("SELECT * FROM configuration WHERE origin = ?");
  const read = (origin: number | undefined): InForce | undefined =>
    origin === undefined ? undefined : inForceOf(checked("configuration", select.get(origin)));
  const originAt = (index: number): number | undefined => integerOf(newest.get(index)?.origin);
  const before = ({ lastIndex }: { readonly lastIndex: number }): Configuration | undefined =>
    read(originAt(lastIndex - 1))?.configuration;
  let last: InForce | undefined;
  return (index) => {
    const origin = originAt(index);
    if (origin === last?.origin.index) return last;
    const stored = read(origin);
    last = stored && { ...stored, configuration: withNamesFrom(stored.configuration, before) };
    return last;
  };
}

function findRange(store: Store): void {
  const { db } = store;
  const [oldest, newest] = ["ASC", "DESC"].map((order) => {
    const row = db.prepare(`SELECT * FROM chunk ORDER BY first ${order} LIMIT 1`).get();
    return row && chunkOf(row);
  });
  const before = beginningOf(db)?.index;
  store.cache.clear();
  store.first = (oldest?.first ?? (before === undefined ? 0 : before + 1)) as LogIndex;
  store.last = (newest === undefined ? (before ?? 0) : lastIndexOf(newest)) as LogIndex;
  store.smallFrom = store.last + 1;
  [store.firstTimed, store.lastTimed, store.timeRead] = [store.times.first(), store.times.last(), undefined];
  store.cutUpTo = integerOf(checked("cut", db.prepare("SELECT * FROM cut").get())?.last) ?? 0;
}

function findDamagedRange(store: Store): void {
  Object.assign(store, soundEndsOf(store.db));
  store.firstTimed = unlessDamaged(store.times.first);
  store.lastTimed = unlessDamaged(store.times.last);
}

function renew(store: Store, chunk: Chunk): void {
  putWithHistory(store, chunk);
  if (lastIndexOf(chunk) < store.cutUpTo) return;
  store.db.exec("DELETE FROM cut");
  store.cutUpTo = 0;
}

function prune(store: Store, upTo: LogIndex): boolean {
  const { db, history, cache } = store;
  const chunk = upTo < store.first ? undefined : chunkAt(store, store.first);
  if (chunk === undefined || lastIndexOf(chunk) > upTo) return false;
  db.exec("BEGIN; DELETE FROM beginning");
  rowWriter(db, "beginning")(lastIndexOf(chunk), chunk.hash);
  if (store.firstTimed !== undefined) store.tree.prune(store.firstTimed, lastIndexOf(chunk));
  store.times.prune(lastIndexOf(chunk));
  db.prepare("DELETE FROM chunk WHERE first = ?").run(chunk.first);
  history.remove(chunk);
  db.exec("COMMIT");
  cache.delete(chunk.first);
  store.first = (lastIndexOf(chunk) + 1) as LogIndex;
  store.smallFrom = Math.max(store.smallFrom, store.first);
  return true;
}

function putWithHistory(store: Store, chunk: Chunk): void {
  store.db.exec("BEGIN");
  put(store, chunk);
  store.history.add(chunk);
  if (store.firstTimed !== undefined) {
    store.times.add(chunk, (index) => commandAt(store, index));
    store.lastTimed = store.times.last();
  }
  store.db.exec("COMMIT");
}

function write(store: Store, chunk: Chunk): void {
  if (store.last > 0 && chunk.first !== store.last + 1) {
    throw new Error(`assert: entry ${chunk.first} after ${store.last}`);
  }
  putWithHistory(store, chunk);
  if (store.first === 0) store.first = chunk.first;
  store.last = lastIndexOf(chunk);
  store.smallBytes += bytesOfChunk(chunk);
  if (store.last - store.smallFrom + 1 < chunkEntriesMax && store.smallBytes < chunkBytesMax) return;
  if (chunk.first > store.smallFrom) joinSmall(store);
  store.smallBytes = 0;
  store.smallFrom = store.last + 1;
}

function put({ insert, cache }: Store, chunk: Chunk): void {
  const { first, prevHash, hash, certificate } = chunk;
  const proof = certificate === undefined ? null : encodeCertificate(certificate);
  insert(first, lastIndexOf(chunk), prevHash, hash, proof, packBody(chunk));
  remember(cache, chunk);
}

/** Otherwise a quiet ledger would have a row for each entry, and take long to read. */
function joinSmall(store: Store): void {
  const { db, statements, cache, smallFrom, last } = store;
  const parts: Chunk[] = [];
  for (let index = smallFrom; index <= last;) {
    const part = chunkAt(store, index as LogIndex);
    if (part === undefined) return;
    parts.push(part);
    index = lastIndexOf(part) + 1;
  }
  const [head, tail] = [parts[0], parts.at(-1)];
  if (head === undefined || tail === undefined) return;
  // Only the last part's certificate stays, and the next one may be far away.
  if (tail.certificate === undefined && parts.some((part) => part.certificate !== undefined)) return;
  db.exec("BEGIN");
  statements.remove.run(smallFrom - 1);
  for (const { first } of parts) cache.delete(first);
  put(store, {
    ...tail,
    first: head.first,
    prevHash: head.prevHash,
    terms: parts.flatMap(({ terms }) => terms),
    commands: parts.flatMap(({ commands }) => commands),
    outcomes: parts.flatMap(({ outcomes }) => outcomes),
  });
  db.exec("COMMIT");
}

function chunkAt({ statements, cache, first, last }: Store, index: LogIndex): Chunk | undefined {
  if (index < Math.max(first, 1) || index > last) return undefined;
  const known = [...cache.values()].findLast(({ chunk }) => chunk.first <= index && index <= lastIndexOf(chunk));
  if (known !== undefined) return known.chunk;
  const row = statements.select.get(index);
  const chunk = row && chunkOf(row);
  if (chunk === undefined || chunk.first > index) throw new Damaged(`entry ${index} is missing`);
  if (lastIndexOf(chunk) < index) throw new Damaged(`entry ${index} is missing`);
  remember(cache, chunk);
  return chunk;
}

/** Readers of the newest entries share them. */
function remember(cache: Cache, chunk: Chunk): void {
  cache.delete(chunk.first);
  cache.set(chunk.first, { chunk, bytes: bytesOfChunk(chunk) });
  let sum = cache.values().reduce((all, { bytes }) => all + bytes, 0);
  for (const [first, { bytes }] of cache) {
    if (cache.size === 1 || (cache.size <= chunksCachedMax && sum <= cachedBytesMax)) return;
    cache.delete(first);
    sum -= bytes;
  }
}
