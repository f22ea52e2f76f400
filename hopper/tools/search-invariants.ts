/** Tries seeded sequences of calls on the state in which a test states its invariants, and prints the shortest that breaks one. */
import type { CheckedModule } from "../check/checked-module.ts";
import { parseModule } from "../check/reader/parse.ts";
import { accepts } from "../check/unify.ts";
import { withoutValues } from "../check/values.ts";
import type { CoreTest } from "../core/module.ts";
import { base, substitute, type Type, wrong } from "../core/type.ts";
import type { Ref } from "../ir/ir.ts";
import type { ModuleTest } from "../ir/tests.ts";
import { equal } from "../run/compare.ts";
import { keyOfName } from "../run/primitives/primitives.ts";
import { orReason, runSteps } from "../run/run-tests.ts";
import { evaluate, type Flaw, lastGiven, makeCall, signedBy, type TestRun, watchInvariants } from "../run/test-run.ts";
import { principal } from "../run/value.ts";
import { type Choices, chooseBySeed, seedOfRun } from "./choices.ts";
import type { LoadedModule } from "./load-modules.ts";
import { type Argument, type ArgumentMaker, makeArgument, makeArguments, pick, timeArgument } from "./make-argument.ts";
import { type GeneratedCall, shortenCalls } from "./shorten-calls.ts";

export type SearchResult = {
  readonly name: string;
  /** The number of generated calls that succeeded. */
  readonly calls: number;
  /** Commands of which no generated call succeeded, so that the search says nothing about them. */
  readonly neverSucceeded: readonly string[];
  /** `test` is the source of a test that shows it. */
  readonly flaw: (Flaw & { readonly test: string }) | undefined;
};

export type Searched = {
  readonly loaded: LoadedModule;
  readonly core: CoreTest;
  readonly lowered: ModuleTest;
  /** A new machine, before the test's first step. */
  readonly start: () => TestRun;
};

type Target = { readonly command: Ref; readonly name: string; readonly params: readonly Type[] };
type Broken = { readonly calls: readonly GeneratedCall[]; readonly flaw: Flaw };

/** Calls tried in one sequence. Most generated calls fault, and change nothing. */
const callsPerRun = 60;
/** Once a sequence is found, up to this many are shortened in all: each may end in another local minimum. */
const shortenedMax = 5;

/** The test has invariants, and passes as it is written. The same seed gives the same result. */
export function searchInvariants(searched: Searched, seed: number, runs: number): SearchResult {
  const { loaded, lowered } = searched;
  const setup = lowered.steps.slice(
    0,
    lowered.steps.findLastIndex(({ kind }) => kind === "invariant" || kind === "upgrade") + 1,
  );
  const prepare = (): TestRun => {
    const test = searched.start();
    runSteps(test, setup);
    return test;
  };
  const first = prepare();
  const { now } = lastGiven(first);
  const maker = { names: loaded.module.names, samplesOf: samplesIn(searched, first), now };
  const targets = targetsOf(loaded.module, lowered);
  const unused = new Set(targets.map(({ name }) => name));
  const found: Broken[] = [];
  let calls = 0;
  for (let run = 0; run < runs && found.length < shortenedMax && found.at(-1)?.calls.length !== 1; run++) {
    const { choose } = chooseBySeed(seedOfRun(seed, run));
    const succeeded: GeneratedCall[] = [];
    const broken = play(prepare(), generateCalls({ ...maker, choose }, targets), succeeded);
    calls += succeeded.length;
    for (const { name } of succeeded) unused.delete(name);
    if (broken !== undefined) found.push(shortenCalls(broken, now, (some) => play(prepare(), some, [])));
  }
  const [best] = found.toSorted((a, b) => a.calls.length - b.calls.length);
  const flaw = best && { ...best.flaw, test: showTest(searched, setup.at(-1)?.place.end ?? 0, best.calls) };
  return { name: lowered.name, calls, neverSucceeded: [...unused], flaw };
}

function play(test: TestRun, calls: Iterable<GeneratedCall>, succeeded: GeneratedCall[]): Broken | undefined {
  let brokenInvariant = watchInvariants(test);
  for (const call of calls) {
    const given = signedBy(
      call.signers.map(({ value }) => value),
      call.now,
    );
    const called = orReason(() =>
      makeCall(test, { command: call.command, args: call.args.map(({ value }) => value), given }),
    );
    if (typeof called === "string" || called.outcome.failure !== undefined) continue;
    succeeded.push(call);
    const flaw = brokenInvariant();
    if (flaw !== undefined) return { calls: succeeded, flaw };
    brokenInvariant = watchInvariants(test);
  }
  return undefined;
}

