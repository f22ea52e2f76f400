/** Measures how long log entries take from this node's log to their commit, from the messages that consensus sends. */
import type { Post } from "../../../actors/mailbox.ts";
import { lastOf } from "../../../wire/entries.ts";
import { createHistogram, type Histogram, observe } from "../../status/histogram.ts";

type CommitTimes = {
  readonly histogram: Histogram;
  /** The last index of each uncommitted write, and when it was sent to the log. */
  readonly open: { readonly index: number; readonly at: number }[];
};

/** Further writes are not measured, as while there is no quorum. */
const openMax = 1024;

export function createCommitTimes(): CommitTimes {
  return { histogram: createHistogram(0.001, 15), open: [] };
}

export function watchCommits(times: CommitTimes, posts: readonly Post[], now: number): void {
  const { open } = times;
  for (const { mail } of posts) {
    if (mail.kind === "write" && mail.write.append !== undefined) {
      const index = lastOf(mail.write.append);
      // These entries were replaced and will not be committed.
      while ((open.at(-1)?.index ?? 0) >= index) open.pop();
      if (open.length < openMax) open.push({ index, at: now });
    } else if (mail.kind === "committedUpTo") {
      while (open[0] !== undefined && open[0].index <= mail.index) {
        observe(times.histogram, now - open[0].at);
        open.shift();
      }
    }
  }
}
