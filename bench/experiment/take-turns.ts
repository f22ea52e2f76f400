/** The order of turns in an experiment, and what happens when one fails. */

import { Stop } from "../../cli/stop.ts";
import { nameOf } from "../data/traits.ts";
import { withoutSide } from "../data/turn.ts";
import type { Random } from "../load/random.ts";
import { reasonOf, type Session } from "./session.ts";
import type { Variant } from "./sweep.ts";

/** Drawing takes seconds. A comparison has many short turns, so it is saved at most this often, and never between its two sides. */
const comparisonSaveMs = 60_000;

type Named = { readonly variant: Pick<Variant, "traits" | "side" | "checkout"> };

/** The two sides of each load; any other item is alone. */
export function pairsOf<Item extends Named>(items: readonly Item[]): Item[][] {
  return [...Map.groupBy(items, ({ variant }) => withoutSide(nameOf(variant.traits), variant.side)).values()];
}

function checkoutPairsOf<Item extends Named>(items: readonly Item[]): Item[][] {
  return pairsOf(items).filter((pair) => pair.some(({ variant }) => variant.checkout !== undefined));
}

/** Gives both checkouts of each load one list, for their warm-ups. */
export function sharedCountsOf<Item extends Named>(items: readonly Item[]): Map<Item, number[]> {
  const lists = new Map<Item, number[]>();
  for (const pair of checkoutPairsOf(items)) {
    const counts: number[] = [];
    for (const side of pair) lists.set(side, counts);
  }
  return lists;
}

/** The first run keeps the given order, which tables then have. Two sides follow each other, and swap places, so that a drift favours neither. */
export function orderOf<Item extends Named>(items: readonly Item[], run: number, random: Random): Item[] {
  const pairs = run === 1 ? pairsOf(items) : random.shuffled(pairsOf(items));
  return pairs.flatMap((pair) => (run % 2 === 0 ? pair.toReversed() : pair));
}

/** An item that fails is named in the journal, and gets no further turn. */
export async function inTurns<Item extends Named>(
  items: readonly Item[],
  runs: number,
  session: Session,
  measure: (item: Item, run: number) => Promise<void>,
): Promise<void> {
  const left = new Set(items);
  let savedAt = performance.now();
  for (let run = 1; run <= runs; run++) {
    for (const item of orderOf([...left], run, session.random)) {
      if (!left.has(item)) continue;
      try {
        await measure(item, run);
      } catch (error) {
        session.signal.throwIfAborted();
        // The flags are wrong, and nothing was measured yet.
        if (error instanceof Stop && run === 1 && item === items[0]) throw error;
        const name = nameOf(item.variant.traits);
        const reason = `${name && `${name}: `}${reasonOf(error)}`;
        session.journal.errors.push(reason);
        left.delete(item);
        // One checkout alone has nothing to be compared with.
        for (const side of checkoutPairsOf(items).find((pair) => pair.includes(item)) ?? []) left.delete(side);
        if (left.size > 0) session.say(`${reason}; going on with the others`);
      }
      if (run === runs) left.delete(item);
      const { side } = item.variant;
      const endsPair = side?.isSecond === (run % 2 === 1);
      const isSaveDue = side === undefined || (endsPair && performance.now() - savedAt > comparisonSaveMs);
      if (left.size === 0 || !isSaveDue) continue;
      await session.saveSoFar();
      savedAt = performance.now();
    }
  }
}
