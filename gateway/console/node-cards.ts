/** A card for each node. */
import { type ComponentChild, h } from "preact";
import type { ClusterView, NodeView } from "./cluster-view.ts";
import { count, duration, plural } from "./format.ts";

const roles: Readonly<Record<NodeView["role"], string>> = {
  leader: "Leader",
  follower: "Follower",
  candidate: "Candidate",
  starting: "Starting",
  left: "Left",
  up: "Up",
  busy: "Busy",
  down: "Down",
};

/** Above this share a queue is shown in red: soon its senders have to wait. */
const fullShare = 0.8;
/** Peers that are shown as dots. */
const dotsMax = 7;
/** How long a card shows that its node was down: one that is restarted at once is down for only a second. */
const scarMs = 15_000;

type Props = {
  readonly view: ClusterView;
  /** The index of each validator's newest report in the log. */
  readonly reports: ReadonlyMap<number, number> | undefined;
  readonly downAt: ReadonlyMap<number, number>;
  readonly now: number;
};

export function NodeCards({ view, reports, downAt, now }: Props): ComponentChild {
  return h(
    "ul",
    { class: "nodes", "aria-label": "Nodes" },
    view.nodes.map((node) =>
      node.role === "up"
        ? h(OtherCard, { key: node.id, node, view, reported: reports?.get(node.id) })
        : h(NodeCard, { key: node.id, node, silentMs: (now - (downAt.get(node.id) ?? 0)) * 1000 }),
    ),
  );
}

type OtherProps = { readonly node: NodeView; readonly view: ClusterView; readonly reported: number | undefined };

/** A node that gives this gateway no status, as those of other organisations do. */
function OtherCard({ node, view, reported }: OtherProps): ComponentChild {
  const role = view.leader?.id === node.id ? "leader" : "up";
  const links = view.nodes.flatMap(({ name, peers }) =>
    peers.filter(({ id }) => id === node.id).map(({ connected }) => `${connected ? "linked" : "no link"} to ${name}`),
  );
  const notes = [reported !== undefined && `last report in entry ${count(reported)}`, links.join(", ")];
  return h(
    "li",
    { class: `node node-${role}`, "data-role": role },
    h("header", null, h("h3", null, node.name), h("span", { class: "role" }, roles[role])),
    h("p", { class: "node-index" }, "connected"),
    [...notes, "only its operator sees its status"].map((note) => note && h("p", { class: "node-note" }, note)),
  );
}

function NodeCard({ node, silentMs }: { readonly node: NodeView; readonly silentMs: number }): ComponentChild {
  const { name, role, peers, queues } = node;
  const hasScar = role !== "down" && silentMs < scarMs;
  return h(
    "li",
    { class: `node node-${role}${hasScar ? " node-scar" : ""}`, "data-role": role },
    h("header", null, h("h3", null, name), h("span", { class: "role" }, roles[role])),
    h("p", { class: "node-index" }, h("span", { class: "hidden" }, "commit index "), indexOf(node)),
    h("p", { class: "node-note" }, noteOf(node, hasScar)),
    role === "down" || role === "starting" || role === "left"
      ? null
      : h(
          "div",
          { class: "node-links" },
          peers.length > 0 && h(Links, { peers }),
          h(
            "span",
            { class: "queues", role: "img", "aria-label": queuesText(queues) },
            "queues",
            queues.map(({ name: queue, share }) =>
              h(
                "i",
                {
                  key: queue,
                  class: share >= fullShare ? "full" : "",
                  title: `${queue}: ${Math.round(share * 100)}% full`,
                },
                h("b", { style: { height: `${Math.max(8, share * 100)}%` } }),
              ),
            ),
          ),
        ),
  );
}

/** Dots for a few peers, numbers for many. */
function Links({ peers }: Pick<NodeView, "peers">): ComponentChild {
  const on = peers.filter(({ connected }) => connected).length;
  const dots = peers.map(({ id, connected }) =>
    h("i", {
      key: id,
      class: connected ? "on" : "off",
      title: `${connected ? "connected to" : "no link to"} node ${id}`,
    }),
  );
  return h(
    "span",
    { class: "peers", role: "img", "aria-label": `connected to ${on} of ${plural(peers.length, "other node")}` },
    "links ",
    peers.length <= dotsMax ? dots : h("b", { class: on < peers.length ? "off" : "on" }, `${on} of ${peers.length}`),
  );
}

function indexOf({ role, commitIndex, replayed, pid }: NodeView): string {
  if (role === "down") return "no answer";
  if (role === "busy" && pid === undefined) return "connected";
  return role === "starting" ? `${Math.floor(replayed * 100)}%` : count(commitIndex);
}

function noteOf({ role, left, behind, uptimeMs, pid }: NodeView, hasScar: boolean): ComponentChild {
  if (role === "down") return "stopped or unreachable";
  if (role === "busy") return pid === undefined ? "slow to answer" : "slow to answer; older figures";
  if (role === "starting") return "reads its log";
  if (left !== undefined) return leftText(left);
  if (hasScar) return `back after a failure, up ${duration(uptimeMs)}`;
  if (behind > 0 && role !== "leader") return `${plural(behind, "entry", "entries")} behind`;
  // In a flood, the leader's status is often older than a follower's. Its card must still name the process.
  const state = behind > 0 ? `${count(behind)} behind` : `up ${duration(uptimeMs)}`;
  return [state, h("span", { class: "process" }, `, process ${pid}`)];
}

function leftText({ index, ownHash, agreedHash, dump }: NonNullable<NodeView["left"]>): string {
  const hashes = ownHash === "" ? "" : `: ${ownHash.slice(0, 8)}, not ${agreedHash.slice(0, 8)}`;
  const kept = dump === "" ? "" : `, kept in ${dump}`;
  return `state diverged at index ${count(index)}${hashes}${kept}. Next: juno rejoin`;
}

function queuesText(queues: NodeView["queues"]): string {
  const fullest = [...queues].sort((a, b) => b.share - a.share)[0];
  return fullest === undefined ? "no queues" : `fullest queue: ${fullest.name}, ${Math.round(fullest.share * 100)}%`;
}
