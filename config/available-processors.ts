/**
 * How many processors this process can keep busy. Node.js follows the CPU mask, but misses some quotas of Linux control groups: those of
 * cgroup v1, those below one processor, and those of an enclosing group.
 */
import { availableParallelism } from "node:os";
import { groupFolders, type ReadText, readText, type Version } from "./control-groups.ts";

/** A quota is rounded down, as Node.js does, but is at least one processor. */
export function availableProcessors(processors: number = availableParallelism(), read: ReadText = readText): number {
  const quotas = ([1, 2] as const).flatMap((version) =>
    groupFolders(version, "cpu", read).map((folder) => quotaOf(version, folder, read)),
  );
  return Math.max(1, Math.floor(Math.min(processors, ...quotas)));
}

/** In processors; Infinity if the group has no quota, which v1 writes as -1 and v2 as `max`. */
function quotaOf(version: Version, folder: string, read: ReadText): number {
  const texts =
    version === 1
      ? [read(`${folder}/cpu.cfs_quota_us`), read(`${folder}/cpu.cfs_period_us`)]
      : read(`${folder}/cpu.max`).split(" ");
  const [quotaUs = 0, periodUs = 0] = texts.map(Number);
  return quotaUs > 0 && periodUs > 0 ? quotaUs / periodUs : Infinity;
}
