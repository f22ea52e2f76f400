/** The part of a benchmark's session that loads and testbeds need. */
import type { Random } from "./random.ts";

export type RunContext = {
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
  /** Prints a line to standard error. */
  readonly say: (line: string) => void;
  /** Shows a progress bar for `total` of the named unit; a new bar replaces the one before. */
  readonly bar: (unit: string, total: number) => (done: number) => void;
  readonly random: Random;
};
