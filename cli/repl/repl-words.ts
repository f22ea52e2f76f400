/** The prompt's help text, and completion with Tab. */
import { commandExamples, commandWords } from "../../state-machine/demo/command-words.ts";

const promptHelp = [
  "Commands of this prompt:",
  "  status              connections, commands sent again, refused answers",
  "  help, ?             this list",
  "  exit                ends the prompt, like Ctrl-D; Ctrl-C cancels a running command or a half-typed line",
];

export const applicationHelp: string = [
  ...promptHelp,
  "Any other line is a command of the cluster's application.",
].join("\n");

export const replHelp: string = [
  "Commands of the ledger:",
  ...commandWords.map((word) => `  ${commandExamples[word]}`),
  "Measurements (Acct1 and Acct2 must exist, and Acct1 must hold enough):",
  "  batch test:1000     1000 transfers in a few messages",
  "  many test:1000      1000 transfers, each in its own message",
  ...promptHelp,
].join("\n");

export const hopperAdvice: string =
  "This prompt runs only the demo's commands. For Hopper, use `juno contract call MODULE CALL` or `juno contract query MODULE EXPRESSION`.";

/** For a line that is no command of the demo. Only the demo's `transfer` has brackets too, and it has an arrow. */
export function looksLikeHopper(line: string): boolean {
  return /[([]/.test(line) && !line.includes("->");
}

/** First words of a line, as Tab completes them. */
const firstWords: readonly string[] = [
  ...commandWords.map((word) => (word === "transfer" ? "transfer(" : word === "ObserveAccounts" ? word : `${word} `)),
  "batch test:",
  "many test:",
  "status",
  "help",
  "exit",
];

/** Candidates for the end of a line, and the part of the line that they replace, as readline expects. */
export function complete(line: string, accounts: ReadonlySet<string>): [string[], string] {
  const first = firstWords.filter((word) => word.startsWith(line));
  if (first.length > 0) return [first, line];
  // A loop from the end: a pattern that ends in $ would try every position of a long line.
  let start = line.length;
  while (start > 0 && !/[\s(,>]/.test(line[start - 1] ?? "")) start--;
  const part = line.slice(start);
  if (part.length === line.length) return [[], line];
  return [[...accounts].filter((name) => name.startsWith(part)).sort(), part];
}
