/** The table of gas costs. test/speed/gas.test.ts measures the time that gas pays for. */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { costTableHash, costTableText, rules1 } from "../../../hopper/ir/rules.ts";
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
  t.is(Buffer.from(costTableHash(sha256, rules1)).toString("hex"), pinned);
});

test("the hash covers the names and numbers of all costs and limits", (t) => {
  const lines = costTableText(rules1).trimEnd().split("\n");
  t.true(lines.every((line) => /^[a-zA-Z0-9]+ \d+$/.test(line)));
  t.is(new Set(lines.map((line) => line.split(" ")[0])).size, lines.length);
  t.true(lines.includes("gas 10000000"));
});

test("a state with another cost table has another hash, and is refused with both hashes", (t) => {
  const contracts = createContracts({ sha256, signatures, rules: rules1 });
  const state = exportContracts(contracts);
  t.true(importContracts(state, { sha256, signatures, rules: rules1 }).ok);
  const at = Buffer.from(state).indexOf(Buffer.from(pinned, "hex"));
  t.true(at > 0);
  const other = Uint8Array.from(state);
  other[at] = 0;
  t.notDeepEqual(sha256(other), sha256(state));
  t.deepEqual(importContracts(other, { sha256, signatures, rules: rules1 }), {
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
