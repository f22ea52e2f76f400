/** Work on a value ends with the gas. These tests count visits to parts; test/speed/prices.test.ts measures time. */
import test from "ava";
import { limits, sizeCharges } from "../../../hopper/ir/cost-table.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { weight } from "../../../hopper/run/compare.ts";
import { execute } from "../../../hopper/run/machine.ts";
import type { Value } from "../../../hopper/run/value.ts";
import { mulberry32 } from "../../../hopper/tools/mulberry32.ts";
import { cases, searchSeed } from "../../search-size.ts";
import { apply, ask, call, type Host, publish, restore, startHost, withGas } from "./host.ts";
import { sharedValueLog, uses } from "./shared-values.ts";

const wide = "List(List(List(List(List(List(Nat))))))";
const source = `event Wide { items : ${wide} }
table byList : ${wide} => Nat
table byPrefix : (items : ${wide}, n : Nat) => Nat
table rows : Nat => ${wide}
fn eight {A : Data} (a : A) -> List(A) = [a, a, a, a, a, a, a, a]
fn shared {A : Data} (a : A) -> List(List(List(List(List(A))))) = eight(eight(eight(eight(eight(a)))))
command result (a : List(Nat)) = shared(a)
command compare (a : List(Nat)) = shared(a) == []
command announce (a : List(Nat)) = emit Wide { items = shared(a) }
command look (a : List(Nat)) = find byList[shared(a)]
command list (a : List(Nat)) = scan byPrefix[shared(a)] limit 1
command write (a : List(Nat)) = put rows[0] = shared(a)
command writeKey (a : List(Nat)) = put byList[shared(a)] = 1
command hash (a : List(Nat)) = digest(shared(a))
command index (a : List(Nat)) = lookup(emptyMap(), shared(a)) or 0`;

function hostWith(body: string, rules = newestRules, evaluator: "compiled" | "reference" = "compiled"): Host {
  const host = startHost({ rules, validators: 1, evaluator });
  const { ok, text } = apply(host, publish("a", body));
  if (!ok) throw new Error(text);
  return host;
}

/** Calls a command with 1,000 gas and a list of long numbers, and counts how often the machine reads that list. */
function counted(host: Host, command: string, length: number) {
  const items = Array<Value>(length).fill(2n ** 70n);
  let visits = 0;
  const list = {
    get items() {
      visits++;
      return items;
    },
  };
  const circumstances = { signers: new Set<string>(), now: 0, gasLimit: 1000 };
  const { failure, gasUsed } = execute(host.machine.contracts.machine, "a", command, [list], circumstances);
  return { ending: `${failure?.name} ${gasUsed}`, visits };
}

const commands = Array.from(source.matchAll(/^command (\w+)/gm), ([, name = ""]) => name);

for (const rules of [4, 5, newestRules]) {
  test(`under rules ${rules}, a call with little gas does not visit all 32,768 places of a shared part`, (t) => {
    const host = hostWith(source, rules);
    for (const command of commands) {
      // The value is within the limit, beyond it only in bytes, and beyond it in weight.
      for (const length of [2, 3, 8]) {
        const { ending, visits } = counted(host, command, length);
        t.regex(ending, rules >= 6 ? /^OutOfGas 1000$/ : /^(OutOfGas|TooLarge) /);
        t.true(visits > 0 && visits <= 200, `${command} of ${length}: ${visits} visits`);
      }
    }
  });
}

test("rules 5 end these calls as version 0.6 did", (t) => {
  const host = hostWith(source, 5);
  const endings = Object.entries({ result: 8, compare: 8, announce: 3, look: 3, list: 2 }).map(
    ([command, length]) => counted(host, command, length).ending,
  );
  t.deepEqual(endings, ["TooLarge 228", "TooLarge 230", "TooLarge 231", "TooLarge 231", "OutOfGas 1000"]);
});

