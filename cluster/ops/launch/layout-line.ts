/** The line in which `juno up` says which layout of threads its nodes run, and why. */
import type { Layout } from "../../../config/layouts.ts";
import type { NodeStatus } from "../../status/node-status.ts";

type Running = Pick<NodeStatus, "name" | "layout" | "layoutReason" | "processNodes">;

const meanings: Readonly<Record<Layout, string>> = {
  single: "one thread for a node's six actors",
  packed: "three threads for a node's six actors",
  spread: "a thread for each actor",
};

/** Undefined if no node has reported its layout. Nodes choose by themselves, so they may differ. */
export function layoutLine(nodes: readonly Running[]): string | undefined {
  const reported = nodes.filter(({ layout }) => layout !== undefined);
  const groups = [...Map.groupBy(reported, ({ layout, layoutReason }) => `${layout} ${layoutReason}`).values()];
  if (groups.length === 0) return undefined;
  if (reported.some(({ processNodes }) => processNodes !== undefined))
    return "Layout single: one thread for all actors of a process, since nodes share processes.";
  const sentences = groups.map((group) => {
    const { layout = "single", layoutReason } = group[0] ?? {};
    const where = groups.length === 1 ? "" : ` on ${group.map(({ name }) => name).join(", ")}`;
    return `Layout ${layout}${where}: ${meanings[layout]}${layoutReason ? `, since ${layoutReason}` : ""}.`;
  });
  const isSpread = reported.every(({ layout }) => layout === "spread");
  return [...sentences, ...(isSpread ? [] : ["For a thread for each actor, use --layout spread."])].join(" ");
}
