/** Where a node's control socket is, and the requests that a reader may send to it. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, symlink } from "node:fs/promises";
import { join, resolve } from "node:path";
import { pathTooLong } from "../../transport/ipc-path.ts";
import { socketPath } from "../../transport/socket-path.ts";
import type { Wanted } from "./node-status.ts";

/** A reader sends one of these at once. */
export const requests: Readonly<Record<Wanted, string>> = { brief: "brief\n", everything: "everything\n" };

/** The path of the control socket of the node with this data folder. */
export function controlPath(dataFolder: string): string {
  return join(dataFolder, "control.sock");
}

/** On Windows, Node.js listens on named pipes instead of socket files. */
export const usesPipes: boolean = process.platform === "win32";

/** Where a starting node listens. All users of a machine share the names of pipes, so a pipe's name must be unpredictable. */
export function pathToListenOn(path: string): string {
  return usesPipes ? `\\\\.\\pipe\\juno-${randomUUID()}` : socketPath(path);
}

/** The file that names the pipe, or the short path of a socket whose own path is too long. */
export function standInFile(path: string): string {
  return `${path}.at`;
}

/** A path by which a reader reaches the node. */
export async function listeningPath(path: string): Promise<string> {
  const standIn = await readFile(standInFile(path), "utf8").catch(() => undefined);
  if (standIn !== undefined) return standIn;
  if (usesPipes || !pathTooLong(path)) return path;
  if (!existsSync(path)) return socketPath(path);
  // The node knows its folder by a shorter name, such as /tmp for /private/tmp on macOS.
  const link = socketPath(`${resolve(path)}.link`);
  await symlink(resolve(path), link).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EEXIST") throw error;
  });
  return link;
}
