import type { Fault } from "../data/axes.ts";
import { canSuspend } from "../testbed/machine.ts";
import type { FaultKind } from "./fault.ts";
import { censor, equivocate, forge } from "./leader-lies.ts";
import { noisyClients, noisyValidator, prepareNoisyClients } from "./noisy-members.ts";
import { partition } from "./partition.ts";
import { freezeLeader, killLeader, restartFollower, slowLeader } from "./process-faults.ts";

const stopping = { culprit: "leader", onlyStops: true } as const;
const lying = { culprit: "leader", program: "relays", spareClients: 1 } as const;

export const faultKinds: Readonly<Record<Fault, FaultKind>> = {
  kill: { title: "The leader is killed", ...stopping, begin: killLeader },
  freeze: { title: "The leader freezes", ...stopping, suspends: true, begin: freezeLeader },
  slow: {
    title: "The leader runs for only a tenth of the time",
    ...stopping,
    suspends: true,
    isGradual: true,
    begin: slowLeader,
  },
  equivocate: { title: "The leader signs two different logs", ...lying, begin: equivocate },
  forge: { title: "The leader forges a command", ...lying, begin: forge },
  censor: { title: "The leader ignores one client", ...lying, needsDemo: true, begin: censor },
  "noisy-validator": {
    title: "A follower floods its peers",
    culprit: "follower",
    program: "noise",
    isGradual: true,
    begin: noisyValidator,
  },
  "noisy-client": {
    title: "Two clients flood the nodes",
    program: "noise",
    spareClients: 3,
    needsDemo: true,
    isGradual: true,
    prepare: prepareNoisyClients,
    begin: noisyClients,
  },
  restart: { title: "A follower is killed and restarts", begin: restartFollower },
  partition: { title: "The network splits in half", splits: true, begin: partition },
};

/** Completes a question such as "How long do commands wait when ...". `ofMembers` stands for all faults but the partition. */
export function causesText(faults: readonly Fault[], ofMembers: string): string {
  const causes = faults.map((fault) => (faultKinds[fault].splits ? "the network splits" : ofMembers));
  return [...new Set(causes)].join(" or ") || ofMembers;
}

export function isPossibleHere(fault: Fault): boolean {
  return canSuspend || !faultKinds[fault].suspends;
}

export function isAudited(fault: Fault): boolean {
  return !faultKinds[fault].onlyStops;
}
