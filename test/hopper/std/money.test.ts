/** std/money: coins whose unit is in their type. */
import test from "ava";
import { loadStandardModule, testStandardModule, tryOut } from "./module-cases.ts";

const rest = "  put purse[u, from] = rest\n";
const paidIn = "  put purse[u, to] = join(c, take purse[u, to] or Coin(0))\n";

testStandardModule(
  "std/money",
  [
    ["what is left is lost", rest, "", "never-used"],
    ["what is left is kept twice", rest, rest + rest, "used-twice"],
    ["what is paid in is lost", paidIn, "  ()\n", "never-used"],
    [
      "a coin is kept under another unit",
      paidIn,
      paidIn.replace("put purse[u", "put purse[Unit(to.owner, u.code)"),
      "wrong-type, wrong-type",
    ],
    ["another's coin is paid", "withdraw(u, from, n, by)", "withdraw(u, to, n, by)", "wrong-type"],
    [
      "a transfer is signed by the payee",
      "signed by from.owner =\n  moves",
      "signed by to.owner =\n  moves",
      "wrong-type",
    ],
  ],
  // Only other modules call `mint`: see test/state-machine/consortium.test.ts.
  ["NotAModule"],
);

/** The gas of the first transfer in the module's tests. */
function gasOfTransfer(path: string): number | undefined {
  const tried = tryOut(path, loadStandardModule(path).module.text);
  if (!("tested" in tried)) return undefined;
  return tried.tested.tests.flatMap(({ calls }) => calls).find(({ command }) => command === "transfer")?.gasUsed;
}

test("the guards of a transfer are within their allowance, so it takes less gas than one of std/coin", (t) => {
  t.deepEqual([gasOfTransfer("std/coin"), gasOfTransfer("std/money")], [1013, 892]);
});
