/** The forms and built-in functions for finance, and the messages that lead to them. */
import { readFileSync } from "node:fs";
import test from "ava";
import { adviceOnConversion, adviceOnOperands } from "../../../hopper/check/advice-on-conversions.ts";
import { checkUpgrade } from "../../../hopper/check/upgrade.ts";
import { budgetOf, withinBudget } from "../../../hopper/core/budget.ts";
import { dateOfDay, dayMs } from "../../../hopper/core/calendar.ts";
import { underRules } from "../../../hopper/core/checker-rules.ts";
import { base } from "../../../hopper/core/type.ts";
import { accepted, check } from "../check/modules.ts";
import { errorsIn, failures, load, tested } from "./try-module.ts";

const head = "module a\nuse std/money (Unit, Account, Coin, main, pay)\n";
const checks = (claims: readonly string[]): string =>
  claims.map((claim, i) => `test "${i}" {\n check ${claim}\n}\n`).join("");
const page = readFileSync(new URL("../../../docs/hopper/std.md", import.meta.url), "utf8");
const finance = page.slice(page.indexOf("## Finance"));
const shown = Array.from(finance.matchAll(/^\| `(.*?)` \| `(.*?)` \|/gm), ([, left, right]) => `${left} == ${right}`);

test("the page's expressions have the values shown, and rules 2 know none of them", (t) => {
  t.true(shown.length > 20);
  t.deepEqual(failures(tested(`module a\n${checks(shown)}`)), []);
  for (const claim of shown) t.false(check(`module a\n${checks([claim])}`, 2).ok, claim);
  t.notRegex(JSON.stringify(check("module a\nfn f () -> Nat = divDwn(1, 1)", 2)), /divDown/);
});

test("the calendar agrees with JavaScript's in the years 0 to 9999", (t) => {
  const wrong: number[] = [];
  for (let days = -719_528; days < 2_932_897; days += 11) {
    const date = new Date(days * dayMs);
    const { year, month, day } = dateOfDay(days);
    if (year !== date.getUTCFullYear() || month !== date.getUTCMonth() + 1 || day !== date.getUTCDate())
      wrong.push(days);
  }
  t.deepEqual(wrong, []);
});

const huge = "9".repeat(400);

test("built-in functions at their limits", (t) => {
  const claims = [
    "weekday(1969-12-28T23:59Z) == 7",
    "addMonths(2000-03-31T01:00Z, -1201) == 1900-02-28T01:00Z",
    "lastOfMonth(9999-12-01T00:00Z) == 9999-12-31T00:00Z",
    `date(${huge}, 1, 1) == Nothing && date(2026, 13, 1) == Nothing && date(2026, 1, 0) == Nothing`,
    `textSlice("äb", 1, ${huge}) == "b" && textSlice("ab", 2, 1) == ""`,
    `readInt("${huge}") == Just(${huge}) && readInt("") == Nothing && readInt("-0") == Just(0)`,
    `min(${huge}%7, 1%3) == 1%3 && max(1, 2) - min(-1, 2) == 3 && max(days(1), hours(25)) == hours(25)`,
    `divUp(0, 3) == 0 && divUp(${huge}, ${huge} - 1) == 2`,
  ];
  t.deepEqual(failures(tested(`module a\n${checks(claims)}`)), []);
  const faults = [
    ["divUp(1, 0)", "DivByZero"],
    ["days(1) / days(0)", "DivByZero"],
    ["roundUp(-0.5)", "Negative"],
    ["addMonths(9999-12-01T00:00Z, 1)", "TooLarge"],
    [`dateOf(now + days(${huge}))`, "TooLarge"],
    ['module("ann")', "BadArgument"],
    ["readInt(long())", "TooLarge"],
    ["textSplit(long(), long())", "OutOfGas"],
  ];
  const cases = faults.map(
    ([code, fault], i) => `command c${i} () = ${code}\ntest "${i}" {\n call c${i}() expect fault ${fault}\n}\n`,
  );
  t.deepEqual(
    failures(tested(`module a\nfn long () -> Text = for _ in range(16), s = "1" { s ++ s }\n${cases.join("")}`)),
    [],
  );
});

