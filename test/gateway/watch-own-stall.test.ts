/** When a gateway reports that its own commands wait and nothing commits. */
import { mock } from "node:test";
import test from "ava";
import { watchOwnStall } from "../../gateway/watch-own-stall.ts";

test("a gateway's stall takes 30 seconds times its scale, and ends with a commit or with the wait", (t) => {
  using timers = mock.timers;
  timers.enable({ apis: ["setInterval"] });
  for (const [scale, seconds] of [
    [undefined, 30],
    [4, 120],
  ] as const) {
    const seen = { commitIndex: 7, isWaiting: false };
    using stall = watchOwnStall(() => seen, scale);
    const wait = (passed: number): number | undefined => {
      for (let second = 0; second < passed; second++) timers.tick(1000);
      return stall.stalledMs();
    };
    t.is(wait(1000), undefined);
    seen.isWaiting = true;
    t.deepEqual([wait(seconds - 1), wait(1)], [undefined, seconds * 1000]);
    seen.commitIndex++;
    t.deepEqual([wait(1), wait(seconds - 1), wait(1)], [undefined, undefined, seconds * 1000]);
    seen.isWaiting = false;
    t.is(wait(1), undefined);
  }
});
