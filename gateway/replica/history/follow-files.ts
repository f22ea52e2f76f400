/** Takes the place of the nodes for a replica that reads from files. */
import { setTimeout as sleep } from "node:timers/promises";
import type { FollowOptions, LogFollower } from "../../../cluster/replica/follow-log.ts";
import type { Trust } from "../../../cluster/replica/known-log.ts";
import type { SoundLog } from "../../../cluster/replica/sound-logs.ts";
import { because } from "../../../config/files/because.ts";
import type { ClientId, LogIndex } from "../../../wire/types.ts";
import type { ReplicaOptions } from "../replica.ts";

/** Entries that are read at a time: 64 MB if all have the greatest size. */
const readEntriesMax = 1024;

/** The options of a replica that gets the rest of this log; without a log, it gets nothing. */
export function withoutNodes({ genesis, verify }: Trust, log?: SoundLog): Omit<ReplicaOptions, "folder" | "onNote"> {
  const sign = (): never => {
    throw new Error("no node can be asked here");
  };
  return { genesis, verify, client: 0 as ClientId, sign, urls: new Map(), follow: (options) => follow(options, log) };
}

function follow(options: FollowOptions, log: SoundLog | undefined): LogFollower {
  const { committed, inForce } = options.position();
  const closing = new AbortController();
  const fed = log && feed(options, log, closing.signal).catch((error) => options.onConflict(because(error)));
  return {
    setRoom: () => undefined,
    hurry: () => undefined,
    probe: async () => undefined,
    standing: () => ({ stage: "learning", knownIndex: log?.last ?? committed.index, isBehind: false }),
    newest: () => log?.configurations.at(-1) ?? inForce,
    close: async () => {
      closing.abort();
      await fed;
    },
  };
}

async function feed(options: FollowOptions, log: SoundLog, signal: AbortSignal): Promise<void> {
  for (let from = options.position().committed.index + 1; from <= log.last && !signal.aborted; await sleep(1)) {
    if (!options.position().hasRoom) continue;
    const change = log.configurations.find(({ origin }) => origin.index >= from);
    const limit = Math.min(log.last, from + readEntriesMax - 1, change?.origin.index ?? log.last);
    const certificate = log.certificateIn(from, limit);
    const to = certificate?.index ?? limit;
    options.onCommitted?.(log.read(from as LogIndex, to as LogIndex), certificate);
    if (change?.origin.index === to) options.onConfigured?.(change);
    from = to + 1;
  }
}
