/** The parts of the benchmarks' faults that need no cluster. test/e2e/bench-faults.test.ts runs each fault. */
import test from "ava";
import { at } from "../../bench/data/at.ts";
import { nodesMax } from "../../bench/data/axes.ts";
import { convertRunFile } from "../../bench/data/convert-run-file.ts";
import { victimMetric } from "../../bench/data/metrics.ts";
import { checkCounts, haveSameEnd } from "../../bench/faults/audit-logs.ts";
import { momentMetrics } from "../../bench/faults/fault.ts";
import { createFrameRewriter } from "../../bench/faults/frame-rewriter.ts";
import { createLiar, framesInstead, type Liar, type Lie } from "../../bench/faults/lying-leader.ts";
import { untilCaughtUp } from "../../bench/faults/process-faults.ts";
import type { ValidatorKeys } from "../../bench/faults/validator-keys.ts";
import { withCause } from "../../bench/faults/with-cause.ts";
import { renderSvg } from "../../bench/report/draw-picture.ts";
import { renderResult } from "../../bench/report/result-table.ts";
import { captioned } from "../../bench/report/save-run.ts";
import { freshStatuses } from "../../bench/testbed/fresh-statuses.ts";
import { isInFirstHalf } from "../../bench/testbed/links/delay-links.ts";
import { renderComparison } from "../../bench/verbs/compare.ts";
import { rateBetween, steadyRate, worstRate } from "../../bench/verbs/faults/answer-rates.ts";
import { shareMetrics } from "../../bench/verbs/faults/share-report.ts";
import { faultsBenchmark } from "../../bench/verbs/flood.ts";
import { jointPicture } from "../../bench/verbs/plot.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { encodeFrames } from "../../transport/frame.ts";
import { encodeHello } from "../../transport/hello.ts";
import { quorumOf } from "../../wire/quorum.ts";
import type { LogIndex, NodeId, Term } from "../../wire/types.ts";
import { sampleStatus } from "../cluster/sample-status.ts";
import { ownClock } from "../own-clock.ts";
import { cluster, commandOf, digest, frameOf, seedOfNode } from "../wire/cluster.ts";
import { sampleRun, unconvertedRun } from "./sample-run.ts";

const keys: ValidatorKeys = {
  clusterId: cluster,
  configurationId: cluster,
  count: 4,
  sign: (node, body) => frameOf(body, { seed: seedOfNode(node) }),
};
const liarOf = (kind: Lie["kind"]): Liar => createLiar({ kind, leader: 1, term: 1, victim: 8 }, keys);

/** Node n leads term n. */
function batchOf(leader: number, prevIndex: number): Uint8Array {
  const term = leader as Term;
  const entries = [{ term, command: commandOf(7, prevIndex, Uint8Array.of(1)) }];
  const place = { prevIndex: prevIndex as LogIndex, prevHash: digest(1), endHash: digest(2) };
  return frameOf({
    $case: "appendEntries",
    value: { term, leader: leader as NodeId, ...place, entries, proof: undefined },
  });
}

test("the two halves get the same two batches in opposite orders, until another node leads", (t) => {
  const liar = liarOf("equivocate");
  for (const to of [0, 2, 3]) t.deepEqual(framesInstead(liar, to, batchOf(1, 5), 10), [batchOf(1, 5)]);
  const batches = framesInstead(liar, 3, batchOf(1, 6), 20);
  t.is(batches.length, 2);
  t.notDeepEqual(batches[0], batches[1]);
  for (const to of [0, 2]) t.deepEqual(framesInstead(liar, to, batchOf(1, 6), 21), batches.toReversed());
  const timeout = frameOf({ $case: "timeout", value: { term: 2 as Term, node: 3 as NodeId } });
  for (const now of [30, 35]) framesInstead(liar, 0, timeout, now);
  t.deepEqual(framesInstead(liar, 0, batchOf(2, 6), 40), [batchOf(2, 6)]);
  t.deepEqual(framesInstead(liar, 0, batchOf(1, 7), 50), [batchOf(1, 7)]);
  t.deepEqual(liar.record, { first: { at: 20, index: 7 }, objections: new Map([[3, 30]]), replacedAt: 40 });
});

test("a censoring leader loses only its victim's commands, also from relayed ones", (t) => {
  const liar = liarOf("censor");
  const served = commandOf(7, 1, Uint8Array.of(1));
  const ignored = commandOf(8, 1, Uint8Array.of(1));
  const relayOf = (...commands: Uint8Array[]) => frameOf({ $case: "relay", value: { node: 2 as NodeId, commands } });
  t.deepEqual(framesInstead(liar, 1, served, 0), [served]);
  t.deepEqual(framesInstead(liar, 2, ignored, 0), [ignored]);
  t.is(liar.record.first, undefined);
  t.deepEqual(framesInstead(liar, 1, ignored, 0), []);
  t.deepEqual(framesInstead(liar, 1, relayOf(ignored), 0), []);
  t.deepEqual(framesInstead(liar, 1, relayOf(ignored, served), 0), [relayOf(served)]);
});

