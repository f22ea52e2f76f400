/** Runs the applier; its state machine holds the demo's accounts and the contracts, or a user's application. */

import { copyFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import type { Hashes } from "../../../actors/applier/checkpoints.ts";
import { hashingRestMs } from "../../../actors/applier/encode-state.ts";
import type { LeafQueue } from "../../../actors/applier/leaf-queue.ts";
import { describe, type Io, receive } from "../../../actors/applier.ts";
import type { Mailbox, Post } from "../../../actors/mailbox.ts";
import { runShell, type Shell } from "../../../actors/runtime/shell.ts";
import { loadApplication } from "../../../config/files/application-file.ts";
import {
  createVersionLoader,
  openWithVersions,
  type VersionLoader,
} from "../../../config/files/application-versions.ts";
import { because } from "../../../config/files/because.ts";
import { createScratchFile } from "../../../ledger/scratch-file.ts";
import { keepSnapshot, snapshotFile } from "../../../ledger/snapshots/snapshot-files.ts";
import { openDatabase } from "../../../ledger/sqlite.ts";
import type { ClientId, LogIndex } from "../../../wire/types.ts";
import { noteAgreement, noteDifference } from "../../files/left-file.ts";
import { type CheckpointFiles, createCheckpointFiles, forgetCheckpoint } from "../../replica/checkpoint-files.ts";
import { logIn } from "../../replica/known-log.ts";
import { lineEndingsHint, type NodeStateMachine } from "../../replica/node-state-machine.ts";
import { type OpenApplier, openApplier } from "../../replica/open-applier.ts";
import { createHashRequests, type HashRequests } from "../../replica/state-hashes.ts";
import { createHistogram, durationsOf, type Histogram, observe } from "../../status/histogram.ts";
import { healthReporter, type NodePart, type ReportHealth } from "../../status/node-parts.ts";
import type { ApplierControl, Boot } from "../boot.ts";
import { askerOf } from "../node-asker.ts";
import { type AheadPool, applyWith, createAheadPool, sendAhead, stopAhead } from "./ahead/ahead-pool.ts";
import { hostApplication, loadVersionsIn } from "./application-host.ts";
import {
  type CheckpointWatch,
  createCheckpointWatch,
  onCheckpointBegun,
  onCheckpointFailed,
  onCheckpointKept,
} from "./checkpoint-watch.ts";
import { createTimer, type Timer } from "./earliest-timer.ts";
import { watchLongCommands } from "./long-commands.ts";
import { closeSignedPool, createSignedPool, holdsBack, type SignedPool, verifiedIn } from "./signed-pool.ts";
import { type SpillBehind, spillBehind } from "./spill-behind.ts";
import { startHasher } from "./start-hasher.ts";
import { beginReports, type ValidatorReports, wakeReports } from "./validator-reports.ts";

/** How long results may wait here while more entries are applied. */
const turnMs = 5;

type Warn = (text: string) => void;

type HostState = {
  readonly setup: Boot["setup"];
  readonly warn: Warn;
  readonly reportCost: ReportHealth;
  readonly watch: CheckpointWatch;
  readonly shell: Shell<"applier">;
  readonly timer: Timer;
  readonly checkpointFile: string;
  readonly files: CheckpointFiles;
  readonly spill: SpillBehind;
  readonly hashes: HashRequests;
  readonly signed: SignedPool;
  /** Undefined in a cluster that runs contracts. */
  readonly loader: VersionLoader | undefined;
  readonly isSenderNear: boolean;
  readonly applyTimes: Histogram;
  readonly reports: ValidatorReports;
  /** Undefined before the state machine is there, and if no call can run ahead. */
  ahead: AheadPool | undefined;
};

/** The applier once it runs, and the calls that wait until it has applied an entry. */
type Progress = {
  running: OpenApplier | undefined;
  waiters: readonly { readonly index: LogIndex; readonly resolve: () => void }[];
};

export function host({ setup, ports, observer, notes, shared }: Boot): ApplierControl {
  const progress: Progress = { running: undefined, waiters: [] };
  const warn: Warn = (text) => notes.postMessage({ level: "warn", text, facts: {} });
  const reporter = (part: NodePart): ReportHealth => healthReporter(part, (note) => notes.postMessage(note));
  const applyTimes = createHistogram(0.000125, 18);
  const receiveOne = timed((mail) => receiveMail(own, progress, mail), applyTimes);
  // Nodes that share a process cannot choose another layout, and their launch leaves no trace in the folder.
  const mayChangeLayout = setup.layout === "single" && setup.processNodes === undefined;
  const receiveNow = mayChangeLayout
    ? watched(receiveOne, watchLongCommands(setup.dataFolder, reporter("layout")))
    : receiveOne;
  const loader =
    setup.application &&
    createVersionLoader(setup.application.path, (text, missing) => {
      // Nobody asks the actors of a starting node for their status.
      const facts = own.reports.timer === undefined ? { startNeeds: missing } : {};
      notes.postMessage({ level: "warn", text, facts });
    });
  const signed: SignedPool = createSignedPool({
    setup,
    shared: shared.signed,
    warn: reporter("signatures"),
    prepare: (segments) => loader && loadVersionsIn(loader, segments),
    deliver: (mail) => shell.deliver(mail),
  });
  const behaviour = {
    receive: (mail: Mailbox["applier"]) => {
      // Repeats would pile up without a bound while a file is missing. Clients send them again.
      if (mail.kind === "repeat" && loader?.missing.size) return [];
      if (mail.kind === "drained") wakeReports(own.reports);
      return progress.running !== undefined && holdsBack(signed, progress.running.state, mail) ? [] : receiveNow(mail);
    },
    drained: { kind: "drained" } as const,
    turnMs,
  };
  const shell = runShell<"applier">({ ports, behaviour, mailboxMax: setup.mailboxMax, observer });
  const checkpointFile = join(setup.dataFolder, "checkpoint");
  const own: HostState = {
    setup,
    warn,
    reportCost: reporter("cost"),
    watch: createCheckpointWatch(reporter("checkpoints"), setup.timeoutScale),
    shell,
    timer: createTimer(() => shell.deliver({ kind: "later" })),
    checkpointFile,
    files: createCheckpointFiles(
      checkpointFile,
      (index, hash, plainHash) => shell.deliver({ kind: "hashed", index, hash, plainHash }),
      (text) => onCheckpointFailed(own.watch, text),
      (workedMs) => hashingRestMs(runningIn(progress).state.pace, workedMs, performance.now()),
      () => onCheckpointKept(own.watch),
    ),
    spill: spillBehind(createScratchFile(join(setup.dataFolder, "results"))),
    hashes: createHashRequests((at) => shell.deliver({ kind: "hashState", at })),
    signed,
    loader,
    isSenderNear: ports.get("sender")?.isNear === true,
    applyTimes,
    reports: { setup, send: shell.send, warn, clockAheadMs: 0, timer: undefined },
    ahead: undefined,
  };
  return controlOf(own, progress);
}

function controlOf(own: HostState, progress: Progress): ApplierControl {
  const { setup, shell, loader } = own;
  return {
    open: async () => {
      progress.running = await open(own);
      const { point = { index: 0 as LogIndex, hash: setup.cluster }, proofs = [] } = progress.running?.from ?? {};
      return progress.running && { point, proofs };
    },
    begin: async () => {
      const clients = [...runningIn(progress).state.clients].map(
        ([id, { window }]) => [id as ClientId, window] as const,
      );
      shell.send({ to: "consensus", mail: { kind: "restored", clients } });
      declareCost(own, runningIn(progress).machine);
    },
    beginStatements: () => beginReports(own.reports, runningIn(progress)),
    appliedThrough: (index) => appliedThrough(progress, index),
    ownKey: async () => {
      const { validators = [], standbys = [] } = progress.running?.machine.configuration() ?? {};
      return [...validators, ...standbys].find(({ id }) => id === setup.self)?.publicKey;
    },
    stateHash: async (at) => own.hashes.ask(at, runningIn(progress).state.appliedIndex),
    status: async () => {
      const state = progress.running?.state;
      const [missingApplication] = loader?.missing ?? [];
      const versions = progress.running?.machine.versions;
      const hosted = { application: versions?.inForce(), snapshotBytes: versions?.snapshotBytes(), missingApplication };
      return {
        edges: shell.status(),
        counters: { ...state?.counters, ...(own.ahead && { "run ahead": own.ahead.taken }) },
        facts:
          state === undefined
            ? {}
            : {
                ...describe(state),
                clockAheadMs: own.reports.clockAheadMs,
                ...hosted,
                apply_duration: durationsOf(own.applyTimes),
              },
      };
    },
    stop: async () => {
      if (loader !== undefined) loader.isClosed = true;
      own.timer.stop();
      clearTimeout(own.watch.timer);
      own.reports.timer?.stop();
      shell.close();
      own.spill.close();
      if (own.ahead !== undefined) stopAhead(own.ahead);
      await Promise.all([closeSignedPool(own.signed), own.files.close()]);
    },
  };
}

function receiveMail({ ahead }: HostState, progress: Progress, mail: Mailbox["applier"]): readonly Post[] {
  if (progress.running === undefined) throw new Error(`mail before the beginning: ${mail.kind}`);
  const { state } = progress.running;
  if (ahead !== undefined && (mail.kind === "apply" || mail.kind === "replay")) sendAhead(ahead, mail.segments);
  const posts = receive(state, mail);
  if (progress.waiters.length > 0) wake(progress, state.appliedIndex);
  return posts;
}

type Receive = (mail: Mailbox["applier"]) => readonly Post[];

/** Measures from the start of applying entries until their answers are ready. */
function timed(receiveOne: Receive, durations: Histogram): Receive {
  let startedAt: number | undefined;
  return (mail) => {
    if (mail.kind === "apply") startedAt ??= performance.now();
    const posts = receiveOne(mail);
    const hasAnswered = mail.kind === "drained" || (mail.kind === "apply" && mail.tell);
    if (hasAnswered && startedAt !== undefined) {
      observe(durations, performance.now() - startedAt);
      startedAt = undefined;
    }
    return posts;
  };
}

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

function runningIn({ running }: Progress): OpenApplier {
  if (running === undefined) throw new Error("the node is still starting");
  return running;
}

/** Reads the store through a connection of its own; the log actor has checked it, and writes nothing yet. */
async function open(own: HostState): Promise<OpenApplier | undefined> {
  const { setup, spill, warn } = own;
  const application = setup.application && (await loadApplication(setup.application));
  if (application?.ok === false) throw new Error(application.reason);
  const trust = await askerOf(setup);
  const db = openDatabase(setup.storeFile, "read");
  try {
    const applier = await openWithVersions(own.loader, () =>
      openApplier({
        log: logIn(db, setup.storeFile, trust),
        folders: [{ path: setup.dataFolder }],
        dataFolder: setup.dataFolder,
        config: { checkpointEvery: setup.checkpointEntries },
        spill,
        ioOf: (machine) => ioOf(own, machine),
        warn,
      }),
    );
    const from = applier?.from;
    // New nodes of a recovered cluster get its first state here.
    if (from?.originHead !== undefined && !existsSync(snapshotFile(setup.dataFolder, from.point.index)))
      await keepSnapshot(from.file, from.point.index, from.originHead);
    // Backups copy the checkpoint, and a node that is restored without this one could not replay past it.
    if (from?.isRepaired && !existsSync(own.checkpointFile)) copyFileSync(from.file, own.checkpointFile);
    return applier;
  } finally {
    db.close();
  }
}

function ioOf(own: HostState, machine: NodeStateMachine): Omit<Io, "spill"> {
  return {
    machine:
      own.loader === undefined
        ? withAhead(own, machine)
        : hostApplication(machine, own.loader, own.reportCost, () => declareCost(own, machine)),
    isSenderNear: own.isSenderNear,
    verifiedIn: (entries) => verifiedIn(own.signed, entries),
    // In the layout `single`, no processor is left for another thread.
    ...(own.setup.layout !== "single" && {
      startHasher: (queue: LeafQueue) => {
        own.spill.useQueue(queue);
        startHasher(own.setup.name, queue, own.warn);
      },
    }),
    checkpoint: (index) => {
      onCheckpointBegun(own.watch);
      return own.files.begin(index);
    },
    // A node with a longer interval than the others may never begin one.
    missed: () => onCheckpointBegun(own.watch),
    holdsCheckpoint: own.files.holds,
    hashState: own.hashes.begin,
    hashFailed: (index, error) => {
      own.warn(`the state at index ${index} has no hash: ${because(error)}`);
      own.hashes.fail(index);
    },
    warn: own.warn,
    agreed: (index, reports) => {
      noteAgreement(own.setup.dataFolder, index);
      own.files.keep(index, reports);
    },
    diverged: (index, isHeld, hashes) => stopDiverged(own, index, isHeld, hashes),
    now: () => performance.now(),
    later: own.timer.within,
  };
}

function withAhead(own: HostState, machine: NodeStateMachine): NodeStateMachine {
  const { name, aheadThreads: threads } = own.setup;
  if (threads === 0) return machine;
  own.ahead = createAheadPool({ machine, name, threads, warn: own.warn });
  return { ...machine, apply: applyWith(own.ahead) };
}

function declareCost({ shell }: HostState, { versions }: NodeStateMachine): void {
  if (versions !== undefined)
    shell.send({ to: "consensus", mail: { kind: "declared", work: 1000 * versions.commandMs() } });
}

function stopDiverged(
  { checkpointFile, files, setup }: HostState,
  index: number,
  isHeld: boolean,
  { own, agreed }: Hashes,
): never {
  // The checkpoint that this node started from may be the cause.
  forgetCheckpoint(checkpointFile);
  const kept = isHeld ? files.setAside(index) : undefined;
  const difference = { index, ownHash: hexOf(own), agreedHash: hexOf(agreed), dump: kept?.ok ? kept.value : "" };
  const next = noteDifference(setup.dataFolder, difference)
    ? "This is the second time, so the node leaves the cluster"
    : "The next start rebuilds the state from the log; if it differs again, the node leaves the cluster";
  const where = kept === undefined ? "" : kept.ok ? `, and is kept in ${kept.value}` : `, and is lost (${kept.reason})`;
  throw new Error(
    `this node's state at index ${index} differs from the one that validators agree on${where}. ${next}${lineEndingsHint}`,
  );
}

function hexOf(text: string): string {
  return Buffer.from(text, "latin1").toString("hex");
}
