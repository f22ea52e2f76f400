/**
 * Lets the variants of a benchmark take turns, so that changes in the machine's speed affect all alike.
 *
 * A variant's cluster is warmed up once. Between its turns it is suspended, and takes no processor time. If the machine has no room for it,
 * it is started again for each turn. The sides of a long comparison get new clusters now and then (sides/ratio-interval.ts).
 */

import { totalmem } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { Stop } from "../../cli/stop.ts";
import { openFilesLimit } from "../../config/open-files.ts";
import { at } from "../data/at.ts";
import { pairOf } from "../data/ratio-interval.ts";
import { withoutSide } from "../data/turn.ts";
import type { Flood } from "../load/generator.ts";
import type { WarmUp } from "../load/keep-open.ts";
import { measureFlood } from "../load/measure-flood.ts";
import type { Random } from "../load/random.ts";
import { openFilesOf, requireOpenFiles } from "../testbed/bench-cluster.ts";
import { canSuspend } from "../testbed/machine.ts";
import { watchNodes } from "../testbed/watch-nodes.ts";
import { floodSecondsOf, startSecondsOf, warmUpSecondsOf } from "./durations.ts";
import { reasonOf, type Session } from "./session.ts";
import { checkUse, processNodesOf, startVariant, type Use, type Variant, type VariantCluster } from "./sweep.ts";
import { perMessage, type WarmUpPlan, warmUp } from "./warm-up.ts";

/** A variant, and what to do in its turns. */
export type Entrant = {
  /** For messages; empty if it is the only one. */
  readonly name: string;
  readonly variant: Variant;
  readonly use: Use;
  /** The loads of one turn. They also warm the cluster up. */
  readonly floods: readonly Flood[];
  /** The estimated time of a turn, if it is not that of `floods`. */
  readonly turnSeconds?: number;
  /** If its turns sample the nodes, the warm-up does so too, since that code must be compiled as well. */
  readonly sampleEveryMs?: number | undefined;
  /**
   * For an entrant that is compared only with itself: it gets all its turns in a row, while no other cluster exists. After a suspension,
   * a cluster with hundreds of clients is slower for several seconds. During one, its clients' timers take time from the other entrants.
   */
  readonly runsAlone?: boolean;
  /** Asked before each turn; true if earlier turns have made this entrant pointless. */
  readonly isSkipped?: () => boolean;
  readonly measure: (cluster: VariantCluster, run: number) => Promise<void>;
};

export type Turns = { readonly entrants: readonly Entrant[]; readonly runs: number; readonly warmUp: WarmUp };

/** Resumed processes first run their overdue timers, which may close idle connections. */
const resumeMs = 200;
const leadInSeconds = 1;
/** A client can send more in a second than a large cluster answers in ten. */
const leadInCommands = 2000;
/** Drawing takes seconds. A comparison has many short turns, so it is saved at most this often, and never between its two sides. */
const comparisonSaveMs = 60_000;

/** An entrant that fails is named in the journal, and gets no further turn. Rejects if the session is cancelled. */
export async function takeTurns(turns: Turns, session: Session): Promise<void> {
  const { entrants } = turns;
  for (const { use } of entrants) await checkUse(use);
  requireFilesFor(entrants, session);
  for (const [place, group] of groupsOf(entrants).entries()) {
    if (place > 0) await session.saveSoFar();
    await measureGroup({ ...turns, entrants: group }, session);
  }
}

/** Throws if an entrant needs too many open files. The largest comes first, since its advice suits the others too. */
export function requireFilesFor(entrants: readonly Entrant[], { hosts }: Session): void {
  if (hosts !== undefined) return;
  for (const entrant of entrants.toSorted((a, b) => b.variant.nodes - a.variant.nodes))
    requireOpenFiles(connectionsOf(entrant));
}

/** The entrants of a group take turns with each other. Groups run one after the other. */
export function groupsOf(entrants: readonly Entrant[]): Entrant[][] {
  return [...Map.groupBy(entrants, (entrant) => (entrant.runsAlone ? entrant : "together")).values()];
}

