/** The only place that creates JavaScript functions from strings. compile.ts and straight.ts generate the strings. */

/** Undefined if this Node forbids code from strings. Each caller has a slower alternative. */
export function functionOfText<F>(params: readonly string[], text: string): F | undefined {
  try {
    return new Function(...params, text) as F;
  } catch (error) {
    if (!(error instanceof EvalError)) throw error;
    return undefined;
  }
}
