/** The receipt of any past entry, with its result and its time. */
import { z } from "zod";
import type { Proof } from "../../../sdk/check-proof.ts";
import type { EntryReceipt } from "../../../sdk/check-receipt.ts";
import type { ReportedEntry } from "../../../sdk/check-reported-entry.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { problem } from "../../http/problems.ts";
import { type Answer, json, type Route, route } from "../../http/route.ts";
import { base64, problemAnswer } from "../../http/schemas.ts";
import { atLeastMs, lagMs, timeMs } from "../../limits.ts";
import { reportedEntryOf } from "../entry-receipt.ts";
import { knownIndexOf, waitForReplica } from "../fresh-reads.ts";
import { askVolumes } from "../history/history.ts";
import { readChanges } from "../history/volume-files.ts";
import { behind, stillFetching } from "../progress.ts";
import { earlierProof, waitForProof } from "../proof.ts";
import type { StartedReplica } from "../start-replica.ts";
import { gone } from "./event-stream.ts";
import { proofSchema } from "./log-routes.ts";

const common = {
  version: z.literal(2),
  changes: z.array(base64).describe("The answers of `/v1/changes`."),
  proofs: z
    .array(base64)
    .exactOptional()
    .describe("The proofs of the changes of members, if no node could be asked for them."),
};
const receiptSchema = z.union([
  z.object({
    ...common,
    index: z.int(),
    signed: base64.describe("The envelope that the entry's client signed."),
    outcome: base64.describe("Empty if the request was repeated or came too late."),
    first: z.int().describe("The index of the first entry in the outcome tree."),
    reports: z.array(z.object({ signed: base64, path: z.array(z.string()).exactOptional() })),
  }),
  z.object({ ...common, proof: proofSchema.describe("For an entry whose result no validator has reported.") }),
]) satisfies z.ZodType<EntryReceipt>;

export function receiptRoutes(replica: StartedReplica): readonly Route[] {
  return [
    route({
      id: "getReceipt",
      method: "GET",
      path: "/v1/entries/{index}/receipt",
      scope: ["read"],
      summary: "The receipt of a past entry, with its result and its time",
      about: "For a new entry it waits for the validators' next reports. docs/clients/receipts.md has the format.",
      params: { index: z.int().min(1) },
      answers: {
        200: { about: "A file for `juno verify` or `checkReceipt`.", schema: receiptSchema },
        404: problemAnswer("The entry is not committed yet."),
        410: problemAnswer("The entry is gone; the first available one is `first`."),
      },
      handle: ({ params, signal }) => receiptAnswer(replica, params.index, signal),
    }),
  ];
}

async function receiptAnswer(replica: StartedReplica, index: number, signal: AbortSignal): Promise<Answer> {
  const { history, progress, state } = replica;
  const results = history.live;
  if (index < replica.results.first) return gone(replica.results.first);
  const isOwn = results.first <= index && index <= results.last;
  const earlier = isOwn
    ? undefined
    : askVolumes(history, index, (one) => reportedEntryOf(one.results, one.genesis, index));
  if (earlier !== undefined) return withChanges(replica, index, earlier);
  // The reports that prove its result may be among the entries that are being fetched.
  const early = index < results.first ? stillFetching(progress()) : undefined;
  if (early !== undefined) return early;
  if (index < results.first)
    return withChanges(replica, index, { proof: await earlierProof(history, index as LogIndex) });
  const isKnown = index <= knownIndexOf(replica);
  const hasEntry = (): boolean => results.last >= index && !results.isRenewing;
  if (!(await waitForReplica(replica, hasEntry, isKnown ? atLeastMs : lagMs, signal)))
    return !progress().isBehind && index > knownIndexOf(replica)
      ? problem("not-found", `entry ${index} is not committed yet`)
      : behind(progress());
  // Validators report no roots over the last reports themselves, until another entry follows.
  const isDecided = (): boolean => replica.isOffline || index <= results.timedUpTo || !results.awaitsTime(results.last);
  const isReported = await waitForReplica(replica, isDecided, timeMs, signal);
  const reported = reportedEntryOf(results, state.genesis, index);
  const mustBeReported =
    !replica.isOffline && index >= (results.firstTimed ?? Number.POSITIVE_INFINITY) && !results.isOfValidator(index);
  const proof = reported || mustBeReported ? undefined : await waitForProof(replica, index as LogIndex, lagMs, signal);
  const content = reported ?? (proof && { proof });
  if (content === undefined) {
    if (index < results.first) return gone(results.first);
    if (progress().isBehind || !mustBeReported) return behind(progress());
    const lack = isReported ? "the same result of" : "that they have applied";
    return problem("no-quorum", `too few validators have reported ${lack} entry ${index}`);
  }
  return withChanges(replica, index, content);
}

async function withChanges(
  replica: StartedReplica,
  index: number,
  content: ReportedEntry | { readonly proof: Proof },
): Promise<Answer> {
  const era = replica.history.eras.findLast(({ end }) => index <= (end?.index ?? index));
  const canAsk = era?.end === undefined && !replica.isOffline;
  const asked = canAsk ? await replica.changes.answers() : undefined;
  if (asked?.ok) return json({ version: 2, ...content, changes: asked.value } satisfies EntryReceipt);
  const { index: savedUpTo, ...saved } = era === undefined ? { index: 0, changes: [] } : readChanges(era);
  if (asked !== undefined && savedUpTo < replica.newest().origin.index) return problem("no-quorum", asked.reason);
  return json({ version: 2, ...content, ...saved } satisfies EntryReceipt);
}