async function measureGroup({ entrants, runs, warmUp: extent }: Turns, session: Session): Promise<void> {
  const staying = stayingOf(entrants, session);
  const counts = sharedCountsOf(entrants);
  const clusters = new Map<Entrant, VariantCluster>();
  await using cleaning = new AsyncDisposableStack();
  const stop = async (entrant: Entrant): Promise<void> => {
    await clusters.get(entrant)?.[Symbol.asyncDispose]();
    clusters.delete(entrant);
  };
  for (const entrant of entrants) cleaning.defer(() => stop(entrant));
  await inTurns(entrants, runs, session, async (entrant, run) => {
    if (entrant.isSkipped?.()) return;
    const { name, variant, use, floods } = entrant;
    let stays = false;
    try {
      const kept = clusters.get(entrant);
      const cluster = kept ?? (await startVariant({ ...variant, label: name }, use, session));
      clusters.set(entrant, cluster);
      if (kept === undefined)
        await warmUpAsMeasured(cluster, entrant, { extent, sharedCounts: counts.get(entrant) }, session);
      else if (entrants.length > 1) await resume(cluster, leadInOf(at(floods, 0), use.workload.keys));
      await entrant.measure(cluster, run);
      const isRenewed = variant.side !== undefined && pairOf(run + 1, runs) > pairOf(run, runs);
      stays = run < runs && staying.has(entrant) && !isRenewed;
      if (!stays) await cluster.finish();
      else if (entrants.length > 1) cluster.signalAll("SIGSTOP");
    } finally {
      if (!stays) await stop(entrant);
    }
  });
}

type Named = { readonly name: string; readonly variant?: Pick<Variant, "side" | "checkout"> };

/** The two sides of each load; any other item is alone. */
function pairsOf<Item extends Named>(items: readonly Item[]): Item[][] {
  return [
    ...Map.groupBy(items, (item) => (item.variant?.side ? withoutSide(item.name, item.variant.side) : item)).values(),
  ];
}

function checkoutPairsOf<Item extends Named>(items: readonly Item[]): Item[][] {
  return pairsOf(items).filter((pair) => pair.some(({ variant }) => variant?.checkout !== undefined));
}

/** Gives both checkouts of each load one list, for their warm-ups. */
export function sharedCountsOf<Item extends Named>(items: readonly Item[]): Map<Item, number[]> {
  const lists = new Map<Item, number[]>();
  for (const pair of checkoutPairsOf(items)) {
    const counts: number[] = [];
    for (const side of pair) lists.set(side, counts);
  }
  return lists;
}

/** The first run keeps the given order, which tables then have. Two sides follow each other, and swap places, so that a drift favours neither. */
export function orderOf<Item extends Named>(items: readonly Item[], run: number, random: Random): Item[] {
  const pairs = run === 1 ? pairsOf(items) : random.shuffled(pairsOf(items));
  return pairs.flatMap((pair) => (run % 2 === 0 ? pair.toReversed() : pair));
}

/** Gives turns to any kind of variant. */
export async function inTurns<Item extends Named>(
  items: readonly Item[],
  runs: number,
  session: Session,
  measure: (item: Item, run: number) => Promise<void>,
): Promise<void> {
  const left = new Set(items);
  let savedAt = performance.now();
  for (let run = 1; run <= runs; run++) {
    for (const item of orderOf([...left], run, session.random)) {
      if (!left.has(item)) continue;
      try {
        await measure(item, run);
      } catch (error) {
        session.signal.throwIfAborted();
        // The flags are wrong, and nothing was measured yet.
        if (error instanceof Stop && run === 1 && item === items[0]) throw error;
        const reason = `${item.name && `${item.name}: `}${reasonOf(error)}`;
        session.journal.errors.push(reason);
        left.delete(item);
        // One checkout alone has nothing to be compared with.
        for (const side of checkoutPairsOf(items).find((pair) => pair.includes(item)) ?? []) left.delete(side);
        if (left.size > 0) session.say(`${reason}; going on with the others`);
      }
      if (run === runs) left.delete(item);
      const side = item.variant?.side;
      const endsPair = side?.isSecond === (run % 2 === 1);
      const isSaveDue = side === undefined || (endsPair && performance.now() - savedAt > comparisonSaveMs);
      if (left.size === 0 || !isSaveDue) continue;
      await session.saveSoFar();
      savedAt = performance.now();
    }
  }
}

