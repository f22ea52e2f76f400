/** Runs the applier; its state machine holds the demo's accounts and the contracts. */
import { join } from "node:path";
import { describe, receive, type State, start } from "../../actors/applier.ts";
import type { Hashes } from "../../actors/checkpoints.ts";
import type { Mailbox, Post } from "../../actors/mailbox.ts";
import { createResultsMemory } from "../../actors/results-memory.ts";
import { runShell, type Shell } from "../../actors/shell.ts";
import { decodeSnapshot, type ReadSnapshot, snapshotFormat } from "../../actors/snapshot.ts";
import { readCheckpoint } from "../../ledger/checkpoint-file.ts";
import { createScratchFile } from "../../ledger/scratch-file.ts";
import { snapshotFile, snapshotsIn } from "../../ledger/snapshot-files.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import type { ClientId, Configuration, Digest, LogIndex, NodeId } from "../../wire/types.ts";
import { because } from "../files/because.ts";
import { noteAgreement, noteDifference } from "../files/left-file.ts";
import { createNodeStateMachine, type NodeStateMachine } from "../node/node-state-machine.ts";
import { isOriginState } from "../recover/origin-state.ts";
import { type CheckpointFiles, createCheckpointFiles, forgetCheckpoint } from "../replica/checkpoint-files.ts";
import { createHashRequests, type HashRequests } from "../replica/state-hashes.ts";
import type { ApplierControl, Boot } from "./boot.ts";
import { watchLongCommands } from "./long-commands.ts";

/** How long results may wait here while more entries are applied. */
const turnMs = 5;

type Warn = (text: string) => void;

type HostState = {
  readonly setup: Boot["setup"];
  readonly warn: Warn;
  readonly shell: Shell<"applier">;
  readonly timer: Timer;
  readonly checkpointFile: string;
  readonly files: CheckpointFiles;
  readonly spill: ReturnType<typeof createScratchFile>;
  readonly hashes: HashRequests;
  /** The last checkpoint's state, until the applier starts. */
  kept: ReadSnapshot | undefined;
};

type Running = { readonly state: State; readonly stateMachine: NodeStateMachine };

/** The applier once it runs, and the calls that wait until it has applied an entry. */
type Progress = {
  running: Running | undefined;
  waiters: readonly { readonly index: LogIndex; readonly resolve: () => void }[];
};

export function host({ setup, ports, notes }: Boot): ApplierControl {
  const progress: Progress = { running: undefined, waiters: [] };
  const warn: Warn = (text) => notes.postMessage({ level: "warn", text, facts: {} });
  const receiveOne = (mail: Mailbox["applier"]): readonly Post[] => receiveMail(progress, mail);
  const behaviour = {
    receive: setup.layout === "single" ? watched(receiveOne, watchLongCommands(setup.dataFolder, warn)) : receiveOne,
    drained: { kind: "drained" } as const,
    turnMs,
  };
  const shell = runShell<"applier">({ ports, behaviour, mailboxMax: setup.mailboxMax });
  const checkpointFile = join(setup.dataFolder, "checkpoint");
  const own: HostState = {
    setup,
    warn,
    shell,
    timer: createTimer(() => shell.deliver({ kind: "later" })),
    checkpointFile,
    files: createCheckpointFiles(
      checkpointFile,
      (index, hash, plainHash) => shell.deliver({ kind: "hashed", index, hash, plainHash }),
      warn,
    ),
    spill: createScratchFile(join(setup.dataFolder, "results")),
    hashes: createHashRequests((at) => shell.deliver({ kind: "hashState", at })),
    kept: undefined,
  };
  return {
    kept: async (base) => readKept(own, base),
    begin: async (useKept, configurations) => {
      progress.running = begin(own, useKept, configurations);
      return progress.running.state.appliedIndex;
    },
    appliedThrough: (index) => appliedThrough(progress, index),
    ownKey: async () => {
      const { validators = [], standbys = [] } = progress.running?.stateMachine.configuration() ?? {};
      return [...validators, ...standbys].find(({ id }) => id === setup.self)?.publicKey;
    },
    toSay: async () => statementsOf(progress.running, setup.self),
    stateHash: async (at) => {
      if (progress.running === undefined) throw new Error("the node is still starting");
      return own.hashes.ask(at, progress.running.state.appliedIndex);
    },
    status: async () => {
      const state = progress.running?.state;
      return {
        edges: shell.status(),
        counters: state?.counters ?? {},
        facts: state === undefined ? {} : describe(state),
      };
    },
    stop: async () => {
      own.timer.stop();
      shell.close();
      own.spill.close();
    },
  };
}

function receiveMail(progress: Progress, mail: Mailbox["applier"]): readonly Post[] {
  if (progress.running === undefined) throw new Error(`mail before the beginning: ${mail.kind}`);
  const { state } = progress.running;
  const posts = receive(state, mail);
  if (progress.waiters.length > 0) wake(progress, state.appliedIndex);
  return posts;
}

type Receive = (mail: Mailbox["applier"]) => readonly Post[];

/** Reports the processor time of commands that are applied at once. */
function watched(receiveOne: Receive, report: (commands: number, ms: number) => void): Receive {
  return (mail) => {
    if (mail.kind !== "apply") return receiveOne(mail);
    const before = process.threadCpuUsage();
    const posts = receiveOne(mail);
    const { user, system } = process.threadCpuUsage(before);
    report(
      mail.segments.reduce((count, { entries }) => count + entries.count, 0),
      (user + system) / 1000,
    );
    return posts;
  };
}

