/**
 * The volumes of a running gateway: the parts of the log before the replica's own, also those of earlier clusters. They may overlap, and
 * may leave gaps. Source: docs/operating/storage-and-backup.md.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { unlessDamaged } from "../../../cluster/replica/log-copy.ts";
import { type Span, uncovered } from "../../../cluster/replica/spans.ts";
import { because } from "../../../config/files/because.ts";
import { type Genesis, type LogIndex, sameBytes } from "../../../wire/types.ts";
import { type Chunk, lastIndexOf } from "../chunk.ts";
import { openResults, type Results } from "../results.ts";
import { Damaged } from "../results-file.ts";
import { type Era, erasOf, markOf, resultsName, setMark, volumesIn } from "./volume-files.ts";

export type Volume = {
  readonly folder: string;
  readonly era: Era;
  readonly genesis: Genesis;
  readonly results: Results;
  isDamaged: boolean;
};

export type History = {
  /** The gateway's data folder. */
  readonly data: string;
  readonly genesis: Genesis;
  /** The replica's own entries. */
  readonly live: Results;
  readonly warn: (text: string) => void;
  /** The present cluster first. */
  eras: readonly Era[];
  volumes: readonly Volume[];
  /** The folders that have been opened, or cannot be. */
  readonly seen: Set<string>;
};

export function openHistory(parts: Pick<History, "data" | "genesis" | "live" | "warn">): History {
  const history: History = { ...parts, eras: erasOf(parts.data, parts.genesis), volumes: [], seen: new Set() };
  findVolumes(history);
  return history;
}

export function closeHistory(history: History): void {
  for (const { results } of history.volumes) results.close();
  history.volumes = [];
}

/** Opens the volumes that are new, as after an import, and closes those that have turned out wrong. */
export function findVolumes(history: History): void {
  if (history.eras.at(-1)?.genesis === undefined) history.eras = erasOf(history.data, history.genesis);
  for (const wrong of history.volumes.filter(({ folder }) => markOf(folder, "unused") !== undefined)) {
    history.volumes = history.volumes.filter((one) => one !== wrong);
    wrong.results.close();
  }
  for (const era of history.eras) {
    for (const folder of volumesIn(era)) {
      if (!history.seen.has(folder) && existsSync(join(folder, resultsName))) addVolume(history, era, folder);
    }
  }
}

/** Creates its `results.sqlite` if there is none. Undefined if it cannot be used. */
export function addVolume(history: History, era: Era, folder: string): Volume | undefined {
  const { genesis, cluster } = era;
  if (genesis === undefined) return undefined;
  history.seen.add(folder);
  let volume: Volume | undefined;
  const isDamaged = markOf(folder, "damaged") !== undefined;
  const onDamage = ({ message }: Damaged): void => {
    if (isDamaged) return;
    if (volume !== undefined) volume.isDamaged = true;
    history.warn(`${folder}: ${message}; its sound parts are still served`);
    setMark(folder, "damaged", message);
  };
  try {
    const results = openResults(join(folder, resultsName), cluster, onDamage, isDamaged ? "damaged" : "volume");
    volume = { folder, era, genesis, results, isDamaged };
  } catch (error) {
    if (error instanceof Damaged && !isDamaged) return addVolume(history, era, folder);
    history.warn(`${folder} is not used: ${because(error)}`);
    return undefined;
  }
  if (isForked(volume)) {
    const reason = "the recovered cluster continues another log than this one";
    volume.results.close();
    setMark(folder, "unused", reason);
    history.warn(`${folder} is kept, but not used: ${reason}`);
    return undefined;
  }
  history.volumes = [...history.volumes, volume];
  return volume;
}

function isForked({ folder, era: { end }, results }: Volume): boolean {
  if (end === undefined) return false;
  const hash = unlessDamaged(() => results.hashAt(end.index));
  return hash === undefined ? markOf(folder, "forked") !== undefined : !sameBytes(hash, end.hash);
}

/** Without the entries that a recovery has lost. */
export function spanOf({ results: { first, last }, era }: Volume): Span {
  return { first: Math.max(1, first), last: Math.min(last, era.end?.index ?? last) };
}

/** The sound ones first, and of those the one that reaches furthest: a receipt needs the entries after its own. */
export function volumesWith({ volumes }: History, index: number): readonly Volume[] {
  return volumes
    .filter((one) => spanOf(one).first <= index && index <= spanOf(one).last)
    .sort((a, b) => Number(a.isDamaged) - Number(b.isDamaged) || b.results.last - a.results.last);
}

/** The first answer that a volume with this entry gives. */
export function askVolumes<T>(history: History, index: number, ask: (volume: Volume) => T | undefined): T | undefined {
  for (const volume of volumesWith(history, index)) {
    try {
      const found = ask(volume);
      if (found !== undefined) return found;
    } catch (error) {
      if (!(error instanceof Damaged)) throw error;
    }
  }
  return undefined;
}

export function earlierChunkAt(history: History, index: number): Chunk | undefined {
  return askVolumes(history, index, (volume) => {
    const [chunk, { last }] = [volume.results.chunkAt(index as LogIndex), spanOf(volume)];
    if (chunk === undefined || lastIndexOf(chunk) <= last) return chunk;
    const cut = <T>(all: readonly T[]): T[] => all.slice(0, last - chunk.first + 1);
    const { terms, commands, outcomes } = chunk;
    const end = { hash: volume.era.end?.hash ?? chunk.hash, certificate: undefined };
    return { ...chunk, ...end, terms: cut(terms), commands: cut(commands), outcomes: cut(outcomes) };
  });
}

/** The entries before the replica's own that no sound volume has. */
export function lackedBy({ live, volumes }: History): readonly Span[] {
  return uncovered({ first: 1, last: live.first - 1 }, volumes.filter((one) => !one.isDamaged).map(spanOf));
}
