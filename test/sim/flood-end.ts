/** Ends a flood with the death of f nodes. The others then need each other, also the one whose link is slow. */
import { bytesOf, partsBetween } from "../../consensus/tail.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { LogIndex } from "../../wire/types.ts";
import { type NodeLinks, sharedMs } from "./node-links.ts";
import type { Options } from "./options.ts";
import { announceEnd } from "./process-ends.ts";
import { type Random, shuffled } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import { crash, type SimNode } from "./sim-node.ts";

type Around = {
  readonly options: Options;
  readonly nodes: readonly SimNode[];
  readonly links: NodeLinks;
  readonly schedule: Schedule;
  readonly choose: Random;
  readonly tell: (text: string) => void;
};

/** In three runs of four, the leader is among the dead. Returns the survivors. */
export function killNodes({ options, nodes, links, schedule, choose, tell }: Around): SimNode[] {
  const leads = ({ actors }: SimNode): boolean => actors?.consensus.core.role.kind === "leader";
  const leaderFirst = shuffled(choose, nodes).sort((a, b) => Number(leads(b)) - Number(leads(a)));
  const order = choose.chance(0.25) ? leaderFirst.toReversed() : leaderFirst;
  const faulty = faultyMax(options.nodes);
  const survivors = order.slice(faulty);
  for (const node of order.slice(0, faulty)) {
    tell(`n${node.id} dies`);
    node.disk.crash(node.actors?.log.writes ?? [], choose);
    crash(node);
    links.unplug(node.slot);
    if (choose.chance(options.processEnds)) announceEnd(schedule, node, survivors, () => options.distanceMs);
  }
  return survivors;
}

/** The time for elections after the deaths. The present term may fail, and one more for each dead node and for the slow one. */
export function electionsMsMax({ options, links }: Around): number {
  const terms = 1 + faultyMax(options.nodes) + (links.slowSlot === undefined ? 0 : 1);
  return terms * options.electionTicksMax * options.tickMs;
}

/** Each survivor needs the entries that it has not committed, and a new command. These cross an uplink and a downlink. */
export function transferMsMax({ options }: Around, survivors: readonly SimNode[]): number {
  const first = (Math.min(...survivors.map(({ disk }) => disk.commitIndex())) + 1) as LogIndex;
  const lacking = survivors.map(({ disk }) =>
    bytesOf(partsBetween(disk.segments(), first, disk.lastIndex() as LogIndex)),
  );
  return Math.ceil(2 * sharedMs(options, options.linkBitsPerSecond, Math.max(...lacking) + options.commandBytes));
}
