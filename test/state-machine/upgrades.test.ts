/**
 * Upgrades with more rows than one command can migrate: all rows change together at the end, or none does. Assets of a previous
 * version that others hold are not lost.
 */
import test, { type ExecutionContext } from "ava";
import { encodeInt } from "../../hopper/run/codec/canonical.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type Contracts, createContracts, exportContracts, importContracts } from "../../state-machine/contracts.ts";
import type { Outcome } from "../../state-machine/outcome.ts";
import { owner, ownerKey } from "../hopper/run/three-nodes.ts";
import { signatures, stepBy } from "./step-contracts.ts";

const headOf = (path: string) => `module ${path} upgrade by ${ownerKey}\n`;
const head = `${headOf("shop")}use rules (next)\n`;
const rules = `${headOf("rules")}pub fn next (n : Nat) -> Nat = n * 2\n`;
const first = `${head}data Old = Old { n : Nat }
table stock : Nat => Old
table names : Nat => Nat
command fill (from : Nat) =
  for i in range(2500), acc = () { put stock[from + i] = Old(from + i) }
command count () =
  put names[0] = (get names[0] or 0) + 1
command read (i : Nat) = (get stock[i] else None).n
`;
const second = first
  .replace("table stock : Nat => Old", "data Item = Item { n : Nat, sold : Bool }\ntable stock : Nat => Item")
  .replace("put stock[from + i] = Old(from + i)", "put stock[from + i] = Item(from + i, false)");
const good = `${second}migrate table stock (old : Old) = Item(next(old.n), false)\n`;
const rows = 10_000;

const stateOf = (contracts: Contracts): string => Buffer.from(sha256(exportContracts(contracts))).toString("hex");

function publish(contracts: Contracts, source: string, who = [owner], path = "shop"): Outcome {
  return stepBy(contracts, who, { kind: "publish", path, source });
}

function callOf(contracts: Contracts, module: string, command: string, args: readonly number[]): string {
  const encoded = args.map(encodeInt);
  const payload = { kind: "call", module, command, args: encoded, gasLimit: 10_000_000, expect: [] } as const;
  return stepBy(contracts, [owner], payload).text;
}

function call(contracts: Contracts, command: string, ...args: readonly number[]): string {
  return callOf(contracts, "shop", command, args);
}

function filled(t: ExecutionContext, evaluator: "compiled" | "reference"): Contracts {
  const contracts = createContracts({ sha256, evaluator, signatures });
  t.true(publish(contracts, rules, [owner], "rules").ok);
  t.true(publish(contracts, first).ok);
  for (let from = 0; from < rows; from += 2500) t.regex(call(contracts, "fill", from), /^\(\) for/);
  return contracts;
}

