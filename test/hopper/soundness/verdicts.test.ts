/** The verdicts that differ between rules 2 and 3. Those of rules 2 stay, since old ledgers replay under them. */
import test from "ava";
import { checkUpgrade } from "../../../hopper/check/upgrade.ts";
import { formatModule } from "../../../hopper/tools/format-module.ts";
import { createLibrary, loadModule } from "../../../hopper/tools/load-modules.ts";
import { neededRules } from "../../../hopper/tools/needed-rules.ts";
import { testModule } from "../../../hopper/tools/test-module.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { moneySource } from "../check/modules.ts";
import { loadStandardModule } from "../std/module-cases.ts";
import { bareConstructor, checkUser, oneColumn, prefixEvidence, prefixUnit, twoColumns, userModule } from "./cases.ts";

const usd = 'fn usd () -> Unit = Unit(key("bank"), "USD")';
const tag = "data Tag (n : Nat) = Tag";
const safe = "asset Safe (u : Unit) = Safe { n : Nat, c : Coin(u) }";

const verdicts: readonly (readonly [what: string, declarations: string, rules2: string, rules3: string])[] = [
  ["evidence for a record with equal first fields", prefixEvidence, "ok", "wrong-type"],
  ["a unit with the same issuer", prefixUnit, "ok", "wrong-type"],
  [
    "a triple with equal first items",
    `${tag}
fn f (p, q : (Nat, Nat, Nat)) -> () =
  let ((a, b, c), (d, e, g)) = (p, q)
  require (a, b) == (d, e) else No
  let t : Tag(c) = Tag
  let s : Tag(g) = t`,
    "ok",
    "wrong-type",
  ],
  [
    "a unit with all fields equal",
    "fn f (u, v : Unit, c : Coin(u)) -> Coin(v) =\nrequire (u.issuer, u.code) == (v.issuer, v.code) else No\nc",
    "ok",
    "ok",
  ],
  ["a record that is built again", "fn f (u : Unit, c : Coin(u)) -> Coin(Unit(u.issuer, u.code)) = c", "ok", "ok"],
  ["a bare constructor with an asset", bareConstructor, "ok", "dropped"],
  [
    "a bare constructor with any type",
    "fn f {A : Type} (m : Maybe(A)) -> Nat = match m { Just => 1, Nothing => 0 }",
    "ok",
    "dropped",
  ],
  ["a bare constructor with Data", "fn f (m : Maybe(Nat)) -> Nat = match m { Just => 1, Nothing => 0 }", "ok", "ok"],
  ["a number for a later type's text", "data A (x : B(5)) = A\ndata B (t : Text) = B", "ok", "wrong-type"],
  ["a parameter of a later parameter's type", "data A (x : T, T : Data) = A", "ok", "bad-value"],
  [
    "braces in a type",
    "fn first (a, b : Unit) -> Unit = a\nfn f (u, v : Unit, c : Coin(first({ u }, v))) -> Coin(v) = c",
    "ok",
    "wrong-type",
  ],
  [
    "a byte and the number in it",
    `${tag}
fn count {A : Data} (a : A) -> Nat = if a == a then textSize("") else 1
fn f (t : Tag(count((0x"01", key("a"))))) -> Tag(count((1, key("a")))) = t`,
    "ok",
    "wrong-type",
  ],
  [
    "a recursion on the whole list",
    "fn f (xs : List(Nat)) -> Nat = match xs { [..rest] => f(rest) }",
    "ok",
    "may-loop",
  ],
  [
    "an owner in a field",
    `data Bill = Bill { payer, payee : Principal, u : Unit }
command settle (bill : Bill) signed by bill.payer = pay(bill.u, main(bill.payer), main(bill.payee), 1, auth)`,
    "wrong-type",
    "ok",
  ],
  ["an own function in a table", `${usd}\ntable till : Principal => Coin(usd())`, "unknown-name", "ok"],
  ["an own function in a field", `asset Till = Till(Coin(usd()))\n${usd}`, "unknown-name", "ok"],
  [
    "an own proc in a table",
    `${usd.replace("fn", "proc")}\ntable till : Nat => Coin(usd())`,
    "unknown-name",
    "not-pure",
  ],
  ["evidence in a proc", "proc f (p : Principal) -> Auth = evidence(p) else No", "unknown-name", "no-auth"],
  [
    "evidence of the payee",
    "command f (u : Unit, a, b : Account) = pay(u, a, b, 1, evidence(b.owner) else No)",
    "unknown-name",
    "wrong-type",
  ],
  ["an own function named evidence", "fn evidence (n : Nat) -> Nat = n\ncommand f () = evidence(1)", "ok", "ok"],
  ["the digest of a function", "command f () = digest(main)", "unknown-name", "not-comparable"],
  [
    "an update that keeps an asset",
    `${safe}\nfn f {u : Unit} (s : Safe(u)) -> Safe(u) = Safe { ..s, n = 1 }`,
    "syntax",
    "ok",
  ],
  [
    "an update that replaces an asset",
    `${safe}\nfn f {u : Unit} (s : Safe(u), c : Coin(u)) -> Safe(u) = Safe { ..s, c }`,
    "syntax",
    "never-used",
  ],
  [
    "an update of a field that a type names",
    "asset S = S { u : Unit, c : Coin(u) }\nfn f (s : S, u : Unit) -> S = S { ..s, u }",
    "syntax",
    "wrong-type",
  ],
  [
    "an update of another module's asset",
    "fn f {u : Unit} (c : Coin(u)) -> Coin(u) = Coin { ..c, amount = 9 }",
    "syntax",
    "private",
  ],
  [
    "an update of one of two constructors",
    "data D = A { n : Nat } | B\nfn f (d : D) -> D = A { ..d }",
    "syntax",
    "not-a-record",
  ],
  [
    "an imported table in a command",
    "command f (u : Unit, a : Account) = take money.purse[u, a]",
    "syntax",
    "foreign-table",
  ],
  ["an unknown imported table", 'test "t" {\n  check get money.wallet[1] == 1\n}', "syntax", "unknown-table"],
];

