/**
 * Holding back votes that nobody needs. A quorum suffices for each certificate: the leader and the validators that follow
 * it in the configuration. The others are spare. They keep their votes back, and write entries together with the proof of
 * their commit. If that does not come soon, they vote like the others, for a while.
 *
 * This saves work where nodes share processors: there, votes that are not needed delay those that are.
 * Source: docs/internals/consensus.md, Spare validators.
 */
import type { Digest, LogIndex, NodeId } from "../wire/types.ts";
import type { State } from "./state.ts";
import { lastIndex } from "./tail.ts";

export type Spare = {
  /** Since when entries wait for their commit without the votes of spare validators; undefined if none do. */
  sinceTick: number | undefined;
  /** Where the leader's last entries end, if this node holds back its vote on them. Its log may go on with older ones. */
  held: { readonly index: LogIndex; readonly hash: Digest } | undefined;
  /** All validators vote on entries up to this index, and on how many more the next time that all votes are needed. */
  votesUpTo: LogIndex;
  span: number;
};

/** With more uncommitted entries, all validators vote: then a commit takes long for other reasons. */
const fewEntries = 16;
/** After all votes were needed, all validators vote on so many entries; on twice as many each further time. */
const spanMin = 8;
const spanMax = 4096;

export function createSpare(): Spare {
  return { sinceTick: undefined, held: undefined, votesUpTo: 0 as LogIndex, span: spanMin };
}

/** The validators that now hold back their votes, as far as this node knows. */
export function sparesOf(state: State): readonly NodeId[] {
  const { validators, quorum } = state;
  if (quorum === validators.length || !isCalm(state)) return none;
  return validators.filter((node) => distanceOf(state, node) >= quorum);
}

const none: readonly NodeId[] = [];

/** True if this node should hold back its votes on the entries that its leader now sends. */
export function isSpare(state: State): boolean {
  return isCalm(state) && distanceOf(state, state.config.self) >= state.quorum;
}

/** True if this node's answers to clients may wait: the leader and the next f validators answer at once. */
export function mayAnswerLate(state: State): boolean {
  return isCalm(state) && distanceOf(state, state.config.self) > state.faulty;
}

/** True if few entries are uncommitted, and a quorum has committed the last ones quickly. */
function isCalm({ config, role, spare, tail }: State): boolean {
  if (config.holdsBack !== true || role.kind === "candidate") return false;
  if (role.kind === "follower" && role.leader === undefined) return false;
  return lastIndex(tail) - tail.base <= fewEntries && lastIndex(tail) > spare.votesUpTo;
}

/** How many places a validator comes after the leader, in the order of the configuration. */
function distanceOf({ validators, role, config }: State, node: NodeId): number {
  const leader = role.kind === "follower" && role.leader !== undefined ? role.leader : config.self;
  return (validators.indexOf(node) - validators.indexOf(leader) + validators.length) % validators.length;
}

/** Entries were proposed or acknowledged, or this node holds back its votes on them. */
export function expectCommit(state: State): void {
  if (isCalm(state)) state.spare.sinceTick ??= state.tick;
  else state.spare.sinceTick = undefined;
}

/** True if this node's votes are held back now. */
export function isHoldingBack(state: State): boolean {
  return state.spare.sinceTick !== undefined && isSpare(state);
}

/** Entries were committed. */
export function onProgress({ spare, tail, tick }: State): void {
  if (spare.sinceTick === undefined) return;
  spare.sinceTick = lastIndex(tail) > tail.base ? tick : undefined;
  spare.span = Math.max(spanMin, spare.span / 2);
}

/** True if entries have waited for half a heartbeat: from now on, for a while, all validators vote. */
export function endPatience({ config, spare, tail, tick }: State): boolean {
  const patience = Math.floor(config.heartbeatTicks / 2);
  if (spare.sinceTick === undefined || tick - spare.sinceTick < patience) return false;
  spare.sinceTick = undefined;
  spare.votesUpTo = (lastIndex(tail) + spare.span) as LogIndex;
  spare.span = Math.min(2 * spare.span, spanMax);
  return true;
}
