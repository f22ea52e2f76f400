/**
 * The search for an order that explains a part of a history: Wing and Gong's, with Lowe's memory of where it has been.
 *
 * Operations of unknown outcome never return, so each could stand anywhere after its call, and their subsets alone would
 * be too many. Two thoughts keep them few. They are tried last. And in any order that explains the history, one of them can be
 * moved behind its successor as long as that changes nothing: so only orders are looked at in which each matters to the
 * one behind it, and of two that do not matter to each other the one called first stands first.
 */
import type { Event } from "./event-list.ts";
import { eventList, putBack, takeOut } from "./event-list.ts";
import type { History, Model, Operation } from "./operation.ts";

export type Found<Input, Output> =
  | { readonly result: "linearizable" | "unknown"; readonly steps: number }
  | {
      readonly result: "not linearizable";
      readonly steps: number;
      /** The end of the longest order found, at most `shownMax` operations. */
      readonly placed: readonly Operation<Input, Output>[];
      /** The operation that returned first, of all that fit nowhere behind it. */
      readonly stuck: Operation<Input, Output> | undefined;
    };

const shownMax = 20;

/** An operation in the order, with the model's state before it. `lost` is its place among the operations of unknown outcome. */
type Placed<State, Input, Output> = { readonly operation: Operation<Input, Output>; readonly before: State } & (
  | { readonly event: Event<Input, Output>; readonly lost?: undefined }
  | { readonly lost: number }
);

type Search<State, Input, Output> = {
  readonly model: Model<State, Input, Output>;
  /** Calls and returns of the operations with an answer that are not placed. */
  readonly head: Event<Input, Output>;
  readonly knownCount: number;
  /** Operations of unknown outcome, by the time of their calls. */
  readonly lost: History<Input, Output>;
  readonly isPlaced: boolean[];
  readonly placed: Placed<State, Input, Output>[];
  /** Number of operations with an answer that are not placed. */
  missing: number;
  /** The model's state after all that are placed. */
  state: State;
  /** The next candidates for the place behind them. */
  event: Event<Input, Output> | undefined;
  nextLost: number;
  /** Where the search has been: sets of placed operations, each with the state after them. */
  readonly seen: Set<string>;
  readonly marks: { readonly low: Int32Array; readonly high: Int32Array };
  /** Hash of the set of placed operations. */
  setLow: number;
  setHigh: number;
  longestCount: number;
  longest: readonly Operation<Input, Output>[];
  stuck: Operation<Input, Output> | undefined;
};

/** Ends with `unknown` after `stepsMax` steps. */
export function searchOrder<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: History<Input, Output>,
  stepsMax: number,
): Found<Input, Output> {
  const known = history.filter(({ output }) => output !== undefined);
  if (known.length === 0) return { result: "linearizable", steps: 0 };
  const lost = history.filter(({ output }) => output === undefined).sort((a, b) => a.calledAt - b.calledAt);
  const search = begin(model, known, lost);
  let steps = 0;
  // An operation without an answer need not have happened: all others placed is enough.
  while (search.missing > 0) {
    if (++steps > stepsMax) return { result: "unknown", steps };
    if (tryKnown(search) || tryLost(search)) continue;
    if (search.placed.length > search.longestCount) keepLongest(search);
    if (!goBack(search)) return { result: "not linearizable", steps, placed: search.longest, stuck: search.stuck };
  }
  return { result: "linearizable", steps };
}

function begin<State, Input, Output>(
  model: Model<State, Input, Output>,
  known: History<Input, Output>,
  lost: History<Input, Output>,
): Search<State, Input, Output> {
  const head = eventList(known);
  const count = known.length + lost.length;
  return {
    model,
    head,
    knownCount: known.length,
    lost,
    isPlaced: lost.map(() => false),
    placed: [],
    missing: known.length,
    state: model.initial,
    event: head.next,
    nextLost: 0,
    seen: new Set(),
    marks: { low: marks(count, 0x9e3779b9), high: marks(count, 0x85ebca6b) },
    setLow: 0,
    setHigh: 0,
    longestCount: -1,
    longest: [],
    stuck: undefined,
  };
}

