/** A sequence of choices, each a small whole number. Anything generated from them can be simplified by making them smaller. */
import { mulberry32 } from "./mulberry32.ts";

export type Choices = {
  /**
   * A whole number from 0 to `most`; 0 is the simplest choice. All are equally likely, unless `draw` computes one from random numbers
   * from 0 up to 1.
   */
  readonly choose: (most: number, draw?: (random: () => number) => number) => number;
  /** The choices so far. */
  readonly made: readonly number[];
};

/** New choices. The same seed always gives the same ones. */
export function chooseBySeed(seed: number): Choices {
  const next = mulberry32(seed);
  return choicesOf((most, draw) => (draw === undefined ? Math.floor(next() * (most + 1)) : draw(next)));
}

/** Repeats earlier choices, and then always makes the simplest one. */
export function chooseAgain(before: readonly number[]): Choices {
  let at = 0;
  return choicesOf((most) => Math.min(before[at++] ?? 0, most));
}

function choicesOf(one: Choices["choose"]): Choices {
  const made: number[] = [];
  return {
    made,
    choose: (most, draw) => {
      const chosen = one(most, draw);
      made.push(chosen);
      return chosen;
    },
  };
}

/** Derives the seed of each run from a single seed. */
export function seedOfRun(seed: number, run: number): number {
  return (Math.imul(seed ^ 0x9e3779b9, 0x85ebca6b) + Math.imul(run, 0xc2b2ae35)) >>> 0;
}

/** The largest number of attempts. */
const triesMax = 2000;

/** The simplest choices found that still fail: first the shortest, then the smallest. `made` fails. */
export function shrink(made: readonly number[], fails: (choices: Choices) => boolean): readonly number[] {
  let best = made;
  let tries = 0;
  const attempt = (candidate: readonly number[]): boolean => {
    if (tries >= triesMax) return false;
    tries++;
    const choices = chooseAgain(candidate);
    if (!fails(choices)) return false;
    // Keep only the choices that were used.
    const used = trimmed(choices.made);
    if (!isSimpler(used, best)) return false;
    best = used;
    return true;
  };
  for (let before: readonly number[] = []; before !== best && tries < triesMax;) {
    before = best;
    for (let size = Math.min(8, best.length); size > 0; size = size >> 1) {
      for (let at = 0; at + size <= best.length;) {
        if (!attempt([...best.slice(0, at), ...best.slice(at + size)])) at++;
      }
    }
    for (let at = 0; at < best.length; at++) lower(best, at, (value) => attempt(best.with(at, value)));
  }
  return best;
}

/** Finds the smallest number at a position by bisection. */
function lower(choices: readonly number[], at: number, attempt: (value: number) => boolean): void {
  let [low, high] = [0, choices[at] ?? 0];
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2);
    if (attempt(middle)) high = middle;
    else low = middle + 1;
  }
}

function trimmed(choices: readonly number[]): readonly number[] {
  return choices.slice(0, choices.findLastIndex((one) => one > 0) + 1);
}

function isSimpler(a: readonly number[], b: readonly number[]): boolean {
  if (a.length !== b.length) return a.length < b.length;
  const at = a.findIndex((one, i) => one !== b[i]);
  return at >= 0 && (a[at] ?? 0) < (b[at] ?? 0);
}
