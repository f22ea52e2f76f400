/** Runs consensus, with a clock. */

import { getHeapStatistics } from "node:v8";
import { describe, quietTicks, receive, releaseHeld, type State, start } from "../../../actors/consensus.ts";
import type { Mailbox } from "../../../actors/mailbox.ts";
import { runShell } from "../../../actors/runtime/shell.ts";
import type { Forgotten } from "../../../consensus/rolled-back.ts";
import type { Config as CoreConfig } from "../../../consensus/state.ts";
import { createEntryChain } from "../../../pools/entry-chain.ts";
import { publicKeyOf } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { sharedMemory } from "../../../pools/shared-memory.ts";
import { expectedWorkIn } from "../../../state-machine/expected-work.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { markOldStore } from "../../files/old-store.ts";
import { durationsOf } from "../../status/histogram.ts";
import { createStallWatch } from "../../status/stall.ts";
import type { Boot, ConsensusControl, NodeSetup } from "../boot.ts";
import { clearQueue, createQueueTimes, watchQueue } from "../queue-times.ts";
import { createCommitTimes, watchCommits } from "./commit-times.ts";
import { type RunningCatchUp, startCatchUp } from "./node-catch-up.ts";
import { stallFacts, watchStall } from "./stall-watch.ts";
import { startClock, stopClock, type TickClock, whileAwake } from "./tick-clock.ts";

export function host({ setup, ports, observer, notes }: Boot): ConsensusControl {
  let state: State | undefined;
  let clock: TickClock | undefined;
  const commits = createCommitTimes();
  const poolTimes = createQueueTimes();
  const stall = createStallWatch();
  const behaviour = {
    receive: (mail: Mailbox["consensus"]) => {
      if (state === undefined) throw new Error(`mail before the beginning: ${mail.kind}`);
      const loaded = state;
      const posts = whileAwake(clock, () => receive(loaded, mail));
      if (posts.length > 0) watchCommits(commits, posts, performance.now());
      const { role, pool } = loaded.core;
      // A follower's commands wait for the leader, not for a batch of its own.
      if (role.kind !== "leader") clearQueue(poolTimes);
      else watchQueue(poolTimes, mail.kind === "commands" ? mail.entries.count : 0, pool.waitingCount);
      return posts;
    },
  };
  const shell = runShell<"consensus">({ ports, behaviour, mailboxMax: setup.mailboxMax, observer });
  const io = {
    note: (level: "info" | "warn", text: string, facts: object) => notes.postMessage({ level, text, facts }),
    forgotten: (what: Forgotten) => {
      throw new Error(markOldStore(setup.dataFolder, what));
    },
  };
  let catchUp: RunningCatchUp | undefined;
  const moreFacts = (): object => ({
    catchUp: catchUp?.standing() ?? { stage: "current", isBehind: false, isStarting: true },
    ...(state && stallFacts(stall, state.core, setup.tickMs, performance.now())),
    allocatedBytes: getHeapStatistics().total_allocated_bytes,
    batch_wait_duration: durationsOf(poolTimes.histogram),
    commit_duration: durationsOf(commits.histogram),
  });
  return {
    load: async (durable) => {
      state = start({ core: coreConfig(setup), durable }, io);
    },
    begin: async () => {
      clock = startClock({
        tickMs: setup.tickMs,
        idleTicks: () => (state !== undefined && catchUp?.isResting() ? quietTicks(state) : 0),
        onTicks: (count, lag) => {
          for (let left = count; left > 0; left--) shell.deliver({ kind: "tick", lag });
          if (state === undefined) return;
          watchStall(stall, state.core, count, performance.now());
          catchUp?.tick(state);
        },
      });
    },
    catchUp: async () => {
      const installed = Promise.withResolvers<LogIndex>();
      catchUp = await startCatchUp({ setup, notes }, shell, installed.resolve);
      return installed.promise;
    },
    status: async () => ({
      edges: shell.status(),
      counters: state?.counters ?? {},
      facts: state === undefined ? {} : { ...describe(state), ...moreFacts() },
    }),
    stop: async () => {
      if (clock !== undefined) stopClock(clock);
      await catchUp?.close();
      if (state !== undefined)
        for (const post of [...receive(state, { kind: "stopping" }), ...releaseHeld(state)]) shell.send(post);
      shell.close();
    },
  };
}

function coreConfig(setup: NodeSetup): CoreConfig {
  const ticks = (ms: number): number => Math.max(1, Math.round(ms / setup.tickMs));
  const scaled = (ms: number): number => ticks(ms * (setup.timeoutScale ?? 1));
  return {
    self: setup.self,
    publicKey: publicKeyOf(setup.secretSeed),
    tickMs: setup.tickMs,
    heartbeatTicks: ticks(setup.heartbeatMs),
    electionTimeoutTicksMin: scaled(setup.electionTimeoutMs[0]),
    electionTimeoutTicksMax: scaled(setup.electionTimeoutMs[1]),
    firstLeaderTicks: ticks(Math.max(setup.electionTimeoutMs[0], 3 * setup.heartbeatMs)),
    candidateDelayTicks: scaled(setup.candidateDelayMs),
    fairnessTimeoutTicks: scaled(setup.fairnessTimeoutMs),
    windowBatches: setup.windowBatches,
    batchDelayTicks: setup.batchDelayMs === 0 ? 0 : ticks(setup.batchDelayMs),
    batchCommandsMax: setup.batchCommandsMax,
    batchBytesMax: setup.batchBytesMax,
    throughLeaderFrom: setup.throughLeaderFrom ?? 0,
    hash: sha256,
    chain: createEntryChain(),
    workOf: expectedWorkIn(setup),
    allocate: (bytes) => new Uint8Array(setup.layout === "single" ? new ArrayBuffer(bytes) : sharedMemory(bytes)),
    seed: crypto.getRandomValues(new Uint32Array(1))[0] ?? 0,
  };
}
