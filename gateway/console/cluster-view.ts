/** The nodes' data on the page, computed from the gateway's `/v1/cluster`. */
import { type Load, type Loaded, mailboxShares } from "../../cluster/status/bottleneck.ts";
import { canVote, isCatchingUp, type Position } from "../../cluster/status/position.ts";

/** The part of a node's status that the page reads. */
export type NodeStatus = Position &
  Loaded & {
    readonly pid: number;
    readonly role: "follower" | "candidate" | "leader";
    readonly term: number;
    readonly uptimeMs: number;
    readonly starting?: { readonly applied: number; readonly total: number };
    readonly left?: Left;
    readonly accused?: readonly number[];
    readonly durations?: Readonly<Record<string, Durations>>;
  };

/** Why a node has left the others: its state at an index, in a file, is not the one agreed on. */
type Left = {
  readonly index: number;
  readonly ownHash: string;
  readonly agreedHash: string;
  readonly dump: string;
};

type Durations = { readonly bounds: readonly number[]; readonly counts: readonly number[] };

/** What the gateway lets this page do, and how far it knows the log. */
export type OwnGateway = {
  readonly client: number;
  readonly calls: boolean;
  readonly demo: boolean;
  readonly floods: boolean;
  /** The committed entries that its copy lacks; 0 while it keeps up. */
  readonly behind?: number;
  /** Why it does not know how far the log goes. */
  readonly doubt?: string | null;
  readonly readOnly?: string | null;
  readonly commitIndex: number;
};

export type ClusterAnswer = {
  readonly gateway?: OwnGateway;
  readonly name: string;
  /** Validators that must agree. */
  readonly quorum: number;
  /** The next three are null if too few nodes give a status. */
  readonly leader: number | null;
  readonly term: number | null;
  readonly commitIndex: number | null;
  readonly faultsLeft?: number;
  readonly cutOff?: readonly number[];
  readonly brokenLinks?: readonly (readonly number[])[];
  readonly stalled?: boolean;
  readonly faults?: readonly string[];
  readonly nodes: readonly {
    readonly id: number;
    readonly name: string;
    readonly up: boolean;
    /** Whether the gateway can send it commands. */
    readonly connected: boolean;
    readonly status: NodeStatus | null;
  }[];
};

export type Work = Loaded & { readonly load: Load };

export type NodeView = {
  readonly id: number;
  readonly name: string;
  /** "up" is all that the gateway knows of a node without an HTTP address; "busy": it is connected, but gave no status in time. */
  readonly role: "leader" | "follower" | "candidate" | "starting" | "left" | "up" | "busy" | "down";
  readonly left: Left | undefined;
  /** The polls in a row in which it was "busy", so that its figures are older. */
  readonly missedPolls: number;
  /** Share of the log that is replayed; 1 after the start. */
  readonly replayed: number;
  readonly commitIndex: number;
  /** Entries that others have committed and this node has not. */
  readonly behind: number;
  readonly peers: readonly { readonly id: number; readonly connected: boolean }[];
  /** How full each queue is, from 0 to 1. */
  readonly queues: readonly { readonly name: string; readonly share: number }[];
  /** Undefined unless its actors run. */
  readonly work: Work | undefined;
  /** Changes when the node's process is another one. */
  readonly pid: number | undefined;
  readonly uptimeMs: number;
  /** It holds evidence against a present validator. */
  readonly hasEvidence: boolean;
  readonly isCatchingUp: boolean;
  readonly commitTimes: Durations | undefined;
};

export type ClusterView = {
  readonly name: string;
  readonly nodes: readonly NodeView[];
  /** Nodes that answer, but cannot exchange votes with the others. */
  readonly cutOff: readonly NodeView[];
  /** The number of broken links between the others. */
  readonly brokenLinks: number;
  /** A quorum is connected, but commands have waited for long, and nothing commits. */
  readonly isStalled: boolean;
  /** Why the cluster refuses commands, if it does. */
  readonly readOnly: string | undefined;
  readonly quorum: number;
  /** Lasting faults, in the words of `juno status`. */
  readonly warnings: readonly string[];
  /** The validators that the gateway is connected to. */
  readonly connected: number;
  /** They are fewer than a quorum, so the gateway is not ready, and its copy of the log may be old. */
  readonly lacksValidators: boolean;
  /** Nodes that take part. */
  readonly up: number;
  /** How many more may fail; negative if the cluster has stopped. */
  readonly faultsLeft: number;
  readonly leader: NodeView | undefined;
  /** False if no node gives this gateway its status, so that leader and term are unknown. */
  readonly hasStatus: boolean;
  readonly term: number;
  readonly commitIndex: number;
  /** Of the nodes that gave one in this answer. */
  readonly statuses: readonly Position[];
  /** How far the gateway itself knows the log to be committed. */
  readonly gatewayIndex: number;
};

