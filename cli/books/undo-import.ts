/**
 * `juno books undo`: reverses the postings of a file, from its last to its first, so that floors hold on the way back.
 *
 * Rule  a reversal's reference follows from its posting's, so a second run reverses nothing twice
 */
import { booksModule, gasOfPosting, startOfDay } from "../../sdk/books.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { openSpool, type Spool } from "../mirror/spool.ts";
import { Stop } from "../stop.ts";
import { type Compared, compare } from "./compare.ts";
import { type FileFlags, type FileJob, withFile } from "./file-job.ts";
import { addToPlan, changesTable, requireRoom } from "./plan.ts";
import { undoOf } from "./references.ts";
import { batchesOf, counted, sendAll, startProgress } from "./send-all.ts";
import { reasonOf } from "./sender.ts";
import { addMistake, quoted, showMistakes } from "./sheet/mistakes.ts";

export type UndoFlags = FileFlags & {
  readonly day?: string;
  readonly entries?: { readonly first: number; readonly last: number };
};

type Reversal = { readonly ref: string; readonly day: string; readonly legs: number };

type Counts = { before: number; absent: number; kept: number };

export function undoImport(this: Context, flags: UndoFlags, name: string, file: string): Promise<void> {
  return withFile(this, flags, name, file, async (job) => {
    const { stdout, stderr } = this.process;
    const { session, book, checked, plan, mistakes, sender } = job;
    using batches = openSpool<readonly Reversal[]>();
    const counts = await planReversals(job, flags, batches);
    if (mistakes.count > 0) throw new Stop(showMistakes(file, mistakes));
    if (counts.absent === checked.postings)
      throw new Stop(
        "Nothing was sent: the book has none of these references. Give the same file and flags as for the import",
      );
    const summary = (first: string): string =>
      `${counted(checked.postings)}: ${first}, ${counts.before} reversed before, ${counts.absent} not in the book, ${counts.kept} left alone`;
    if (flags.check)
      stdout.write(`${changesTable(plan)}${summary(`${plan.postings} to reverse`)}. Nothing was sent.\n`);
    await requireRoom(session, plan);
    if (sender === undefined) return;
    const refused = new Map<string, number>();
    let reversed = 0;
    await sendAll(session, sender, {
      batches: batches.values(),
      count: plan.postings,
      callOf: ({ ref, day, legs }) => ({
        module: booksModule,
        command: "reverse",
        args: {
          book: { keeper: book.keeper, name },
          ref,
          newRef: undoOf(ref),
          day: startOfDay(day),
          memo: `Undoes ${ref}`,
        },
        gas: gasOfPosting(legs),
      }),
      onResult: (_, sent) => {
        if (sent.ok) reversed++;
        else if (/^Already(Posted|Reversed)$/.test(sent.fault?.name ?? "")) counts.before++;
        else refused.set(reasonOf(sent), 1 + (refused.get(reasonOf(sent)) ?? 0));
      },
    });
    stdout.write(`${summary(`${reversed} reversed`)}.\n`);
    for (const [reason, count] of refused) stderr.write(`${counted(count)} not reversed, because of ${reason}\n`);
    if (refused.size > 0) this.process.exitCode = exitCodes.failed;
  });
}

/** Fills the job's plan and mistakes, and `batches`. */
async function planReversals(job: FileJob, flags: UndoFlags, batches: Spool<readonly Reversal[]>): Promise<Counts> {
  const { session, staging, checked, plan, mistakes } = job;
  const counts = { before: 0, absent: 0, kept: 0 };
  using progress = startProgress(session, "postings compared", checked.postings);
  for (const batch of batchesOf(staging.postings("DESC"))) {
    const reversals: Reversal[] = [];
    for (const one of await compare(job, batch)) {
      const { posting, ref } = one;
      const [skipped, text] = [whySkipped(one, flags), flawOf(job, one, flags)];
      if (skipped !== undefined) counts[skipped]++;
      else if (text !== undefined) addMistake(mistakes, { line: posting.line, column: checked.referenceColumn, text });
      else {
        const legs = posting.legs.map(({ account, amount }) => ({ account, amount: `-${amount}`.replace("--", "") }));
        addToPlan(plan, { ref: undoOf(ref), legs });
        reversals.push({ ref, day: flags.day ?? posting.day, legs: legs.length });
      }
    }
    if (reversals.length > 0) batches.add(reversals);
    progress.add(batch.length);
  }
  return counts;
}

function whySkipped({ posting, ref, status, found }: Compared, { entries }: UndoFlags): keyof Counts | undefined {
  if (status === "new") return ref === posting.ref ? "absent" : "before";
  if (status === "reversed") return "before";
  if (found === undefined) return undefined;
  const isOutside = entries !== undefined && (found.index < entries.first || found.index > entries.last);
  // Reversing a reversal would bring its posting back.
  return isOutside || found.reverses !== null ? "kept" : undefined;
}

function flawOf(
  { book }: FileJob,
  { posting, ref, status }: Compared,
  { day = posting.day }: UndoFlags,
): string | undefined {
  if (status === "unknown")
    return `this gateway lacks the entry of ${quoted(ref)}; use a gateway that has the whole log`;
  if (status === "conflict")
    return `${quoted(ref)} has other contents in the book; give the file and the flags as they were imported, or an export of these postings`;
  if (day < posting.day)
    return `${quoted(ref)} is dated ${posting.day}, and its reversal cannot be earlier; choose a later --day`;
  return day <= (book.closed ?? "")
    ? `the book is closed up to ${book.closed}; give the reversals a later day with --day`
    : undefined;
}
