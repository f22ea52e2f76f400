/**
 * Decides which followers get a batch in parts, and how long a follower waits for the parts of others. A leader that sent each follower a
 * copy would fill its own link, while theirs stay idle. Source: docs/internals/consensus.md, Large batches in parts.
 */
import { partOverheadBytes, partsNeeded } from "../wire/parts.ts";
import type { NodeId } from "../wire/types.ts";
import { behind } from "./followers.ts";
import { willPass } from "./passing.ts";
import type { Leader, State } from "./state.ts";
import { exchangesCertificates } from "./votes.ts";

/** Parts cost a message for each pair of followers. They have to spare the leader's link this much: 26 ms at 10 Mbit/s. */
const savedBytesMin: number = 32 * 1024;

/** How the leader's next batch travels, if it is large. */
export type Routes = {
  /** The followers that get a part, and forward it to each other. */
  readonly holders: readonly NodeId[];
  /** How many copies of it the leader's link carries, and how many it would carry without parts. */
  readonly copies: number;
  readonly wholeCopies: number;
};

/**
 * A follower needs links to a quorum to get enough parts, just as it does to make a certificate. So one that gets certificates from the
 * leader gets whole AEs too. If the others are too few to rebuild a batch, all get it whole.
 */
export function routesOf(state: State, role: Leader): Routes {
  const { validators, greetings, config } = state;
  const farBehind = behind(state, role);
  const reached = validators.filter((node) => node !== config.self && greetings.get(node) && !farBehind.includes(node));
  const holders = reached.filter((node) => !exchangesCertificates(state, node) && !willPass(role, node));
  const needed = partsNeeded(validators.length);
  const whole = { holders: [], copies: reached.length, wholeCopies: reached.length };
  if (holders.length < needed || !isWorthCutting(state, role, holders.length, config.batchBytesMax)) return whole;
  return { ...whole, holders, copies: reached.length - holders.length + holders.length / needed };
}

/** True if a batch with so many bytes of commands goes in parts. Where the leader's link has room, parts would only cost a hop. */
export function isWorthCutting(state: State, { linkLoad }: Leader, holders: number, bytes: number): boolean {
  const savedMin = state.config.savedBytesMin ?? (linkLoad.isFull ? savedBytesMin : Number.POSITIVE_INFINITY);
  return holders > 0 && savedBytes(state, holders, bytes) >= savedMin;
}

/** True if a batch could go in parts. Smaller ones say little about the link. */
export function isLargeBatch(state: State, bytes: number): boolean {
  return savedBytes(state, state.validators.length - 1, bytes) >= savedBytesMin;
}

function savedBytes({ validators }: State, holders: number, bytes: number): number {
  return holders * (bytes - bytes / partsNeeded(validators.length) - partOverheadBytes);
}

/** The peers to which this node may forward its parts: those that have greeted it, and are still connected. */
export function readersOfParts({ greetings }: State): NodeId[] {
  return [...greetings].filter(([, greeting]) => greeting !== undefined).map(([node]) => node);
}

/**
 * How long a follower waits for the parts of a batch, from the arrival of its own. The link window lets a whole round take half an
 * election timeout, so a shorter wait would take full links for broken ones, and cause whole copies. The rest of the timeout is for those.
 * Further parts do not renew the wait, since liars could time theirs to use up the whole timeout.
 */
export function partsWaitTicks({ config }: State): number {
  return Math.ceil(config.electionTimeoutTicksMin / 3);
}