test("a relay replaces frames wherever the stream is cut", (t) => {
  const streamOf = (...texts: string[]) =>
    Buffer.concat([
      encodeHello("push"),
      ...encodeFrames(
        texts.map((text) => Buffer.from(text)),
        "stream",
      ),
    ]);
  const stream = streamOf("a", "dropped", "b");
  for (let cut = 0; cut <= stream.length; cut++) {
    const rewrite = createFrameRewriter((frame) => (frame.length > 1 ? [] : [frame, frame]));
    t.deepEqual(
      Buffer.concat([stream.subarray(0, cut), stream.subarray(cut)].map(rewrite)),
      streamOf("a", "a", "b", "b"),
    );
  }
});

test("neither half of a partition has a quorum, at any size that takes a fault", (t) => {
  for (let nodes = 4; nodes <= nodesMax; nodes++) {
    const first = [...Array(nodes).keys()].filter((id) => isInFirstHalf(id, nodes)).length;
    t.true(Math.max(first, nodes - first) < quorumOf(nodes), `${nodes} nodes`);
  }
});

test("the worst five seconds contain the whole pause, wherever it is", (t) => {
  for (const pauseMs of [0, 4100, 18_000]) {
    const totals = [
      { atMs: 0, answered: 0 },
      { atMs: pauseMs, answered: pauseMs },
      { atMs: pauseMs + 2000, answered: pauseMs },
      { atMs: 20_000, answered: 18_000 },
    ];
    t.is(rateBetween(totals, 0, 20_000), 900);
    t.is(worstRate(totals, 0, 20_000), 600);
    t.is(worstRate(totals, pauseMs, pauseMs + 2000), 0);
  }
});

test("the rate before a fault leaves out the flood's slow start and its last answers", (t) => {
  const totals = [0, 0, 100, 600, 1100, 1600, 2100, 2600, 2610, 2610].map((answered, s) => ({
    atMs: 1000 * s,
    answered,
  }));
  t.is(steadyRate(totals, 1000), 500);
  t.is(steadyRate(totals.slice(0, 3), 1000), undefined);
});

test("the audit waits for a node that is behind, and fails if two logs or states differ", (t) => {
  const first = sampleStatus({ name: "node0", commitIndex: 9, appliedIndex: 9, logHash: "aa", stateHash: "cc" });
  const withSecond = (changes: Partial<NodeStatus>) => haveSameEnd([first, { ...first, name: "node1", ...changes }]);
  t.true(withSecond({}));
  t.false(withSecond({ commitIndex: 8, appliedIndex: 8, logHash: "bb", stateHash: "dd" }));
  t.throws(() => withSecond({ logHash: "bb" }), { message: /DIFFERENT LOGS at index 9: node0 aa, node1 bb/ });
  t.throws(() => withSecond({ stateHash: "dd" }), { message: /DIFFERENT STATES at index 9: node0 cc, node1 dd/ });
  t.throws(() => withSecond({ disagreement: { about: "state", index: 4 } }), { message: /disagree: node1: / });
});

test("the audit passes only if no command is missing and none is doubled, also if there are as many of each", (t) => {
  for (const missing of [0, 1, 2])
    for (const doubled of [0, 1, 2])
      for (const spareCopies of [0, 5]) {
        const clients = [
          { commands: 10 - missing, repeats: 2 },
          { commands: 1, repeats: spareCopies },
        ];
        const node = { name: "node0", counters: { applier: { repeats: 2 + spareCopies - doubled } } };
        const check = () => checkCounts({ keys: 1, answered: 10 }, clients, node);
        if (missing + doubled === 0) t.notThrows(check);
        else t.throws(check, { message: missing > 0 ? /missing/ : /doubled/ });
      }
});

test.serial("checks use no status of a busy node, even if some node is always busy", async (t) => {
  ownClock(t);
  let round = 0;
  const statuses = async () => {
    round++;
    return [0, 1].map((id) => ({ id, name: `node${id}`, round, busy: round % 2 === id ? ["consensus"] : [] }));
  };
  t.like(await freshStatuses({ statuses, signal: new AbortController().signal }), [{ round: 1 }, { round: 2 }]);
});

