/**
 * Estimates what a client's command costs the cluster: work for the state machine, bytes, room while it waits. Only
 * turns, batches and admission depend on it, never an outcome, so nodes may estimate differently.
 */
import { changersFrom } from "../../wire/commanders.ts";

/** Estimates how many microseconds the state machine takes for the command whose payload is [start, end) of `data`. */
export type ExpectedWork = (data: Uint8Array, start: number, end: number) => number;

/**
 * Processor time of any command outside the state machine, for its signature, its hashes and its place in the log, in
 * microseconds.
 */
const ownWork = 25;
/** With less, a client would get two of the largest commands into one turn, and its next ones would wait twice as long. */
const workPerByte = 0.02;

/** The microseconds that a node spends on these commands outside the state machine. */
export function processorWorkOf(count: number, bytes: number): number {
  return ownWork * count + workPerByte * bytes;
}

/** Cost of a command for its client's turn, in microseconds of a node's time. */
export function turnCostOf(bytes: number, work: number): number {
  return processorWorkOf(1, bytes) + work;
}

/**
 * The microseconds that an application declares for a command of this client. They add to paced work, but not to the expected work that
 * followers enforce: nodes learn of a new version at different times.
 */
export function declaredWorkOf({ declaredWork }: { readonly declaredWork: number }, client: number): number {
  return client < changersFrom ? declaredWork : 0;
}

const roomBytes = 4096;
const roomWork = 250;

/**
 * Room that a command takes while it waits for its place in the log. A small and cheap command takes 1; more bytes or
 * more work take more. This bounds memory, and the time until all waiting commands are done.
 */
export function roomOf(bytes: number, work: number): number {
  return 1 + Math.floor(bytes / roomBytes) + Math.floor(work / roomWork);
}
