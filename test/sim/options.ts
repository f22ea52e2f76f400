/** Options of a run: sizes, timing, and the strength of each fault. A seed draws them, or a test sets them. */
import { batchCommandsMax } from "../../wire/limits.ts";
import { lies } from "./lying-sources.ts";
import type { Random } from "./random.ts";

/** Times are virtual milliseconds, probabilities in [0, 1]; 0 turns a fault off. */
export type Options = {
  readonly nodes: number;
  readonly clients: number;
  /** Commands that clients send while faults last. */
  readonly commands: number;
  /** How long faults last. */
  readonly faultMs: number;

  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicksMin: number;
  readonly electionTicksMax: number;
  readonly candidateDelayTicks: number;
  readonly fairnessTicks: number;
  readonly windowBatches: number;
  readonly batchCommandsMax: number;
  readonly chunkCommandsMax: number;
  /** The nodes that vote through the leader. In a mixed cluster, each third one votes to all. */
  readonly throughLeader: "none" | "all" | "mixed";

  /** Whether leaders cut even the smallest batches into parts. Otherwise only the batches of a flood are large enough. */
  readonly inParts: boolean;

  /** Bytes of commands that an applier may have; more wait on the disk. Default: as in real nodes, which no run reaches. */
  readonly applierBytesMax?: number;

  /** N01: of frames. */
  readonly loss: number;
  /** How long each frame is on its way at least. */
  readonly distanceMs: number;
  /** N02: mean of the delay, beyond that. */
  readonly delayMs: number;
  /** N02: of frames that take up to a hundred times as long. */
  readonly heavyTail: number;
  /** N03: whether frames of one link overtake each other. */
  readonly reorder: boolean;
  /** N04: of frames that arrive twice. */
  readonly duplicate: number;
  /** N04: of frames with which an older one of any link arrives again. */
  readonly replay: number;
  /** N11: each direction of each node's link carries between once and twice this rate; 0 for any rate. */
  readonly linkBitsPerSecond: number;
  /** N11: the direction in which one node's link carries only that rate divided by `slowness`. */
  readonly slowLink: "none" | "up" | "down";
  readonly slowness: number;
  /** N12: of frames that arrive with a byte changed, or cut. */
  readonly corrupt: number;
  /** N05-N10, N13, N14: mean time between two cuts, and which kinds there are. */
  readonly cutEveryMs: number;
  readonly cuts: readonly CutKind[];

  /** P01, P02: mean time between two crashes, at whatever moment. */
  readonly crashEveryMs: number;
  /** P01: of crashes, those at a named point between two effects. */
  readonly crashAtPoint: number;
  /** Of crashes, those where only the process ends, so that peers see its connections close. Half of them are orderly stops. */
  readonly processEnds: number;
  /** How long a node stays down at most. */
  readonly downMs: number;
  /** P03, P04: mean time between crashes of all nodes, at once or one after the other. */
  readonly allDownEveryMs: number;
  /** P05, P06: mean time between two pauses, and the longest. */
  readonly pauseEveryMs: number;
  readonly pauseMs: number;

  /** How much a node's clock may run faster or slower: 0.5 is from two thirds to one and a half. */
  readonly drift: number;
  /** Mean time between jumps of a clock: many ticks at once. */
  readonly jumpEveryMs: number;
  /** Mean time from one slip of a wall clock to the next. Each is corrected before the next one. */
  readonly slipEveryMs: number;
  /** Whether clients publish and call a contract that reads the time, so that commands pass the time gate. */
  readonly readsTime: boolean;

  /** Mean time of a sync, and of syncs those that take a hundred times as long (D15). */
  readonly syncMs: number;
  readonly slowSync: number;
  /** D06, D14: of syncs that fail; the node then stops. */
  readonly failSync: number;

  /** Of answers and commands, between clients and nodes, that are lost. */
  readonly clientLoss: number;
  /** Of new commands, those that reach any node instead of the one that their client has chosen. */
  readonly detour: number;
  /** Processes that share each client's key. */
  readonly processes: number;
  /** Mean time between two restarts of a client's process. */
  readonly clientRestartEveryMs: number;
  /** Above 0, clients sign batches on threads, which take up to this long. */
  readonly signMsMax: number;
  /** C05: of sends that are batches with a forged command among good ones. */
  readonly badBatch: number;
  /** C07: commands that come all at once in the middle. */
  readonly burst: number;
  /** One client sends a command this often, without waiting for answers. */
  readonly steadyEveryMs: number;
  /**
   * Above 0, the run is a flood: each client keeps so many commands in flight, and f nodes die at its end. Nodes and clients then have
   * the limits of real ones. A flood has no other faults than narrow links.
   */
  readonly floodOpen: number;
  /** Spaces fill each command up to this size. */
  readonly commandBytes: number;
  /** How often a client sends several batches, one shortly after the other. */
  readonly batches: number;
  /** Whether clients' connections behave like TCP: frames keep their order, and a loss breaks the connection. */
  readonly streams: boolean;
  /** Entries after which results may expire; 0 for the number of real nodes, which no run reaches. */
  readonly expiryEntries: number;

  /** Mean time between changes of the validators; 0 for none. */
  readonly changeEveryMs: number;
  /** Mean time between partitions of the present validators and all other nodes, in runs with changes. */
  readonly formerCutEveryMs: number;

  /** Entries between two checkpoints that validators report; 0 for no reports. It must exceed the number of validators. */
  readonly checkpointEvery: number;
  /** Nodes restart with an interval that is so much longer, or shorter if negative. `checkpointEvery` is the shorter of the two. */
  readonly intervalChange: number;
  /** Of checkpoints, those whose hash takes a hundred times as long. */
  readonly slowHash: number;
  /** Entries that a node keeps when it prunes its log; 0 for all. */
  readonly keepEntries: number;
  /** The lie that f nodes tell to those that catch up (lying-sources.ts); "" for none. */
  readonly sourceLie: string;
  /** A standby's `Ready` takes about so long to arrive. It fetches nothing meanwhile, nor while it waits for other standbys. */
  readonly readyStallMs?: number;

  /** Whether up to f nodes stay cut off in the heal phase. */
  readonly coreOnly: boolean;
  /** When the other faults end, each link delivers only this often, until a command is answered. */
  readonly burstEveryMs: number;
  /** Links that stay broken when the other faults end, such that a hub remains. Not in runs with changes of the members or pruning. */
  readonly brokenLinks: "none" | "bothWays" | "oneWay";
  /**
   * Whether an operator stops all nodes in a random order: in place of rolling crashes, and once more next to the links that stay broken.
   * After that last stop, only a quorum may return.
   */
  readonly shutdowns: boolean;
  /** Whether all nodes are restarted at the end, and must still have everything they answered (L8). */
  readonly totalRestart: boolean;
};

