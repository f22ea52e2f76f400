/**
 * Decides when the client knows the members well enough to replace a name by a key. Nodes send each change unasked, but an open
 * connection does not show that the client has read it: the process may have been busy or suspended, or the link silent. So the client
 * asks for the index of the configuration in force, and uses the answer for a short time, as with a lease.
 *
 * Rule  a call uses only the answer to a question that was sent less than `leaseMs` before the call began, or later
 * Rule  at most one question is under way, so slow validators get no more of them
 * Rule  docs/internals/requests.md, Queries
 */
import { whyUnchangeable } from "../../wire/configuration.ts";
import { askEach, type ConfigurationPoller } from "../../wire/configuration-poll.ts";
import { decodeMembersIndex, membersQuestion } from "../../wire/members-question.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { NodeId } from "../../wire/types.ts";
import type { Effect } from "./protocol.ts";
import { addQueryFirst, createQuery, type Query } from "./queries.ts";
import type { State } from "./state.ts";

/** The manual promises a second. The rest allows for clocks that run at different rates. */
export const leaseMs = 950;
/** A call asks ahead once the last question is this old, so that a busy caller does not wait. */
export const renewMs = 600;
/** A node keeps only the newest request of a client, so another process with the same key can displace this one's. */
const askAgainMs = 1000;

type Question = {
  /** Counts from 1. */
  readonly number: number;
  readonly query: Query;
  readonly sentAt: number;
  /** The same by the wall clock, in milliseconds: the monotonic clock stands still while the machine sleeps. */
  readonly sentAtWall: number;
  /** The index of the configuration, once the validators have answered. */
  index: number | undefined;
};

/** The host's token for a call that waits. */
export type MembersWait = object;

export type MemberCheck = {
  /** The last question whose answer the client has, with the proofs of all changes up to that index. */
  settled: Question | undefined;
  open: Question | undefined;
  /** In the order of the calls, each with the number of the first question that it may use. */
  readonly waiting: { readonly wait: MembersWait; readonly number: number }[];
};

export function createMemberCheck(): MemberCheck {
  return { settled: undefined, open: undefined, waiting: [] };
}

/** A call with a name begins. */
export function addMembersWait(state: State, wait: MembersWait, now: number): void {
  const { memberCheck: check, poller, queries } = state;
  if (poller === undefined || queries === undefined || whyUnchangeable(poller.newest.configuration) !== undefined) {
    state.emit({ kind: "membersKnown", wait });
    return;
  }
  const { settled, open } = check;
  const wallMs = queries.numbering.clockMicros() / 1000;
  const ageOf = (question: Question | undefined): number =>
    question === undefined ? Infinity : Math.max(now - question.sentAt, wallMs - question.sentAtWall);
  const usable = [settled, open].find((question) => ageOf(question) < leaseMs);
  check.waiting.push({ wait, number: usable?.number ?? lastNumberOf(check) + 1 });
  if (open === undefined && ageOf(settled) >= renewMs) ask(state, now);
}

/** Keeps the answer to the open question. False for any other effect, which is the host's. */
export function keepMembersAnswer({ open }: MemberCheck, effect: Effect): boolean {
  if (effect.kind !== "answered" || open === undefined || effect.query !== open.query) return false;
  open.index = decodeMembersIndex(effect.answer.outcome) ?? 0;
  return true;
}

/** To be called after each event: lets calls go on, and asks for what the others still lack. */
export function continueMemberCheck(state: State, now: number): void {
  const { memberCheck: check, poller } = state;
  const { waiting } = check;
  const index = check.open?.index;
  if (poller === undefined || (waiting.length === 0 && index === undefined)) return;
  const lacksProofs = index !== undefined && poller.newest.configuration.index < index;
  if (index !== undefined && !lacksProofs) {
    check.settled = check.open;
    check.open = undefined;
  }
  const hasReports = hasEnoughReports(state, poller);
  if (lacksProofs || !hasReports) askEach(poller, askAgainMs, now);
  if (!hasReports) return;
  const settledNumber = check.settled?.number ?? 0;
  const firstUnserved = waiting.findIndex(({ number }) => number > settledNumber);
  for (const { wait } of waiting.splice(0, firstUnserved < 0 ? waiting.length : firstUnserved))
    state.emit({ kind: "membersKnown", wait });
  if (waiting.length > 0 && check.open === undefined) ask(state, now);
}

function lastNumberOf({ settled, open }: MemberCheck): number {
  return (open ?? settled)?.number ?? 0;
}

/** A current query, so that it misses no change that was answered before. */
function ask({ memberCheck: check, queries }: State, now: number): void {
  if (queries === undefined) throw new Error("assert: only a client with a key waits for the members");
  const query = createQuery(membersQuestion, 0, false, true);
  const sentAtWall = queries.numbering.clockMicros() / 1000;
  check.open = { number: lastNumberOf(check) + 1, query, sentAt: now, sentAtWall, index: undefined };
  addQueryFirst(queries, query);
}

/**
 * True if enough validators have shown their proofs on their present connection: n-f, or else all that are connected and at least f+1.
 * A change that was forged with the keys of removed validators then meets the true one.
 */
function hasEnoughReports({ validators, preference, grace }: State, poller: ConfigurationPoller): boolean {
  const connected = [...validators.keys()].filter((node) => preference.connected.has(node));
  const hasShownAll = (node: NodeId): boolean =>
    poller.answered.has(node) && (poller.reports.get(node)?.configurationIndex ?? 0) <= poller.newest.origin.index;
  const count = connected.filter(hasShownAll).length;
  const faulty = faultyMax(validators.size);
  return count >= validators.size - faulty || (grace === "over" && count === connected.length && count > faulty);
}
