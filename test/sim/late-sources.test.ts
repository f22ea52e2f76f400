/** A replica catches up from honest sources whose answers are late. */
import test from "ava";
import { offersMs } from "../../consensus/catch-up/limits.ts";
import { createHistory, race } from "./catch-up-race.ts";

test("the wait for a snapshot follows timeoutScale", (t) => {
  const history = createHistory(4);
  const sources = Array(4).fill({ disk: history.pruned, delayMs: 1.1 * offersMs });
  const givesUp = (scale: number): boolean => {
    const { installed, notes } = race(history, sources, scale);
    t.truthy(installed);
    return notes.some((note) => note.startsWith("cannot get the state"));
  };
  t.deepEqual([givesUp(1), givesUp(10)], [true, false]);
});
