/**
 * Searches generated programs for faults of the checker. Each accepted program runs three times: with the checker's conclusions asserted
 * and no guards, and with guards in both evaluators.
 */
import { deepStrictEqual } from "node:assert";
import type { CheckedModule } from "../../../hopper/check/checked-module.ts";
import { type Checked, checkModule } from "../../../hopper/check/module.ts";
import { checkUpgrade } from "../../../hopper/check/upgrade.ts";
import { defaultRules, rules2 } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, execute, type Machine, type Outcome } from "../../../hopper/run/machine.ts";
import { keyOfName } from "../../../hopper/run/primitives/primitives.ts";
import { publish } from "../../../hopper/run/publish.ts";
import type { Value } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { tapeOf } from "../run/smallest.ts";
import { Tape } from "../run/tape.ts";
import {
  assetProgram,
  balanceProgram,
  claimMark,
  debtProgram,
  declarationProgram,
  equalityProgram,
  type Judged,
  type Program,
  scanProgram,
  spellingProgram,
  updateProgram,
  versionPrograms,
} from "./programs.ts";
import { argument, libSource } from "./values.ts";
import { recording, withAssertions } from "./with-assertions.ts";

/** `flaw` is a wrong verdict or the fault of the run without guards; `guarded` is the fault of the same run with guards. */
export type Finding = {
  readonly source: string;
  readonly flaw: string | undefined;
  readonly guarded?: string | undefined;
};
export type Tried = Finding | "refused" | "sound";
export type Family =
  | "equalities"
  | "assets"
  | "spellings"
  | "declarations"
  | "upgrades"
  | "updates"
  | "passed updates"
  | "debts"
  | "balances"
  | "scans";

const families: Readonly<Record<Family, (tape: Tape) => Tried>> = {
  equalities: (tape) => tryProgram(tape, equalityProgram(tape), 16),
  assets: (tape) => tryProgram(tape, assetProgram(tape), 4),
  spellings: (tape) => tryVerdict(spellingProgram(tape)),
  declarations: (tape) => tryVerdict(declarationProgram(tape)),
  upgrades: tryUpgrades,
  updates: (tape) => tryProgram(tape, updateProgram(tape), 8),
  "passed updates": (tape) => tryProgram(tape, updateProgram(tape, true), 8),
  debts: (tape) => tryVerdict(debtProgram(tape)),
  balances: (tape) => tryProgram(tape, balanceProgram(tape), 8),
  scans: (tape) => tryProgram(tape, scanProgram(tape), 8),
};

export function trySeed(family: Family, seed: number): Tried {
  return families[family](new Tape(tapeOf(seed, 1000)));
}

const lib = moduleOf(
  recording(() => checkModule(libSource, "lib", () => undefined, 3)),
  libSource,
);
const circumstances = { signers: new Set([keyOfName("owner", sha256).bytes]), now: 0, gasLimit: 1_000_000 };

function check(source: string, rules = 3): Checked {
  return recording(() => checkModule(source, "made", () => lib, rules));
}

function moduleOf(checked: Checked, source: string): CheckedModule {
  if (checked.ok) return checked.module;
  throw new Error(`${JSON.stringify(checked.diagnostics[0])}\n${source}`);
}

function tryVerdict({ source, isRight }: Judged): Tried {
  const { ok } = check(source);
  if (ok !== isRight) return { source, flaw: ok ? "WronglyAccepted" : "WronglyRefused" };
  return ok ? "sound" : "refused";
}

/** Leaves out the claims that the checker refuses. */
function acceptedPart(
  source: string,
  rules?: number,
): { readonly source: string; readonly module: CheckedModule } | undefined {
  const checked = check(source, rules);
  if (checked.ok) return { source, module: checked.module };
  if (checked.diagnostics.some(({ code }) => code === "syntax")) throw new Error(`not in the grammar:\n${source}`);
  const refused = new Set(checked.diagnostics.map(({ span }) => source.slice(0, span.start).split("\n").length - 1));
  const rest = source
    .split("\n")
    .filter((line, i) => !(refused.has(i) && line.endsWith(claimMark)))
    .join("\n");
  return rest === source ? undefined : acceptedPart(rest, rules);
}

type Step = (machine: Machine) => Outcome;

function publishing(module: CheckedModule): Step {
  const [asserting, guarded] = [lowerModule(withAssertions(module), rules2), lowerModule(module, defaultRules)];
  return (machine) => {
    const ir = machine.rules === defaultRules ? guarded : asserting;
    return publish(machine, { ir, source: "", imports: module.core.imports }, circumstances);
  };
}

function calling(path: string, command: string, args: readonly Value[]): Step {
  return (machine) => execute(machine, path, command, args, circumstances);
}

const publishingLib = publishing(lib);
const counting = calling("lib", "balanced", []);

function runSteps(source: string, steps: readonly Step[]): Tried {
  const firstFault = (machine: Machine) => {
    const outcomes = [publishingLib, ...steps].map((step) => step(machine));
    const name = outcomes.find(({ failure }) => failure !== undefined && failure.name !== "Differs")?.failure?.name;
    return { name, all: outcomes.map(({ failure, gasUsed }) => ({ failure, gasUsed })) };
  };
  const flaw = firstFault(createMachine({ sha256, evaluator: "reference", rules: rules2 })).name;
  const guarded = firstFault(createMachine({ sha256, evaluator: "reference", rules: defaultRules }));
  deepStrictEqual(
    firstFault(createMachine({ sha256, rules: defaultRules })),
    guarded,
    `the evaluators differ:\n${source}`,
  );
  return flaw === undefined && guarded.name === undefined ? "sound" : { source, flaw, guarded: guarded.name };
}

function tryProgram(tape: Tape, program: Program, runs: number): Tried {
  const accepted = acceptedPart(program.source, program.rules);
  if (accepted === undefined) return "refused";
  const calls = tape.times(runs, runs, () => [
    calling(
      "made",
      "go",
      program.params.map((sort) => argument(tape, sort)),
    ),
    counting,
  ]);
  return runSteps(accepted.source, [publishing(accepted.module), ...calls.flat()]);
}

function tryUpgrades(tape: Tape): Tried {
  const { sources, key } = versionPrograms(tape);
  const versions = sources.map((source) => ({ source, module: moduleOf(check(source), source) }));
  const keys = new Map(tape.times(6, 6, () => argument(tape, key)).map((one) => [JSON.stringify(one), one]));
  const forKeys = (command: string): Step[] => [...keys.values()].map((one) => calling("made", command, [one]));
  let tried: Tried = "refused";
  for (const [i, old] of versions.entries()) {
    for (const next of versions.slice(i + 1)) {
      if (checkUpgrade(old.module, next.module).length > 0) continue;
      const steps = [
        publishing(old.module),
        ...forKeys("store"),
        publishing(next.module),
        ...forKeys("fetch"),
        counting,
      ];
      tried = runSteps(old.source + next.source, steps);
      if (tried !== "sound") return tried;
    }
  }
  return tried;
}
