/** Faults of nodes: crashes of one or all at random moments and named points, pauses, jumping clocks (P01-P06, B32). */
import { commitIndexOf } from "../../consensus/state.ts";
import { amidBroadcast, crashPoints, pointName, switchPoints } from "./crash-points.ts";
import type { Options } from "./options.ts";
import { announceEnd, stopMs } from "./process-ends.ts";
import { type Random, shuffled } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import { beginStop, crash, type SimNode, type Surroundings, tickNow } from "./sim-node.ts";

type Around = {
  readonly options: Options;
  readonly choose: Random;
  readonly schedule: Schedule;
  readonly nodes: readonly SimNode[];
  readonly start: (node: SimNode) => void;
  readonly healed: () => boolean;
  readonly tell: (node: SimNode, text: string) => void;
};

export type NodeFaults = {
  readonly onMoment: NonNullable<Surroundings["onMoment"]>;
  /** A node puts one frame on the network. */
  readonly onFrame: (node: SimNode) => void;
  /** Crashes a node, also during a sync; it restarts within `downMs`. */
  readonly crashNow: (node: SimNode, why: string) => void;
  readonly pausedUntil: Float64Array;
  readonly tally: NodeTally;
  /** Points at which a node was crashed, and how often. */
  readonly pointsHit: Map<string, number>;
};

export type NodeTally = {
  crashes: number;
  /** Of crashes, those of a node that led, and that was a candidate. */
  leaders: number;
  candidates: number;
  /** Of crashes, those with a lock above the commit index, and with a sync on its way. */
  locked: number;
  syncing: number;
  /** Nodes that were back within two milliseconds. */
  quick: number;
  pauses: number;
  /** Of pauses, those of a leader, and those longer than any election timeout. */
  leadersPaused: number;
  longPauses: number;
  jumps: number;
  torn: number;
  keptUntold: number;
  /** Nodes that stopped since their disk failed. */
  failedSyncs: number;
  /** Crashes of all nodes at once, and one after the other. */
  allAtOnce: number;
  rolling: number;
};

/** How long to wait for a node to reach its crash point. */
const patienceMs = 400;
/** The longest time until a peer notices that a process has ended. */
const noticeMs = 20;
/** Ticks that a clock jumps at most. */
const jumpTicksMax = 100;

type State = Around & {
  /** The point at which each node is to crash. */
  readonly targets: (string | undefined)[];
  /** How many have one. */
  armed: number;
  readonly pausedUntil: Float64Array;
  readonly pointsHit: Map<string, number>;
  readonly tally: NodeTally;
};

export function planNodeFaults(around: Around): NodeFaults {
  const { options, nodes } = around;
  const plan: State = {
    ...around,
    targets: nodes.map(() => undefined),
    armed: 0,
    pausedUntil: new Float64Array(nodes.length),
    pointsHit: new Map(),
    tally: emptyTally(),
  };
  every(plan, options.crashEveryMs, () => crashSometimes(plan));
  every(plan, options.allDownEveryMs, () => crashAll(plan));
  every(plan, options.pauseEveryMs, () => pauseSometimes(plan));
  every(plan, options.jumpEveryMs, () => jumpClocks(plan));
  return {
    onMoment: (node, moment, actor, mail) => onMoment(plan, node, moment, actor, mail),
    onFrame: (node) => {
      if (plan.armed > 0 && plan.targets[node.slot] === amidBroadcast && !plan.healed()) hit(plan, node, amidBroadcast);
    },
    crashNow: (node, why) => crashNow(plan, node, why),
    pausedUntil: plan.pausedUntil,
    tally: plan.tally,
    pointsHit: plan.pointsHit,
  };
}

function emptyTally(): NodeTally {
  return {
    crashes: 0,
    leaders: 0,
    candidates: 0,
    locked: 0,
    syncing: 0,
    quick: 0,
    pauses: 0,
    leadersPaused: 0,
    longPauses: 0,
    jumps: 0,
    torn: 0,
    keptUntold: 0,
    failedSyncs: 0,
    allAtOnce: 0,
    rolling: 0,
  };
}

function onMoment(plan: State, ...[node, moment, actor, mail]: Parameters<NodeFaults["onMoment"]>): void {
  if (plan.healed()) return;
  if (actor === "log" && mail.kind === "drained" && moment === "before" && plan.options.failSync > 0) {
    if (node.actors !== undefined && node.actors.log.writes.length > 0 && plan.choose.chance(plan.options.failSync)) {
      plan.tally.failedSyncs++;
      crashNow(plan, node, "since its disk fails");
      return;
    }
  }
  if (plan.armed === 0) return;
  const target = plan.targets[node.slot];
  if (target !== undefined && target === pointName(moment, actor, mail)) hit(plan, node, target);
}

