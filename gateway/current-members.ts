/**
 * Makes sure that the gateway knows the latest change of the members before it replaces a name by a key. Its copy may be old although
 * its connections are open, so its client asks the validators (client/core/member-check.ts).
 *
 * Rule  without their answer, a call with a name is refused, and so is a read without `stale`
 */
import { behindMs } from "../consensus/catch-up/limits.ts";
import { oldAnswerWarning } from "../sdk/old-answers.ts";
import type { Answer, ServedRoute } from "./http/route.ts";
import { addWarningToHeader } from "./http/warnings.ts";
import { atLeastMs, lagMs } from "./limits.ts";
import { waitForReplica } from "./replica/fresh-reads.ts";
import { allowsStale, outOfDate } from "./replica/progress.ts";
import type { Replica } from "./replica/replica.ts";
import { waitFor } from "./wait-for.ts";

export type MemberSource = Pick<Replica, "newest" | "progress" | "onNews" | "timeoutScale"> & {
  /** The index of the configuration, as the validators had it less than a second ago. Waits while they do not answer. */
  readonly askMembersIndex: () => Promise<number>;
};

/** Why the gateway's members may be old. Each text continues "the gateway". */
export const memberDoubts = {
  unanswered: "has not heard from the validators who the members are",
  behind: "has yet to read the latest change of the members",
} as const;

export type MemberDoubt = (typeof memberDoubts)[keyof typeof memberDoubts];

const lookMs = 100;

/** Waits for the validators while `isPatient`, and then up to `lagMs` for the replica. Undefined if `newest` is current then. */
export async function untilMembersAreCurrent(
  source: MemberSource,
  isPatient: (waitedMs: number) => boolean,
  signal?: AbortSignal,
): Promise<MemberDoubt | undefined> {
  const begunAt = performance.now();
  let index: number | undefined;
  let isOver = false;
  // The client rejects when it closes, which may be long after this function has returned.
  const asking = source
    .askMembersIndex()
    .catch(() => undefined)
    .then((answer) => {
      index = answer;
      isOver = true;
    });
  do await waitFor(asking, lookMs, signal);
  while (!isOver && signal?.aborted !== true && isPatient(performance.now() - begunAt));
  const wanted = index;
  if (wanted === undefined) return memberDoubts.unanswered;
  const hasChange = (): boolean => source.newest().configuration.index >= wanted;
  return (await waitForReplica(source, hasChange, lagMs, signal)) ? undefined : memberDoubts.behind;
}

/** For a request that is refused without them. */
export function requireCurrentMembers(source: MemberSource, signal?: AbortSignal): Promise<MemberDoubt | undefined> {
  return untilMembersAreCurrent(source, (waitedMs) => waitedMs < atLeastMs * source.timeoutScale, signal);
}

/** For reads: a gateway that knows that it is cut off does not wait for them. */
export async function doubtAboutMembers(source: MemberSource, signal?: AbortSignal): Promise<string | undefined> {
  const isPatient = (waitedMs: number): boolean =>
    waitedMs < behindMs * source.timeoutScale && source.progress().doubt === undefined;
  return source.progress().doubt ?? (await untilMembersAreCurrent(source, isPatient, signal));
}

/** Reads once the members are current. Otherwise it refuses, or with `mayBeStale` says that the answer may be old. */
export async function readWithMembers(
  source: MemberSource,
  { signal, mayBeStale }: { readonly signal: AbortSignal; readonly mayBeStale: boolean },
  read: () => Promise<Answer>,
): Promise<Answer> {
  // A gateway that has just started is still connecting.
  if (!mayBeStale) await waitForReplica(source, () => source.progress().doubt === undefined, lagMs, signal);
  const doubt = await doubtAboutMembers(source, signal);
  if (doubt !== undefined && !mayBeStale) return outOfDate(doubt, source.progress());
  const answer = await read();
  return doubt === undefined || answer.status >= 500 ? answer : addWarningToHeader(answer, oldAnswerWarning(doubt));
}

/** These answers are the members. Verbs and the SDK read names from them. */
const memberPaths = ["/v1/members", "/v1/changes"];
/** A name, alone or in JSON, which may write any character as an escape. */
const nameInParameter = /(^|")(@|\\u0040)/;

/** Makes a read that lists the members, or has a name in a parameter, wait for the latest change. */
export function withCurrentMembers<R extends ServedRoute>(route: R, source: MemberSource): R {
  const handle: ServedRoute["handle"] = async (call) => {
    const usesMembers =
      memberPaths.includes(route.path) || call.search.values().some((value) => nameInParameter.test(value));
    if (!usesMembers) return route.handle(call);
    // Proofs of past entries need the changes, however old. Signers refuse them by the warning.
    const mayBeStale = allowsStale(call) || route.path === "/v1/changes";
    return readWithMembers(source, { signal: call.signal, mayBeStale }, async () => route.handle(call));
  };
  return { ...route, handle };
}