/** N05 in three modes, N06, N07 in two, N08, N09, N10, N13, N14. */
export type CutKind =
  | "halves"
  | "groups"
  | "isolate"
  | "oneWay"
  | "ring"
  | "bridge"
  | "clog"
  | "swizzle"
  | "flap"
  | "leader"
  | "partialHeal";

const cutKinds: readonly CutKind[] = [
  "halves",
  "groups",
  "isolate",
  "oneWay",
  "ring",
  "bridge",
  "clog",
  "swizzle",
  "flap",
  "leader",
  "partialHeal",
];

/** No faults, four nodes. */
export const calm: Options = {
  nodes: 4,
  clients: 1,
  commands: 10,
  faultMs: 2_000,
  tickMs: 20,
  heartbeatTicks: 5,
  electionTicksMin: 20,
  electionTicksMax: 40,
  candidateDelayTicks: 2,
  fairnessTicks: 200,
  windowBatches: 3,
  batchCommandsMax: 4,
  chunkCommandsMax: 5,
  throughLeader: "none",
  inParts: false,
  loss: 0,
  distanceMs: 0.1,
  delayMs: 1,
  heavyTail: 0,
  reorder: false,
  duplicate: 0,
  replay: 0,
  linkBitsPerSecond: 0,
  slowLink: "none",
  slowness: 10,
  corrupt: 0,
  cutEveryMs: 0,
  cuts: [],
  crashEveryMs: 0,
  crashAtPoint: 0,
  processEnds: 0,
  downMs: 800,
  allDownEveryMs: 0,
  pauseEveryMs: 0,
  pauseMs: 0,
  drift: 0,
  jumpEveryMs: 0,
  slipEveryMs: 0,
  readsTime: false,
  syncMs: 1,
  slowSync: 0,
  failSync: 0,
  clientLoss: 0,
  detour: 1,
  processes: 1,
  clientRestartEveryMs: 0,
  signMsMax: 0,
  badBatch: 0,
  burst: 0,
  steadyEveryMs: 0,
  floodOpen: 0,
  commandBytes: 0,
  batches: 0,
  streams: false,
  expiryEntries: 0,
  changeEveryMs: 0,
  formerCutEveryMs: 0,
  checkpointEvery: 0,
  intervalChange: 0,
  slowHash: 0,
  keepEntries: 0,
  sourceLie: "",
  coreOnly: false,
  burstEveryMs: 0,
  brokenLinks: "none",
  shutdowns: false,
  totalRestart: false,
};

