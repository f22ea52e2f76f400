/**
 * The network between nodes. On each directed link it loses, delays, duplicates, replays, damages or blocks frames. Once healed it delivers
 * everything in order and quickly.
 */
import type { Options } from "./options.ts";
import type { Random } from "./random.ts";
import type { Schedule } from "./schedule.ts";

/** Effect of a cut: frames are lost, or held until it ends. */
export type CutMode = "lose" | "hold";

export type Network = {
  /** Sends a frame from one slot to another. */
  readonly send: (from: number, to: number, frame: Uint8Array) => void;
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
  /** Dropped because the sender's queue was full. */
  full: number;
};

export type Link = { readonly from: number; readonly to: number };

type Surroundings = {
  readonly slots: number;
  readonly options: Options;
  readonly choose: Random;
  readonly schedule: Schedule;
  readonly arrive: (from: number, to: number, frame: Uint8Array) => void;
};

/** Frames that the network remembers for replays. */
const remembered = 256;
/** A frame that would wait longer than this is dropped: the sender's queue is full. */
const queueMs = 2_000;
/** The longest delay of any frame. */
const delayMsMax = 5_000;

type State = Surroundings & {
  /** By link: how many cuts lose its frames, and how many hold them. */
  readonly losing: Uint16Array;
  readonly holding: Uint16Array;
  readonly held: Map<number, Uint8Array[]>;
  readonly lastArrival: Float64Array;
  /** Where frames overtake each other: nothing waits for these. */
  readonly latest: Float64Array;
  readonly busyUntil: Float64Array;
  readonly past: { readonly from: number; readonly to: number; readonly frame: Uint8Array }[];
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
    lastArrival: new Float64Array(links),
    latest: new Float64Array(links),
    busyUntil: new Float64Array(links),
    past: [],
    sent: 0,
    delayedUntilMs: 0,
    exiled: undefined,
    broken: new Set(),
    bursts: undefined,
    tally: emptyTally(),
  };
  return {
    send: (from, to, frame) => send(net, from, to, frame),
    cut: (cut, mode) => {
      const counts = mode === "lose" ? net.losing : net.holding;
      for (const { from, to } of cut) counts[from * net.slots + to] = (counts[from * net.slots + to] ?? 0) + 1;
    },
    restore: (cut, mode) => restore(net, cut, mode),
    heal: (gone) => {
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
    full: 0,
  };
}

function staysCut({ broken, slots }: State, exiled: ReadonlySet<number>, from: number, to: number): boolean {
  return exiled.has(from) || exiled.has(to) || broken.has(from * slots + to);
}

function send(net: State, from: number, to: number, frame: Uint8Array): void {
  net.tally.frames++;
  if (net.exiled !== undefined) {
    if (staysCut(net, net.exiled, from, to)) net.tally.lost++;
    else inOrder(net, from, to, frame, nextBurst(net, from, to) + 0.1 + 2 * net.choose.next());
    return;
  }
  if (net.options.replay > 0) remember(net, from, to, frame);
  const link = from * net.slots + to;
  if ((net.losing[link] ?? 0) > 0 || net.choose.chance(net.options.loss)) {
    net.tally.lost++;
    return;
  }
  if ((net.holding[link] ?? 0) > 0) {
    net.tally.held++;
    const queue = net.held.get(link);
    if (queue === undefined) net.held.set(link, [frame]);
    else queue.push(frame);
    return;
  }
  fly(net, from, to, frame);
  if (net.choose.chance(net.options.duplicate)) {
    net.tally.doubled++;
    fly(net, from, to, frame);
  }
  if (net.choose.chance(net.options.replay)) replay(net);
}

function nextBurst({ bursts, schedule, slots }: State, from: number, to: number): number {
  if (bursts === undefined) return schedule.now();
  const phaseMs = bursts.phasesMs[from * slots + to] ?? 0;
  return phaseMs + bursts.everyMs * Math.ceil((schedule.now() - phaseMs) / bursts.everyMs);
}

function remember(net: State, from: number, to: number, frame: Uint8Array): void {
  net.past[net.sent++ % remembered] = { from, to, frame };
}

function replay(net: State): void {
  if (net.past.length === 0) return;
  net.tally.replayed++;
  const { from, to, frame } = net.choose.pick(net.past);
  fly(net, from, to, frame);
}

function fly(net: State, from: number, to: number, whole: Uint8Array): void {
  const frame = net.choose.chance(net.options.corrupt) ? damage(net, whole) : whole;
  const link = from * net.slots + to;
  let delay = net.options.distanceMs - Math.log(1 - net.choose.next()) * net.options.delayMs;
  if (net.choose.chance(net.options.heavyTail)) {
    net.tally.late++;
    delay = Math.min(delay * 100, delayMsMax);
  }
  let time = net.schedule.now() + delay;
  if (net.options.bandwidth > 0) {
    const start = Math.max(net.schedule.now(), net.busyUntil[link] ?? 0);
    if (start - net.schedule.now() > queueMs) {
      net.tally.lost++;
      net.tally.full++;
      return;
    }
    net.busyUntil[link] = start + frame.length / net.options.bandwidth;
    time += (net.busyUntil[link] ?? 0) - net.schedule.now();
  }
  if (net.options.reorder) {
    if (time < (net.latest[link] ?? 0)) net.tally.overtaking++;
    else net.latest[link] = time;
    plan(net, from, to, frame, time);
  } else inOrder(net, from, to, frame, time);
}

/** As over one TCP connection. */
function inOrder(net: State, from: number, to: number, frame: Uint8Array, time: number): void {
  const link = from * net.slots + to;
  const at = Math.max(time, net.lastArrival[link] ?? 0);
  net.lastArrival[link] = at;
  plan(net, from, to, frame, at);
}

function plan(net: State, from: number, to: number, frame: Uint8Array, time: number): void {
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
  for (const frame of frames)
    inOrder(net, Math.floor(link / net.slots), link % net.slots, frame, net.schedule.now() + 0.1);
}
