/**
 * The state with which a successor begins: that of the old cluster at the end of its history, with its clients' request windows and
 * results, and without what the old validators reported.
 */

import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { freezeSnapshot, placeOf, snapshotFormat } from "../../../actors/applier/snapshot.ts";
import type { State } from "../../../actors/applier.ts";
import { policyOf } from "../../../hopper/run/policies.ts";
import type { Data } from "../../../hopper/run/value.ts";
import { createScratchFile } from "../../../ledger/scratch-file.ts";
import { createCheckpointWriter } from "../../../ledger/snapshots/checkpoint-file.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { keyPrincipal } from "../../../state-machine/change-members.ts";
import type { ChainPoint } from "../../../wire/durable.ts";
import { encodeManifest, rootOf } from "../../../wire/snapshot.ts";
import type { Configuration, Digest } from "../../../wire/types.ts";
import { membersOf } from "../../replica/changed-members.ts";
import type { StateFolder } from "../../replica/known-log.ts";
import type { NodeStateMachine } from "../../replica/node-state-machine.ts";
import { replayUpTo } from "../../replica/open-applier.ts";
import type { SoundLog } from "../../replica/sound-logs.ts";
import { reclaimedKeys } from "./reclaimed-keys.ts";

export type ContinuedState = Disposable & {
  readonly end: ChainPoint;
  /** The old cluster's configuration after the last entry. */
  readonly configuration: Configuration;
  /** The ids of the clients that have sent commands. */
  readonly senders: ReadonlySet<number>;
  readonly snapshot: () => Uint8Array;
  /** `key` is the hash of a public key. */
  readonly policyOf: (key: string) => Data | undefined;
  /** Writes the state for members of a successor; resolves with the snapshot's root. */
  readonly write: (checkpointFile: string, successor: Configuration) => Promise<Digest>;
};

type Options = {
  readonly log: SoundLog;
  readonly folders: readonly StateFolder[];
  /** A folder for data that does not fit into memory. */
  readonly scratch: string;
  readonly onProgress: (applied: number, total: number) => void;
  /** Called with the reason for each checkpoint that is refused. */
  readonly onWarning?: (text: string) => void;
};

/** Replays the log to its end. Undefined if it lacks its first entries, and no folder has a certified state in their place. */
export function continueState(options: Options): ContinuedState | undefined {
  const { log, folders, scratch, onProgress, onWarning: warn = () => undefined } = options;
  const spill = createScratchFile(join(scratch, "results"));
  using failing = new DisposableStack();
  failing.defer(spill.close);
  // Contracts have no module to correct, so false reports with stolen keys could otherwise prevent any recovery.
  const mayDiffer = log.genesis.application === undefined;
  const applier = replayUpTo({ log, folders, upTo: log.last, spill, warn, onProgress, mayDiffer });
  const logHash = log.hashAt(log.last);
  if (applier === undefined || logHash === undefined) return undefined;
  failing.move();
  const { state, machine } = applier;
  machine.versions?.forget();
  return {
    end: { index: log.last, hash: logHash },
    configuration: machine.configuration(),
    senders: new Set(state.clients.keys()),
    snapshot: machine.snapshot,
    policyOf: (key) => policyOf(machine.contracts.machine.own.policies, keyPrincipal(key)),
    write: (file, successor) => writeState(state, machine, { file, successor, logHash }),
    [Symbol.dispose]: spill.close,
  };
}

export function noStateText(file: string, base: number): string {
  return (
    `${file} begins after index ${base}, and the checkpoint from which it continues is missing, damaged or ` +
    "not certified: add another node's folder or a backup"
  );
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
  machine.changeMembers(members, reclaimedKeys(successor));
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
