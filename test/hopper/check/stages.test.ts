/** A check in stages gives the same result as one in one piece, whatever is checked in its pauses. */
import test from "ava";
import { type Checked, checkInStages, checkModule } from "../../../hopper/check/module.ts";

const none = () => undefined;
const doubling = (i: number) => `fn f${i} () -> Bool = {\n let a = 1\n${" let a = (a, a)\n".repeat(13)} a == a\n}\n`;
const moduleOf = (count: number) => `module m\n${Array.from({ length: count }, (_, i) => doubling(i)).join("")}`;
const summary = (checked: Checked) => (checked.ok ? checked.module.hash : checked.diagnostics.map(({ code }) => code));

function checkWithPauses(source: string, rules: number): { result: Checked; pauses: number } {
  const stages = checkInStages(source, "m", none, rules);
  for (let pauses = 0; ; pauses++) {
    const next = stages.next();
    if (next.done) return { result: next.value, pauses };
    checkModule("module other\nfn one () -> Nat = 1\n", "other", none, rules === 3 ? 1 : 3);
  }
}

for (const rules of [1, 3]) {
  test(`rules ${rules}: there is a pause after each function`, (t) => {
    const { result, pauses } = checkWithPauses(moduleOf(5), rules);
    t.true(result.ok && pauses > 5);
    t.is(summary(result), summary(checkModule(moduleOf(5), "m", none, rules)));
  });

  test(`rules ${rules}: all stages share one budget`, (t) => {
    const { result, pauses } = checkWithPauses(moduleOf(200), rules);
    t.deepEqual(summary(result), ["too-long"]);
    t.true(pauses > 5 && pauses < 200);
  });
}
