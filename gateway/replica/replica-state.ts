/**
 * The state machine of the gateway's replica: the applier that nodes run, with its checkpoints, but without clients. It also returns the
 * outcome of each entry, which the log does not hold.
 */

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { learnInterval } from "../../actors/applier/checkpoint-schedule.ts";
import { alignCheckpoints } from "../../actors/applier/checkpoints.ts";
import { disagreementOf, disagreementText } from "../../actors/applier/disagreement.ts";
import { type Mail, receive } from "../../actors/applier.ts";
import { createCheckpointFiles, forgetCheckpoint } from "../../cluster/replica/checkpoint-files.ts";
import type { Trust } from "../../cluster/replica/known-log.ts";
import { lineEndingsHint } from "../../cluster/replica/node-state-machine.ts";
import { type ApplierOptions, type OpenApplier, openApplier, startEmpty } from "../../cluster/replica/open-applier.ts";
import { createHashRequests } from "../../cluster/replica/state-hashes.ts";
import { isLoaded } from "../../config/files/application-file.ts";
import {
  createVersionLoader,
  missingText,
  untilLoaded,
  type VersionLoader,
} from "../../config/files/application-versions.ts";
import { standingOf } from "../../consensus/request-window.ts";
import { createScratchFile } from "../../ledger/scratch-file.ts";
import { snapshotFile, snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { sha256 } from "../../pools/sha256.ts";
import { checkAhead } from "../../state-machine/publish-command.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import { versionAt } from "../../wire/application-version.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { lastOf, payloadAt, type Segment, sliceSegment } from "../../wire/entries.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { ClientId, Genesis, LogIndex, RequestId, SnapshotManifest } from "../../wire/types.ts";
import { checkpointEntries } from "../limits.ts";
import { forkInState } from "./fork-watch.ts";
import { linkFile, setMark } from "./history/volume-files.ts";
import { createPastRows, type PastRows, watchEntry } from "./past-rows.ts";
import { logOfResults } from "./replica-log.ts";
import type { Beginning, Results } from "./results.ts";

export type ReplicaState = {
  readonly genesis: Genesis;
  readonly machine: StateMachine;
  readonly appliedIndex: () => LogIndex;
  readonly past: PastRows;
  /** Why an operator has to look at this state; undefined if all is well. */
  readonly fault: () => string | undefined;
  /** True while f+1 validators report other results or states. */
  readonly isDisputed: () => boolean;
  /** The highest request of this client that has taken effect; 0 if none has. */
  readonly highestRequest: (client: ClientId) => number;
  /**
   * Applies entries that follow the last one: no more once `performance.now()` has reached `until`, or a module is being checked. Returns
   * the outcome of each; undefined for a repeat of an earlier command.
   * Throws if the state then differs from the one that validators agree on.
   */
  readonly apply: (segment: Segment, until: number) => (Uint8Array | undefined)[];
  /** True while a volume waits for the hash of its checkpoint. */
  readonly awaitsHash: () => boolean;
  /** True while `apply` cannot go on: it awaits a hash, or the next entry needs another version of the application. */
  readonly isPaused: () => boolean;
  /** To be called when no more entries wait, and in a pause: checkpoints are encoded then. */
  readonly idle: () => void;
  /** Hash of the state in hex, as `juno status` shows it for nodes. */
  readonly stateHash: () => Promise<{ readonly index: LogIndex; readonly hash: string }>;
  /** The index of the last agreed checkpoint if this replica made none there; otherwise 0. */
  readonly missedCheckpoint: () => LogIndex;
  /** Makes the next checkpoints where validators do, given one that was missed. */
  readonly alignWith: (missed: SnapshotManifest) => void;
  readonly close: () => Promise<void>;
};

/** The replica or the validators computed something wrong: nothing that it has stored can be trusted. */
export class Diverged extends Error {}

/** No state here leads to the stored entries' end. `next` is the later state from which the replica can go on, if there is one. */
export class Discontinued extends Error {
  readonly last: number;
  readonly next: Beginning | undefined;

  constructor(last: number, next?: Beginning) {
    super(`no certified state is here from which the entries up to ${last} can be replayed`);
    this.last = last;
    this.next = next;
  }
}

type Options = Trust & {
  readonly results: Results;
  readonly folder: string;
  /** Present for a volume. Nobody reads its tables, so their past rows are not kept. */
  readonly volume?: Results;
  readonly application?: string | undefined;
  readonly warn: (text: string) => void;
  /** Called with what `apply` would throw, if it turns out later. */
  readonly onFailure: (error: unknown) => void;
};

/** Continues from the last checkpoint that validators agreed on, if there is one. */
export function openReplicaState(options: Options): ReplicaState {
  const { genesis, folder, warn, onFailure } = options;
  const file = join(folder, "checkpoint");
  using opened = new DisposableStack();
  const spill = opened.adopt(createScratchFile(join(folder, "outcomes")), ({ close }) => close());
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
  const ioOf: ApplierOptions["ioOf"] = (machine) => ({
    machine: {
      ...machine,
      apply: (payload, client, index) => {
        const apply = (): Uint8Array => machine.apply(payload, client, index);
        const outcome = options.volume ? apply() : watchEntry(past, machine.contracts.machine.home, index, apply);
        outcomes.set(index, outcome.slice());
        return outcome;
      },
    },
    checkpoint: files.begin,
    holdsCheckpoint: files.holds,
    hashState: hashes.begin,
    agreed: files.keep,
    warn,
    diverged: (index) => {
      forgetCheckpoint(file);
      throw new Diverged(
        `the gateway's state at index ${index} differs from the one that validators agree on${lineEndingsHint}`,
      );
    },
    now: () => performance.now(),
    later: (ms) => {
      clearTimeout(timer);
      timer = setTimeout(receiveLater, ms, { kind: "later" });
    },
  });
  const config = { checkpointEvery: checkpointEntries };
  const { state, machine } = openWithResults(options, {
    folders: [{ path: folder }],
    dataFolder: folder,
    config,
    spill,
    ioOf,
    warn,
  });
  const past = createPastRows(state.appliedIndex);
  if (state.tree !== undefined) options.results.addTree(state.tree, true);
  opened.move();
  const loading: Loading = {
    loader: options.application === undefined ? undefined : createVersionLoader(options.application, warn),
    hash: undefined,
  };
  // Validators may take checkpoints more often. If their next report came first, the volume would not keep this one, and could not be pruned.
  const awaitsHash = (): boolean => options.volume !== undefined && files.isHashing();
  return {
    genesis,
    machine,
    past,
    fault: () => faultOf(state, loading),
    isDisputed: () => disagreementOf(state.comparisons) !== undefined,
    awaitsHash,
    isPaused: () => awaitsHash() || (loading.hash !== undefined && !isLoaded(loading.hash)),
    appliedIndex: () => state.appliedIndex,
    highestRequest: (client) => state.clients.get(client)?.window.highest ?? 0,
    apply: (segment, until) => {
      outcomes = new Map();
      const found: (Uint8Array | undefined)[] = [];
      for (let index = segment.first; index <= lastOf(segment); index++) {
        const row = index - segment.first;
        if (awaitsHash() || mustLoad(loading, segment, row)) break;
        const payload = payloadAt(segment.entries, row);
        const mustPause = (): boolean => performance.now() >= until;
        const sender = { signers: machine.signersOf(segment.entries.clients[row] ?? 0), now: machine.now() };
        const mayPublish = genesis.application === undefined && isFreshOfClient(state, segment, row);
        if (mayPublish && checkAhead(machine.contracts, payload, index, mustPause, sender)) break;
        // One at a time: a single call may take longer than thousands of others.
        receive(state, { kind: "replay", segments: [sliceSegment(segment, index, index)] });
        found.push(outcomes.get(index));
        if (state.tree !== undefined) options.results.addTree(state.tree);
        if (performance.now() >= until) break;
      }
      return found;
    },
    idle: () => void receive(state, { kind: "drained" }),
    stateHash: () => hashes.ask(state.appliedIndex, state.appliedIndex),
    missedCheckpoint: () => state.checkpoints.missedAt as LogIndex,
    alignWith: ({ index, length: size }) => {
      learnInterval(state.checkpoints, state.checkpoints.shared, index);
      alignCheckpoints(state.checkpoints, { index, size }, state.appliedIndex);
    },
    close: () => {
      clearTimeout(timer);
      if (loading.loader !== undefined) loading.loader.isClosed = true;
      spill.close();
      return files.close();
    },
  };
}

/** `hash` is the version that the loader was last asked for. */
type Loading = { readonly loader: VersionLoader | undefined; hash: string | undefined };

/** True if the entry needs a version that is not loaded yet; then it begins to load that. */
function mustLoad(loading: Loading, { first, entries }: Segment, row: number): boolean {
  if (loading.loader === undefined) return false;
  const hash = versionAt(entries, row);
  if (hash === undefined || isLoaded(hash)) return false;
  if (hash !== loading.hash) void untilLoaded(loading.loader, hash, `entry ${first + row}`);
  loading.hash = hash;
  return true;
}

function faultOf({ comparisons }: OpenApplier["state"], { loader }: Loading): string | undefined {
  const [missing] = loader?.missing ?? [];
  if (missing !== undefined) return missingText(missing);
  const disagreement = disagreementOf(comparisons);
  return disagreement && disagreementText(disagreement);
}

/** False for repeats and for validators' commands, whose publications the state machine never checks. */
function isFreshOfClient({ clients }: OpenApplier["state"], { entries }: Segment, row: number): boolean {
  const client = (entries.clients[row] ?? 0) as ClientId;
  if (client >= validatorClientsFrom) return false;
  const window = clients.get(client)?.window;
  return window === undefined || standingOf(window, (entries.requests[row] ?? 0) as RequestId) === "fresh";
}

/** Lets the stored entries continue from the state. In a recovered cluster, the state is empty until a snapshot has come. */
function openWithResults(options: Options, parts: Omit<ApplierOptions, "log">): OpenApplier {
  const { results } = options;
  const log = logOfResults(results, options);
  if (results.isRenewing) return startEmpty({ ...parts, log });
  const applier = openApplier({ ...parts, log });
  const from = applier?.from;
  const isAhead = from !== undefined && from.point.index > results.last;
  const fork = isAhead && applier && forkInState(results, applier, clusterIdOf(sha256, options.genesis));
  if (fork) {
    setMark(options.folder, "forked", fork);
    dropDownload(options.folder, from.point.index);
    return openWithResults(options, parts);
  }
  const next = isAhead ? { ...from.point, configurations: from.configurations.slice(1) } : undefined;
  if (results.last > 0 && (applier === undefined || isAhead)) throw new Discontinued(results.last, next);
  if (next !== undefined) results.begin(next);
  // Like any other snapshot, it has to outlast the next checkpoint.
  if (from?.originHead !== undefined && !snapshotsIn(options.folder).includes(from.point.index)) {
    const file = snapshotFile(options.folder, from.point.index);
    linkFile(from.file, file);
    writeFileSync(`${file}.head`, from.originHead);
  }
  return applier ?? startEmpty({ ...parts, log });
}

/** Goes back to the gateway's own state, so that its folder holds only its side of a fork. */
function dropDownload(folder: string, index: number): void {
  const [checkpoint, snapshot] = [join(folder, "checkpoint"), snapshotFile(folder, index)];
  for (const file of [`${snapshot}.head`, snapshot, checkpoint]) rmSync(file, { force: true });
  const [own] = snapshotsIn(folder);
  if (own !== undefined) linkFile(snapshotFile(folder, own), checkpoint);
}
