/**
 * Time spent on each client's commands; consensus needs it to share turns fairly. The clock is read only
 * when the client changes, so a flood of one client does not cost a clock reading for each command.
 */
import type { ClientId } from "../../wire/types.ts";

export type TimeSpent = {
  /** Milliseconds since the last report. */
  by: Map<ClientId, number>;
  /** The client whose commands are being applied since `since`; undefined between commands. */
  client: ClientId | undefined;
  since: number;
};

export function createTimeSpent(): TimeSpent {
  return { by: new Map(), client: undefined, since: 0 };
}

/** Ends the last measurement, and starts one for this client's commands; with undefined, none. */
export function spendOn(spent: TimeSpent, client: ClientId | undefined, now: number): void {
  if (spent.client !== undefined) charge(spent, spent.client, now - spent.since);
  spent.client = client;
  spent.since = now;
}

export function charge({ by }: TimeSpent, client: ClientId, ms: number): void {
  by.set(client, (by.get(client) ?? 0) + ms);
}

/** Returns microseconds for each client, and starts again from zero. */
export function removeSpent(spent: TimeSpent): readonly (readonly [ClientId, number])[] {
  const list = [...spent.by].map(([client, ms]) => [client, ms * 1000] as const);
  spent.by = new Map();
  return list;
}
