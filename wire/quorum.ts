/** Quorum sizes for n validators of which at most f are Byzantine. Source: docs/internals/consensus.md, Model. */

/** How many validators may be Byzantine: floor((n-1)/3). */
export function faultyMax(validators: number): number {
  return Math.floor((validators - 1) / 3);
}

/**
 * Size of a quorum: ceil((n+f+1)/2). Two quorums share at least f+1 validators, so at least one honest one. The honest
 * validators alone form a quorum.
 */
export function quorumOf(validators: number): number {
  return Math.ceil((validators + faultyMax(validators) + 1) / 2);
}
