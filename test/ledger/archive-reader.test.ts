/** Archives are read like the store, and one that cannot be read counts as missing. */
import { copyFileSync, readFileSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { archiveLog } from "../../ledger/backup/archive.ts";
import { createArchiveReader } from "../../ledger/backup/archive-reader.ts";
import { openLogReader } from "../../ledger/store/log-reader.ts";
import { openStore } from "../../ledger/store/store.ts";
import type { LogIndex } from "../../wire/types.ts";
import { accepted } from "../cluster/reason-of.ts";
import { certificate, cluster, folderFor, headOf, optionsFor, segment } from "./signed-cluster.ts";

/** An archive of the entries 1 to 10. `stored` is the store's answer for them, and `nearby` the archive's name next to the store. */
function archived(t: ExecutionContext) {
  const store = join(folderFor(t), "ledger.sqlite");
  const folder = join(dirname(store), "archives");
  const opened = accepted(openStore(optionsFor(store, { create: true })));
  const append = segment(1, cluster, 10);
  opened.write([{ append, commit: certificate("commit", 1, 10, headOf(append)) }]);
  const file = archiveLog(store, cluster, 10 as LogIndex, { folder })?.file ?? "";
  t.is(statSync(file).mode & 0o777, 0o600);
  const log = openLogReader(store, cluster);
  const stored = log.read(1 as LogIndex, 100, 1e6);
  log.close();
  opened.close();
  const unreadable: string[] = [];
  const reader = createArchiveReader({ store, cluster, folder, onUnreadable: (path) => unreadable.push(path) });
  const read = (from: number, entriesMax = 100, bytesMax = 1e6) => reader(from as LogIndex, entriesMax, bytesMax);
  return { file, nearby: join(dirname(store), basename(file)), stored, unreadable, read };
}

test("an archive is read within the limits, in either folder, for as long as it is there", (t) => {
  const { file, nearby, stored, unreadable, read } = archived(t);
  t.deepEqual(read(1), stored);
  t.deepEqual(
    [read(1), read(10), read(11), read(1, 3), read(1, 3, 1)].map((found) => found?.entries.length),
    [10, 1, undefined, 3, 1],
  );
  renameSync(file, `${nearby}.part`);
  rmSync(dirname(file), { recursive: true });
  t.is(read(1), undefined);
  renameSync(`${nearby}.part`, nearby);
  t.deepEqual(read(1), stored);
  t.deepEqual(unreadable, []);
});

const changing = (sql: string) => (file: string) => {
  using db = new DatabaseSync(file);
  db.exec(sql);
};

const damages: Readonly<Record<string, (file: string, signature: Uint8Array) => void>> = {
  "no bytes": (file) => truncateSync(file, 0),
  "only its first page": (file) => truncateSync(file, 4096),
  "wrong commands": changing("UPDATE log SET commands = zeroblob(length(commands))"),
  "no rows": changing("DELETE FROM log"),
  "a wrong base": changing("UPDATE base SET hash = zeroblob(32)"),
  "a wrong signature in its certificate": (file, signature) => {
    const bytes = readFileSync(file);
    const offset = bytes.indexOf(signature);
    writeFileSync(file, bytes.fill(0, offset, offset + 8));
  },
};

for (const [name, damage] of Object.entries(damages)) {
  test(`an archive with ${name} is reported once, and a sound copy is used`, (t) => {
    const { file, nearby, stored, unreadable, read } = archived(t);
    copyFileSync(file, `${nearby}.copy`);
    damage(file, stored?.commit.endorsements[0]?.signature ?? new Uint8Array());
    t.is(read(1), undefined);
    renameSync(`${nearby}.copy`, nearby);
    t.deepEqual(read(1), stored);
    t.deepEqual(unreadable, [file]);
  });
}
