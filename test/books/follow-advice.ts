/** A user who knows the bank's true statement, and who does only what the message of a stopped import advises. */
import { runJunoHere } from "../cli/juno-here.ts";
import { type BankBook, bank, textOf } from "./bank-book.ts";

export type Knowledge = {
  /** A part of the description of each posting that the bank no longer has. */
  readonly stale?: readonly string[];
  /** True if positive amounts are charges. */
  readonly isCard?: boolean;
  /** The opening balance, if the book lacks it. */
  readonly opening?: number | undefined;
  /** An export from an earlier day, if the file begins after a payment that has changed. */
  readonly longer?: string | undefined;
};

type Attempt = { text: string; readonly flags: string[]; readonly stale: string[]; opening: number | undefined };

const roundsMax = 6;

/** In `marked`, a row begins with `=` if the book has that payment, and with `!` if the bank no longer has it. */
export function withoutMarks(marked: string): string {
  return marked.replaceAll(/\|[=!]/g, "|");
}

/** Imports until that succeeds, and returns the messages of the stops. Throws if a stop posts something, advises a reversal first, or leads nowhere. */
export async function importAsAdvised(
  book: BankBook,
  marked: string,
  knowledge: Knowledge = {},
  ...flags: string[]
): Promise<string[]> {
  const attempt: Attempt = { text: marked, flags, stale: [...(knowledge.stale ?? [])], opening: knowledge.opening };
  const stops: string[] = [];
  // The user may have deleted every row.
  while (attempt.text.includes("|")) {
    const before = await book.balance();
    const { code, stderr } = await book.load(withoutMarks(attempt.text), ...bank, ...attempt.flags);
    if (code === 0) break;
    stops.push(stderr);
    const isClean = code === 2 && (await book.balance()) === before;
    if (!isClean || stops.length > roundsMax) throw new Error([marked, ...stops].join("\n"));
    if (/books reverse|reverse (it|the)/.test(stderr.split(/add --|Keep each/)[0] ?? ""))
      throw new Error(`the first advice is a reversal: ${stderr}`);
    await follow(book, attempt, knowledge, stderr);
  }
  return stops;
}

async function follow(book: BankBook, attempt: Attempt, { isCard, longer }: Knowledge, message: string): Promise<void> {
  const lines = attempt.text.split("|");
  const isNew = (line: number): boolean => !/^[=!]/.test(lines[line - 1] ?? "");
  const listed = (pattern: RegExp): number[] => pattern.exec(message)?.[1]?.split(", ").map(Number) ?? [];
  const add = (pattern: RegExp): void => void attempt.flags.push(...(pattern.exec(message)?.[1]?.split(" ") ?? []));
  const remove = (numbers: readonly number[]): void => {
    attempt.text = lines.filter((_, i) => !numbers.includes(i + 1)).join("|");
    if (numbers.length > 0) add(/If you delete a row, also add (--ignore \d+)/);
  };
  if (message.includes("which way the money goes"))
    return add(isCard ? /leave it, .* add (--money-in \w+)/ : /come into \w+, add (--money-in \w+)/);
  if (message.includes("If it is a payment")) return add(/If it is a payment, add (--allow-repeats)/);
  if (attempt.opening !== undefined && message.includes("opening balance is missing")) {
    await book.post("2025-01-01", "OPEN", `Equity=${-attempt.opening}`, `Bank=${attempt.opening}`);
    attempt.opening = undefined;
    return;
  }
  const hasReversed = await reverseStale(attempt, message);
  const outdated = lines.map((_, i) => i + 1).filter((line) => lines[line - 1]?.startsWith("!"));
  const mistaken = [...message.matchAll(/^ {2}line (\d+) .*/gm)]
    .filter(([text, line]) => (text.includes(" may be ") ? !isNew(Number(line)) : outdated.includes(Number(line))))
    .map(([, line]) => Number(line));
  if (hasReversed || mistaken.length > 0) return remove(mistaken);
  if (longer !== undefined && attempt.stale.length > 0 && message.includes("has changed, export from an earlier day")) {
    attempt.text = longer;
    return;
  }
  if (!message.includes("--allow-similar")) return add(/If the book is right, .* add (--ignore \d+)/);
  const skipped = listed(/That still skips lines? ([\d, ]*\d)/);
  const needsPrefix = skipped.some(isNew);
  const posted = [...listed(/That also posts lines? ([\d, ]*\d)/), ...(needsPrefix ? skipped : [])];
  remove([...outdated, ...posted.filter((line) => !isNew(line))]);
  add(/different payments, add (--allow-similar.*)\./);
  if (needsPrefix) add(/delete the others, and also add (--prefix \S+)\./);
}

/** Runs the printed command for each lacking posting that the bank no longer has. */
async function reverseStale({ stale }: Attempt, message: string): Promise<boolean> {
  const count = stale.length;
  const lacking = [...message.matchAll(/^ {2}(".*)/gm)].map(([, described = ""]) => described);
  const commands = [...message.matchAll(/^ {2}.*books reverse (.*)/gm)].map(([, words = ""]) => words);
  for (const [i, described] of lacking.entries()) {
    const words = commands[i] ?? "";
    const place = stale.findIndex((part) => described.includes(textOf(part)));
    if (place < 0) continue;
    stale.splice(place, 1);
    const { code, stderr } = await runJunoHere(["books", "reverse", "--timeout", "120", ...words.split(" ")]);
    if (code !== 0) throw new Error(stderr);
  }
  return stale.length < count;
}
