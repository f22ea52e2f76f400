/**
 * Walks through every ordered pair of tasks, in legs on new clusters: with and without TLS, with one and three admins.
 * Some 190 steps, of about 20 s each on two busy cores.
 *
 *     node test/operator/long-walk.ts --seed 1 --minutes 60      --from LEG goes on, or repeats a failure
 */
import { parseArgs } from "node:util";
import { planLegs } from "./plan.ts";
import { walk } from "./walk.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    minutes: { type: "string", default: "600" },
    from: { type: "string", default: "0" },
  },
});
const seed = Number(values.seed);
const legs = planLegs(seed);
const log = (line: string): void => void process.stdout.write(`${Math.round(performance.now() / 1000)} s: ${line}\n`);
for (const [leg, { setting, steps }] of legs.entries()) {
  if (leg < Number(values.from) || performance.now() >= Number(values.minutes) * 60_000) continue;
  log(`leg ${leg} of ${legs.length}: ${JSON.stringify(setting)}`);
  const paid = await walk(seed + leg, setting, steps, log);
  log(`leg ${leg} passed with ${paid} payments`);
}
