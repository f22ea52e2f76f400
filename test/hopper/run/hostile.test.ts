/**
 * Malicious contracts: each of them tries to make nodes throw, to run without end, or to leave a state that cannot be
 * exported or restored. They have to end with a fault, the same in both evaluators, and the state has to stay usable.
 */

import test from "ava";
import { rules1 } from "../../../hopper/ir/rules.ts";
import { encodeInt } from "../../../hopper/run/codec/canonical.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { createContracts, exportContracts, importContracts } from "../../../state-machine/contracts.ts";
import { decodeOutcome, encodeOutcome } from "../../../state-machine/outcome-bytes.ts";
import { answerQuestion } from "../../../state-machine/query.ts";
import { isLongForm } from "../../search-size.ts";
import { signatures } from "../../state-machine/step-contracts.ts";
import { call, evaluators, harms, publish, start } from "./hostile-contracts.ts";

/** These use all their gas three times in each evaluator, which takes seconds. */
const onlyInLongForm = /^(a quorum of many|the rest of a long list)/;

for (const [what, source, expected, args] of harms) {
  if (!isLongForm && onlyInLongForm.test(what)) continue;
  test(`${what} ends, and the state stays usable`, (t) => {
    const outcomes = evaluators.map((evaluator) => {
      const contracts = start(evaluator, source);
      const clean = exportContracts(contracts);
      const outcome = call(contracts, "a", "go", args);
      t.regex(outcome.text, expected);
      const bytes = exportContracts(contracts);
      if (!outcome.ok) t.deepEqual(bytes, clean);
      const restored = importContracts(bytes, { sha256, signatures });
      if (!restored.ok) return t.fail(restored.reason);
      t.deepEqual(exportContracts(restored.contracts), bytes);
      t.deepEqual(call(restored.contracts, "a", "go", args), call(contracts, "a", "go", args));
      return outcome;
    });
    t.deepEqual(outcomes[0], outcomes[1]);
  });
}

test("a module whose types double with each other is refused, and the state stays usable", (t) => {
  const types = Array.from({ length: 40 }, (_, i) => {
    return `data D${i} (A : Data) = D${i}(${i === 0 ? "A" : `D${i - 1}((A, A))`})\n`;
  }).join("");
  const contracts = start("compiled", `${types}command go () = 1`);
  const before = exportContracts(contracts);
  t.regex(
    publish(contracts, `${types}table t : Id => D39(Nat)`, "b").text,
    /^Error: module b takes too long to compile/,
  );
  t.deepEqual(exportContracts(contracts), before);
  const question = { module: "a", expression: "{\nlet f = (x : D39(Nat)) => x\nf\n}" };
  t.regex(answerQuestion(contracts, question, 0).text, /^Error: /);
});

const acting = "proc who (by : Auth) -> Principal = by.who\ncommand act () = who(selfAuth)\n";
const first = `${acting}data Old = Old { n : Nat }
table t : Nat => Old
table kept : Nat => Nat
command go () =
  put t[0] = Old(5)
  put kept[0] = 1
command bump () =
  let x = get t[0] else None
  put t[0] = Old(x.n + 1)
command other () =
  let n = get kept[0] else None
  put kept[0] = n + 1`;
const second = `${acting}data Old = Old { n : Nat }
data New = New { s : Text }
table t : Nat => New
table kept : Nat => Nat
table more : Nat => Nat
migrate table t (b : Old) = New("five")
command go () =
  put t[0] = New("new")
command bump () =
  put t[0] = New("bumped")
command other () =
  put more[0] = 1
command read () = get t[0] else None`;

for (const evaluator of evaluators) {
  test(`under rules 1, a version cannot use rows that a later one has migrated, before and after a restore: ${evaluator}`, (t) => {
    const contracts = start(evaluator, first, rules1);
    const old = contracts.machine.names.get("a")?.current ?? "";
    t.true(call(contracts, "a", "go").ok);
    t.true(call(contracts, "a", "bump").ok);
    t.true(call(contracts, old, "act").ok);
    const published = publish(contracts, second);
    t.true(published.ok, published.text);
    t.deepEqual(published.diff, [{ key: "a.t[0]", before: "Old { n = 6 }", after: 'New { s = "five" }' }]);
    const restored = importContracts(exportContracts(contracts), { sha256, evaluator, signatures, rules: rules1 });
    if (!restored.ok) return t.fail(restored.reason);
    for (const one of [contracts, restored.contracts]) {
      t.regex(call(one, old, "bump").text, /^Fault TableMigrated in bump/);
      t.regex(call(one, old, "go").text, /^Fault TableMigrated in go/);
      t.regex(call(one, old, "act").text, /^Fault TableMigrated in act/);
      t.true(call(one, "a", "act").ok);
      t.regex(call(one, old, "other").text, /^\(\) for/);
      t.regex(call(one, "a", "read").text, /^New \{ s = "five" \}/);
    }
    t.deepEqual(exportContracts(restored.contracts), exportContracts(contracts));
  });

  test(`an upgrade whose migration faults leaves nothing behind: ${evaluator}`, (t) => {
    const contracts = start(evaluator, first);
    t.true(call(contracts, "a", "go").ok);
    const before = exportContracts(contracts);
    const failing = second.replace('New("five")', 'match b.n { 1 => New("one"), _ => fail Refused }');
    t.regex(publish(contracts, failing).text, /^Fault Refused/);
    t.deepEqual(exportContracts(contracts), before);
    t.true(call(contracts, "a", "bump").ok);
    t.true(publish(contracts, second).ok);
  });
}

