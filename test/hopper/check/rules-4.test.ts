/** The forms that rules 4 add, and the misleading code that they refuse. */
import test from "ava";
import { sourceFinder } from "../../../client/find-source.ts";
import { createLibrary, loadModule } from "../../../hopper/tools/load-modules.ts";
import { errorsIn, failures, tested } from "../finance/try-module.ts";
import { accepted, check } from "./modules.ts";

const head = `module a
use std/money (Unit, Account, Coin)
data State = Open | Closed | Sent(Nat) | Lost(Nat)
data Row = Row { n : Nat, inner : (Nat, Nat) }
asset Gem = Gem { size : Nat }
table rows : Nat => Row
table gems : Nat => Gem
table pairs : (a : Int, b : Nat) => Nat
event Told { n : Nat }
`;

const values: readonly (readonly [code: string, value: string])[] = [
  ["(find rows[1], find rows[2])", "(Just(Row(7, (1, 2))), Nothing)"],
  ["(find gems[1].size, find gems[2].size, find rows[1].n else None)", "(Just(3), Nothing, 7)"],
  ["1 + find rows[2].n or at([4], 1) or 5 * 2", "11"],
  ["lookup(insert(emptyMap(), 1, 2), 1) or fail Eager", "2"],
  ["{\n let i : Int = nat(-1) or -4\n i }", "-4"],
  ["match Just(Gem(2)) or Gem(0) { Gem(n) => n }", "2"],
  ["{\n if false then fail Taken\n if true then put pairs[9, 9] = 1\n get pairs[9, 9] }", "1"],
  ["{\n if false then put pairs[9, 9] = 1 else put new pairs[9, 9] = 2 else Twice\n get pairs[9, 9] }", "2"],
  ["match Open { Open | Closed => emit Told { n = 1 }, _ => require false else No }", "()"],
  [
    "for s in [Open, Sent(2), Lost(3)], sum = 0 { sum + match s { Open | Closed => 10, Sent(n) | Lost(n) => n } }",
    "15",
  ],
  ["match Just(Closed), 2 { Just(Open | Closed), 1 | 2 => true, _, _ => false }", "true"],
  ["for (a, Row { n, .. }) in [(1, get rows[1]), (2, get rows[1])], (x, y) = (0, 0) { (x + a, y + n) }", "(3, 14)"],
  ["for Gem(n) in [Gem(1), Gem(2)], sum = 0 { sum + n }", "3"],
  ["2027-01-01T00:00:59Z - 2027-01-01T00:00:00.25Z", "milliseconds(58_750)"],
  ["(abs(1%3 - 1%2), abs(-2), abs(1970-01-01T00:00Z - 1970-01-02T00:00Z))", "(1%6, 2, days(1))"],
  ["for n in [1, 2], sum = int(0) { sum - n }", "-3"],
  ["scan pairs limit 9", "[(-300, 0), (-1, 1), (-1, 2), (5, 0)]"],
  ["scan pairs[-1] after (-1, 2) down limit 9", "[(-1, 1)]"],
  ["(scan pairs after Just((-1, 1)) limit 1, scan pairs after Nothing limit 1)", "([(-1, 2)], [(-300, 0)])"],
  ["for key in scan pairs[-1] limit 9, sum = 0 {\n put pairs[-1, 9] = 50\n sum + take pairs[key] }", "2"],
];

for (const [code, value] of values) {
  test(`only rules 4 compute ${code}`, (t) => {
    const source = `${head}command fill () =
  put rows[1] = Row(7, (1, 2))
  put gems[1] = Gem(3)
  for pair in [(int(5), 0), (-1, 2), (-300, 0), (-1, 1)] { put pairs[pair] = 1 }
command go () = ${code}
test "it" {
  call fill() expect ok
  call go() expect ok ${value}
}`;
    t.deepEqual(failures(tested(source)), []);
    t.false(check(`${head}command go () = ${code}`, 3).ok);
  });
}

const wide = (count: number, part: string): string => Array.from({ length: count }, () => part).join(", ");
const nestedCases = (depth: number): string =>
  depth === 0 ? "0" : `match b { true | false => ${nestedCases(depth - 1)} }`;

