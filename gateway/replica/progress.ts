/** Says how far the replica is: to callers that it cannot answer, in `/readyz`, and in the metrics. */
import { catchUpGauges, type Gauges } from "../../cluster/http/catch-up-gauges.ts";
import type { Health } from "../health.ts";
import { problem } from "../http/problems.ts";
import type { Answer, Route } from "../http/route.ts";
import type { Progress } from "./replica.ts";

export function behind(progress: Progress): Answer {
  const { applied, committed = null, failure } = progress;
  return failure === undefined
    ? problem("behind", detailOfProgress(progress), { applied, committed })
    : problem("internal", detailOfProgress(progress));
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

/** Replaces an interim replica's 410 for entries that the gateway is still fetching; undefined for any other answer. */
export function missingHistory(progress: Progress, { status, content }: Answer): Answer | undefined {
  const { history, committed = null } = progress;
  if (history === undefined || status !== 410) return undefined;
  // Another `first` is that of a table's earlier states.
  const { first = history.first } = JSON.parse(String(content));
  return first === history.first
    ? problem("behind", detailOfHistory(history), { applied: history.fetched, committed, first })
    : undefined;
}

function detailOfHistory({ first, fetched }: NonNullable<Progress["history"]>): string {
  return `the state and the entries from ${first} on are here; earlier entries are still being fetched (${Math.min(fetched, first - 1)} of ${first - 1})`;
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
      help: "The old entries that a new gateway cannot serve yet.",
      samples: [[{}, history === undefined ? 0 : history.first - 1]],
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
  if (committed === undefined) return `read ${applied} entries; too few validators have answered`;
  const read = `read ${applied} of ${Math.max(applied, committed)} entries`;
  return history === undefined ? read : `${read}: ${detailOfHistory(history)}`;
}
