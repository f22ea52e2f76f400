/** The wall clocks of simulated nodes. One at a time slips, and is corrected a little later. */
import type { Options } from "./options.ts";
import type { Random } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import type { SimNode } from "./sim-node.ts";

export type Clocks = {
  /** The right time, in milliseconds since 1970. */
  readonly time: () => number;
  readonly read: (node: SimNode) => { readonly time: number; readonly now: number };
  /** The clock that is wrong now, by how much, and the node's life when it slipped. */
  slip: { readonly node: SimNode; readonly ms: number; readonly life: number } | undefined;
  /** For each node, its last life that began with a clock a year ahead. */
  readonly startedAhead: Map<SimNode, number>;
};

const startTime = 1_800_000_000_000;
export const yearMs: number = 365 * 86_400_000;

export function rightClocks(now: Schedule["now"]): Clocks {
  const time = (): number => startTime + Math.floor(now());
  const read: Clocks["read"] = (node) => ({
    time: time() + (clocks.slip?.node === node ? clocks.slip.ms : 0),
    now: now(),
  });
  const clocks: Clocks = { time, read, slip: undefined, startedAhead: new Map() };
  return clocks;
}

type Around = {
  readonly options: Options;
  readonly schedule: Schedule;
  readonly choose: Random;
  readonly nodes: readonly SimNode[];
  readonly tell: (node: SimNode, text: string) => void;
};

export function planSlips({ options: { slipEveryMs, faultMs }, schedule, choose, nodes, tell }: Around): Clocks {
  const clocks = rightClocks(schedule.now);
  const pause = (): number => slipEveryMs * (0.1 + 0.8 * choose.next());
  const slip = (): void => {
    if (schedule.now() >= faultMs) return;
    const node = choose.pick(nodes.filter(({ peers }) => peers !== undefined));
    // Validators hold back reports that are a year ahead, but not those that are seconds ahead.
    clocks.slip = { node, ms: choose.pick([40_000, yearMs, 20_000, -15_000]), life: node.life };
    tell(node, `its clock slips by ${clocks.slip.ms} ms`);
    schedule.at(Math.min(schedule.now() + pause(), faultMs), () => {
      if (clocks.slip?.ms === yearMs && clocks.slip.life !== node.life) clocks.startedAhead.set(node, node.life);
      clocks.slip = undefined;
      tell(node, "its clock is corrected");
      schedule.after(pause(), slip);
    });
  };
  if (slipEveryMs > 0) schedule.after(pause(), slip);
  return clocks;
}
