/** The first things to see: whether the cluster works, how much it may still lose, who leads, and how far the log is. */
import { type ComponentChild, h } from "preact";
import { toleranceText } from "../../sdk/trust.ts";
import type { ClusterView, NodeView } from "./cluster-view.ts";
import { count, plural } from "./format.ts";

type Health = { readonly level: "good" | "warning" | "bad"; readonly text: string };

/** A poll with a late status takes two seconds. In a flood, a node may miss a few in a row. */
const missedPollsMax = 5;

export function healthOf(view: ClusterView): Health {
  const health = healthOfNodes(view);
  if (view.readOnly === undefined || health.level === "bad") return health;
  const more = health.level === "good" ? "" : `. ${health.text}`;
  return { level: "warning", text: `Read-only: ${view.readOnly}${more}` };
}

function healthOfNodes(view: ClusterView): Health {
  const { nodes, up, faultsLeft, leader, hasStatus, cutOff, warnings, connected, lacksValidators } = view;
  if (lacksValidators && !hasStatus) {
    const text =
      connected === 0
        ? "This gateway reaches no validator: it is cut off, or all of them are down"
        : `This gateway reaches only ${connected} of ${nodes.length} validators: it is cut off, or the others are down`;
    return { level: "bad", text };
  }
  if (faultsLeft < 0) return { level: "bad", text: `Stopped: ${causeOfStop(view)}` };
  if (nodes.some(({ hasEvidence }) => hasEvidence))
    return { level: "bad", text: "A node has lied: see the cluster's warnings" };
  if (lacksValidators) {
    const reached = `it reaches ${connected} of ${plural(nodes.length, "validator")}`;
    return { level: "bad", text: `This gateway is cut off: ${reached}, so its data may be old` };
  }
  // A node without a link to the leader knows none, although there is one.
  if (view.brokenLinks > 0) {
    const crashes = faultsLeft === 0 ? "no node" : plural(faultsLeft, "node");
    return {
      level: "warning",
      text: `${plural(view.brokenLinks, "link is", "links are")} broken; ${crashes} may crash`,
    };
  }
  if (leader === undefined && hasStatus) return { level: "warning", text: "The nodes are choosing a leader" };
  if (up < nodes.length) {
    const away = nodes.length - up;
    const missing =
      away === cutOff.length ? `${subjectOf(cutOff)} cut off` : `${plural(away, "node is", "nodes are")} missing`;
    return {
      level: "warning",
      text: `${missing}; ${faultsLeft === 0 ? "no other" : `${count(faultsLeft)} more`} may crash`,
    };
  }
  const behind = nodes.filter(({ isCatchingUp }) => isCatchingUp);
  if (behind.length > 0) return { level: "warning", text: `${subjectOf(behind)} catching up` };
  if (warnings.length > 0) return { level: "warning", text: `The cluster has ${plural(warnings.length, "warning")}` };
  const silent = nodes.filter(({ pid, missedPolls }) => pid !== undefined && missedPolls > missedPollsMax);
  if (silent.length > 0) return { level: "warning", text: `${subjectOf(silent)} slow to answer` };
  // Without any status of a node, the page knows only that it is connected.
  const knowsAll = nodes.every(({ pid }) => pid !== undefined);
  return { level: "good", text: knowsAll ? "All nodes work" : "All nodes are connected" };
}

function causeOfStop({ up, quorum, isStalled }: ClusterView): string {
  if (isStalled) return "commands wait, and nothing commits";
  return up < quorum
    ? `${plural(quorum - up, "more node")} must return to commit anything`
    : "too many links are broken";
}

/** The first name and a verb, as in "node1 and 2 others are". */
function subjectOf([first, ...others]: readonly NodeView[]): string {
  return others.length === 0 ? `${first?.name} is` : `${first?.name} and ${plural(others.length, "other")} are`;
}

type Props = { readonly view: ClusterView; readonly rate: number | null };

export function Overview({ view, rate }: Props): ComponentChild {
  const items = view.warnings.map((text) => h("li", null, text));
  return [
    h(Figures, { view, rate }),
    items.length > 0 && h("ul", { class: "warnings", "aria-label": "Warnings" }, items),
  ];
}

function Figures({ view, rate }: Props): ComponentChild {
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
