/** Where a node's control socket is, and the requests that a reader may send to it. */
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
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

/** The path that the node really listens on. */
export async function listeningPath(path: string): Promise<string> {
  return readFile(standInFile(path), "utf8").catch(() => (usesPipes ? path : socketPath(path)));
}
