/** A log that begins above index 0. */
import { join } from "node:path";
import test from "ava";
import { openDatabase, pragma, textOf } from "../../ledger/sqlite.ts";
import { openLogReader } from "../../ledger/store/log-reader.ts";
import { commandBytes, type Segment } from "../../wire/entries.ts";
import type { Digest, LogIndex, Term } from "../../wire/types.ts";
import { certificate, cluster, folderFor, headOf, loaded, opened, plainEntries, segment } from "./signed-cluster.ts";

const at = (index: number): LogIndex => index as LogIndex;
const a = segment(1, cluster, 10);
const b = segment(11, headOf(a), 10);
const commitOf = (one: Segment): ReturnType<typeof certificate> =>
  certificate("commit", 1, one.first + one.entries.count - 1, headOf(one));

function formatOf(file: string): string | undefined {
  const db = openDatabase(file, "read");
  try {
    return textOf(db.prepare("SELECT value FROM meta WHERE name = 'format'").get()?.value);
  } finally {
    db.close();
  }
}

test("a store goes on after a snapshot of entries that it never had", (t) => {
  const file = join(folderFor(t), "store");
  const store = opened(file, { create: true });
  store.write([{ term: 3 as Term, append: segment(1, cluster, 5, 2) }]);
  t.is(formatOf(file), "1");
  const base = { index: at(10), hash: headOf(a) };
  store.write([{ base }]);
  t.is(formatOf(file), "2");
  t.deepEqual([store.baseIndex, store.commitIndex, store.lastIndex], [at(10), at(10), at(10)]);
  t.deepEqual([store.hashAt(at(9)), store.hashAt(at(10)), store.hashAt(at(11))], [undefined, headOf(a), undefined]);
  t.deepEqual(loaded(store).base, base);
  t.is(loaded(store).term, 3 as Term);
  t.is(store.committedChunk(at(11), 100), undefined);

  store.write([{ append: b, commit: commitOf(b) }]);
  const { bytes: _, commandBytes: stored, ...stats } = store.stats();
  t.like(stats, { entries: 10, certificates: 1 });
  t.is(stored, commandBytes(b.entries));
  store.close();

  const again = opened(file);
  const durable = loaded(again);
  t.deepEqual([durable.base, durable.commit?.index, durable.tail], [base, at(20), []]);
  t.deepEqual(plainEntries(again.read(at(11), at(20))), plainEntries([b]));
  t.throws(() => again.read(at(10), at(12)), { message: /begins after 10/ });
  const chunk = again.committedChunk(at(11), 100);
  t.deepEqual([chunk?.prevHash, chunk?.commit.index], [headOf(a), at(20)]);
  t.is(again.committedChunk(at(10), 100), undefined, "it is no longer there");
  const reader = openLogReader(file, cluster);
  t.deepEqual(reader.read(at(11), 5, 1e6)?.prevHash, headOf(a));
  t.deepEqual(reader.read(at(12), 5, 1e6)?.prevHash, b.hashes.slice(0, 32));
  t.is(reader.read(at(10), 5, 1e6), undefined);
  reader.close();
  again.close();
});

test("entries that follow the new base stay, also from the middle of a row", (t) => {
  const file = join(folderFor(t), "store");
  const store = opened(file, { create: true });
  store.write([{ append: a }, { append: b }]);
  const { commandBytes: before } = store.stats();
  store.write([{ base: { index: at(4), hash: a.hashes.slice(3 * 32, 4 * 32) as Digest } }]);
  t.deepEqual([store.commitIndex, store.lastIndex, store.stats().commandBytes], [at(4), at(20), before]);
  t.deepEqual(plainEntries(loaded(store).tail), plainEntries([a, b]).slice(4));
  store.write([{ base: { index: at(20), hash: headOf(b) } }]);
  t.deepEqual([store.lastIndex, loaded(store).tail], [at(20), []]);
  t.throws(() => store.write([{ base: { index: at(20), hash: headOf(b) } }]), {
    message: /base 20 after 20/,
  });
  store.close();
});

test("a damaged base is refused", (t) => {
  const file = join(folderFor(t), "store");
  const store = opened(file, { create: true });
  store.write([{ base: { index: at(10), hash: headOf(a) } }]);
  store.close();
  const db = openDatabase(file, "write");
  db.exec("UPDATE base SET last_index = 9");
  t.is(pragma(db, "quick_check(1)"), "ok");
  db.close();
  t.throws(() => opened(file), { message: /where the log begins is damaged/ });
});
