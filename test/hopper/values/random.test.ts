/** Random modules with units in types: each checks, and no command of them fails in a way that its types exclude. */
import test from "ava";
import type { Outcome } from "../../../hopper/run/machine.ts";
import { mulberry32 } from "../../../hopper/tools/mulberry32.ts";
import { cases } from "../../search-size.ts";
import { ann, bob, eur, runKeeping, startBank, usd } from "./bank.ts";
import { commandNames, randomModule } from "./random-module.ts";

/** All that may happen: too few coins, or a row that is or is not there, or units that a `require` compares. */
const possible = ["ok", "Insufficient", "None", "Taken", "Different", "NotSigned", "NoAccount", "Exists"];

const written = ({ failure, gasUsed, changes }: Outcome): string =>
  JSON.stringify([failure, gasUsed, changes.map(({ bytes, before, after }) => [bytes, before, after])]);

test("random modules check, keep every unit and every owner's coins, and both evaluators agree", (t) => {
  const seen = new Map<string, number>();
  for (let seed = 1; seed <= cases(60); seed++) {
    const next = mulberry32(seed);
    const random = (below: number): number => Math.floor(next() * below);
    const source = randomModule(random);
    const machines = (["compiled", "reference"] as const).map((evaluator) => startBank(source, evaluator));
    for (let i = 0; i < 12; i++) {
      const [u, v] = random(3) === 0 ? [usd, eur] : [usd, usd];
      const [p, q] = random(2) === 0 ? [ann, bob] : [bob, ann];
      const signers = random(8) === 0 ? [q] : [p];
      const command = commandNames[random(commandNames.length)] ?? "a";
      const args = [u, v, p, q, random(3)];
      const [one, other] = machines.map((machine) => runKeeping(machine, command, args, signers));
      if (one === undefined || other === undefined) continue;
      if (written(one) !== written(other)) return t.fail(`seed ${seed}: the evaluators differ:\n${source}`);
      const what = one.failure?.name ?? "ok";
      if (!possible.includes(what)) return t.fail(`seed ${seed}: ${command} ended with ${what}:\n${source}`);
      seen.set(what, (seen.get(what) ?? 0) + 1);
    }
  }
  t.log([...seen].map(([what, count]) => `${what} ${count}`).join(", "));
  for (const what of possible.slice(0, 5)) t.true((seen.get(what) ?? 0) >= 10, what);
});