for (const [what, declarations, ...expected] of verdicts) {
  test(`${what}: ${expected.join(" under rules 2, ")} under rules 3`, (t) => {
    const found = [2, 3].map((rules) => checkUser(declarations, rules));
    t.deepEqual(
      found.map((one) => (one.ok ? "ok" : one.diagnostics[0]?.code)),
      expected,
    );
    const [before, after] = found;
    if (before?.ok && after?.ok) t.is(after.module.hash, before.module.hash);
  });
}

test("an upgrade regroups key columns only if no type names them", (t) => {
  const codes = (old: string, next: string, rules: number) =>
    checkUpgrade(userModule(old, rules), userModule(next, rules)).map(({ code }) => code);
  t.deepEqual(codes(twoColumns, oneColumn, 2), []);
  t.deepEqual(codes(twoColumns, oneColumn, 3), ["upgrade-key"]);
  t.deepEqual(codes(oneColumn, twoColumns, 3), ["upgrade-key"]);
  t.deepEqual(codes("table t : (a, b : Nat) => Nat", "table t : (Nat, Nat) => Nat", 3), []);
});

test("std/coin and std/money have the same hashes under the oldest rules that accept them", (t) => {
  t.deepEqual(
    ["std/coin", "std/money"].map((path) => neededRules(loadStandardModule(path).module)),
    [1, 2],
  );
});

const trade = `module trade
use std/money (Unit, main, pay)

command trade (a, b : Principal, u, v : Unit, m, n : Nat) =
  pay(u, main(a), main(b), m, evidence(a) else NotSigned)
  pay(v, main(b), main(a), n, evidence(b) else NotSigned)

test "both have to sign" {
  let usd = Unit(key("bank"), "USD")
  let eur = Unit { ..usd, code = "EUR" }
  check eur == Unit(key("bank"), "EUR") && digest(eur) != digest(usd)
  check digest(7) == sha256(0x"820007")
  as key("bank") call money.issue(usd, main(key("ann")), 10) expect ok
  as key("bank") call money.issue(eur, main(key("bob")), 10) expect ok
  as key("ann") call trade(key("ann"), key("bob"), usd, eur, 3, 4) expect fault NotSigned
  as key("ann"), key("bob") call trade(key("ann"), key("bob"), usd, eur, 3, 4) expect ok
  check get money.purse[usd, main(key("bob"))].amount == 3
  check get money.purse[eur, main(key("ann"))].amount == 4
}
`;

test("two owners exchange two currencies in one command, which needs rules 3", (t) => {
  const loaded = loadModule(
    createLibrary(() => ({ file: "money", text: moneySource })),
    { file: "trade", text: trade },
  );
  if (!loaded.ok) return t.fail(JSON.stringify(loaded.broken[0]?.diagnostics));
  const { tests } = testModule(loaded.module, loaded.imports, { sha256, seed: 1, runs: 1 });
  t.deepEqual(
    tests.map(({ flaw }) => flaw),
    [undefined],
  );
  t.is(neededRules(loaded.module), 3);
  t.is(formatModule(trade), trade);
});
