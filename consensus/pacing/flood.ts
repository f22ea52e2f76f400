/**
 * Tells a leader whether more commands should share the next batch, because there is a flood. A batch costs a busy
 * cluster as much as hundreds of commands. An idle cluster loses nothing by small batches, but time by waiting.
 */
import { crowdMin } from "./crowd.ts";

export type Flood = {
  /** Commands that arrived lately; each tick reduces it by a quarter. */
  arrived: number;
  /** The newest batch: its commands, when it was cut, and how many ticks it took until none was in flight. */
  batchCommands: number;
  cutTick: number;
  commitTicks: number;
  /** The most clients that waited for a recent batch, and the longest commit; each batch reduces both by a quarter. */
  burstClients: number;
  burstTicks: number;
  /** Bytes that were committed lately (pacing/link-window.ts). */
  carriedBytes: number;
};

type Batching = { readonly batchCommandsMax: number; readonly batchDelayTicks: number };

const keptEachTick = 3 / 4;
/** The part of a full batch that must have arrived lately: some 7000 commands a second with the default settings. */
const floodPart = 1 / 8;
/** A few commands are no flood, however small the batches are. */
const floodMin = 8;
const keptEachBatch = 3 / 4;
/** After so many batch delays without a batch, the clients of a burst count as gone. */
const burstDelaysMax = 10;

export function createFlood(): Flood {
  return { arrived: 0, batchCommands: 0, cutTick: 0, commitTicks: 0, burstClients: 0, burstTicks: 0, carriedBytes: 0 };
}

type Cut = { readonly tick: number; readonly commands: number; readonly clients: number };

export function recordCut(flood: Flood, { batchDelayTicks }: Batching, { tick, commands, clients }: Cut): void {
  const kept = isRecent(flood, batchDelayTicks, tick) ? keptEachBatch : 0;
  flood.burstClients = Math.max(clients, flood.burstClients * kept);
  flood.burstTicks *= kept;
  flood.batchCommands = commands;
  flood.cutTick = tick;
}

/** To be called when the last batch in flight is committed. */
export function recordCommit(flood: Flood, tick: number): void {
  flood.commitTicks = tick - flood.cutTick;
  flood.burstTicks = Math.max(flood.burstTicks, flood.commitTicks);
}

function isRecent({ cutTick }: Flood, batchDelayTicks: number, tick: number): boolean {
  return tick - cutTick < burstDelaysMax * batchDelayTicks;
}

/**
 * True if so many waiting clients are probably the first of a burst. Clients that get their answers together send their next
 * commands together, and a batch for the first of them would delay the rest. It is false where batches commit within
 * half of the wait.
 */
export function expectsBurst(flood: Flood, { batchDelayTicks }: Batching, tick: number, clients: number): boolean {
  const { burstClients, burstTicks } = flood;
  if (burstClients < crowdMin || clients >= burstClients) return false;
  return burstTicks * 2 > batchDelayTicks && isRecent(flood, batchDelayTicks, tick);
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
