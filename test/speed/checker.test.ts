/** Every node checks each published module, so checking has to be fast, and its time bounded. */
import test from "ava";
import { parseModule } from "../../hopper/check/reader/parse.ts";
import { checkAndLower, hostileModules } from "../hopper/check/hostile-modules.ts";
import { accepted } from "../hopper/check/modules.ts";
import { reducingCommand, tooLongCommand } from "../hopper/run/hardest-fractions.ts";
import { textsFullOfErrors } from "../hopper/syntax/texts-full-of-errors.ts";
import { checkAndUpgrade, hostileTypes } from "../hopper/values/hostile-types.ts";
import { takesLessThan } from "./processor-time.ts";

/** A module of some 500 lines: types, tables, procs and commands, over and over. */
function generated(lines: number): string {
  const parts = ["module big"];
  for (let i = 0; parts.join("\n").split("\n").length < lines; i++) {
    parts.push(`data P${i} = P${i} { owner : Principal, n : Nat } | Q${i}(List(Nat))
asset A${i} = A${i} { n : Nat }
table t${i} : (a : Id, b : Nat) => A${i}
fn sum${i} (p : P${i}) -> Nat =
  match p {
    P${i} { n, .. } => n + 1
    Q${i}(xs) => for x in xs, acc = 0 { acc + x * 2 }
  }
fn join${i} (a, b : A${i}) -> A${i} =
  match a, b { A${i}(x), A${i}(y) => A${i}(x + y) }
proc move${i} (a, b : Id, n : Nat) -> () =
  let c = take t${i}[a, n] else None
  let d = if c.n < 10 then join${i}(c, A${i}(1)) else c
  put t${i}[b, n] = d
command go${i} (a, b : Id, n : Nat) =
  require n > 0 && n < 100 else Range
  move${i}(a, b, n)
  move${i}(b, a, n)`);
  }
  return `${parts.join("\n")}\n`;
}

test.serial("500 lines are checked in less than half a second", (t) => {
  const source = generated(500);
  accepted(source);
  takesLessThan(t, 500, () => {
    accepted(source);
  });
});

for (const [what, source] of hostileModules) {
  test.serial(`checking takes less than 3 s with ${what}`, (t) => takesLessThan(t, 3_000, () => checkAndLower(source)));
}

for (const [what, source] of hostileTypes) {
  test.serial(`checking takes less than 2 s with ${what}`, (t) =>
    takesLessThan(t, 2_000, () => checkAndUpgrade(source)),
  );
}

test.serial("a text full of errors is parsed in less than a second", (t) => {
  for (const text of textsFullOfErrors) takesLessThan(t, 1_000, () => parseModule(text));
});

test.serial("a long fraction in a source is reduced or refused in less than a second", (t) => {
  takesLessThan(t, 1_000, () => {
    for (const command of [reducingCommand, tooLongCommand]) checkAndLower(`module a\n${command}\n`);
  });
});
