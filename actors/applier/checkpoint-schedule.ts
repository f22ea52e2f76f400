/**
 * Decides at which log indexes a node or a gateway makes its checkpoints.
 *
 * Rule  a checkpoint follows the one before after the interval: later if that state was large, and sooner after enough gas. The count
 *       begins again at each agreed checkpoint, also at one that this replica has missed. So replicas with equal intervals
 *       get in step.
 */
import { gasAt, type RecentGas, recordGas } from "./recent-gas.ts";

/** The index of a checkpoint, and the length of its snapshot. */
export type Place = { readonly index: number; readonly size: number };

/** `size` is a lower bound while the state is encoded. `isBounded` is true if the rules there bound the distance to the next checkpoint. */
export type Point = { readonly index: number; size: number; readonly isBounded: boolean };

export type Schedule = {
  /** The least number of entries between two checkpoints. */
  every: number;
  /** The checkpoint from which entries and gas are counted. */
  from: Point;
  /** The index of the next checkpoint; while a state is being encoded, its lowest possible index. */
  next: number;
  /** The gas of the entries since `from`, and the amount at which the next checkpoint is due; a lower bound like `next`. */
  gas: number;
  gasDue: number;
  readonly recentGas: RecentGas;
  /** The index of an additional checkpoint. It moves no later one unless validators agree on it. */
  extra: number | undefined;
  /** The index of the last agreed checkpoint. */
  agreedAt: number;
  /** That checkpoint if this replica began none there. Its size is an estimate until its manifest arrives. */
  missed: Point | undefined;
  /** This replica's checkpoints after `agreedAt`, the newest last. `isCounted` is true if the count has led through it to `from`. */
  begun: (Point & { isCounted: boolean })[];
  /** True if a validator has reported a checkpoint after `agreedAt` that is not among those. */
  isSplit: boolean;
  /** True once this replica has missed an agreed checkpoint although it had begun others. */
  wasOutOfStep: boolean;
};

/** A state above this size takes long to encode: for each `bytesPerEntry` above it, the next checkpoint is one entry later. */
const quickBytes: number = 4 * 1024 * 1024;
const bytesPerEntry = 16;
/** From rules 3 on, the delay ends after this many entries, or when they take about as much room as the state, if that is later. */
const delayEntriesMax = 100_000;
const logBytesPerEntry = 256;
/**
 * Gas between two checkpoints: about five seconds of work, in which validators can agree on the first one. Each byte of the state
 * adds a few times the cost of encoding it.
 */
export const gasBetweenMin = 1_000_000_000;
const gasPerByte = 8;
/** At the shortest interval, this covers more entries than a flood puts between a checkpoint and its reports. */
const begunMax = 4096;
/** After this many checkpoints without agreement, validators that are out of step no longer wait for one. */
const unagreedMax = 3;

export function createSchedule(every: number, from: Point): Schedule {
  return {
    every,
    from,
    next: nextAfter(every, from),
    gas: 0,
    gasDue: gasDueAfter(from),
    recentGas: new Map(),
    extra: undefined,
    agreedAt: from.index,
    missed: undefined,
    begun: [],
    isSplit: false,
    wasOutOfStep: false,
  };
}

function nextAfter(every: number, { index, size, isBounded }: Point): number {
  const delay = Math.max(0, size - quickBytes) / bytesPerEntry;
  const delayMax = isBounded ? Math.max(delayEntriesMax, size / logBytesPerEntry) : delay;
  return index + every + Math.ceil(Math.min(delay, delayMax));
}

function gasDueAfter({ size }: Place): number {
  return gasBetweenMin + gasPerByte * size;
}

function planNext(schedule: Schedule): void {
  const { every, from, extra = Number.POSITIVE_INFINITY } = schedule;
  schedule.next = Math.min(nextAfter(every, from), extra);
  schedule.gasDue = gasDueAfter(from);
}

export function addGas(schedule: Schedule, index: number, gas: number): void {
  if (gas === 0) return;
  schedule.gas += gas;
  recordGas(schedule.recentGas, index, gas);
}

/** True if a checkpoint follows the entry at `applied`. To be called after `keepPace`. */
export function isCheckpointDue({ next, gas, gasDue }: Schedule, applied: number): boolean {
  return applied === next || gas >= gasDue;
}

function endsCount({ every, from, gas }: Schedule, index: number): boolean {
  return index === nextAfter(every, from) || gas >= gasDueAfter(from);
}

