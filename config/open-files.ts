/** Checks the limit of open files before a program runs into it: each connection counts as a file. */
import { spawnSync } from "node:child_process";

let knownLimit: number | undefined;

/** The limit of this process, which its children inherit; infinite if there is none, or no shell to report it. */
export function openFilesLimit(): number {
  // Asking starts a shell, so each thread asks only once.
  knownLimit ??= Number(spawnSync("/bin/sh", ["-c", "ulimit -n"], { encoding: "utf8" }).stdout);
  return knownLimit || Number.POSITIVE_INFINITY;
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

/** A process needs these for the event loops of its threads, for its time limits, and for the files that it opens. */
const ownFiles = 256;
/** A node dials each peer twice: for the protocol, and for bulk (actors/sender.ts). */
export const connectionsPerPeer = 2;
/** The most connections of one listener: several for each peer, or many clients. */
const connectionsMax = 1024;

/** Why a node or gateway cannot run under this limit; undefined if it can. */
export function flawOfServiceFiles(limit: number): string | undefined {
  return flawOfOpenFiles("a node or gateway", ownFiles + 64, "start it without `ulimit -n`", limit);
}

/** The connections that each of so many listeners of one process may accept, so that strangers cannot use up its files. */
export function connectionsEach(listeners: number, outgoing: number, limit: number): number {
  return Math.min(connectionsMax, Math.floor((limit - ownFiles - outgoing) / listeners));
}
