/**
 * Divides a limited amount, such as memory, among clients. Each client may use as much as it leaves free. So one
 * client alone gets half, two get a third each, and there is always some left for a new client.
 */

export type Shares = {
  /** The unused amount; below zero if the last client took more than was left. */
  free: number;
  /** Clients stay at 0: deleting and adding them for each command costs more than all else here. */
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
  shares.free -= amount;
  taken.set(client, (taken.get(client) ?? 0) + amount);
}
