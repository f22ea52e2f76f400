/**
 * `juno books import`: checks a whole CSV file, compares it with the book, and then sends the new postings in the file's order.
 *
 * Rule  it keeps no record of its progress: the book shows which postings an earlier run has sent
 */
import { because } from "../../config/files/because.ts";
import { commandLine } from "../../config/juno-command.ts";
import { type NewPosting, postingCall } from "../../sdk/books.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { openSpool, type Spool } from "../mirror/spool.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { isGone } from "../with-gateway.ts";
import { checkBalances, checkOuterRows } from "./check-balances.ts";
import { checkOverlap } from "./check-overlap.ts";
import { type Compared, compare, type Status, whyConflict, whyRestored } from "./compare.ts";
import { type FileFlags, type FileJob, readFile, withBook, wordsOf } from "./file-job.ts";
import { type BankMatch, compareBank, hasSameReference, matchBank } from "./match-bank.ts";
import { addToPlan, changesTable, requireRoom } from "./plan.ts";
import { legsKey, withoutRevision } from "./references.ts";
import { batchesOf, counted, sendAll, startProgress } from "./send-all.ts";
import { reasonOf, type Sent } from "./sender.ts";
import { addMistake, quoted, showMistakes } from "./sheet/mistakes.ts";
import { appendRefused, createRefusedFile, refusedPathFor } from "./sheet/refused-file.ts";
import type { CheckedPosting } from "./sheet/staging.ts";
import { cannotCompare, openSimilarFinder, type Similar, similarRemedy, whySimilar } from "./similar.ts";
import { warnOfGuesses } from "./warn-of-guesses.ts";

export type ImportFlags = FileFlags & { readonly refused?: string; readonly allowSimilar?: boolean };

type Counts = Record<Exclude<Status, "restored">, number>;

type Run = Pick<FileJob, "checked"> & {
  readonly counts: Counts;
  readonly refusedPath: string;
  /** How many postings were refused for each reason. */
  readonly refused: Map<string, number>;
  /** The log indexes of the first and the last new posting. */
  entries?: readonly [number, number];
};

/** Some equal payments are chance. If at least this many different ones are in the book, and most of the new ones are, the file was renumbered. */
const renumberedMin = 3;
const equalNote = "New, although the book has the same day and legs under another reference";

export function importPostings(this: Context, flags: ImportFlags, name: string, file: string): Promise<void> {
  return withBook(this, flags, name, async (opened) => {
    const job = await readFile(opened, flags, file);
    const { session, book, checked, plan, mistakes, sender } = job;
    using batches = openSpool<readonly CheckedPosting[]>();
    const { counts, edited } = await compareAll(job, flags, batches);
    if (flags.check) {
      const found = `${counts.new} new, ${counts.present + counts.unknown} already in the book, ${counts.reversed} reversed, ${counts.conflict} in conflict`;
      this.process.stdout.write(`${changesTable(plan)}${counted(checked.postings)}: ${found}. Nothing was sent.\n`);
    }
    const canContinue = (): boolean =>
      !flags.check && mistakes.count === edited.length && !isRenumbered(edited, counts, batches.values());
    if (mistakes.count > 0 && !canContinue()) throw new Stop(showMistakes(file, mistakes));
    await requireRoom(session, plan);
    if (sender === undefined) return;
    const refusedPath = flags.refused ?? refusedPathFor(file);
    const run: Run = { checked, counts: { ...counts, new: 0 }, refusedPath, refused: new Map() };
    try {
      await sendAll(session, sender, {
        batches: batches.values(),
        count: counts.new + counts.unknown + edited.length,
        callOf: (posting) => postingCall(book, posting),
        onResult: (posting, sent) => addResult(run, posting, sent),
      });
    } finally {
      report(this, run, flags, name, file);
    }
  });
}

function contentsOf(posting: NewPosting): string {
  return posting.day + legsKey(posting);
}

/** True if a conflict may concern this posting alone. With other kinds of references, or in a new year, the rest is doubtful too. */
function mayBeEdited(
  { checked }: FileJob,
  { split, account }: ImportFlags,
  posting: NewPosting,
  found: NewPosting,
): boolean {
  return (
    checked.references === "given" && (split ?? account) === undefined && found.day.startsWith(posting.day.slice(0, 4))
  );
}

/** True if most known references have other contents, or if the contents of one have moved to another reference. */
function isRenumbered(
  edited: readonly string[],
  { present }: Counts,
  batches: Iterable<readonly NewPosting[]>,
): boolean {
  if (edited.length >= renumberedMin && edited.length > present) return true;
  const former = new Set(edited);
  return Iterator.from(batches).some((batch) => batch.some((one) => former.has(contentsOf(one))));
}

