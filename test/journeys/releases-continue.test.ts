/** Real nodes continue from the data of the oldest release and of the newest. test/upgrades starts those between them. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { showReceipt } from "../../client/shown-outcome.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { audit, type CommittedCommand } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, mostlyIdle, patient } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { settled } from "../gateway/settled.ts";
import { tokenOf } from "../gateway/token-of.ts";
import { continueCluster } from "../upgrades/continue-cluster.ts";
import { junoIn } from "../upgrades/programs.ts";
import { lastRelease } from "../upgrades/releases.ts";
import { folder, read } from "../upgrades/saved-cluster.ts";

test.serial("the nodes of 0.1 continue, and finish the migration that was under way", async (t) => {
  const dir = folder(t, "0.1/cluster");
  const expected = JSON.parse(read(dir, "expected.json"));
  const cluster = clusterOf(accepted(findCluster(dir)));
  t.teardown(cluster.dispose);
  const { genesis } = accepted(readGenesisFile(join(dir, "genesis.json")));
  const { verify } = await loadEngine("simd");
  const ledger = { file: join(dir, "node1/data/ledger.sqlite"), genesis, verify };
  const commands: CommittedCommand[] = [];
  audit({ ...ledger, onCommitted: (command) => commands.push(command) });

  // One node goes on from its checkpoint, and the other has to replay its whole log. Two are no quorum, so the log stays as it is.
  rmSync(join(dir, "node1/data/checkpoint"));
  const settings = { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", ...mostlyIdle, ...patient };
  cluster.start(0, { ...settings, JUNO_THREADS_LAYOUT: "packed" });
  cluster.start(1, settings);
  for (const node of [0, 1]) {
    const known = expected[node];
    const status = await eventually(`node ${node}`, () => cluster.status(node));
    t.like(status, { ...known, appliedIndex: known.commitIndex });
    t.is(status.counters.applier?.applied, known.commitIndex - (node === 0 ? known.checkpointIndex : 0));
  }

  // Once all four are back, they elect a leader without waiting for a timeout.
  for (const node of [2, 3]) cluster.start(node, settings);
  await cluster.leader();
  const publication = commands.findLast(({ payload }) => decodeContractCommand(payload)?.kind === "publish");
  await using client = await cluster.client();
  const publish = async () => showReceipt(await client.send(publication?.payload ?? "")).text;
  t.regex(await publish(), /^Turned 3\d of 40 rows for wide/);
  t.regex(await publish(), /^Published wide/);
  const { commitIndex } = await cluster.agreement();
  await eventually("node1's disk", async () => (await cluster.status(1))?.durable?.commitIndex >= commitIndex);
  for (const node of [0, 1, 2, 3]) t.is(await cluster.end(node, "SIGTERM"), 0);
  const report = audit(ledger);
  t.true(report.ok && report.commitIndex >= commitIndex);
});

test.serial(
  `a node and a gateway of ${lastRelease.version} continue, with its rules, principals and pins`,
  async (t) => {
    const dir = folder(t, `${lastRelease.version}/cluster`);
    const juno = (...args: string[]) => junoIn(dir, t, 0, ...args, "--timeout", "0");
    const url = await continueCluster(t, dir);
    t.regex(await juno("rules"), new RegExp(`^rules ${lastRelease.rules} are in force`));
    t.deepEqual(
      (await settled(`${url}/v1/members`, tokenOf(dir))).members,
      JSON.parse(read(dir, "members.json")).members,
    );

    // The third key of client0 stands for the principal of its first one, as the second did.
    await juno("keys", "rotate", "client0");
    const dollars = 'Unit(@client0, "USD"), main(@client0)';
    await juno("contract", "call", "std/money", `issue(${dollars}, 4000)`);
    t.regex(await juno("contract", "query", "std/money", `get purse[${dollars}].amount`), /^4123 for/);

    // A sale takes the price of 200 and the pinned fee of 1, although the newest fee is 5.
    await juno("contract", "call", "shop", "sell()");
    t.regex(await juno("contract", "query", "shop", "get takings[0]"), /^413 for/);
  },
);