test("a weight and its fault do not depend on which parts are shared", (t) => {
  const endingOf = (value: Value, most: number): number | string => {
    try {
      return Math.min(weight(value, most), most + 1);
    } catch (error) {
      return String(error);
    }
  };
  const copyOf = (value: Value): Value => (Array.isArray(value) ? (value.map(copyOf) as never) : value);
  const endings = new Set<string>();
  for (let seed = searchSeed; seed < searchSeed + cases(60); seed++) {
    const random = mulberry32(seed);
    const below = (count: number): number => Math.floor(random() * count);
    const parts: Value[] = [true, { bytes: "b".repeat(below(3) * 30_000) }, 2n ** 300n];
    for (let i = 0; i < 7; i++) {
      let part: Value = [0, ...Array.from({ length: 3 }, () => parts.at(-1 - below(3)) ?? 0)];
      for (let levels = below(2) * below(130); levels > 0; levels--) part = [1, part];
      parts.push(part);
    }
    const value = parts.at(-1) ?? 0;
    const copy = copyOf(value);
    for (const most of [below(5000), limits.valueBytes + below(50_000), Number.POSITIVE_INFINITY]) {
      const ending = endingOf(value, most);
      t.is(ending, endingOf(copy, most), `seed ${seed}`);
      endings.add(typeof ending === "number" ? "weight" : ending);
    }
  }
  t.deepEqual([...endings].sort(), ["Error: DepthExceeded", "Error: TooLarge", "weight"]);
});

test("both evaluators end generated calls on shared values alike, with any gas", (t) => {
  for (let seed = searchSeed; seed < searchSeed + cases(uses.length); seed++) {
    const [publication, go, description] = sharedValueLog(seed);
    const [compiled, reference] = (["compiled", "reference"] as const).map((evaluator) => {
      const host = startHost({ rules: newestRules, validators: 1, evaluator });
      t.true(apply(host, publication).ok, description);
      return [500, 3000, 50_000].map((gas) => apply(host, withGas(go, gas)));
    });
    t.deepEqual(compiled, reference, description);
  }
});

test("a call that cannot pay for a large row ends before the row is decoded, and alike if it is decoded already", (t) => {
  const host = hostWith(`table t : Nat => List(Bool)
command fill () = put t[0] = for i in range(16), all = [true] { all ++ all }
command read () = size(get t[0])
command clear () = put t[0] = []`);
  t.true(apply(host, call("a", "fill")).ok);
  const poorCalls = () => ["read", "clear"].map((command) => apply(host, withGas(call("a", command), 1000)).text);
  const whileOpen = poorCalls();
  t.deepEqual(whileOpen, ["Fault OutOfGas in read, for 1000 gas", "Fault OutOfGas in clear, for 1000 gas"]);
  restore(host);
  const { openRows } = host.machine.contracts.machine.home;
  t.deepEqual(poorCalls(), whileOpen);
  t.true(openRows.weight < 2 ** 16);
  t.regex(apply(host, call("a", "read")).text, /^65536 for/);
  t.true(openRows.weight > 2 ** 16);
});

const declarations = `table numbers : Nat => Nat
table texts : Nat => Text
table keyed : (List(Nat), Nat) => Nat
asset Coin = Coin { amount : Nat }
table purses : (Nat, List(Nat)) => Coin
event E { n : Nat }
fn big () -> Nat = ${2n ** (64n * 40n) - 1n}
command fill () =
  put numbers[0] = big()
  put texts[0] = "${"x".repeat(sizeCharges.freeRowBytes - 1)}"
  put texts[1] = "${"x".repeat(sizeCharges.freeRowBytes + 199)}"`;

/** `range(131)` has 100 parts more than are free, and the 40 limbs of `big()` cost 40 × 40 / 8. */
const added = [
  ["range(47)", 0],
  ["range(48)", 136],
  ["range(131)", 800],
  ["big()", 200],
  ["rat(big())", 200],
  ["insert(emptyMap(), big(), big())", 400],
  ["emit E { n = big() }", 200],
  ["put numbers[1] = big()", 200],
  ["put numbers[big()] = 1", 200],
  ["put numbers[0] = 1", 200],
  ["(take numbers[0]) > 0", 200],
  ["(get numbers[0]) > 0", 0],
  ['(get texts[0]) == ""', 0],
  ["(get texts[1]) == (get texts[1])", 100],
  ["scan keyed after (range(129), 0) limit 0", 800],
  ["moves 1 : range(129) + 0", 800 + 263],
] as const;

