/**
 * Compares everything that anyone was told with the audited log.
 *
 * Rule  this folder imports nothing of client/, sdk/ or gateway/, not even indirectly
 */
import type { Kind, Observation, Of, Recorded } from "../observations.ts";
import type { LogEntry } from "./audited-log.ts";
import { checkPosted, checkStatement } from "./books.ts";
import { commandDiffers, differs, type Flaw, outcomeDiffers } from "./compare.ts";
import { checkEntry, checkFollow, checkGone, type Feed } from "./feeds.ts";
import { checkError, checkResult, checkSend, flawsOfCounts, type Order } from "./payments.ts";
import { replay, type Truth } from "./replay.ts";
import { checkBalance, checkExport, checkMirror, checkRows } from "./states.ts";
import { timeDiffers } from "./times.ts";

export type Checking = {
  readonly truth: Truth;
  /** The highest index that anyone has been told so far. */
  known: number;
  readonly orders: Map<string, Order>;
  /** The order that got the result at each index. */
  readonly owners: Map<number, string>;
  readonly feeds: Map<string, Feed>;
  /** The time that anyone has been told for each index. */
  readonly times: Map<number, number>;
  readonly mirrorGaps: readonly Of<"mirrorGap">[];
};

const checks: { readonly [K in Kind]: (checking: Checking, observation: Of<K>) => Flaw } = {
  send: checkSend,
  result: checkResult,
  error: checkError,
  balance: checkBalance,
  rows: checkRows,
  export: checkExport,
  mirror: checkMirror,
  mirrorGap: () => undefined,
  follow: checkFollow,
  entry: checkEntry,
  gone: checkGone,
  receipt: ({ truth }, { index, outcome }) =>
    differs("the receipt's index", outcome.index, index) ?? outcomeDiffers(truth, outcome),
  pastReceipt: (checking, { index, outcome }) =>
    differs("the receipt's index", outcome.index, index) ??
    outcomeDiffers(checking.truth, outcome) ??
    timeDiffers(checking, index, outcome.time ?? "missing"),
  proof: ({ truth }, { index, outcome }) =>
    differs("the proof's index", outcome.index, index) ?? commandDiffers(truth, outcome),
  posted: checkPosted,
  statement: checkStatement,
  defect: (_, { text }) => text,
};

/** `history` is in the order of time. Returns a line for each false statement. */
export function flawsOf(log: readonly LogEntry[], history: readonly Recorded[]): string[] {
  const checking: Checking = {
    truth: replay(log),
    known: 0,
    orders: new Map(),
    owners: new Map(),
    feeds: new Map(),
    times: new Map(),
    mirrorGaps: history.filter((one) => one.kind === "mirrorGap"),
  };
  const flaws: string[] = [];
  for (const one of history) {
    const flaw = check(checking, one.kind, one);
    if (flaw === undefined) checking.known = Math.max(checking.known, indexIn(one));
    else flaws.push(`${one.by}, ${one.kind} via ${one.via} at ${one.atUs}: ${flaw}`);
  }
  return [...flaws, ...flawsOfCounts(checking)];
}

function check<K extends Kind>(checking: Checking, kind: K, observation: Of<K>): Flaw {
  return checks[kind](checking, observation);
}

function indexIn(observation: Observation): number {
  if ("outcome" in observation) return observation.outcome.index;
  return "index" in observation ? observation.index : 0;
}
