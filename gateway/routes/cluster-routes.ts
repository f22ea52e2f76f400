/** The state of the whole cluster, and its genesis. */

import { z } from "zod";
import type { ClientStatus } from "../../client/client-status.ts";
import { type Attendance, attendanceOf } from "../../cluster/status/attendance.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { showDuration } from "../../cluster/status/show-duration.ts";
import { faultLines } from "../../cluster/status/status-warnings.ts";
import { faultyMax, quorumOf } from "../../wire/quorum.ts";
import type { Configuration } from "../../wire/types.ts";
import { hasKind, type Scopes, signerScopes } from "../callers/scopes.ts";
import { json, type Route, route } from "../http/route.ts";
import { anyObject } from "../http/schemas.ts";
import type { Statuses } from "../node-status.ts";

type Parts = {
  readonly name: string;
  /** The present ones. */
  readonly validators: () => Configuration["validators"];
  /** The text of genesis.json. */
  readonly genesisText: string;
  /** The cluster's id in hex. */
  readonly clusterId: string;
  readonly statuses: () => Promise<Statuses>;
  readonly client: () => ClientStatus;
  /** How long the gateway's own commands have waited without a commit, once that is a stall. */
  readonly stalledMs: () => number | undefined;
};

/** The gateway itself. */
type Own = {
  readonly client: number;
  /** Whether it signs callers' commands with its key. */
  readonly signs: boolean;
  readonly floods: boolean;
  readonly commitIndex: () => number;
  readonly behind: () => number;
  readonly doubt: () => string | undefined;
  /** From the newest configuration in its log; "" if the cluster accepts commands. */
  readonly readOnly: () => string;
};

export type NodeView = {
  readonly id: number;
  readonly name: string;
  /** Whether the node answers: over HTTP if the gateway knows its address, otherwise as a validator. */
  readonly up: boolean;
  /** Whether this gateway is connected to it, for commands. */
  readonly connected: boolean;
  /** As `juno status -o json` shows it, without the hash of the state; null if the node gives none. */
  readonly status: NodeStatus | null;
  /** Why there is no status. */
  readonly reason?: string;
};

export type ClusterView = {
  readonly name: string;
  readonly cluster: string;
  readonly validators: number;
  /** Validators that must agree. */
  readonly quorum: number;
  /** Nodes that answer. */
  readonly up: number;
  /** How many more nodes may crash before the cluster stops, given its links; below 0 it has stopped. */
  readonly faultsLeft: number;
  /** Validators that may lie. */
  readonly liarsMax: number;
  /** The next three values are reported by at least one honest node; null if too few nodes give a status. */
  readonly leader: number | null;
  readonly term: number | null;
  readonly commitIndex: number | null;
  readonly nodes: readonly NodeView[];
  /** Ids of nodes that answer, but cannot exchange votes with the others. */
  readonly cutOff: readonly number[];
  /** Pairs of other validators that lack a connection in one direction or both. */
  readonly brokenLinks: Attendance["brokenLinks"];
  /** A quorum is connected, but commands have waited for long, and nothing commits. */
  readonly stalled: boolean;
  /** Lasting faults, in the words of `juno status`. */
  readonly faults: readonly string[];
};

const clusterSchema = z.object({
  name: z.string(),
  cluster: z.string().describe("The cluster's id in hex."),
  validators: z.int(),
  quorum: z.int().describe("Validators that must agree."),
  up: z.int().describe("Nodes that answer."),
  faultsLeft: z.int().describe("Nodes that may still crash, given the links; below 0 the cluster has stopped."),
  liarsMax: z.int().describe("Validators that may lie: none, below four validators."),
  leader: z.int().nullable(),
  term: z.int().nullable(),
  commitIndex: z.int().nullable(),
  cutOff: z.array(z.int()).describe("Ids of nodes that answer, but cannot exchange votes with the others."),
  brokenLinks: z
    .array(z.array(z.int()))
    .describe("Pairs of ids of other validators that lack a connection in one direction or both."),
  stalled: z.boolean().describe("A quorum is connected, but commands have waited for long, and nothing commits."),
  faults: z
    .array(z.string())
    .describe("Lasting faults that nodes or this gateway report, in the words of `juno status`."),
  gateway: z
    .object({
      client: z.int().describe("The client whose key it has."),
      calls: z.boolean().describe("It signs calls of contracts for this caller."),
      demo: z.boolean().describe("It signs the demo's commands for this caller."),
      floods: z.boolean().describe("This caller may start a flood."),
      commitIndex: z.int().describe("The highest index that it knows to be committed."),
      behind: z.int().describe("The committed entries that its copy lacks; 0 while it keeps up."),
      doubt: z
        .string()
        .nullable()
        .describe("Why it does not know how far the log goes, such as: reaches 0 of 4 validators."),
      readOnly: z
        .string()
        .nullable()
        .describe("Why the admins have made the cluster read-only, as far as its log shows."),
    })
    .describe("The gateway that answers."),
  nodes: z.array(
    z.object({
      id: z.int(),
      name: z.string(),
      up: z.boolean(),
      connected: z.boolean().describe("This gateway can send it commands."),
      status: anyObject.nullable().describe("As `juno status -o json` shows it."),
      reason: z.string().optional().describe("Why there is no status."),
    }),
  ),
});

const members = z.array(z.looseObject({ id: z.int(), name: z.string(), publicKey: z.string() }));
const genesisSchema = z.looseObject({
  name: z.string(),
  clusterId: z.string(),
  validators: members,
  clients: members,
  admins: members,
});

