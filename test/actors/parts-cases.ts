/**
 * The rules for parts, as plain functions that throw: parts.test.ts runs them, and so do the mutants. Node 0 is the receiver, and node 1
 * leads term 5 of four validators, so two parts rebuild a batch.
 */
import assert from "node:assert/strict";
import { accountOf, peerAccountId } from "../../actors/receiver/accounts.ts";
import { interpolate } from "../../pools/erasure-code.ts";
import { greetingOf } from "../../wire/greeting.ts";
import { withHints } from "../../wire/hints.ts";
import { acceptedBytesMax, uncommittedBytesMax } from "../../wire/limits.ts";
import { cutFrame, encodeHolders, partsNeeded, provePieces } from "../../wire/parts.ts";
import type { LogIndex, NodeId, Part, Term } from "../../wire/types.ts";
import { bodyOf } from "../wire/bodies.ts";
import { frameOf, members } from "../wire/cluster.ts";
import { type Bench, receiverBench } from "./receiver-bench.ts";

const nodes = [0, 1, 2, 3] as NodeId[];
const leader = 1 as NodeId;
const term = 5 as Term;
const waitMs = 300;
const connectionOf = (node: number): number => 100 + node;

function follower(isLeaderKnown = true, readers: readonly number[] = [1, 2, 3], all = nodes): Bench {
  // Validators beyond the first four never sign.
  const validators = new Map(all.map((node) => [node, members.validators.get(node) ?? new Uint8Array(32)]));
  const bench = receiverBench(undefined, 0, 0, { members: { ...members, validators } });
  for (const node of nodes.slice(1)) bench.frame("peer", frameOf(greetingOf(node, 0 as NodeId)));
  bench.mail({ kind: "partsRules", waitMs, readers: readers as NodeId[] });
  bench.mail({ kind: "term", term, leader: isLeaderKnown ? leader : undefined });
  return bench;
}

function appendAfter(prevIndex: number): Uint8Array {
  const value = { ...bodyOf("appendEntries").value, term, leader, prevIndex: prevIndex as LogIndex };
  return frameOf({ $case: "appendEntries", value: { ...value, entries: [], proof: undefined } });
}

/** Each holder's frame, by its id. */
function partsOf(frame: Uint8Array, changes: Partial<Part> = {}, all = nodes): Record<number, Uint8Array> {
  const holders = all.filter((node) => node !== (changes.leader ?? leader));
  const { root, parts } = provePieces(
    members.hash,
    cutFrame(interpolate, frame, partsNeeded(all.length), holders.length),
  );
  const part = { term, leader, lastIndex: 50 as LogIndex, frameBytes: frame.length, root };
  const signed = frameOf({ $case: "part", value: { ...part, holders: encodeHolders(all, holders), ...changes } });
  return Object.fromEntries(holders.map((node, at) => [node, withHints(signed, parts[at] ?? new Uint8Array())]));
}

function deliver(bench: Bench, from: number, frame: Uint8Array | undefined): void {
  assert(frame !== undefined);
  bench.frame("peer", frame, connectionOf(from));
}

/** The `prevIndex` of each AE that has reached consensus. */
function appends(bench: Bench): number[] {
  bench.answerAll();
  return bench.posts.flatMap(({ mail }) => (mail.kind === "appendEntries" ? [mail.header.prevIndex] : []));
}

function forwards({ posts }: Bench): (readonly number[])[] {
  return posts.flatMap(({ mail }) => (mail.kind === "forward" ? [mail.to] : []));
}

function listen(bench: Bench, ms: number): void {
  for (let passed = 0; passed < ms; passed += 20) bench.mail({ kind: "later", passedMs: 20 });
}

const large = (seed: number): Uint8Array => new Uint8Array(1024 * 1024).fill(seed);

