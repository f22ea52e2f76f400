/**
 * The applier's statements: a validator puts its clock into the log, and the hash of its state at each checkpoint. From rules 4 on it
 * reports its clock after any other entry, with the root of the outcome tree. Under all rules it does so while a contract asks for the time.
 *
 * In    ticks of the applier's host
 * Out   `frame` to receiver: commands that are signed with the node's key; `time` to receiver, for its time gate
 * Owns  their request numbers, and the pauses between repeats
 * Rule  docs/decisions/0013-agreed-time.md, 0020-checkpoints.md
 */

import { clientIdOf } from "../../wire/commanders.ts";
import { type Configuration, type NodeId, type RequestId, textOfBytes } from "../../wire/types.ts";
import type { Post } from "../mailbox.ts";
import { ownCommand } from "../receiver/own-command.ts";
import type { TimeNews } from "../receiver/time-gate.ts";
import type { State as Applier } from "./applier-state.ts";
import { type ClockCheck, checkClock, createClockCheck, trackOffset } from "./clock-check.ts";
import { type RecentTree, recentRoot } from "./recent-tree.ts";
import type { ClockReport, Report, ReportCodec } from "./reports.ts";

/** The host ticks at each multiple of this on its clock, so that all validators' reports share a batch. */
export const statementsMs = 100;
/** How old the last statement of the time may get while a contract asks for it. */
const sayEveryMs = 5_000;
/** From rules 4 on, commands that may read `now` wait while it is older than this. It is above `sayEveryMs`, so usually none waits. */
export const timeAgeMsMax = 7_000;
/** After other entries, a validator reports at most once in each such interval of its clock. */
const reportEveryMs = 1_000;
/** While statements do not reach the log, because there is no quorum, new ones are made less and less often, down to this. */
const sayAtLeastEveryMs = 60_000;

/** The state machine's record of validators' statements. */
export type Heard = {
  readonly reportCodec: ReportCodec;
  /** The time of this validator's last report; undefined while no command can read the time. */
  readonly clockShown: (validator: number) => number | undefined;
  /** The index of its last report of its state. */
  readonly saidUpTo: (validator: number) => number;
  /** Its last report of its clock. */
  readonly reported: (validator: number) => Readonly<Record<"time" | "index", number>>;
  /** The highest index that a quorum has reported. */
  readonly timedUpTo: () => number;
  /** The agreed time. */
  readonly now: () => number;
  readonly configuration: () => Pick<Configuration, "validators" | "readOnly" | "rules">;
};

/** `heard` is the last statement of this kind that had reached the log at `saidAt`. */
type Patience = { saidAt: number; heard: number; waitMs: number };

type Config = {
  readonly self: NodeId;
  readonly applier: Pick<
    Applier,
    "checkpoints" | "comparisons" | "clients" | "tree" | "lastToReport" | "lastAsked" | "isTimeWanted" | "appliedIndex"
  >;
  readonly machine: Heard;
  /** Replaces `reportEveryMs` if it is longer, except in answer to a request. */
  readonly reportEveryMs?: number | undefined;
  /** Signs a command as this validator. */
  readonly write: (request: RequestId, payload: Uint8Array) => Uint8Array;
};

/**
 * A request for all validators' reports. Once a quorum has reported its `index`, the agreed time is no older than `sentAt`, even if
 * this node's clock is wrong. `time` is the one in the request.
 */
type Probe = { readonly sentAt: number; readonly time: number; index: number | undefined };

export type Statements = Config & {
  readonly clock: Patience;
  readonly state: Patience;
  lastRequest: number;
  /** The last command that reported the clock, and when it was last sent. */
  lastClock: { readonly frame: Uint8Array; sentAt: number } | undefined;
  /** The time of the clock when the last root was reported. */
  reportedAt: number;
  probe: Probe | undefined;
  readonly check: ClockCheck;
  /** The agreed time at the last tick, and the latest reading of this node's clock that it is known to have reached. */
  agreed: number;
  freshAt: number;
  news: TimeNews | undefined;
};

