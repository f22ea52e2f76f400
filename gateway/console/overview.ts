/** The first things to see: whether the cluster works, how much it may still lose, who leads, and how far the log is. */
import { type ComponentChild, h } from "preact";
import { toleranceText } from "../../sdk/trust.ts";
import type { ClusterView } from "./cluster-view.ts";
import { count, plural } from "./format.ts";

type Health = { readonly level: "good" | "warning" | "bad"; readonly text: string };

export function healthOf({ nodes, up, faultsLeft, leader, hasStatus }: ClusterView): Health {
  if (faultsLeft < 0) {
    return { level: "bad", text: `Stopped: ${plural(-faultsLeft, "more node")} must return to commit anything` };
  }
  if (nodes.some(({ evidence }) => evidence > 0)) return { level: "bad", text: "A node has lied: see the nodes' logs" };
  if (leader === undefined && hasStatus) return { level: "warning", text: "The nodes are choosing a leader" };
  if (up < nodes.length) {
    const missing = plural(nodes.length - up, "node is", "nodes are");
    return {
      level: "warning",
      text: `${missing} missing; ${faultsLeft === 0 ? "no other" : `${count(faultsLeft)} more`} may crash`,
    };
  }
  return {
    level: "good",
    text: nodes.some(({ role }) => role === "up") ? "All nodes are connected" : "All nodes work",
  };
}

export function Overview({ view, rate }: { readonly view: ClusterView; readonly rate: number | null }): ComponentChild {
  const { nodes, up, faultsLeft, leader, term, commitIndex, hasStatus } = view;
  // In a large cluster, the leader's card may be far down the page.
  const process = leader?.pid === undefined ? "" : `, process ${leader.pid}`;
  return h(
    "dl",
    { class: "figures" },
    figure("Commands/s", rate === null ? "–" : count(rate), "figure-main"),
    figure("Commit index", count(commitIndex)),
    figure("Nodes up", `${up} of ${nodes.length}`, up < nodes.length ? "figure-bad" : ""),
    figure(
      "May still crash",
      count(Math.max(0, faultsLeft)),
      faultsLeft < 0 ? "figure-bad" : faultsLeft === 0 ? "figure-warning" : "",
      nodes.length === 0 ? undefined : `of ${nodes.length}, ${toleranceText(nodes.length)}`,
    ),
    !hasStatus
      ? figure("Leader", "unknown")
      : figure(
          "Leader",
          leader?.name ?? "none",
          leader === undefined ? "figure-warning" : "",
          `term ${count(term)}${process}`,
        ),
  );
}

function figure(name: string, value: string, kind = "", note?: string): ComponentChild {
  return h(
    "div",
    { class: `figure ${kind}` },
    h("dt", null, name),
    h("dd", null, value, note === undefined ? null : h("small", null, note)),
  );
}
