/** Old entries go to archives, and then leave the store. */
import { readdirSync, renameSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { audit } from "../../ledger/audit/audit.ts";
import { auditFiles } from "../../ledger/audit/audit-files.ts";
import { auditText } from "../../ledger/audit/audit-text.ts";
import { archiveLog } from "../../ledger/backup/archive.ts";
import { endOfPiece, roomForArchives } from "../../ledger/backup/archive-piece.ts";
import { openDatabase } from "../../ledger/sqlite.ts";
import { openStore, type Store } from "../../ledger/store/store.ts";
import type { Segment } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import {
  certificate,
  cluster,
  folderFor,
  genesis,
  headOf,
  loaded,
  opened,
  optionsFor,
  plainEntries,
  segment,
  verify,
} from "./signed-cluster.ts";

const at = (index: number): LogIndex => index as LogIndex;
const entriesMax = 1200;

/** A log of 4,800 entries in 480 rows, committed up to 4,790; it keeps a certificate every thousand entries or so. */
const segments: Segment[] = [];
for (let first = 1; first <= 4 * entriesMax; first += 10) {
  const before = segments.at(-1);
  segments.push(segment(first, before === undefined ? cluster : headOf(before), 10));
}
const writes = segments.map((append, i) =>
  i === segments.length - 1
    ? { append }
    : { append, commit: certificate("commit", 1, append.first + 9, headOf(append)) },
);

function auditOf(...files: string[]): ReturnType<typeof auditFiles> {
  return auditFiles({ files, genesis, verify });
}

function storeIn(t: ExecutionContext): { store: Store; file: string; folder: string } {
  const folder = folderFor(t);
  const file = join(folder, "ledger.sqlite");
  const store = opened(file, { create: true });
  store.write(writes);
  return { store, file, folder };
}

test("archived entries leave the store in steps, and nothing is lost by a stop in between", (t) => {
  const { store, file, folder } = storeIn(t);
  const archive = archiveLog(file, cluster, at(3500));
  if (archive === undefined) return t.fail("no archive");
  const { first, last } = archive;
  t.is(first, at(1));
  t.true(last > 2000 && last <= 3500, `${last}`);
  t.is(archive.file, join(folder, `ledger-1-${last}.sqlite`));
  t.is(store.baseIndex, at(0), "copying changes nothing");

  const bases = [store.prune(last), store.prune(last)];
  t.deepEqual(bases, [at(640), at(1280)], "64 rows at a time");
  store.close();
  const again = opened(file);
  t.is(loaded(again).base?.index, at(1280));
  t.deepEqual(archiveLog(file, cluster, at(4700)), archive, "the rest of the archive's entries goes first");
  while (again.prune(last) < last);
  t.deepEqual(plainEntries(again.read(at(last + 1), at(4800))), plainEntries(segments).slice(last));
  t.deepEqual([again.commitIndex, again.lastIndex, loaded(again).commit?.index], [at(4790), at(4800), at(4790)]);
  t.throws(() => again.prune(at(4795)), { message: /above the commit index/ });

  t.is(archiveLog(file, cluster, last), undefined, "nothing to archive");
  t.is(archiveLog(file, cluster, at(4700))?.first, at(last + 1));
  const whole = auditOf(file, archive.file);
  t.like(whole, { ok: true, first: 1, entries: 4800, committed: 4790, commitIndex: 4790, missing: [] });
  t.deepEqual(whole.ok ? [...whole.clients.values()] : [], [1600, 1600, 1600]);
  const part = auditOf(file);
  t.like(part, { ok: true, first: last + 1, entries: 4800 - last, missing: [{ first, last }] });
  t.regex(auditText(part), new RegExp(`^missing: entries 1 to ${last}; to check them too, add the archives`, "m"));
  again.close();
  t.deepEqual(
    readdirSync(folder).filter((name) => name.endsWith(".part")),
    [],
  );
});

test("files of different histories are not mixed", (t) => {
  const { store, file, folder } = storeIn(t);
  store.close();
  const archive = archiveLog(file, cluster, at(1100));
  const count = Number(archive?.last) + 10;
  const other = opened(join(folder, "other"), { create: true });
  const entries = segment(1, cluster, count);
  other.write([{ append: entries, commit: certificate("commit", 1, count, headOf(entries)) }]);
  other.close();
  const report = auditOf(join(folder, "other"), archive?.file ?? "");
  t.like(report, { ok: false, index: Number(archive?.last), file: join(folder, "other") });
  t.regex(auditText(report), /it differs from the entry in the previous file/);
});

test("an archive is audited like a store, but no node starts from it", (t) => {
  const { store, file } = storeIn(t);
  store.close();
  const archive = archiveLog(file, cluster, at(3500));
  if (archive === undefined) return t.fail("no archive");
  const report = audit({ file: archive.file, genesis, verify });
  t.like(report, { ok: true, entries: Number(archive.last), commitIndex: Number(archive.last) });
  renameSync(archive.file, file);
  const outcome = openStore(optionsFor(file));
  t.regex(outcome.ok ? "" : outcome.reason, /is an archive, not a node's store/);
});

test("archives come in bounded pieces, in another folder, and pass the audit with the store", (t) => {
  const { store, file } = storeIn(t);
  const options = { folder: join(folderFor(t), "new", "node0"), bytesMax: 1 };
  const next = () => archiveLog(file, cluster, at(4700), options);
  const files: string[] = [];
  for (let piece = next(); piece !== undefined; piece = next()) {
    t.true(piece.last - piece.first < entriesMax);
    t.deepEqual(next(), piece, "it is found again after a stop");
    while (store.prune(piece.last) < piece.last);
    files.push(piece.file);
  }
  store.close();
  t.true(files.length >= 4);
  t.is(readdirSync(options.folder).length, files.length);
  t.true(auditOf(...files, file).ok);
});

test("archives leave room for the three checkpoints that may be under way", (t) => {
  const folder = folderFor(t);
  const room = () => roomForArchives(folder, join(folder, "ledger.sqlite"));
  const before = room();
  // A sparse file, much larger than what other tests write meanwhile.
  const size = 2 ** 34;
  writeFileSync(join(folder, "checkpoint"), "");
  truncateSync(join(folder, "checkpoint"), size);
  t.is(Math.round((before - room()) / size), 3);
});

test("an archive shrinks to the room on its disk, and none is begun without room", (t) => {
  const { store, file } = storeIn(t);
  store.close();
  using db = openDatabase(file, "read");
  const endWith = (roomBytes: number) => endOfPiece(db, { base: 0, upTo: at(4790) }, { bytesMax: 2 ** 30, roomBytes });
  t.deepEqual([endWith(100), endWith(2 ** 30)], ["no room", at(4790)]);
  const room = statSync(file).size;
  const piece = archiveLog(file, cluster, at(Number(endWith(room))));
  t.true(piece !== undefined && piece.last < 4790 && statSync(piece.file).size < room);
});

test("an audit of a running node finds the entries that it has just archived", (t) => {
  const file = join(folderFor(t), "ledger.sqlite");
  const store = opened(file, { create: true });
  t.teardown(store.close);
  const commitOf = (append: Segment, i: number) => certificate("commit", 1, 10 * i + 10, headOf(append));
  store.write(segments.slice(0, 2).map((append, i) => ({ append, commit: commitOf(append, i) })));
  const archive = archiveLog(file, cluster, at(20));
  t.is(store.prune(at(20)), at(20));
  const report = auditOf(file, archive?.file ?? "");
  t.deepEqual(report.ok && [report.first, report.committed, report.missing], [1, 20, []]);
});