test("the output tells the story, and table and picture have both shares", async (t) => {
  const same = { series: "forge", xName: "", x: "", run: 1, unit: "times" };
  const rows = [
    { ...same, metric: shareMetrics.whole, value: 0.93 },
    { ...same, metric: shareMetrics.worst, value: 0.71 },
  ];
  const story = { title: "The leader forges a command", lines: ["It was caught."] };
  const clusters = [{ name: "forge", layouts: ["single"], timeoutScale: 1, elections: 1, handOvers: 0, story }];
  const run = sampleRun("faults", { rows, conditions: { clusters, warmUps: [], observations: [] } });
  t.regex(
    renderResult(run, faultsBenchmark.headline),
    /command \(forge\)\n {2}It was caught\.\n\nfault .*\nforge +0\.93 +0\.71\n/,
  );
  t.throws(() => jointPicture([sampleRun("faults"), run]), { message: /with and without --fault/ });
  const drawn = at(faultsBenchmark.pictures(run), 0);
  t.is(drawn.name, "faults");
  for (const { spec } of [drawn, jointPicture([run, run])])
    t.regex(await renderSvg(spec), />The leader forges a command \(.*>0\.93<.*>0\.71</s);
});

const rowsOf = (series: string, unit: string, values: Record<string, number>, run = 1) =>
  Object.entries(values).map(([metric, value]) => ({ series, xName: "", x: "", run, metric, unit, value }));

test("the picture of shares names the censored client's wait, and says if it ends before the leader changes", async (t) => {
  const drawn = (later: Record<string, number>) => {
    const rows = [
      ...rowsOf("censor", "times", { [shareMetrics.whole]: 1.21, [shareMetrics.worst]: 1.16, ...later }),
      ...rowsOf("censor", "ms", { [momentMetrics.replaced]: 65_200, [victimMetric]: 66_000 }),
    ];
    const run = sampleRun("faults", { rows, settings: { seconds: 20, runs: 1 } });
    t.regex(renderResult(run, faultsBenchmark.headline), /censored client waits, ms\ncensor .* 66,000\n/);
    return renderSvg(captioned(at(faultsBenchmark.pictures(run), 0), run).spec);
  };
  const early = await drawn({});
  t.regex(early, />One ignored client waits 66\.0 s; the bar shows the others \(censor\)</);
  t.regex(early, /Over the first 20 seconds of the fault/);
  t.regex(early, /With censor, the shares do not cover the change of the leader: it came after 65\.2 s/);
  t.notRegex(await drawn({ [shareMetrics.afterwards]: 1 }), /do not cover/);
});

test("an old plain recovery is compared with the rows of kill in a run of several faults", (t) => {
  const figures = (event: string, ms: number) => ({
    [`gap from the ${event} to the next commit`]: ms,
    "longest silence": ms,
  });
  const plain = convertRunFile(unconvertedRun("recovery", { rows: rowsOf("", "ms", figures("kill", 200)) }));
  const rows = [...rowsOf("kill", "ms", figures("fault", 100)), ...rowsOf("equivocate", "ms", figures("fault", 999))];
  const several = sampleRun("recovery", { rows });
  t.regex(
    renderComparison(plain, several),
    /^gap from the fault to the next commit, kill +200 +100 .*\nlongest silence, kill +200 +100 /m,
  );
  t.regex(renderComparison(several, plain), /^longest silence, kill +100 +200 /m);
  t.regex(renderComparison(plain, plain), /^gap from the fault to the next commit, kill +200 +200 /m);
});

test("one run gets one column, and a count has no decimals", (t) => {
  const rows = [...rowsOf("", "commands", { caught: 30 }), ...rowsOf("", "ms", { gap: 12.34 })];
  t.regex(renderResult(sampleRun("recovery", { rows }), /./), /^ +value\ncaught +30 +commands\ngap +12\.3 +ms\n/);
  const more = [...rows, ...rowsOf("", "commands", { caught: 33 }, 2)];
  t.regex(
    renderResult(sampleRun("recovery", { rows: more }), /./),
    /^ +median +min +max\ncaught +31\.5 +30\.0 +33\.0 /,
  );
});

test.serial("a distant follower counts as caught up, although it stays behind by its distance", async (t) => {
  const clock = ownClock(t);
  const scene = {
    leader: sampleStatus({ name: "leader" }),
    follower: sampleStatus({ name: "far" }),
    roundTripMsMax: 600,
    patience: 1,
  };
  // One entry is applied each millisecond.
  const behindBy = (ms: number) => async (name: string) =>
    sampleStatus({ pid: 7, appliedIndex: clock.elapsedMs() - (name === "far" ? ms : 0) });
  const ended = new AbortController();
  const caughtUp = (ms: number) => clock.advanceThrough(untilCaughtUp(scene, behindBy(ms), ended.signal));
  await t.notThrowsAsync(caughtUp(550));
  void clock.after(2000).then(() => ended.abort());
  await t.throwsAsync(caughtUp(600_000), { name: "AbortError" });
});

test.serial("a node that no longer answers is reported with its own reason, which comes later", async (t) => {
  const clock = ownClock(t);
  const ended = new AbortController();
  const failing = (message: string) =>
    clock.advanceThrough(withCause(Promise.reject(new Error(message)), ended.signal));
  await t.throwsAsync(failing("a wrong balance"), { message: "a wrong balance" });
  void clock.after(50).then(() => ended.abort(new Error("node2 ended by itself")));
  await t.throwsAsync(failing("node2/data/control.sock: no node runs there"), { message: "node2 ended by itself" });
});
