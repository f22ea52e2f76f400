/**
 * Limits answers that are much larger than their questions: a NACK or a SYNC request has a hundred bytes, an answer up
 * to a frame of log. Each answer uses up a part of the peer's share, and the next question has to wait for it.
 * Source: docs/internals/catching-up.md.
 */
import { commandsPerMessageMax, partBytesMax } from "../wire/limits.ts";
import type { NodeId, SyncRequest } from "../wire/types.ts";
import { windowBytes } from "./pacing/link-window.ts";
import type { State } from "./state.ts";

/**
 * Entries that a peer may request in half a heartbeat: a quarter of what a node can read from its disk and send in that
 * time.
 */
const entriesPerHalf = 1024;

/** A full answer of small commands fits. */
export const answerBytesMin: number = 512 * 1024;

/**
 * The size of an answer with entries. One that takes seconds on a narrow link looks lost, so the peer would ask all others for the same
 * entries. The link window tells how much links have lately carried in a part of an election timeout.
 */
export function answerBytesMax(state: State): number {
  return Math.min(partBytesMax, Math.max(answerBytesMin, windowBytes(state)));
}

/** True if a peer may get a long answer now. It may be up to a heartbeat ahead of its share. */
export function mayAnswer({ servedTick, tick, config }: State, node: NodeId): boolean {
  return (servedTick.get(node) ?? 0) <= tick + config.heartbeatTicks;
}

/**
 * Charges a peer for an answer with this number of entries, at most one message of them. The answer to a NACK counts as
 * a heartbeat.
 */
export function chargeAnswer(
  { servedTick, tick, config }: State,
  node: NodeId,
  entries: number = 2 * entriesPerHalf,
): void {
  const halves = Math.max(1, Math.min(entries, commandsPerMessageMax) / entriesPerHalf);
  servedTick.set(node, Math.max(servedTick.get(node) ?? 0, tick) + (halves * config.heartbeatTicks) / 2);
}

/** Keeps a question that came too early; it replaces an earlier one of the same peer. */
export function holdQuestion(state: State, question: SyncRequest): void {
  state.heldQuestions = new Map(state.heldQuestions).set(question.node, question);
}

/** Removes and returns the held questions that may be answered now. */
export function removeDueQuestions(state: State): SyncRequest[] {
  if (state.heldQuestions.size === 0) return [];
  const held = [...state.heldQuestions.values()];
  const due = held.filter(({ node }) => mayAnswer(state, node));
  if (due.length > 0)
    state.heldQuestions = new Map(held.filter((one) => !due.includes(one)).map((one) => [one.node, one]));
  return due;
}
