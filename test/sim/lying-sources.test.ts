/** With f lying sources, catching up takes at most three times as long as without, plus five seconds. */

import test from "ava";
import { catchUp, createCatchUp } from "../../consensus/catch-up/catch-up.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { LogIndex } from "../../wire/types.ts";
import { createHistory, lastIndex, race, type Source } from "./catch-up-race.ts";
import { type Lie, lies } from "./lying-sources.ts";

const four = createHistory(4);
const times = (count: number, source: Source): Source[] => Array.from({ length: count }, () => source);
/** At once, just within a source's turn, and just before it counts as silent. */
const delaysMs = [0, 180, 2_900];

for (const history of [four, createHistory(7)]) {
  const nodes = history.members.validators.size;
  const faulty = faultyMax(nodes);
  for (const log of ["whole", "sparse", "pruned"] as const) {
    test(`${faulty} of ${nodes} sources lie, fast or slowly, and the others have a ${log} log`, (t) => {
      const honest = { disk: history[log] };
      const usual = race(history, times(nodes, honest));
      const usualMs = usual.schedule.now();
      t.true(usualMs < 10_000, `${usualMs} ms without liars`);
      let slowestMs = 0;
      for (const [name, lie] of Object.entries(lies)) {
        for (const delayMs of nodes === 4 ? delaysMs : delaysMs.slice(-1)) {
          // Liars have all entries, so they can also lure the replica away from a snapshot with true ones.
          const run = race(history, [
            ...times(faulty, { disk: history.whole, lie, delayMs }),
            ...times(nodes - faulty, honest),
          ]);
          const ms = run.schedule.now();
          const what = `${name} after ${delayMs} ms: ${ms} ms, ${run.requests} requests`;
          slowestMs = Math.max(slowestMs, ms);
          t.true(ms <= 3 * usualMs + 5_000, what);
          t.true(run.requests <= 4 * usual.requests + 30 * nodes, what);
          if (run.installed === undefined) t.is(Number(run.appliedIndex), lastIndex, what);
          else t.true(log === "pruned" && Buffer.compare(run.installed, history.snapshot.state) === 0, what);
          t.true(
            [...run.known].every((index) => (index ?? lastIndex) === lastIndex),
            `${what}: believes ${[...run.known]}`,
          );
        }
      }
      t.log(`${usualMs} ms without liars, ${slowestMs} ms at most with them`);
    });
  }
}

test("the log is preferred while one node still sends it at a good pace", (t) => {
  const run = race(four, [...times(3, { disk: four.pruned }), { disk: four.whole, delayMs: 1 }]);
  t.like(run, { appliedIndex: lastIndex, installed: undefined });
});

test("a snapshot is not installed before f+1 validators have shown all changes up to it", (t) => {
  const behind: Lie = (body, liar) =>
    body.$case === "configurationResponse" ? lies["an empty log"]?.(body, liar) : body;
  const [shows, showsNone] = [{ disk: four.pruned }, { disk: four.pruned, lie: behind }];
  t.is(race(four, [shows, ...times(3, showsNone)]).installed, undefined);
  t.not(race(four, [shows, shows, showsNone, showsNone]).installed, undefined);
});

test("a replica says that it is behind, and that it has caught up", (t) => {
  const { notes } = race(four, times(4, { disk: four.whole, delayMs: 180 }));
  t.regex(notes.join("\n"), /^behind the cluster: at index \d+ of 598\ncaught up at index 598$/);
});

test("a validator whose source of SYNC answers is slow asks the others as a learner, until it has caught up", (t) => {
  const { members } = four;
  const state = createCatchUp(race(four, times(4, { disk: four.whole })).state.config);
  const stageAt = (now: number, applied: number): string => {
    const position = {
      committed: members.origin,
      inForce: members,
      appliedIndex: applied as LogIndex,
      syncIndex: lastIndex,
    };
    catchUp(state, { kind: "tick", position: { ...position, hasRoom: true, needsLearner: false } }, now);
    return state.stage.kind;
  };
  const stages = Array.from({ length: 25 }, (_, tick) => stageAt(100 * tick, tick));
  t.deepEqual([stages.lastIndexOf("syncing"), stages.indexOf("learning")], [19, 20]);
  t.is(stageAt(2_500, lastIndex), "current");
});
