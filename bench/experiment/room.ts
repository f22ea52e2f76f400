/** Decides which clusters of an experiment this machine can hold at the same time. */

import { totalmem } from "node:os";
import { openFilesLimit } from "../../config/open-files.ts";
import { openFilesOf, requireOpenFiles } from "../testbed/bench-cluster.ts";
import { canSuspend } from "../testbed/machine.ts";
import type { Session } from "./session.ts";
import { pairsOf } from "./take-turns.ts";
import type { TreatmentPlan } from "./treatment.ts";

/** The memory and the open files that this machine has for clusters. */
export type Room = { readonly bytesMax: number; readonly filesMax: number };

export function readRoom(): Room {
  return { bytesMax: Math.min(totalmem(), process.constrainedMemory() || Infinity), filesMax: openFilesLimit() };
}

/** Throws if a treatment needs too many open files. The largest comes first, since its advice suits the others too. */
export function requireFilesFor(treatments: readonly TreatmentPlan[]): void {
  for (const treatment of treatments.toSorted((a, b) => b.variant.nodes - a.variant.nodes))
    requireOpenFiles(connectionsOf(treatment));
}

function connectionsOf({ variant, workload }: TreatmentPlan): Parameters<typeof openFilesOf>[0] {
  const { nodes, delay, processes } = variant;
  const { keys: clients, regions, generators } = workload;
  return { nodes, clients, hasRelays: Boolean(regions ?? delay), generators, processes };
}

/** The bytes that a flooded cluster and the threads of its generators take, roughly. */
export function memoryOf({ variant, workload }: TreatmentPlan): number {
  const { name, generators = 0 } = workload;
  const { nodes, processes = nodes } = variant;
  const ofProcess = 170;
  return (processes * ofProcess + nodes * (name === "demo" ? 30 : 230) + generators * 80) * 2 ** 20;
}

/** The treatments of a block whose clusters stay between their turns. The others get a new one for each turn. */
export function stayingOf(block: readonly TreatmentPlan[], { hosts }: Session, room?: Room): Set<TreatmentPlan> {
  const external = block.filter(({ lifetime }) => lifetime === "external");
  const kept = block.filter(({ lifetime }) => lifetime === "kept");
  if (block.length === 1) return new Set([...external, ...kept]);
  // Other machines run one cluster at a time.
  if (hosts !== undefined || !canSuspend) return new Set(external);
  return new Set([...external, ...fittingOf(kept, room ?? readRoom())]);
}

/** The treatments whose clusters fit in half of the memory and of the open files, next to the largest of the others. */
function fittingOf(treatments: readonly TreatmentPlan[], { bytesMax, filesMax }: Room): TreatmentPlan[] {
  const fitting = new Set<TreatmentPlan>();
  const shareOf = (treatment: TreatmentPlan): number =>
    Math.max(memoryOf(treatment) / bytesMax, openFilesOf(connectionsOf(treatment)) / filesMax);
  let taken = 0;
  for (const treatment of treatments) {
    const others = treatments.filter((other) => other !== treatment && !fitting.has(other));
    if (taken + shareOf(treatment) + Math.max(0, ...others.map(shareOf)) > 0.5) continue;
    fitting.add(treatment);
    taken += shareOf(treatment);
  }
  // A new cluster differs from a resumed one, so both sides get the same kind.
  return pairsOf(treatments)
    .filter((pair) => pair.every((side) => fitting.has(side)))
    .flat();
}
