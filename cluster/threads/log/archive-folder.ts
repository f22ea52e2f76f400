/** The folder to which a node writes its archives. */
import { join } from "node:path";
import type { NodeSetup } from "../boot.ts";

type Setup = Pick<NodeSetup, "name" | "cluster" | "dataFolder" | "archiveFolder">;

/** Each node of each cluster has a subfolder, since their archives have equal names. */
export function archiveFolderOf({ archiveFolder, dataFolder, name, cluster }: Setup): string {
  if (archiveFolder === undefined) return dataFolder;
  return join(archiveFolder, `${name}-${Buffer.from(cluster).toString("hex", 0, 4)}`);
}
