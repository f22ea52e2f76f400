/** The fuzzer itself: it finds planted faults, and keeps what it found. */
import { join } from "node:path";
import test from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { seededTape } from "../sim/tape.ts";
import { corpusOf, keepInput } from "./corpus.ts";
import { mutate } from "./mutate.ts";
import { fuzzTarget } from "./run-target.ts";
import type { Target } from "./target.ts";

const plan = { inputs: 20_000, seed: 1, corpus: [] };
const target = (take: Target["take"], form: Target["form"] = "bytes"): Target => ({
  name: "canary",
  form,
  examples: [Buffer.from("a good input(1, 2)")],
  take,
});

test("a decoder that throws on some inputs is found, with the input", (t) => {
  const report = fuzzTarget(
    target((input) => {
      if (input[3] === 0xff) throw new Error("unexpected");
      return "accepted";
    }),
    plan,
  );
  t.regex(report.failure?.flaw ?? "", /^threw Error: unexpected/);
  t.is(report.failure?.input[3], 0xff);
});

test("the same seed makes the same inputs, another seed others", (t) => {
  const inputs = (seed: number): string[] => {
    const random = seededTape(seed, false).stream("x");
    const pool = [Buffer.from("CreateAccount a"), Buffer.from("transfer(a->b, 1%2)")];
    return Array.from({ length: 50 }, () => Buffer.from(mutate({ form: "text" }, pool, random)).toString("hex"));
  };
  t.deepEqual(inputs(1), inputs(1));
  t.notDeepEqual(inputs(1), inputs(2));
});

test("what is new in kind is kept as a start for more", (t) => {
  const byLength = target((input) => (input.length > 30 ? "long" : input.length < 5 ? "short" : "middling"));
  const report = fuzzTarget(byLength, plan);
  t.is(report.failure, undefined);
  t.deepEqual([...report.verdicts.keys()].sort(), ["long", "middling", "short"]);
  t.is(report.fresh.length, 2);
});

test("a kept input is appended once, to the byte, and replayed from then on", (t) => {
  const file = join(temporaryFolder(t), "corpus.jsonl");
  const inputs = ['transfer(a->b)\n"x"\t', "", "\ufeffa", "a\0b", "\u2028 😀"].map((text) => Buffer.from(text));
  inputs.push(Buffer.from([0xff, 0xfe, 0]), Buffer.from([0xe2, 0x82]));
  const places = inputs.map((input) => keepInput("canary", input, file));
  t.deepEqual(
    places.map((place) => place.split(":").at(-1)),
    ["1", "2", "3", "4", "5", "6", "7"],
  );
  t.deepEqual(
    inputs.map((input) => keepInput("canary", input, file)),
    places,
  );
  t.deepEqual(corpusOf("can", file), []);
  const kept = corpusOf("canary", file);
  t.deepEqual(
    kept.map((input) => Buffer.from(input)),
    inputs,
  );
  const report = fuzzTarget(
    target((input) => {
      if (input[0] === 0xff) throw new Error("unexpected");
      return "accepted";
    }),
    { inputs: 0, seed: 1, corpus: kept },
  );
  t.is(report.inputs, 7);
  t.deepEqual(Buffer.from(report.failure?.input ?? []), inputs[5]);
});
