/**
 * Limits the queries between the receiver and the applier, so that they never fill the applier's mailbox: a full one
 * would delay peers. Further queries are dropped, and clients repeat them.
 */
import type { ClientId } from "../../wire/types.ts";

export type OpenQueries = { total: number; readonly ofClient: Map<ClientId, number> };

const totalMax = 512;
const ofClientMax = 16;

export function createOpenQueries(): OpenQueries {
  return { total: 0, ofClient: new Map() };
}

export function hasRoomFor({ total, ofClient }: OpenQueries, client: ClientId): boolean {
  return total < totalMax && (ofClient.get(client) ?? 0) < ofClientMax;
}

/** A query goes to the applier. */
export function addOpen(open: OpenQueries, client: ClientId): void {
  open.total++;
  open.ofClient.set(client, (open.ofClient.get(client) ?? 0) + 1);
}

/** The applier has answered or dropped a query. */
export function removeOpen(open: OpenQueries, client: ClientId): void {
  open.total--;
  const left = (open.ofClient.get(client) ?? 1) - 1;
  if (left > 0) open.ofClient.set(client, left);
  else open.ofClient.delete(client);
}
