/** A call or a query whose form was compiled before gets the same bytes, gas and refusal as one that is checked from its text. */
import { readFileSync } from "node:fs";
import test from "ava";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { readWrittenCall, readWrittenExpectation } from "../../client/contracts/written-call.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { addedCallOffset, checkAddedCall } from "../../hopper/check/added-command.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { readTokens, splitLiterals } from "../../hopper/check/reader/tokens.ts";
import { rulesOf } from "../../hopper/ir/rules.ts";
import { compileByForm, createForms } from "../../hopper/lower/forms.ts";
import { mulberry32 } from "../../hopper/tools/mulberry32.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { createStateMachine } from "../../state-machine/state-machine.ts";
import { demoSource } from "./demo/start-front.ts";
import { signatures } from "./step-contracts.ts";

const money = readFileSync(new URL("../../hopper/std/money.hop", import.meta.url), "utf8");
const plain = `
data Pair = Pair { a : Int, b : Text }
table notes : Text => Nat
fn twice (n : Nat) -> Nat = 2 * n
command whole (n : Nat, i : Int, r : Rat) = n
command parts (t : Text, b : Bytes, i : Id, at : Time) = t
command nested (p : Pair, xs : List(Nat)) = p
`;
const dependent = `
use std/money (Unit, main, zero, join)
data Tag (n : Nat) = Tag { text : Text }
fn tag (n : Nat) -> Tag(n) = Tag("t")
fn both {n : Nat} (a, b : Tag(n)) -> Text = a.text ++ b.text
command tagged (n : Nat, t : Tag(n)) = n
`;
const sourceOf = (isDependent: boolean): string => (isDependent ? `module m${dependent}${plain}` : `module m${plain}`);

/** Each letter stands for a literal in the patterns below. The first values are valid wherever they occur. */
const samples: Readonly<Record<string, readonly string[]>> = {
  N: ["1", "2", "0", "1", "2", "1_000", "007", "9007199254740993", "1.5", "3%2", "1%0", "0.0", "9".repeat(20_000)],
  T: [
    '"a"',
    '"b"',
    '"a"',
    '""',
    '"é😀"',
    '"\\n\\"--"',
    '"1"',
    `"${"ab".repeat(32)}"`,
    '"\\x"',
    '"\u202e"',
    '"\x03"',
    '"',
  ],
  B: ['0x"01"', '0x""', `0x"${"ab".repeat(32)}"`, '0x"1"'],
  D: ["2027-01-31T12:00Z", "1969-12-31T23:59Z", "2027-02-30T12:00Z"],
};

const calls = [
  "whole($N, $N, $N)",
  "whole(-$N, -$N, -$N)",
  "whole(twice($N) - $N, -($N), ($N) / $N)",
  "parts($T ++ $T, $B, $B, $D)",
  "nested(Pair { b = $T, a = $N }, [$N, $N]) -- $T $N\n",
  "nested(Pair($N, $T), for i in range(3), xs = [$N] { append(xs, i + $N) })",
  "whole(match $N { $N => $N, $N => 5, _ => 6 }, textSize($T), $N)",
  "tagged($N, tag($N))",
  "tagged($N, Tag($T))",
  "parts(both(tag($N), tag($N)), $B, $B, $D)",
  "money.transfer(Unit(key($T), $T), main(key($T)), main(key($T)), $N)",
];
const expressions = [
  "$N - $N",
  "(-$N, $N * $N, $T ++ $T, $B, $D)",
  "get notes[$T] or $N",
  "get notes[$T]",
  "match $T { $T => $N, $T => 5, _ => 6 }",
  "let f = (x) => x + $N\nf($N) + twice($N)",
  "(x) => x + $N",
  "if $T == $T then $N else -$N",
  "both(tag($N), tag($N))",
  "both(tag($N + $N), tag($N))",
  "let t : Tag($N) = tag($N)\nt.text",
  "let n = $N\nrequire n == $N else No\nboth(tag(n), tag($N))",
  "get money.purse[Unit(key($T), $T), main(key($T))].amount or $N",
];

function* textsOf(patterns: readonly string[], count: number): Generator<string> {
  const random = mulberry32(1);
  const pick = (all: readonly string[] = []): string =>
    all[Math.floor(random() * (random() < 0.75 ? 2 : all.length))] ?? "";
  for (const pattern of patterns)
    for (let i = 0; i < count; i++) yield pattern.replace(/\$(\w)/g, (_, kind) => pick(samples[kind]));
}