/** Records the checkpoint that is due. Returns the point for `setSize`. */
export function addBegun(schedule: Schedule, due: Point): Point {
  const point = { ...due, isCounted: endsCount(schedule, due.index) };
  const isStuck = schedule.isSplit && schedule.begun.length >= unagreedMax;
  schedule.extra = isStuck ? meetingAfter(schedule, point.index) : undefined;
  if (schedule.begun.push(point) > begunMax) schedule.begun.shift();
  if (point.isCounted) {
    schedule.from = point;
    schedule.gas = 0;
  }
  planNext(schedule);
  return point;
}

/**
 * An index that replicas share even if their counts differ: too many may be out of step for any agreement. Steps are the interval times
 * a power of two, so a longer step ends where shorter ones do. They add at most one checkpoint to two.
 */
function meetingAfter({ every, from, agreedAt }: Schedule, index: number): number {
  let step = every;
  while (step < 2 * (nextAfter(every, from) - from.index)) step *= 2;
  return index + step - ((index - agreedAt) % step);
}

export function setSize(schedule: Schedule, point: Point, size: number): void {
  point.size = size;
  planNext(schedule);
}

/** To be called with the index of each state that a validator reports. */
export function addReported(schedule: Schedule, reported: number): void {
  schedule.isSplit ||= reported > schedule.agreedAt && !schedule.begun.some(({ index }) => index === reported);
}

/** Records a newly agreed checkpoint. Returns it if the replica is out of step, and has to `countFrom` it. */
export function addAgreed(schedule: Schedule, index: number, isBounded: boolean): Point | undefined {
  const { begun, from } = schedule;
  const own = begun.find((point) => point.index === index);
  const isForgotten = begun.length === begunMax && begun.every((point) => point.index > index);
  schedule.extra = begun.length === 0 ? extraAfterMiss(schedule, index) : undefined;
  schedule.wasOutOfStep ||= own === undefined && begun.length > 0;
  schedule.agreedAt = index;
  schedule.begun = begun.filter((point) => point.index > index);
  schedule.isSplit = false;
  schedule.missed =
    own !== undefined || isForgotten ? undefined : { index, size: (begun.at(-1) ?? from).size, isBounded };
  planNext(schedule);
  return own?.isCounted === false ? own : schedule.missed;
}

/**
 * Each miss would postpone the checkpoint of a replica with a longer interval, so it keeps the one that it has planned. If that has
 * failed before, it moves it to where the validators' last distance leads.
 */
function extraAfterMiss({ next, agreedAt, wasOutOfStep }: Schedule, missedAt: number): number {
  const distance = missedAt - agreedAt;
  return wasOutOfStep ? missedAt + distance * Math.ceil((next - missedAt) / distance) : next;
}

/**
 * Counts the applied entries again, from an agreed checkpoint. If further checkpoints have passed since, their sizes are estimates, and the
 * next agreement corrects a wrong result.
 */
export function countFrom(schedule: Schedule, agreed: Point, applied: number): void {
  const own = new Map(schedule.begun.map((point) => [point.index, point]));
  for (const point of schedule.begun) point.isCounted = false;
  // The distances after a large state vary, so an additional checkpoint would meet none of the validators'.
  if (agreed.size > quickBytes) schedule.extra = undefined;
  schedule.from = agreed;
  schedule.gas = 0;
  for (let index = agreed.index + 1; index <= applied; index++) {
    schedule.gas += gasAt(schedule.recentGas, index);
    if (!endsCount(schedule, index)) continue;
    schedule.from = own.get(index) ?? { ...schedule.from, index };
    schedule.gas = 0;
  }
  planNext(schedule);
}

/**
 * For a gateway, which does not know the validators' interval: takes it from two of their checkpoints. If they skipped one in between,
 * the interval is too long, and the next miss corrects it.
 */
export function learnInterval(schedule: Schedule, before: Place, missedAt: number): void {
  const every = missedAt - nextAfter(0, { ...before, isBounded: schedule.from.isBounded });
  if (every <= 0 || schedule.missed === undefined) return;
  let gas = 0;
  for (let index = before.index + 1; index <= missedAt; index++) gas += gasAt(schedule.recentGas, index);
  // A checkpoint that gas has caused shows only that the interval is not shorter.
  schedule.every = gas >= gasDueAfter(before) ? Math.max(schedule.every, every) : every;
}
