/** Ratios of clusters whose leader ends, or whose links are narrow. */
import type { FaultKind } from "../../../faults/fault.ts";
import { faultKinds } from "../../../faults/fault-kinds.ts";
import { killLeader } from "../../../faults/process-faults.ts";
import { demoOf, type Workload } from "../../../load/workloads.ts";
import { namespacesObstacle } from "../../../testbed/links/network-namespace.ts";
import { measureOnHosts } from "../../hosts/hosts-part.ts";
import { loadWithFault, recoveryOf } from "../../recovery.ts";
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
      const plan = { nodes: 4, rate: 200, workload: demoOf(1), kind, secondsBefore: 1, secondsAfter: 1 };
      const { loop, faultMs } = await loadWithFault(plan, { ...session, set: [longTimeout, ...session.set] });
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
const manyClients: Workload = { name: "money", keys: 256, accounts: 2000 };

export const linkRatios: RatioGroup = {
  names: ["elections in a flood over links of 10 Mbit/s"],
  obstacle: namespacesObstacle,
  measure: async (session, { commands }) => {
    const electionsIn = async (workload: Workload, count: number): Promise<number> => {
      const sizes = { commands: count, alone: 10, runs: 1, warmUp: 0 };
      const job = { nodes: 4, network: { mbit: 10, delayMs: 0 }, workloads: [workload], sizes };
      return (await measureOnHosts(job, session)).elections;
    };
    return [[(await electionsIn(demoOf(1), 2 * commands)) + (await electionsIn(manyClients, commands))]];
  },
};