const refused: readonly (readonly [code: string, error: RegExp])[] = [
  ["data S = open | Shut", /a constructor starts with a capital letter, and `open` does not/],
  [
    "fn f (a, b : Nat) -> Bool = match a { b => true, _ => false }",
    /case is never reached.*`b` in a pattern is a new variable/s,
  ],
  ["fn f (m : Maybe(Nat)) -> Nat = match m { Just(n) => n, Nothing => 0, _ => 1 }", /case is never reached/],
  ['fn f (s : Text) -> Nat = match s { "a" => 1, "b" => 2, "a" => 3, _ => 0 }', /10:56: .*case is never reached/],
  ["fn f (l : List(Nat)) -> Nat = match l { [] => 0, [_, ..] => 1, [_, _] => 2 }", /case is never reached/],
  [
    "fn f (s : State) -> Nat = match s { Open => 0, Closed | Open => 1, _ => 2 }",
    /10:57: .*alternative is never reached/,
  ],
  ["fn f (s : State) -> Nat = match s { Open | Closed => 0, Sent(_) => 1 }", /left out: Lost/],
  ["fn f (s : State, n : Nat) -> Nat = match s { Sent(n) | Open => n, _ => 0 }", /have to bind the same names/],
  ["fn f (s : State) -> Nat = match s { Open || Closed => 0, _ => 1 }", /hint: alternatives of a pattern are written/],
  ["fn f (s : State) -> Nat =\n let Sent(n) | Lost(n) = s\n n", /only the cases of a `match` have alternatives/],
  [`fn f (b : Bool) -> Nat = match ${wide(30, "b")} { ${wide(30, "true | false")} => 0 }`, /takes too long to check/],
  [`fn f (b : Bool) -> Nat = ${nestedCases(40)}`, /takes too long to check/],
  ["fn f (l : List(State)) -> () = for Sent(n) in l { () }", /not every value is matched/],
  ["fn f (l : List((Gem, Nat))) -> () = for (_, n) in l { () }", /never used up/],
  ["command f (b : Bool) =\n if b then\n  put pairs[1, 1] = 1\n  put pairs[1, 2] = 1", /13:3: .*no part of the `if`/],
  ["command f (b : Bool) =\n if b then ()\n else\n  emit Told { n = 1 }\n  emit Told { n = 2 }", /14:3: .*no part of/],
  ["command f (b : Bool) =\n if b then\n  if !b then fail A\n else fail B", /13:2: .*belongs to the inner one/],
  [
    "fn f (s : State) -> Nat = match s { Sent(_) | Lost(_) => 1\n | Open => 2, _ => 0 }",
    /hint: .*between the alternatives/,
  ],
  ["fn f (b : Bool) -> Nat = if b then 1", /an `if` without `else` has no value, and this is Nat/],
  ["proc f (b : Bool, g : Gem) -> () = if b then put gems[0] = g", /used up in one branch only/],
  ["fn f (m : Maybe(Gem), g : Gem) -> Gem = m or g", /used up in one branch only/],
  ["fn f (a, b : Bool) -> Bool = a or b", /needs something that may be missing.*or is `\|\|`/s],
  ["fn f () -> Time = 2027-01-01T00:00:60Z", /a time of day that exist/],
  ["fn f () -> Time = 2027-01-01T24:00:01Z", /a time of day that exist/],
  ["proc f () -> Maybe(Gem) = find gems[0]", /`find` would copy Gem/],
  ["fn f () -> Maybe(Row) = find rows[0]", /only a proc or a command may `find`/],
  ["fn f () -> List(Nat) = scan rows limit 1", /only a proc or a command may `scan`/],
  ["command f () = give(() => scan rows limit 1)\nfn give {A : Data} (g : () -> A) -> A = g()", /not-pure/],
  ["command f () = scan money.purse limit 1", /foreign-table/],
  ["command f () = for key in scan rows { () }", /expected: `limit`.*only the limit is required/s],
  ["command f () = scan pairs[1, 2, 3] limit 1", /the prefix has 3 columns, and `pairs` only 2/],
  ["command f () = scan pairs[1] after 2 limit 1", /expected: \(Int, Nat\)/],
  ["command f () = get pairs[1]", /`pairs` has 2 keys, and here are 1/],
  ["table t : (price : Rat) => Nat\ncommand f () = scan t limit 1", /cannot order `price` by its Rat.*whole units/s],
  ["table t : (due : Maybe(Time)) => Nat\ncommand f () = scan t limit 1", /cannot order `due` by its Maybe\(Time\)/],
  [`table t : (${wide(32, "Int")}) => Nat\ncommand f () = scan t limit 1`, /at most 32 parts/],
  [
    "data Tag (n : Nat) = Tag\ntable t : (n : Nat, tag : Tag(n)) => Nat\ncommand f () = scan t limit 1",
    /has to be in the prefix/,
  ],
];

