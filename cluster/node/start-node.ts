/**
 * Starts the parts of a node in the order in which they depend on each other (store, replay, consensus, listeners), and stops them
 * again. If one part fails, the whole node stops: a node that is not sure of its state must not vote.
 */

import { readProofs, removeProofs } from "../../ledger/snapshot-proofs.ts";
import type { InForce } from "../../wire/configuration.ts";
import { type ChainPoint, committedPoint, type Durable } from "../../wire/durable.ts";
import { type LogIndex, sameBytes } from "../../wire/types.ts";
import { statusOf } from "../status/collect-status.ts";
import type { NodeStatus, Wanted } from "../status/node-status.ts";
import type { NodeSetup, Note } from "../threads/boot.ts";
import { type Crew, startCrew } from "../threads/crew.ts";
import { actorNames } from "../threads/layout.ts";
import { fetchState, startCatchingUp } from "./catch-up.ts";
import { watchOwnKey } from "./own-key.ts";
import { startPruning } from "./pruning.ts";
import { startSpeaking } from "./validator-words.ts";

export type RunningNode = {
  /** Where it listens, with the real ports; "" while it has left the others. */
  readonly addresses: { readonly peers: string; readonly clients: string };
  readonly status: (wanted?: Wanted) => Promise<NodeStatus>;
  /** Stops the node within two seconds; may be called again. */
  readonly stop: () => Promise<void>;
  /** Rejects with the reason if the node fails. */
  readonly failed: Promise<never>;
};

export type NodeEvents = {
  readonly onNote: (note: Note) => void;
  /** Called when the store is open and checked. Nothing has been signed yet, and nothing will be if this throws. */
  readonly onStore?: (durable: Durable) => void;
  /** Called during the replay, with the entries applied so far and the total. */
  readonly onReplay?: (applied: number, total: number) => void;
  /** Stop this node and start it again: `why` names what it has got, and `change` is to replace a part of its setup. */
  readonly onRestart?: (why: string, facts: object, change?: Partial<NodeSetup>) => void;
};

/** How long actors may take to finish before their threads are ended. */
const stopMs = 1_500;

/**
 * Starts a node; rejects with one line if the store, a port or an engine cannot be used. If `stop` aborts during the start, it ends the
 * threads at once and rejects with the signal's reason: the store survives a crash at any moment anyway.
 */
export async function startNode(setup: NodeSetup, events: NodeEvents, stop?: AbortSignal): Promise<RunningNode> {
  const crew = startCrew(setup, events.onNote);
  const status = statusOf(setup, crew);
  try {
    const addresses = await Promise.race([startParts(setup, crew, events, stop), crew.failed, rejectionOf(stop)]);
    const stopSpeaking = startSpeaking(setup.self, crew.controls);
    const stopPruning = startPruning(setup, crew.controls.log, events.onNote);
    const { onNote, onRestart } = events;
    const onSnapshot = (index: LogIndex): void => onRestart?.("the state of other nodes", { index });
    const stopCatchingUp = onRestart && startCatchingUp(setup, crew.controls, { onNote, onSnapshot });
    const onKey = (secretSeed: Uint8Array): void => onRestart?.("the node's new key", {}, { secretSeed });
    const stopWatchingKey = onRestart && watchOwnKey(setup, crew.controls, { onNote, onKey });
    let stopping: Promise<void> | undefined;
    return {
      addresses,
      failed: crew.failed,
      status,
      stop: () => {
        stopSpeaking();
        stopWatchingKey?.();
        stopping ??= stopParts(crew, () => Promise.all([stopPruning(), stopCatchingUp?.()]));
        return stopping;
      },
    };
  } catch (error) {
    await crew.terminate();
    throw error;
  }
}