async function warmUpAsMeasured(
  cluster: VariantCluster,
  { name, variant, floods, sampleEveryMs }: Entrant,
  plan: Pick<WarmUpPlan, "extent" | "sharedCounts">,
  session: Session,
): Promise<void> {
  const watch = sampleEveryMs === undefined ? undefined : await watchNodes(cluster, sampleEveryMs);
  await warmUp(
    cluster,
    { name, traits: variant.traits, floods, ...plan, processNodes: processNodesOf(variant) },
    session,
  ).finally(watch?.stop);
  await watch?.samples;
}

async function resume(cluster: VariantCluster, leadIn: Flood): Promise<void> {
  cluster.signalAll("SIGCONT");
  await sleep(resumeMs);
  await cluster.leader();
  await measureFlood(cluster, leadIn);
}

/** The unmeasured flood after a suspension. It has a message for each key, since a client that has rested first asks for its request numbers. */
export function leadInOf(flood: Flood, keys: number): Flood {
  const commands = Math.max(leadInCommands, keys * perMessage(flood));
  return { ...flood, seconds: leadInSeconds, count: Math.min(flood.count ?? Infinity, commands) };
}

export function estimatedSeconds({ entrants, runs, warmUp: extent }: Turns, session: Session, room?: Room): number {
  const staying = new Set(groupsOf(entrants).flatMap((group) => [...stayingOf(group, session, room)]));
  let seconds = 0;
  for (const entrant of entrants) {
    const size = { ...entrant.variant, workload: entrant.use.workload };
    const { floods, turnSeconds = floodSecondsOf(size, floods) } = entrant;
    const startsMin = entrant.variant.side === undefined ? 1 : pairOf(runs, runs);
    const starts = staying.has(entrant) ? startsMin : runs;
    seconds +=
      starts * (startSecondsOf(size) + warmUpSecondsOf(size, floods, extent)) + runs * (turnSeconds + leadInSeconds);
  }
  return seconds;
}

export function connectionsOf({
  variant: { nodes, delay, processes },
  use,
}: Pick<Entrant, "variant" | "use">): Parameters<typeof openFilesOf>[0] {
  return {
    nodes,
    clients: use.workload.keys,
    hasRelays: Boolean(use.workload.regions ?? delay),
    generators: use.workload.generators,
    processes,
  };
}

/** The bytes that a flooded cluster and the threads of its generators take, roughly. */
export function memoryOf({ variant, use }: Entrant): number {
  const { name, generators = 0 } = use.workload;
  const { nodes, processes = nodes } = variant;
  const ofProcess = 170;
  return (processes * ofProcess + nodes * (name === "demo" ? 30 : 230) + generators * 80) * 2 ** 20;
}

/** The memory and the open files that this machine has for clusters. */
export type Room = { readonly bytesMax: number; readonly filesMax: number };

export function readRoom(): Room {
  return { bytesMax: Math.min(totalmem(), process.constrainedMemory() || Infinity), filesMax: openFilesLimit() };
}

/** The entrants whose clusters fit in half of the memory and of the open files, next to the largest of the others. */
function stayingOf(entrants: readonly Entrant[], { hosts }: Session, room?: Room): Set<Entrant> {
  if (entrants.length === 1) return new Set(entrants);
  const staying = new Set<Entrant>();
  // Other machines run one cluster at a time.
  if (hosts !== undefined || !canSuspend) return staying;
  const { bytesMax, filesMax } = room ?? readRoom();
  const shareOf = (entrant: Entrant): number =>
    Math.max(memoryOf(entrant) / bytesMax, openFilesOf(connectionsOf(entrant)) / filesMax);
  let taken = 0;
  for (const entrant of entrants) {
    const others = entrants.filter((other) => other !== entrant && !staying.has(other));
    if (taken + shareOf(entrant) + Math.max(0, ...others.map(shareOf)) > 0.5) continue;
    staying.add(entrant);
    taken += shareOf(entrant);
  }
  // A new cluster differs from a resumed one, so both sides get the same kind.
  return new Set(
    pairsOf(entrants)
      .filter((pair) => pair.every((side) => staying.has(side)))
      .flat(),
  );
}
