/** Kills and restarts nodes under load. After each cycle all ledgers have to be equal; the judge checks the whole run at the end. */
import type { JunoClient } from "../../client/client.ts";
import { eventually } from "../eventually.ts";
import type { Random } from "../sim/random.ts";
import { type ChaosCluster, makeChaosCluster } from "./chaos-cluster.ts";
import { type Judgement, judge, judgeBroken, withFlaws } from "./judge.ts";
import { keepArtefacts } from "./keep-artefacts.ts";
import { type Load, startLoad } from "./load.ts";
import { openRepeaters, type Repeater } from "./repeater.ts";
import { seeded } from "./seeded.ts";

export type CyclesOptions = {
  readonly cycles: number;
  readonly seed: number;
  /** One in so many cycles kills all nodes at once, beginning with the first. */
  readonly allEvery: number;
  readonly note: (line: string) => void;
};

export type CyclesReport = Judgement & {
  readonly cycles: number;
  readonly kills: number;
  readonly allAtOnce: number;
  readonly acknowledged: number;
  readonly unknown: number;
  /** Acknowledged commands that were sent again. */
  readonly sentAgain: number;
  readonly kept: string | undefined;
};

const size = 4;

type Run = {
  readonly options: CyclesOptions;
  readonly chaos: ChaosCluster;
  readonly random: Random;
  readonly clients: JunoClient[];
  cycles: number;
  load: Load | undefined;
  repeater: Repeater | undefined;
  kills: number;
  allAtOnce: number;
};

export async function runKillCycles(options: CyclesOptions): Promise<CyclesReport> {
  const { seed } = options;
  const run: Run = {
    options,
    chaos: await makeChaosCluster(size, 2, seeded(seed, "links")),
    random: seeded(seed, "cycles"),
    clients: [],
    cycles: 0,
    load: undefined,
    repeater: undefined,
    kills: 0,
    allAtOnce: 0,
  };
  try {
    return await reportOf(run, await runAndJudge(run));
  } finally {
    await run.chaos.dispose();
  }
}

async function runAndJudge(run: Run): Promise<Judgement> {
  const { chaos, clients, options } = run;
  const closeClients = async (): Promise<void> => void (await Promise.all(clients.map((client) => client.close())));
  try {
    const { load, repeater } = await startWork(run);
    for (let cycle = 0; cycle < options.cycles; cycle++) await runCycle(run, load, cycle);
    const history = await load.end();
    await chaos.cluster.agreement();
    await closeClients();
    await repeater.close();
    return withFlaws(await judge(chaos, history), repeater.flaws());
  } catch (error) {
    return await judgeBroken(error, chaos.deaths(), run.load, clients);
  } finally {
    await closeClients();
    await run.repeater?.close();
  }
}

/** Starts the nodes, and the clients' load on them. */
async function startWork(run: Run): Promise<{ readonly load: Load; readonly repeater: Repeater }> {
  const { chaos, clients } = run;
  const { seed } = run.options;
  for (let node = 0; node < size; node++) chaos.start(node);
  await chaos.cluster.leader();
  for (let client = 0; client < 2; client++) clients.push(await chaos.cluster.client(client));
  const work = { random: seeded(seed, "load"), processes: 4, groups: 4, restMs: 30 };
  const repeater = await openRepeaters(chaos.cluster, clients, seeded(seed, "repeats"));
  run.repeater = repeater;
  const load = startLoad({ clients, ...work, onRecorded: repeater.acknowledged });
  run.load = load;
  return { load, repeater };
}

/** Kills some nodes under load, starts them again, and waits for equal ledgers. */
async function runCycle(run: Run, load: Load, cycle: number): Promise<void> {
  const { chaos, random, options } = run;
  const answers = async (count: number): Promise<void> => {
    const wanted = load.acknowledged() + count;
    await eventually(`${count} answers in cycle ${cycle + 1}`, () => {
      if (chaos.deaths().length > 0) throw new Error(`a node has ended in cycle ${cycle + 1}`);
      return load.acknowledged() >= wanted;
    });
  };
  await answers(random.between(20, 80));
  const hit = await victims(run, cycle);
  await Promise.all(hit.map((node) => chaos.kill(node)));
  run.kills += hit.length;
  if (hit.length === size) run.allAtOnce++;
  // Three nodes go on, so the fourth has entries to catch up on.
  if (hit.length === 1) await answers(random.between(0, 40));
  for (const node of hit) chaos.start(node);
  await answers(40);
  await load.pause();
  await chaos.cluster.agreement();
  run.cycles++;
  load.resume();
  options.note(`cycle ${cycle + 1} of ${options.cycles}: killed ${hit.join(", ")}`);
}

/** The nodes that this cycle kills: all, the leader, a follower, or as many as stop a cluster of four. */
async function victims({ chaos, random, options }: Run, cycle: number): Promise<readonly number[]> {
  const all = Array.from({ length: size }, (_, node) => node);
  if (cycle % options.allEvery === 0) return all;
  const leader = (await chaos.leading()) ?? 0;
  const followers = all.filter((node) => node !== leader);
  const follower = random.pick(followers);
  return random.pick([[leader], [leader], [follower], [leader, follower]]);
}

async function reportOf(run: Run, judgement: Judgement): Promise<CyclesReport> {
  const { chaos, kills, allAtOnce, cycles, repeater } = run;
  const history = run.load?.history() ?? [];
  const failure = { flaws: judgement.flaws, history };
  return {
    ...judgement,
    cycles,
    kills,
    allAtOnce,
    acknowledged: history.filter(({ output }) => output !== undefined).length,
    unknown: history.filter(({ output }) => output === undefined).length,
    sentAgain: repeater?.sent() ?? 0,
    kept: judgement.flaws.length === 0 ? undefined : await keepArtefacts(chaos, `cycles-${run.options.seed}`, failure),
  };
}
