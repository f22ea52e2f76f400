/**
 * Divides a limited amount, such as memory, among clients. Each client may use as much as it leaves free. So one
 * client alone gets half, two get a third each, and there is always some left for a new client.
 */

export type Shares = {
  /** The unused amount; below zero if the last client took more than was left. */
  free: number;
  readonly taken: Map<number, number>;
};

export function createShares(all: number): Shares {
  return { free: all, taken: new Map() };
}

export function mayTake({ free, taken }: Shares, client: number): boolean {
  return (taken.get(client) ?? 0) < free;
}

/** A negative amount is given back. */
export function addTaken(shares: Shares, client: number, amount: number): void {
  const { taken } = shares;
  const now = (taken.get(client) ?? 0) + amount;
  shares.free -= amount;
  if (now === 0) taken.delete(client);
  else taken.set(client, now);
}
