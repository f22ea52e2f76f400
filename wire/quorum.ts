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

/** Signatures in a receipt: f+1, of which one is honest. Where f is 0 it is a quorum, so that a stranger need not believe one validator. */
export function receiptSignersOf(validators: number): number {
  return faultyMax(validators) === 0 ? quorumOf(validators) : faultyMax(validators) + 1;
}

/** The faults that these validators survive, in the same words everywhere: `one may crash or lie`. A liar counts as crashed too. */
export function toleranceText(validators: number): string {
  const inWords = (count: number): string =>
    ["none", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"][count] ?? `${count}`;
  const [crash, lie] = [validators - quorumOf(validators), faultyMax(validators)];
  if (crash === lie) return `${inWords(crash)} may crash or lie`;
  return lie === 0
    ? `${inWords(crash)} may crash, none may lie`
    : `${inWords(crash)} may fail, of which ${inWords(lie)} may lie`;
}

/** `3 validators: one may crash, none may lie`. */
export function validatorsText(validators: number): string {
  return `${validators} validator${validators === 1 ? "" : "s"}: ${toleranceText(validators)}`;
}
