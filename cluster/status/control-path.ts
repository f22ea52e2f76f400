/** Where a node's control socket is, and the request that a reader may send to it. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { socketPath } from "../../transport/socket-path.ts";

/** A reader that does not want the hash of the state sends this at once; other readers send nothing. */
export const briefRequest = "brief\n";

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
