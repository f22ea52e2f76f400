// @ts-nocheck
/** A validator with many processors runs calls ahead, and agrees with those that have few. */
import test from "ava";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { seeded } from "../chaos/seeded.ts";
import { eventually } from "../eventually.ts";
import { shopCall, shopSource } from "../state-machine/ahead/both-paths.ts";
import { publish } from "../state-machine/keyed-ledger.ts";
import { importing, makeCluster, oneThread, patient } from "./cluster-processes.ts";

const accounts = 10_000;
const manyProcessors = importing(new URL("../loading/other-machine.cjs", import.meta.url));

test("nodes with and without threads for calls agree on outcomes and checkpoints, also after a restart", async (t) => {
  const cluster = await makeCluster(4);
  t.teardown(() => cluster.dispose());
  const all = { ...patient, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "5000" };
  const ofMany = { ...all, ...manyProcessors, JUNO_THREADS_LAYOUT: "spread" };
  cluster.start(0, ofMany);
  for (const node of [1, 2, 3]) cluster.start(node, { ...all, ...oneThread });
  await cluster.leader();
  const client = await cluster.client();
  t.teardown(() => client.close());
  const sendAll = (commands) => Promise.all(client.sendBatch(commands.map(encodeContractCommand)));
  await sendAll([publish(shopSource(0))]);
  await sendAll(Array.from({ length: accounts }, (_, at) => shopCall("open", [at, 1e6])));
  const random = seeded(1);
  const pay = () => shopCall("pay", [random.between(0, accounts - 1), random.between(0, accounts - 1), 1]);
  const ranAhead = async (node) => (await cluster.status(node))?.counters.applier?.["run ahead"];
  const floodAndCompare = async () => {
    while (((await ranAhead(0)) ?? 0) < 2000) await sendAll(Array.from({ length: 2000 }, pay));
    const { appliedIndex } = await cluster.agreement();
    // Node 0 reports a checkpoint as agreed only if its own state has the hash that the others have.
    while ((await cluster.status(0)).checkpointIndex < appliedIndex) await sendAll(Array.from({ length: 2000 }, pay));
    await cluster.agreement();
    for (const node of [0, 1, 2, 3]) t.is((await cluster.status(node)).disagreement, undefined);
    t.notRegex(cluster.processes[0].output, /runs all calls itself/);
  };
  await floodAndCompare();
  t.is(await ranAhead(1), undefined);

  t.is(await cluster.end(0, "SIGTERM"), 0);
  cluster.start(0, ofMany);
  await eventually("node 0", () => cluster.status(0));
  await floodAndCompare();
});
