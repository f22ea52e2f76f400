/** Reads one consistent state of a node's ledger, also while the node runs. */
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { openForAudit } from "../../ledger/audit/audit-source.ts";
import type { Database } from "../../ledger/sqlite.ts";
import type { Checked } from "../../wire/types.ts";
import { at } from "../data/at.ts";
import { mustHave } from "../data/must-have.ts";
import { ledgerFileOf } from "../testbed/machine.ts";

export function readLedger<Value>(layout: ClusterLayout, node: number, read: (db: Database) => Checked<Value>): Value {
  const { db, close } = mustHave(openForAudit(ledgerFileOf(layout.dir, at(layout.nodes, node).name)));
  try {
    db.exec("BEGIN");
    return mustHave(read(db));
  } finally {
    close();
  }
}
