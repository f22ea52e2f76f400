/** Real clusters behind the relays of `--regions`, and the times that their threads report. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import test from "ava";
import { at } from "../../bench/data/at.ts";
import { startBenchCluster } from "../../bench/testbed/bench-cluster.ts";
import { namedThreadsMs, threadsObstacle } from "../../bench/testbed/thread-times.ts";
import { measured } from "./bench-measured.ts";
import { benchFolders } from "./bench-process.ts";
import { oneOf } from "./bench-run-file.ts";

test.serial("each key waits for the round trip of its own region, also on generator threads", async (t) => {
  const folders = benchFolders(t);
  const file = join(folders.temporary, "..", "regions.toml");
  writeFileSync(file, "\ufeff[roundTripMs]\r\nhome = { home = 2, far = 320, near = 60 }\r\nfar.near = 300\r\n");
  const line = `flood -n 1 --quick --workload demo --generators 2 --open 3 --commands 30 --warm-up 0 --audit --regions ${file}`;
  const { rows, conditions } = await measured(t, line, { folders, pictures: ["flood", "flood-regions"] });
  t.like(conditions?.clusters, [{ timeoutScale: 10 }]);
  t.is(oneOf(rows, "leader in home"), 1);
  for (const [region, ms] of Object.entries({ home: 2, far: 320, near: 60 })) {
    t.is(oneOf(rows, `least possible from ${region}`), ms);
    t.true(oneOf(rows, `p50 from ${region}`) >= ms, region);
  }
  t.true(oneOf(rows, "p50 from home") < oneOf(rows, "p50 from far"));
});

test.serial("no command of a recovery is quicker than the round trips allow", async (t) => {
  const folders = benchFolders(t);
  const file = join(folders.temporary, "..", "regions.toml");
  writeFileSync(file, "[roundTripMs]\neast = { west = 60 }");
  const line = `recovery --runs 1 --rate 20 --warm-up 1 --regions ${file}`;
  const { rows } = await measured(t, line, { folders, pictures: ["recovery", "recovery-regions"] });
  for (const region of ["east", "west"]) t.true(oneOf(rows, `p50 over the least from ${region}`) >= 1, region);
});

const onLinux = threadsObstacle() === undefined ? test.serial : test.serial.skip;

onLinux("a node reports the same processor times as /proc (needs Linux)", async (t) => {
  const { signal } = new AbortController();
  await using cluster = await startBenchCluster({ nodes: 1, engine: "simd", layout: "spread", set: [], signal });
  const before = namedThreadsMs(at(cluster.pids, 0));
  let status = at(await cluster.statuses(), 0);
  while (status.busy?.length) status = at(await cluster.statuses(), 0);
  const after = namedThreadsMs(status.pid);
  // The two clocks may differ by ticks of the scheduler.
  const errorMs = 20;
  const helpers = "cpuUsage" in Worker.prototype ? ["clients"] : [];
  for (const name of ["receiver", "consensus", "log", "commit-tracker", "applier", "sender", ...helpers]) {
    const ms = Number(status.threadsCpuMs?.[name]);
    t.true(
      ms >= Number(before[name]) - errorMs && ms <= Number(after[name]) + errorMs,
      `${name}: ${ms}, not ${after[name]}`,
    );
  }
});
