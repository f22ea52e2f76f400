/**
 * The state machine of the gateway's replica: the applier that nodes run, with its checkpoints, but without clients. It also returns the
 * outcome of each entry, which the log does not hold.
 */
import { join } from "node:path";
import { type Mail, receive, type State, start } from "../actors/applier.ts";
import { createResultsMemory } from "../actors/results-memory.ts";
import { decodeSnapshot, snapshotFormat } from "../actors/snapshot.ts";
import { createNodeStateMachine } from "../cluster/node/node-state-machine.ts";
import { createCheckpointFiles, forgetCheckpoint } from "../cluster/replica/checkpoint-files.ts";
import { createHashRequests } from "../cluster/replica/state-hashes.ts";
import { readCheckpoint } from "../ledger/checkpoint-file.ts";
import { createScratchFile } from "../ledger/scratch-file.ts";
import { sha256 } from "../pools/sha256.ts";
import type { StateMachine } from "../state-machine/state-machine.ts";
import { lastOf, type Segment } from "../wire/entries.ts";
import { clusterIdOf, originIndexOf } from "../wire/genesis.ts";
import type { Configuration, Digest, Genesis, LogIndex } from "../wire/types.ts";
import { checkpointEntries } from "./limits.ts";

export type ReplicaState = {
  readonly genesis: Genesis;
  readonly machine: StateMachine;
  readonly appliedIndex: () => LogIndex;
  /**
   * Applies entries that follow the last one. Returns the outcome of each; undefined for a repeat of an earlier command. Throws if the
   * state then differs from the one that validators agree on.
   */
  readonly apply: (segment: Segment) => (Uint8Array | undefined)[];
  /** To be called when no more entries wait: checkpoints are encoded then. */
  readonly idle: () => void;
  /** Hash of the state in hex, as `juno status` shows it for nodes. */
  readonly stateHash: () => Promise<{ readonly index: LogIndex; readonly hash: string }>;
  readonly close: () => void;
};

/** The replica or the validators computed something wrong: nothing that it has stored can be trusted. */
export class Diverged extends Error {}

type Options = {
  readonly genesis: Genesis;
  readonly folder: string;
  readonly warn: (text: string) => void;
  /** Called with what `apply` would throw, if it turns out later. */
  readonly onFailure: (error: unknown) => void;
  /** The last entry that is missing at the log's beginning; 0 if none is. */
  readonly missing: LogIndex;
  /** The log's chain hash at an index; undefined if it is not known. A checkpoint of another log is not used. */
  readonly hashAt: (index: LogIndex) => Digest | undefined;
  /** The configuration that decides about the entry after this one. */
  readonly configurationAfter: (index: LogIndex) => Configuration;
};

/** Continues from the last checkpoint that validators agreed on, if there is one. */
export function openReplicaState(options: Options): ReplicaState {
  const { genesis, folder, warn, onFailure, missing, hashAt, configurationAfter } = options;
  const file = join(folder, "checkpoint");
  const spill = createScratchFile(join(folder, "outcomes"));
  const read = readCheckpoint(file, snapshotFormat, (state) => decodeSnapshot(state, createResultsMemory(spill)));
  if (!read.ok) warn(`${read.reason}; the log is replayed from its beginning`);
  const kept = read.ok ? read.value : undefined;
  const isOfThisLog = kept !== undefined && Buffer.compare(hashAt(kept.index) ?? new Uint8Array(0), kept.logHash) === 0;
  const from = isOfThisLog ? kept : undefined;
  if (from === undefined && missing > 0) throw new Error(`${file} is damaged: delete it, and start the gateway again`);
  if (from === undefined && originIndexOf(genesis) > 0) {
    throw new Error(
      `${file} is missing or damaged; copy a node's data/checkpoint there, since this cluster continues another one`,
    );
  }
  const configuration = configurationAfter(from?.index ?? (0 as LogIndex));
  const machine = createNodeStateMachine(clusterIdOf(sha256, genesis), configuration, from?.machine);
  let outcomes = new Map<LogIndex, Uint8Array>();
  let timer: NodeJS.Timeout | undefined;
  const receiveLater = (mail: Mail): void => {
    try {
      receive(state, mail);
      receive(state, { kind: "drained" });
    } catch (error) {
      onFailure(error);
    }
  };
  const files = createCheckpointFiles(
    file,
    (index, hash, plainHash) => receiveLater({ kind: "hashed", index, hash, plainHash }),
    warn,
  );
  const hashes = createHashRequests((at) => receiveLater({ kind: "hashState", at }));
  const state: State = start(
    { checkpointEvery: checkpointEntries, ...(isOfThisLog ? { restored: kept } : {}) },
    {
      machine: {
        ...machine,
        apply: (payload, client, index) => {
          const outcome = machine.apply(payload, client, index);
          outcomes.set(index, outcome.slice());
          return outcome;
        },
      },
      spill,
      checkpoint: files.begin,
      hashState: hashes.begin,
      agreed: (index) => files.keep(index),
      diverged: (index) => {
        forgetCheckpoint(file);
        throw new Diverged(`the gateway's state at index ${index} differs from the one that validators agree on`);
      },
      now: () => performance.now(),
      later: (ms) => {
        clearTimeout(timer);
        timer = setTimeout(receiveLater, ms, { kind: "later" });
      },
    },
  );
  return {
    genesis,
    machine,
    appliedIndex: () => state.appliedIndex,
    apply: (segment) => {
      outcomes = new Map();
      receive(state, { kind: "replay", segments: [segment] });
      const found: (Uint8Array | undefined)[] = [];
      for (let index = segment.first; index <= lastOf(segment); index++) found.push(outcomes.get(index));
      return found;
    },
    idle: () => void receive(state, { kind: "drained" }),
    stateHash: () => hashes.ask(state.appliedIndex, state.appliedIndex),
    close: () => {
      clearTimeout(timer);
      spill.close();
    },
  };
}
