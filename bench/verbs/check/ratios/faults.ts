/** Ratios of clusters whose leader ends, or whose links are narrow. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { exitCodes } from "../../../../cli/exit-codes.ts";
import { at } from "../../../data/at.ts";
import { mustHave } from "../../../data/must-have.ts";
import { readRun } from "../../../data/read-run.ts";
import { ofMetric } from "../../../data/series.ts";
import type { Session } from "../../../experiment/session.ts";
import { warmUp } from "../../../experiment/warm-up.ts";
import type { FaultKind } from "../../../faults/fault.ts";
import { faultKinds } from "../../../faults/fault-kinds.ts";
import { startFaultyCluster } from "../../../faults/faulty-cluster.ts";
import { killLeader } from "../../../faults/process-faults.ts";
import { runTimeline } from "../../../faults/timeline.ts";
import type { ExtentFlags, WorkloadFlags } from "../../../load/load-flags.ts";
import { demoOf } from "../../../load/workloads.ts";
import { namespacesObstacle } from "../../../testbed/links/network-namespace.ts";
import { recoveryOf } from "../../faults/recovery-figures.ts";
import { runInBridge } from "../../hosts/run-hosts.ts";
import { shortWarmUp, warmUpFloods } from "../../recovery.ts";
import { inTurn, type RatioGroup } from "./group.ts";

/** Each run starts two clusters. */
const leaderRunsMax = 3;
/** Far longer than an election on a slow machine, so that only waiting for this timeout breaks the bound. */
const shortestMs = 10_000;
const longTimeout = `consensus.electionTimeoutMs=[${shortestMs},${shortestMs + 1000}]`;

export const leaderRatios: RatioGroup = {
  names: [
    "longest wait when the leader is stopped / election timeout",
    "longest wait when the leader is killed / election timeout",
  ],
  measure: async (session, { runs }) => {
    const msOf = (by: "SIGTERM" | "SIGKILL") => async () => {
      const kind: FaultKind = { ...faultKinds.kill, begin: (scene) => killLeader(scene, by) };
      const variant = { nodes: 4, set: [longTimeout, ...session.set] };
      await using cluster = await startFaultyCluster(kind, variant, { workload: demoOf(1) }, session);
      await warmUp(cluster, { floods: warmUpFloods, extent: shortWarmUp }, session);
      const { loop, faultMs } = await runTimeline(
        cluster,
        { rate: 200, secondsBefore: 1, secondsAfterMin: 0 },
        session,
      );
      const recovery = recoveryOf(loop.answers, faultMs);
      if (recovery === undefined) throw new Error(`no command was due after ${by} to the leader`);
      return recovery.longestMs;
    };
    const sides = { stopped: msOf("SIGTERM"), killed: msOf("SIGKILL") };
    const ms = await inTurn(
      sides,
      "ms of the longest wait",
      { runs: Math.min(runs, leaderRunsMax), warmUps: 0 },
      session,
    );
    return [ms("stopped"), ms("killed")].map((all) => all.map((one) => one / shortestMs));
  },
};

/** Clients that wait long send their commands to all validators, and their answers are large. */
const manyClients = { workload: "money", keys: 256, accounts: 2000 };

export const linkRatios: RatioGroup = {
  names: ["elections in a flood over links of 10 Mbit/s"],
  obstacle: namespacesObstacle,
  measure: async (session, { commands }) => {
    const ofDemo = await electionsIn({ workload: "demo", commands: 2 * commands }, session);
    return [[ofDemo + (await electionsIn({ ...manyClients, commands }, session))]];
  },
};

/** In one run of `juno bench hosts`. */
async function electionsIn(
  load: WorkloadFlags & ExtentFlags,
  { engine, set, settings, random, signal }: Session,
): Promise<number> {
  using out = mkdtempDisposableSync(join(tmpdir(), "juno-bench-"));
  const common = {
    ...(!settings.has("verifier.engine") && { engine }),
    set,
    seed: random.below(2 ** 32),
    out: out.path,
    json: false,
    quick: true,
  };
  const flags = { ...common, ...load, mbit: 10, warmUp: 0 };
  const output = new PassThrough();
  const printed = text(output);
  const code = mustHave(await runInBridge({ name: "hosts", flags }, { stdout: output, stderr: output }, signal));
  output.end();
  if (code !== exitCodes.ok) throw new Error((await printed).trim().split("\n").at(-1));
  return at(ofMetric(mustHave(readRun(out.path)).summary, "elections"), 0).median;
}
