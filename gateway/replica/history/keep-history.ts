/**
 * Fills a gateway's gaps from the nodes, and deletes the entries that it need not keep.
 *
 * Rule  an entry is deleted only if `keepEntries` says so and the books have its posting, or if another sound file has it
 * Rule  a second state is in memory only while a node delivers entries of a gap
 */
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { keptCheckpoints } from "../../../cluster/replica/checkpoint-files.ts";
import { followLog } from "../../../cluster/replica/follow-log.ts";
import { unlessDamaged } from "../../../cluster/replica/log-copy.ts";
import { type Span, spansText, uncovered } from "../../../cluster/replica/spans.ts";
import { because } from "../../../config/files/because.ts";
import { prunePoint } from "../../../consensus/catch-up/log-base.ts";
import { originIndexOf } from "../../../wire/genesis.ts";
import { type LogIndex, type NodeId, sameBytes } from "../../../wire/types.ts";
import { applyMs, entriesWaitingMax } from "../../limits.ts";
import type { BooksIndex } from "../books/books-index.ts";
import { readEarlierPostings, releaseEntries } from "../books/earlier-postings.ts";
import { openChanges } from "../changes.ts";
import { lastIndexOf } from "../chunk.ts";
import { openReplica, type Replica } from "../replica.ts";
import type { Results } from "../results.ts";
import { type Delivery, isRefused, splitGaps } from "./delivery.ts";
import { gapsFileIn, gapsText } from "./gaps-text.ts";
import { addVolume, askVolumes, findVolumes, type History, lackedBy, spanOf, type Volume } from "./history.ts";
import { booksName, newVolume, readChanges, saveChanges } from "./volume-files.ts";

export type Keeping = {
  readonly history: History;
  readonly delivery: Delivery;
  readonly replica: Replica;
  readonly books: BooksIndex;
  readonly keepEntries: number;
  readonly onNote: (level: "info" | "warn", text: string) => void;
  readonly signal: AbortSignal;
};

type Keeper = Keeping & {
  /** Volumes that cannot be continued, as for lack of a state. */
  readonly failed: Set<Volume>;
  /** Volumes that began at entry 1 before they were pruned. */
  readonly shortened: Set<Volume>;
  filling: Volume | undefined;
  reported: string | undefined;
};

const lookMs = 1_000;
/** Filling ends after this long without an entry, and reports its progress as often. */
const stalledMs = 10_000;

/** The entries that the gateway should have and lacks. Of those that `keepEntries` lets go, it needs only the postings. */
function gapsOf({ history, books, keepEntries }: Keeping): readonly Span[] {
  const lacked = lackedBy(history);
  if (keepEntries === 0) return lacked;
  const needless = uncovered({ first: 1, last: history.live.last - keepEntries }, books.lacked);
  return lacked.flatMap((gap) => uncovered(gap, needless));
}

export function progressOfGaps(keeping: Keeping): ReturnType<typeof splitGaps> {
  return splitGaps(keeping.delivery, gapsOf(keeping), originIndexOf(keeping.history.genesis), performance.now());
}

/** Resolves when the signal has aborted. Never rejects. */
export async function keepHistory(keeping: Keeping): Promise<void> {
  const keeper: Keeper = {
    ...keeping,
    failed: new Set(),
    shortened: new Set(),
    filling: undefined,
    reported: undefined,
  };
  await Promise.all([look, fillGaps, prune, keepChanges].map((job) => repeat(keeper, job)));
}

async function repeat(keeper: Keeper, job: (keeper: Keeper) => Promise<void>): Promise<void> {
  const { signal, replica, onNote } = keeper;
  for (let reported = ""; await sleep(lookMs, true, { signal }).catch(() => false);) {
    try {
      if (replica.progress().failure === undefined) await job(keeper);
    } catch (error) {
      if (because(error) !== reported && !signal.aborted) onNote("warn", `earlier entries: ${because(error)}`);
      reported = because(error);
    }
  }
}

async function look(keeper: Keeper): Promise<void> {
  const { history, books, replica, onNote } = keeper;
  findVolumes(history);
  readEarlierPostings(books);
  if (!replica.progress().isReady || books.isFilling || keeper.filling !== undefined) return;
  for (const volume of history.volumes) if (isCopied(history, volume)) removeVolume(history, volume);
  const { gaps, history: fetching } = progressOfGaps(keeper);
  const text = gapsText(gaps) ?? "";
  if (text === keeper.reported || (text === "" && fetching !== undefined)) return;
  if (text === "") rmSync(gapsFileIn(history.data), { force: true });
  else writeFileSync(gapsFileIn(history.data), `${text}\n`);
  if (text !== "") onNote("warn", `the gateway ${text}`);
  else if (keeper.reported !== undefined) onNote("info", "the gateway's history has no gap any more");
  keeper.reported = text;
}

