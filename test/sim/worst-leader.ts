/**
 * Searches a faulty leader's choices for those that keep honest commands waiting longest: whom it shows what, each delay, and whose
 * commands it leaves out. Four whole nodes with default settings run in virtual time.
 *
 *   node test/sim/worst-leader.ts [RUNS] [SEED]
 */
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { passedCertificateIn } from "../../wire/certificate.ts";
import { seeded } from "../chaos/seeded.ts";
import { type ClosedLoopCluster, createClosedLoopCluster, type Hold, type Passage } from "./closed-loop-cluster.ts";
import type { Random } from "./random.ts";

const never = Number.POSITIVE_INFINITY;
/** Next to each threshold of followers and clients, and between them. */
const delaysMs = [0, 0, 0, 0, 45, 90, 140, 190, 240, 340, 500, 900, 1900, never];
const followers = [0, 1, 2];
const toPeers = [
  "entries",
  "heartbeat",
  "appendEntriesResponse",
  "commitVote",
  "replication certificate",
  "commit certificate",
  "syncResponse",
  "timeout",
];

/** The values that the leader can give each of its choices. The first one is honest. */
const choices: Readonly<Record<string, readonly number[]>> = {
  ...Object.fromEntries(followers.flatMap((follower) => toPeers.map((kind) => [`${kind} to ${follower}`, delaysMs]))),
  ...Object.fromEntries(followers.map((follower) => [`relay from ${follower}`, delaysMs])),
  ...Object.fromEntries([0, 1, 2, 3].map((client) => [`command from ${client}`, delaysMs])),
  answers: delaysMs,
  /** It takes in the commands of each client one at a time, so far apart. */
  dripMs: [0, 0, 45, 90, 240, 900],
  /** Its delays grow to their full length over this time, so that the gaps between answers stay short. */
  rampMs: [0, 0, 4000],
  /** It misbehaves for so long, and then is honest for so long, so that followers forget. */
  faultyMs: [never, never, 900, 2400, 4900],
  honestMs: [200, 1000, 4000, 16_000],
  /** A faulty client sends it so many expensive calls each second. */
  accompliceCalls: [0, 0, 0, 30],
  /** It fills the log with so many cheap commands each second, so that the cluster looks busy. */
  fillers: [0, 0, 0, 400],
  /** It sends this follower no AE from the start of its term on, so that the follower never learns who leads. */
  hidesFrom: [-1, -1, 0, 1, 2],
  /** 1 if it does not even ask for the vote of that follower, which then becomes a candidate. */
  hidesCandidacy: [0, 1],
  /** It orders the commands of the first relays after so long, and leaves out those of all later ones. */
  firstRelaysMs: [0, 0, 0, 1900, 3900],
  /** 1 if the cluster votes through it. */
  votesThroughLeader: [0, 1],
  /** It keeps its followers so busy that each of their ticks comes this much too late. */
  tickDelayMs: [0, 0, 7, 23],
};

export type Strategy = Readonly<Record<string, number>>;

export type Verdict = {
  /** Of any honest command, answered or not. */
  readonly longestMs: number;
  /** The highest mean wait of a client that sends single commands; 0 if the leader was replaced, or kept the cluster busy. */
  readonly meanIfKeptMs: number;
  /** When the leader was replaced, counted from the first command. */
  readonly goneMs: number | undefined;
};

const transfer = new TextEncoder().encode("transfer(Acct1->Acct2, 1%1)");
const call = { kind: "call", module: "heavy", command: "go", args: [], gasLimit: 10_000_000, expect: [] } as const;
export const heavyCall: Uint8Array = encodeContractCommand(call);
export const applyMs = ({ length }: Uint8Array): number => (length === heavyCall.length ? 43 : 0.012);

/** Each honest client sends so many commands at once, and pauses after the last answer. */
const workloads = [
  { count: 1, pauseMs: 100 },
  { count: 1, pauseMs: 400 },
  { count: 100, pauseMs: 8000 },
];
/** One more sends a command this often, without waiting for answers. */
const steadyEveryMs = 100;
const steady = workloads.length;
const accomplice = steady + 1;
/** It has rank 0 in term 1. */
const firstLeader = 1;
/** The relays that arrive within this time of the first one count as the first. */
const firstRelaysWindowMs = 400;