test("rules 6 charge for the parts and digits of outcomes, and for large rows", (t) => {
  const body = `${declarations}\n${added.map(([code], i) => `command go${i} () =\n  ${code}\n`).join("")}`;
  for (const evaluator of ["compiled", "reference"] as const) {
    const [before = [], now = []] = [5, 6].map((rules) => {
      const host = hostWith(body, rules, evaluator);
      return added.map((_, i) => {
        apply(host, call("a", "fill"));
        const { ok, text } = apply(host, call("a", `go${i}`));
        t.true(ok, text);
        return host.machine.lastGas();
      });
    });
    t.deepEqual(
      added.map(([code], i) => [code, (now[i] ?? 0) - (before[i] ?? 0)]),
      added.map((row) => [...row]),
    );
  }
});

test("a query pays for a large result from rules 6 on", (t) => {
  const [old, host] = [hostWith(source, 5), hostWith(source)];
  const gasOf = (asked: Host, letters: number) =>
    Number(/(\d+) gas$/.exec(ask(asked, "a", `"${"x".repeat(letters)}"`))?.[1]);
  const { freeAnswerBytes } = sizeCharges;
  t.is(gasOf(host, freeAnswerBytes - 1), gasOf(old, freeAnswerBytes - 1));
  t.is(gasOf(host, freeAnswerBytes), gasOf(old, freeAnswerBytes) + freeAnswerBytes / 2);
  t.regex(ask(host, "a", "shared(eight(true))"), /^Fault OutOfGas/);
  for (const asked of [old, host]) t.regex(ask(asked, "a", "shared(eight(eight(true)))"), /^Fault (TooLarge|OutOfGas)/);
});

test("a query of rules 6 lists as many keys and rows as under rules 5, and one of rules 7 as many keys", (t) => {
  const votes = `table votes : (poll : Nat, voter : Principal) => Bool
table ballots : Nat => List(Bool)
command fill (at : Nat) =
  let ballot = for _ in range(100), all = [] { append(all, true) }
  for i in range(1700) {
    put votes[1, role(self, showInt(at + i))] = true
    put ballots[at + i] = ballot
  }`;
  const [old, host] = [hostWith(votes, 5), hostWith(votes, 6)];
  for (const asked of [old, host])
    for (let i = 0; i < 6; i++) t.like(apply(asked, call("a", "fill", 1700 * i)), { ok: true });
  const ballots =
    "for i in range(50), all = [] { append(all, for j in range(60), some = [] { append(some, get ballots[60 * i + j]) }) }";
  for (const query of ["scan votes[1] limit 9600", ballots]) {
    const [before, now] = [old, host].map((asked) => ask(asked, "a", query).split(" for "));
    t.regex(before?.[0] ?? "", /^\[/);
    t.is(now?.[0], before?.[0]);
    t.true(Number.parseInt(now?.[1] ?? "", 10) > 1_000_000);
  }
  for (const asked of [old, host]) t.regex(ask(asked, "a", "scan votes[1] limit 10200"), /^Fault OutOfGas/);
  apply(host, { kind: "change", validators: 1, rules: 7 });
  t.regex(ask(host, "a", "scan votes[1] limit 9600"), /^\[/);
  t.regex(ask(host, "a", ballots), /^Fault OutOfGas/);
});

test("a query may have an operator after `or`", (t) => {
  const host = hostWith("table rates : Nat => Nat\nfn monthly () -> Nat = 15");
  t.regex(ask(host, "a", "get rates[1] or 12 * monthly()"), /^180 for/);
  // These two are checked together with their module.
  t.regex(ask(host, "a", "(get rates[1] or 12 * monthly(), monthly)"), /^\(180,/);
  t.regex(ask(host, "a", "get rates[1] or 12 * weekly()"), /does not check at 1:22: .*weekly/);
});