const unordered = `data Old = Old { n : Nat }
table t : Nat => Old
command go () =
  put t[2] = Old(2)
  put t[1] = Old(1)`;
const refusing = `data Old = Old { n : Nat }
data New = New { s : Text }
table t : Nat => New
migrate table t (b : Old) = match b.n { 1 => fail One, 2 => fail Two, _ => New("any") }
command go () = put t[0] = New("new")`;

for (const evaluator of evaluators) {
  test(`rows are migrated in the order of their keys, not of their insertion: ${evaluator}`, (t) => {
    const contracts = start(evaluator, unordered);
    t.true(call(contracts, "a", "go").ok);
    const restored = importContracts(exportContracts(contracts), { sha256, evaluator, signatures });
    if (!restored.ok) return t.fail(restored.reason);
    for (const one of [contracts, restored.contracts]) t.regex(publish(one, refusing).text, /^Fault One/);
  });
}

const long = `N${"x".repeat(6000)}`;
const loud = `data B = ${long} | Other
event Told { all : List(B) }
table t : Nat => List(B)
fn many () -> List(B) = for i in range(17), acc = [${long}] { acc ++ acc }
command go () = many()
command tell () =
  let all = many()
  for i in range(9), acc = () { emit Told { all } }
command keep () =
  put t[0] = many()
command change () =
  put t[0] = many() ++ [Other]`;

for (const evaluator of evaluators) {
  test(`under rules 1, repeated long names give no long outcome, and different rows look different: ${evaluator}`, (t) => {
    const contracts = start(evaluator, loud, rules1);
    for (const command of ["go", "tell", "keep", "change"]) {
      const outcome = call(contracts, "a", command);
      t.true(outcome.ok, outcome.text.slice(0, 200));
      const bytes = encodeOutcome(outcome);
      t.true(bytes.length < 1024 * 1024, `${bytes.length} bytes of ${command}`);
      t.deepEqual(decodeOutcome(bytes), { ok: true, outcome });
    }
  });
}

const shared = {
  d: "pub fn twice {A : Type} (x : A, f : (A) -> A) -> A = f(f(x))\npub fn give (f : () -> Nat once) -> Nat = f()",
  b: "pub fn three (n : Nat) -> Nat = n * 3",
  c: `use d (twice, give)
use b
command made (k : Nat) = twice(1, (n) => n + k)
command named () = twice(1, b.three)
command inner (k : Nat) = twice(1, (n) => twice(n, (m) => m + k))
command once1 (k : Nat) = give(() => k)`,
};

for (const evaluator of evaluators) {
  test(`a module can call a stored function of an unknown module: ${evaluator}`, (t) => {
    const contracts = createContracts({ sha256, evaluator, signatures });
    for (const [path, source] of Object.entries(shared)) {
      const published = publish(contracts, source, path);
      t.true(published.ok, published.text);
    }
    const five = encodeInt(5);
    t.regex(call(contracts, "c", "made", [five]).text, /^11 for/);
    t.regex(call(contracts, "c", "named").text, /^9 for/);
    t.regex(call(contracts, "c", "inner", [five]).text, /^21 for/);
    t.regex(call(contracts, "c", "once1", [five]).text, /^5 for/);
  });

  test(`a migration can store functions of the module that is being published: ${evaluator}`, (t) => {
    const contracts = createContracts({ sha256, evaluator, signatures });
    t.true(publish(contracts, shared.d, "d").ok);
    const use = "use d (twice)\ndata Old = Old { n : Nat }\n";
    const keep = "table t : Nat => Old\ncommand go () =\n  put t[0] = Old(1)";
    t.true(publish(contracts, `${use}${keep}`).ok);
    t.true(call(contracts, "a", "go").ok);
    const turned = "table t : Nat => Nat\nmigrate table t (b : Old) = twice(b.n, (n) => n + 3)";
    const published = publish(contracts, `${use}${turned}\ncommand go () =\n  put t[0] = 1`);
    t.true(published.ok, published.text);
    t.deepEqual(published.diff, [{ key: "a.t[0]", before: "Old { n = 1 }", after: "7" }]);
  });
}