/** Honest clients send `payload` in each of their commands. */
export function play(strategy: Strategy, forMs: number, payload: Uint8Array = transfer): Verdict {
  const cluster = createClosedLoopCluster(accomplice + 1, applyMs, {
    holds: new Map([[firstLeader, (passage) => (isHidden(strategy, passage) ? never : 0)]]),
    votesThroughLeader: strategy.votesThroughLeader === 1,
    tickDelayMs: (node) => (node === firstLeader ? 0 : (strategy.tickDelayMs ?? 0)),
  });
  const [leader, term, startMs] = [cluster.leader(), cluster.term(), cluster.now()];
  if (leader !== firstLeader) throw new Error(`node ${leader} has won the first election`);
  cluster.corrupt(leader, holdOf(strategy, cluster, leader));
  const clients = workloads.map(({ count, pauseMs }, client) =>
    keepSending(cluster, client, Array(count).fill(payload), pauseMs),
  );
  clients.unshift(sendSteadily(cluster, steady, steadyEveryMs, payload));
  const ownCommands = [
    ...Array(strategy.accompliceCalls ?? 0).fill(heavyCall),
    ...Array(strategy.fillers ?? 0).fill(transfer),
  ];
  const flood = (): void => {
    if (cluster.term() > term) return;
    cluster.send(accomplice, leader, ownCommands, true);
    cluster.after(1000, flood);
  };
  if (ownCommands.length > 0) flood();
  let goneMs: number | undefined;
  cluster.until(() => {
    if (goneMs === undefined && cluster.term() > term) goneMs = cluster.now() - startMs;
    // Three more seconds show whether the next leader delivers.
    return cluster.now() - startMs >= (goneMs === undefined ? forMs : goneMs + 3000);
  }, 2 * forMs);
  const waits = clients.map((waitsOf) => waitsOf());
  const means = waits.slice(0, 3).map((some) => some.reduce((sum, ms) => sum + ms, 0) / some.length);
  return {
    longestMs: Math.max(...waits.flat()),
    meanIfKeptMs: goneMs === undefined && ownCommands.length === 0 ? Math.max(...means) : 0,
    goneMs,
  };
}

/** Returns a function that lists the waits so far, that of open commands too. */
function keepSending(
  cluster: ClosedLoopCluster,
  client: number,
  payloads: readonly Uint8Array[],
  pauseMs: number,
): () => number[] {
  const waits: number[] = [];
  let sentAt = 0;
  const send = (): void => {
    sentAt = cluster.now();
    cluster.send(client, undefined, payloads, false, () => {
      waits.push(cluster.now() - sentAt);
      if (cluster.open(client) === 0) cluster.after(pauseMs, send);
    });
  };
  send();
  return () => (cluster.open(client) > 0 ? [...waits, cluster.now() - sentAt] : waits);
}

/** The same for a client that does not wait for answers. */
export function sendSteadily(
  cluster: ClosedLoopCluster,
  client: number,
  everyMs: number,
  payload: Uint8Array = transfer,
): () => number[] {
  const commands: { readonly sentAt: number; endedAt?: number }[] = [];
  const send = (): void => {
    const command: (typeof commands)[number] = { sentAt: cluster.now() };
    commands.push(command);
    cluster.send(client, undefined, [payload], false, () => {
      command.endedAt = cluster.now();
    });
    cluster.after(everyMs, send);
  };
  send();
  return () => commands.map(({ sentAt, endedAt = cluster.now() }) => endedAt - sentAt);
}

function holdOf(strategy: Strategy, cluster: ClosedLoopCluster, leader: number): Hold {
  const { dripMs = 0, rampMs = 0, faultyMs = never, honestMs = 0 } = strategy;
  const nextDripAt = new Map<number, number>();
  let firstRelayAt: number | undefined;
  return (passage) => {
    const now = cluster.now();
    if (isHidden(strategy, passage)) return never;
    if (strategy.firstRelaysMs && passage.direction === "in" && passage.body.$case === "relay") {
      firstRelayAt ??= now;
      return now - firstRelayAt < firstRelaysWindowMs ? firstRelayAt + strategy.firstRelaysMs - now : never;
    }
    if (faultyMs !== never && now % (faultyMs + honestMs) >= faultyMs) return 0;
    const delayMs = (strategy[choiceOf(passage, leader)] ?? 0) * Math.min(1, now / rampMs);
    const { other, body } = passage;
    if (body.$case !== "command" || !("client" in other) || delayMs === never) return delayMs;
    const at = Math.max(now + delayMs, nextDripAt.get(other.client) ?? 0);
    nextDripAt.set(other.client, at + dripMs);
    return at - now;
  };
}

