/** Suggests the known word that is closest to a mistyped one. */
import { editDistance } from "../../state-machine/edit-distance.ts";

/** Suggests the closest word, or lists all words if none is close. */
export function didYouMean(word: string, words: readonly string[]): string {
  const ranked = words
    .map((candidate) => ({ candidate, distance: editDistance(word.toLowerCase(), candidate.toLowerCase()) }))
    .sort((a, b) => a.distance - b.distance);
  const [best] = ranked;
  if (best !== undefined && best.distance <= Math.max(2, word.length / 3)) return `did you mean "${best.candidate}"?`;
  return `the choices are ${words.join(", ")}`;
}
