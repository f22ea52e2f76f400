/**
 * Walks through every ordered pair of tasks, in legs on new clusters: with and without TLS, with one and three admins.
 *
 *     node test/operator/long-walk.ts --seed 1 --minutes 60      --from LEG goes on, or repeats a failure
 */
import { parseArgs } from "node:util";
import { seeded } from "../chaos/seeded.ts";
import type { Setting } from "./machines.ts";
import { tasks } from "./tasks.ts";
import { type Step, walk } from "./walk.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    minutes: { type: "string", default: "600" },
    from: { type: "string", default: "0" },
  },
});
const seed = Number(values.seed);
const random = seeded(seed, "tasks");
const pairsPerLeg = 8;

/** Each task follows each task once: an Euler circuit, by Hierholzer's algorithm. */
function circuit(names: readonly string[]): string[] {
  const unused = new Map(names.map((name) => [name, new Set(names)]));
  const visited: string[] = [];
  const visit = (name: string): void => {
    const followers = unused.get(name) ?? new Set();
    while (followers.size > 0) {
      const next = random.pick([...followers]);
      followers.delete(next);
      visit(next);
    }
    visited.push(name);
  };
  visit(random.pick(names));
  return visited.reverse();
}

const steps = circuit(Object.keys(tasks)).map(
  (task): Step => ({ task, down: random.pick(["nobody", "node", "gateway"] as const) }),
);
const legs = Math.ceil((steps.length - 1) / pairsPerLeg);
const log = (line: string): void => void process.stdout.write(`${line}\n`);
for (let leg = Number(values.from); leg < legs && performance.now() < Number(values.minutes) * 60_000; leg++) {
  const setting: Setting = { nodes: 4, tls: (seed + leg) % 2 === 0, admins: (seed + leg) % 4 < 2 ? 1 : 3 };
  log(`leg ${leg} of ${legs}: ${JSON.stringify(setting)}`);
  const paid = await walk(seed + leg, setting, steps.slice(leg * pairsPerLeg, (leg + 1) * pairsPerLeg + 1), log);
  log(`leg ${leg} passed with ${paid} payments`);
}