for (const [code, error] of refused) test(`refuses: ${code}`, (t) => t.regex(errorsIn(head + code), error));

for (const code of [
  `table t : (${wide(31, "Int")}) => Nat\ncommand f () = scan t limit 1`,
  "command f (b : Bool) =\n if b then\n  if !b then fail A\n  else fail B\n emit Told { n = 1 }",
  "command f (b : Bool) = for _ in [1] {\n  if b then\n  put pairs[1, 1] = 1\n  if b then\n   fail A\n   }",
  "table t : (price : Rat, n : Int) => Nat\ncommand f () = scan t[0.5] limit 1",
  "data Tag (n : Nat) = Tag\ntable t : (n : Nat, tag : Tag(n)) => Nat\ncommand f () = size(scan t[1] limit 1)",
  'test "a test lists imported rows" {\n check size(scan money.purse limit 1) == 0\n}',
  `fn f (n : Nat) -> Nat = match n { ${Array.from({ length: 1000 }, (_, i) => `${i} => 1`).join(", ")}, _ => 0 }`,
]) {
  test(`accepts: ${code.slice(0, 100)}`, (t) => t.is(errorsIn(head + code), ""));
}

test("an error in a case with alternatives is reported once", (t) => {
  const errors = errorsIn(`${head}fn f (s : State) -> Nat = match s { Open | Closed => nobody, _ => 1 }`);
  t.is(errors.match(/error:/g)?.length, 1);
});

for (const code of [
  "fn f (find : Bool, scan : List(Nat)) -> List(Nat) = if find then [1] else for x in scan, or = scan { or }",
  "fn f (scan : Bool, limit, down : Nat) -> Nat = if scan then limit else down",
  "fn int (find : Maybe(List(Nat))) -> Nat = abs(-1) + size(find else None)",
  "command f (or : Nat) =\n  let a = or\n  or",
]) {
  test(`keeps its hash: ${code}`, (t) => t.is(accepted(head + code, 4).codeHash, accepted(head + code, 3).codeHash));
}

test("the hash covers the direction of a scan, and not the way an `if` is written", (t) => {
  const hashOf = (code: string): string => accepted(`${head}command f () = ${code}`, 4).hash;
  t.not(hashOf("scan rows limit 1"), hashOf("scan rows down limit 1"));
  t.is(hashOf("if true then put pairs[1, 1] = 1"), hashOf("if true then { put pairs[1, 1] = 1 } else ()"));
});

test("a function that builds its result around its own call ends where the reference says", (t) => {
  const source = `module a
fn place (xs : List(Nat), x : Nat) -> List(Nat) =
  match xs {
    [] => [x]
    [first, ..rest] => if x < first then [x] ++ xs else [first] ++ place(rest, x)
  }
command go (n : Nat) = size(place(range(n), n))
test "depth" {
  call go(185) expect ok 186
  call go(195) expect fault DepthExceeded
}`;
  t.deepEqual(failures(tested(source)), []);
});

test("the tools refuse a module of rules 3 with misleading code, but accept it as an import", (t) => {
  const old = { file: "old.hop", text: "module old\ndata S = open | frozen\n" };
  const library = createLibrary(sourceFinder([old]));
  const firstError = (pattern: string): string | undefined => {
    const text = `module user\nuse old (S, open)\nfn f (s : S) -> Bool = match s { old.frozen => false, ${pattern} => true }`;
    const loaded = loadModule(library, { file: `${pattern}.hop`, text });
    return loaded.ok ? undefined : loaded.broken[0]?.diagnostics[0]?.message;
  };
  t.is(firstError("open()"), undefined);
  t.is(firstError("open"), "`open` would be a new variable here, and not the constructor");
  t.false(loadModule(library, old).ok);
  t.true(loadModule(library, old, true).ok);
});
