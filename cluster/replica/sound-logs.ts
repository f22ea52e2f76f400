/**
 * Puts a cluster's log together from the sound parts of any number of files, for `juno recover` and `juno gateway import`.
 *
 * Proof flows backwards along the hash chain. So the search begins at the highest proven point, and takes each earlier entry from any
 * file whose bytes lead to the known hash. Where no file has the entry, it begins again at the next proven point below.
 *
 * Rule  a point is proven by a commit certificate of the validators in force, a certified state, or the caller
 * Rule  only the places of entries stay in memory
 */
import { join } from "node:path";
import { isChange } from "../../consensus/committed-change.ts";
import { snapshotFile, snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { inForceAt } from "../../ledger/store/configuration-rows.ts";
import { sha256 } from "../../pools/sha256.ts";
import { flawOfCertificate } from "../../wire/certificate-flaw.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import type { ChainPoint } from "../../wire/durable.ts";
import { digestAt, type Segment } from "../../wire/entries.ts";
import { clusterIdOf, originIndexOf } from "../../wire/genesis.ts";
import { type Certificate, type Digest, type LogIndex, sameBytes } from "../../wire/types.ts";
import type { KnownLog, StateFolder, Trust } from "./known-log.ts";
import { type LogCopy, unlessDamaged } from "./log-copy.ts";
import { openState } from "./open-state.ts";
import type { Span } from "./spans.ts";

/** Proven entries without a gap. It has none if only its end is proven. */
export type SoundLog = KnownLog & {
  readonly hashAt: (index: number) => Digest | undefined;
  /** The highest valid certificate in [from, to]. */
  readonly certificateIn: (from: number, to: number) => Certificate | undefined;
};

export type FoundState = { readonly file: string; readonly point: ChainPoint };

export type Sound = {
  /** The newest first. */
  readonly logs: readonly SoundLog[];
  readonly folders: readonly StateFolder[];
  /** The states that have their certificate with them, the newest first. */
  readonly states: readonly FoundState[];
  /** Files that have another certified entry at `index` than the logs. */
  readonly forks: readonly { readonly file: string; readonly index: number }[];
};

export type SoundOptions = Trust & {
  readonly copies: readonly LogCopy[];
  /** A folder for the states in backups. */
  readonly scratch: string;
  /** Further folders with states. */
  readonly folders?: readonly StateFolder[];
  /** A point that the caller has proven. With `isEnd`, no later entry counts. */
  readonly known?: (ChainPoint & { readonly isEnd: boolean }) | undefined;
  readonly onProgress?: ((checked: number, total: number) => void) | undefined;
};

/** `empty` has the configurations, and no entries. */
type Search = { readonly empty: KnownLog; readonly copies: readonly LogCopy[]; readonly points: readonly ChainPoint[] };
type Stretch = Span & { readonly copy: LogCopy };

/** Entries that are read at a time: fewer near damage. */
const readCounts = [1024, 32, 1] as const;

export function soundLogs(options: SoundOptions): Sound {
  const { genesis, verify, known, scratch, onProgress } = options;
  const limit = known?.isEnd ? known.index : Number.MAX_SAFE_INTEGER;
  const others = known?.isEnd ? options.copies.filter((copy) => hasOtherEntry(copy, known)) : [];
  const copies = options.copies.filter((copy) => !others.includes(copy));
  const [longest] = copies.toSorted((a, b) => b.changes.length - a.changes.length);
  const configurations = [inForceAtFirst(genesis, clusterIdOf(sha256, genesis)), ...(longest?.changes ?? [])];
  const origin = originIndexOf(genesis);
  const empty: KnownLog = { genesis, verify, configurations, base: origin, last: origin, read: () => [] };
  const folders = [
    ...copies.flatMap((copy) => unlessDamaged(() => copy.stateFolder(scratch)) ?? []),
    ...(options.folders ?? []),
  ];
  const states = folders.flatMap(({ path }) => statesIn(path, empty)).sort((a, b) => b.point.index - a.point.index);
  const points = [known ?? [], states.map(({ point }) => point), configurations.map((one) => one.origin)].flat();
  const search = { empty, copies, points };
  const logs: SoundLog[] = [];
  let end = provenUpTo(search, limit);
  const top = end?.index ?? 0;
  while (end !== undefined) {
    const found = logUpTo(search, end, (index) => onProgress?.(top - index, top - origin));
    if (typeof found !== "number") logs.push(found);
    end = provenUpTo(search, (typeof found === "number" ? found : found.base) - 1);
  }
  const forks = copies.flatMap((copy) => {
    const own = certificateIn({ ...search, copies: [copy] }, 0, limit);
    const isOther = own !== undefined && logs.some((log) => !sameBytes(log.hashAt(own.index) ?? own.hash, own.hash));
    return isOther ? { file: copy.file, index: own.index } : [];
  });
  return { logs, folders, states, forks: [...others.map(({ file }) => ({ file, index: limit })), ...forks] };
}

function statesIn(folder: string, log: KnownLog): readonly FoundState[] {
  // The checkpoint comes last, since a running node replaces it sooner.
  const files = [...snapshotsIn(folder).map((index) => snapshotFile(folder, index)), join(folder, "checkpoint")];
  return files.flatMap((file) => {
    const opened = unlessDamaged(() => openState(file, log, ({ point }) => ({ file, point })));
    return (opened?.ok && opened.value) || [];
  });
}

function hasOtherEntry(copy: LogCopy, { index, hash }: ChainPoint): boolean {
  const own = readBack(copy, index, 1);
  // An entry that was never committed may have been replaced.
  const isCommitted = unlessDamaged(() =>
    Iterator.from(copy.certificates(index, copy.last)).some((one) => (one?.index ?? 0) >= index),
  );
  return own !== undefined && isCommitted === true && !sameBytes(own.hash, hash);
}

function provenUpTo(search: Search, to: number): ChainPoint | undefined {
  const trusted = search.copies.flatMap((copy) => (copy.isTrusted && lastSound(copy, to)) || []);
  const all = [search.points.filter(({ index }) => index <= to), certificateIn(search, 0, to) ?? [], trusted].flat();
  return all.sort((a, b) => b.index - a.index)[0];
}

function lastSound(copy: LogCopy, to: number): ChainPoint | undefined {
  for (let index = Math.min(to, copy.last) as LogIndex; index > copy.base; index--) {
    const hash = readBack(copy, index, 1)?.hash;
    if (hash !== undefined) return { index, hash };
  }
  return undefined;
}

function certificateIn({ empty, copies }: Search, from: number, to: number): Certificate | undefined {
  let best: Certificate | undefined;
  for (const copy of copies) {
    const lowest = best === undefined ? from : best.index + 1;
    if (copy.base >= to || copy.last < lowest) continue;
    const isValid = (certificate: Certificate | undefined): boolean => {
      if (certificate === undefined || certificate.index < lowest || certificate.index > to) return false;
      const { configuration, origin } = inForceAt(empty.configurations, certificate.index);
      const proof = { kind: "commit", certificate } as const;
      return flawOfCertificate(configuration.validators, origin.hash, proof, empty.verify) === undefined;
    };
    best = unlessDamaged(() => Iterator.from(copy.certificates(lowest, to)).find(isValid)) ?? best;
  }
  return best;
}

type Read = Stretch & { readonly segments: readonly Segment[]; readonly before: ChainPoint; readonly hash: Digest };

/** Up to `count` entries that end at `last`; undefined if any is damaged. */
function readBack(copy: LogCopy, last: LogIndex, count: number): Read | undefined {
  if (last <= copy.base || last > copy.last) return undefined;
  const index = Math.max(copy.base, last - count) as LogIndex;
  return unlessDamaged(() => {
    const segments = copy.read((index + 1) as LogIndex, last);
    const [before, newest] = [copy.hashAt(index), segments.at(-1)];
    const hash = newest && digestAt(newest.hashes, newest.entries.count - 1);
    return before && hash && { copy, first: index + 1, last, segments, before: { index, hash: before }, hash };
  });
}

function readUpTo(copies: readonly LogCopy[], { index, hash }: ChainPoint): Read | undefined {
  for (const count of readCounts) {
    for (const copy of copies) {
      const read = readBack(copy, index, count);
      if (read !== undefined && sameBytes(read.hash, hash)) return read;
    }
  }
  return undefined;
}

/** Returns an index instead if the entry there contradicts the proven changes: then the wrong validators have signed `end`. */
function logUpTo(search: Search, end: ChainPoint, onIndex: (index: number) => void): SoundLog | number {
  const stretches: Stretch[] = [];
  let start = end;
  for (let read = readUpTo(search.copies, start); read !== undefined; read = readUpTo(search.copies, start)) {
    const unproven = unprovenChangeIn(search.empty, read.segments);
    if (unproven !== undefined) return unproven;
    const { copy, first } = read;
    const { last } = (stretches.at(-1)?.copy === copy && stretches.pop()) || read;
    stretches.push({ copy, first, last });
    start = read.before;
    onIndex(start.index);
  }
  stretches.reverse();
  const within = (from: number, to: number): Stretch[] =>
    stretches.filter((one) => one.first <= to && one.last >= from);
  const hashAt: SoundLog["hashAt"] = (index) =>
    index === start.index ? start.hash : within(index, index)[0]?.copy.hashAt(index as LogIndex);
  return {
    ...search.empty,
    base: start.index,
    last: end.index,
    read: (from, to) =>
      within(from, to).flatMap(({ copy, first, last }) =>
        copy.read(Math.max(from, first) as LogIndex, Math.min(to, last) as LogIndex),
      ),
    hashAt,
    certificateIn: (from, to) => {
      const found = certificateIn(search, from, to);
      return found && sameBytes(hashAt(found.index) ?? new Uint8Array(), found.hash) ? found : undefined;
    },
  };
}

function unprovenChangeIn({ configurations }: KnownLog, segments: readonly Segment[]): number | undefined {
  for (const { first, entries, hashes } of segments) {
    for (let row = 0; row < entries.count; row++) {
      const [now, next] = [inForceAt(configurations, first + row), inForceAt(configurations, first + row + 1)];
      if (now === next && !isChange(now.configuration, entries, row)) continue;
      if (!sameBytes(next.origin.hash, digestAt(hashes, row))) return first + row;
    }
  }
  return undefined;
}
