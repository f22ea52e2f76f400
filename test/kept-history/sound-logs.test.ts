/** Damaged and forged ledger files together give exactly the entries that a certificate proves. */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { openLogCopy } from "../../cluster/replica/log-copy.ts";
import { soundLogs } from "../../cluster/replica/sound-logs.ts";
import type { Write } from "../../wire/durable.ts";
import { lastOf, type Segment } from "../../wire/entries.ts";
import type { LogIndex, Term } from "../../wire/types.ts";
import { accepted } from "../cluster/reason-of.ts";
import {
  certificate,
  cluster,
  folderFor,
  genesis,
  headOf,
  opened,
  plainEntries,
  segment,
  verify,
} from "../ledger/signed-cluster.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const rowsMax = 6;

/** Each row has three entries. */
function rowsOf(count: number, payloadBytes: number): Segment[] {
  const rows = [segment(1, cluster, 3, 1, payloadBytes)];
  for (const row of rows) if (rows.length < count) rows.push(segment(lastOf(row) + 1, headOf(row), 3, 1, payloadBytes));
  return rows;
}

function writeStore(file: string, rows: readonly Segment[], signers?: readonly number[]): string {
  const store = opened(file, { create: true });
  const commitOf = (row: Segment) => certificate("commit", 1, lastOf(row), headOf(row), signers);
  store.write(rows.map((append): Write => ({ term: 1 as Term, append, commit: commitOf(append) })));
  store.close();
  return file;
}

function soundOf(files: readonly string[], scratch: string) {
  using stack = new DisposableStack();
  const copies = files.map((file) => stack.use(accepted(openLogCopy(file, { genesis, verify }))));
  const { logs, forks } = soundLogs({ genesis, verify, copies, scratch });
  const segments = logs.toReversed().flatMap(({ base, last, read }) => read((base + 1) as LogIndex, last));
  return { entries: plainEntries(segments), forks };
}

test("an entry is found if it and all entries up to a certificate are sound in some file", async (t) => {
  const folder = folderFor(t);
  const rows = rowsOf(rowsMax, 20);
  const stores = rows.map((_, end) => writeStore(join(folder, `${end}.sqlite`), rows.slice(0, end + 1)));
  const forged = writeStore(join(folder, "forged.sqlite"), rowsOf(rowsMax + 1, 21), [0, 1]);
  const copy = fc.record({ end: fc.nat(rowsMax - 1), damaged: fc.array(fc.nat(rowsMax - 1), { maxLength: 3 }) });
  for (const copies of await fc.sample(fc.array(copy, { minLength: 1, maxLength: 3 }), seededRuns(25))) {
    const files = copies.map(({ end, damaged }, i) => {
      const file = join(folder, `copy${i}.sqlite`);
      copyFileSync(stores[end] ?? "", file);
      using db = new DatabaseSync(file);
      db.exec(
        `PRAGMA synchronous = OFF; UPDATE log SET commands = zeroblob(length(commands)) WHERE first / 3 IN (${damaged})`,
      );
      return file;
    });
    const isProven = (row: number): boolean =>
      copies.some(({ end, damaged }) => row <= end && !damaged.includes(row)) &&
      (copies.some(({ end }) => end === row) || isProven(row + 1));
    const entries = plainEntries(rows.filter((_, row) => isProven(row)));
    t.deepEqual(soundOf([forged, ...files], folder), { entries, forks: [] }, JSON.stringify(copies));
  }
  const other = writeStore(join(folder, "other.sqlite"), rowsOf(2, 21));
  t.deepEqual(soundOf([other, ...stores], folder).forks, [{ file: other, index: 6 }]);
});
