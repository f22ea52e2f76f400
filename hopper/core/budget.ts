/**
 * Bounds the work of checking one module, counted in visits to types and patterns. Inferred types can be exponentially larger than the
 * text, matches can have as many combinations, and every node checks each published module.
 */
import type { Stages } from "./stages.ts";

export class OverBudget extends Error {}

export type Budget = {
  /** Visits to types and patterns. */
  readonly steps: number;
  /** Letters of messages and bytes of encodings, which grow with the length of names. */
  readonly letters: number;
  /** How deep an inferred type may lie in others. */
  readonly depth: number;
  /** How deep any walk over a type may go, since each is a recursion. */
  readonly walk: number;
  /** True if `extraStep` counts, and if messages shorten long types. */
  readonly isTight: boolean;
};

/**
 * Rules 1 and 2. A module of 500 lines needs a few percent of the steps. `letters` is about the length of the platform's longest string, and
 * `walk` about what the logs of rules 1 and 2 can need; such walks need the stack of pools/thread-memory.ts.
 */
const loose: Budget = { steps: 5_000_000, letters: 500_000_000, depth: 8000, walk: 16_000, isTight: false };

/** From rules 3 on. All passes over a module take less than a second together, and fit into the stack of any thread. */
const tight: Budget = { steps: 3_000_000, letters: 2_000_000, depth: 400, walk: 400, isTight: true };

/** The budget of one pass over a module. Where types name values, steps take longer, and values are walked from within types. */
export function budgetOf(rules: number, isDependent: boolean): Budget {
  if (rules >= 3) return tight;
  return isDependent ? { ...loose, steps: 3_000_000, depth: 1000 } : loose;
}

const endless = Number.POSITIVE_INFINITY;
const unbounded: Budget = { steps: endless, letters: endless, depth: endless, walk: endless, isTight: false };
let current = unbounded;
const left = { steps: endless, letters: endless };

export function step(count = 1): void {
  left.steps -= count;
  if (left.steps < 0) throw new OverBudget();
}

/** Work that rules 1 and 2 do not count. */
export function extraStep(count: number): void {
  if (current.isTight) step(count);
}

/** The same for searching or copying a list, where an item takes less time than a step. */
export function extraItems(count: number): void {
  extraStep(Math.floor(count / 4));
}

/** The same for comparing texts, which the platform does at the speed of memory. */
export function extraLetters(count: number): void {
  extraStep(Math.floor(count / 1024));
}

/** Objects that stay until the check ends. Under rules 1 and 2 only their memory is bounded. */
export function extraObjects(count: number): void {
  if (current.isTight) step(8 * count);
  else countLetters(40 * count);
}

export function countLetters(count: number): void {
  left.letters -= count;
  if (left.letters < 0) throw new OverBudget();
}

export function boundDepth(depth: number): void {
  if (depth > current.depth) throw new OverBudget();
}

export function boundWalk(depth: number): void {
  if (depth > current.walk) throw new OverBudget();
}

/** After about this many letters, a message leaves out the rest of a type. */
export function typeLettersMax(): number {
  return current.isTight ? 500 : endless;
}

/** The result of `run`, or null if it takes too much. Every node gets the same answer. */
export function withinBudget<T>(run: () => T, budget: Budget): T | null {
  const steps = Math.min(budget.steps, allowance.steps);
  start({ ...budget, steps });
  try {
    return run();
  } catch (error) {
    if (!(error instanceof OverBudget)) throw error;
    allowance.isExceeded = left.steps < 0 && steps < budget.steps;
    // Null would be cached as a refusal.
    if (allowance.isExceeded) throw new Error("the checker's allowance is used up");
    return null;
  } finally {
    if (allowance.steps !== endless) allowance.steps = Math.max(0, allowance.steps - (steps - left.steps));
    start(unbounded);
  }
}

/** Counts the steps of a check, over all its passes. */
export type Meter = { steps: number };

/** The same for stages, which share one budget. Other checks may run between them. */
export function* stagesWithinBudget<T>(stages: Stages<T>, budget: Budget, meter: Meter): Stages<T | null> {
  let rest = budget;
  const before = meter.steps;
  const runStage = (): IteratorResult<void, T> => {
    // A stage that exceeds the budget has used all of it.
    meter.steps = before + budget.steps;
    const next = stages.next();
    rest = { ...budget, ...left };
    meter.steps -= rest.steps;
    return next;
  };
  for (let next = withinBudget(runStage, rest); next !== null; next = withinBudget(runStage, rest)) {
    if (next.done === true) return next.value;
    yield;
  }
  return null;
}

let allowance = { steps: endless, isExceeded: false };

/**
 * The result of `run`, or undefined if all its passes together take more than `steps`. It never changes a result, so it is for programs
 * that may decline to answer, as a gateway may and a validator may not.
 */
export function withinAllowance<T>(steps: number, run: () => T): T | undefined {
  allowance = { steps, isExceeded: false };
  try {
    const result = run();
    return allowance.isExceeded ? undefined : result;
  } catch (error) {
    if (allowance.isExceeded) return undefined;
    throw error;
  } finally {
    allowance = { steps: endless, isExceeded: false };
  }
}

/** Counts work against the allowance alone, before that work begins. */
export function spendAllowance(steps: number): void {
  allowance.steps -= steps;
  if (allowance.steps >= 0) return;
  allowance = { steps: 0, isExceeded: true };
  throw new Error("the checker's allowance is used up");
}

function start(budget: Budget): void {
  current = budget;
  left.steps = budget.steps;
  left.letters = budget.letters;
}
