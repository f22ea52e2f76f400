/** A snapshot replaces a node's entries only after all of them are in archives. */
import { globSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { archiveAll, archiveLog } from "../../ledger/backup/archive.ts";
import { certificate, cluster, folderFor, headOf, opened, segment } from "./signed-cluster.ts";

test("entries after an archive whose pruning was interrupted get an archive too", (t) => {
  const folder = folderFor(t);
  const file = join(folder, "ledger.sqlite");
  const store = opened(file, { create: true });
  t.teardown(store.close);
  const first = segment(1, cluster, 10);
  const second = segment(11, headOf(first), 10);
  store.write([{ append: first, commit: certificate("commit", 1, 10, headOf(first)) }]);
  archiveLog(file, cluster, store.commitIndex);
  store.write([{ append: second, commit: certificate("commit", 1, 20, headOf(second)) }]);
  archiveAll(store, file, cluster);
  t.deepEqual(globSync("ledger-*.sqlite", { cwd: folder }).sort(), ["ledger-1-10.sqlite", "ledger-11-20.sqlite"]);
});
