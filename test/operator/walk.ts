/** An operator's walk: tasks one after the other while payments go on. After each, all validators vote, and balance and audit are right. */
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { seeded } from "../chaos/seeded.ts";
import {
  createMachines,
  dirOf,
  dispose,
  found,
  juno,
  type Machines,
  type Setting,
  start,
  stop,
  untilVoting,
} from "./machines.ts";
import { balanceAtGateway, pay } from "./payments.ts";
import { backUp, tasks } from "./tasks.ts";

export type Step = { readonly task: string; readonly down: "nobody" | "node" | "gateway" };

const pauseMs = 300;

/** Resolves with the number of payments. `log` gets each step, and after a failure the end of each process's log. */
export async function walk(
  seed: number,
  setting: Setting,
  steps: readonly Step[],
  log: (line: string) => void,
): Promise<number> {
  const machines = createMachines(setting);
  const random = seeded(seed, "nodes");
  try {
    await found(machines);
    await startAll(machines);
    await juno(dirOf(machines, "client0"), ["send", "CreateAccount a"]);
    await pay(machines, 1);
    let paid = 1;
    for (const step of steps) {
      const node = random.pick(machines.validators);
      log(`${step.task} (${node}), with ${step.down} down`);
      paid = await takeStep(machines, step, node, paid);
      await check(machines, paid, random.pick(machines.validators));
    }
    return paid;
  } catch (error) {
    for (const [name, { output }] of machines.processes) log(`${name}: ${output.slice(-1200)}`);
    throw error;
  } finally {
    await dispose(machines);
  }
}

async function startAll(machines: Machines, index = 0): Promise<void> {
  start(machines, "gateway");
  await Promise.all(machines.validators.map((name) => untilVoting(machines, name, index)));
}

async function takeStep(machines: Machines, { task, down }: Step, node: string, paidBefore: number): Promise<number> {
  let paid = paidBefore;
  // A payment that is under way in a disaster has an unknown result.
  let isPaying = task !== "recover";
  const payOn = async (): Promise<void> => {
    for (; isPaying; await setTimeout(pauseMs)) await pay(machines, ++paid);
  };
  const operate = async (): Promise<void> => {
    if (down !== "nobody") await stop(machines, down === "node" ? node : down);
    await (tasks[task] ?? assert.fail(`no task is called ${task}`))(machines, node);
    await startAll(machines);
    isPaying = false;
  };
  await Promise.all([payOn(), operate()]);
  await pay(machines, ++paid);
  return paid;
}

async function check(machines: Machines, paid: number, audited: string): Promise<void> {
  await pay(machines, 1);
  assert.equal(await balanceAtGateway(machines), paid);
  const { stdout } = await juno(dirOf(machines, "client0"), ["send", "ObserveAccount a", "-o", "json"]);
  const [{ index, text }] = JSON.parse(stdout);
  assert.equal(Number(/\d+/.exec(text)?.[0]), paid);
  await startAll(machines, index);
  await backUp(machines, audited);
}
