/** Changes of the configuration in a store: each range of the log is checked with its own members and keys. */
import { join } from "node:path";
import test from "ava";
import { type AuditReport, audit } from "../../ledger/audit/audit.ts";
import { auditFiles } from "../../ledger/audit/audit-files.ts";
import { auditText } from "../../ledger/audit/audit-text.ts";
import { archiveLog } from "../../ledger/backup/archive.ts";
import { openDatabase } from "../../ledger/sqlite.ts";
import { openLogReader } from "../../ledger/store/log-reader.ts";
import type { Store } from "../../ledger/store/store.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { Write } from "../../wire/durable.ts";
import { digestAt } from "../../wire/entries.ts";
import type { ConfigurationProof, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { changeAfter, later } from "./changing-log.ts";
import { certificate, cluster, folderFor, genesis, headOf, loaded, opened, segment, verify } from "./signed-cluster.ts";

const at = (index: number): LogIndex => index as LogIndex;
const term = (number: number): Term => number as Term;

const first = segment(1, cluster, 9, 3);
const { append: change, configured } = changeAfter(headOf(first), 10, configurationOf(genesis));
const commit = certificate("commit", 7, 10, headOf(change));
const promises: Write = {
  term: term(7),
  vote: { term: term(7), candidate: 1 as NodeId, lock: { term: term(3), index: at(9), hash: headOf(first) } },
  lock: certificate("replication", 7, 10, headOf(change)),
  acknowledged: { term: term(7), index: at(10) },
};

function changed(file: string): Store {
  const store = opened(file, { create: true });
  store.write([{ append: first }, { append: change }, promises]);
  store.write([{ commit, configured }]);
  return store;
}

test("a change ends all promises, and the next start continues from it", (t) => {
  const file = join(folderFor(t), "store");
  const store = opened(file, { create: true });
  store.write([{ append: first }, { append: change }, promises]);
  t.is(loaded(store).origin?.index, at(0));
  store.write([{ commit, configured }]);
  store.close();

  const again = opened(file);
  const { tail, ...durable } = loaded(again);
  const nothing = { vote: undefined, lock: undefined, acknowledged: undefined, displaced: [] };
  t.deepEqual(durable, { ...configured, ...nothing, term: term(3), commit });
  t.deepEqual(tail, []);
  // Terms start again from that of the change, and votes are signed under its hash.
  const more = later(11, headOf(change), 30, 1);
  const id = configured.origin.hash;
  const prove = (kind: "commit" | "replication", index: number) =>
    certificate(kind, 4, index, digestAt(more.hashes, index - 11), undefined, id);
  again.write([{ term: term(4), append: more, lock: prove("replication", 40) }]);
  for (const index of [20, 30, 40]) again.write([{ commit: prove("commit", index) }]);
  t.is(loaded(again).origin?.index, at(10));
  t.is(again.committedChunk(at(1), 100)?.commit.index, at(10), "one configuration verifies a chunk");
  t.is(again.committedChunk(at(11), 100)?.commit.index, at(40));
  again.close();
});

test("the proof of a term outlasts a restart, but neither damage nor a change", (t) => {
  const file = join(folderFor(t), "store");
  const termProof = { $case: "replication", value: certificate("replication", 3, 9, headOf(first)) };
  const store = opened(file, { create: true });
  store.write([{ append: first }, { append: change }, { term: term(3), termProof }]);
  store.close();
  const afterRestart = (sql: string, writes: Write[] = []) => {
    const db = openDatabase(file, "write");
    db.exec(sql);
    db.close();
    const again = opened(file);
    again.write(writes);
    const durable = loaded(again);
    again.close();
    t.is(durable.term, term(3));
    return durable.termProof;
  };
  t.like(afterRestart(""), { $case: "replication", value: { term: 3, index: 9 } });
  for (const damage of ["substr(value, 1, length(value) - 4) || '0000'", "'no hex'"])
    t.is(afterRestart(`UPDATE meta SET value = ${damage} WHERE name = 'term proof'`), undefined);
  t.truthy(afterRestart("", [{ termProof }]));
  // The next configuration begins with the same term, but its peers would refuse this certificate.
  t.is(afterRestart("", [{ commit, configured }]), undefined);
});

const indexOf = ({ commit: of }: ConfigurationProof): number => of?.index ?? 0;

/** A closed store with changes at 10 and 14. */
function changedTwice(file: string): void {
  const store = changed(file);
  const more = later(11, headOf(change), 3, 1);
  store.write([
    { append: more, commit: certificate("commit", 4, 13, headOf(more), undefined, configured.origin.hash) },
  ]);
  const stopped = changeAfter(headOf(more), 14, configured.configuration, true);
  const last = certificate("commit", 4, 14, headOf(stopped.append), undefined, configured.origin.hash);
  store.write([{ append: stopped.append, commit: last, configured: stopped.configured }]);
  store.close();
}

test("readers get the log up to the next change, and the proofs of all changes", (t) => {
  const file = join(folderFor(t), "store");
  changedTwice(file);
  const reader = openLogReader(file, cluster);
  t.deepEqual(
    [1, 11, 14].map((from) => reader.read(at(from), 100, 1e6)?.commit.index),
    [10, 14, 14],
  );
  const indexes = (from: number, bytesMax: number) => reader.changesAbove(at(from), bytesMax).proofs.map(indexOf);
  t.deepEqual([indexes(0, 1e6), indexes(0, 1), indexes(10, 1e6), indexes(14, 1e6)], [[10, 14], [10], [14], []]);
  t.is(reader.changesAbove(at(14), 1e6).newest, at(14));
  reader.close();
});

test("archives and pruned stores keep the proofs of all changes", (t) => {
  const file = join(folderFor(t), "ledger.sqlite");
  changedTwice(file);
  const archive = archiveLog(file, cluster, at(13));
  if (archive === undefined) return t.fail("no archive");
  t.is(archive.last, at(10));
  const changesOf = (path: string) => {
    const report = audit({ file: path, genesis, verify });
    return report.ok ? report.changes.map(({ index }) => index) : report.reason;
  };
  t.deepEqual(changesOf(archive.file), [10]);
  const store = opened(file);
  while (store.prune(archive.last) < archive.last);
  t.deepEqual([loaded(store).base?.index, loaded(store).origin?.index], [at(10), at(14)]);
  store.close();
  t.deepEqual(changesOf(file), [10, 14]);
});

test("an audit checks each range under its configuration, and lists changes and keys", (t) => {
  const file = join(folderFor(t), "store");
  changedTwice(file);
  const report = audit({ file, genesis, verify });
  t.true(report.ok, auditText(report));
  const lines = auditText(report).split("\n");
  t.deepEqual(
    lines.filter((line) => /^change/.test(line)),
    [
      "change at index 10, approved by node0, node1, node2: remove client 2",
      "change at index 14, approved by node0, node1, node2: read-only on: a stolen key",
    ],
  );
  t.regex(lines.find((line) => line.includes("client2")) ?? "", /^key of client 2 .*: from index 1 to 10$/);
  t.regex(lines.find((line) => line.includes("node3")) ?? "", /^key of node 3 .*: from index 1$/);
  t.true(lines.includes("member 0 (changes of the configuration): 2 entries"));
});

test("an audit of two files shows both changes if validators signed two of one configuration", (t) => {
  const folder = folderFor(t);
  const files = [join(folder, "store"), join(folder, "other")];
  changedTwice(files[0] ?? "");
  const store = opened(files[1] ?? "", { create: true });
  const before = segment(1, cluster, 20, 3);
  const other = changeAfter(headOf(before), 21, configurationOf(genesis));
  store.write([{ append: before }, { append: other.append }]);
  store.write([{ commit: certificate("commit", 7, 21, headOf(other.append)), configured: other.configured }]);
  store.close();
  const report = auditFiles({ files, genesis, verify });
  const hashes = [configured, other.configured].map(({ origin }) => Buffer.from(origin.hash).toString("hex"));
  t.like(report, { ok: false, index: 21, file: files[1] });
  for (const hash of hashes) t.true(auditText(report).includes(hash));
});

const damages: readonly [what: string, more: (store: Store) => void, sql: string | undefined, reason: RegExp][] = [
  [
    "an entry of a removed client",
    (store) => store.write([{ append: segment(11, headOf(change), 3, 4) }]),
    undefined,
    /^client 2 is not in the configuration of index 10$/,
  ],
  [
    "votes of the configuration before",
    (store) => {
      const append = later(11, headOf(change), 3, 1);
      store.write([{ append, commit: certificate("commit", 4, 13, headOf(append)) }]);
    },
    undefined,
    /commit certificate is invalid: validator 0's signature is not valid/,
  ],
  ["a missing proof", () => undefined, "DELETE FROM configuration", /its proof is missing$/],
  [
    "a proof that was changed",
    () => undefined,
    "UPDATE configuration SET proof = CAST(substr(proof, 1, 50) || x'00' || substr(proof, 52) AS BLOB)",
    /^the proof of the change at index 10: /,
  ],
];
for (const [what, more, sql, reason] of damages) {
  test(`an audit and a start notice ${what}`, (t) => {
    const file = join(folderFor(t), "store");
    const store = changed(file);
    more(store);
    store.close();
    if (sql !== undefined) {
      const db = openDatabase(file, "write");
      db.exec(sql);
      db.close();
    }
    const report: AuditReport = audit({ file, genesis, verify });
    t.regex(report.ok ? "ok" : report.reason, reason);
    // A start does not check the signatures of clients.
    if (what.includes("client")) return;
    const again = opened(file);
    const outcome = again.load();
    t.false(outcome.ok);
    again.close();
  });
}

test("a change needs its certificate, and nothing may follow it", (t) => {
  const wrong: readonly Write[][] = [
    [{ configured }],
    [{ commit: certificate("commit", 3, 9, headOf(first)), configured }],
    [{ append: segment(11, headOf(change), 1, 3) }, { commit, configured }],
  ];
  for (const writes of wrong) {
    const store = opened(join(folderFor(t), "store"), { create: true });
    store.write([{ append: first }, { append: change }]);
    t.throws(() => store.write(writes));
    store.close();
  }
});
