/**
 * A saturated validator with a thread for each actor, and its standby, keep up with their housekeeping. A single validator has rounds as
 * quick as those of a site with a machine for each node. The soak runs all loads, and also checks that memory levels off:
 *
 *   TEST_LOAD_SECONDS=300 npx ava --timeout 10m test/e2e/lasting-loads.test.ts
 */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { writeCard } from "../../cli/members/change/card.ts";
import type { JunoClient } from "../../client/client.ts";
import { stuckMs } from "../../cluster/http/limits.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { keptCheckpoints } from "../../cluster/replica/checkpoint-files.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { eventually } from "../eventually.ts";
import { httpOf, juno, saved } from "./application-cluster.ts";
import { clusterOf, type TestCluster } from "./cluster-processes.ts";
import { makeLaterNode, must } from "./member-changes.ts";
import { type Load, ledgerTime, loads, prepare } from "./saturating-loads.ts";

const longMs = 1000 * Number(process.env.TEST_LOAD_SECONDS ?? 0);
/** The validator's processor time in which everything must advance. Checkpoints fall due by work, not by the clock. */
const patienceMs = 120_000;
const nodes = [0, 1];

async function startPair(t: ExecutionContext, load: Load): Promise<TestCluster> {
  const dir = mkdtempSync(join(tmpdir(), "juno-e2e-"));
  const application = load.application && saved(dir, "store.mjs", load.application);
  const options = { dir, nodes: 1, clients: 3, admins: 1, basePort: 0, threads: 1 };
  const layout = must(await initCluster({ ...options, ...(application && { application }) }));
  const standby = await makeLaterNode(layout, 1);
  const cluster = clusterOf({ ...layout, nodes: [...layout.nodes, standby] });
  t.teardown(cluster.dispose);
  const settings = {
    JUNO_THREADS_LAYOUT: "spread",
    JUNO_CONSENSUS_TICK_MS: "10",
    JUNO_LOG_KEEP_ENTRIES: "10",
    ...(load.checkpointEntries && { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: `${load.checkpointEntries}` }),
    ...(application && { JUNO_NODE_APPLICATION: application }),
  };
  for (const node of nodes) cluster.start(node, settings);
  await eventually("the validator", () => cluster.status(0));
  const card = join(dir, "standby.card");
  must(writeCard(card, must(readGenesisFile(layout.genesis)).clusterId, standby.card));
  await juno(t, 0, dir, "member", "add", "--standby", card);
  await eventually("the standby", async () => (await cluster.status(1))?.membership === "standby" || undefined);
  return cluster;
}

/** Each of the `marks` must keep rising. */
type Sample = { readonly statuses: readonly NodeStatus[]; readonly marks: Readonly<Record<string, number>> };

async function probe(t: ExecutionContext, cluster: TestCluster, client: JunoClient): Promise<Sample> {
  const ready = await fetch(`${httpOf(cluster, 0)}/readyz?verbose`);
  t.is(ready.status, 200, await ready.text());
  const statuses = await Promise.all(
    cluster.layout.nodes.map(async ({ dir }) => must(await readStatus(join(dir, "data"), stuckMs, "brief"))),
  );
  // Queries alone would add no entries.
  await Promise.all(client.sendBatch(Array(20).fill("CreateAccount a")));
  const marks: Record<string, number> = { time: await ledgerTime(client) };
  for (const { name, stuck, logFrom = 0 } of statuses) {
    t.is(stuck, undefined, name);
    marks[`${name}'s checkpoint`] = keptCheckpoints(join(cluster.layout.dir, name, "data"))[0] ?? 0;
    marks[`${name}'s first entry`] = logFrom;
  }
  return { statuses, marks };
}

/** Probes until each mark has risen. */
async function untilAllAdvance(t: ExecutionContext, next: () => Promise<Sample>): Promise<Sample[]> {
  const first = await next();
  const samples = [first];
  const endAt = first.statuses[0].cpuMs + patienceMs;
  for (;;) {
    await sleep(500);
    const sample = await next();
    samples.push(sample);
    const standing = Object.keys(first.marks).filter((name) => !(sample.marks[name] > first.marks[name]));
    if (standing.length === 0) return samples;
    t.true(sample.statuses[0].cpuMs < endAt, `these do not advance: ${standing.join(", ")}`);
  }
}

function checkLongRun(t: ExecutionContext, samples: readonly Sample[], node: number): void {
  const statuses = samples.map((sample) => sample.statuses[node]);
  const peaks = [0, 1, 2, 3, 4].map((fifth) => {
    const part = statuses.slice((fifth * statuses.length) / 5, ((fifth + 1) * statuses.length) / 5);
    return Math.round(Math.max(...part.map(({ rssBytes }) => rssBytes)) / 2 ** 20);
  });
  const { name, appliedIndex, threads, uptimeMs } = statuses[statuses.length - 1];
  const agreed = new Set(statuses.map(({ checkpointIndex }) => checkpointIndex)).size - 1;
  const late = statuses.filter(({ busy }) => busy?.length).length;
  t.log(`${name}: ${appliedIndex} entries, ${agreed} checkpoints seen, ${late} of ${statuses.length} probes late`);
  t.log(
    `applier busy for ${threads?.applier?.toFixed(0)} of ${(uptimeMs / 1000).toFixed(0)} s; MiB: ${peaks.join(" ")}`,
  );
  t.true(peaks[4] <= 1.25 * Math.max(...peaks.slice(0, 3)), "memory levels off");
}

for (const load of loads.filter(({ isOnlyInSoak }) => !isOnlyInSoak || longMs > 0)) {
  test.serial(
    `under ${load.name}, probes answer, checkpoints, pruning and time advance, and SIGTERM stops`,
    async (t) => {
      const cluster = await startPair(t, load);
      const clients = await Promise.all([0, 1, 2].map((number) => cluster.client(number)));
      t.teardown(() => Promise.all(clients.map((client) => client.close())));
      const [observer, ...senders] = clients;
      await prepare(observer, load);
      const failures: unknown[] = [];
      let rounds = 0;
      const repeat = async (client: JunoClient): Promise<void> => {
        for (; ; rounds++) await load.round(client);
      };
      for (let i = 0; i < load.open; i++) repeat(senders[i % senders.length]).catch((error) => failures.push(error));
      const next = (): Promise<Sample> => {
        t.deepEqual(failures.slice(0, 1), []);
        return probe(t, cluster, observer);
      };
      const samples: Sample[] = [];
      const endAt = performance.now() + longMs;
      do samples.push(...(await untilAllAdvance(t, next)));
      while (performance.now() < endAt || rounds <= load.open);
      for (const node of nodes.toReversed()) t.is(await cluster.end(node, "SIGTERM"), 0);
      if (longMs > 0) for (const node of nodes) checkLongRun(t, samples, node);
    },
  );
}
