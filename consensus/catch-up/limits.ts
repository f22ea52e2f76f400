/** Deadlines and budgets of catching up, in milliseconds unless the name says otherwise. */
import { commandBytesMax, gatheredBytesMax, partBytesMax, partEntriesMax } from "../../wire/limits.ts";

/** A deadline after which a replica gives up on a slow source follows `timeoutScale`. Pauses and turns do not. */
export function scaled({ timeoutScale = 1 }: { readonly timeoutScale?: number | undefined }, ms: number): number {
  return timeoutScale * ms;
}

/** A source has a request to itself for at least this long. Then the next one is asked too. */
export const turnMs = 200;
/** How long a node may hold a request while there are no new entries. */
export const newsMs = 1_000;
/** How long an answer with entries may take, doubled after each silence. */
export const answerMs = 3_000;
export const answerMsMax = 60_000;
/** The least time between two requests of a learner that is up to date and in no hurry: an answer costs a node more than a command. */
export const idleMs = 100;
/** The parts of all released versions are at least this large, except for the last one. Smaller ones would let a liar waste time. */
export const partEntriesMin = 1024;
export const partBytesMin: number = 512 * 1024;
/** Unproven parts of all sources together. */
export const allPartsBytesMax: number = 2 * gatheredBytesMax;

/** A validator that SYNC has not brought up to date within this time also asks as a learner. */
export const syncMs = 2_000;
/** After its start, each entry that it gets adds `budgetMsPerEntry` to that time, up to this: a learner would fetch the same entries. */
export const syncMsMax = 15_000;
/** One connection's share of a narrow link that is full: 2 Mbit/s. A second source would only compete with the first one for it. */
export const narrowMsPerByte = 0.004;
/** A replica is behind if it lacks an entry that it has known to be committed for this long. */
export const behindMs = 5_000;
/** A replica has nearly caught up if it lacks at most this many entries. */
export const nearEntriesMax = 1024;
/** After its start, a node has nearly caught up if it applies committed entries within this time. Peers dial it again within this time too. */
export const nearMs = 1_000;
/** How long nodes have to report the members and their commit index before those that answered decide. */
export const membersMs = 2_000;
/** Time between two requests for such a report while a decision waits for it. */
export const urgentReportMs = 500;

/** Once f+1 validators have pruned the next entry, other sources have this budget. Each entry or byte that they deliver adds to it. */
export const logBudgetMs = 2_500;
export const budgetMsPerEntry = 0.2;
export const budgetMsPerByte = 0.0005;
/** If fewer have pruned it, a snapshot is fetched after this long without any entry. */
export const stalledMs = 5_000;
/** A longer time between two ticks is the replica's own pause, for which no source is charged. */
export const tickMsMax = 250;

/** A snapshot transfer ends after this long without a usable offer, or without a chunk. */
export const offersMs = 10_000;
export const chunksMs = 30_000;
/** Time between two requests for one source's offer, and until a request without an answer is replaced. */
export const offerAgainMs = 500;
export const chunkMs = 5_000;
/** Chunks that may wait for the disk. */
export const storingChunksMax = 8;
/** Pause after a transfer without success, doubled each time. */
export const retryMs = 1_000;
export const retryMsMax = 60_000;

if (partEntriesMin > partEntriesMax || partBytesMin + commandBytesMax > partBytesMax)
  throw new Error("limits contradict each other: the parts that nodes send are accepted");