/** Crashes one node, at a random moment or at a named point. */
function crashSometimes(plan: State): void {
  const node = plan.choose.pick(plan.nodes.filter(({ peers }) => peers !== undefined));
  if (plan.options.changeEveryMs > 0 && plan.choose.chance(0.4)) arm(plan, node, plan.choose.pick(switchPoints));
  else if (plan.choose.chance(plan.options.crashAtPoint))
    arm(plan, node, plan.choose.chance(0.1) ? amidBroadcast : plan.choose.pick(crashPoints));
  else if (plan.options.processEnds > 0 && plan.choose.chance(plan.options.processEnds)) endProcess(plan, node);
  else crashNow(plan, node, "");
}

/** Stops or kills a node's process. Each peer then sees its connection close, and its address refuse a new one. */
function endProcess(plan: State, node: SimNode): void {
  const { choose, schedule } = plan;
  const { life } = node;
  const isOrderly = choose.chance(0.5);
  if (isOrderly) beginStop(node);
  schedule.after(isOrderly ? stopMs : 0, () => {
    if (node.life !== life || node.actors === undefined || plan.healed()) return;
    crashNow(plan, node, isOrderly ? "after a stop" : "by a signal");
    announceEnd(schedule, node, plan.nodes, () => choose.next() * noticeMs);
  });
}

/** Crashes all nodes, at once or one after the other. */
function crashAll(plan: State): void {
  const apartMs = plan.choose.pick([0, 20, 400]);
  if (apartMs === 0) plan.tally.allAtOnce++;
  else plan.tally.rolling++;
  const { shutdowns } = plan.options;
  (shutdowns ? shuffled(plan.choose, plan.nodes) : plan.nodes).forEach((node, i) => {
    plan.schedule.after(apartMs * i, () => {
      if (plan.healed()) return;
      if (shutdowns && apartMs > 0) endProcess(plan, node);
      else crashNow(plan, node, "with all");
    });
  });
}

function pauseSometimes(plan: State): void {
  const node = plan.choose.pick(plan.nodes);
  const ms = plan.choose.next() * plan.options.pauseMs;
  plan.tally.pauses++;
  if (node.actors?.consensus.core.role.kind === "leader") plan.tally.leadersPaused++;
  if (ms > plan.options.electionTicksMax * plan.options.tickMs) plan.tally.longPauses++;
  plan.tell(node, `pauses for ${ms.toFixed(0)} ms`);
  plan.pausedUntil[node.slot] = Math.max(plan.pausedUntil[node.slot] ?? 0, plan.schedule.now() + ms);
}

function jumpClocks(plan: State): void {
  const node = plan.choose.pick(plan.nodes);
  plan.tally.jumps++;
  const ticks = plan.choose.between(1, jumpTicksMax);
  plan.tell(node, `its clock jumps ${ticks} ticks`);
  for (let tick = 0; tick < ticks; tick++) tickNow(node);
}

function crashNow(plan: State, node: SimNode, why: string): void {
  if (node.actors === undefined) return;
  plan.tally.crashes++;
  disarm(plan, node);
  const fate = node.disk.crash(node.actors.log.writes, plan.choose);
  noteStanding(plan, node);
  if (fate !== "nothing pending") plan.tally.syncing++;
  if (fate === "torn") plan.tally.torn++;
  if (fate === "all kept") plan.tally.keptUntold++;
  plan.tell(node, `crashes ${why}${fate === "nothing pending" ? "" : `, its sync ${fate}`}`);
  crash(node);
  const downMs = 1 + plan.choose.next() * plan.options.downMs;
  if (downMs <= 2) plan.tally.quick++;
  plan.schedule.after(downMs, () => {
    if (node.actors === undefined) plan.start(node);
  });
}

function noteStanding(plan: State, { actors }: SimNode): void {
  const core = actors?.consensus.core;
  if (core === undefined) return;
  if (core.role.kind === "leader") plan.tally.leaders++;
  if (core.role.kind === "candidate") plan.tally.candidates++;
  if (core.lock !== undefined && core.lock.index > commitIndexOf(core)) plan.tally.locked++;
}

function arm(plan: State, node: SimNode, point: string): void {
  disarm(plan, node);
  plan.targets[node.slot] = point;
  plan.armed++;
  plan.schedule.after(patienceMs, () => {
    if (plan.targets[node.slot] === point && !plan.healed()) crashNow(plan, node, "after all");
  });
}

function disarm(plan: State, { slot }: SimNode): void {
  if (plan.targets[slot] !== undefined) plan.armed--;
  plan.targets[slot] = undefined;
}

function hit(plan: State, node: SimNode, point: string): void {
  plan.pointsHit.set(point, (plan.pointsHit.get(point) ?? 0) + 1);
  crashNow(plan, node, point);
}

/** Does something again and again, on average every `ms`, until the faults end. */
function every(plan: State, ms: number, act: () => void): void {
  if (ms === 0) return;
  plan.schedule.after(ms * (0.2 + 1.6 * plan.choose.next()), () => {
    if (plan.healed()) return;
    act();
    every(plan, ms, act);
  });
}