/** Rejects with the signal's reason once it aborts. */
function rejectionOf(signal: AbortSignal | undefined): Promise<never> {
  return new Promise((_, reject) => {
    const abort = (): void => reject(signal?.reason);
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

async function startParts(
  setup: NodeSetup,
  crew: Crew,
  events: NodeEvents,
  stop = new AbortController().signal,
): Promise<RunningNode["addresses"]> {
  const { controls } = crew;
  const opened = await controls.log.open();
  if (!opened.ok) throw new Error(opened.reason);
  events.onStore?.(opened.value);
  const base = opened.value.base?.index ?? (0 as LogIndex);
  let kept = await controls.applier.kept(base);
  if (base > 0 && (kept === undefined || kept.index < base)) {
    const note = (text: string): void => events.onNote({ level: "warn", text, facts: { base } });
    note("the state before the log's first entry is missing or damaged: asking other nodes for it");
    await fetchState(setup, inForceIn(opened.value), (base - 1) as LogIndex, stop, events.onNote);
    kept = await controls.applier.kept(base);
  }
  const durable = await afterSnapshot(setup.dataFolder, controls.log, opened.value, kept);
  const commitIndex = committedPoint(durable)?.index ?? (0 as LogIndex);
  await controls.consensus.load(durable);
  const hash = kept === undefined || kept.index > commitIndex ? undefined : await controls.log.hashAt(kept.index);
  const isOfThisLog = kept !== undefined && hash !== undefined && sameBytes(hash, kept.hash);
  const begun = await controls.applier.begin(isOfThisLog, {
    first: await controls.log.configurationAt(1 as LogIndex),
    kept: await controls.log.configurationAt(((kept?.index ?? 0) + 1) as LogIndex),
  });
  const from = durable.base?.index ?? 0;
  if (begun < from) {
    throw new Error(
      `the log begins after index ${from}, and the checkpoint from which to go on is missing or damaged: restore the ` +
        "data folder from a copy of its latest state, or replace this validator",
    );
  }
  for (let applied = begun; applied < commitIndex; ) {
    applied = await controls.log.replay((applied + 1) as LogIndex, commitIndex);
    await controls.applier.appliedThrough(applied as LogIndex);
    events.onReplay?.(applied, commitIndex);
  }
  const inForce = inForceIn(durable);
  await controls["commit-tracker"].begin(inForce, commitIndex);
  await controls.sender.begin(inForce);
  await controls.consensus.begin();
  const listening = await controls.receiver.listen(inForce, commitIndex);
  if (!listening.ok) throw new Error(listening.reason);
  return listening.value;
}

function inForceIn({ configuration, origin }: Durable): InForce {
  return { configuration, origin };
}

/** If the checkpoint came from other nodes and is above the log, the log goes on from there. */
async function afterSnapshot(
  folder: string,
  log: Crew["controls"]["log"],
  durable: Durable,
  kept: ChainPoint | undefined,
): Promise<Durable> {
  const proofs = kept === undefined ? undefined : readProofs(folder, kept.index);
  if (kept === undefined || proofs === undefined) return durable;
  const isAbove = kept.index > (committedPoint(durable)?.index ?? 0);
  const begun = isAbove ? await log.beginAfter(kept, proofs) : { ok: true as const, value: durable };
  if (!begun.ok) throw new Error(begun.reason);
  removeProofs(folder);
  return begun.value;
}

/** Stops the sockets first, so that nothing new comes in, and then the actors that finish their work. */
async function stopParts(crew: Crew, stopTasks: () => Promise<unknown>): Promise<void> {
  const { controls } = crew;
  const orderly = (async () => {
    await stopTasks();
    await controls.receiver.stop();
    await controls.consensus.stop();
    await Promise.all(
      actorNames.filter((name) => name !== "receiver" && name !== "consensus").map((name) => controls[name].stop()),
    );
  })();
  const late = new Promise<void>((resolve) => setTimeout(resolve, stopMs).unref());
  // After a failure an orderly stop is impossible: the failed thread does not answer.
  await Promise.race([orderly, crew.failed, late]).catch(() => undefined);
  await crew.terminate();
}
