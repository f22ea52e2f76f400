/** Plans a run of `juno bench cores` for a given machine, without starting anything. */

import { estimatedSeconds } from "../../experiment/run-experiment.ts";
import type { Session } from "../../experiment/session.ts";
import type { VariantCluster } from "../../experiment/start-variant.ts";
import type { Experiment } from "../../experiment/treatment.ts";
import { type Extents, extentsOf, warmUpCommands, warmUpSecondsMax } from "../../load/measure-flood.ts";
import type { CoresFlags } from "../cores.ts";
import { type CoresPart, coresPartNames } from "../routes/flags.ts";
import { estimatedPoolSeconds } from "./pool.ts";
import { defaultCounts, fittedSizes, nodeCounts } from "./sizes.ts";
import { clusterTreatments, type Plan, type Results, threadsTreatments, validatorTreatments } from "./treatments.ts";

/** `processors` is undefined where masks cannot be set. It lists all of the host's, while `cores` follows a container's quota. */
export type CoresMachine = Pick<Plan, "cores" | "processors" | "room">;

export type Schedule = {
  readonly experiment: Omit<Experiment<VariantCluster>, "settings">;
  /** The chosen parts that apply to this workload, layout and system. */
  readonly parts: readonly CoresPart[];
  /** The estimated duration, if no series ends early. */
  readonly seconds: number;
};

const usualRuns = 3;
/**
 * The usual warm-up floods for twelve seconds or more, and signing that much beforehand takes a minute on a large machine. A fixed
 * number of commands takes about the same time on all.
 */
const fittedWarmUpCommands = 3 * warmUpCommands;

/** A run of only the validator and the pool is fitted into five minutes, unless the flags give the size of its measurements. */
export function planOf(flags: CoresFlags, machine: CoresMachine, session: Session): Plan {
  const hasMasks = machine.processors !== undefined;
  const given = flags.cores ?? (hasMasks ? undefined : session.settings.get("verifier.threads")?.map(Number));
  const areCountsGiven = given !== undefined;
  const { runs = flags.quick ? 1 : usualRuns, only = coresPartNames } = flags;
  const planWith = (counts: readonly number[], extents: Extents): Plan => {
    const ofNode = given ?? nodeCounts(counts, hasMasks);
    const isNodeOnly = only.every((part) => part === "validator");
    return {
      ...machine,
      flags,
      runs,
      extents,
      areCountsGiven,
      nodeCounts: ofNode,
      counts: isNodeOnly ? ofNode : counts,
    };
  };
  const counts = given ?? defaultCounts(machine.cores);
  const isSized = flags.quick || flags.seconds !== undefined || flags.commands !== undefined;
  if (isSized || only.includes("cluster") || only.includes("threads")) return planWith(counts, extentsOf(flags));
  const unrecorded: Results = { rows: [], notes: [], addRates: () => undefined };
  // More runs make the run longer, and not its measurements shorter.
  const sizes = fittedSizes(counts, areCountsGiven, (tried) => {
    const plan = { ...planWith(tried.counts, fittedExtents(flags, tried.seconds)), runs: usualRuns };
    return scheduleOf(plan, unrecorded, session).seconds;
  });
  return planWith(sizes.counts, fittedExtents(flags, sizes.seconds));
}

function fittedExtents(flags: CoresFlags, seconds: number): Extents {
  const extents = extentsOf({ ...flags, seconds });
  if (extents.warmUp !== "steady") return extents;
  return {
    ...extents,
    warmUp: { count: fittedWarmUpCommands, seconds: warmUpSecondsMax },
    settings: { ...extents.settings, warmUp: fittedWarmUpCommands },
  };
}

/** The treatments put their figures into `results` once they are measured. */
export function scheduleOf(plan: Plan, results: Results, session: Session): Schedule {
  const { only = coresPartNames } = plan.flags;
  const all = {
    validator: validatorTreatments,
    cluster: clusterTreatments,
    pool: () => [],
    threads: threadsTreatments,
  };
  const chosen = only.map((name) => ({ name, treatments: all[name](plan, results, session) }));
  const experiment = {
    treatments: chosen.flatMap(({ treatments }) => treatments),
    runs: plan.runs,
    warmUp: plan.extents.warmUp,
    moreSeconds: only.includes("pool") ? estimatedPoolSeconds(plan) : 0,
  };
  return {
    experiment,
    parts: chosen.filter(({ name, treatments }) => name === "pool" || treatments.length > 0).map(({ name }) => name),
    seconds: estimatedSeconds(experiment, session, plan.room),
  };
}