for (const evaluator of ["compiled", "reference"] as const) {
  const restored = (t: ExecutionContext, contracts: Contracts): Contracts => {
    const again = importContracts(exportContracts(contracts), { sha256, evaluator, signatures });
    if (!again.ok) throw new Error(again.reason);
    t.is(stateOf(again.contracts), stateOf(contracts));
    return again.contracts;
  };

  test(`several commands migrate 10,000 rows, also with a restored machine in between: ${evaluator}`, (t) => {
    const contracts = filled(t, evaluator);
    t.regex(publish(contracts, good, []).text, /^Fault NotSigned/);
    const begun = publish(contracts, good);
    const [, turned] =
      /^Turned (\d+) of 10000 rows for shop, version \w{16}, for \d+ gas; publish it again to go on$/.exec(
        begun.text,
      ) ?? [];
    const progress = begun.diff.find(({ key }) => key === 'upgrade["shop"]');
    t.deepEqual(progress, { key: 'upgrade["shop"]', before: null, after: `${turned} of 10000 rows` });
    t.deepEqual(begun.diff[0], {
      key: "shop.stock[0]",
      before: "Old { n = 0 }",
      after: "Item { n = 0, sold = false }",
    });

    // Its rows are closed to everybody, what it does not turn is not.
    t.regex(call(contracts, "read", 7), /^Fault UpgradeUnderWay in read/);
    t.regex(call(contracts, "count"), /^\(\) for/);
    t.regex(publish(contracts, `${good}event Other { n : Nat }\n`).text, /^Fault UpgradeUnderWay/);

    // Its import stays the version that was current at the start.
    t.true(publish(contracts, rules.replace("n * 2", "n * 3"), [owner], "rules").ok);

    const outcomes = [contracts, restored(t, contracts)].map((one) => {
      const texts: string[] = [];
      // Anyone may continue the upgrade.
      do texts.push(publish(one, good, []).text);
      while (/^Turned/.test(texts.at(-1) ?? ""));
      t.regex(call(one, "read", 7), /^14 for/);
      t.regex(call(one, "read", rows - 1), /^19998 for/);
      return { texts, state: stateOf(restored(t, one)) };
    });
    t.regex(outcomes[0]?.texts.at(-1) ?? "", /^Published shop, version/);
    t.deepEqual(outcomes[1], outcomes[0]);
  });

  test(`if a late row cannot be migrated, the upgrade ends and changes nothing: ${evaluator}`, (t) => {
    let contracts = filled(t, evaluator);
    const before = stateOf(contracts);
    const bad = good.replace("Item(next(old.n), false)", "match old.n { 9000 => fail Odd, n => Item(n, false) }");
    let outcome = publish(contracts, bad);
    while (outcome.text.startsWith("Turned")) {
      contracts = restored(t, contracts);
      outcome = publish(contracts, bad);
    }
    t.true(outcome.ok);
    t.regex(
      outcome.text,
      /^No upgrade to shop, version \w{16}; rows are as they were: Fault Odd in migrate stock, for \d+ gas$/,
    );
    t.deepEqual(
      outcome.diff.map(({ key, after }) => [key, after]),
      [['upgrade["shop"]', null]],
    );
    t.is(stateOf(contracts), before);
    t.regex(call(contracts, "read", 7), /^7 for/);
    t.regex(publish(contracts, good).text, /^Turned/);
  });
}

const goldTable = `asset Gold = Gold { grams : Nat }
table vault : Nat => Gold
pub proc take (n : Nat) -> Gold writes vault = take vault[n] else None
pub proc store (n : Nat, g : Gold) -> () writes vault = put vault[n] = g
command issue (n, grams : Nat) = put vault[n] = Gold(grams)
`;
const till = `table held : Nat => Gold
command hold (n : Nat) = put held[n] = mint.take(n)
command release (n : Nat) = mint.store(n, take held[n] else None)
`;

test("a new version renews assets of an old one whose tables are closed", (t) => {
  const contracts = createContracts({ sha256, signatures });
  const put = (path: string, source: string): string =>
    publish(contracts, `${headOf(path)}${source}`, [owner], path).text;
  t.regex(put("mint", goldTable), /^Published/);
  const before = `use mint #"${contracts.machine.names.get("mint")?.current}" as before\n`;
  t.regex(put("till", `use mint (Gold)\n${till}`), /^Published/);
  t.regex(callOf(contracts, "mint", "issue", [1, 50]), /^\(\) for/);
  t.regex(callOf(contracts, "till", "hold", [1]), /^\(\) for/);

  const closing =
    "asset Old = Old { grams : Nat }\nmigrate table vault (old : Old) = match old { Old(g) => Gold(g) }\n";
  const renew = "pub fn renew (old : before.Gold) -> Gold = match old { before.Gold(g) => Gold(g) }\n";
  const forge = "pub fn forge () -> before.Gold = before.Gold(1)\n";
  t.regex(
    put("mint", `${before}${goldTable}${closing}${forge}`),
    /Gold can be made only in the version that declares it$/,
  );
  t.regex(
    put("other", `${before}fn melt (old : before.Gold) -> Nat = match old { before.Gold(g) => g }\n`),
    /Gold can be taken apart only in mint$/,
  );
  t.regex(put("mint", `${before}${goldTable}${closing}${renew}`), /^Published/);

  t.regex(callOf(contracts, "till", "release", [1]), /^Fault TableMigrated in store/);
  const renewed = "migrate table held (old : before.Gold) = renew(old)\n";
  t.regex(put("till", `use mint (Gold, renew)\n${before}${till}${renewed}`), /^Published/);
  t.regex(callOf(contracts, "till", "release", [1]), /^\(\) for/);
  const restored = importContracts(exportContracts(contracts), { sha256, signatures });
  t.true(restored.ok);
});