function appliedThrough(progress: Progress, index: LogIndex): Promise<void> {
  if ((progress.running?.state.appliedIndex ?? 0) >= index) return Promise.resolve();
  return new Promise((resolve) => {
    progress.waiters = [...progress.waiters, { index, resolve }];
  });
}

function wake(progress: Progress, applied: LogIndex): void {
  for (const { index, resolve } of progress.waiters) if (index <= applied) resolve();
  progress.waiters = progress.waiters.filter(({ index }) => index > applied);
}

/** Reads the last checkpoint, or an earlier one if the log begins after `base`; returns undefined if there is no usable one. */
async function readKept(own: HostState, base: LogIndex): Promise<{ index: LogIndex; hash: Digest } | undefined> {
  const { dataFolder } = own.setup;
  const others = base === 0 ? [] : snapshotsIn(dataFolder).filter((index) => index >= base);
  for (const file of [own.checkpointFile, ...others.map((index) => snapshotFile(dataFolder, index))]) {
    const results = createResultsMemory(own.spill);
    const read = readCheckpoint(file, snapshotFormat, (state) => decodeSnapshot(state, results));
    if (!read.ok)
      own.warn(`${read.reason}; the log is replayed from ${base === 0 ? "its beginning" : "an earlier state"}`);
    if (!read.ok || read.value === undefined) continue;
    own.kept = read.value;
    const { index, logHash } = read.value;
    // The first state of a recovered cluster comes from the one before. The genesis names it, so it belongs to this log.
    const isFirst = await isOriginState(file, own.setup.origin, read.value);
    return { index, hash: isFirst ? own.setup.cluster : logHash };
  }
  return undefined;
}

type Configurations = Parameters<ApplierControl["begin"]>[1];

/** Starts the applier from the last checkpoint, or from an empty state if that is not wanted or fails. */
function begin(own: HostState, useKept: boolean, { first, kept: later }: Configurations): Running {
  const { kept } = own;
  own.kept = undefined;
  if (!useKept || kept === undefined) return run(own, first, undefined);
  try {
    return run(own, later, kept);
  } catch (error) {
    own.warn(`${own.checkpointFile}: ${because(error)}; the log is replayed from its beginning`);
    return run(own, first, undefined);
  }
}

function run(own: HostState, configuration: Configuration, from: ReadSnapshot | undefined): Running {
  const { cluster, checkpointEntries } = own.setup;
  const stateMachine = createNodeStateMachine(cluster, configuration, from?.machine);
  const io = {
    machine: stateMachine,
    spill: own.spill,
    checkpoint: own.files.begin,
    hashState: own.hashes.begin,
    agreed: (index: number, reports: readonly Uint8Array[]) => {
      noteAgreement(own.setup.dataFolder, index);
      own.files.keep(index, reports);
    },
    diverged: (index: number, isNewest: boolean, hashes: Hashes) => stopDiverged(own, index, isNewest, hashes),
    now: () => performance.now(),
    later: own.timer.within,
  };
  const restored = from === undefined ? {} : { restored: from };
  const state = start({ checkpointEvery: checkpointEntries, ...restored }, io);
  if (from !== undefined) {
    const windows = [...from.clients].map(([id, { window }]) => [id as ClientId, window] as const);
    own.shell.send({ to: "consensus", mail: { kind: "restored", clients: windows } });
  }
  return { stateMachine, state };
}

function stopDiverged(
  { checkpointFile, files, setup }: HostState,
  index: number,
  isNewest: boolean,
  { own, agreed }: Hashes,
): never {
  // The checkpoint that this node started from may be the cause.
  forgetCheckpoint(checkpointFile);
  const kept = isNewest ? files.setAside(index) : undefined;
  const difference = { index, ownHash: hexOf(own), agreedHash: hexOf(agreed), dump: kept?.ok ? kept.value : "" };
  const next = noteDifference(setup.dataFolder, difference)
    ? "It is the second time, so the node leaves the others"
    : "The next start rebuilds the state from the log; if it differs again, the node leaves the others";
  const where = kept === undefined ? "" : kept.ok ? `, and is kept in ${kept.value}` : `, and is lost (${kept.reason})`;
  throw new Error(`this node's state at index ${index} differs from the one that validators agree on${where}. ${next}`);
}

function hexOf(text: string): string {
  return Buffer.from(text, "latin1").toString("hex");
}

async function statementsOf(running: Running | undefined, self: NodeId): ReturnType<ApplierControl["toSay"]> {
  const { state, stateMachine } = running ?? {};
  const { validators = [], readOnly = "" } = stateMachine?.configuration() ?? {};
  const isHeard = readOnly === "" && validators.some(({ id }) => id === self);
  return {
    clockShown: isHeard ? stateMachine?.clockShown(self) : undefined,
    checkpoint: isHeard ? state?.checkpoints.own.at(-1) : undefined,
    saidUpTo: stateMachine?.saidUpTo(self) ?? 0,
    lastRequest: state?.clients.get(clientIdOf(self))?.window.highest ?? 0,
  };
}

type Timer = { readonly within: (ms: number) => void; readonly stop: () => void };

/** Calls `ring` once, at the earliest time that was requested since its last call. */
function createTimer(ring: () => void): Timer {
  let timer: NodeJS.Timeout | undefined;
  let due = Number.POSITIVE_INFINITY;
  const stop = (): void => {
    clearTimeout(timer);
    due = Number.POSITIVE_INFINITY;
  };
  return {
    stop,
    within: (ms) => {
      const at = performance.now() + ms;
      if (at >= due) return;
      stop();
      due = at;
      timer = setTimeout(() => {
        due = Number.POSITIVE_INFINITY;
        ring();
      }, ms);
    },
  };
}
