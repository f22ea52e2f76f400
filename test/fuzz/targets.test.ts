/** Each target takes its examples, its corpus, and some new inputs. test/speed/bad-input.test.ts checks their costs. */
import test from "ava";
import { cases, isLongForm, searchSeed } from "../search-size.ts";
import { allTargets } from "./all-targets.ts";
import { corpusOf } from "./corpus.ts";
import { fuzzTarget } from "./run-target.ts";

/**
 * New ones, after those of the corpus, which has an input of each kind that 10,000 inputs reach, except where reasons repeat parts of the
 * input, so that kinds have no end.
 */
const inputs = cases(isLongForm ? 200 : 50);

/** With fewer kinds of verdicts a target sees only garbage. */
const kindsMin = 2;

for (const target of allTargets) {
  test(`${target.name}: no input throws`, (t) => {
    const report = fuzzTarget(target, { inputs, seed: searchSeed, corpus: corpusOf(target.name) });
    const input = report.failure === undefined ? "" : Buffer.from(report.failure.input).toString("base64");
    t.is(report.failure, undefined, `input ${input}`);
    t.true(report.inputs >= inputs);
    t.true(report.verdicts.size >= kindsMin, [...report.verdicts.keys()].join("\n"));
  });
}
