/** Wrong programs that get past the checker fail while they run under rules 3, in both evaluators alike. */
import test from "ava";
import type { CheckedModule } from "../../../hopper/check/checked-module.ts";
import type * as Checker from "../../../hopper/check/module.ts";
import { limits } from "../../../hopper/ir/cost-table.ts";
import { type Rules, rules2, rules3 } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { changeRules, createMachine, type Evaluator, execute, type Outcome } from "../../../hopper/run/machine.ts";
import { keyOfName } from "../../../hopper/run/primitives/primitives.ts";
import { publish } from "../../../hopper/run/publish.ts";
import { type Data, principal } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { importWith } from "../../mutants/load-mutant.ts";
import {
  bareConstructor,
  go,
  money,
  oneColumn,
  pairs,
  prefixEvidence,
  prefixUnit,
  twoColumns,
  userModule,
} from "./cases.ts";
import { lenientChecker } from "./mutants.ts";

const lenient = await importWith<typeof Checker>(lenientChecker, "hopper/check/module.ts");

const ownedBy = (owner: string, name: string): Data => [0, [principal.key, keyOfName(owner, sha256)], name];
const [usd, eur, eve, ann] = [
  ownedBy("bank", "USD"),
  ownedBy("bank", "EUR"),
  ownedBy("eve", "main"),
  ownedBy("ann", "main"),
];
const signedBy = (name: string) => ({
  signers: new Set([keyOfName(name, sha256).bytes]),
  now: 0,
  gasLimit: limits.gas,
});

/** std/money is published and issued under rules 2. Then, under `rules`, eve publishes each version and calls its `go`. */
function lastOutcome(versions: readonly CheckedModule[], rules: Rules, evaluator: Evaluator): Outcome | undefined {
  const lower = (hash: string, under: Rules) => lowerModule(hash === money.hash ? money : pairs, under);
  const machine = createMachine({ sha256, evaluator, rules: rules2, lower });
  const add = (module: CheckedModule): Outcome =>
    publish(
      machine,
      { ir: lowerModule(module, machine.rules), source: "", imports: module.core.imports },
      signedBy("eve"),
    );
  add(money);
  add(pairs);
  for (const unit of [usd, eur])
    for (const account of [eve, ann]) execute(machine, "std/money", "issue", [unit, account, 100], signedBy("bank"));
  changeRules(machine, rules);
  const outcomes = versions.flatMap((one) => [
    add(one),
    execute(machine, "user", "go", [usd, eur, eve, ann], signedBy("eve")),
  ]);
  return outcomes.find(({ failure }) => failure !== undefined) ?? outcomes.at(-1);
}

const endsWith = test.macro((t, expected: string | undefined, versions: () => readonly CheckedModule[]) => {
  const modules = versions();
  t.is(lastOutcome(modules, rules2, "compiled")?.failure, undefined, "without guards it succeeds");
  const [compiled, reference] = [lastOutcome(modules, rules3, "compiled"), lastOutcome(modules, rules3, "reference")];
  t.is(compiled?.failure?.name, expected);
  t.deepEqual([reference?.failure, reference?.gasUsed], [compiled?.failure, compiled?.gasUsed]);
});

const withCoin = `${go}\nlet c = withdraw(u, me, 5, auth)`;
const safes = "asset Safe = Safe { u : Unit, coins : List(Coin(u)) }\ntable safes : Nat => Safe";
const box = "table box : (u : Unit) => Coin(u)";
const chain = "asset Chain (u : Unit) = End | Link(Coin(u), Chain(u))";
const dollars = 'fn usd () -> Unit = Unit(key("bank"), "USD")\ntable till : Nat => Coin(usd())';

const wrong: readonly (readonly [what: string, fault: string, declarations: string])[] = [
  ["paying from another's account", "WrongEvidence", `${go} pay(u, other, me, 5, auth)`],
  ["withdrawing with the module's evidence", "WrongEvidence", `${go} deposit(u, me, withdraw(u, other, 5, selfAuth))`],
  [
    "wrong evidence in a list",
    "WrongEvidence",
    `proc f (p : Principal, by : List(Auth(p))) -> () = ()\n${go} f(other.owner, [auth])`,
  ],
  ["constructing evidence", "Forged", `${go} pay(u, other, me, 5, Auth(other.owner))`],
  ["constructing a coin", "Forged", `${go} deposit(u, me, Coin(5))`],
  ["taking another module's coin apart", "Forged", `${withCoin}\nlet Coin(_) = c`],
  ["depositing under another unit", "WrongUnit", `${withCoin}\ndeposit(v, me, c)`],
  ["joining two units", "WrongUnit", `${withCoin}\ndeposit(u, me, join(c, withdraw(v, me, 5, auth)))`],
  [
    "changing the unit of a part",
    "WrongUnit",
    `${withCoin}\nlet (a, b) = split(c, 1)\ndeposit(u, me, a)\ndeposit(v, me, b)`,
  ],
  [
    "changing the unit in a function value",
    "WrongUnit",
    `${withCoin}\nlet f : () -> Coin(v) once = () => c\ndeposit(v, me, f())`,
  ],
  ["storing under another key", "WrongUnit", `${box}\n${withCoin}\nput box[v] = c`],
  ["storing next to another unit", "WrongUnit", `${safes}\n${withCoin}\nput safes[0] = Safe(v, [c])`],
  ["storing under a computed unit", "WrongUnit", `${dollars}\n${go} put till[0] = withdraw(v, me, 5, auth)`],
  ["depositing twice", "AssetCopied", `${withCoin}\ndeposit(u, me, c)\ndeposit(u, me, c)`],
  [
    "copying one coin and dropping another",
    "AssetCopied",
    `${withCoin}\nlet small = withdraw(u, me, 0, auth)\ndeposit(u, me, join(c, c))`,
  ],
  ["storing twice", "AssetCopied", `${safes}\n${withCoin}\nput safes[0] = Safe(u, [c, c])`],
  ["copying out of a row", "AssetCopied", `${box}\n${withCoin}\nput box[u] = c\ndeposit(u, me, get box[u])`],
  ["dropping a coin", "AssetDropped", withCoin],
];

