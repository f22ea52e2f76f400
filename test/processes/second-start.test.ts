/** A second start of nodes that share a process costs about as much as their first. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { makeCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { startShared } from "./shared-process.ts";

const all = [0, 1, 2, 3];
const onLinux = process.platform === "linux" ? test : test.skip;

onLinux("restarted neighbours check and prune their logs on one thread, and elect before their timeout", async (t) => {
  const cluster = await makeCluster(all.length);
  t.teardown(cluster.dispose);
  const settings = { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" };
  const first = startShared(cluster, all, settings);
  await using client = await cluster.client();
  for (const index of [100, 200]) {
    await Promise.all(client.sendBatch(Array(100).fill("CreateAccount a")));
    const areKept = () => cluster.layout.nodes.every(({ dir }) => existsSync(join(dir, `data/snapshot-${index}.head`)));
    await eventually("a checkpoint", async () => areKept() || undefined);
  }
  const threadsOf = ({ child }: typeof first): number => readdirSync(`/proc/${child.pid}/task`).length;
  const threadsBefore = threadsOf(first);
  first.child.kill("SIGTERM");
  t.is(await first.exited, 0);

  // The election timeout is then at least a minute.
  const second = startShared(cluster, all, {
    ...settings,
    JUNO_LOG_KEEP_ENTRIES: "10",
    JUNO_CONSENSUS_TIMEOUT_SCALE: "60",
  });
  let threadsMax = 0;
  using _counter = setInterval(() => {
    threadsMax = Math.max(threadsMax, threadsOf(second));
  }, 10);
  await cluster.leader();
  for (const text of ["old entries of the log are intact", "moved from the log to an archive"])
    await eventually(text, async () => second.output.split(text).length > all.length || undefined);
  t.true(threadsMax <= threadsBefore + 1, `${threadsMax} threads, after ${threadsBefore}`);
});
