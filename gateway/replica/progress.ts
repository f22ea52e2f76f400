/** Says how far the replica is: to callers, in `/readyz`, and in the metrics. */
import { catchUpGauges, type Gauges } from "../../cluster/http/catch-up-gauges.ts";
import type { Health } from "../../cluster/status/health.ts";
import { behindWarning, oldAnswerWarning } from "../../sdk/old-answers.ts";
import { plural } from "../../wire/plural.ts";
import { problem } from "../http/problems.ts";
import type { Answer, RawCall, Route, ServedRoute } from "../http/route.ts";
import { addWarning, addWarningToHeader } from "../http/warnings.ts";
import { entriesWaitingMax } from "../limits.ts";
import type { Progress } from "./replica.ts";

export function behind(progress: Progress): Answer {
  const { applied, committed = null, failure } = progress;
  return failure === undefined
    ? problem("behind", detailOfProgress(progress), { applied, committed })
    : problem("internal", detailOfProgress(progress));
}

/** Refuses a read of the state. `cause` continues "the gateway", as in "reaches 0 of 4 validators". */
export function outOfDate(cause: string, { applied, committed }: Progress): Answer {
  const detail = `the gateway ${cause}, so its copy of the ledger may be out of date; to read it anyway, add stale=1`;
  return problem("behind", detail, { applied, committed: committed ?? null });
}

export function allowsStale({ search }: Pick<RawCall, "search">): boolean {
  return search.get("stale") === "1";
}

/** For a route that reads the state. Its answer can be old only if the caller has allowed that. */
export function reportingLagIfStale<R extends ServedRoute>(route: R, progress: () => Progress): R {
  const reporting = reportingLag(route, progress);
  return { ...route, handle: (call: RawCall) => (allowsStale(call) ? reporting : route).handle(call) };
}

/** The number of committed entries that the replica lacks; 0 if these are only the few that are always on their way under load. */
export function entriesBehind({ applied, committed = applied, isBehind }: Progress): number {
  const lacked = Math.max(0, committed - applied);
  return isBehind || lacked > entriesWaitingMax ? lacked : 0;
}

/** Makes a route that reads the replica say that its answer may be old. Only a refusal says it in its body too: other bodies may be files. */
export function reportingLag<R extends ServedRoute>(route: R, progress: () => Progress): R {
  const handle: ServedRoute["handle"] = async (call) => {
    const answer = await route.handle(call);
    const present = progress();
    const lacked = entriesBehind(present);
    const doubt = present.doubt && oldAnswerWarning(present.doubt);
    if ((lacked === 0 && doubt === undefined) || answer.status >= 500) return answer;
    const counted =
      lacked === 0 ? answer : { ...answer, headers: { ...answer.headers, "Juno-Behind": String(lacked) } };
    const isRefusal = answer.status === 400 || answer.status === 404;
    const explained = isRefusal ? addWarning(counted, lacked > 0 ? behindWarning(lacked) : (doubt ?? "")) : counted;
    return doubt === undefined ? explained : addWarningToHeader(explained, doubt);
  };
  return { ...route, handle };
}

/** Makes a route that sends commands refuse them while the ledger is forked. An erasure is local, and its declaration can wait. */
export function unlessForked(route: Route, progress: () => Progress): Route {
  if (route.method === "GET" || route.onlyReads || route.id === "eraseInDeal") return route;
  const handle: Route["handle"] = async (call) => {
    const { isForked, failure = "" } = progress();
    return isForked
      ? problem("read-only", failure, { effect: route.effectIfUnread?.(call.headers) })
      : route.handle(call);
  };
  return { ...route, handle };
}

/** The answer to a read that lacks earlier entries; undefined unless the gateway is fetching some. */
export function stillFetching({ history, committed }: Progress): Answer | undefined {
  if (history === undefined) return undefined;
  const { fetched: applied, first } = history;
  return problem("behind", detailOfHistory(history), { applied, committed: committed ?? null, first });
}

function detailOfHistory({ first, fetched }: NonNullable<Progress["history"]>): string {
  return `the state and the entries from ${first} on are here; earlier entries are still being fetched (${fetched} of ${first - 1})`;
}

export function replicaHealth(progress: Progress): readonly Health[] {
  const state = progress.failure !== undefined ? "sick" : progress.isBehind ? "waiting" : "ok";
  return [{ name: "log", state, detail: detailOfProgress(progress) }, ...(progress.health ?? [])];
}

export function progressGauges({
  applied,
  committed = applied,
  isBehind,
  stage,
  history,
  gaps = [],
}: Progress): Gauges {
  return {
    juno_gateway_applied_index: { help: "The last log entry that this gateway has applied.", samples: [[{}, applied]] },
    juno_gateway_missing_entries: {
      help: "The earlier entries that this gateway is still fetching from the nodes.",
      samples: [[{}, history?.missing ?? 0]],
    },
    juno_gateway_gap_entries: {
      help: "The number of entries in each gap of this gateway's history.",
      samples: gaps.map(({ first, last }) => [{ first, last }, last - first + 1]),
    },
    ...catchUpGauges({ stage, isBehind, knownIndex: committed }),
  };
}

export function detailOfProgress({ applied, committed, failure, history }: Progress): string {
  if (failure !== undefined) return `the ledger cannot be read here: ${failure}`;
  if (committed === undefined) return `read ${plural(applied, "entry", "entries")}; too few validators have answered`;
  const read = `read ${applied} of ${Math.max(applied, committed)} entries`;
  return history === undefined ? read : `${read}: ${detailOfHistory(history)}`;
}
