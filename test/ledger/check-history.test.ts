/** A start checks a store from the checkpoint on; the background check and each read find damage in older entries. */
import { randomUUID } from "node:crypto";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { findFlaw } from "../../cluster/threads/log/history-check.ts";
import { createUpkeepQueue } from "../../cluster/threads/log/upkeep-queue.ts";
import { openDatabase } from "../../ledger/sqlite.ts";
import { checkHistory, type History } from "../../ledger/store/check-history.ts";
import type { Flaw, LogEnd } from "../../ledger/store/check-log.ts";
import { openLogReader } from "../../ledger/store/log-reader.ts";
import type { LogIndex } from "../../wire/types.ts";
import { ownClock } from "../own-clock.ts";
import { certificate, cluster, folderFor, headOf, loaded, opened, plain, segment } from "./signed-cluster.ts";

const [rows, perRow, checkpoint] = [30, 100, 2750];
const at = (index: number): LogIndex => index as LogIndex;
const segments = [segment(1, cluster, perRow)];
for (let last = segments[0]; last !== undefined && segments.length < rows; last = segments.at(-1))
  segments.push(segment(last.first + perRow, headOf(last), perRow));

/** The last row is not committed. Certificates stay at 1000, 2000 and 2900. */
function storeIn(t: ExecutionContext): string {
  const file = join(folderFor(t), "store");
  const store = opened(file, { create: true });
  for (const [row, append] of segments.entries())
    store.write([
      { append, ...(row < rows - 1 && { commit: certificate("commit", 1, (row + 1) * perRow, headOf(append)) }) },
    ]);
  store.close();
  return file;
}

function changed(file: string, statement: string): string {
  const copy = `${file}-${randomUUID()}`;
  copyFileSync(file, copy);
  using db = openDatabase(copy, "write");
  db.function("flipped", (bytes, position) =>
    Uint8Array.from(bytes as Uint8Array, (byte, i) => (i === position ? byte ^ 1 : byte)),
  );
  db.exec(statement);
  return copy;
}

function checkAll(file: string, history: History | undefined, between = (): void => undefined): Flaw | "done" {
  if (history === undefined) throw new Error("the start has checked everything");
  using db = openDatabase(file, "read");
  for (let reached: LogEnd | undefined; ; between()) {
    const next = checkHistory(db, history, reached);
    if (next === "done" || "reason" in next) return next;
    reached = next;
  }
}

test("a start from any index gives the state of a whole check", (t) => {
  const file = storeIn(t);
  const store = opened(file);
  t.teardown(store.close);
  const whole = plain(loaded(store));
  t.is(store.uncheckedHistory(), undefined);
  for (const [from, last] of [[1], [100], [101, 100], [checkpoint, 2700], [2900, 2800], [9999, 2800]]) {
    const some = store.load(from);
    t.is(some.ok && plain(some.value), whole);
    t.is(store.uncheckedHistory()?.last, last);
    if (last !== undefined) t.is(checkAll(file, store.uncheckedHistory()), "done");
  }
});

test("the start and the background check together name the same index as a whole check", (t) => {
  const file = storeIn(t);
  const ofRows = [1, 2001, 2501, 2701, 2901].flatMap((first) => [
    ...["commands", "hashes", "terms", "ends"].map(
      (column) => `UPDATE log SET ${column} = flipped(${column}, 47) WHERE first = ${first}`,
    ),
    `UPDATE log SET bytes_before = bytes_before + 1 WHERE first = ${first}`,
    `DELETE FROM log WHERE first = ${first}`,
  ]);
  const ofCertificates = [1000, 2900].flatMap((index) => [
    `UPDATE certificate SET certificate = flipped(certificate, 9) WHERE commit_index = ${index}`,
    `DELETE FROM certificate WHERE commit_index = ${index}`,
  ]);
  let foundLater = 0;
  for (const statement of [...ofRows, ...ofCertificates]) {
    const copy = changed(file, statement);
    const store = opened(copy);
    const indexIn = (found: ReturnType<typeof store.load>) =>
      found.ok ? "ok" : Number(/index (\d+):/.exec(found.reason)?.[1] ?? 0);
    const [whole, start] = [indexIn(store.load()), indexIn(store.load(checkpoint))];
    const later = start === "ok" ? checkAll(copy, store.uncheckedHistory()) : undefined;
    store.close();
    t.not(whole, "ok", statement);
    t.is(typeof later === "object" ? later.index : start, whole, statement);
    if (later !== undefined) foundLater++;
  }
  t.is(foundLater, 3 * 6 + 2);
});

test.serial("the background check finds damage that only its second job reaches", async (t) => {
  const clock = ownClock(t);
  const storeFile = changed(storeIn(t), "UPDATE log SET commands = flipped(commands, 60) WHERE first = 2501");
  const store = opened(storeFile);
  t.teardown(store.close);
  t.true(store.load(checkpoint).ok);
  const history = store.uncheckedHistory();
  const queue = createUpkeepQueue("test");
  t.teardown(() => queue.thread?.worker.terminate());
  // Without any time, each job checks one slice.
  const found = history && findFlaw({ storeFile }, history, queue, new AbortController().signal, 0);
  // The check begins a while after the start.
  clock.jump(60_000);
  t.like(await found, { index: 2501 });
});

test("an old entry is checked when it is replayed or sent", (t) => {
  const file = changed(storeIn(t), "UPDATE log SET commands = flipped(commands, 60) WHERE first = 501");
  const [store, reader] = [opened(file), openLogReader(file, cluster)];
  t.teardown(store.close);
  t.teardown(reader.close);
  t.true(store.load(checkpoint).ok);
  const message = /damaged at index 501: the chain hash/;
  t.throws(() => store.read(at(450), at(550)), { message });
  t.throws(() => store.committedChunk(at(1), 2048), { message });
  t.throws(() => reader.read(at(1), 2048, 1e6), { message });
  t.is(reader.read(at(601), 2048, 1e6)?.entries.length, 1400);
});

test("pruning may overtake the background check", (t) => {
  const file = storeIn(t);
  const store = opened(file);
  t.teardown(store.close);
  store.load(checkpoint);
  t.is(
    checkAll(file, store.uncheckedHistory(), () => void store.prune(at(2450))),
    "done",
  );
  t.is(store.baseIndex, at(2450));
});