function moduleOf(text: string): CheckedModule {
  const checked = checkSource({ file: "m.hop", text });
  if (!checked.ok) throw new Error(checked.reason);
  return checked.value;
}

test("written calls and expectations equal those of a module that has seen no text", (t) => {
  const [module, ofMoney] = [moduleOf(sourceOf(true)), moduleOf(money)];
  const accepted = new Set<string>();
  for (const text of textsOf(calls, 30)) {
    const read = readWrittenCall(module, text, 5000);
    // What is prepared for a module is found by its identity.
    t.deepEqual(read, readWrittenCall({ ...module }, text, 5000), text.slice(0, 200));
    if (read.ok) accepted.add(read.value.args.join());
  }
  t.true(accepted.size > 100, `${accepted.size}`);
  for (const text of textsOf(["purse[Unit(key($T), $T), main(key($T))] >= -$N"], 20))
    t.deepEqual(readWrittenExpectation(ofMoney, text, 5000), readWrittenExpectation({ ...ofMoney }, text, 5000));
});

for (const rules of [1, 2, 3]) {
  test(`under rules ${rules}, answers equal those of a check with the whole module`, (t) => {
    const parts = { sha256, demo: demoSource, clients: new Map([[1, new Uint8Array(32)]]), signatures };
    const machine = createStateMachine({ ...parts, validators: new Map(), faulty: 0, rules: rulesOf(rules) });
    const sources = rules === 1 ? { m: sourceOf(false) } : { "std/money": money, m: sourceOf(true) };
    for (const [path, source] of Object.entries(sources)) {
      const { ok, text } = showOutcome(machine.apply(encodeContractCommand({ kind: "publish", path, source }), 1, 1));
      t.true(ok, text);
    }
    const ask = (text: string): string => showOutcome(machine.query(new TextEncoder().encode(`m\n${text}`))).text;
    const answers = new Set<string>();
    for (const text of textsOf(expressions, 12)) {
      const answer = ask(text);
      // A further declaration needs the whole module. It changes the hash, by which functions are shown.
      const isComparable = !answer.startsWith("Error") && !answer.startsWith("<fn");
      const whole = ask(`${text}\nfn further () -> Nat = 0`);
      if (isComparable) t.is(answer, whole, text.slice(0, 200));
      else t.is(answer.slice(0, 3), whole.slice(0, 3), text.slice(0, 200));
      if (isComparable) answers.add(answer);
    }
    t.true(answers.size > 20, `${answers.size}`);
  });
}

test("a form is checked once, unless the checker looks at a literal", (t) => {
  const module = moduleOf(sourceOf(true));
  const checksOf = (...texts: readonly string[]): number => {
    const forms = createForms<boolean>();
    let checks = 0;
    for (const text of texts) {
      compileByForm(forms, { scope: "", text, rules: module.rules }, ({ check }) => {
        checks++;
        const { ok } = check(addedCallOffset, () => checkAddedCall(module, text, module.core.commands));
        return { value: ok, isOfForm: ok };
      });
    }
    return checks;
  };
  const transfer = (n: number): string =>
    `money.transfer(Unit(key("${n}"), "u${n}"), main(key("a${n}")), main(key("b${n}")), ${n})`;
  t.is(checksOf(transfer(1), transfer(20), transfer(0)), 1);
  t.is(checksOf('tagged(1, Tag("a"))', 'tagged(1, Tag("b"))'), 1);
  t.is(checksOf("tagged(1, tag(1))", "tagged(1, tag(2))", "tagged(1, tag(2))"), 2);
  const lists = Array.from({ length: 251 }, (_, i) => `nested(Pair(1, ""), [${"1, ".repeat(i)}])`);
  t.is(checksOf(...lists, lists[1] ?? "", lists[0] ?? ""), 252);
});

test("a text is split at the literals that the parser sees", (t) => {
  const random = mulberry32(2);
  const pieces = [...'a1_-"\\\n .%x0Z', "--", '"a"', '0x"01"', "2027-01-31T12:00Z", "->"];
  for (let i = 0; i < 5000; i++) {
    const text = Array.from({ length: 6 }, () => pieces[Math.floor(random() * pieces.length)]).join("");
    const { tokens, wrong } = readTokens(text);
    if (wrong.length > 0) continue;
    const literals = tokens.filter(({ kind }) => ["number", "text", "bytes", "time"].includes(kind));
    t.deepEqual(
      splitLiterals(text, 100)?.literals,
      literals.map(({ kind, text: written, span }) => ({ kind, text: written, span })),
      text,
    );
  }
});
