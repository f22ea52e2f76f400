/** Advice for a refused query. Validators must sign equal answers, so their texts cannot change; those who show an answer add this. */

const callsCommand =
  /^Error: the query does not check at \d+:\d+: `\S+` is a command, and those are called from outside only$/;

/** Empty for most answers. */
export function adviceOnAnswer(text: string): string[] {
  return callsCommand.test(text)
    ? ["a query cannot call a command, even one that only reads; move the command's body into a `proc`, and query that"]
    : [];
}
