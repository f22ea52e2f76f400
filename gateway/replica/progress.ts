/** Says how far the replica is: to callers that it cannot answer, in `/readyz`, and in the metrics. */
import { catchUpGauges, type Gauges } from "../../cluster/http/catch-up-gauges.ts";
import type { ReadyCheck } from "../../cluster/http/readiness.ts";
import { problem } from "../http/problems.ts";
import type { Answer } from "../http/route.ts";
import type { Progress } from "./replica.ts";

export function behind(progress: Progress): Answer {
  const { applied, committed = null, failure } = progress;
  return failure === undefined
    ? problem("behind", detailOfProgress(progress), { applied, committed })
    : problem("internal", detailOfProgress(progress));
}

export function logCheck(progress: Progress): ReadyCheck {
  return { name: "log", ok: !progress.isBehind, detail: detailOfProgress(progress) };
}

export function progressGauges({ applied, committed = applied, isBehind, stage }: Progress): Gauges {
  return {
    juno_gateway_applied_index: { help: "The last log entry that this gateway has applied.", samples: [[{}, applied]] },
    ...catchUpGauges({ stage, isBehind, knownIndex: committed }),
  };
}

export function detailOfProgress({ applied, committed, failure }: Progress): string {
  if (failure !== undefined) return `the ledger cannot be read here: ${failure}`;
  if (committed === undefined) return `read ${applied} entries; too few validators have answered`;
  return `read ${applied} of ${Math.max(applied, committed)} entries`;
}