/** The module's commands, or without any those of its last import; and all that the test calls after an invariant. */
function targetsOf(module: CheckedModule, { steps }: ModuleTest): readonly Target[] {
  const subject = module.core.commands.length > 0 ? module : module.used.at(-1);
  const later = steps.slice(steps.findIndex(({ kind }) => kind === "invariant"));
  const homes = [["", module] as const, ...module.names.modules];
  return homes.flatMap(([alias, home]) =>
    home.core.commands.flatMap(({ name, params }, index) => {
      const command = { module: home === module ? null : home.hash, index };
      const isCalled = later.some(
        (step) => step.kind === "call" && step.command.module === command.module && step.command.index === index,
      );
      if (home !== subject && !isCalled) return [];
      const unknown = params.map(() => wrong);
      return [
        {
          command,
          name: alias === "" ? name : `${alias}.${name}`,
          params: params.map(({ type }) => substitute(type, unknown)),
        },
      ];
    }),
  );
}

function samplesIn({ loaded, core, lowered }: Searched, test: TestRun): ArgumentMaker["samplesOf"] {
  const all = core.samples.flatMap(({ type, span }, i) => {
    const { value } = evaluate(test, lowered.samples[i] ?? 0);
    return value === undefined
      ? []
      : [{ type: withoutValues(type), value, text: loaded.text.slice(span.start, span.end) }];
  });
  const find = (type: Type): readonly Argument[] =>
    all
      .filter((one) => accepts(type, one.type, null))
      .filter((one, i, fitting) => fitting.findIndex(({ value }) => equal(value, one.value)) === i);
  for (const name of ["ann", "bob"]) {
    if (find(base("Principal")).length >= 2) break;
    all.push({
      type: base("Principal"),
      value: [principal.key, keyOfName(name, test.machine.sha256)],
      text: `key("${name}")`,
    });
  }
  const cache = new WeakMap<Type, readonly Argument[]>();
  return (type) => {
    const found = cache.get(type) ?? find(type);
    cache.set(type, found);
    return found;
  };
}

function* generateCalls(start: ArgumentMaker, all: readonly Target[]): Generator<GeneratedCall> {
  const { choose, samplesOf } = start;
  // Some sequences leave out commands, which would undo what others build up.
  const targets = allOrSome(choose, all);
  let maker = start;
  for (let i = 0; i < callsPerRun; i++) {
    const later = choose(7) === 0 ? makeArgument(maker, base("Time"))?.value : undefined;
    if (typeof later === "number" && later > maker.now) maker = { ...maker, now: later };
    const target = pick(choose, targets.length > 0 ? targets : all);
    const args = target && makeArguments(maker, target.params);
    if (target === undefined || args === undefined) continue;
    yield { ...target, args, signers: allOrSome(choose, samplesOf(base("Principal"))), now: maker.now };
  }
}

function allOrSome<T>(choose: Choices["choose"], items: readonly T[]): readonly T[] {
  return choose(1) === 0 ? items : items.filter(() => choose(1) === 0);
}

/** The test's steps up to `setupEnd`, its later `let`s, and the calls. */
function showTest({ loaded: { text }, core }: Searched, setupEnd: number, calls: readonly GeneratedCall[]): string {
  const node = parseModule(text).tree.declarations.find(({ span }) => span.start === core.span.start);
  const kept =
    node?.kind === "test" ? node.steps.filter(({ kind, span }) => span.end <= setupEnd || kind === "let") : [];
  const lines = [...kept.map(({ span }) => text.slice(span.start, span.end)), ...calls.map(showCall)];
  const from = core.from === null ? "" : ` from ${JSON.stringify(core.from)}`;
  return `test "${core.name}: a counterexample"${from} {\n${lines.map((line) => `  ${line}\n`).join("")}}`;
}

function showCall({ name, args, signers, now }: GeneratedCall): string {
  const list = (items: readonly Argument[]): string => items.map(({ text }) => text).join(", ");
  const who = signers.length === 0 ? "" : `as ${list(signers)} `;
  const when = now === 0 ? "" : `at ${timeArgument(now).text} `;
  return `${who}${when}call ${name}(${list(args)}) expect ok`;
}
