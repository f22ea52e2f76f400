/** Runs the log, with its SQLite file. */

import { receive, type State, start } from "../../../actors/log.ts";
import type { Mailbox } from "../../../actors/mailbox.ts";
import { runShell } from "../../../actors/runtime/shell.ts";
import { writeOfSnapshot } from "../../../consensus/catch-up/log-base.ts";
import { archiveAll } from "../../../ledger/backup/archive.ts";
import { openStore, type Store } from "../../../ledger/store/store.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { sharedMemory } from "../../../pools/shared-memory.ts";
import { expectedWorkIn } from "../../../state-machine/expected-work.ts";
import { committedPoint, type Write } from "../../../wire/durable.ts";
import { lastOf } from "../../../wire/entries.ts";
import { decodeGenesis } from "../../../wire/genesis.ts";
import { commandsPerMessageMax } from "../../../wire/limits.ts";
import type { LogIndex } from "../../../wire/types.ts";
import type { Reached } from "../../files/reached.ts";
import { createHistogram, durationsOf, type Histogram, observe } from "../../status/histogram.ts";
import type { Boot, LogControl, Note } from "../boot.ts";
import { sharedPart } from "../shared-parts.ts";
import { addAccused, storedAccused } from "./accused.ts";
import { archiveFolderOf } from "./archive-folder.ts";
import { loadFromCheckpoint, startHistoryCheck } from "./history-check.ts";
import { startPruning } from "./pruning.ts";
import { createUpkeepQueue } from "./upkeep-queue.ts";

/**
 * Entries in one answer to a node that catches up. Each answer waits for its turn on every thread between two nodes; with fewer entries,
 * a node could not catch up while the others run at full speed.
 */
const chunkCommandsMax = commandsPerMessageMax;
/** Entries replayed at once. */
const replayCommandsMax = 8192;

/** The store's `write`, which also measures its duration and reports what is durable afterwards. */
function measuredWrite(store: Store, durations: Histogram, onDurable: (write: Write) => void): Store["write"] {
  return (writes) => {
    const startedAt = performance.now();
    store.write(writes);
    observe(durations, performance.now() - startedAt);
    for (const write of writes) onDurable(write);
  };
}

/** A thread cannot answer while it waits for the disk, so it says so beforehand. */
function withDiskWait(diskWait: Int32Array | undefined, work: () => void): void {
  if (diskWait !== undefined) Atomics.store(diskWait, 0, 1);
  work();
  if (diskWait !== undefined) Atomics.store(diskWait, 0, 0);
}

/** What a write makes durable (see cluster/files/reached.ts). */
function reachedAfter(before: Required<Reached>, { term, commit, base, configured }: Write): Required<Reached> {
  const origin = configured?.origin;
  return {
    term: origin?.term ?? term ?? before.term,
    commitIndex: (commit ?? base)?.index ?? before.commitIndex,
    changeIndex: origin?.index ?? before.changeIndex,
  };
}

export function host({ setup, ports, observer, notes, shared }: Boot): LogControl {
  let store: Store | undefined;
  let state: State | undefined;
  let upkeep: readonly (() => Promise<void>)[] = [];
  let accused = new Set<number>();
  const onNote = (note: Note): void => notes.postMessage(note);
  const syncs = createHistogram(0.0005, 15);
  const behaviour = {
    receive: (mail: Mailbox["log"]) => {
      if (state === undefined) throw new Error(`mail before the store is open: ${mail.kind}`);
      return receive(state, mail);
    },
    drained: { kind: "drained" } as const,
  };
  let durable: Required<Reached> = { term: 0, commitIndex: 0, changeIndex: 0 };
  const shell = runShell<"log">({ ports, behaviour, mailboxMax: setup.mailboxMax, observer });

  function loadStore(opened: Store): ReturnType<Store["load"]> {
    const loaded = loadFromCheckpoint(setup, opened);
    if (loaded.ok) {
      accused = storedAccused(opened);
      const { term, origin } = loaded.value;
      const commitIndex = committedPoint(loaded.value)?.index ?? 0;
      durable = { term, commitIndex, changeIndex: origin?.index ?? 0 };
    }
    return loaded;
  }

  return {
    open: async () => {
      const genesis = decodeGenesis(setup.genesis);
      if (!genesis.ok) return genesis;
      const engine = await sharedPart(shared.engines, setup.engine, loadEngine);
      const opened = openStore({
        file: setup.storeFile,
        genesis: genesis.value,
        node: setup.self,
        create: setup.createStore,
        verify: engine.verify,
        allocate: (bytes) => new Uint8Array(sharedMemory(bytes)),
        onWait: (triesLeft) => {
          const text = "another program has locked the store; stop that program, or this node will stop";
          notes.postMessage({ level: "warn", text, facts: { file: setup.storeFile, triesLeft } });
        },
      });
      if (!opened.ok) return opened;
      store = opened.value;
      if (setup.firstWrite !== undefined && store.lastIndex === (setup.origin?.index ?? 0))
        store.write([setup.firstWrite]);
      const measured = measuredWrite(store, syncs, (written) => {
        durable = reachedAfter(durable, written);
        if (written.evidence !== undefined) addAccused(accused, written.evidence, onNote);
      });
      const write: Store["write"] = (writes) => withDiskWait(setup.diskWait, () => measured(writes));
      const workOf = expectedWorkIn(setup);
      const priceOf = (payload: Uint8Array): number => workOf(payload, 0, payload.length);
      state = start({ chunkCommandsMax }, { store: { ...store, write }, priceOf });
      return loadStore(store);
    },
    inForce: async () => {
      if (store === undefined) throw new Error("a question before the store is open");
      return store.inForceAt(Number.POSITIVE_INFINITY as LogIndex);
    },
    beginAfter: async (point, proofs) => {
      if (store === undefined) throw new Error("a new base before the store is open");
      const before = loadFromCheckpoint(setup, store);
      if (!before.ok) return before;
      archiveAll(store, setup.storeFile, setup.cluster, archiveFolderOf(setup));
      store.write([writeOfSnapshot(before.value, point, proofs)]);
      return loadStore(store);
    },
    beginUpkeep: async () => {
      if (store === undefined) throw new Error("upkeep before the store is open");
      shared.upkeep ??= createUpkeepQueue(shared.owner);
      upkeep = [
        startPruning(setup, store, shared.upkeep, onNote),
        startHistoryCheck(setup, store, shared.upkeep, onNote),
      ];
    },
    replay: async (from, to) => {
      if (store === undefined) throw new Error("replay before the store is open");
      const end = Math.min(to, from + replayCommandsMax - 1) as LogIndex;
      const segments = store.read(from, end);
      shell.send({ to: "applier", mail: { kind: "replay", segments } });
      const { rules } = store.inForceAt(from).configuration;
      shell.send({ to: "consensus", mail: { kind: "replayed", segments, rules } });
      const last = segments.at(-1);
      if (last === undefined) throw new Error(`the store has no entry ${from}`);
      return lastOf(last);
    },
    status: async () => ({
      edges: shell.status(),
      counters: state?.counters ?? {},
      facts: { ...store?.stats(), log_sync_duration: durationsOf(syncs), durable, accused: [...accused] },
    }),
    stop: async () => {
      await Promise.all(upkeep.map((stop) => stop()));
      // The last writes of consensus may still be in the mailbox.
      if (state !== undefined) shell.drain();
      shell.close();
      withDiskWait(setup.diskWait, () => {
        store?.flush();
        store?.close();
      });
    },
  };
}
