/** The short form of long-walk.ts. */
import test from "ava";
import { planLegs } from "./plan.ts";
import { growthOf, tasks } from "./tasks.ts";
import { type Step, walk } from "./walk.ts";
import "../gateway/as-own-user.ts";

test("the long walk has every ordered pair of tasks, with 4 to 6 validators", (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const pairs = new Set<string>();
    const sizes = new Set<number>();
    for (const { setting, steps } of planLegs(seed)) {
      let size = setting.nodes;
      sizes.add(size);
      for (const [i, { task }] of steps.entries()) {
        size += growthOf[task] ?? 0;
        sizes.add(size);
        if (i > 0) pairs.add(`${steps[i - 1]?.task}, ${task}`);
      }
    }
    t.is(pairs.size, Object.keys(tasks).length ** 2);
    t.deepEqual([...sizes].sort(), [4, 5, 6]);
  }
});

test("with TLS and three admins, keys and nodes are replaced while payments go on", async (t) => {
  const steps: Step[] = [
    { task: "rotate node", down: "node" },
    { task: "rotate admin", down: "nobody" },
    { task: "rotate gateway", down: "nobody" },
    { task: "replace", down: "node" },
  ];
  t.true((await walk(1, { nodes: 4, tls: true, admins: 3 }, steps, t.log)) > steps.length);
});
