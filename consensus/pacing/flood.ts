/**
 * Tells a leader whether more commands should share the next batch, because there is a flood. A batch costs a busy
 * cluster as much as hundreds of commands. An idle cluster loses nothing by small batches, but time by waiting.
 */

export type Flood = {
  /** Commands that arrived lately; each tick reduces it by a quarter. */
  arrived: number;
  /** The newest batch: its commands, when it was cut, and how many ticks it took until none was in flight. */
  batchCommands: number;
  cutTick: number;
  commitTicks: number;
  /** Bytes that were committed lately (pacing/link-window.ts). */
  carriedBytes: number;
};

type Batching = { readonly batchCommandsMax: number; readonly batchDelayTicks: number };

const keptEachTick = 3 / 4;
/** The part of a full batch that must have arrived lately: some 7000 commands a second with the default settings. */
const floodPart = 1 / 8;
/** A few commands are no flood, however small the batches are. */
const floodMin = 8;

export function createFlood(): Flood {
  return { arrived: 0, batchCommands: 0, cutTick: 0, commitTicks: 0, carriedBytes: 0 };
}

/** To be called at each tick. */
export function fadeArrivals(flood: Flood): void {
  flood.arrived *= keptEachTick;
}

/**
 * True if the next batch should grow, though its oldest command has waited as long as it would without a flood. If no
 * batch is in flight, two more conditions must hold: the newest batch took long, so the cluster is busy, and more
 * commands are expected than wait now. Clients with few open requests send no more until they get answers.
 *
 * A batch becomes half full within some 120 ms: if commands arrive more slowly than that, this returns false.
 */
export function shouldGrow(
  { arrived, batchCommands, commitTicks }: Flood,
  { batchCommandsMax, batchDelayTicks }: Batching,
  { commands, inFlight }: { readonly commands: number; readonly inFlight: number },
): boolean {
  if (batchDelayTicks === 0 || arrived < Math.max(floodMin, batchCommandsMax * floodPart)) return false;
  return inFlight > 0 || (commitTicks > batchDelayTicks && commands < batchCommands);
}
