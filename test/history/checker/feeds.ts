/** Checks that a feed has each entry that passes its filter, once and in order, and no other. */
import type { Filter, Of } from "../observations.ts";
import type { LogEntry } from "./audited-log.ts";
import type { Checking } from "./check.ts";
import { beyondLog, type Flaw, outcomeDiffers } from "./compare.ts";
import type { Truth } from "./replay.ts";
import { boundsOf, timeDiffers } from "./times.ts";

/** `next` is the first index that the feed has not passed. A feed from the end of the log has none before its first entry. */
export type Feed = { readonly filter: Filter; next: number | undefined };

export function checkFollow({ feeds }: Checking, { feed, from, filter }: Of<"follow">): Flaw {
  feeds.set(feed, { filter, next: from < 0 ? undefined : from });
  return undefined;
}

export function checkEntry(checking: Checking, { feed: id, outcome }: Of<"entry">): Flaw {
  const { truth, feeds } = checking;
  const [feed, { index }] = [feeds.get(id), outcome];
  const entry = truth.log[index - 1];
  if (feed === undefined || entry === undefined) return `there is no feed ${id}, or no entry ${index}`;
  const { filter, next = index } = feed;
  const name = `the feed ${JSON.stringify(filter)}`;
  if (index < next) return `${name} has entry ${index} where ${next} or a later one is due`;
  feed.next = index + 1;
  const lost = truth.log.slice(next - 1, index - 1).find((one) => passes(truth, filter, one));
  if (lost !== undefined) return `${name} lost entry ${lost.index}`;
  if (passes(truth, filter, entry) === false) return `${name} has entry ${index}, which does not pass its filter`;
  if (filter.since !== undefined && !(Date.parse(outcome.time ?? "") >= Date.parse(filter.since)))
    return `${name} has entry ${index} with the time ${outcome.time}`;
  return outcomeDiffers(truth, outcome) ?? timeDiffers(checking, index, outcome.time);
}

export function checkGone({ truth, feeds }: Checking, { feed, first }: Of<"gone">): Flaw {
  const next = feeds.get(feed)?.next ?? 0;
  return first > next ? beyondLog(truth, first - 1) : `a feed at ${next} is gone, although the log begins at ${first}`;
}

/** Undefined where the pages leave it open: whether a repeat is a call, and whether a migration is in a row's history. */
function passes(truth: Truth, { client, module, event, key, since }: Filter, entry: LogEntry): boolean | undefined {
  const result = truth.results.get(entry.index);
  if (since !== undefined)
    return (entry.kind !== "other" && boundsOf(truth, entry.index).earliest >= Date.parse(since)) || undefined;
  if (client !== undefined) return entry.client === client;
  if (module !== undefined) return entry.kind === "repeat" ? undefined : entry.kind !== "other";
  if (event !== undefined) return result?.events.some(({ name }) => `bank.${name}` === event) ?? false;
  if (key === undefined || entry.kind === "open") return true;
  if (entry.kind === "publish") return undefined;
  return result?.rows.some((row) => row.table === "account" && row.key[0] === `${key[0]}`) ?? false;
}
