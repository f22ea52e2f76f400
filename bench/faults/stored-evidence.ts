/** Reads the evidence in the nodes' ledgers after a fault. */
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { type Database, integerOf } from "../../ledger/sqlite.ts";
import { readEvidence } from "../../ledger/store/evidence-rows.ts";
import type { Evidence } from "../../wire/durable.ts";
import type { Checked } from "../../wire/types.ts";
import { namesText } from "../report/story-words.ts";
import { notHappened, type Scene } from "./fault.ts";
import { readLedger } from "./read-ledger.ts";

/** Names the nodes whose ledgers have such evidence against the leader. Throws if there are none. */
export function keepersOf(kind: Evidence["kind"], scene: Scene): string {
  const { id, name } = scene.leader;
  const keepers = nodesWith(
    scene,
    (evidence) => evidence.kind === kind && evidence.accused.some((node) => node === id),
  );
  if (keepers.length === 0) throw notHappened(`no node has evidence against ${name}`);
  return namesText(keepers);
}

/** The sentence for a fault that no signature proves. Throws if a node has accused a validator all the same. */
export function noEvidenceLine(scene: Scene, reason: string): string {
  const keepers = nodesWith(scene, () => true);
  if (keepers.length > 0) throw new Error(`${namesText(keepers)} stored evidence, although no validator signed a lie`);
  return `Evidence: none, since ${reason}.`;
}

function nodesWith({ cluster, before }: Scene, isWanted: (evidence: Evidence) => boolean): NodeStatus[] {
  return before.filter(({ id }) => readLedger(cluster.layout, id, storedEvidence).some(isWanted));
}

function storedEvidence(db: Database): Checked<Evidence[]> {
  return readEvidence(db, integerOf(db.prepare("SELECT evidence FROM state").get()?.evidence) ?? 0);
}
