/**
 * A set of one client's request ids, as bits. A flood's ids are consecutive, so a batch changes few entries of the map. An entry for
 * each id would make V8 reallocate the map in old memory all the time.
 */

/** For each block of `blockWidth` ids that has members: one bit for each id. */
export type RequestSet = Map<number, number>;

/** A power of two, so that dividing an id is exact. */
const blockWidth = 32;

export function hasRequest(set: RequestSet, request: number): boolean {
  const block = blockOf(request);
  return (((set.get(block) ?? 0) >> (request - block * blockWidth)) & 1) === 1;
}

/** Adds `requests` [from, to) to the set, or removes them. */
export function setRequests(
  set: RequestSet,
  requests: ArrayLike<number>,
  { from, to }: { readonly from: number; readonly to: number },
  isMember: boolean,
): void {
  for (let at = from; at < to;) {
    const block = blockOf(requests[at] ?? 0);
    let bits = 0;
    for (; at < to; at++) {
      const bit = (requests[at] ?? 0) - block * blockWidth;
      if (bit < 0 || bit >= blockWidth) break;
      bits |= 1 << bit;
    }
    const before = set.get(block) ?? 0;
    const after = isMember ? before | bits : before & ~bits;
    if (after === 0) set.delete(block);
    else set.set(block, after);
  }
}

function blockOf(request: number): number {
  return Math.floor(request / blockWidth);
}
