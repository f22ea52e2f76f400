/** With f lying sources, catching up takes at most three times as long as without, plus five seconds. */

import test from "ava";
import { catchUp, createCatchUp, sessionOf, standingOf } from "../../consensus/catch-up/catch-up.ts";
import { nearMs, syncMs, syncMsMax } from "../../consensus/catch-up/limits.ts";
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

test("a starting validator asks as a learner only if SYNC falls below a good pace, or takes very long", (t) => {
  const learnsFromMs = (entriesPerMs) => {
    let learnsAt: number | undefined;
    let clock = 0;
    const at = (now) => {
      clock = now;
      return { appliedIndex: entriesPerMs * now, syncIndex: 1e9 };
    };
    startMs(at, (state) => (learnsAt ??= sessionOf(state) && clock));
    return learnsAt;
  };
  t.deepEqual([0, 2.5, 10].map(learnsFromMs), [syncMs, 2 * syncMs, syncMsMax]);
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

/** Ticks a starting validator ten times a second, and returns when its start ends. `at` gives its position at each time. */
function startMs(at, onTick = () => undefined) {
  const { members } = four;
  const { hash, checks, origin } = members;
  const state = createCatchUp({ hash, checks, client: 0, self: 3, peers: [], reportMs: 1000 });
  for (let now = 0; now < 60_000; now += 100) {
    const usual = { committed: origin, inForce: members, hasRoom: true, needsLearner: false, leader: 0 };
    catchUp(state, { kind: "tick", position: { ...usual, ...at(now) } }, now);
    if (!standingOf(state).isStarting) return now;
    onTick(state);
  }
  return undefined;
}

test("a node's start ends once it applies committed entries within a second, however many those are", (t) => {
  const level = { appliedIndex: 8, syncIndex: 8 };
  t.is(
    startMs(() => level),
    nearMs,
  );
  t.is(
    startMs(() => ({ ...level, leader: 3 })),
    0,
    "it leads",
  );
  t.is(
    startMs(() => ({ ...level, leader: undefined })),
    undefined,
  );
  const afterOldMessages = (now) =>
    now < nearMs ? level : { appliedIndex: Math.min(10 * now, 80_000), syncIndex: 80_000 };
  t.is(startMs(afterOldMessages), 8100);
  const inFlood = (behindMs) => (now) => ({ appliedIndex: 50 * now, syncIndex: 50 * (now + behindMs) });
  t.deepEqual(
    [900, 1200].map((ms) => startMs(inFlood(ms)) <= 3000),
    [true, false],
  );
  t.true(startMs(inFlood(1900)) <= 2 * syncMsMax, "a leader cannot keep it just behind forever");
});

test("a leader that claims a longer log prolongs a node's start only until the others have answered", (t) => {
  const answer = (state) => {
    const session = sessionOf(state);
    for (const [node, source] of session?.learner.sources ?? []) {
      source.commitIndex = node === 0 ? 1e9 : 0;
      session.members.reports.set(node, { commitIndex: source.commitIndex, configurationIndex: 0 });
    }
  };
  t.true(startMs(() => ({ appliedIndex: 0, syncIndex: 1e9 }), answer) <= syncMs + 300);
});
