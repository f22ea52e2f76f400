/**
 * Changes a program at random whose types say which number a value holds. Those that still check run, and never hold another one: whatever
 * way the checker takes to see that two values are equal, they are. HOPPER_FUZZ says how many, HOPPER_SEED which ones.
 */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, execute } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { mulberry32 } from "../../../hopper/tools/mulberry32.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { cases } from "../../search-size.ts";
import { accepted } from "../check/modules.ts";
import { tagsSource, usesTags } from "./singletons.ts";

const tags = accepted(tagsSource, 2);
const tagsCode = lowerModule(tags);
const tokens: readonly string[] = usesTags.match(/\s+|\w+|==|=>|->|&&|\|\||[^\w\s]/g) ?? [];
const start = tokens.indexOf("fn");
/** A word is mostly replaced by another one of its group. */
const groups = [
  ["n", "m", "k", "1", "2", "h"],
  ["t", "u", "v", "w", "s", "r", "last"],
  ["sure", "both", "tag", "id", "keep", "next", "half"],
  ["&&", "||", "==", "!=", "+"],
];
const places = tokens.flatMap((token, i) => (i > start && groups.some((group) => group.includes(token)) ? [i] : []));

function changed(random: (below: number) => number): string {
  const text = [...tokens];
  for (let i = 1 + random(4); i > 0; i--) {
    const at = places[random(places.length)] ?? start;
    const group = random(12) === 0 ? groups.flat() : (groups.find((one) => one.includes(text[at] ?? "")) ?? []);
    const from = places[random(places.length)] ?? start;
    if (random(10) === 0) text[at] = text.slice(from, from + 1 + random(8)).join("");
    else text[at] = group[random(group.length)] ?? "";
  }
  return text.join("");
}

test("a value is of no type that names another number", (t) => {
  const faults = new Map<string, number>();
  const first = Number(process.env.HOPPER_SEED ?? 1);
  const programs = Number(process.env.HOPPER_FUZZ ?? cases(250));
  let ran = 0;
  for (let seed = first; seed < first + programs; seed++) {
    const next = mulberry32(seed);
    const source = seed === first ? usesTags : changed((below) => Math.floor(next() * below));
    const checked = checkModule(source, "uses", () => tags, 2);
    if (!checked.ok) continue;
    ran++;
    const machine = createMachine({ sha256 });
    install(machine, tagsCode, []);
    install(machine, lowerModule(checked.module), checked.module.core.imports);
    for (const { name, params } of checked.module.core.commands) {
      for (const numbers of [
        [0, 1, 2],
        [1, 1, 2],
        [2, 1, 1],
        [3, 3, 3],
        [2, 0, 2],
      ]) {
        const circumstances = { signers: new Set<string>(), now: 0, gasLimit: 100_000 };
        const { failure } = execute(machine, "uses", name, numbers.slice(0, params.length), circumstances);
        const fault = failure?.name ?? "ok";
        faults.set(fault, (faults.get(fault) ?? 0) + 1);
        if (fault === "Unsound") return t.fail(`seed ${seed}: ${name}(${numbers.join(", ")}) of\n${source}`);
      }
    }
  }
  t.log(
    `${ran} of ${programs} programs still check: ${[...faults].map(([what, count]) => `${what} ${count}`).join(", ")}`,
  );
  t.true(ran >= programs / 50, `${ran} programs`);
});
