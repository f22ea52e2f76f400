/** The simulator itself: runs are repeatable, and its invariants can break. */
import test, { type ExecutionContext } from "ava";
import type { Durable } from "../../wire/durable.ts";
import type { Term } from "../../wire/types.ts";
import { manyElections } from "../mutants/catalogue/many-elections.ts";
import { isLongForm } from "../search-size.ts";
import { calm } from "./options.ts";
import { checked, findBySeed } from "./seed-search.ts";
import { type Run, simulate } from "./simulation.ts";
import { replayTape, seededTape } from "./tape.ts";

function traced(run: Run): string {
  const lines: string[] = [];
  const { traceHash, events } = simulate({ ...run, trace: (line) => lines.push(line) });
  return [...lines, `${traceHash} ${events}`].join("\n");
}

const seeds = isLongForm ? [163, 176] : [163];

test("one seed gives one run, to the last event", (t) => {
  for (const seed of seeds) t.is(traced({ seed }), traced({ seed }));
  t.not(traced({ seed: 163 }), traced({ seed: 57 }));
});

test("a recorded tape gives the same run without the seed", (t) => {
  for (const seed of seeds) {
    const tape = seededTape(seed, true);
    const first = simulate({ seed, tape });
    const again = simulate({ seed: 0, tape: replayTape(tape.recorded()) });
    t.is(again.traceHash, first.traceHash);
    t.is(again.events, first.events);
  }
});

test("an empty tape gives a run without faults", (t) => {
  const { failure, faults, network, commands } = simulate({ seed: 0, tape: replayTape({}) });
  t.is(failure, undefined);
  t.is(faults.crashes + (network.lost ?? 0) + (network.damaged ?? 0), 0);
  t.true(commands > 0);
});

/** Runs schedules with a rule broken until one fails as expected. If a seed fails in another way, it must pass with the rule intact. */
function assertBreaks(t: ExecutionContext, run: Omit<Run, "seed">, saved: number, expected: RegExp): void {
  findBySeed(t, `a failure like ${expected}`, { saved, seedMax: 300 }, (seed) => {
    const { failure } = simulate({ ...run, seed });
    if (failure === undefined || expected.test(failure.message)) return failure;
    checked(simulate({ seed, options: run.options ?? {} }));
    return undefined;
  });
}

test("canary: a node that forgets its term and vote breaks an invariant", (t) => {
  const remember = (durable: Durable): Durable => ({ ...durable, term: 0 as Term, vote: undefined });
  assertBreaks(t, { remember }, 2, /^invariant (OneVotePerTerm|DurableBeforeSent|NoThrow)/);
});

test("canary: a node that forgets its lock breaks an invariant", (t) => {
  const remember = (durable: Durable): Durable => ({ ...durable, lock: undefined, displaced: [] });
  const options = { ...manyElections, crashEveryMs: 100, downMs: 20 };
  assertBreaks(t, { remember, options }, 5, /^invariant (ElectionSafety|DurableBeforeSent|LockChainKept)/);
});

test("canary: a node that loses entries it acknowledged breaks an invariant", (t) => {
  const remember = (durable: Durable): Durable => ({ ...durable, tail: [], lock: undefined, displaced: [] });
  assertBreaks(t, { remember }, 2, /gap|^invariant/);
});

test("canary: a disk that tears a transaction breaks an invariant", (t) => {
  // With drawn options, a crash rarely falls into a sync, and the search takes minutes.
  const options = { ...calm, nodes: 4, commands: 60, faultMs: 3000, crashEveryMs: 60, downMs: 10, syncMs: 20 };
  t.is(simulate({ options, seed: 9 }).failure, undefined);
  assertBreaks(t, { atomicity: "none", options }, 9, /^invariant/);
});
