/** When the sender's bulk is stale, as plain functions that throw: parts.test.ts runs them, and so do the mutants. Node 1 sends. */
import assert from "node:assert/strict";
import type { Bulk } from "../../actors/sender/bulk.ts";
import { type Mail, receive, start } from "../../actors/sender.ts";
import type { Outgoing } from "../../consensus/protocol.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { ElectionProof, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { certificate, commands, genesis, proof } from "../consensus/bench.ts";
import { cluster, inForce } from "../wire/cluster.ts";

const self = 1 as NodeId;
const waitMs = 300;
const electionTimeoutMs = 1000;

type Bench = { nowMs: number; readonly send: (mail: Mail) => (Bulk | undefined)[] };

/** `send` returns how each frame of a piece of mail travels. */
function senderBench(): Bench {
  const queued: (Bulk | undefined)[] = [];
  const state = start(
    { cluster, self, inForce, hash: sha256, electionTimeoutMs },
    { sign: () => new Uint8Array(64), transmit: (_, __, bulk) => void queued.push(bulk), now: () => bench.nowMs },
  );
  const bench: Bench = {
    nowMs: 0,
    send: (mail) => {
      receive(state, mail);
      return queued.splice(0);
    },
  };
  return bench;
}

function staleness(frames: readonly (Bulk | undefined)[]): (boolean | undefined)[] {
  return frames.map((bulk) => bulk?.isStale());
}

function emptyAppend(electedBy?: ElectionProof): Extract<Outgoing, { kind: "append" }> {
  const position = { prevIndex: 0 as LogIndex, prevHash: genesis, endHash: genesis };
  const header = { term: 1 as Term, leader: self, ...position, proof: electedBy };
  return { kind: "append", to: [2 as NodeId], header, entries: undefined };
}

function answerTo(node: number): Mail {
  const segments = [{ first: 1 as LogIndex, entries: commands([1], 1), hashes: new Uint8Array(32) }];
  const end = { $case: "commit", value: certificate(1, 1, genesis) } as const;
  const message = { to: [node as NodeId], prevIndex: 0 as LogIndex, prevHash: genesis, segments, end };
  return { kind: "send", message: { kind: "sync", ...message } };
}

function partTo(...nodes: number[]): Mail {
  return { kind: "forward", to: nodes as NodeId[], frame: new Uint8Array(100), waitMs };
}

function letPartExpire(bench: ReturnType<typeof senderBench>): void {
  const queued = bench.send(partTo(2));
  bench.nowMs += 2 * waitMs;
  assert.deepEqual(staleness(queued), [true]);
}

/** A part for node 2 expires. Returns the waits that pass until that node gets parts again. Node 3 gets them all the time. */
function pauseWaits(bench: ReturnType<typeof senderBench>): number {
  letPartExpire(bench);
  for (let waits = 0; waits < 100; waits++) {
    assert.equal(bench.send(partTo(3)).length, 1);
    if (bench.send(partTo(2)).length === 1) return waits;
    bench.nowMs += waitMs;
  }
  throw new Error("the pause does not end");
}

export const bulkCases: Readonly<Record<string, () => void>> = {
  "a heartbeat stays behind the leader's entries, and the proof of its election does not": () => {
    const { send } = senderBench();
    assert.deepEqual(staleness(send({ kind: "send", message: emptyAppend() })), [false]);
    assert.deepEqual(send({ kind: "send", message: emptyAppend(proof(1, self)) }), [undefined]);
  },
  "a leader's AEs and its own parts become stale when it stops leading": () => {
    const { send } = senderBench();
    send({ kind: "leader", leader: self, clients: [] });
    const holders = [0, 2] as NodeId[];
    const queued = send({
      kind: "send",
      message: { ...emptyAppend(), to: "others", entries: commands([1], 1), holders },
    });
    assert.deepEqual(staleness(queued), [false, false, false]);
    send({ kind: "leader", leader: undefined, clients: [] });
    assert.deepEqual(staleness(queued), [true, true, true]);
  },
  "AEs and relays become stale after an election timeout": () => {
    const bench = senderBench();
    const relay: Outgoing = { kind: "relay", to: [2 as NodeId], entries: commands([1]) };
    const queued = [emptyAppend(), relay].flatMap((message) => bench.send({ kind: "send", message }));
    bench.nowMs = electionTimeoutMs;
    assert.deepEqual(staleness(queued), [false, false]);
    bench.nowMs++;
    assert.deepEqual(staleness(queued), [true, true]);
  },
  "an answer with entries becomes stale behind a newer one to the same peer": () => {
    const { send } = senderBench();
    assert.deepEqual(staleness([2, 3, 2].flatMap((node) => send(answerTo(node)))), [true, false, false]);
  },
  "a part becomes stale after the wait for parts": () => {
    const bench = senderBench();
    const queued = bench.send(partTo(2));
    bench.nowMs = waitMs;
    assert.deepEqual(staleness(queued), [false]);
    bench.nowMs++;
    assert.deepEqual(staleness(queued), [true]);
  },
  "the pause after a stale part grows from one wait to thirty, and is short again after a calm time": () => {
    const bench = senderBench();
    assert.deepEqual(
      [1, 2, 3, 4, 5].map(() => pauseWaits(bench)),
      [1, 4, 16, 30, 30],
    );
    bench.nowMs += 30 * waitMs;
    assert.equal(pauseWaits(bench), 1);
  },
  "a new leader ends the pause after a stale part": () => {
    const bench = senderBench();
    letPartExpire(bench);
    bench.send({ kind: "leader", leader: 3 as NodeId, clients: [] });
    assert.equal(bench.send(partTo(2)).length, 1);
  },
  "a part that expires after its leader's term causes no pause": () => {
    const bench = senderBench();
    const queued = bench.send(partTo(2));
    bench.send({ kind: "leader", leader: 3 as NodeId, clients: [] });
    bench.nowMs += waitMs + 1;
    assert.deepEqual(staleness(queued), [true]);
    assert.equal(bench.send(partTo(2)).length, 1);
  },
};
