/**
 * The network between nodes. A frame first passes the links of both nodes (node-links.ts). Then the network loses, delays, duplicates,
 * replays, damages or blocks it. Once healed it delivers everything quickly, and in the order of its connection.
 */
import type { Bulk } from "../../actors/sender/bulk.ts";
import type { NodeLinks } from "./node-links.ts";
import type { Options } from "./options.ts";
import type { Random } from "./random.ts";
import type { Schedule } from "./schedule.ts";

/** Effect of a cut: frames are lost, or held until it ends. */
export type CutMode = "lose" | "hold";

export type Network = {
  /** Sends a frame from one slot to another. Bulk has a connection of its own. */
  readonly send: (from: number, to: number, frame: Uint8Array, bulk: Bulk | undefined) => void;
  /** Cuts links until `restore` is called for the same ones. Cuts add up. */
  readonly cut: (links: readonly Link[], mode: CutMode) => void;
  readonly restore: (links: readonly Link[], mode: CutMode) => void;
  /** Ends all faults, except for slots that stay cut off. */
  readonly heal: (exiled: ReadonlySet<number>) => void;
  /** After `heal`: these links lose all frames, and those of an earlier call work again. */
  readonly keepBroken: (links: readonly Link[]) => void;
  /** After `heal`: each link delivers only this often, at a moment of its own. 0 ends that. */
  readonly keepBursts: (everyMs: number) => void;
  /** False if a cut or exile stops all frames from one slot to another. */
  readonly reaches: (from: number, to: number) => boolean;
  /** When the last frame arrives that was sent before `heal`. Until then, a link may still be stalled behind it. */
  readonly delayedUntilMs: () => number;
  readonly tally: NetworkTally;
};

/** Frames by what happened to them. */
export type NetworkTally = {
  frames: number;
  lost: number;
  delivered: number;
  doubled: number;
  replayed: number;
  damaged: number;
  /** Delayed up to a hundred times as long. */
  late: number;
  /** Arrived before one that was sent earlier on the same link. */
  overtaking: number;
  held: number;
  /** Times that held frames arrived all at once. */
  bursts: number;
  /** Waited in the nodes' links for longer than an election timeout. */
  queued: number;
  /** Arrived before bulk that had left earlier, although each connection keeps its order. */
  bulkOvertaken: number;
};

export type Link = { readonly from: number; readonly to: number };

type Surroundings = {
  readonly slots: number;
  readonly options: Options;
  readonly choose: Random;
  readonly schedule: Schedule;
  readonly links: NodeLinks;
  readonly onCarried: (from: number, to: number, frame: Uint8Array, sentMs: number) => void;
  readonly arrive: (from: number, to: number, frame: Uint8Array) => void;
};

/** Frames that the network remembers for replays. */
const remembered = 256;
/** The longest delay of any frame. */
const delayMsMax = 5_000;

type Sent = Link & { readonly frame: Uint8Array; readonly isBulk: boolean };

type State = Surroundings & {
  /** By link: how many cuts lose its frames, and how many hold them. */
  readonly losing: Uint16Array;
  readonly holding: Uint16Array;
  readonly held: Map<number, Sent[]>;
  /** By connection: two for each link. */
  readonly lastArrival: Float64Array;
  /** Where frames overtake each other: nothing waits for these. */
  readonly latest: Float64Array;
  readonly past: Sent[];
  sent: number;
  delayedUntilMs: number;
  exiled: ReadonlySet<number> | undefined;
  /** The links that stay broken after the other faults. */
  broken: ReadonlySet<number>;
  /** By link, the moment within each period at which it delivers. */
  bursts: { readonly everyMs: number; readonly phasesMs: Float64Array } | undefined;
  readonly tally: NetworkTally;
};

export function createNetwork(around: Surroundings): Network {
  const links = around.slots * around.slots;
  const net: State = {
    ...around,
    losing: new Uint16Array(links),
    holding: new Uint16Array(links),
    held: new Map(),
    lastArrival: new Float64Array(2 * links),
    latest: new Float64Array(links),
    past: [],
    sent: 0,
    delayedUntilMs: 0,
    exiled: undefined,
    broken: new Set(),
    bursts: undefined,
    tally: emptyTally(),
  };
  return {
    send: (from, to, frame, bulk) => send(net, { from, to, frame, isBulk: bulk !== undefined }, bulk),
    cut: (cut, mode) => {
      const counts = mode === "lose" ? net.losing : net.holding;
      for (const { from, to } of cut) counts[from * net.slots + to] = (counts[from * net.slots + to] ?? 0) + 1;
    },
    restore: (cut, mode) => restore(net, cut, mode),
    heal: (gone) => {
      if (net.exiled === undefined) net.delayedUntilMs = Math.max(net.delayedUntilMs, net.links.widen());
      net.exiled = gone;
      for (const link of [...net.held.keys()]) letGo(net, link);
    },
    keepBroken: (broken) => {
      net.broken = new Set(broken.map(({ from, to }) => from * net.slots + to));
    },
    keepBursts: (everyMs) => {
      const drawPhases = () => Float64Array.from({ length: links }, () => everyMs * net.choose.next());
      net.bursts = everyMs === 0 ? undefined : { everyMs, phasesMs: drawPhases() };
    },
    reaches: (from, to) => {
      if (net.exiled !== undefined) return !staysCut(net, net.exiled, from, to);
      const link = from * net.slots + to;
      return (net.losing[link] ?? 0) === 0 && (net.holding[link] ?? 0) === 0;
    },
    delayedUntilMs: () => net.delayedUntilMs,
    tally: net.tally,
  };
}

