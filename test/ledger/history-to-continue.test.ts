/** Which history the survivors of a cluster show. */
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { historyToContinue, readHistory } from "../../ledger/backup/history-to-continue.ts";
import { openSurvivor, type Survivor } from "../../ledger/backup/survivor.ts";
import type { Write } from "../../wire/durable.ts";
import type { LogIndex, NodeId, Term } from "../../wire/types.ts";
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
} from "./signed-cluster.ts";

const at = (index: number): LogIndex => index as LogIndex;
const a = segment(1, cluster, 5);
const b = segment(6, headOf(a), 5, 2);
/** Entries of another leader at the place of `b`. */
const other = segment(6, headOf(a), 3, 3);
const committed: Write = { append: a, commit: certificate("commit", 1, 5, headOf(a)) };

function survivorWith(t: ExecutionContext, node: number, ...writes: readonly Write[]): Survivor {
  const file = join(folderFor(t), "ledger.sqlite");
  const store = opened(file, { create: true, node: node as NodeId });
  store.write(writes);
  store.close();
  const survivor = openSurvivor(file, genesis, verify);
  if (!survivor.ok) throw new Error(survivor.reason);
  t.teardown(survivor.value.close);
  return survivor.value;
}

function endOf(...survivors: readonly Survivor[]): readonly number[] | string {
  const history = historyToContinue(survivors);
  return history.ok ? [history.value.commitIndex, history.value.end.index] : history.reason;
}

test("the history ends at the highest commit or lock", (t) => {
  const behind = survivorWith(t, 0, committed);
  const unlocked = survivorWith(t, 1, committed, { append: b });
  const locked = survivorWith(t, 2, committed, { append: b, lock: certificate("replication", 2, 10, headOf(b)) });
  const ahead = survivorWith(t, 3, committed, { append: b }, { commit: certificate("commit", 2, 10, headOf(b)) });
  t.deepEqual(endOf(behind, unlocked), [5, 5], "nobody can have committed what has no lock");
  t.deepEqual(endOf(behind, locked), [5, 10]);
  t.deepEqual(endOf(locked, ahead, behind), [10, 10]);
  t.is(endOf(), "no ledger is given");
});

test("the highest lock counts, also if its entries were displaced", (t) => {
  const lock = certificate("replication", 2, 10, headOf(b));
  const displacing: Write = { term: 3 as Term, truncateAfter: at(5), displaced: [b], append: other };
  const displaced = survivorWith(t, 0, committed, { append: b, lock }, displacing);
  t.deepEqual(endOf(displaced), [5, 10]);
  const history = historyToContinue([displaced]);
  const read = history.ok ? readHistory(history.value, at(4), at(9)) : [];
  t.deepEqual(plainEntries(read), plainEntries([a, b]).slice(3, 9));
  const later = survivorWith(t, 1, committed, { append: other, lock: certificate("replication", 3, 8, headOf(other)) });
  t.deepEqual(endOf(displaced, later), [5, 8], "a later term's lock, though it is shorter");
});

test("two committed histories are for a person to choose", (t) => {
  const one = survivorWith(t, 0, committed, { append: b, commit: certificate("commit", 2, 10, headOf(b)) });
  const two = survivorWith(t, 1, committed, { append: other, commit: certificate("commit", 3, 8, headOf(other)) });
  t.regex(String(endOf(one, two)), /have committed different entries at index 8: more than f validators lied/);
});

test("a running node's ledger is refused", (t) => {
  const file = join(folderFor(t), "ledger.sqlite");
  const store = opened(file, { create: true });
  const survivor = openSurvivor(file, genesis, verify);
  t.regex(survivor.ok ? "" : survivor.reason, /is in use: stop its node first/);
  store.close();
});
