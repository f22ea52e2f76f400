/**
 * Gives a gateway the entries that it lacks, from nodes' ledgers, archives, backups and other gateways. Each gap is replayed from a
 * certified state into a new volume, which a running gateway finds by itself.
 *
 * Rule  the gateway's present files are only read
 */

import { mkdtempSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { base64 } from "@scure/base";
import { continueState } from "../../../cluster/ops/recover/continue-state.ts";
import type { Trust } from "../../../cluster/replica/known-log.ts";
import { type LogCopy, openLogCopy, unlessDamaged } from "../../../cluster/replica/log-copy.ts";
import { type FoundState, type Sound, type SoundLog, soundLogs } from "../../../cluster/replica/sound-logs.ts";
import { type Span, spansText, uncovered } from "../../../cluster/replica/spans.ts";
import { inheritOwner, makeFolder } from "../../../ledger/inherit-owner.ts";
import { snapshotFile } from "../../../ledger/snapshots/snapshot-files.ts";
import { lockFile } from "../../../ledger/store/lock.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import { ConfigurationProof } from "../../../wire/gen/juno.ts";
import { originIndexOf } from "../../../wire/genesis.ts";
import { type Genesis, sameBytes } from "../../../wire/types.ts";
import { openReplica } from "../replica.ts";
import { openResults } from "../results.ts";
import { withoutNodes } from "./follow-files.ts";
import { isPast } from "./keep-history.ts";
import { genesesIn, isGatewayData, openGatewayCopies } from "./other-gateway.ts";
import { openResultsCopies, type ResultsCopy } from "./results-copy.ts";
import { adoptVolume, type Era, erasOf, linkFile, markOf, resultsName, saveChanges, setMark } from "./volume-files.ts";

export type ImportOptions = Trust & {
  /** The gateway's data folder. */
  readonly data: string;
  /** Ledger files, and other gateways' data folders. */
  readonly files: readonly string[];
  /** They may include the geneses of the clusters from which this one was recovered. */
  readonly geneses: readonly Genesis[];
  /** Leaves out the entries before the gateway's first one, since it has pruned them. */
  readonly skipsPruned?: boolean;
  readonly onProgress: (step: "checked" | "replayed", done: number, total: number) => void;
  readonly onWarning: (text: string) => void;
};

export type Imported = {
  readonly added: readonly Span[];
  /** Up to `last`, the highest entry that any file proves. */
  readonly lacked: readonly Span[];
  readonly last: number;
  /** The folder of the last new volume of the present cluster. */
  readonly newest: string | undefined;
  /** The number of files that could not be used. */
  readonly refused: number;
};

type Run = ImportOptions & { readonly scratch: string; readonly added: Span[]; readonly had: Span[]; newest?: string };
type Sources = {
  readonly era: Era;
  readonly trust: Trust;
  readonly own: readonly ResultsCopy[];
  readonly sound: Sound;
};

/** Throws an error of one line. */
export async function importHistory(options: ImportOptions): Promise<Imported> {
  const { data, verify, onWarning } = options;
  using opened = new DisposableStack();
  const gateways = options.files.filter(isGatewayData);
  const eras = erasOf(data, options.genesis, [...options.geneses, ...gateways.flatMap(genesesIn)]);
  const run: Run = { ...options, scratch: openScratch(data, opened), added: [], had: [] };
  const unused = new Map(options.files.map((file) => [file, `${file} has no entries of this cluster`]));
  const all: Sources[] = [];
  for (const era of eras.toReversed()) {
    if (era.genesis === undefined) {
      onWarning(`the entries up to ${era.end?.index} are those of an earlier cluster: name its genesis with --genesis`);
      continue;
    }
    const trust = { genesis: era.genesis, verify };
    const files: LogCopy[] = [...unused.keys()]
      .filter((file) => !gateways.includes(file))
      .flatMap((file) => {
        const copy = openLogCopy(file, trust);
        if (copy.ok) unused.delete(file);
        else unused.set(file, copy.reason);
        return copy.ok ? opened.use(copy.value) : [];
      });
    for (const folder of gateways) {
      const copies = openGatewayCopies(folder, trust, opened);
      if (copies.length > 0) unused.delete(folder);
      files.push(...copies);
    }
    all.push(checkSources(run, { era, trust, own: openResultsCopies(data, era.cluster, opened) }, files));
  }
  for (const reason of unused.values()) onWarning(reason);
  if (options.skipsPruned && run.had.length > 0)
    run.had.push({ first: 1, last: Math.min(...run.had.map(({ first }) => first)) - 1 });
  for (const [i, sources] of all.entries()) await importEra(run, sources, all[i - 1]?.sound);
  const last = all.at(-1)?.sound.logs[0]?.last ?? 0;
  const lacked = uncovered({ first: 1, last }, [...run.had, ...run.added]);
  return { added: run.added, lacked, last, newest: run.newest, refused: unused.size };
}

/** An interrupted import leaves this folder, and the next one empties it. */
function openScratch(data: string, opened: DisposableStack): string {
  const folder = join(data, "history", "importing");
  const lock = lockFile(`${folder}.lock`);
  if (lock === "held") throw new Error(`another import into ${data} is running; wait for its end`);
  opened.defer(lock.release);
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  remove();
  makeFolder(folder);
  opened.defer(remove);
  return folder;
}

function checkSources(run: Run, { era, trust, own }: Omit<Sources, "sound">, files: readonly LogCopy[]): Sources {
  const { end } = era;
  const sound = soundLogs({
    ...trust,
    copies: [...files, ...own],
    scratch: run.scratch,
    folders: [{ path: run.data }],
    known: end && { ...end, isEnd: true },
    onProgress: (done, total) => run.onProgress("checked", done, total),
  });
  for (const { file, index } of sound.forks) {
    const reason = `${file} has another certified entry at index ${index} than`;
    if (end === undefined)
      throw new Error(
        `${reason} the longest of the given logs and the gateway's; see docs/operating/recovery.md, A forked ledger`,
      );
    run.onWarning(`${reason} the recovered cluster continues; it is not used`);
    const folder = own.find((one) => one.file === file)?.folder;
    if (folder !== undefined) setMark(folder, "unused", `${reason} the recovered cluster continues`);
  }
  const proven = sound.logs.map(({ base, last }) => ({ first: base + 1, last }));
  const spanOf = ({ base, last }: LogCopy): Span => ({ first: base + 1, last: Math.min(last, end?.index ?? last) });
  for (const copy of files) {
    // A node's store may end in entries that are not committed yet.
    const certified = unlessDamaged(() => Iterator.from(copy.certificates(0, copy.last)).find(Boolean)?.index);
    const unproven = uncovered(spanOf({ ...copy, last: certified ?? copy.last }), proven);
    if (unproven.length > 0) run.onWarning(`${copy.file} is damaged: no certificate proves its ${spansText(unproven)}`);
  }
  const usable = own.filter(({ folder, last }) => last > 0 && !markOf(folder, "damaged") && !markOf(folder, "unused"));
  run.had.push(...usable.map(spanOf));
  const [longest] = files
    .filter((one) => !sound.forks.some(({ file }) => file === one.file))
    .sort((a, b) => b.proofs.length - a.proofs.length);
  const proofs = longest?.proofs.map((one) => base64.encode(ConfigurationProof.encode(one).finish())) ?? [];
  saveChanges(era, { index: longest?.changes.at(-1)?.origin.index ?? 0, proofs });
  return { era, trust, own, sound };
}

async function importEra(run: Run, sources: Sources, before: Sound | undefined): Promise<void> {
  const { sound, own } = sources;
  const states = [...sound.states, ...(await originStates(run, sources, before))];
  for (const log of sound.logs.toReversed()) {
    const usable = states.filter(({ point }) => sameBytes(log.hashAt(point.index) ?? new Uint8Array(), point.hash));
    for (const gap of uncovered({ first: log.base + 1, last: log.last }, run.had)) {
      const timed = own.find(({ last }) => last === gap.first - 1)?.timedUpTo ?? gap.first - 1;
      const earlier = usable.find(({ point }) => point.index <= timed);
      const state = earlier ?? (log.base === 0 ? undefined : usable.at(-1));
      const first = Math.max(gap.first, (state?.point.index ?? (log.base === 0 ? 0 : gap.last)) + 1);
      if (first > gap.first) {
        const what = spansText([{ first: gap.first, last: Math.min(first - 1, gap.last) }]);
        run.onWarning(`no state is here from which to replay ${what}: add the earlier archives, or an earlier backup`);
      }
      if (first > gap.last) continue;
      await replay(run, sources, { log, state, upTo: gap.last });
      run.added.push({ first, last: gap.last });
    }
  }
}

/** Computes the first state of a recovered cluster again, if it is needed. Nodes keep it only until their second checkpoint. */
async function originStates(run: Run, sources: Sources, before: Sound | undefined): Promise<readonly FoundState[]> {
  const { era, trust, sound } = sources;
  const index = originIndexOf(trust.genesis);
  const [last, first] = [before?.logs[0], sound.logs.at(-1)];
  const isNeeded = uncovered({ first: index + 1, last: index + 1 }, run.had).length > 0;
  if (!before || !last || !first || !isNeeded || sound.states.at(-1)?.point.index === index) return [];
  const state = { file: join(run.scratch, `origin-${index}`), point: { index, hash: era.cluster } };
  const onProgress = (done: number, total: number): void => run.onProgress("replayed", done, total);
  using continued = continueState({ log: last, folders: before.folders, scratch: run.scratch, onProgress });
  if (continued === undefined) return [];
  await continued.write(state.file, configurationOf(trust.genesis));
  // A volume without entries, which the gateway continues from the nodes.
  if (first.last === index) await replay(run, sources, { log: first, state, upTo: index });
  return [state];
}

/** Without a state, it begins with the log's first entry. */
type Replay = { readonly log: SoundLog; readonly state: FoundState | undefined; readonly upTo: number };

async function replay(run: Run, { era, trust }: Sources, { log, state, upTo }: Replay): Promise<void> {
  const from = state?.point.index ?? 0;
  const folder = mkdtempSync(join(run.scratch, "volume-"));
  inheritOwner(folder);
  {
    await using opened = new AsyncDisposableStack();
    const results = openResults(join(folder, resultsName), era.cluster, undefined, "volume");
    opened.defer(results.close);
    if (state !== undefined) {
      const snapshot = snapshotFile(folder, from);
      for (const file of [snapshot, join(folder, "checkpoint")]) linkFile(state.file, file);
      linkFile(`${snapshotFile(dirname(state.file), from)}.head`, `${snapshot}.head`);
      const configurations = log.configurations.slice(1).filter(({ origin }) => origin.index <= from);
      results.begin({ ...state.point, configurations });
    }
    const replica = openReplica({ ...withoutNodes(trust, log), folder, volume: results, onNote: () => undefined });
    opened.defer(replica.close);
    for (; results.last < log.last && !isPast(results, upTo); await sleep(10)) {
      const { failure } = replica.progress();
      if (failure !== undefined) throw new Error(`the replay has stopped after entry ${results.last}: ${failure}`);
      run.onProgress("replayed", Math.min(results.last, upTo) - from, upTo - from);
    }
  }
  const volume = adoptVolume(era.folder, folder);
  if (era.end === undefined) run.newest = volume;
}