function emptyTally(): NetworkTally {
  return {
    frames: 0,
    lost: 0,
    delivered: 0,
    doubled: 0,
    replayed: 0,
    damaged: 0,
    late: 0,
    overtaking: 0,
    held: 0,
    bursts: 0,
    queued: 0,
    bulkOvertaken: 0,
  };
}

function staysCut({ broken, slots }: State, exiled: ReadonlySet<number>, from: number, to: number): boolean {
  return exiled.has(from) || exiled.has(to) || broken.has(from * slots + to);
}

function send(net: State, sent: Sent, bulk: Bulk | undefined): void {
  const { schedule, options, tally } = net;
  const sentMs = schedule.now();
  const leave = (): void => {
    if (schedule.now() - sentMs > options.electionTicksMin * options.tickMs) tally.queued++;
    net.onCarried(sent.from, sent.to, sent.frame, sentMs);
    route(net, sent);
  };
  tally.frames++;
  net.links.betweenNodes(sent.from, sent.to, sent.frame.length, leave, bulk);
}

function route(net: State, sent: Sent): void {
  const { from, to } = sent;
  if (net.exiled !== undefined) {
    if (staysCut(net, net.exiled, from, to)) net.tally.lost++;
    else inOrder(net, sent, nextBurst(net, from, to) + 0.1 + 2 * net.choose.next());
    return;
  }
  if (net.options.replay > 0) net.past[net.sent++ % remembered] = sent;
  const link = from * net.slots + to;
  if ((net.losing[link] ?? 0) > 0 || net.choose.chance(net.options.loss)) {
    net.tally.lost++;
    return;
  }
  if ((net.holding[link] ?? 0) > 0) {
    net.tally.held++;
    const queue = net.held.get(link);
    if (queue === undefined) net.held.set(link, [sent]);
    else queue.push(sent);
    return;
  }
  fly(net, sent);
  if (net.choose.chance(net.options.duplicate)) {
    net.tally.doubled++;
    fly(net, sent);
  }
  if (net.choose.chance(net.options.replay)) replay(net);
}

function nextBurst({ bursts, schedule, slots }: State, from: number, to: number): number {
  if (bursts === undefined) return schedule.now();
  const phaseMs = bursts.phasesMs[from * slots + to] ?? 0;
  return phaseMs + bursts.everyMs * Math.ceil((schedule.now() - phaseMs) / bursts.everyMs);
}

function replay(net: State): void {
  if (net.past.length === 0) return;
  net.tally.replayed++;
  fly(net, net.choose.pick(net.past));
}

function fly(net: State, whole: Sent): void {
  const sent = net.choose.chance(net.options.corrupt) ? { ...whole, frame: damage(net, whole.frame) } : whole;
  const link = sent.from * net.slots + sent.to;
  let delay = net.options.distanceMs - Math.log(1 - net.choose.next()) * net.options.delayMs;
  if (net.choose.chance(net.options.heavyTail)) {
    net.tally.late++;
    delay = Math.min(delay * 100, delayMsMax);
  }
  const time = net.schedule.now() + delay;
  if (net.options.reorder) {
    if (time < (net.latest[link] ?? 0)) net.tally.overtaking++;
    else net.latest[link] = time;
    plan(net, sent, time);
  } else inOrder(net, sent, time);
}

/** As over one TCP connection. */
function inOrder(net: State, sent: Sent, time: number): void {
  const main = 2 * (sent.from * net.slots + sent.to);
  const connection = sent.isBulk ? main + 1 : main;
  const at = Math.max(time, net.lastArrival[connection] ?? 0);
  if (!sent.isBulk && at < (net.lastArrival[main + 1] ?? 0)) net.tally.bulkOvertaken++;
  net.lastArrival[connection] = at;
  plan(net, sent, at);
}

function plan(net: State, { from, to, frame }: Sent, time: number): void {
  if (net.exiled === undefined) net.delayedUntilMs = Math.max(net.delayedUntilMs, time);
  net.schedule.at(time, () => {
    if (net.exiled?.has(to)) return;
    net.tally.delivered++;
    net.arrive(from, to, frame);
  });
}

function damage(net: State, frame: Uint8Array): Uint8Array {
  net.tally.damaged++;
  const damaged = frame.slice();
  const at = net.choose.between(0, damaged.length - 1);
  switch (net.choose.between(0, 3)) {
    case 0:
      return damaged.subarray(0, at);
    case 1:
      damaged[at] = net.choose.between(0, 255);
      return damaged;
    case 2:
      damaged.fill(0, at, at + 16);
      return damaged;
    default:
      damaged[at] = (damaged[at] ?? 0) ^ (1 << net.choose.between(0, 7));
      return damaged;
  }
}

function restore(net: State, links: readonly Link[], mode: CutMode): void {
  const counts = mode === "lose" ? net.losing : net.holding;
  for (const { from, to } of links) {
    const link = from * net.slots + to;
    counts[link] = Math.max(0, (counts[link] ?? 0) - 1);
    if (mode === "hold" && counts[link] === 0) letGo(net, link);
  }
}

/** Delivers all frames held on a link in one burst. */
function letGo(net: State, link: number): void {
  const frames = net.held.get(link) ?? [];
  net.held.delete(link);
  if (frames.length > 1) net.tally.bursts++;
  for (const sent of frames) inOrder(net, sent, net.schedule.now() + 0.1);
}