test("`module` with a first version's hash is that module", (t) => {
  const { hash } = accepted("module a\n", 3);
  t.deepEqual(failures(tested(`module a\n${checks([`self == module("${hash}")`])}`)), []);
});

for (const code of [
  "fn last (xs : List(Nat)) -> Maybe(Nat) = for x in xs, found = Nothing { Just(x) }",
  "fn last (xs : List(Maybe(Nat))) -> Maybe(Nat) = for x in xs, found = (Nothing) { x }",
  "data S = A | B\nfn f (s : S) -> Nat = match s == A { true => 1, false => 0 }",
  "proc f (u : Unit, a : Account) -> Nat = get money.purse[u, a].amount or 0",
  "asset Debt once = Debt(Nat)",
  'table t : Nat => Coin(date())\nfn date () -> Unit = Unit(key("a"), "X")',
]) {
  test(`only rules 3 accept: ${code}`, (t) => {
    t.is(errorsIn(head + code), "");
    t.false(check(head + code, 2).ok);
  });
}

for (const code of [
  "data R = R { n : Nat }\nfn f (n : Nat) -> R = for x in [1], r = R { n } { R { n = x } }",
  "data R = R { n : Nat }\ntable t : Nat => R\ncommand f () = get t[1].n or R(2)",
  "fn f () -> Int = min(-1)\nfn min (date : Int) -> Int = date",
]) {
  test(`keeps its hash: ${code}`, (t) => t.is(accepted(head + code, 3).hash, accepted(head + code, 2).hash));
}

test("the hash covers `once`, and the module of a table", (t) => {
  const hashOf = (code: string): string => load(head + code).module.module.hash;
  t.not(hashOf("asset D once = D"), hashOf("asset D = D"));
  const reads = "table purse : (u : Unit, a : Account) => Coin(u)\ncommand f (u : Unit, a : Account) = get ";
  t.not(hashOf(`${reads}purse[u, a].amount`), hashOf(`${reads}money.purse[u, a].amount`));
});

test("a time that does not exist is refused from rules 3 on", (t) => {
  for (const time of ["2026-02-29T00:00Z", "2026-13-01T00:00Z", "2026-01-01T24:01Z", "2026-01-01T00:60Z"]) {
    const source = `module a\nfn f () -> Time = ${time}`;
    t.regex(errorsIn(source), /a date and a time of day that exist/);
    t.true(check(source, 2).ok);
  }
});

