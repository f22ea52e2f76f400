/** No input from outside takes much time or memory. */
import test from "ava";
import { open } from "../../wire/envelope.ts";
import { allTargets } from "../fuzz/all-targets.ts";
import { corpusOf } from "../fuzz/corpus.ts";
import { fuzzTarget } from "../fuzz/run-target.ts";
import type { Target } from "../fuzz/target.ts";
import { cases, searchSeed } from "../search-size.ts";
import { cluster } from "../wire/cluster.ts";
import { floodFrames } from "../wire/flood-frames.ts";
import { takesLessThan } from "./processor-time.ts";
import { watchCosts } from "./watch-costs.ts";

for (const [what, frame] of floodFrames) {
  test(`millions of empty ${what} are refused in less than half a second`, (t) => {
    takesLessThan(t, 500, () => t.false(open(frame, cluster).ok));
  });
}

for (const target of allTargets) {
  test(`${target.name}: no input stalls or takes much memory`, (t) => {
    const corpus = corpusOf(target.name);
    const { failure } = fuzzTarget(target, { inputs: cases(200), seed: searchSeed, corpus, watch: watchCosts });
    t.is(failure?.flaw, undefined, `input ${Buffer.from(failure?.input ?? []).toString("base64")}`);
  });
}

test("a stall is found, and so is memory far beyond the input", (t) => {
  const plan = { inputs: 20_000, seed: 1, corpus: [], watch: watchCosts };
  const examples = [Buffer.from("a good input(1, 2)")];
  const target = (take: Target["take"]): Target => ({ name: "canary", form: "bytes", examples, take });
  const slow = target((input) => {
    const startedAt = process.threadCpuUsage();
    while (input.length > 40 && process.threadCpuUsage(startedAt).user < 80_000);
    return "accepted";
  });
  t.regex(fuzzTarget(slow, plan).failure?.flaw ?? "", /^took \d+ ms/);
  const kept: Uint8Array[] = [];
  const greedy = target((input) => {
    if (input.length > 40) kept.push(new Uint8Array(16 * 1024 * 1024));
    return "accepted";
  });
  t.regex(fuzzTarget(greedy, plan).failure?.flaw ?? "", /^allocated \d+ bytes/);
});