/** The default timers of a real node. */
export const realTimers = {
  tickMs: 10,
  heartbeatTicks: 10,
  electionTicksMin: 100,
  electionTicksMax: 200,
  candidateDelayTicks: 5,
  fairnessTicks: 1_500,
} as const;

export function isFlood({ floodOpen }: Options): boolean {
  return floodOpen > 0;
}

/** Of the seeds. */
const floodPart = 1 / 8;

/** Other given options than a size of at least four nodes rule a flood out, unless they ask for one with `floodOpen`. */
export function drawOptions(choose: Random, given: Partial<Options> = {}): Options {
  const faults = swarm(choose, given);
  const mayFlood = Object.keys(given).every((name) => name === "nodes") && (given.nodes ?? 4) >= 4;
  const floods = mayFlood ? choose.chance(floodPart) : (given.floodOpen ?? 0) > 0;
  return floods ? { ...drawFlood(choose), ...given } : faults;
}

/** Commands are large, so that few of them fill a link. Many small ones would take a run minutes. */
function drawFlood(choose: Random): Options {
  const clients = choose.pick([1, 16, 4, 24, 16, 32]);
  return {
    ...calm,
    ...realTimers,
    ...orderly,
    nodes: choose.pick([4, 4, 7, 5]),
    clients,
    commands: 0,
    floodOpen: Math.ceil(choose.between(16, 64) / clients),
    commandBytes: choose.pick([60_000, choose.between(10_000, 60_000)]),
    faultMs: choose.between(4_000, 9_000),
    linkBitsPerSecond: choose.between(4e6, 16e6),
    slowLink: choose.pick(["none", "up", "down"] as const),
    slowness: choose.between(4, 20),
    distanceMs: choose.pick([0.5, 10]),
    processEnds: 0.5,
    windowBatches: 4,
    batchCommandsMax,
    chunkCommandsMax: batchCommandsMax,
    throughLeader: choose.pick(["none", "all"] as const),
    inParts: choose.chance(0.25),
  };
}

/** Swarm testing: each fault is on with p = 1/2, then its strength is drawn. */
function swarm(choose: Random, given: Partial<Options>): Options {
  const maybe = (draw: () => number): number => (choose.chance(0.5) ? draw() : 0);
  const upTo = (most: number) => (): number => choose.next() * most;
  const from = (least: number, most: number) => (): number => choose.between(least, most);
  const drawn: Options = {
    ...calm,
    nodes: choose.pick([4, 1, 4, 5, 4, 6, 4, 7, 2, 4, 3, 10, 5, 7, 13, 4]),
    clients: choose.pick([1, 2, 3, 1, 2, 8]),
    commands: choose.between(5, 40),
    faultMs: choose.between(1_000, 5_000),
    heartbeatTicks: choose.pick([5, 2, 8]),
    candidateDelayTicks: choose.pick([2, 1, 5]),
    fairnessTicks: choose.pick([200, 60]),
    windowBatches: choose.pick([3, 1, 8]),
    batchCommandsMax: choose.pick([4, 1, 16]),
    chunkCommandsMax: choose.pick([5, 1, 20]),
    loss: maybe(upTo(0.3)),
    delayMs: 1 + maybe(upTo(40)),
    heavyTail: maybe(upTo(0.05)),
    reorder: choose.chance(0.5),
    duplicate: maybe(upTo(0.5)),
    replay: maybe(upTo(0.2)),
    linkBitsPerSecond: maybe(from(50_000, 5_000_000)),
    corrupt: maybe(upTo(0.1)),
    cutEveryMs: maybe(from(150, 1_500)),
    cuts: cutKinds.filter(() => choose.chance(0.5)),
    crashEveryMs: maybe(from(60, 1_500)),
    crashAtPoint: maybe(upTo(1)),
    downMs: choose.pick([800, 1, 3_000]),
    allDownEveryMs: maybe(from(700, 4_000)),
    pauseEveryMs: maybe(from(200, 2_000)),
    pauseMs: choose.pick([100, 2_000, 10]),
    drift: maybe(upTo(1)),
    jumpEveryMs: maybe(from(200, 2_000)),
    syncMs: choose.pick([1, 0, 10]),
    slowSync: maybe(upTo(0.05)),
    failSync: maybe(upTo(0.02)),
    clientLoss: maybe(upTo(0.3)),
    badBatch: maybe(upTo(0.3)),
    burst: maybe(from(10, 120)),
    coreOnly: choose.chance(0.3),
    totalRestart: choose.chance(0.25),
    changeEveryMs: maybe(from(100, 1_500)),
    formerCutEveryMs: maybe(from(150, 1_500)),
  };
  // Reports are entries too: with too few between two checkpoints, they would never end.
  const validatorsMax = Math.max(7, given.nodes ?? drawn.nodes);
  const catchingUp = {
    checkpointEvery: maybe(from(validatorsMax + 5, validatorsMax + 15)),
    keepEntries: choose.pick([0, 1, 1, 8]),
    sourceLie: choose.chance(0.5) ? choose.pick(Object.keys(lies)) : "",
  };
  const processEnds = maybe(upTo(1));
  const ofClients = {
    detour: choose.pick([1, 0]),
    processes: choose.pick([1, 2, 1, 3]),
    clientRestartEveryMs: maybe(from(100, 1_500)),
  };
  const ofTime = {
    slipEveryMs: maybe(from(400, 2_000)),
    readsTime: choose.chance(0.5),
    expiryEntries: maybe(from(8, 40)),
  };
  const inOrder = {
    steadyEveryMs: maybe(from(60, 300)),
    batches: maybe(from(1, 2)),
    ...(choose.chance(0.4) && orderly),
  };
  const throughLeader = choose.pick(["none", "all", "none", "all", "mixed"] as const);
  const ofCheckpoints = { intervalChange: maybe(from(-9, 9)), slowHash: maybe(upTo(0.5)) };
  const brokenLinks = choose.pick(["none", "bothWays", "oneWay"] as const);
  return {
    ...drawn,
    brokenLinks,
    shutdowns: choose.chance(0.5),
    throughLeader,
    ...catchingUp,
    ...ofCheckpoints,
    processEnds,
    ...ofClients,
    ...ofTime,
    ...inOrder,
    // Longer than the longest election timeout. Large clusters would spend the whole search on pings.
    burstEveryMs: choose.chance(0.15) && (given.nodes ?? drawn.nodes) <= 5 ? choose.between(900, 2_400) : 0,
    inParts: choose.chance(0.5),
    slowLink: choose.pick(["none", "up", "down"] as const),
    slowness: choose.between(4, 20),
    ...given,
  };
}

