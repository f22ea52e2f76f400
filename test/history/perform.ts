/** Carries out a plan's steps. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { writeCard } from "../../cli/members/change/card.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { inflict } from "../chaos/inflict.ts";
import { clear } from "../chaos/link-proxy.ts";
import { seeded } from "../chaos/seeded.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { junoEntry } from "../e2e/cluster-processes.ts";
import { makeLaterNode, must } from "../e2e/member-changes.ts";
import { eventually } from "../eventually.ts";
import { describeStep, type Step } from "./plan.ts";
import { end, start } from "./programs.ts";
import { clientCount, launch, nodeEnv, programIn, publishNext, type World, whileAlive } from "./world.ts";

/** Resolves when all steps are over. Each ends its own fault. */
export async function performAll(world: World, plan: readonly Step[], note: (line: string) => void): Promise<void> {
  const began = performance.now();
  // The steps for one program, and the upgrades, must not overlap.
  const queues = new Map<unknown, Promise<void>>();
  const errors: unknown[] = [];
  for (const step of plan) {
    await sleep(Math.max(0, step.atMs - (performance.now() - began)));
    note(describeStep(step));
    const queue = step.on === "program" ? step.name : step.on === "module" ? step.on : step;
    const performed = Promise.resolve(queues.get(queue)).then(() => perform(world, step));
    queues.set(
      queue,
      performed.catch((error) => void errors.push(error)),
    );
  }
  await Promise.all(queues.values());
  if (errors.length > 0) throw errors[0];
}

async function perform(world: World, step: Step): Promise<void> {
  switch (step.on) {
    case "nodes": {
      const random = seeded(world.operator.seed, `targets ${step.atMs}`);
      return inflict(world.chaos, step.fault, clientCount, random, new AbortController().signal);
    }
    case "program": {
      const program = programIn(world, step.name);
      if (step.signal === "SIGSTOP") program.running?.child.kill(step.signal);
      else await end(program, step.signal);
      await sleep(step.forMs);
      program.running?.child.kill("SIGCONT");
      return start(program);
    }
    case "http": {
      const { weather, link } = step;
      if (weather === undefined) for (const one of world.links) one.cut();
      else world.links[link]?.setWeather(step.atMs % 2 === 0 ? "up" : "down", weather);
      await sleep(step.forMs);
      if (weather?.kind === "delay")
        for (const way of ["up", "down"] as const) world.links[link]?.setWeather(way, clear);
      else for (const one of world.links) one.repair();
      return;
    }
    case "module":
      return publishNext(world);
    case "members":
      return replaceNode(world, step.replaced);
  }
}

/** A new node takes a validator's place. The admin repeats the verb while the faults make it fail. */
async function replaceNode(world: World, replaced: number): Promise<void> {
  const { layout } = world.chaos.cluster;
  const { name, card, config } = await makeLaterNode(layout, layout.nodes.length);
  const file = join(layout.dir, `${name}.card`);
  must(writeCard(file, must(readGenesisFile(layout.genesis)).clusterId, card));
  launch(world, name, () => [junoEntry, "start", "--config", config], { ...nodeEnv, ...launchedMark });
  const program = programIn(world, name);
  await eventually(
    `the admin to add ${name}`,
    whileAlive(world, async () => {
      const { code, stderr } = await runJunoHere(["member", "replace", `node${replaced}`, file, "--dir", layout.dir]);
      program.output += `-- juno member replace ended with ${code}: ${stderr}\n`;
      return code === 0 || /already/.test(stderr);
    }),
  );
}
