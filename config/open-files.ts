/** Checks the limit of open files before a program runs into it: each connection counts as a file. */
import { spawnSync } from "node:child_process";

/** The limit of this process, which its children inherit; infinite if there is none, or no shell to report it. */
export function openFilesLimit(): number {
  const { stdout } = spawnSync("/bin/sh", ["-c", "ulimit -n"], { encoding: "utf8" });
  return Number(stdout) || Number.POSITIVE_INFINITY;
}

/** Why one process cannot open `needed` files, with the fix; undefined if it can. `purpose` reads like "running 64 nodes", and `remedy` like "use fewer nodes". */
export function flawOfOpenFiles(
  purpose: string,
  needed: number,
  remedy: string,
  limit: number = openFilesLimit(),
): string | undefined {
  if (needed <= limit) return undefined;
  const advised = 2 ** Math.ceil(Math.log2(2 * needed));
  // Node.js has already raised its soft limit to the hard one.
  const raise = `raise the hard limit: with ulimit -n ${advised} as root, in /etc/security/limits.conf, or with a container's --ulimit`;
  return `${purpose} needs at least ${needed} open files, but the limit is ${limit}; ${remedy}, or ${raise}`;
}
