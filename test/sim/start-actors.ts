/** Starts the real actors of a simulated node, with the simulator in place of threads, disk and sockets. */

import { createResultsMemory } from "../../actors/applier/results-memory.ts";
import { decodeSnapshot } from "../../actors/applier/snapshot.ts";
import { createStatements } from "../../actors/applier/statements.ts";
import * as applier from "../../actors/applier.ts";
import * as commitTracker from "../../actors/commit-tracker.ts";
import * as consensus from "../../actors/consensus.ts";
import * as log from "../../actors/log.ts";
import { membersOf } from "../../actors/receiver/members.ts";
import * as receiver from "../../actors/receiver.ts";
import * as sender from "../../actors/sender.ts";
import { sha256 } from "../../pools/sha256.ts";
import { checkCount, type SignatureBatch } from "../../pools/signature-batch.ts";
import { verifyBatch } from "../../pools/verify-batch.ts";
import { mayReadTime } from "../../state-machine/agreed-time.ts";
import { expectedWork } from "../../state-machine/expected-work.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { clientIdOf, validatorClientsFrom } from "../../wire/commanders.ts";
import type { InForce } from "../../wire/configuration.ts";
import { committedPoint, type Durable } from "../../wire/durable.ts";
import type { LogIndex } from "../../wire/types.ts";
import { fileInMemory, idleIo } from "../actors/echo-machine.ts";
import { simStateMachine } from "./cluster.ts";
import { simBounds } from "./disk.ts";
import { beginIntervalLater, deliver, isAlive, type Life, later } from "./life.ts";
import type { Actors } from "./sim-node.ts";
import { checkpointIo, type Snapshot } from "./snapshots.ts";

/** `durable` is what the node finds on its disk. */
export function startActors(
  life: Life,
  durable: Durable,
  secretSeed: Uint8Array,
  snapshot: Snapshot | undefined,
): Actors {
  const { node, around } = life;
  const commitIndex = committedPoint(durable)?.index ?? (0 as LogIndex);
  const applying = startApplier(life, snapshot);
  const write = commandWriter(around.members.cluster, clientIdOf(node.id), (input) =>
    around.crypto.engine.sign(input, secretSeed),
  );
  return {
    statements: createStatements({
      ...applying,
      self: node.id,
      write: (request, payload) => {
        around.onReport?.(node, payload);
        return write(request, payload);
      },
    }),
    receiver: startReceiver(life, durable, commitIndex),
    consensus: startConsensus(life, durable),
    log: log.start({ chunkCommandsMax: around.chunkCommandsMax }, { store: node.disk }),
    tracker: commitTracker.start({ ...durable, commitIndex }),
    ...applying,
    restoredIndex: snapshot?.index ?? 0,
    sender: startSender(life, durable, secretSeed),
  };
}

function startReceiver(life: Life, durable: Durable, commitIndex: LogIndex): receiver.State {
  const { node, around } = life;
  const { engine } = around.crypto;
  const { clock } = around;
  const { hash, checks } = around.members;
  return receiver.start(
    {
      members: membersOf(hash, checks, durable),
      self: node.id,
      memory: "own",
      batchCommandsMax: around.core.batchCommandsMax,
      commitIndex,
      commandsWaitingMax: around.load?.commandsWaitingMax ?? 200,
      workOf: expectedWork,
      checksHereMax: around.random.between(0, 4),
    },
    {
      checkHere: ({ signature, message, key }) => {
        around.load?.onWork(node, "check");
        return engine.verify(signature, message, key);
      },
      verify: (task, batch) => verify(life, task, batch),
      reply: (connection, frame) => around.reply(node.id, connection, frame),
      later: () => beginIntervalLater(life),
      askReader: (question) => around.askReader?.(question),
      ...(clock && { clock: () => clock(node).time, mayReadTime }),
      hold: () => undefined,
      known: () => undefined,
      close: (connection) => around.close?.(node, connection),
    },
  );
}

function verify(life: Life, task: number, batch: SignatureBatch): void {
  const { crypto, load, random } = life.around;
  const verdict = verifyBatch(crypto.engine, batch);
  const tell = (): void => deliver(life, "receiver", { kind: "verdict", task, verdict });
  if (load === undefined) later(life, "verify", random.next() * 0.5, tell);
  else life.verifier.add(() => load.check * checkCount(batch), tell);
}

function startConsensus({ node, around }: Life, durable: Durable): consensus.State {
  const { load, random } = around;
  return consensus.start(
    {
      durable,
      core: {
        ...around.core,
        tickMs: around.tickMs,
        self: node.id,
        throughLeaderFrom: around.throughLeader?.includes(node.id) ? 1 : 0,
        batchBytesMax: around.core.batchBytesMax ?? 64 * 1024,
        bounds: load?.bounds ?? simBounds,
        hash: sha256,
        workOf: expectedWork,
        allocate: (bytes) => new Uint8Array(bytes),
        seed: random.between(0, 2 ** 31),
      },
    },
    { note: (_, text) => around.onNote(node, text), forgotten: (what) => around.onForgotten(node, what.text) },
  );
}

function startApplier(life: Life, snapshot: Snapshot | undefined): Pick<Actors, "applier" | "machine"> {
  const { node, around } = life;
  const { checkpointEvery = Number.MAX_SAFE_INTEGER, expiry, members, load } = around;
  const spill = fileInMemory();
  const source = snapshot && {
    length: snapshot.state.length,
    read: (at: number, length: number) => snapshot.state.slice(at, at + length),
  };
  const restored = source && decodeSnapshot(source, createResultsMemory(spill));
  const configuration = node.disk.configurationAfter(snapshot?.index ?? 0);
  const machine = simStateMachine(members.cluster, configuration, restored?.machine);
  const state = applier.start(
    { checkpointEvery, expiry, ...(restored && { restored }) },
    {
      machine: {
        ...machine,
        apply: (payload, client, index) => {
          // Watchers tell commands apart by their payloads, and validators' reports are equal.
          if (client < validatorClientsFrom) {
            around.onApply(node, payload);
            life.appliedMs += load?.apply(payload) ?? 0;
          }
          const outcome = machine.apply(payload, client, index);
          around.onApplied?.(node, { payload, client, index, outcome });
          return outcome;
        },
      },
      ...idleIo,
      ...checkpointIo(life),
      spill,
      now: () => life.appliedMs,
      later: (ms) => {
        const dueMs = life.appliedMs + ms;
        later(life, "answers", ms, () => {
          life.appliedMs = Math.max(life.appliedMs, dueMs);
          deliver(life, "applier", { kind: "later" });
        });
      },
    },
  );
  return { applier: state, machine };
}

function startSender(life: Life, inForce: InForce, secretSeed: Uint8Array): sender.State {
  const { node, around } = life;
  const { cluster, hash } = around.members;
  return sender.start(
    { cluster, self: node.id, inForce, hash, electionTimeoutMs: around.core.electionTimeoutTicksMin * around.tickMs },
    {
      sign: (input, ...messages) => {
        if (isAlive(life)) for (const signed of messages) around.onSign(node, signed);
        around.load?.onWork(node, "sign");
        return around.crypto.engine.sign(input, secretSeed);
      },
      // A crash may have come after an earlier frame of the same message.
      transmit: (to, frame, bulk) => (isAlive(life) ? around.transmit(node.id, to, frame, bulk) : undefined),
      now: () => around.clock?.(node).now ?? 0,
    },
  );
}
