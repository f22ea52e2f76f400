/** Says why a validator abstains, and what ends it. Follows the node's name, in its log and in `juno status`. */
export function abstentionText(term: number): string {
  const cause = "committed entries may have replaced some that it had acknowledged";
  return `does not vote in term ${term}, since ${cause}; restart the leader to begin the next term`;
}