/**
 * Fills the job's plan and mistakes, and `batches` with the postings to send. These include postings that were edited after their import,
 * which the ledger will refuse; `edited` has their contents in the book.
 */
async function compareAll(
  job: FileJob,
  flags: ImportFlags,
  batches: Spool<readonly CheckedPosting[]>,
): Promise<{ readonly counts: Counts; readonly edited: readonly string[] }> {
  const { session, staging, checked, plan, mistakes } = job;
  const counts: Counts = { new: 0, present: 0, reversed: 0, conflict: 0, unknown: 0 };
  const edited: string[] = [];
  const notes = new Map<string, { readonly first: CheckedPosting; readonly count: number }>();
  const { bank, isProven = false } = (await checkBank(job, flags)) ?? {};
  const bankRefs = new Map<number, string>();
  const twins = new Set(bank?.distinct.values().map(({ posting }) => contentsOf(posting)));
  const alike = { count: 0, kinds: new Set<string>() };
  using finder = openSimilarFinder({
    ...job,
    from: checked.firstDay,
    to: checked.lastDay,
    references: checked.references,
  });
  {
    using progress = startProgress(session, "postings compared", checked.postings);
    for (const batch of batchesOf(staging.postings())) {
      const compared = await (bank === undefined ? compare(job, batch) : compareBank(job, bank, batch));
      const similar = await finder.find(
        flags.allowSimilar || bank ? [] : compared.filter(({ status }) => status === "new"),
      );
      const sent: CheckedPosting[] = [];
      for (const one of compared) {
        const { posting, ref, status, found } = one;
        const text = conflictOf(job, one, similar.get(one));
        counts[text === undefined && status !== "restored" ? status : "conflict"]++;
        if (text !== undefined) {
          addMistake(mistakes, { line: posting.line, column: checked.referenceColumn, text });
          if (status === "conflict" && found !== undefined && mayBeEdited(job, flags, posting, found)) {
            edited.push(contentsOf(found));
            sent.push({ ...posting, ref });
          }
          continue;
        }
        if (similar.get(one)?.hasOtherMemo === false) {
          alike.count++;
          if (alike.kinds.size < renumberedMin) alike.kinds.add(similar.get(one)?.ref ?? "");
        }
        const hasTwin = similar.has(one) || (twins.size > 0 && twins.has(contentsOf(posting)));
        const note = noteOn(job, one, hasTwin);
        if (note !== undefined)
          notes.set(note, {
            first: { ...posting, ref: found?.ref ?? posting.ref },
            ...notes.get(note),
            count: 1 + (notes.get(note)?.count ?? 0),
          });
        if (bank !== undefined) bankRefs.set(posting.line, ref);
        if (status === "new") addToPlan(plan, { ref, legs: posting.legs });
        if (status === "new" || status === "unknown") sent.push({ ...posting, ref });
      }
      if (sent.length > 0) batches.add(sent);
      progress.add(batch.length);
    }
  }
  const equal = notes.get(equalNote);
  if (equal !== undefined && alike.kinds.size >= renumberedMin && 2 * alike.count > counts.new) {
    const text = `${counted(equal.count)} from here on are in the book with the same days and legs, under other references; ${similarRemedy}`;
    addMistake(mistakes, { line: equal.first.line, column: checked.referenceColumn, text });
  }
  if (bank !== undefined && mistakes.count === 0) warnOfGuesses(job, bank, isProven, bankRefs);
  for (const [note, { first, count }] of notes)
    session.context.process.stderr.write(
      `${note}: ${counted(count)}, such as ${visible(quoted(first.ref))} in line ${first.line}.\n`,
    );
  return { counts, edited };
}

/** Undefined unless the file is about one account, whose lines the gateway has. */
async function checkBank(
  job: FileJob,
  { allowSimilar = false, allowRepeats, prefix }: ImportFlags,
): Promise<{ readonly bank: BankMatch; readonly isProven: boolean } | undefined> {
  if (job.checked.account === undefined) return undefined;
  try {
    const match = await matchBank(job, job.checked.account, allowSimilar);
    if (!allowRepeats) await checkOuterRows(job, match);
    const isProven = job.mistakes.count === 0 && (await checkBalances(job, match, allowSimilar));
    if (job.mistakes.count === 0 && !isProven) checkOverlap(job, match, prefix, allowSimilar);
    return { bank: match, isProven };
  } catch (error) {
    if (!isGone(error)) throw error;
    if (!allowSimilar) throw cannotCompare(error);
    job.session.context.process.stderr.write(
      `warning: the import could not check the balances: ${visible(error.message)}\n`,
    );
    return undefined;
  }
}

