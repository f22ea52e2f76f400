/**
 * The files of version 0.1 stay readable: its ledgers audit and replay to the hashes that it gave them, from the genesis and from a
 * checkpoint, and today's nodes continue from them (0.1/README.md).
 */
import { readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test, { type ExecutionContext } from "ava";
import { showReceipt } from "../../client/shown-outcome.ts";
import { stateAt } from "../../cluster/replica/state-at.ts";
import { type ClusterLayout, findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { audit, type CommittedCommand } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { clusterOf } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { unpack } from "./unpack.ts";

const written = new URL("0.1/", import.meta.url);
type Expected = { commitIndex: number; logHash: string; stateHash: string; checkpointIndex: number };
/** The hashes of each node's ledger, by the program that wrote it. */
const expected: readonly Expected[] = JSON.parse(readFileSync(new URL("cluster/expected.json", written), "utf8"));
/** Its answers to queries there. */
const answers = [
  ['register\nget entries["ann"]', 'Entry { text = "hello", size = 5 } for 144 gas'],
  ["wide\n(get functions[40])(2)", "42 for 260 gas"],
  ["wide\nget rows[3]", "Fault UpgradeUnderWay in asked, for 101 gas"],
] as const;
const { verify } = await loadEngine("simd");

function unpacked(t: ExecutionContext): ClusterLayout {
  const dir = unpack(new URL("cluster/", written), "juno-data");
  t.teardown(() => rmSync(dirname(dir), { recursive: true, force: true }));
  const layout = findCluster(dir);
  if (!layout.ok) throw new Error(layout.reason);
  return layout.value;
}

function ledgerOf(layout: ClusterLayout, node: number) {
  const founding = readGenesisFile(layout.genesis);
  if (!founding.ok) throw new Error(founding.reason);
  const file = join(layout.nodes[node]?.dir ?? "", "data/ledger.sqlite");
  return { file, genesis: founding.value.genesis, verify };
}

test("each node's ledger audits and replays to the hashes that version 0.1 gave it, and has its evidence", (t) => {
  const layout = unpacked(t);
  t.is(expected.length, 4);
  for (const [node, { commitIndex, logHash }] of expected.entries()) {
    const ledger = ledgerOf(layout, node);
    t.like(audit(ledger), { ok: true, commitIndex, head: logHash });
    const db = new DatabaseSync(ledger.file, { readOnly: true });
    const evidence = db.prepare("SELECT kind, accused FROM evidence").all();
    db.close();
    // The validator that lied did not accuse itself.
    t.deepEqual(
      evidence.map(({ kind, accused }) => `${kind} ${accused}`),
      node === 3 ? [] : ["equivocation 3"],
    );
  }
  // Equal logs, so one replay stands for all.
  t.is(new Set(expected.map(({ logHash }) => logHash)).size, 1);
  const { file, ...trusted } = ledgerOf(layout, 0);
  const state = stateAt({ ...trusted, files: [file] }, undefined);
  if (!state.ok) return t.fail(state.reason);
  const { stateMachine } = state.value;
  t.is(Buffer.from(stateMachine.stateHash()).toString("hex"), expected[0]?.stateHash ?? "");
  for (const [question, answer] of answers) {
    const decoded = decodeOutcome(stateMachine.query(Buffer.from(question)));
    t.is(decoded.ok ? decoded.outcome.text : decoded.reason, answer);
  }
});

test("today's nodes continue from the folders", async (t) => {
  const layout = unpacked(t);
  const cluster = clusterOf(layout);
  t.teardown(() => cluster.dispose());
  const last: CommittedCommand[] = [];
  audit({ ...ledgerOf(layout, 0), onCommitted: (command) => last.push(command) });
  // One node goes on from its checkpoint, the other has to replay its whole log.
  rmSync(join(layout.nodes[1]?.dir ?? "", "data/checkpoint"));
  const every = { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_THREADS_LAYOUT: "packed" };
  for (const node of [0, 1]) cluster.start(node, every);
  for (const [node, known] of expected.slice(0, 2).entries()) {
    const status = await eventually(`node ${node}`, () => cluster.status(node));
    t.like(status, { ...known, appliedIndex: known.commitIndex });
    const replayed = known.commitIndex - (node === 0 ? known.checkpointIndex : 0);
    t.is(status.counters.applier?.applied, replayed);
  }

  // With a third one they are a quorum.
  cluster.start(2, every);
  await cluster.leader();

  // An upgrade was under way, and the same publication goes on with it.
  const publication = last.findLast(({ payload }) => decodeContractCommand(payload)?.kind === "publish");
  const client = await cluster.client();
  t.teardown(() => client.close());
  const publish = async () => showReceipt(await client.send(publication?.payload ?? "")).text;
  t.regex(await publish(), /^Turned 3\d of 40 rows for wide/);
  t.regex(await publish(), /^Published wide/);
  const { commitIndex } = await cluster.agreement();
  for (const node of [0, 1, 2]) t.is(await cluster.end(node, "SIGTERM"), 0);
  const report = audit(ledgerOf(layout, 1));
  t.true(report.ok && report.commitIndex >= commitIndex);
});
