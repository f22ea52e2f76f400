/**
 * The state with which a successor begins: that of the old cluster at the end of its history, with its clients' request windows and
 * results, and without what the old validators reported.
 */

import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { freezeSnapshot, placeOf, snapshotFormat } from "../../../actors/applier/snapshot.ts";
import type { State } from "../../../actors/applier.ts";
import { type History, historyUpTo, readHistory } from "../../../ledger/backup/history-to-continue.ts";
import type { Survivor } from "../../../ledger/backup/survivor.ts";
import { createScratchFile } from "../../../ledger/scratch-file.ts";
import { createCheckpointWriter } from "../../../ledger/snapshots/checkpoint-file.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { encodeManifest, rootOf } from "../../../wire/snapshot.ts";
import type { Configuration, Digest, LogIndex } from "../../../wire/types.ts";
import { membersOf } from "../../replica/changed-members.ts";
import { type KnownLog, stateFolderOf, type Trust } from "../../replica/known-log.ts";
import type { NodeStateMachine } from "../../replica/node-state-machine.ts";
import { replayUpTo } from "../../replica/open-applier.ts";

export type ContinuedState = {
  /** The old cluster's configuration after the last entry. */
  readonly configuration: Configuration;
  /** Writes the state for members of a successor; resolves with the snapshot's root. */
  readonly write: (checkpointFile: string, successor: Configuration) => Promise<Digest>;
  readonly close: () => void;
};

type Options = Trust & {
  readonly history: History;
  readonly survivors: readonly Survivor[];
  /** A folder for data that does not fit into memory. */
  readonly scratch: string;
  readonly onProgress: (applied: number, total: number) => void;
  /** Called with the reason for each checkpoint that is refused. */
  readonly onWarning?: (text: string) => void;
};

/** Starts from a certified checkpoint of any survivor, if there is one. `genesis` is the old cluster's. Throws an error of one line. */
export function continueState(options: Options): ContinuedState {
  const { history, survivors, scratch, onProgress, onWarning: warn = () => undefined } = options;
  const { end } = history;
  const log = logOf(options);
  const folders = survivors.flatMap(({ db, file }) => stateFolderOf(db, file, scratch) ?? []);
  const spill = createScratchFile(join(scratch, "results"));
  const applier = replayUpTo({ log, folders, upTo: end.index, spill, warn, onProgress });
  if (applier === undefined) {
    spill.close();
    throw new Error(
      `${history.source.file} begins after index ${log.base}, and the checkpoint from which it continues is missing, damaged or ` +
        "not certified: add another node's folder or a backup",
    );
  }
  const { state, machine } = applier;
  return {
    configuration: machine.configuration(),
    write: (file, successor) => writeState(state, machine, { file, successor, logHash: end.hash }),
    close: spill.close,
  };
}

/** The history's entries. Those that its source has pruned come from the survivor whose log reaches back furthest. */
function logOf({ history, survivors, genesis, verify }: Options): KnownLog {
  const { source, end } = history;
  const start = source.log.base();
  const longestFirst = survivors.toSorted((a, b) => a.log.base().index - b.log.base().index);
  const earlier = historyUpTo(longestFirst, start) ?? history;
  return {
    genesis,
    verify,
    configurations: source.configurations,
    base: earlier.source.log.base().index,
    last: end.index,
    read: (from, to) => [
      ...(from > start.index ? [] : readHistory(earlier, from, Math.min(to, start.index) as LogIndex)),
      ...(to <= start.index ? [] : readHistory(history, Math.max(from, start.index + 1) as LogIndex, to)),
    ],
  };
}

type Destination = { readonly file: string; readonly successor: Configuration; readonly logHash: Digest };

async function writeState(
  { appliedIndex: index, clients, results }: State,
  machine: NodeStateMachine,
  { file, successor, logHash }: Destination,
): Promise<Digest> {
  const members = membersOf(successor);
  // New validators may have the ids of old ones, whose reports must not count for them.
  machine.changeMembers({ ...members, validators: new Map(), faulty: 0 }, []);
  machine.changeMembers(members, []);
  const snapshot = freezeSnapshot({ index, logHash, clients, results, machine: machine.freeze() });
  const writer = createCheckpointWriter(file, snapshotFormat, index);
  let piece = snapshot.pieces.next();
  for (; piece.done !== true; piece = snapshot.pieces.next()) {
    writer.write(piece.value);
    // Lets the disk keep up.
    while (writer.isBusy()) await setTimeout(1);
  }
  const content = await writer.end(piece.value);
  await writer.keep();
  return rootOf(sha256, encodeManifest({ ...placeOf(piece.value), format: snapshotFormat, ...content }));
}
