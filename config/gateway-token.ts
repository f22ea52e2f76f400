/** The token that a gateway needs where it cannot find out which user has connected. */
import { randomBytes } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { release } from "node:os";
import { writePrivateFile } from "./files/private-file.ts";

/** Linux's lists of TCP sockets, with the user who opened each (proc_net(5)). */
export const socketLists = { tcp: "/proc/self/net/tcp", tcp6: "/proc/self/net/tcp6" } as const;

/** Whether a gateway on this machine can see which user has connected. It reads a long file, so do not ask for each request. */
export function knowsUsers(): boolean {
  // In WSL, the connections of Windows' users are not listed, or are relayed by a process of root.
  if (process.platform !== "linux" || /microsoft/i.test(release())) return false;
  try {
    // A list that works has a heading, even without sockets.
    return readFileSync(socketLists.tcp).length > 0;
  } catch {
    return false;
  }
}

/** True if `writeToken` could have made this token. */
export function isGenerated(token: string): boolean {
  return /^[0-9a-f]{64}$/.test(token);
}

/** Writes a new token into a private file, and returns it. Throws an error of one line. */
export function writeToken(file: string): string {
  const token = randomBytes(32).toString("hex");
  rmSync(file, { force: true });
  const written = writePrivateFile(file, `${token}\n`);
  if (!written.ok) throw new Error(written.reason);
  return token;
}
