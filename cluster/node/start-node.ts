/**
 * Starts the parts of a node in the order in which they depend on each other (store, replay, consensus, listeners), and stops them
 * again. If one part fails, the whole node stops: a node that is not sure of its state must not vote.
 */

import { stopScale } from "../../config/shared-processors.ts";
import type { InForce } from "../../wire/configuration.ts";
import { committedPoint, type Durable } from "../../wire/durable.ts";
import type { LogIndex } from "../../wire/types.ts";
import { OldStoreError } from "../files/old-store.ts";
import { statusOf } from "../status/collect-status.ts";
import { healthReporter } from "../status/node-parts.ts";
import type { NodeStatus, Wanted } from "../status/node-status.ts";
import type { NodeSetup, Note, OpenedState } from "../threads/boot.ts";
import { type Crew, startCrew } from "../threads/crew.ts";
import { actorNames } from "../threads/layout.ts";
import type { ThreadOwner } from "../threads/thread-owner.ts";
import { watchOwnKey } from "./own-key.ts";

export type RunningNode = {
  /** Where it listens, with the real ports; "" while it has left the others. */
  readonly addresses: { readonly peers: string; readonly clients: string };
  readonly status: (wanted?: Wanted) => Promise<NodeStatus>;
  /** Stops the node, by default within two seconds. It may be called again, and then the earliest limit counts. */
  readonly stop: (withinMs?: number) => Promise<void>;
  /** Rejects with the reason if the node fails. */
  readonly failed: Promise<never>;
};

export type NodeEvents = {
  /** Gives the node its threads. Without it, the node has threads of its own. */
  readonly threads?: ThreadOwner | undefined;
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
/** The same after a refused start. Actors may still be loading their code then, on a thread that replays the neighbours' logs. */
const refusedStopMs = 60_000;

/**
 * Starts a node; rejects with one line if the store, a port or an engine cannot be used. If `stop` aborts during the start, it ends the
 * threads at once and rejects with the signal's reason: the store survives a crash at any moment anyway.
 */
export async function startNode(setup: NodeSetup, events: NodeEvents, stop?: AbortSignal): Promise<RunningNode> {
  const crew = startCrew(setup, events.onNote, events.threads);
  const startedMs = performance.now();
  const started = new AbortController();
  try {
    const aborted = rejectionOf(stop, started.signal);
    const addresses = await Promise.race([startParts(setup, crew, events, stop), crew.failed, aborted]);
    const { onNote, onRestart } = events;
    const onSnapshot = (index: LogIndex): void => onRestart?.("the state of other nodes", { index });
    // If it rejects, the whole crew has failed.
    crew.controls.consensus.catchUp().then(onSnapshot, () => undefined);
    const onKey = (secretSeed: Uint8Array): void => onRestart?.("the node's new key", {}, { secretSeed });
    const stopWatchingKey = onRestart && watchOwnKey(setup, crew.controls, { onNote, onKey });
    const { status, stopSampling } = statusOf(setup, crew, startedMs);
    let stopping: Promise<void> | undefined;
    const late = Promise.withResolvers<false>();
    return {
      addresses,
      failed: crew.failed,
      status,
      stop: (withinMs = stopMs * stopScale(setup.processNodes)) => {
        stopSampling();
        stopWatchingKey?.();
        void lateAfter(withinMs).then(late.resolve);
        stopping ??= stopParts(crew, late.promise);
        return stopping;
      },
    };
  } catch (error) {
    await (error instanceof OldStoreError ? stopParts(crew, lateAfter(refusedStopMs)) : crew.terminate());
    throw error;
  } finally {
    started.abort();
  }
}

/** True if `startNode` rejected only because `stop` aborted, which is no failure. */
export function isAbortedStart(error: unknown, stop: AbortSignal | undefined): boolean {
  return stop?.aborted === true && error === stop.reason;
}

/** Rejects with the signal's reason once it aborts. `until` removes the listener, which would keep a stopped node in memory. */
function rejectionOf(signal: AbortSignal | undefined, until: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const abort = (): void => reject(signal?.reason);
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true, signal: until });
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
  let state = await controls.applier.open();
  if (state === undefined) {
    const report = healthReporter("state", (note) => events.onNote({ ...note, facts: { ...note.facts, base } }));
    report(
      "the state before the log's first entry is missing or damaged: asking other nodes for it, so keep them running",
    );
    // Loaded on demand: it brings most of consensus/ to the main thread.
    const { fetchLostState } = await import("./fetch-lost-state.ts");
    await fetchLostState(setup, opened.value, stop, events.onNote);
    state = await controls.applier.open();
    if (state !== undefined) report(undefined);
  }
  if (state === undefined) {
    throw new Error(
      `the log begins after index ${base}, and the checkpoint to resume from is missing or damaged: restore the ` +
        "data folder from a copy of its latest state, or replace this validator",
    );
  }
  const durable = await afterSnapshot(controls.log, opened.value, state);
  const commitIndex = committedPoint(durable)?.index ?? (0 as LogIndex);
  await controls.consensus.load(durable);
  await controls.applier.begin();
  for (let applied = state.point.index; applied < commitIndex;) {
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
  await controls.applier.beginStatements();
  await controls.log.beginUpkeep();
  return listening.value;
}

function inForceIn({ configuration, origin }: Durable): InForce {
  return { configuration, origin };
}

/** If the checkpoint came from other nodes and is above the log, the log goes on from there. */
async function afterSnapshot(
  log: Crew["controls"]["log"],
  durable: Durable,
  { point, proofs }: OpenedState,
): Promise<Durable> {
  if (point.index <= (committedPoint(durable)?.index ?? 0)) return durable;
  const begun = await log.beginAfter(point, proofs);
  if (!begun.ok) throw new Error(begun.reason);
  return begun.value;
}

function lateAfter(ms: number): Promise<false> {
  return new Promise((resolve) => setTimeout(resolve, ms, false).unref());
}

/** First a leader gives up its term, and the listeners close so that nothing new comes in. Then the other actors finish their work. */
async function stopParts(crew: Crew, late: Promise<false>): Promise<void> {
  const { controls } = crew;
  const orderly = (async () => {
    await Promise.all([controls.consensus.stop(), controls.receiver.stop()]);
    await Promise.all(
      actorNames.filter((name) => name !== "receiver" && name !== "consensus").map((name) => controls[name].stop()),
    );
    return true;
  })();
  // After a failure an orderly stop is impossible: the failed thread does not answer.
  const hasStopped = await Promise.race([orderly, crew.failed, late]).catch(() => false);
  await (hasStopped ? crew.release() : crew.terminate());
}