/** Tries the next call that has an answer; returns false if there is none before the next return. */
function tryKnown<State, Input, Output>(search: Search<State, Input, Output>): boolean {
  const { event: call, state: before } = search;
  if (call?.ending === undefined) return false;
  if (place(search, call.operation, call.number, undefined)) {
    search.placed.push({ operation: call.operation, event: call, before });
    takeOut(call);
    search.event = search.head.next;
    search.missing--;
  } else search.event = call.next;
  return true;
}

/** Tries the next operation of unknown outcome; returns false if there is none that was called before the next return. */
function tryLost<State, Input, Output>(search: Search<State, Input, Output>): boolean {
  const { event, state: before } = search;
  const operation = search.lost[search.nextLost];
  // A return of something not placed: whatever was called later comes too late.
  if (operation === undefined || event === undefined || operation.calledAt > event.operation.returnedAt) return false;
  const number = search.nextLost++;
  if (search.isPlaced[number] === false && place(search, operation, search.knownCount + number, number)) {
    search.isPlaced[number] = true;
    search.placed.push({ operation, lost: number, before });
  }
  return true;
}

/** Places an operation behind the others, if that leads where the search has not been. */
function place<State, Input, Output>(
  search: Search<State, Input, Output>,
  operation: Operation<Input, Output>,
  number: number,
  asLost: number | undefined,
): boolean {
  const { model, state, seen } = search;
  const after = model.step(state, operation.input, operation.output);
  if (after === undefined) return false;
  const keyAfter = model.keyOf(after);
  if (asLost !== undefined && keyAfter === model.keyOf(state)) return false;
  if (movesBack(search, operation, keyAfter, asLost)) return false;
  mark(search, number);
  // The set by 64 bits of a hash: two sets alike would hide an order, so they may raise an alarm, never hide a fault.
  // Behind an unknown outcome not everything is tried, so such a visit is one of its own.
  const key = `${search.setLow} ${search.setHigh} ${asLost ?? ""} ${keyAfter}`;
  if (seen.has(key)) {
    mark(search, number);
    return false;
  }
  seen.add(key);
  search.state = after;
  search.event = search.head.next;
  search.nextLost = 0;
  return true;
}

/** Whether the operation could as well stand before the one of unknown outcome that was placed last. */
function movesBack<State, Input, Output>(
  { model, placed }: Search<State, Input, Output>,
  { input, output }: Operation<Input, Output>,
  keyAfter: string,
  asLost: number | undefined,
): boolean {
  const last = placed.at(-1);
  if (last?.lost === undefined || (asLost !== undefined && asLost > last.lost)) return false;
  const first = model.step(last.before, input, output);
  const second = first === undefined ? undefined : model.step(first, last.operation.input, undefined);
  return second !== undefined && model.keyOf(second) === keyAfter;
}

/** Puts an operation into the set of placed ones, or takes it out. */
function mark<State, Input, Output>(search: Search<State, Input, Output>, number: number): void {
  search.setLow ^= search.marks.low[number] ?? 0;
  search.setHigh ^= search.marks.high[number] ?? 0;
}

function keepLongest<State, Input, Output>(search: Search<State, Input, Output>): void {
  search.longestCount = search.placed.length;
  search.longest = search.placed.slice(-shownMax).map((one) => one.operation);
  search.stuck = search.event?.operation;
}

/** Takes the last one away; the search goes on with what comes after it. */
function goBack<State, Input, Output>(search: Search<State, Input, Output>): boolean {
  const last = search.placed.pop();
  if (last === undefined) return false;
  search.state = last.before;
  if (last.lost === undefined) {
    putBack(last.event);
    mark(search, last.event.number);
    search.missing++;
    search.event = last.event.next;
    search.nextLost = 0;
  } else {
    search.isPlaced[last.lost] = false;
    mark(search, search.knownCount + last.lost);
    search.event = search.head.next;
    while (search.event?.ending !== undefined) search.event = search.event.next;
    search.nextLost = last.lost + 1;
  }
  return true;
}

/** A pseudo-random word for each operation, by the finalizer of MurmurHash3. */
function marks(count: number, seed: number): Int32Array {
  return Int32Array.from({ length: count }, (_, i) => {
    let h = Math.imul(i + 1, 0x9e3779b1) ^ seed;
    h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
    h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
    return h ^ (h >>> 16);
  });
}