function conflictOf({ checked }: FileJob, compared: Compared, similar: Similar | undefined): string | undefined {
  const { posting, status, found } = compared;
  if (status === "restored") return whyRestored(compared);
  if (status === "conflict" && found !== undefined) {
    if (checked.account === undefined) return whyConflict(posting, found);
    const remedy =
      "if this row is another payment, add --derive-references. Only if the bank has changed that payment, reverse it first";
    return `${quoted(found.ref)} is in the book with other contents, dated ${found.day}; ${remedy}`;
  }
  return similar?.isRepeat ? whySimilar(posting.ref, similar.ref) : undefined;
}

function noteOn(
  { book, checked }: FileJob,
  { posting, ref, status, found }: Compared,
  hasTwin: boolean,
): string | undefined {
  if (status === "unknown") return "In the book, but this gateway lacks the contents, so the ledger compares them";
  if (status === "reversed") return "Reversed in the book, and not posted again";
  if (checked.account !== undefined && found !== undefined) {
    if (!hasSameReference(checked, posting, found))
      return `Skipped, since ${visible(checked.account)} has this amount on this day under another reference (if they are other payments, add --allow-similar)`;
    if (legsKey(found) !== legsKey(posting))
      return "In the book with another counterpart, which stays unless you undo the earlier import";
  }
  if (status === "present")
    return found?.memo === posting.memo ? undefined : "In the book with another memo, which stays";
  if (posting.day <= (book.closed ?? "")) return `Will be refused, since the book is closed up to ${book.closed}`;
  if (ref !== posting.ref && ref !== withoutRevision(ref))
    return "Replacing a reversed posting, with an ending such as ~2 after the reference";
  return hasTwin ? equalNote : undefined;
}

function addResult(run: Run, posting: CheckedPosting, sent: Sent): void {
  if (sent.ok) {
    run.counts.new++;
    const [first = sent.index, last = sent.index] = run.entries ?? [];
    run.entries = [Math.min(first, sent.index), Math.max(last, sent.index)];
  } else if (sent.fault?.name === "AlreadyPosted") run.counts.present++;
  else addRefused(run, posting, reasonOf(sent).replace("--cosigner", "juno books post --cosigner"));
}

function addRefused({ refused, refusedPath, checked }: Run, posting: CheckedPosting, reason: string): void {
  try {
    if (refused.size === 0) createRefusedFile(refusedPath);
    appendRefused(refusedPath, posting, reason, checked.mark);
  } catch (error) {
    const failure = `the posting in line ${posting.line} was refused (${reason}), and cannot be saved: ${because(error, refusedPath)}`;
    throw new Stop(`${failure}. Name a new file with --refused, and run the import again`, exitCodes.failed);
  }
  refused.set(reason, (refused.get(reason) ?? 0) + 1);
}

function report({ process }: Context, run: Run, flags: ImportFlags, name: string, file: string): void {
  const { counts, refused, refusedPath, checked, entries } = run;
  const refusals = refused.values().reduce((sum, count) => sum + count, 0);
  const done = counts.new + counts.present + counts.reversed + refusals;
  const open = done < checked.postings ? `, ${checked.postings - done} without a result` : "";
  process.stdout.write(
    `${counted(done)}: ${counts.new} new, ${counts.present + counts.reversed} already in the book, ${refusals} refused${open}.\n`,
  );
  if (entries !== undefined && open === "") {
    const same = wordsOf({
      postings: counts.new,
      ...flags,
      refused: undefined,
      allowSimilar: undefined,
      timeout: undefined,
    });
    process.stderr.write(
      `To undo the new postings: ${commandLine("books", "undo", name, file, "--entries", entries.join("-"), ...same)}\n`,
    );
    if (counts.present > 0)
      process.stderr.write(
        "Without --entries, it also undoes those already in the book, as after an interrupted run.\n",
      );
  }
  if (refusals === 0) return;
  for (const [reason, count] of refused) process.stderr.write(`${counted(count)} refused with ${reason}\n`);
  // Without these, the corrected postings could go to another keeper's book of the same name, or to another cluster.
  const { dir, gateway, tokenFile, ca, keeper, client, config, decimal, viaGateway, keepReferences, allowSimilar } =
    flags;
  const next = wordsOf({
    dir,
    gateway,
    tokenFile,
    ca,
    keeper,
    client,
    config,
    decimal,
    viaGateway,
    keepReferences,
    allowSimilar,
  });
  process.stderr.write(
    `Correct them in ${refusedPath}. Then: ${commandLine("books", "import", name, refusedPath, ...next)}\n`,
  );
  process.exitCode = exitCodes.failed;
}
