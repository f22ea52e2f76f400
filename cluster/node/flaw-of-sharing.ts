/** Decides whether a node can share its process and its actors' thread with other nodes. */
import type { NodeConfig } from "../../config/node-config.ts";
import type { Genesis } from "../../wire/types.ts";

export const applicationsApart =
  "an application may keep state at the top level of its module, which nodes of one process would share";
export const oneThreadForAll =
  "nodes that may share a process run all their actors on one thread, as in the layout single";

/** The reason why it cannot, in one line; undefined if it can. */
export function flawOfSharing(
  { node, threads }: Pick<NodeConfig, "node" | "threads">,
  genesis: Pick<Genesis, "application">,
): string | undefined {
  if (genesis.application !== undefined) return `${node.name} needs a process of its own: ${applicationsApart}`;
  if (threads.layout === "auto" || threads.layout === "single") return undefined;
  return `${node.name} has the layout ${threads.layout}, but ${oneThreadForAll}`;
}
