/** Warms a cluster up by work: V8 compiles a node's hot paths after a number of commands, however long they take. */

import type { WarmUpRecord } from "../data/journal.ts";
import { labelled } from "../data/series.ts";
import { nameOf, type WithTraits } from "../data/traits.ts";
import { batchCommands, type Flood, openMin } from "../load/generator.ts";
import type { Extent, WarmUp } from "../load/keep-open.ts";
import { type Generated, measureFlood, type Target, warmUpCommands, warmUpSecondsMax } from "../load/measure-flood.ts";
import type { Session } from "./session.ts";

/** `floods` are the loads that will be measured. */
export type WarmUpPlan = WithTraits & {
  readonly floods: readonly Flood[];
  readonly extent: WarmUp;
  /** Nodes of one process run the same compiled code, so each command counts for all of them. */
  readonly processNodes?: number;
  /**
   * Two checkouts share this list. In a fixed time, the second would get more commands, since the client is warm by then. So the first
   * records its commands of each flood here, and the second gets as many.
   */
  readonly sharedCounts?: number[] | undefined;
};

/** Between continents, the usual commands in flight allow only about 500 a second. */
const inFlightAcrossRegions = 4096;
const roundSeconds = 2;
/** A single round varies too much with garbage collections. */
const windowRounds = 3;
/** Enough for batches that go to the verifier pool. */
const roundCommandsMin = 1024;
/** A much slower checkout stops short of the shared counts after so many times the given seconds. */
const sharedTimesMax = 4;
const fallMax = 0.05;
export const warmUpSecondsMin: number = 2 * windowRounds * roundSeconds;

/** `costs` has the nodes' time for a command in each round. Compiling only lowers it, so a rise is no reason to go on. */
export function isWarm(commands: number, costs: readonly number[], needed: number = warmUpCommands): boolean {
  if (commands < needed || costs.length < 2 * windowRounds) return false;
  const sum = (window: readonly number[]): number => window.reduce((total, cost) => total + cost, 0);
  return sum(costs.slice(-windowRounds)) >= (1 - fallMax) * sum(costs.slice(-2 * windowRounds, -windowRounds));
}

export async function warmUp(
  target: Target | Generated,
  { traits, floods, extent, processNodes = 1, sharedCounts = [] }: WarmUpPlan,
  session: Session,
): Promise<WarmUpRecord> {
  const name = nameOf(traits);
  const startedAt = performance.now();
  const seconds = (): number => Math.round((performance.now() - startedAt) / 1000);
  const needed = Math.ceil(warmUpCommands / processNodes);
  let commands = 0;
  const sendRound = async (round: readonly Flood[], length: Extent): Promise<number> => {
    let cost = 0;
    for (const flood of round) {
      const figures = await measureFlood(target, { ...flood, count: length.count, seconds: length.seconds });
      commands += figures.commands;
      cost += figures.cpuUsPerCommand;
    }
    return cost;
  };
  // A light load would need many minutes for the commands, so a heavy one comes first.
  const inFlight = session.regions === undefined ? openMin : inFlightAcrossRegions;
  const heavy = floods.map((flood) =>
    isLight(flood, inFlight) ? { ...flood, open: Math.ceil(inFlight / perMessage(flood)) } : flood,
  );
  if (extent !== "steady") {
    const round = floods.every((flood) => isLight(flood)) ? floods : floods.filter((flood) => !isLight(flood));
    for (const [place, flood] of round.entries()) {
      const before = commands;
      const count = sharedCounts[place];
      await sendRound([flood], count && extent.seconds ? { count, seconds: sharedTimesMax * extent.seconds } : extent);
      sharedCounts[place] ??= commands - before;
    }
    return { name, traits, commands, seconds: seconds(), isWarm: commands >= needed };
  }
  const bar = session.bar("commands of the warm-up", needed);
  const costs: number[] = [];
  // A client's commands in flight alone would be several times what a process of many nodes needs, in each round.
  const count = processNodes > 1 ? Math.max(roundCommandsMin, Math.ceil(needed / 4)) : undefined;
  while (!isWarm(commands, costs, needed) && seconds() < warmUpSecondsMax) {
    const isHeavier = commands < needed && floods.some((flood) => isLight(flood, inFlight));
    const roundStart = seconds();
    const cost = await sendRound(isHeavier ? heavy : floods, { seconds: roundSeconds / floods.length, count });
    // A slow cluster needs many seconds for the commands in flight, so such a round counts as several.
    const rounds = Math.min(windowRounds, Math.max(1, Math.floor((seconds() - roundStart) / roundSeconds)));
    if (!isHeavier) costs.push(...Array<number>(rounds).fill(cost));
    if (commands < needed) bar(commands);
  }
  session.endBar();
  const record = { name, traits, commands, seconds: seconds(), isWarm: isWarm(commands, costs, needed) };
  const result = record.isWarm ? "warm" : "still not warm";
  session.say(`${labelled(name, result)} after ${commands.toLocaleString("en")} commands in ${record.seconds} s`);
  return record;
}

export function perMessage({ batched, batch = batchCommands }: Flood): number {
  return batched ? batch : 1;
}

function isLight(flood: Flood, inFlight = openMin): boolean {
  return (flood.open ?? openMin) * perMessage(flood) < inFlight;
}
