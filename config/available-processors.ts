/**
 * How many processors this process can keep busy. Node.js follows the CPU mask, but misses some quotas of Linux control groups: those of
 * cgroup v1, those below one processor, and those of an enclosing group.
 */
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { posix } from "node:path";

/** Returns an empty text for a file that cannot be read. */
export type ReadText = (path: string) => string;

type Version = 1 | 2;

/** A quota is rounded down, as Node.js does, but is at least one processor. */
export function availableProcessors(processors: number = availableParallelism(), read: ReadText = readText): number {
  const quotas = ([1, 2] as const).flatMap((version) =>
    groupFolders(version, read).map((folder) => quotaOf(version, folder, read)),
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

/** The folders of this process's group and of the groups around it, as far as they are mounted. */
function groupFolders(version: Version, read: ReadText): string[] {
  const group = ownGroup(version, read);
  if (group === undefined) return [];
  return mountsOf(version, read).flatMap(({ root, folder }) => {
    // A container mounts only a part of the tree. The quotas of a part that does not contain this process do not apply to it.
    const isInside = root.every((name, depth) => name === group[depth]);
    const below = group.slice(root.length);
    if (!isInside || below.includes("..")) return [];
    return [folder, ...below.map((_, depth) => posix.join(folder, ...below.slice(0, depth + 1)))];
  });
}

/** Each line of this file is `ID:CONTROLLERS:PATH`. The line of v2 names no controllers. */
function ownGroup(version: Version, read: ReadText): string[] | undefined {
  for (const line of read("/proc/self/cgroup").split("\n")) {
    const [, controllers, path = ""] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    if (version === 1 ? controllers?.split(",").includes("cpu") : controllers === "") return namesOf(path);
  }
  return undefined;
}

/** `root` is the group that `folder` shows. The format is that of proc_pid_mountinfo(5). */
function mountsOf(version: Version, read: ReadText): { root: string[]; folder: string }[] {
  const mounts = read("/proc/self/mountinfo")
    .split("\n")
    .map((line) => {
      const [mount = "", fileSystem = ""] = line.split(" - ");
      const [root = "", folder = ""] = mount.split(" ").slice(3).map(unescaped);
      const [type, , options = ""] = fileSystem.split(" ");
      return { root: namesOf(root), folder, type, options: options.split(",") };
    });
  return mounts.filter(({ type, options }) =>
    version === 1 ? type === "cgroup" && options.includes("cpu") : type === "cgroup2",
  );
}

/** The kernel writes spaces and backslashes in a mount's paths as octal escapes. */
function unescaped(path: string): string {
  return path.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

function namesOf(path: string): string[] {
  return path.split("/").filter((name) => name !== "");
}

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    // Other systems have no such files, and a group lacks those of a controller that is switched off.
    return "";
  }
}