export const partsCases: Readonly<Record<string, () => void>> = {
  "its own part and any other rebuild the AE, and only its own is forwarded": () => {
    for (const other of [2, 3]) {
      const bench = follower();
      const parts = partsOf(appendAfter(10));
      for (const _ of ["once", "again"]) deliver(bench, leader, parts[0]);
      assert.deepEqual(appends(bench), []);
      for (const node of [other, 5 - other]) deliver(bench, node, parts[node]);
      assert.deepEqual([appends(bench), forwards(bench), bench.closes], [[10], [[2, 3]], []]);
    }
  },
  "a peer that has not greeted gets no part": () => {
    const bench = follower(true, [1, 3]);
    deliver(bench, leader, partsOf(appendAfter(10))[0]);
    assert.deepEqual(forwards(bench), [[3]]);
  },
  "a part with any changed byte is not kept, and closes only its deliverer's connection": () => {
    const parts = partsOf(appendAfter(10));
    const whole = parts[2] ?? new Uint8Array();
    for (let at = 0; at < whole.length; at += 7) {
      const bench = follower();
      deliver(bench, 2, whole.with(at, (whole[at] ?? 0) ^ 4));
      assert.equal(bench.state.parts.batches.size, 0, `byte ${at}`);
      deliver(bench, leader, parts[0]);
      deliver(bench, 3, parts[3]);
      assert.deepEqual(appends(bench), [10]);
      assert(bench.closes.every((close) => close.startsWith("102:")));
    }
  },
  "a part counts only from the follower that holds it": () => {
    const bench = follower();
    const parts = partsOf(appendAfter(10));
    deliver(bench, 2, parts[3]);
    deliver(bench, 3, parts[0]);
    assert.deepEqual([bench.state.parts.batches.size, bench.closes.length], [0, 2]);
  },
  "this node's own part does not count from an impostor of the leader": () => {
    const bench = follower();
    const parts = partsOf(appendAfter(10));
    const impostor = 9;
    deliver(bench, impostor, frameOf({ $case: "timeout", value: { term, node: leader } }));
    deliver(bench, impostor, parts[0]);
    deliver(bench, leader, parts[0]);
    deliver(bench, leader, appendAfter(50));
    deliver(bench, 2, parts[2]);
    assert.deepEqual([appends(bench), bench.closes], [[10, 50], ["109: a part from an impostor of the leader"]]);
  },
  "a rebuilt AE costs its leader at least as much as a whole one": () => {
    const entries = Array.from({ length: 8000 }, () => ({ term, command: Uint8Array.of(1) }));
    const value = { ...bodyOf("appendEntries").value, term, leader, entries, proof: undefined };
    const frame = frameOf({ $case: "appendEntries", value });
    const whole = follower();
    deliver(whole, leader, frame);
    const cut = follower();
    const parts = partsOf(frame);
    deliver(cut, leader, parts[0]);
    deliver(cut, 2, parts[2]);
    const balanceIn = ({ state }: Bench): number => accountOf(state.accounts, peerAccountId(leader, true)).left;
    assert(balanceIn(cut) <= balanceIn(whole));
  },
  "a tiny part uses up a kibibyte of the bound on parts that are forwarded": () => {
    const bench = follower();
    bench.state.parts.forwardedBytes = uncommittedBytesMax - 3 * 1024;
    for (let seed = 0; seed < 10; seed++) deliver(bench, leader, partsOf(Uint8Array.of(seed))[0]);
    assert.equal(forwards(bench).length, 3);
  },
  "parts that give no AE are the leader's fault": () => {
    const timeout = frameOf({ $case: "timeout", value: { term, node: leader } });
    for (const frame of [new Uint8Array(300).fill(9), timeout]) {
      const bench = follower();
      const parts = partsOf(frame);
      deliver(bench, leader, parts[0]);
      deliver(bench, 2, parts[2]);
      assert.deepEqual(bench.closes, ["101: parts that give no AE"]);
    }
  },
  "the leader's later AEs wait behind a batch whose parts still travel": () => {
    const bench = follower();
    const parts = partsOf(appendAfter(10));
    deliver(bench, leader, parts[0]);
    deliver(bench, leader, appendAfter(50));
    listen(bench, waitMs - 20);
    assert.deepEqual(appends(bench), []);
    deliver(bench, 3, parts[3]);
    assert.deepEqual(appends(bench), [10, 50]);
  },
  "a further part does not renew the wait": () => {
    const seven = [0, 1, 2, 3, 4, 5, 6] as NodeId[];
    const bench = follower(true, [1, 2, 3], seven);
    const parts = partsOf(appendAfter(10), {}, seven);
    deliver(bench, leader, parts[0]);
    deliver(bench, leader, appendAfter(50));
    listen(bench, waitMs - 20);
    deliver(bench, 2, parts[2]);
    assert.deepEqual([appends(bench), bench.closes], [[], []]);
    listen(bench, 20);
    assert.deepEqual(appends(bench), [50]);
  },
  "a copy of earlier entries waits for no later batch": () => {
    const bench = follower();
    deliver(bench, leader, partsOf(appendAfter(10))[0]);
    for (const prevIndex of [50, 5]) deliver(bench, leader, appendAfter(prevIndex));
    assert.deepEqual(appends(bench), [5]);
  },
  "parts that come after the wait still rebuild their AE": () => {
    const bench = follower();
    const parts = partsOf(appendAfter(10));
    deliver(bench, leader, parts[0]);
    deliver(bench, leader, appendAfter(50));
    listen(bench, waitMs);
    for (const node of [2, 3]) deliver(bench, node, parts[node]);
    assert.deepEqual(appends(bench), [50, 10]);
  },
  "later AEs pass a batch after the wait, which a stop of this node does not use up": () => {
    const bench = follower();
    deliver(bench, leader, partsOf(appendAfter(10))[0]);
    deliver(bench, leader, appendAfter(50));
    bench.mail({ kind: "later", passedMs: 10 * waitMs });
    assert.deepEqual(appends(bench), []);
    listen(bench, waitMs);
    assert.deepEqual(appends(bench), [50]);
  },
  "a part is forwarded only once its signer is the proven leader of the term": () => {
    const bench = follower(false);
    deliver(bench, leader, partsOf(appendAfter(10))[0]);
    deliver(bench, 2, partsOf(appendAfter(10), { leader: 2 as NodeId })[0]);
    deliver(bench, 2, partsOf(appendAfter(10), { leader: 2 as NodeId, term: (term + 1) as Term })[0]);
    assert.deepEqual(forwards(bench), []);
    bench.mail({ kind: "term", term, leader });
    assert.deepEqual(forwards(bench), [[2, 3]]);
  },
  "parts are forwarded within the bound on uncommitted bytes, and only committed bytes make room": () => {
    const bench = follower();
    const fitting = Math.floor(uncommittedBytesMax / large(0).length);
    for (let seed = 0; seed <= fitting; seed++) deliver(bench, leader, partsOf(large(seed))[0]);
    bench.mail({ kind: "committedUpTo", index: 1 as LogIndex, bytes: 100 });
    assert.equal(forwards(bench).length, fitting);
    bench.mail({ kind: "committedUpTo", index: 20 as LogIndex, bytes: large(0).length });
    assert.equal(forwards(bench).length, fitting + 1);
  },
  "a peer that floods parts fills only its own share of the memory": () => {
    const bench = follower();
    const ahead = { leader: 2 as NodeId, term: (term + 1) as Term };
    for (let seed = 0; seed < 20; seed++) deliver(bench, 2, partsOf(large(seed), ahead)[0]);
    const pieces = [...bench.state.parts.batches.values()].flatMap((batch) => [...batch.pieces.values()]);
    assert(pieces.reduce((sum, { length }) => sum + length, 0) <= acceptedBytesMax / 2);
    const parts = partsOf(appendAfter(10));
    deliver(bench, leader, parts[0]);
    deliver(bench, 3, parts[3]);
    assert.deepEqual(appends(bench), [10]);
  },
  "parts of committed batches and of past terms are forgotten, and are not kept again": () => {
    const committed = { kind: "committedUpTo", index: 50 as LogIndex, bytes: 100 } as const;
    for (const mail of [committed, { kind: "term", term: (term + 1) as Term, leader: undefined } as const]) {
      const bench = follower();
      const parts = partsOf(appendAfter(10));
      deliver(bench, 2, parts[2]);
      bench.mail(mail);
      deliver(bench, leader, parts[0]);
      const { batches, keptBytes } = bench.state.parts;
      assert.deepEqual([batches.size, [...keptBytes.values()], forwards(bench)], [0, [0], []]);
    }
  },
};
