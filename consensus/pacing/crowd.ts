/**
 * Tells a leader whether the next batch should wait for more clients. Clients that wait for their answers circulate in groups, one for
 * each batch. Two groups keep both nodes and clients busy, and more only add the cost of their batches. Waiting costs throughput wherever
 * a processor is idle meanwhile, so it is done only on a saturated machine.
 */

export type Crowd = {
  /** The clients that had a command in a batch since `sinceTick`. */
  clients: Set<number>;
  sinceTick: number;
  /** Their number in the period before. */
  size: number;
  /** This node's processors were hardly idle lately. */
  isSaturated: boolean;
};

/** Fewer clients are not worth a wait. */
export const crowdMin = 32;
/** The longest wait, in batch delays: as long as a batch waits behind three others. */
export const crowdDelaysMax = 3;
/** The period in which clients are counted, in batch delays. */
const periodDelays = 10;

export function createCrowd(): Crowd {
  return { clients: new Set(), sinceTick: 0, size: 0, isSaturated: false };
}

/** To be called with the client of each command in a new batch. */
export function addToCrowd({ clients }: Crowd, ofCommands: Iterable<number>): void {
  let last: number | undefined;
  for (const client of ofCommands) {
    if (client !== last) clients.add(client);
    last = client;
  }
}

/** To be called at each tick. */
export function countCrowd(crowd: Crowd, tick: number, batchDelayTicks: number): void {
  if (tick - crowd.sinceTick < periodDelays * batchDelayTicks) return;
  crowd.sinceTick = tick;
  crowd.size = crowd.clients.size;
  if (crowd.size > 0) crowd.clients = new Set();
}

/** True if a batch with so many waiting clients should wait for more. */
export function awaitsMore(crowd: Crowd, clients: number): boolean {
  return crowd.isSaturated && crowd.size >= crowdMin && 2 * clients < crowd.size;
}
