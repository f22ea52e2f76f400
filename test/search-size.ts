/** Seeded searches are short in the gate. `JUNO_SEARCH=10` makes them ten times as long, and `JUNO_SEED` draws other cases. */

const factor = Number(process.env.JUNO_SEARCH ?? 1);
if (!Number.isInteger(factor) || factor < 1) throw new Error("JUNO_SEARCH must be a whole number from 1");

export const searchSeed: number = Number(process.env.JUNO_SEED ?? 1);

/** The long form of a search has the cases that are too expensive for the gate. `JUNO_SEARCH=1` asks for just that. */
export const isLongForm: boolean = process.env.JUNO_SEARCH !== undefined;

/** The number of cases of a search that has `quick` of them by default. */
export function cases(quick: number): number {
  return quick * factor;
}

/** The same as parameters of fast-check. */
export function seededRuns(quick: number): { readonly numRuns: number; readonly seed: number } {
  return { numRuns: cases(quick), seed: searchSeed };
}