const flash = "use examples/flash (Debt, borrow)\n";
const refused: readonly (readonly [string, RegExp])[] = [
  [`${flash}table t : (u : Unit) => Debt(u)`, /stor/],
  [`${flash}asset Box = Box { u : Unit, d : List(Debt(u)) }\ntable t : Nat => Box`, /stor/],
  [`${flash}proc f (u : Unit) -> Coin(u) =\n let (c, d) = borrow(u, self, 1)\n c`, /never-used/],
  [`${flash}command f (u : Unit) = borrow(u, self, 1)`, /asset-result/],
  ["command f (u : Unit) = money.mint(u, main(self), 1, selfAuth)", /wrong-type/],
  ['use std/account\ncommand f () = get account.accounts["a"].owner', /foreign-table/],
  ["fn f (u : Unit, a : Account) -> Nat = get money.purse[u, a].amount", /not-pure/],
  ["proc f (u : Unit, a : Account, c : Coin(u)) -> Nat = get money.purse[u, a].amount or c", /wrong-type/],
  ["fn f (n : Nat) -> Nat = n / 2", /hint: say how to round/],
  ["fn f (n : Nat) -> Nat = mod(n, 2)", /hint: `divDown`, `remainder`/],
  ["fn f (n : Nat) -> Rat = n", /hint: `rat\(n\)`/],
  ["fn f (n : Nat, r : Rat) -> Rat = min(n, r)", /`min` is not known between Nat and Rat.*hint: `rat\(n\)`/s],
  ["fn f (i : Int, n : Nat) -> Nat = min(n, i)", /this is an Int/],
  ['fn f () -> Text = max("a", "b")', /expected: two numbers/],
  ["fn f (t : Time) -> Bool = t > date(2026, 1, 1)", /hint: `… else Fault`/],
  ["fn f (t : Time) -> Time = t + months(1)", /hint: .*addMonths/],
  ["fn f (d : Duration) -> Duration = d / 2", /hint: count in a unit/],
  ["fn f (a, b : Int) -> Int =\n let n = a\n - b * 2\n n", /hint: a new line starts a new statement/],
  ["command f (u : Unit, a : Account) = get purse[u, a].amount", /hint: .*get MODULE\.purse/],
  ["command f (u : Unit, a : Account) = money.transfer(u, a, a, 1)", /hint: .*never its commands/],
  ["command f (u : Unit, a : Account) = pay(u, a, a, 1, evidence(a.owner))", /hint: `… else Fault`/],
  ["fn f (u : Unit, c : List(Coin(u))) -> Coin(u) = c", /expected: Coin\(u\)\s*$/],
  ["command f (u : Unit, p : Principal) signed by p = pay(u, p, main(p), 1, auth)", /expected: Account\s*$/],
  ["command f (a, b : Principal) signed by a, b = ()", /hint: .*`evidence\(p\) else NotSigned`/],
  ["fn f (a : Account) -> Account = { ..a, name = 1 }", /hint: name the constructor/],
  ["fn f (xs : List(Nat)) -> List(Nat) = [1, ..xs]", /hint: `\+\+` joins lists/],
  ["fn f () -> Time = 2026-01-01T00:00:00+01:00", /hint: a time is written in UTC/],
  ["fn f () -> () = { require true }", /hint: `require` needs `else Fault`/],
  ["proc f () -> Nat = f()", /hint: loop with a bound, which may use tables/],
  [
    "use std/coin\nfn f (u : List(coin.Unit)) -> List(Unit) = u",
    /that of std\/money is expected, and this is that of std\/coin/,
  ],
  ["use std/coin\nfn f (u : coin.Unit, v : Unit) -> Bool = u == v", /two types are called Unit/],
  ["data Tag (n : Nat) = Tag\nfn f (n : Nat, t : Tag(n)) -> Tag(n + 1) = t", /never equal/],
  ...[
    ["atLeast(2, [a, b])", "a"],
    ["a", "atLeast(2, [a, b])"],
    ['role(a, "r")', "a"],
    ['key("k")', "self"],
    ["a", "self"],
  ].map(
    ([signer, owner]) =>
      [
        `command f (u : Unit, a, b : Principal) signed by ${signer} = pay(u, main(${owner}), main(b), 1, auth)`,
        /hint: a command gets .*`evidence\(/,
      ] as const,
  ),
];
for (const [code, message] of refused) test(`refuses: ${code}`, (t) => t.regex(errorsIn(head + code), message));

test("a result's type that names a value blocks no upgrade, and another type still does", (t) => {
  const first = "module a\ndata Tag (n : Nat) = Tag\nfn tag (n : Nat) -> Tag(n) = Tag\ncommand c (n : Nat) = tag(n)\n";
  const second = `${first}fn more (n : Nat) -> Nat = n\n`;
  const flaws = (next: string, rules: number): number =>
    checkUpgrade(accepted(first, rules), accepted(next, rules)).length;
  t.deepEqual([flaws(second, 2), flaws(second, 3), flaws(first.replace("= tag(n)", "= n"), 3)], [1, 0, 1]);
});

test("hints take no steps under rules 2, where the steps decide an outcome", (t) => {
  const [nat, rat] = [base("Nat"), base("Rat")];
  const hints = () => [adviceOnConversion(rat, nat), adviceOnOperands("*", nat, rat)];
  t.deepEqual(
    underRules(2, () => withinBudget(hints, { ...budgetOf(2, false), steps: 0 })),
    [null, null],
  );
});
