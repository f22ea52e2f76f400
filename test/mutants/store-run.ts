/** A real store with a change of the configuration, for mutants that the simulator's disks cannot notice. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openLogReader } from "../../ledger/store/log-reader.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { digestAt } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import { changeAfter, later } from "../ledger/changing-log.ts";
import { certificate, cluster, genesis, headOf, opened, segment } from "../ledger/signed-cluster.ts";

type Failure = { readonly invariant: string; readonly message: string };

/** The first rule that a store breaks with a change at index 10; undefined if it keeps all. */
export function runStore(): Failure | undefined {
  const folder = mkdtempSync(join(tmpdir(), "juno-mutant-"));
  try {
    return flawIn(join(folder, "store"));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function flawIn(file: string): Failure | undefined {
  const store = opened(file, { create: true });
  const first = segment(1, cluster, 9, 3);
  const { append, configured } = changeAfter(headOf(first), 10, configurationOf(genesis));
  store.write([{ append: first }, { append }, { commit: certificate("commit", 3, 10, headOf(append)), configured }]);
  const more = later(11, headOf(append), 20, 1);
  store.write([{ append: more }]);
  const { hash: id } = configured.origin;
  for (const index of [15, 20, 25, 30]) {
    const hash = digestAt(more.hashes, index - 11);
    store.write([{ commit: certificate("commit", 4, index, hash, undefined, id) }]);
  }
  const last = store.committedChunk(1 as LogIndex, 100)?.commit.index;
  store.close();
  const reader = openLogReader(file, cluster);
  const { proofs } = reader.changesAbove(0 as LogIndex, 1_000_000);
  reader.close();
  if (proofs[0]?.commit?.index !== 10) {
    return { invariant: "ProofsKept", message: "the certificate of the change at index 10 is gone" };
  }
  if (last === 10) return undefined;
  return {
    invariant: "OneConfiguration",
    message: `an answer from index 1 on ends at ${last}, behind the change at 10`,
  };
}
