/** Finds the Linux control groups whose limits apply to this process. */
import { readFileSync } from "node:fs";
import { posix } from "node:path";

/** Returns an empty text for a file that cannot be read. */
export type ReadText = (path: string) => string;

export type Version = 1 | 2;

type Controller = "cpu" | "memory";

/** The folders of this process's group and of the groups around it, as far as they are mounted. */
export function groupFolders(version: Version, controller: Controller, read: ReadText): string[] {
  const group = ownGroup(version, controller, read);
  if (group === undefined) return [];
  return mountsOf(version, controller, read).flatMap(({ root, folder }) => {
    // A container mounts only a part of the tree. The limits of a part that does not contain this process do not apply to it.
    const isInside = root.every((name, depth) => name === group[depth]);
    const below = group.slice(root.length);
    if (!isInside || below.includes("..")) return [];
    return [folder, ...below.map((_, depth) => posix.join(folder, ...below.slice(0, depth + 1)))];
  });
}

/** Each line of this file is `ID:CONTROLLERS:PATH`. The line of v2 names no controllers. */
function ownGroup(version: Version, controller: Controller, read: ReadText): string[] | undefined {
  for (const line of read("/proc/self/cgroup").split("\n")) {
    const [, controllers, path = ""] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    if (version === 1 ? controllers?.split(",").includes(controller) : controllers === "") return namesOf(path);
  }
  return undefined;
}

/** `root` is the group that `folder` shows. The format is that of proc_pid_mountinfo(5). */
function mountsOf(version: Version, controller: Controller, read: ReadText): { root: string[]; folder: string }[] {
  const mounts = read("/proc/self/mountinfo")
    .split("\n")
    .map((line) => {
      const [mount = "", fileSystem = ""] = line.split(" - ");
      const [root = "", folder = ""] = mount.split(" ").slice(3).map(unescaped);
      const [type, , options = ""] = fileSystem.split(" ");
      return { root: namesOf(root), folder, type, options: options.split(",") };
    });
  return mounts.filter(({ type, options }) =>
    version === 1 ? type === "cgroup" && options.includes(controller) : type === "cgroup2",
  );
}

/** The kernel writes spaces and backslashes in a mount's paths as octal escapes. */
function unescaped(path: string): string {
  return path.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

function namesOf(path: string): string[] {
  return path.split("/").filter((name) => name !== "");
}

export function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    // Other systems have no such files, and a group lacks those of a controller that is switched off.
    return "";
  }
}
