/**
 * Draws the pictures of docs/benchmarks again from the run files there, without measuring.
 *
 * Usage: node bench/report/draw-published.ts
 */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { againstBenchmark } from "../against.ts";
import { coresBenchmark } from "../cores.ts";
import { floodBenchmark } from "../flood.ts";
import { gasBenchmark } from "../gas.ts";
import { drawAll } from "../harness/session.ts";
import { historyBenchmark } from "../history.ts";
import { hopperBenchmark } from "../hopper.ts";
import { hostsBenchmark } from "../hosts.ts";
import { latencyBenchmark } from "../latency.ts";
import { microBenchmark } from "../micro.ts";
import { peersBenchmark } from "../peers.ts";
import { recoveryBenchmark } from "../recovery.ts";
import { throughputBenchmark } from "../throughput.ts";
import type { RunFile } from "./run-file.ts";
import { publishedFolder } from "./write-pages.ts";

const benchmarks = [
  againstBenchmark,
  hostsBenchmark,
  throughputBenchmark,
  latencyBenchmark,
  floodBenchmark,
  recoveryBenchmark,
  historyBenchmark,
  coresBenchmark,
  microBenchmark,
  hopperBenchmark,
  gasBenchmark,
  peersBenchmark,
];

for (const { name, pictures } of benchmarks) {
  const path = join(publishedFolder, `${name}.json`);
  if (!existsSync(path)) continue;
  // Written by run-file.ts.
  const file = JSON.parse(readFileSync(path, "utf8")) as RunFile;
  for (const written of await drawAll(publishedFolder, pictures, file)) process.stdout.write(`${written}\n`);
}
