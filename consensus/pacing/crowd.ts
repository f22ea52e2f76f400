/**
 * Tells a leader whether the next batch should wait for more commands. Clients send further commands when they get answers, so commands
 * circulate in groups, one for each batch. Two groups keep both nodes and clients busy, and more only add the cost of their batches.
 * Waiting costs throughput wherever a processor is idle meanwhile, so it is done only on a saturated machine.
 */

export type Crowd = {
  /** Since `sinceTick`: the clients that had a command in a batch, and the most commands that waited or were uncommitted at once. */
  clients: Set<number>;
  peak: number;
  sinceTick: number;
  /** The number of commands that circulate at least: the larger of those two figures in the period before. */
  size: number;
  /** The number of commands in the newest batch, and in the one before it. */
  lastBatch: number;
  earlierBatch: number;
  /** This node's processors were hardly idle lately. */
  isSaturated: boolean;
};

/** A smaller crowd is not worth a wait. */
export const crowdMin = 32;
/** The longest wait, in batch delays: as long as a batch waits behind three others. */
export const crowdDelaysMax = 3;
/** The period of counting, in batch delays. */
const periodDelays = 10;

export function createCrowd(): Crowd {
  return { clients: new Set(), peak: 0, sinceTick: 0, size: 0, lastBatch: 0, earlierBatch: 0, isSaturated: false };
}

/** To be called for each new batch, with the client of each command, and the number of all commands that wait or are uncommitted. */
export function addToCrowd(crowd: Crowd, ofCommands: Uint32Array, open: number): void {
  let last: number | undefined;
  for (const client of ofCommands) {
    if (client !== last) crowd.clients.add(client);
    last = client;
  }
  crowd.peak = Math.max(crowd.peak, open);
  crowd.earlierBatch = crowd.lastBatch;
  crowd.lastBatch = ofCommands.length;
}

/** To be called at each tick. */
export function countCrowd(crowd: Crowd, tick: number, batchDelayTicks: number): void {
  if (tick - crowd.sinceTick < periodDelays * batchDelayTicks) return;
  crowd.sinceTick = tick;
  crowd.size = Math.max(crowd.clients.size, crowd.peak);
  crowd.peak = 0;
  if (crowd.clients.size > 0) crowd.clients = new Set();
}

/** True if a batch with so many commands should wait for more. */
export function awaitsMore({ isSaturated, size, lastBatch, earlierBatch }: Crowd, commands: number): boolean {
  // At most twice the smaller of two batches: a single burst, or a crowd that has left, must not delay lone commands.
  const wanted = Math.min(size / 2, 2 * lastBatch, 2 * earlierBatch);
  return isSaturated && 2 * wanted >= crowdMin && commands < wanted;
}
