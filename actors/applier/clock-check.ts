/**
 * Decides whether a validator may report its clock. The agreed time never falls, so clocks that are far ahead can do lasting harm.
 *
 * A clock that is far ahead of the agreed time is usually right, and the log was idle. It is in doubt after a start, after a jump, and
 * when the agreed time moves without reaching it. The validator then lets its peers report first.
 *
 * Rule  docs/decisions/0013-agreed-time.md, Wrong clocks
 */
import { faultyMax } from "../../wire/quorum.ts";

/** Far more than synchronised clocks differ, and than a report takes to commit. */
export const farAheadMs = 60_000;
/** Peers that are silent for so long have doubts too, as after a start of all nodes: some have to go first. */
const silenceMs = 2_000;
/** The same for a clock that is probably wrong. The host of all validators may have been suspended. */
const longSilenceMs = 30_000;
/** Rules before 4 have no requests for reports, so a validator waits for two of the regular ones. */
const regularMs = 10_000;
/** After an idle time, the first report moves the agreed time by up to this much: to another of the old reports. */
const oldReportsMs = 10_000;

type Doubt = {
  readonly since: number;
  /** Of the clock that is in doubt. */
  readonly offset: number;
  /** True after a jump, and once peers have reported much earlier times. */
  isWrong: boolean;
  /** The log index of the request for the peers' reports, once it has one. */
  askedIndex: number | undefined;
  silentSince: number | undefined;
};

export type ClockCheck = {
  /** The wall clock less the monotonic one, when it was last plausible. */
  offset: number | undefined;
  /** The agreed time when peers last confirmed the clock, or had their time to; 0 before that. */
  trustedAt: number;
  agreed: number;
  doubt: Doubt | undefined;
  /** How far the clock is ahead while it counts as wrong; otherwise 0. */
  aheadMs: number;
};

export type ClockFacts = {
  /** The wall clock, the monotonic one, and the agreed time, in milliseconds. */
  readonly time: number;
  readonly now: number;
  readonly agreed: number;
  readonly rules: number;
  /** The newest report of each other validator. */
  readonly peers: () => readonly { readonly time: number; readonly index: number }[];
};

export function createClockCheck(): ClockCheck {
  return { offset: undefined, trustedAt: 0, agreed: 0, doubt: undefined, aheadMs: 0 };
}

/** To be called at each tick of a node that may not report, so that it can recognise an earlier jump once it may. */
export function trackOffset(check: ClockCheck, { time, now, agreed }: Omit<ClockFacts, "rules" | "peers">): void {
  // A clock that is far behind does no harm, and its correction is no jump.
  if (time < agreed - farAheadMs) return;
  if (check.offset === undefined || time <= agreed + farAheadMs) check.offset = time - now;
}

/** To be called at each tick. Afterwards the clock may be reported unless there is a `doubt`. */
export function checkClock(check: ClockCheck, facts: ClockFacts): void {
  const { time, now, agreed } = facts;
  const hasMoved = agreed > check.agreed;
  check.agreed = agreed;
  trackOffset(check, facts);
  const jumpMs = time - now - (check.offset ?? time - now);
  // A clock that was set back is judged again.
  if (check.doubt !== undefined && time - now < check.doubt.offset - farAheadMs) check.doubt = undefined;
  const hasJumped = jumpMs > farAheadMs;
  const isPlausible = !hasJumped && agreed <= check.trustedAt + oldReportsMs;
  if (Math.abs(time - agreed) <= farAheadMs) trust(check, facts);
  else if (time < agreed || isPlausible) check.doubt = undefined;
  else {
    check.doubt ??= { since: now, offset: time - now, isWrong: false, askedIndex: undefined, silentSince: undefined };
    check.doubt.isWrong ||= hasJumped;
    if (mustGoFirst(check.doubt, facts, hasJumped, hasMoved)) trust(check, facts);
  }
  check.aheadMs = check.doubt?.isWrong ? Math.round(hasJumped ? jumpMs : time - agreed) : 0;
}

function trust(check: ClockCheck, { time, now, agreed }: ClockFacts): void {
  check.offset = time - now;
  check.trustedAt = agreed;
  check.doubt = undefined;
}

function mustGoFirst(
  doubt: Doubt,
  { time, now, rules, peers }: ClockFacts,
  hasJumped: boolean,
  hasMoved: boolean,
): boolean {
  const reports = peers();
  const faulty = faultyMax(reports.length + 1);
  // Where one clock decides the time, only a peer or the operator can confirm a jump.
  if (hasJumped && faulty === 0) return false;
  if (reports.length === 0) return true;
  const { askedIndex = Number.POSITIVE_INFINITY } = doubt;
  const behind = reports.filter((report) => report.index >= askedIndex && report.time < time - farAheadMs);
  const isRefuted = rules >= 4 ? behind.length > faulty : hasMoved;
  if (isRefuted && (rules >= 4 || now - doubt.since > regularMs)) doubt.isWrong = true;
  if (isRefuted || (rules >= 4 && doubt.askedIndex === undefined)) doubt.silentSince = undefined;
  doubt.silentSince ??= now;
  return now - doubt.silentSince >= (doubt.isWrong ? longSilenceMs : rules >= 4 ? silenceMs : regularMs);
}
