/** Feeds with each kind of filter, by the SDK and by a plain EventSource. */
import { on } from "node:events";
import { type Entry, GatewayError, openLedger } from "../../../sdk/index.ts";
import { closingMemo } from "../bank.ts";
import type { Filter } from "../observations.ts";
import type { Activity, User } from "./user.ts";

type Open = (url: string, from: number, filter: Filter) => AsyncIterable<Entry>;

const sdkReader: Open = (url, from, filter) => openLedger(url).events({ ...filter, from, typed: true });
const readers: Readonly<Record<string, Open>> = {
  SDK: sdkReader,
  EventSource: eventSource,
};

export function followingActivities(user: User): Record<string, Activity> {
  const filters: readonly Filter[] = [
    {},
    { module: "bank" },
    { event: "bank.Large" },
    { table: "bank.account", key: [0] },
    { client: user.clients.operator },
  ];
  // Each reader has one feed that may pass every entry, and two that pass few.
  const choices = [filters.slice(0, 2), filters.slice(2, 4), filters.slice(4)];
  const activities = Object.entries(readers).flatMap(([via, open]) =>
    choices.map((choice, i): [string, Activity] => [
      `${via} feed ${i}`,
      { restMs: 300, round: () => follow(user, via, open, user.random.pick(choice)) },
    ]),
  );
  const sinceLastTime: Activity = {
    restMs: 300,
    round: () => follow(user, "SDK", sdkReader, { since: user.knownTime }),
  };
  return { ...Object.fromEntries(activities), "SDK feed since a time": sinceLastTime };
}

/** True if the feed has reached the end of the run. It begins at the end of the log, or so early that the gateway may have pruned. */
async function follow(user: User, via: string, open: Open, filter: Filter): Promise<boolean> {
  const { random, record } = user;
  const from = random.chance(0.3) ? -random.between(1, 20) : Math.max(1, user.known - random.pick([0, 50, 300, 2_000]));
  const feed = user.newName();
  let left = random.between(50, 2_000);
  record({ kind: "follow", via, feed, from, filter });
  try {
    for await (const outcome of open(random.pick([...user.gateways, user.balancer]), from, filter)) {
      record({ kind: "entry", via, feed, outcome });
      user.known = Math.max(user.known, outcome.index);
      if (outcome.call !== undefined) user.knownTime = outcome.time ?? user.knownTime;
      if (outcome.events?.[0]?.fields.memo === closingMemo) return true;
      if (--left === 0) break;
    }
  } catch (error) {
    if (!(error instanceof GatewayError && error.code === "gone")) throw error;
    record({ kind: "gone", via, feed, first: Number(error.problem.first) });
  }
  return false;
}

/** Ends when the EventSource gives up, which does not say why. */
async function* eventSource(url: string, from: number, { key, ...filter }: Filter): AsyncGenerator<Entry> {
  const values = Object.entries({ ...filter, ...(key && { key: JSON.stringify(key) }), from, typed: 1 });
  const source = new EventSource(`${url}/v1/events?${values.map(([name, value]) => `${name}=${value}`).join("&")}`);
  const forwarded = new EventTarget();
  const forward = (detail: unknown): boolean => forwarded.dispatchEvent(new CustomEvent("next", { detail }));
  source.onmessage = ({ data }) => forward(JSON.parse(data));
  source.onerror = () => source.readyState === source.CLOSED && forward(null);
  source.addEventListener("problem", (event) => {
    if (event instanceof MessageEvent) forward(new GatewayError(410, JSON.parse(event.data), undefined));
  });
  try {
    for await (const [{ detail }] of on(forwarded, "next")) {
      if (detail instanceof Error) throw detail;
      if (detail === null) return;
      yield detail;
    }
  } finally {
    source.close();
  }
}
