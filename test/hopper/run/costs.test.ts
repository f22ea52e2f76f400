/** Gas: the table of costs, and the time that gas pays for. */
import test from "ava";
import { gasCases } from "../../../bench/harness/gas-cases.ts";
import { nsPerGas, type RunCase, roundsFor, runnerOf } from "../../../bench/harness/gas-price.ts";
import { checkModule } from "../../../hopper/check/module.ts";
import { costTableHash, costTableText } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, execute } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { createContracts, exportContracts, importContracts } from "../../../state-machine/contracts.ts";
import { signatures } from "../../state-machine/step-contracts.ts";

// The cost table has a hash, which is part of every state.

/** After a change of the table or the limits, put the new hash here and into the tutorial. Nodes with the old table then disagree. */
const pinned = "082cccf000e6aeb65a270940826dea6f51ce5bc481a6b1e88ffd5a6a412cf6a0";

test("the cost table has the recorded hash", (t) => {
  t.is(Buffer.from(costTableHash(sha256)).toString("hex"), pinned);
});

test("the hash covers the names and numbers of all costs and limits", (t) => {
  const lines = costTableText().trimEnd().split("\n");
  t.true(lines.every((line) => /^[a-zA-Z0-9]+ \d+$/.test(line)));
  t.is(new Set(lines.map((line) => line.split(" ")[0])).size, lines.length);
  t.true(lines.includes("gas 10000000"));
});

test("a state with another cost table has another hash, and is refused with both hashes", (t) => {
  const contracts = createContracts({ sha256, signatures });
  const state = exportContracts(contracts);
  t.true(importContracts(state, { sha256, signatures }).ok);
  const at = Buffer.from(state).indexOf(Buffer.from(pinned, "hex"));
  t.true(at > 0);
  const other = Uint8Array.from(state);
  other[at] = 0;
  t.notDeepEqual(sha256(other), sha256(state));
  t.deepEqual(importContracts(other, { sha256, signatures }), {
    ok: false,
    reason: `reckoned by cost table 00${pinned.slice(2)}, and this program has ${pinned}`,
  });
});

// The digits of a number are paid as its square: JavaScript takes that long to find them.

function gasOfShowing(number: string): number {
  const checked = checkModule(
    `module a\ncommand show (n : Int) = textSize(showInt(n))\ncommand keep (n : Int) = textSize("${"1".repeat(number.length)}")\n`,
    "a",
    () => undefined,
  );
  if (!checked.ok) throw new Error("it does not check");
  const gas = ["show", "keep"].map((command) => {
    const machine = createMachine({ sha256, evaluator: "compiled" });
    install(machine, lowerModule(checked.module), []);
    const given = { signers: new Set<string>(), now: 0, gasLimit: 10_000_000 };
    const { failure, gasUsed } = execute(
      machine,
      "a",
      command,
      [number.length < 16 ? Number(number) : BigInt(number)],
      given,
    );
    if (failure !== undefined) throw new Error(failure.name);
    return gasUsed;
  });
  return (gas[0] ?? 0) - (gas[1] ?? 0);
}

test("twice the digits cost four times the gas", (t) => {
  const [small, long, twice] = ["7", "9".repeat(4816), "9".repeat(9632)].map(gasOfShowing);
  t.is((long ?? 0) - (small ?? 0), 250 ** 2 - 1);
  t.is((twice ?? 0) - (small ?? 0), 500 ** 2 - 1);
});

// No gas buys much more processor time than that of a plain loop does: so 10,000,000 of it, whatever they are spent on, stay below
// half a second on a machine whose loop takes 2 ns per gas. A ratio inside one process; what disturbs a try is gone in another.

/** A hot loop is the fastest way to use gas; most others take two to ten times as long. */
const timesMost = 24;
const tries = 6;
/** The gas of each run, which takes some milliseconds. */
const gas = 600_000;

const loop = gasCases.find(({ name }) => name === "empty loop");
const others = gasCases.filter((one) => one !== loop);

type Measured = { readonly run: RunCase; readonly rounds: number };

function warmed(run: RunCase): Measured {
  const rounds = roundsFor(run, gas);
  run(rounds);
  return { run, rounds };
}

/** The least ratio of some tries; no more of them than it takes to come below `enough`. */
function leastRatio(one: Measured, plain: Measured, enough: number): number {
  let least = Number.POSITIVE_INFINITY;
  for (let i = 0; i < tries && least >= enough; i++) {
    const before = nsPerGas(plain.run, plain.rounds);
    const ns = nsPerGas(one.run, one.rounds);
    const after = nsPerGas(plain.run, plain.rounds);
    // Use the slower of the two loops: interference with one run must not count against the measured code.
    least = Math.min(least, ns / Math.max(0.5, before, after));
  }
  return least;
}

test("for the same gas, nothing takes 24 times as long as a loop", (t) => {
  if (loop === undefined) return t.fail("no loop to compare with");
  const plain = warmed(runnerOf(loop));
  for (const one of others) {
    const least = leastRatio(warmed(runnerOf(one)), plain, timesMost);
    t.true(least < timesMost, `${one.entry}: ${one.name} takes ${least.toFixed(1)} times as long as a loop`);
  }
});

test("the measurement finds a price that is a hundred times too low", (t) => {
  if (loop === undefined) return t.fail("no loop to compare with");
  const plain = warmed(runnerOf(loop));
  const dear = gasCases.find(({ name }) => name === "utf8 of €");
  if (dear === undefined) return t.fail("no long text");
  const { run, rounds } = warmed(runnerOf(dear));
  const cheap: RunCase = (times) => {
    const { gas: paid, ns } = run(times);
    return { gas: paid / 100, ns };
  };
  t.true(leastRatio({ run: cheap, rounds }, plain, timesMost) >= timesMost);
});
