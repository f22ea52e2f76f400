/** Starts an applier from a certified state from which its log continues: for nodes, gateways, recovery and offline queries. */

import { join } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { createResultsMemory } from "../../actors/applier/results-memory.ts";
import { decodeSnapshot, type ReadSnapshot } from "../../actors/applier/snapshot.ts";
import { type Config, type Io, receive, type State, start } from "../../actors/applier.ts";
import {
  isCorrecting,
  MissingApplication,
  moduleOf,
  requireNamedVersions,
} from "../../config/files/application-file.ts";
import { because } from "../../config/files/because.ts";
import { withoutRepeatedRows } from "../../hopper/run/tables/repeated-rows.ts";
import { snapshotFile, snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { inForceAt } from "../../ledger/store/configuration-rows.ts";
import { sha256 } from "../../pools/sha256.ts";
import { versionAt } from "../../wire/application-version.ts";
import { lastOf } from "../../wire/entries.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { LogIndex } from "../../wire/types.ts";
import { openHungQueries } from "./hung-queries.ts";
import { type KnownLog, type StateFolder, segmentsOf } from "./known-log.ts";
import { createNodeStateMachine, type NodeStateMachine } from "./node-state-machine.ts";
import { type CertifiedState, openState } from "./open-state.ts";

export type ApplierOptions = {
  readonly log: KnownLog;
  /** Where checkpoints may be, in the order in which they are tried. */
  readonly folders: readonly StateFolder[];
  /** No later state is used. Without it, a state from a snapshot transfer may be ahead of the log. */
  readonly upTo?: LogIndex;
  /** The folder of a node or gateway, where it notes an application's queries that never return. */
  readonly dataFolder?: string;
  readonly config: Omit<Config, "restored">;
  readonly spill: Io["spill"];
  readonly ioOf: (machine: NodeStateMachine) => Omit<Io, "spill">;
  /** Called with the reason for each checkpoint that is refused, and with the errors of an application. */
  readonly warn: (text: string) => void;
};

export type OpenApplier = {
  readonly state: State;
  readonly machine: NodeStateMachine;
  /** The checkpoint that it starts from; undefined for the empty state. */
  readonly from: (CertifiedState & { readonly file: string; readonly isRepaired: boolean }) | undefined;
};

const repairedText =
  "has some rows twice, because of a bug in Juno 0.2 and 0.3; each is read once, and the state is right. " +
  "Before you add a node or a gateway, see docs/operating/recovery.md, Wrong checkpoints";

/** Undefined if the log lacks its first entries, and no certified state takes their place. Throws `MissingApplication`. */
export function openApplier(options: ApplierOptions): OpenApplier | undefined {
  const { log, folders, warn } = options;
  for (const folder of folders) {
    const checkpoint = join(folder.path, "checkpoint");
    const earlier = snapshotsIn(folder.path).filter((index) => index >= log.base);
    for (const file of [checkpoint, ...earlier.map((index) => snapshotFile(folder.path, index))]) {
      // A complete log needs no earlier snapshot, and a node whose state has differed must replay all of it. But no
      // replay gets past a checkpoint that was certified with repeated rows.
      const onlyIfRepaired = file !== checkpoint && log.base === 0;
      const opened = startFrom(file, options, onlyIfRepaired);
      if (typeof opened === "object") {
        if (opened.from?.isRepaired) warn(inWordsOf(folder, `${file} ${repairedText}`));
        return opened;
      }
      if (opened !== undefined && !onlyIfRepaired) warn(`${inWordsOf(folder, opened)}; it is not used`);
    }
  }
  return log.base === 0 ? startEmpty(options) : undefined;
}

/** An applier to which nothing was applied. */
export function startEmpty(options: ApplierOptions): OpenApplier {
  return startApplier(options, undefined, undefined);
}

/** Names the backup in a reason, instead of the temporary file that was unpacked from it. */
export function inWordsOf({ path, backup }: StateFolder, reason: string): string {
  return backup === undefined ? reason : reason.replace(join(path, "checkpoint"), () => `the checkpoint in ${backup}`);
}

/** Returns the reason for a refusal; undefined if the file is missing or the log does not continue from it. */
function startFrom(file: string, options: ApplierOptions, onlyIfRepaired: boolean): OpenApplier | string | undefined {
  const { log, upTo, spill } = options;
  try {
    const opened = openState(file, log, (state, bytes) => {
      const { index } = state.point;
      const indexMax = upTo ?? (state.proofs === undefined ? log.last : index);
      if (index < log.base || index > indexMax) return undefined;
      const read = decodeSnapshot(bytes, createResultsMemory(spill));
      const repaired = log.genesis.application === undefined ? withoutRepeatedRows(read.machine) : undefined;
      if (onlyIfRepaired && repaired === undefined) return undefined;
      // The size stays that of the file, from which its validators computed the index of the next checkpoint.
      const restored = { ...read, machine: repaired ?? read.machine };
      return startApplier(options, { ...state, file, isRepaired: repaired !== undefined }, restored);
    });
    return opened.ok ? opened.value : opened.reason;
  } catch (error) {
    // The checkpoint is not to blame.
    if (error instanceof MissingApplication) throw error;
    return `${file}: ${because(error)}`;
  }
}

function startApplier(
  { log, dataFolder, config, spill, ioOf, warn }: ApplierOptions,
  from: OpenApplier["from"],
  restored: ReadSnapshot | undefined,
): OpenApplier {
  const { configuration } = inForceAt((from ?? log).configurations, (from?.point.index ?? 0) + 1);
  const first = log.genesis.application && bytesToHex(log.genesis.application);
  const hung =
    first === undefined || dataFolder === undefined
      ? undefined
      : openHungQueries(join(dataFolder, "hung-queries"), warn);
  const machine = createNodeStateMachine(
    clusterIdOf(sha256, log.genesis),
    configuration,
    restored?.machine,
    first === undefined ? undefined : { first, moduleOf: (hash) => moduleOf(first, hash), warn, hung },
  );
  const state = start(restored === undefined ? config : { ...config, restored }, { ...ioOf(machine), spill });
  return { state, machine, from };
}

type ReplayOptions = Required<Omit<ApplierOptions, "config" | "ioOf" | "dataFolder">> & {
  readonly onProgress?: ((applied: number, total: number) => void) | undefined;
  /** Results that differ from the validators' reports only cause a warning. */
  readonly mayDiffer?: boolean;
};

/**
 * Opens an applier that makes no checkpoints, and applies the log up to `upTo`. Throws if the results differ from the validators'
 * reports, unless a corrected module has run.
 */
export function replayUpTo(options: ReplayOptions): OpenApplier | undefined {
  const { log, upTo, onProgress } = options;
  if (log.genesis.application !== undefined && hasUpgrade(log))
    requireNamedVersions(bytesToHex(log.genesis.application));
  const applier = openApplier({ ...options, config: { checkpointEvery: Number.MAX_SAFE_INTEGER }, ioOf: offlineIo });
  if (applier === undefined) return undefined;
  const from = applier.state.appliedIndex;
  for (const segment of segmentsOf(log, from, upTo)) {
    receive(applier.state, { kind: "replay", segments: [segment] });
    onProgress?.(lastOf(segment) - from, upTo - from);
  }
  const difference = differenceOf(applier.state);
  if (difference === undefined) return applier;
  if (!options.mayDiffer && !isCorrecting()) throw new Error(difference);
  options.warn(difference);
  return applier;
}

/** Says so if f+1 validators have reported other results than this applier has computed. */
export function differenceOf({ comparisons }: State): string | undefined {
  const { disagreement } = comparisons.results;
  if (disagreement === undefined) return undefined;
  const difference = `RESULTS DIFFER: by index ${disagreement.index}, this replay has given other results than the validators reported`;
  if (isCorrecting()) return difference;
  return `${difference}. Use their versions of Node.js and Juno, or see docs/operating/recovery.md, Validators that disagree`;
}

function hasUpgrade({ configurations, base, last, read }: KnownLog): boolean {
  return configurations
    .map(({ origin }) => origin.index)
    .filter((index) => index > base && index <= last)
    .some((index) => read(index, index).some(({ first, entries }) => versionAt(entries, index - first) !== undefined));
}

function offlineIo(machine: NodeStateMachine): Omit<Io, "spill"> {
  // No number of differing reports stops the replay halfway: `state.comparisons` has the result at its end.
  const rootQuorum = (): number | undefined => machine.rootQuorum() && Number.POSITIVE_INFINITY;
  const never = (): never => {
    throw new Error("assert: no checkpoint is due, and no state is compared");
  };
  return {
    machine: { ...machine, agreed: () => undefined, rootQuorum, lastGas: () => 0 },
    checkpoint: never,
    holdsCheckpoint: never,
    hashState: never,
    agreed: never,
    diverged: never,
    now: () => performance.now(),
    later: () => undefined,
  };
}