export function clusterRoutes(parts: Parts, own: Own): readonly Route[] {
  return [
    route({
      id: "getCluster",
      method: "GET",
      path: "/v1/cluster",
      scope: ["read"],
      summary: "Every node's status, the leader, and how many more nodes may crash",
      answers: {
        200: {
          about:
            "`leader`, `term` and `commitIndex` are confirmed by more nodes than may lie; they are null if too few nodes confirm them.",
          schema: clusterSchema,
        },
      },
      handle: async ({ caller }) =>
        json({ ...clusterView(parts, await parts.statuses()), gateway: gatewayView(own, caller.scopes) }),
    }),
    route({
      id: "getGenesis",
      method: "GET",
      path: "/v1/genesis",
      scope: signerScopes,
      summary: "The members of the cluster and their keys",
      isFile: true,
      answers: { 200: { about: "The file genesis.json.", schema: genesisSchema } },
      handle: async () => ({ status: 200, type: "application/json", content: parts.genesisText }),
    }),
  ];
}

function gatewayView(
  { client, signs, floods, commitIndex, behind, doubt, readOnly }: Own,
  scopes: Scopes,
): z.output<typeof clusterSchema>["gateway"] {
  const demo = signs && hasKind(scopes, ["demo"]);
  return {
    client,
    calls: signs && hasKind(scopes, ["call"]),
    demo,
    floods: demo && floods,
    commitIndex: commitIndex(),
    behind: behind(),
    doubt: doubt() ?? null,
    readOnly: readOnly() || null,
  };
}

export function clusterView(
  { name: clusterName, validators: present, clusterId, client, stalledMs }: Omit<Parts, "genesisText">,
  statuses: Statuses,
): ClusterView {
  const connected = new Map(client().validators.map((one) => [one.id, one.connected]));
  const nodes = present().map(({ id, name }): NodeView => {
    const answer = statuses.get(id);
    const isConnected = connected.get(id) === true;
    const common = { id, name, up: answer?.ok ?? isConnected, connected: isConnected };
    if (answer?.ok) return { ...common, status: answer.value };
    const reason = answer?.reason ?? "the gateway's configuration has no [[node]] with its HTTP address";
    return { ...common, status: null, reason };
  });
  const validators = nodes.length;
  const quorum = quorumOf(validators);
  const up = nodes.filter((node) => node.up).length;
  const known = nodes.flatMap(({ status }) => (status === null ? [] : [status]));
  const faulty = faultyMax(validators);
  const { faultsLeft, ...faults } = faultsOf(nodes, statuses, stalledMs());
  return {
    name: clusterName,
    cluster: clusterId,
    validators,
    quorum,
    up,
    faultsLeft,
    liarsMax: faulty,
    leader: leaderOf(known, faulty),
    term: confirmed(
      known.map(({ term }) => term),
      faulty,
    ),
    commitIndex: confirmed(
      known.map(({ commitIndex }) => commitIndex),
      faulty,
    ),
    nodes,
    ...faults,
  };
}

type Faults = Pick<ClusterView, "faultsLeft" | "cutOff" | "brokenLinks" | "stalled" | "faults">;

function faultsOf(nodes: readonly NodeView[], asked: Statuses, ownStalledMs: number | undefined): Faults {
  const idsOf = (some: readonly NodeView[]): number[] => some.map(({ id }) => id);
  const present = new Set(idsOf(nodes));
  // A node speaks only for itself, whatever id its status has.
  const rows = nodes.map(({ id, name, status }) => ({
    name,
    status: status ? { ...status, id, name, peers: status.peers.filter((peer) => present.has(peer.id)) } : undefined,
  }));
  const unanswered = nodes.filter(({ id }) => asked.get(id)?.ok === false);
  const attendance = attendanceOf({
    validators: nodes.length,
    statuses: rows.map(({ status }) => status).filter((status) => status !== undefined),
    connected: idsOf(nodes.filter(({ up }) => up)),
    late: idsOf(unanswered.filter(({ connected }) => connected)),
    down: idsOf(unanswered.filter(({ connected }) => !connected)),
  });
  const cutOff = idsOf(nodes.filter(({ id, up }) => up && attendance.cutOff.includes(id)));
  const nameOf = (id: number): string => nodes.find((node) => node.id === id)?.name ?? `node ${id}`;
  const { faultsLeft, brokenLinks, stop } = attendance;
  const faults = faultLines(rows, { ...attendance, cutOff }, nameOf);
  // The fault may be the gateway's own, so its stall proves no stop. A stop that is known explains the stall better.
  if (ownStalledMs !== undefined && stop === undefined) faults.unshift(ownStallText(ownStalledMs));
  return { faultsLeft, cutOff, brokenLinks, stalled: stop === "stalled", faults };
}

function ownStallText(waitedMs: number): string {
  return `this gateway: commands have waited for ${showDuration(waitedMs)}, and it has seen no commit; juno status at a validator shows whether links, disks or slow commands are the cause`;
}

/** The highest number that an honest node has reached. */
function confirmed(numbers: readonly number[], faulty: number): number | null {
  return numbers.toSorted((a, b) => b - a)[faulty] ?? null;
}

/** The leader that at least f+1 nodes name, in the newest term for which there is one. */
function leaderOf(known: readonly NodeStatus[], faulty: number): number | null {
  const votes = new Map<string, { readonly term: number; readonly leader: number; count: number }>();
  for (const { term, leader } of known) {
    if (leader === null) continue;
    const key = `${term} ${leader}`;
    const vote = votes.get(key) ?? { term, leader, count: 0 };
    vote.count++;
    votes.set(key, vote);
  }
  const named = [...votes.values()].filter(({ count }) => count > faulty).sort((a, b) => b.term - a.term);
  return named[0]?.leader ?? null;
}
