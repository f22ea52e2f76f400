/** Plans the long walk: legs on new clusters, in which each task directly follows each task. */
import { seeded } from "../chaos/seeded.ts";
import type { Random } from "../sim/random.ts";
import type { Setting } from "./machines.ts";
import { growthOf, tasks } from "./tasks.ts";
import type { Step } from "./walk.ts";

export type Leg = { readonly setting: Setting; readonly steps: readonly Step[] };

const stepsMax = 9;
/** With fewer, none may be down. More are too slow on a small machine. */
const validatorsMin = 4;
const validatorsMax = 6;

/** A leg begins with the last task of the one before, so that no pair is lost between them. */
export function planLegs(seed: number): Leg[] {
  const random = seeded(seed, "tasks");
  const steps = circuit(random, Object.keys(tasks)).map(
    (task): Step => ({ task, down: random.pick(["nobody", "node", "gateway"] as const) }),
  );
  const legs: Leg[] = [];
  for (let first = 0; first < steps.length - 1;) {
    const leg = steps.slice(first, first + stepsMax);
    while (sizesOf(leg).greatest > validatorsMax) leg.pop();
    const turn = seed + legs.length;
    const setting: Setting = { nodes: sizesOf(leg).first, tls: turn % 2 === 0, admins: turn % 4 < 2 ? 1 : 3 };
    legs.push({ setting, steps: leg });
    first += leg.length - 1;
  }
  return legs;
}

/** The numbers of validators in the smallest cluster that can take these steps. */
function sizesOf(steps: readonly Step[]): { readonly first: number; readonly greatest: number } {
  const changes = [0];
  for (const { task } of steps) changes.push((changes.at(-1) ?? 0) + (growthOf[task] ?? 0));
  const first = validatorsMin - Math.min(...changes);
  return { first, greatest: first + Math.max(...changes) };
}

/** Each task follows each task once: an Euler circuit, by Hierholzer's algorithm. */
function circuit(random: Random, names: readonly string[]): string[] {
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
