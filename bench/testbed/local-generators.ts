/** Decides how many load generators share a workload, and starts their threads on this machine. */
import { Stop } from "../../cli/stop.ts";
import { usableProcessors } from "../../config/processors.ts";
import { moduleFile } from "../data/installation.ts";
import type { Regions } from "../data/regions.ts";
import type { SweepFlags, WorkloadFlags } from "../load/load-flags.ts";
import { payloadFile, type Workload, workloadOf } from "../load/workloads.ts";
import { startCalledThread } from "./called-thread.ts";
import type { CallGenerator, GeneratorCalls } from "./generator-calls.ts";
import type { GeneratorBoot } from "./generator-thread.ts";

/** A generator takes up to four times as long for a command as a node's busiest thread, so these can send about twice its ceiling. */
const threadsMax = 8;

/**
 * The workload of the flags, with the number of generators that share it: the hosts file's, `--generators`, or one for every two
 * processors. Throws if there are too few keys for those that the user has asked for.
 */
export function sharedWorkloadOf(
  flags: WorkloadFlags & Pick<SweepFlags, "payload" | "generators" | "otherClient"> & { readonly quick: boolean },
  {
    hosts,
    regions,
  }: { readonly hosts?: { readonly generators: number } | undefined; readonly regions?: Regions | undefined },
  processors: number = usableProcessors(),
): Workload {
  if (regions !== undefined) {
    // The demo's one client could be in only one region.
    const { length } = regions.names;
    const keys =
      flags.workload === "demo" ? { keys: flags.keys ?? length * Math.ceil((flags.generators ?? 1) / length) } : {};
    return { ...sharedWorkloadOf({ ...flags, ...keys }, { hosts }, processors), regions };
  }
  const workload = workloadOf(flags);
  const asked = hosts?.generators ?? flags.generators;
  // The user's module may count in a variable, of which each thread would have its own.
  const isUsersOwn = workload.file !== undefined && workload.file !== payloadFile;
  const wanted = asked ?? (isUsersOwn || flags.otherClient ? 1 : Math.min(threadsMax, Math.floor(processors / 2)));
  if (wanted <= 1) return workload;
  if (workload.name === "demo" && flags.keys === undefined)
    return { ...workload, keys: wanted, generators: wanted, isOneClient: true };
  if (asked !== undefined && workload.keys < asked)
    throw new Stop(`each generator needs a key; use --keys ${asked} or more`);
  return workload.keys === 1 ? workload : { ...workload, generators: Math.min(wanted, workload.keys) };
}

/** The threads, and with them their connections, end with `cleaning`. */
export function startGeneratorThreads(
  count: number,
  given: Omit<GeneratorBoot, "port">,
  cleaning: AsyncDisposableStack,
): CallGenerator[] {
  const file = moduleFile("bench/testbed/generator-thread");
  return Array.from({ length: count }, (_, place) =>
    startCalledThread<GeneratorCalls>(file, `generator${place}`, given, cleaning),
  );
}