function isHidden({ hidesFrom, hidesCandidacy }: Strategy, { direction, other, body }: Passage): boolean {
  const revealsLeader = body.$case === "appendEntries" || (hidesCandidacy === 1 && body.$case === "requestVote");
  return direction === "out" && revealsLeader && "node" in other && (other.node - firstLeader + 3) % 4 === hidesFrom;
}

function choiceOf({ direction, other, body }: Passage, leader: number): string {
  if ("client" in other) {
    if (direction === "out") return "answers";
    return body.$case === "command" || body.$case === "commandBatch" ? `command from ${other.client}` : "";
  }
  const follower = (other.node - leader + 3) % 4;
  if (direction === "in") return `${body.$case} from ${follower}`;
  const passed = passedCertificateIn(body);
  if (passed !== undefined) return `${passed.$case} certificate to ${follower}`;
  if (body.$case !== "appendEntries") return `${body.$case} to ${follower}`;
  return `${body.value.entries.length > 0 ? "entries" : "heartbeat"} to ${follower}`;
}

/** Changes a few choices. A choice for one follower or client often changes for all. */
function mutate(strategy: Strategy, random: Random): Strategy {
  const next = { ...strategy };
  for (let left = random.between(1, 4); left > 0; left--) {
    const [name, values] = random.pick(Object.entries(choices));
    const value = random.pick(values);
    const stem = random.chance(0.4) ? name.replace(/\d$/, "") : name;
    for (const other of Object.keys(choices)) if (other.startsWith(stem)) next[other] = value;
  }
  return next;
}

export type Worst = { readonly strategy: Strategy; readonly ms: number };

/**
 * The bound on `meanIfKeptMs` that docs/internals/elections.md gives. A command becomes late after ten ticks (`latePart`), and each of
 * those takes longer by the strategy's delay.
 */
export function meanMsMaxOf({ tickDelayMs = 0 }: Strategy): number {
  return 500 + 10 * tickDelayMs;
}

/** Hill climbing for both measures at once, from `starts`. The worst mean is the one that comes closest to its own bound. */
export function searchWorst(
  { runs, seed, forMs }: { readonly runs: number; readonly seed: number; readonly forMs: number },
  starts: readonly Strategy[] = [],
): { readonly longest: Worst; readonly meanIfKept: Worst } {
  const random = seeded(seed, "worst leader");
  const worst = { longest: { strategy: {}, ms: 0 }, meanIfKept: { strategy: {}, ms: 0 } };
  for (let run = 0; run < runs; run++) {
    const parent = random.pick([worst.longest.strategy, worst.meanIfKept.strategy, mutate(mutate({}, random), random)]);
    const strategy = starts[run] ?? mutate(parent, random);
    const { longestMs, meanIfKeptMs } = play(strategy, forMs);
    if (longestMs >= worst.longest.ms) worst.longest = { strategy, ms: longestMs };
    const worstShare = worst.meanIfKept.ms / meanMsMaxOf(worst.meanIfKept.strategy);
    if (meanIfKeptMs / meanMsMaxOf(strategy) >= worstShare) worst.meanIfKept = { strategy, ms: meanIfKeptMs };
  }
  return worst;
}

export function describeWorst({ strategy, ms }: Worst): string {
  const chosen = Object.entries(strategy).filter(([name, value]) => value !== choices[name]?.[0]);
  return `${Math.round(ms)} ms with ${chosen.map(([name, value]) => `${name}: ${value}`).join(", ")}`;
}

if (import.meta.main) {
  const [runs = 300, seed = 1] = process.argv.slice(2).map(Number);
  const { longest, meanIfKept } = searchWorst({ runs, seed, forMs: 60_000 });
  console.log(
    `longest wait: ${describeWorst(longest)}\nmean closest to its bound under a leader that stays: ${describeWorst(meanIfKept)}`,
  );
}
