/** Joins words as in "a, b and c". */
export function listOf(words: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(words);
}