/** `last` is the view before; a busy node keeps its figures from there. */
export function viewOf(answer: ClusterAnswer, last: ClusterView | undefined): ClusterView {
  const {
    name,
    quorum,
    leader,
    term,
    commitIndex,
    nodes,
    gateway,
    cutOff = [],
    brokenLinks = [],
    faults = [],
  } = answer;
  const highest = Math.max(
    commitIndex ?? gateway?.commitIndex ?? 0,
    ...nodes.map(({ status }) => status?.commitIndex ?? 0),
  );
  const hasStopped = (answer.faultsLeft ?? 0) < 0;
  const shown = nodes.map((node) => nodeView(node, highest, last, hasStopped));
  const absent = nodes.filter(({ status }) => status !== null && !canVote(status)).map(({ id }) => id);
  const running = shown.filter(({ id, role }) => role !== "down" && !absent.includes(id));
  const up = running.length - cutOff.length;
  const { faultsLeft = up - quorum } = answer;
  // The gateway does not count a busy node as a reserve. The page does, so that its figure stays still in a flood.
  const dependsOnCount = faultsLeft >= 0 && brokenLinks.length === 0;
  // An organisation's gateway gets the status of its own nodes only. They are too few to confirm a leader, so their word counts.
  const own = nodes.flatMap(({ status }) => status ?? []).sort((a, b) => b.term - a.term);
  const newest = shown.some(({ role }) => role === "up") ? own[0] : undefined;
  const connected = nodes.filter((node) => node.connected).length;
  return {
    name,
    connected,
    lacksValidators: connected < quorum,
    nodes: shown,
    cutOff: shown.filter(({ id }) => cutOff.includes(id)),
    warnings: faults,
    up,
    quorum,
    brokenLinks: brokenLinks.length,
    readOnly: gateway?.readOnly ?? undefined,
    isStalled: answer.stalled === true,
    faultsLeft: dependsOnCount ? Math.max(faultsLeft, up - quorum) : faultsLeft,
    // Followers still name a leader that has restarted, until their timeouts end.
    leader: shown.find(({ id, role }) => id === (leader ?? newest?.leader) && ["leader", "busy", "up"].includes(role)),
    hasStatus: own.length > 0,
    term: term ?? own[0]?.term ?? 0,
    commitIndex: commitIndex ?? highest,
    statuses: own,
    gatewayIndex: gateway?.commitIndex ?? 0,
  };
}

const unknown: Omit<NodeView, "id" | "name" | "role"> = {
  commitIndex: 0,
  behind: 0,
  missedPolls: 0,
  replayed: 0,
  peers: [],
  queues: [],
  work: undefined,
  pid: undefined,
  uptimeMs: 0,
  hasEvidence: false,
  isCatchingUp: false,
  commitTimes: undefined,
  left: undefined,
};

function nodeView(
  { id, name, up, connected, status }: ClusterAnswer["nodes"][number],
  highest: number,
  last: ClusterView | undefined,
  hasStopped: boolean,
): NodeView {
  if (status === null) {
    const before = last?.nodes.find((node) => node.id === id);
    // A frozen node keeps its connection for some seconds. If the cluster has stopped, no load explains its silence.
    if (!up && connected && !hasStopped && before?.role !== "down")
      return { ...unknown, ...before, id, name, role: "busy", missedPolls: (before?.missedPolls ?? 0) + 1 };
    return { ...unknown, id, name, role: up ? "up" : "down" };
  }
  const { role, starting, left, commitIndex, peers, mailboxes, load, pid, uptimeMs, accused = [] } = status;
  return {
    id,
    name,
    role: left !== undefined ? "left" : starting === undefined ? role : "starting",
    left,
    missedPolls: 0,
    replayed: starting === undefined ? 1 : starting.applied / Math.max(1, starting.total),
    commitIndex,
    behind: highest - commitIndex,
    peers: peers.map(({ id: peer, connected }) => ({ id: peer, connected })),
    queues: Object.entries(mailboxShares(status)).map(([queue, share]) => ({ name: queue, share })),
    work: load !== undefined && left === undefined ? { mailboxes, load } : undefined,
    pid,
    uptimeMs,
    hasEvidence: peers.some((peer) => accused.includes(peer.id)),
    isCatchingUp: isCatchingUp(status),
    commitTimes: status.durations?.commit_duration,
  };
}