/** The conditions under which the commands of a client have to keep their order, if nobody lies. */
export const orderly = {
  streams: true,
  detour: 0,
  badBatch: 0,
  processes: 1,
  clientRestartEveryMs: 0,
  changeEveryMs: 0,
} as const;

/** Variants of a run's options with one fault less each, for the shrinker. */
export function milder(options: Options): Options[] {
  const off: Partial<Options>[] = [
    { throughLeader: "none" },
    { inParts: false },
    { loss: 0 },
    { delayMs: calm.delayMs },
    { heavyTail: 0 },
    { reorder: false },
    { duplicate: 0 },
    { replay: 0 },
    ...(isFlood(options) ? [{ floodOpen: Math.ceil(options.floodOpen / 2) }] : [{ linkBitsPerSecond: 0 }]),
    { slowLink: "none" },
    { corrupt: 0 },
    { cutEveryMs: 0, cuts: [] },
    { crashEveryMs: 0 },
    { crashAtPoint: 0 },
    { processEnds: 0 },
    { allDownEveryMs: 0 },
    { pauseEveryMs: 0 },
    { drift: 0 },
    { jumpEveryMs: 0 },
    { slowSync: 0 },
    { failSync: 0 },
    { clientLoss: 0 },
    { processes: 1 },
    { clientRestartEveryMs: 0 },
    { signMsMax: 0 },
    { badBatch: 0 },
    { burst: 0 },
    { steadyEveryMs: 0 },
    { batches: 0 },
    { slipEveryMs: 0 },
    { readsTime: false },
    { expiryEntries: 0 },
    { changeEveryMs: 0 },
    { formerCutEveryMs: 0 },
    { checkpointEvery: 0 },
    { intervalChange: 0 },
    { slowHash: 0 },
    { keepEntries: 0 },
    { sourceLie: "" },
    { coreOnly: false },
    { burstEveryMs: 0 },
    { brokenLinks: "none" },
    { shutdowns: false },
    { totalRestart: false },
    { clients: 1 },
    { commands: 0 },
    { commands: Math.floor(options.commands / 2) },
    { commands: Math.max(0, options.commands - 1) },
    { faultMs: Math.ceil(options.faultMs / 2) },
    ...[1, 2, 3, 4, 5, 7].filter((nodes) => nodes < options.nodes).map((nodes) => ({ nodes })),
    { windowBatches: 1 },
    { batchCommandsMax: 1 },
    ...options.cuts.map((kind) => ({ cuts: options.cuts.filter((one) => one !== kind) })),
  ];
  const text = JSON.stringify(options);
  return off.map((change) => ({ ...options, ...change })).filter((one) => JSON.stringify(one) !== text);
}