/** True if one sound file has all its entries. A damaged volume goes once several have them together. */
function isCopied(history: History, volume: Volume): boolean {
  const { first, last } = volume.results;
  const others = history.volumes.filter((one) => one !== volume && !one.isDamaged).map(({ results }) => results);
  const all = [history.live, ...others];
  if (first > last || last === 0 || last > spanOf(volume).last) return false;
  const isCovered = volume.isDamaged
    ? uncovered({ first, last }, all).length === 0
    : all.some((one) => one.first <= first && last <= one.last);
  if (!isCovered) return false;
  const own = unlessDamaged(() => volume.results.hashAt(last));
  const other =
    history.live.hashAt(last) ??
    askVolumes(history, last, (one) => (one === volume ? undefined : one.results.hashAt(last)));
  return other !== undefined && sameBytes(own ?? other, other);
}

function removeVolume(history: History, volume: Volume): void {
  if (readdirSync(volume.folder).some((name) => name.startsWith(booksName))) return;
  history.volumes = history.volumes.filter((one) => one !== volume);
  volume.results.close();
  rmSync(volume.folder, { recursive: true, force: true });
  history.seen.delete(volume.folder);
}

/** By the same rule as a node, but without archives. An old volume goes as a whole, unless it is needed to fill a gap. */
async function prune(keeper: Keeper): Promise<void> {
  const { history, replica, books, keepEntries, signal } = keeper;
  const { live, data } = history;
  if (keepEntries === 0 || live.isRenewing) return;
  // A replay still needs the entries after the applied one.
  const reached = Math.min(live.last, replica.state.appliedIndex()) as LogIndex;
  const upTo = prunePoint(keptCheckpoints(data), reached, keepEntries);
  await pruneUpTo(keeper, live, upTo);
  for (const volume of history.volumes) {
    await pruneBeginning(keeper, volume, reached - keepEntries);
    if (signal.aborted || !history.volumes.includes(volume)) continue;
    const span = spanOf(volume);
    const isNeeded = (): boolean =>
      signal.aborted || volume === keeper.filling || gapsOf(keeper).some(({ last }) => last >= span.first);
    if (volume.results.last > reached - keepEntries || isNeeded()) continue;
    if ((await releaseEntries(books, span)) && !isNeeded()) removeVolume(history, volume);
  }
}

/** Otherwise a new gateway would need disk space for the whole log. The volume can still be continued from its checkpoints. */
async function pruneBeginning(keeper: Keeper, volume: Volume, limit: number): Promise<void> {
  const { history, books, shortened } = keeper;
  const { folder, results } = volume;
  if (keeper.signal.aborted || volume.isDamaged || volume.era.end !== undefined || !history.volumes.includes(volume))
    return;
  // Entries that the books have not read would count as a gap again.
  const unread = books.lacked.find(({ last }) => last >= results.first)?.first ?? books.range.last + 1;
  const upTo = Math.min(prunePoint(keptCheckpoints(folder), results.last, 1), limit, unread - 1) as LogIndex;
  if (upTo < Math.max(results.first, 1)) return;
  if (results.first === 1) shortened.add(volume);
  await pruneUpTo(keeper, results, upTo);
}

async function pruneUpTo({ history, books, signal }: Keeper, results: Results, upTo: LogIndex): Promise<void> {
  const oldest = results.chunkAt(results.first);
  const isDue = oldest !== undefined && lastIndexOf(oldest) <= upTo && !results.awaitsTime(upTo);
  if (!isDue || !(await releaseEntries(books, { first: results.first, last: upTo }))) return;
  const isOpen = (): boolean =>
    results === history.live || history.volumes.some((volume) => volume.results === results);
  for (let hasMore = true; hasMore && !signal.aborted && isOpen(); await nextTurn()) {
    const until = performance.now() + applyMs;
    while (hasMore && performance.now() < until) hasMore = results.prune(upTo);
  }
}

/** Receipts need these answers of the nodes, also when the nodes are gone. */
async function keepChanges({ history, replica }: Keeper): Promise<void> {
  const [[era], { index }] = [history.eras, replica.newest().origin];
  if (era === undefined || index <= Math.max(originIndexOf(history.genesis), readChanges(era).index)) return;
  if (!replica.progress().isReady) return;
  const changes = openChanges(replica.asker, replica.newest);
  const answers = await changes.answers().finally(changes.close);
  if (answers.ok) saveChanges(era, { index, changes: answers.value });
}

