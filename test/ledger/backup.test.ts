/** Backups of a store, and new nodes made from them. */
import { chmodSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { audit } from "../../ledger/audit/audit.ts";
import { backUp, waitForCertificate } from "../../ledger/backup/backup.ts";
import { readBackup, restoreBackup } from "../../ledger/backup/restore.ts";
import { createCheckpointWriter } from "../../ledger/snapshots/checkpoint-file.ts";
import { encodeGenesis } from "../../wire/genesis.ts";
import type { Digest, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { ownClock } from "../own-clock.ts";
import {
  certificate,
  cluster,
  folderFor,
  genesis,
  headOf,
  loaded,
  opened,
  plainEntries,
  segment,
  verify,
} from "./signed-cluster.ts";

const at = (index: number): LogIndex => index as LogIndex;

async function writeCheckpoint(path: string, index: number): Promise<void> {
  const writer = createCheckpointWriter(path, 1, index);
  const state = new Uint8Array(3_000_000).fill(7);
  new DataView(state.buffer).setBigUint64(0, BigInt(index));
  writer.write(state);
  await writer.end(state.subarray(0, 8));
  await writer.keep();
}

test("a backup has committed entries and the state, but no promises; a new node starts from it", async (t) => {
  const folder = folderFor(t);
  const [file, checkpoint, target] = ["ledger.sqlite", "checkpoint", "backup"].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  const store = opened(file, { create: true });
  const options = { store: file, checkpoint, genesis: encodeGenesis(genesis), cluster, target };
  t.is(backUp(options), undefined, "nothing is committed");

  const a = segment(1, cluster, 10);
  const b = segment(11, headOf(a), 10);
  const vote = { term: 3 as Term, candidate: 1 as NodeId, lock: { term: 1 as Term, index: at(10), hash: headOf(a) } };
  const lock = certificate("replication", 2, 20, headOf(b));
  store.write([
    { term: 3 as Term, vote, lock, append: a, commit: certificate("commit", 1, 10, headOf(a)) },
    { append: b },
  ]);
  await writeCheckpoint(checkpoint, 8);
  t.deepEqual(backUp(options), { file: target, first: at(1), last: at(10), stateIndex: 8 });
  t.is(store.lastIndex, at(20));
  t.like(audit({ file: target, genesis, verify }), { ok: true, entries: 10, commitIndex: 10 });

  const backup = readBackup(target);
  if (!backup.ok) return t.fail(backup.reason);
  t.deepEqual(encodeGenesis(backup.value.genesis), encodeGenesis(genesis));
  const data = join(folder, "new", "data");
  chmodSync(target, 0o444);
  restoreBackup(backup.value, data, 9 as NodeId);
  t.is(statSync(join(data, "ledger.sqlite")).mode & 0o777, 0o600, "also from a read-only backup");
  t.true(readFileSync(join(data, "checkpoint")).equals(readFileSync(checkpoint)));
  const restored = opened(join(data, "ledger.sqlite"), { node: 9 as NodeId });
  const durable = loaded(restored);
  t.like(durable, { term: 0, vote: undefined, lock: undefined, acknowledged: undefined, tail: [] });
  t.deepEqual(plainEntries(restored.read(at(1), at(10))), plainEntries([a]));
  restored.write([{ append: b }]);
  restored.close();
  t.throws(() => restoreBackup(backup.value, data, 9 as NodeId), { message: /already exists/ });
  store.close();
});

test("a backup of a pruned log needs the state", async (t) => {
  const folder = folderFor(t);
  const [file, checkpoint, target] = ["ledger.sqlite", "checkpoint", "backup"].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  const store = opened(file, { create: true });
  const a = segment(1, cluster, 10);
  store.write([{ append: a, commit: certificate("commit", 1, 10, headOf(a)) }]);
  store.write([{ base: { index: at(5), hash: a.hashes.slice(4 * 32, 5 * 32) as Digest } }]);
  store.close();
  const options = { store: file, checkpoint, genesis: encodeGenesis(genesis), cluster, target };
  t.throws(() => backUp(options), { message: /checkpoint that it needs is missing/ });
  t.false(existsSync(target));
  await writeCheckpoint(checkpoint, 5);
  t.like(backUp(options), { first: at(6), last: at(10), stateIndex: 5 });
  t.regex(reasonOf(readBackup(file)), /is not a backup/);
  writeFileSync(join(folder, "text"), "text");
  t.regex(reasonOf(readBackup(join(folder, "text"))), /text is damaged or not a Juno store/);
  t.regex(reasonOf(readBackup(join(folder, "none"))), /none cannot be opened/);
});

function reasonOf(outcome: ReturnType<typeof readBackup>): string {
  return outcome.ok ? "ok" : outcome.reason;
}

test.serial("a backup waits for the certificate of the last entries, but not forever", async (t) => {
  const clock = ownClock(t);
  const file = join(folderFor(t), "ledger.sqlite");
  const store = opened(file, { create: true });
  t.teardown(store.close);
  const entries = segment(1, cluster, 10);
  store.write([{ append: entries }]);
  t.is(await clock.advanceThrough(waitForCertificate(file, 50)), 10);
  void clock.after(100).then(() => store.write([{ commit: certificate("commit", 1, 10, headOf(entries)) }]));
  await clock.advanceThrough(waitForCertificate(file, 60_000));
  t.true(clock.elapsedMs() < 60_000);
  const files = { store: file, checkpoint: `${file}.none`, target: `${file}.backup` };
  t.like(backUp({ ...files, genesis: encodeGenesis(genesis), cluster }), { last: 10 });
});
