/**
 * Stops reading a follower that sends far more votes than certificates pay for, while the cluster gets on without it. Its account alone
 * would allow seconds of that, since a returning node must be able to read a long backlog.
 * Source: docs/internals/requests.md, Accounts.
 */
import { faultyMax } from "../../wire/quorum.ts";
import { ofOnePeerMin, wasteMax } from "./accounts.ts";
import type { Peer, Peers } from "./peers.ts";

/**
 * After this time without a certificate, this node may need every peer's messages. It outlasts the default election timeouts, since the
 * first burst of noise itself delays a round. It ignores `timeoutScale`: in a slower cluster, noisy peers are only read sooner.
 */
export const needsAllMs = 3000;

export function isNoisy({ noise }: Peer): boolean {
  return noise > wasteMax;
}

/** An answer with entries costs a thousand times its request. A node that catches up makes little noise, and asks again. */
export function mayAskForEntries({ noise }: Peer): boolean {
  return noise <= wasteMax / 4;
}

export function addNoise(peers: Peers, peer: Peer, cost: number): void {
  if (peers.uncertifiedMs >= needsAllMs) return;
  const wasNoisy = isNoisy(peer);
  peer.noise += cost;
  if (wasNoisy || !isNoisy(peer)) return;
  const noisy = new Set([...peers.all.values()].filter(isNoisy).map(({ node }) => node));
  // One of them is honest, so the cause is here: this node reads a backlog.
  if (noisy.size > faultyMax(peers.others + 1)) for (const other of peers.all.values()) other.noise = 0;
}

export function payNoise(peer: Peer, amount: number): void {
  peer.noise = Math.max(0, peer.noise - amount);
}

export function fadeNoise(peers: Peers, passedMs: number): void {
  peers.uncertifiedMs += passedMs;
  for (const peer of peers.all.values()) {
    payNoise(peer, passedMs * 1000 * ofOnePeerMin);
    if (peers.uncertifiedMs >= needsAllMs) peer.noise = Math.min(peer.noise, wasteMax);
  }
}
