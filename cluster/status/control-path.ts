/** Where a node's control socket is, and the requests that a reader may send to it. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { socketPath } from "../../transport/socket-path.ts";
import type { Wanted } from "./node-status.ts";

/** A reader sends one of these at once. Nodes before 0.3 know only the first, and their readers send nothing for the second. */
export const requests: Readonly<Record<Wanted, string>> = { brief: "brief\n", everything: "everything\n" };

/** The path of the control socket of the node with this data folder. */
export function controlPath(dataFolder: string): string {
  return join(dataFolder, "control.sock");
}

/** The file that names the short path of a socket whose own path is too long. */
export function standInFile(path: string): string {
  return `${path}.at`;
}

/** The path that the node really listens on. */
export async function listeningPath(path: string): Promise<string> {
  return readFile(standInFile(path), "utf8").catch(() => socketPath(path));
}