export function createStatements(config: Config): Statements {
  const patience = (): Patience => ({ saidAt: 0, heard: -1, waitMs: sayEveryMs });
  const time = {
    lastClock: undefined,
    reportedAt: Number.NEGATIVE_INFINITY,
    probe: undefined,
    agreed: 0,
    freshAt: 0,
    news: undefined,
  };
  return { ...config, ...time, check: createClockCheck(), clock: patience(), state: patience(), lastRequest: 0 };
}

/** The statements that are due. `time` is the clock that contracts see, which may be set back; `now` never goes back. */
export function tickStatements(own: Statements, time: number, now: number): readonly Post[] {
  const { self, applier, machine } = own;
  const { validators, readOnly, rules } = machine.configuration();
  const posts = rules >= 4 ? timeNews(own, time) : [];
  if ((readOnly !== "" && rules < 4) || !validators.some(({ id }) => id === self)) {
    trackOffset(own.check, { time, now, agreed: machine.now() });
    own.check.aheadMs = 0;
    return posts;
  }
  const peers = () => validators.filter(({ id }) => id !== self).map(({ id }) => machine.reported(id));
  checkClock(own.check, { time, now, agreed: machine.now(), rules, peers });
  const { heard, command } = rules >= 4 ? reportDue(own, time, rules) : clockDue(own, time);
  if (command !== undefined && isDue(own.clock, heard, now)) {
    own.lastClock = { frame: signed(own, command), sentAt: now };
    if (command.applied !== undefined) own.reportedAt = time;
    else if (rules >= 4) own.probe = probeAfter(own.probe, command, time);
    posts.push(ownCommand(own.lastClock.frame));
  } else if (
    rules >= 4 &&
    heard === own.clock.heard &&
    own.lastClock &&
    now - own.lastClock.sentAt >= Math.min(intervalOf(own), sayEveryMs)
  ) {
    // A change of the leader may have dropped it.
    own.lastClock.sentAt = now;
    posts.push(ownCommand(own.lastClock.frame));
  }
  const [checkpoint, saidUpTo] = [applier.checkpoints.own.at(-1), machine.saidUpTo(self)];
  // After a restart has corrected the state, the log refuses a second report. Other nodes still read it, which ends their disagreement.
  const isCorrected = applier.comparisons.states.differing.has(clientIdOf(self));
  if (checkpoint !== undefined && (checkpoint.index > saidUpTo || isCorrected) && isDue(own.state, saidUpTo, now))
    posts.push(ownCommand(signed(own, { kind: "state", ...checkpoint })));
  return posts;
}

/** Milliseconds until the next tick. While nothing is to be said, one a second is enough, until the applier gets mail. */
export function nextTickMs(own: Statements, time: number): number {
  const { self, applier, machine, probe, check } = own;
  const needsTime = applier.isTimeWanted || probe !== undefined || machine.clockShown(self) !== undefined;
  const hasNews = applier.lastToReport > machine.reported(self).index && isNewInterval(own, time);
  const isResting = !needsTime && check.doubt === undefined && !hasNews;
  const everyMs = isResting ? reportEveryMs : statementsMs;
  return everyMs - (time % everyMs);
}

/** Commands may wait for the answers to a request, so those are never delayed further. */
function intervalOf({ self, applier, machine, probe, reportEveryMs: everyMs = 0 }: Statements): number {
  if (everyMs <= reportEveryMs || probe !== undefined) return reportEveryMs;
  return (applier.lastAsked ?? 0) > machine.reported(self).index ? reportEveryMs : everyMs;
}

function isNewInterval(own: Statements, time: number): boolean {
  const everyMs = intervalOf(own);
  return Math.floor(time / everyMs) !== Math.floor(own.reportedAt / everyMs);
}

/** Any request that is on its way will do, also an earlier one. */
function probeAfter(before: Probe | undefined, { time }: ClockReport, sentAt: number): Probe {
  if (before === undefined || before.index !== undefined) return { sentAt, time, index: undefined };
  return { ...before, time: Math.min(before.time, time) };
}

/** `heard` is the time of this validator's last report in the log. */
type Due = { readonly heard: number; readonly command?: ClockReport | undefined };

