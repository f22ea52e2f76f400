/** One rule of the protocol, broken on purpose: a place in the source and what stands there instead. */
import type { Options } from "../sim/options.ts";

export type Mutant = {
  readonly name: string;
  /** The broken rule, for the table. */
  readonly breaks: string;
  /** From the repository's root. */
  readonly file: string;
  /** Stands in the file exactly once. In the simulator it takes effect through the file's exported functions only. */
  readonly find: string;
  readonly replace: string;
  /** Options that the hunt needs beyond those that each seed draws. */
  readonly options?: Partial<Options>;
  /** Up to f nodes lie as in rogue.ts; or nobody, the "two-faced" liars of test/sim, or the liar of this row in test/liars. */
  readonly liars?: false | string;
  /** The run is that row's own among four nodes, and the row's expectation counts like an invariant. */
  readonly observes?: true;
  /**
   * One fixed run has to notice instead of the seeded ones: of a real store, a busy cluster, broken links or parts (the files `*-run.ts`).
   * With "scenarios", the scenarios of links-run.ts have to notice without its simulated clusters.
   */
  readonly run?: "store" | "busy" | "links" | "scenarios" | "parts";
  /** Signatures have a second form, and liars make use of it. */
  readonly malleable?: true;
};

/** The text of a mutant's file; throws where the place is not there just once. */
export function mutated(mutant: Mutant, source: string): string {
  const parts = source.split(mutant.find);
  if (parts.length !== 2) throw new Error(`${mutant.name}: ${mutant.file} has its place ${parts.length - 1} times`);
  return parts.join(mutant.replace);
}
