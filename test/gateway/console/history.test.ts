/** The console's chart, for generated runs of a cluster whose true commits are known. */
import test from "ava";
import type { NodeStatus } from "../../../cluster/status/node-status.ts";
import { viewOf } from "../../../gateway/console/cluster-view.ts";
import { advance, curveOf, emptyHistory, type History, headlineRate } from "../../../gateway/console/history.ts";
import { sampleStatus } from "../../cluster/sample-status.ts";
import fc from "../../properties.ts";

type Answer = NodeStatus | "late" | "down";

function polled(history: History, time: number, answers: readonly Answer[]): History {
  const nodes = answers.map((answer, id) => {
    const status = typeof answer === "string" ? null : answer;
    return { id, name: `node${id}`, up: status !== null, connected: answer !== "down", status };
  });
  const cluster = { name: "juno", quorum: 1, leader: null, term: null, commitIndex: null, nodes };
  return advance(history, viewOf(cluster, history.last), time);
}

/** A node with an entry in flight. */
function at(index: number, changes: Partial<NodeStatus> = {}): NodeStatus {
  return sampleStatus({ commitIndex: index, appliedIndex: index, lastIndex: index + 1, ...changes });
}

/** The area below the lines between the chart's points. */
function areaOf(history: History): number {
  const [times, rates] = curveOf(history);
  const parts = times
    .slice(1)
    .map((time, i) => ((time - (times[i] ?? 0)) * ((rates[i] ?? 0) + (rates[i + 1] ?? 0))) / 2);
  return Math.round(parts.reduce((sum, part) => sum + part, 0));
}

const oldEntries = 1_000_000;
const catchUp = { stage: "current", knownIndex: undefined, isBehind: false } as const;
const slowToApply = { appliedIndex: 0, catchUp: { ...catchUp, isBehind: true, knownIndex: oldEntries } };

/** The ways in which a node fails to report the cluster's index. */
const troubles: Readonly<Record<string, (index: number) => Answer>> = {
  late: () => "late",
  down: () => "down",
  opening: () => at(0, { pid: 7, starting: { applied: 0, total: 0 } }),
  replaying: (index) => at(index + 500, { pid: 7, starting: { applied: 5, total: index + 500 } }),
  restarted: (index) => at(index - 9000, { pid: 7, catchUp: { ...catchUp, isStarting: true } }),
  behind: (index) => at(index - 50_000, { catchUp: { ...catchUp, isBehind: true, knownIndex: index } }),
};

const states = (...more: string[]) =>
  fc.array(fc.constantFrom(...Object.keys(troubles), ...more), { minLength: 3, maxLength: 3 });

function answersOf(names: readonly string[], current: NodeStatus): Answer[] {
  return names.map((name) => troubles[name]?.(current.commitIndex) ?? current);
}

test("the area under the chart is what was committed, through restarts, catch-ups, missing statuses and long rounds", async (t) => {
  const poll = fc.record({
    ms: fc.integer({ min: 1000, max: 2900 }),
    count: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, fc.nat(5000)),
    changes: fc.constantFrom<Partial<NodeStatus>>({}, { leader: null }, { lastIndex: 0 }, slowToApply),
    nodes: states("well", "well"),
  });
  await fc.assert(
    fc.property(states(), fc.array(poll, { maxLength: 40, size: "max" }), (first, polls) => {
      let index = oldEntries;
      let time = 1;
      let history = polled(polled(emptyHistory, 0, answersOf(first, at(index))), time, [at(index)]);
      for (const { ms, count, changes, nodes } of polls) {
        time += ms / 1000;
        index += count;
        history = polled(history, time, answersOf(nodes, at(index, changes)));
        if (nodes.includes("well")) t.is(areaOf(history), index - oldEntries);
        t.true(curveOf(history)[1].every((rate) => rate >= 0));
      }
    }),
  );
});

test("a steady flood shows its rate at every poll, however long its rounds are, and an outage shows 0", async (t) => {
  const others = fc.array(states("well"), { minLength: 60, maxLength: 60 });
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 15 }), others, (roundSeconds, polls) => {
      const outageFrom = 3 * roundSeconds;
      let history = emptyHistory;
      for (const [time, nodes] of polls.entries()) {
        const index = oldEntries + 350 * Math.min(outageFrom, time - (time % roundSeconds));
        // The sample has no link to node 3.
        const current = at(index, time > outageFrom ? { leader: 3 } : {});
        history = polled(history, time, [...answersOf(nodes, current), current]);
        if (time >= roundSeconds) t.is(headlineRate(history), time > outageFrom ? 0 : 350);
      }
      t.deepEqual([...new Set(curveOf(history)[1])], [350, 0]);
    }),
  );
});

/** The headline after each poll of one node, a second apart. */
function headlines(answers: readonly Answer[]): (number | undefined)[] {
  let history = emptyHistory;
  return answers.map((answer, time) => {
    history = polled(history, time, [answer]);
    return headlineRate(history);
  });
}

test("the rate ends after three idle seconds, or a round of twenty, and is unknown without statuses", (t) => {
  const after = (answer: Answer) => headlines([at(0), at(100), ...Array<Answer>(21).fill(answer)]).slice(2);
  t.deepEqual(after(at(100, { lastIndex: 100 })).slice(0, 4), [100, 100, 0, 0]);
  t.deepEqual(after(at(100)).slice(-2), [100, 0]);
  t.deepEqual(after("late").slice(-2), [100, undefined]);
  t.is(after("down")[0], 0);
});

test("a gap in the statuses and a slower node make no peak, and a new cluster gets a new chart", (t) => {
  t.deepEqual(headlines([at(0), at(100), "late", at(50), "late", at(500)]).slice(1), Array(5).fill(100));
  t.is(headlines([at(oldEntries), ...Array.from({ length: 25 }, (_, i) => at(10 * i))]).at(-1), 10);
});

test("nodes that fail within seconds share a mark, and a later failure has its own", (t) => {
  let history = emptyHistory;
  for (const [time, failed] of [0, 5, 16, 16, 16, 16, 16, 17].entries())
    history = polled(
      history,
      time,
      Array.from({ length: 32 }, (_, id) => (id < failed ? "down" : at(0))),
    );
  t.deepEqual(
    history.marks.map(({ time, text }) => `${time}: ${text}`),
    ["1: 16 nodes down", "7: node16 down"],
  );
});
