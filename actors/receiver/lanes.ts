/**
 * The part that all lanes of the receiver share: batches at the verifier. The queues are in peer-lane.ts (votes and
 * appends) and command-lane.ts (commands).
 */
import type { BatchVerdict } from "../../pools/signature-batch.ts";
import type { Task } from "./verification.ts";

/** A batch at the verifier. */
export type Running = { readonly task: Task; readonly number: number; verdict?: BatchVerdict };

/** A batch whose verdict has come. */
export type Verified = { readonly task: Task; readonly verdict: BatchVerdict };

/** The most batches of one lane that are at the verifier at the same time. */
export const tasksPerLaneMax = 2;

/**
 * Records a verdict and returns the batches that may be passed on; none if the batch belongs to another lane.
 * Verdicts may arrive out of order, but a lane keeps the order of arrival, since each AE must continue the one
 * before.
 */
export function recordVerdict(
  { running }: { readonly running: Running[] },
  number: number,
  verdict: BatchVerdict,
): readonly Verified[] {
  const done = running.find((one) => one.number === number);
  if (done === undefined) return [];
  done.verdict = verdict;
  const verified: Verified[] = [];
  for (let first = running[0]; first?.verdict !== undefined; first = running[0]) {
    running.shift();
    verified.push({ task: first.task, verdict: first.verdict });
  }
  return verified;
}
