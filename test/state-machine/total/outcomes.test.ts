/** Commands and queries at the edges of the state machine have an outcome, which is the same on every node. */
import test from "ava";
import { withinAllowance } from "../../../hopper/core/budget.ts";
import { unansweredText } from "../../../state-machine/state-machine.ts";
import { apply, ask, call, clock, many, publish, restore, sent, startHost } from "./host.ts";
import { chains, rowTypes, store } from "./random-log.ts";

test("a query faults where a command could not return its value", (t) => {
  const host = startHost({ rules: 1, validators: 1 });
  apply(host, publish("a", chains));
  t.regex(ask(host, "demo/juno", "range(262144)"), /^Fault TooLarge/);
  t.regex(ask(host, "a", "longer(End, 50000)"), /^Fault DepthExceeded/);
  t.regex(ask(host, "a", 'for i in range(20), t = "é" { t ++ t }'), /^Fault TooLarge/);
});

test("an exception in a query is an answer, and the state machine goes on", (t) => {
  const host = startHost({ rules: 1, validators: 1 });
  apply(host, publish("a", "command go () = 1"));
  host.machine.contracts.checked.clear();
  t.is(ask(host, "a", "1"), unansweredText);
  t.true(apply(host, call("a", "go")).ok);
});

test("rows of each form migrate to each other form", (t) => {
  const host = startHost({ rules: 1, validators: 1 });
  const order = rowTypes.flatMap((from, i) => rowTypes.slice(i).flatMap((to) => [to, from]));
  for (const [i, type] of order.entries()) {
    t.regex(apply(host, store(type, i, order[i - 1])).text, /^Published/);
    t.true(apply(host, call("store", "write", 1)).ok);
  }
});

test("a map migrates to its entries", (t) => {
  const host = startHost({ rules: 1, validators: 1 });
  apply(
    host,
    publish("a", 'table t : Nat => Map(Text, Nat)\ncommand go () =\n  put t[0] = insert(emptyMap(), "tea", 3)'),
  );
  apply(host, call("a", "go"));
  const next =
    "table t : Nat => List((Text, Nat))\nmigrate table t (old : Map(Text, Nat)) = entries(old)\ncommand go () = ()";
  t.deepEqual(apply(host, publish("a", next)).diff, [{ key: "a.t[0]", before: '{"tea": 3}', after: '[("tea", 3)]' }]);
});

test("the verdict on a module at the edge of the budget does not depend on earlier checks", (t) => {
  const host = startHost({ rules: 2, validators: 1 });
  const bare = (path: string, body: string): string =>
    apply(host, sent({ kind: "publish", path, source: `module ${path}\n${body}\n` })).text;
  bare(
    "lib",
    `data T (n : Nat) = T\npub rec fn ev () -> Auth(atLeast(1, [${many(300, (i) => `key("k${i}")`, ", ")}])) = fail No`,
  );
  const user = (padding: number): string => `use lib (ev)
rec fn g () -> Principal =\n  let a = ev()\n  let b = a\n  b.who
data T (n : Nat) = T
fn burn (n : Nat) -> Nat = if n == 0 then 1 else burn(n - 1) * burn(n - 1)
${many(119, (i) => `fn a${i} (t : T(burn(6))) -> T(1) = t`)}
fn pad () -> List(Nat) = [${"0,".repeat(padding)}]`;
  // Version 0.2 has the same edge at its first check.
  t.regex(bare("user", user(1038)), /takes too long to check/);
  t.regex(bare("user", user(1038)), /takes too long to check/);
  t.regex(bare("user", user(1037)), /^Published/);
});

test("under rules 3 the time survives a change of f and a restore, and does not go back", (t) => {
  const host = startHost({ rules: 3, validators: 1 });
  apply(host, clock(0, 5000));
  apply(host, { kind: "change", validators: 4, rules: 3 });
  restore(host);
  apply(host, clock(1, 4000));
  t.is(host.machine.now(), 5000);
  apply(host, clock(0, 9000));
  apply(host, { kind: "change", validators: 3, rules: 3 });
  t.is(host.machine.now(), 9000);
});

test("a query that is checked alone has the answer of one that is checked with its module, in a fraction of the steps", (t) => {
  for (const rules of [1, 3]) {
    const host = startHost({ rules, validators: 1 });
    const padding = many(200, (i) => `fn f${i} (n : Nat) -> Nat = n + ${i}`);
    apply(host, publish("a", `${chains}\n${padding}\ntable t : Nat => (Nat) -> Nat\ncommand go () =\n  put t[2] = f7`));
    t.true(apply(host, call("a", "go")).ok);
    const values = [
      ...rowTypes.slice(0, -1).map(([, value]) => value),
      "let g = get t[n]\n  g(1)",
      "let g = get t[0]\n  g(1)",
      "n - 3",
      "let g : (Nat) -> Nat = (x) => f1(x)\n  g(n)",
    ];
    const askAll = (ending: string, steps: number) =>
      values.map((value) => withinAllowance(steps, () => ask(host, "a", `let n = 2\n  ${value}${ending}`)));
    const declaration = "\nfn more () -> Nat = 1";
    const fewSteps = 2_000;
    const alone = askAll("", fewSteps);
    t.deepEqual(
      askAll(declaration, 10 * fewSteps),
      values.map(() => undefined),
    );
    const whole = askAll(declaration, Number.POSITIVE_INFINITY);
    t.notRegex(whole.join(), /Error/);
    t.deepEqual(alone, whole);
  }
});
