/** The processor time that gas pays for, and the time of the most expensive commands. */
import test from "ava";
import { gasCases } from "../../bench/verbs/parts/gas-cases.ts";
import { nsPerGas, type RunCase, roundsFor, runnerOf } from "../../bench/verbs/parts/gas-price.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { sha256 } from "../../pools/sha256.ts";
import { exportContracts, importContracts } from "../../state-machine/contracts.ts";
import { call, evaluators, harms, start } from "../hopper/run/hostile-contracts.ts";
import { signatures } from "../state-machine/step-contracts.ts";
import {
  costlyCalls,
  costlyModules,
  printedLongRows,
  replacedLongNumbers,
} from "../state-machine/total/costly-logs.ts";
import { apply, startHost } from "../state-machine/total/host.ts";
import { medianOf, takesLessThan } from "./processor-time.ts";

// No gas buys much more processor time than the gas of a plain loop does. Both are measured in turns, so load cancels out.

/** A hot loop is the fastest way to use gas. Most others take two to ten times as long, and the slowest 20 to 25 times. */
const timesMost = 40;
const measurements = 3;
/** The gas of each run, which takes some milliseconds. */
const gas = 600_000;

type Sized = { readonly run: RunCase; readonly rounds: number };

const sized = (run: RunCase): Sized => ({ run, rounds: roundsFor(run, gas) });

function runnerNamed(wanted: string): RunCase {
  const found = gasCases.find(({ name }) => name === wanted);
  if (found === undefined) throw new Error(`no case ${wanted}`);
  return runnerOf(found);
}

/** For each run, its median time for a unit of gas divided by the loop's. One run of the loop varies fivefold, so the mean of all counts. */
function timesLoop(runs: readonly Sized[]): number[] {
  const loop = runnerNamed("empty loop");
  const loopRounds = roundsFor(loop, gas);
  let loopSum = 0;
  const medians = runs.map(({ run, rounds }) =>
    medianOf(measurements, () => {
      loopSum += nsPerGas(loop, loopRounds);
      return nsPerGas(run, rounds);
    }),
  );
  const loopNs = loopSum / (runs.length * measurements);
  return medians.map((ns) => ns / loopNs);
}

test(`for the same gas, nothing takes ${timesMost} times as long as a loop`, (t) => {
  for (const [i, times] of timesLoop(gasCases.map((one) => sized(runnerOf(one)))).entries())
    t.true(times < timesMost, `${gasCases[i]?.name} takes ${times.toFixed(1)} times as long as a loop`);
});

test("the measurement finds a price that is a hundred times too low", (t) => {
  const run = runnerNamed("utf8 of €");
  const cheap: RunCase = (times) => {
    const { gas: paid, ns } = run(times);
    return { gas: paid / 100, ns };
  };
  const [times = 0] = timesLoop([{ ...sized(run), run: cheap }]);
  t.true(times >= timesMost, `${times}`);
});

for (const [what, log] of Object.entries({ ...costlyModules, ...costlyCalls })) {
  test(`each command takes less than a second: ${what}`, (t) => {
    const host = startHost({ rules: newestRules, validators: 1, openRowsMax: 0 });
    for (const entry of log()) takesLessThan(t, 1_000, () => apply(host, entry));
  });
}

for (const [rules, rows] of printedLongRows) {
  test(`rules ${rules} print ${rows} replaced long numbers in less than a second`, (t) => {
    const host = startHost({ rules, validators: 1, openRowsMax: 0 });
    for (const entry of replacedLongNumbers(rows)) takesLessThan(t, 1_000, () => apply(host, entry));
  });
}

test("each hostile contract is published, called and restored in less than 30 s", (t) => {
  for (const [what, source, , args] of harms) {
    const run = (): void => {
      for (const evaluator of evaluators) {
        const contracts = start(evaluator, source);
        call(contracts, "a", "go", args);
        importContracts(exportContracts(contracts), { sha256, signatures });
      }
    };
    takesLessThan(t, 30_000, run, 1, what);
  }
});
