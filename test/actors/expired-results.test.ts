/** With many clients, rules 3 bound the kept results and the distance between checkpoints. */
import test from "ava";
import { createCheckpoints } from "../../actors/applier/checkpoints.ts";
import { expiryEntries } from "../../actors/applier/expire-results.ts";
import { createResultsMemory } from "../../actors/applier/results-memory.ts";
import { decodeSnapshot, freezeSnapshot } from "../../actors/applier/snapshot.ts";
import { receive, type State, start } from "../../actors/applier.ts";
import { emptyColumns } from "../../wire/entries.ts";
import { CommandResponse } from "../../wire/gen/juno.ts";
import { decodeRefusal } from "../../wire/refusal.ts";
import type { ClientId, Digest, LogIndex, RequestId } from "../../wire/types.ts";
import { echoMachine, fileInMemory, idleIo } from "./echo-machine.ts";

const clientCount = 1000;
const outcome = new Uint8Array(60).fill(7);

function applier(isBounded: boolean, from?: Uint8Array): State {
  const source = from && { length: from.length, read: (at: number, length: number) => from.subarray(at, at + length) };
  // With little memory, so that its parts lie in the file.
  const restored = source && { restored: decodeSnapshot(source, createResultsMemory(fileInMemory(), 2 ** 20)) };
  const machine = { ...echoMachine(), apply: () => outcome, boundsStorage: () => isBounded };
  return start({ checkpointEvery: 2 ** 40, ...restored }, { ...idleIo, spill: fileInMemory(), machine });
}

/** Every client sends one command; then 20 of them take turns. */
function applyUpTo(state: State, last: number): void {
  const first = (state.appliedIndex + 1) as LogIndex;
  const count = last - state.appliedIndex;
  const entries = { ...emptyColumns(count), count, data: new Uint8Array() };
  for (let row = 0; row < count; row++) {
    const index = first + row;
    entries.clients[row] = index % (index <= clientCount ? clientCount : 20);
    entries.requests[row] = index <= clientCount ? 1 : Math.floor(index / 20);
  }
  receive(state, { kind: "replay", segments: [{ first, entries, hashes: new Uint8Array(32 * count) }] });
}

const zeros = new Uint8Array(32) as Digest;

function snapshotOf({ appliedIndex: index, clients, results, io }: State, meanwhile?: () => void): Buffer {
  const { pieces } = freezeSnapshot({ index, logHash: zeros, clients, results, machine: io.machine.freeze() });
  meanwhile?.();
  return Buffer.concat(Iterator.from(pieces).toArray());
}

function refusalOfRepeat(state: State, client: number, request: number): string | undefined {
  receive(state, {
    kind: "repeat",
    requests: [{ client: client as ClientId, request: request as RequestId, leaf: zeros }],
  });
  const mail = receive(state, { kind: "drained" })[0]?.mail;
  const answer = mail?.kind === "results" ? CommandResponse.decode(mail.results).results[0] : undefined;
  if (answer === undefined) throw new Error("no answer");
  return decodeRefusal(answer.outcome, zeros);
}

test("old results beyond a client's share expire, equally after a restart and during a checkpoint", (t) => {
  const sweep = 2 * expiryEntries;
  const [steady, unbounded] = [applier(true), applier(false)];
  for (const state of [steady, unbounded]) applyUpTo(state, sweep - 1);
  const before = snapshotOf(steady, () => applyUpTo(steady, sweep));
  t.true(before.equals(snapshotOf(unbounded)));
  const restarted = applier(true, before);
  for (const state of [restarted, unbounded]) applyUpTo(state, sweep);
  const after = snapshotOf(steady);
  t.true(after.equals(snapshotOf(restarted)));
  t.true(after.length < 0.6 * before.length);

  const [client, lastExpired] = [expiryEntries % 20, Math.floor(expiryEntries / 20)];
  for (const state of [steady, applier(true, after)]) {
    t.is(refusalOfRepeat(state, client, lastExpired), "old");
    t.is(refusalOfRepeat(state, client, lastExpired + 1), undefined);
    t.is(refusalOfRepeat(state, 500, 1), undefined, "a quiet client keeps its results");
  }
  t.is(refusalOfRepeat(unbounded, client, lastExpired), undefined);
});

test("under rules 3, the log between two checkpoints does not outgrow the state", (t) => {
  const next = (size: number, isBounded: boolean): number =>
    createCheckpoints(100_000, { index: 0, size }, isBounded).next;
  t.deepEqual(
    [1e6, 25e6, 256e6].map((size) => next(size, true)),
    [100_000, 200_000, 1_100_000],
  );
  t.is(next(25e6, false), 1_400_356);
});
