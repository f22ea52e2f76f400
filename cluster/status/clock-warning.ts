/** For the log and the status of a validator that holds back its clock (actors/applier/clock-check.ts). */
export function clockWarning(aheadMs: number): string {
  const minutes = Math.round(aheadMs / 60_000);
  const ahead = minutes < 2 * 1440 ? `${minutes} min` : `${Math.round(minutes / 1440)} days`;
  return `the clock is ${ahead} ahead, so the node does not report it. Correct the clock; if it is right, restart the node`;
}