for (const [what, fault, declarations] of wrong) {
  test(`with the checker's rules off, ${what} fails with ${fault}`, endsWith, fault, () => [
    userModule(declarations, 3, lenient.checkModule),
  ]);
}

const acceptedByRules2 = [
  ["WrongEvidence", `${prefixEvidence}\n${go} settle(u, Order("s", 1, me), Order("s", 1, other), auth)`],
  ["WrongUnit", `${prefixUnit}\n${withCoin}\ndeposit(v, me, change(u, v, c))`],
  ["AssetDropped", `${bareConstructor}\n${withCoin}\nisThere(Just(c))`],
  ["WrongUnit", `${prefixUnit}\n${box}\n${withCoin}\nput box[v] = change(u, v, c)\ndeposit(v, me, take box[v])`],
] as const;

for (const [i, [fault, declarations]] of acceptedByRules2.entries()) {
  test(`theft ${i + 1} that rules 2 accept fails with ${fault}`, endsWith, fault, () => [userModule(declarations, 2)]);
}

test("rows keep their unit when an upgrade regroups their key", endsWith, "WrongUnit", () => [
  userModule(twoColumns),
  userModule(oneColumn),
]);

test("rows keep their unit in a migration", endsWith, "WrongUnit", () => [
  userModule(twoColumns),
  userModule(`${oneColumn}\nmigrate table held (old : Coin(second(k))) = old`),
]);

test("a migration cannot drop a coin", endsWith, "AssetDropped", () => [
  userModule(`${box}\n${withCoin}\nput box[u] = c`),
  userModule(`table box : (u : Unit) => Nat\nmigrate table box (old : Coin(u)) = 0\n${go} ()`, 3, lenient.checkModule),
]);

const right: Readonly<Record<string, string>> = {
  "a computed unit": `${dollars}\n${go}\nput till[0] = withdraw(usd(), me, 5, auth)\ndeposit(usd(), me, take till[0])`,
  "a unit with a part in braces": `fn f {code : Text} (p : Principal, c : Coin(Unit(p, code))) -> Coin(Unit(p, code)) = c
${withCoin}\ndeposit(u, me, f(u.issuer, c))`,
  "a type whose function takes an asset apart": `asset Ticket (n : Nat) = Ticket(Nat)
fn seat (t : Ticket(0)) -> Nat = match t { Ticket(n) => n }
fn f (t : Ticket(0), s : Ticket(seat(t))) -> Nat = match s { Ticket(n) => n + seat(t) }
${go} f(Ticket(1), Ticket(2))`,
  "a long tail recursion": `fn pass (n : Nat, u : Unit, c : Coin(u)) -> Coin(u) = if n == 0 then c else pass(n - 1, u, c)
${withCoin}\ndeposit(u, me, pass(5000, u, c))`,
  "more work than the allowance": `${box}\n${safes}\n${withCoin}
put box[u] = for i in range(100), sum = c { join(sum, withdraw(u, me, 0, auth)) }
put safes[0] = Safe(u, for i in range(100), all = [] { append(all, withdraw(u, me, 0, auth)) })`,
  "a recursive asset": `${chain}\ntable chains : (u : Unit) => Chain(u)
${go}
let end = End
put chains[u] = for i in range(250), rest = end { Link(withdraw(u, me, 0, auth), rest) }`,
};

for (const [what, declarations] of Object.entries(right)) {
  test(`guards accept ${what}`, endsWith, undefined, () => [userModule(declarations)]);
}

test("guards pay for the values that they visit", endsWith, "OutOfGas", () => [
  userModule(`${safes}\nfn pass (safe : Safe) -> Safe = safe\n${go}
let safe = Safe(u, for i in range(200), all = [] { append(all, withdraw(u, me, 0, auth)) })
put safes[0] = for i in range(10_000), same = safe { pass(same) }`),
]);