/** Under rules before 4. */
function clockDue({ machine, self, check }: Statements, time: number): Due {
  const heard = machine.clockShown(self);
  const isOld = heard !== undefined && time - heard >= sayEveryMs;
  return { heard: heard ?? 0, command: isOld && check.doubt === undefined ? { kind: "clock", time } : undefined };
}

function reportDue(own: Statements, clock: number, rules: number): Due {
  const { self, applier, machine, probe } = own;
  const { doubt } = own.check;
  const { time: heard, index } = machine.reported(self);
  const isOld = machine.clockShown(self) !== undefined && clock - heard >= sayEveryMs;
  const isCorrected = rules >= 5 && heard > clock + reportEveryMs;
  const hasNews = (applier.lastToReport > index || isCorrected) && isNewInterval(own, clock);
  const mustAsk = probe === undefined ? applier.isTimeWanted && !isFresh(own, clock) : probe.index === undefined;
  if (doubt !== undefined) {
    // This request says nothing about the clock.
    const asks = mustAsk || (doubt.askedIndex === undefined && (isOld || hasNews));
    return { heard, command: asks ? { kind: "clock", time: heard + 1 } : undefined };
  }
  // The log takes only a later time in a request, and under rules 4 in any report.
  const time = isCorrected ? Math.max(clock, 0) : Math.max(Math.min(clock, machine.reportCodec.timeMax), heard + 1);
  if (mustAsk && !isCorrected) return { heard, command: { kind: "clock", time } };
  const applied = isOld || hasNews ? appliedIn(applier.tree, applier.appliedIndex) : undefined;
  return { heard, command: applied && { kind: "clock", time, applied } };
}

function appliedIn(tree: RecentTree | undefined, index: number): ClockReport["applied"] {
  const root = tree && recentRoot(tree, index);
  return root && { index, root: textOfBytes(root) };
}

function isFresh({ freshAt }: Statements, time: number): boolean {
  return time < freshAt + timeAgeMsMax;
}

/** Tells the receiver how fresh the agreed time is, if that has changed. */
function timeNews(own: Statements, time: number): Post[] {
  const { self, applier, machine, probe } = own;
  const agreed = machine.now();
  const heard = machine.reported(self).time;
  // A clock that is behind the others, or was set back, must not take the time for fresh any longer than they do.
  own.freshAt = Math.min(agreed > own.agreed ? Math.max(own.freshAt, agreed) : own.freshAt, time);
  own.agreed = agreed;
  if (probe !== undefined && probe.index === undefined && heard >= probe.time) {
    // A request that holds the clock back has an old time, so a report from before a restart may be what has passed it.
    if (heard > probe.time && heard < probe.sentAt) own.probe = undefined;
    else probe.index = applier.lastToReport;
    if (own.check.doubt !== undefined) own.check.doubt.askedIndex ??= probe.index;
  }
  if (probe?.index !== undefined && machine.timedUpTo() >= probe.index) {
    own.freshAt = Math.max(own.freshAt, Math.min(probe.sentAt, time));
    own.probe = undefined;
  }
  const [freshUntil, isAsked] = [own.freshAt + timeAgeMsMax, machine.clockShown(self) !== undefined];
  if (freshUntil === own.news?.freshUntil && isAsked === own.news.isAsked) return [];
  own.news = { kind: "time", freshUntil, isAsked };
  // The receiver asks again if it still holds commands after this news.
  applier.isTimeWanted = false;
  return [{ to: "receiver", mail: own.news }];
}

function signed(own: Statements, command: Report): Uint8Array {
  // Numbers continue from the log, not from the clock: after a clock was set back, its numbers would be refused.
  own.lastRequest = Math.max(own.lastRequest, own.applier.clients.get(clientIdOf(own.self))?.window.highest ?? 0);
  return own.write(++own.lastRequest as RequestId, own.machine.reportCodec.encode(command));
}

function isDue(patience: Patience, heard: number, now: number): boolean {
  const isRepeat = heard === patience.heard;
  if (isRepeat && now - patience.saidAt < patience.waitMs) return false;
  patience.waitMs = isRepeat ? Math.min(2 * patience.waitMs, sayAtLeastEveryMs) : sayEveryMs;
  patience.saidAt = now;
  patience.heard = heard;
  return true;
}
