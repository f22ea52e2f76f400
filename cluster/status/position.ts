/** Where a node stands, and whether it can vote. The console shares this with `juno status`, so it runs in browsers too. */

/** The part of a node's status that these decisions and the rate of commits depend on. */
export type Position = {
  readonly leader: number | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly peers: readonly { readonly id: number; readonly connected: boolean }[];
  readonly catchUp?: {
    readonly isBehind: boolean;
    readonly isStarting?: boolean;
    readonly knownIndex?: number | undefined;
  };
  readonly starting?: object;
  readonly left?: object;
  readonly stuck?: readonly string[];
  readonly isAbstaining?: boolean;
  readonly membership?: string;
  readonly health?: readonly { readonly name: string; readonly state: string }[];
};

/** Fewer missing entries are fetched before anyone could read a warning. */
const missedCountMin = 1000;

/** True if the node is behind, or lacks many entries after its start. The terminal and the console both name such nodes. */
export function isCatchingUp({ catchUp, appliedIndex, commitIndex, membership = "validator" }: Position): boolean {
  if (catchUp === undefined) return false;
  // A standby follows no leader, so its start never ends.
  const isStarting = catchUp.isStarting === true && membership === "validator";
  return catchUp.isBehind || (isStarting && (catchUp.knownIndex ?? commitIndex) - appliedIndex >= missedCountMin);
}

/** A node that replays its log, has left, abstains or lacks its key answers, but does not vote. A vote passes through every actor except the applier. */
export function canVote({ starting, left, isAbstaining, stuck = [], health = [] }: Position): boolean {
  const hasKey = !health.some(({ name, state }) => name === "key" && state !== "ok");
  const takesPart = starting === undefined && left === undefined && isAbstaining !== true;
  return hasKey && takesPart && stuck.every((actor) => actor === "applier");
}