async function fillGaps(keeper: Keeper): Promise<void> {
  const { history, delivery, replica, failed, signal } = keeper;
  const [[era], origin] = [history.eras, originIndexOf(history.genesis)];
  const { isReady, committed } = replica.progress();
  // The nodes are not to blame for the time that the replica's own replay takes.
  if (!isReady && committed !== undefined) delivery.advancedAt = performance.now();
  if (era === undefined || !isReady) return;
  const refused: Span[] = [];
  for (const gap of gapsOf(keeper).filter(({ last }) => last > origin)) {
    const first = Math.max(gap.first, origin + 1);
    const before = history.volumes.filter((one) => one.era.end === undefined && one.results.last < first);
    const [nearest] = before
      .filter((one) => !one.isDamaged && !failed.has(one))
      .sort((a, b) => b.results.last - a.results.last);
    const canBegin =
      origin === 0 && !before.some((one) => failed.has(one) && (one.results.first <= 1 || keeper.shortened.has(one)));
    const offered = (nearest !== undefined || canBegin) && (await isOffered(replica, nearest?.results));
    if (signal.aborted) return;
    const volume = offered ? (nearest ?? addVolume(history, era, newVolume(era.folder))) : undefined;
    if (volume !== undefined && history.volumes.includes(volume)) {
      delivery.refused = [...refused, ...(delivery.refused ?? []).filter((later) => later.first > gap.last)];
      return fill(keeper, volume, { first, last: gap.last });
    }
    if (offered === false || isRefused(delivery, gap)) refused.push(gap);
  }
  delivery.refused = refused;
}

/** Whether a node sends the entry that follows these; undefined if none answers. */
async function isOffered({ newest, probe }: Replica, results: Results | undefined): Promise<boolean | undefined> {
  const { validators, standbys } = newest().configuration;
  const [last, hash] = [results?.last ?? 0, results?.hashAt(results.last)];
  const answers = await Promise.all([...validators, ...standbys].map(({ id }) => probe(id as NodeId, last + 1)));
  if (answers.every((answer) => answer === undefined)) return undefined;
  return answers.some((one) => one?.header.commit && sameBytes(one.header.prevHash, hash ?? one.header.prevHash));
}

async function fill(keeper: Keeper, volume: Volume, gap: Span): Promise<void> {
  const { replica, delivery, onNote, signal, failed } = keeper;
  const { folder, results } = volume;
  await using cleaning = new AsyncDisposableStack();
  failed.add(volume);
  const filler = openReplica({
    ...replica.asker,
    folder,
    volume: results,
    follow: (options) => followLog({ ...options, isLogOnly: true }),
    // The replica itself reports nodes that fail or lie.
    onNote: () => undefined,
  });
  keeper.filling = volume;
  delivery.current = gap;
  cleaning.defer(async () => {
    delivery.current = undefined;
    await filler.close();
    keeper.filling = undefined;
  });
  onNote("info", `fetching ${spansText([gap])} from the nodes`);
  let [seen, seenAt] = [filler.progress().applied, performance.now()];
  let before = { last: results.last, at: performance.now() };
  while (!isPast(results, gap.last) && (await sleep(20, true, { signal }).catch(() => false))) {
    const { applied, failure } = filler.progress();
    if (failure !== undefined) throw new Error(`${folder}: ${failure}`);
    const now = performance.now();
    const awaitsHash = filler.state.awaitsHash();
    if (results.last > before.last) delivery.advancedAt = now;
    // The nodes are not to blame while the volume replays its stored entries, or hashes a large state.
    else if (applied < results.last || awaitsHash) delivery.advancedAt += now - before.at;
    if (awaitsHash) seenAt += now - before.at;
    before = { last: results.last, at: now };
    if (performance.now() < seenAt + stalledMs * keeper.replica.timeoutScale) continue;
    if (applied === seen) break;
    [seen, seenAt] = [applied, performance.now()];
    onNote("info", `fetching ${spansText([gap])}: at entry ${applied}`);
  }
  failed.delete(volume);
  if (results.last >= gap.last) onNote("info", "the earlier entries are fetched");
}

/** True once the results have this entry, with the later reports and the certificate that its receipt needs. */
export function isPast(results: Results, index: number): boolean {
  if (results.last < index || results.awaitsTime(index)) return false;
  return results.last > index + entriesWaitingMax || results.chunkAt(results.last)?.certificate !== undefined;
}
