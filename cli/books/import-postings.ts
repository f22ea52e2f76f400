/**
 * `juno books import`: checks a whole CSV file, compares it with the book, and then sends the new postings in the file's order.
 *
 * Rule  it keeps no record of its progress: the book shows which postings an earlier run has sent
 */
import { because } from "../../config/files/because.ts";
import { commandLine } from "../../config/juno-command.ts";
import { postingCall } from "../../sdk/books.ts";
import { showAmount } from "../../sdk/decimals.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { openSpool, type Spool } from "../mirror/spool.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { isGone } from "../with-gateway.ts";
import { checkOuterRows } from "./check-outer-rows.ts";
import { type Compared, compare, type Status, whyConflict, whyRestored } from "./compare.ts";
import {
  debtWarning,
  describeFileBalance,
  explainDirection,
  explainDoubts,
  noteNeighbouring,
} from "./explain-doubts.ts";
import { type FileFlags, type FileJob, readFile, undoCommand, withBook, wordsOf } from "./file-job.ts";
import { type Balances, balancesOf, findDoubts } from "./find-doubts.ts";
import {
  type BankMatch,
  compareBank,
  hasSameReference,
  matchBank,
  newRowsOf,
  readSurroundings,
  reviveReversed,
} from "./match-bank.ts";
import { addToPlan, changesTable, requireRoom } from "./plan.ts";
import { legsKey, unusedPrefix, withoutRevision } from "./references.ts";
import { batchesOf, counted, sendAll, startProgress } from "./send-all.ts";
import { reasonOf, type Sent } from "./sender.ts";
import { addMistake, quoted, showMistakes } from "./sheet/mistakes.ts";
import { appendRefused, createRefusedFile, refusedPathFor } from "./sheet/refused-file.ts";
import type { CheckedPosting } from "./sheet/staging.ts";
import { cannotCompare, openSimilarFinder, type Similar, whySimilar } from "./similar.ts";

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

export function importPostings(this: Context, flags: ImportFlags, name: string, file: string): Promise<void> {
  return withBook(this, flags, name, async (opened) => {
    const job = await readFile(opened, flags, file, "import");
    const { session, book, checked, plan, mistakes, sender } = job;
    using batches = openSpool<readonly CheckedPosting[]>();
    const bank = await checkBank(job, flags, file);
    const counts = await compareAll(job, flags, bank, batches);
    if (flags.check) {
      const found = `${counts.new} new, ${counts.present + counts.unknown} already in the book, ${counts.reversed} reversed, ${counts.conflict} in conflict`;
      this.process.stdout.write(`${changesTable(plan)}${counted(checked.postings)}: ${found}. Nothing was sent.\n`);
    }
    if (mistakes.count > 0) throw new Stop(showMistakes(file, mistakes));
    await requireRoom(session, plan);
    if (sender === undefined) return;
    const refusedPath = flags.refused ?? refusedPathFor(file);
    const run: Run = { checked, counts: { ...counts, new: 0 }, refusedPath, refused: new Map() };
    try {
      await sendAll(session, sender, {
        batches: batches.values(),
        count: counts.new + counts.unknown,
        callOf: (posting) => postingCall(book, posting),
        onResult: (posting, sent) => addResult(run, posting, sent),
      });
    } finally {
      report(this, run, flags, name, file);
    }
  });
}

/** Fills the job's plan and mistakes, and `batches` with the postings to send. */
async function compareAll(
  job: FileJob,
  flags: ImportFlags,
  bank: BankMatch | undefined,
  batches: Spool<readonly CheckedPosting[]>,
): Promise<Counts> {
  const { session, staging, checked, plan, mistakes } = job;
  const counts: Counts = { new: 0, present: 0, reversed: 0, conflict: 0, unknown: 0 };
  const notes = new Map<string, { readonly first: CheckedPosting; readonly count: number }>();
  /** The first two different payments that the book has under their derived references. */
  const shared = new Map<string, Compared>();
  using finder = openSimilarFinder({ ...job, from: checked.firstDay, to: checked.lastDay });
  {
    using progress = startProgress(session, "postings compared", checked.postings);
    for (const batch of batchesOf(bank?.rows ?? staging.postings())) {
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
          continue;
        }
        if (bank === undefined && checked.references === "made" && status !== "new" && shared.size < 2)
          shared.set(posting.ref.replace(/\d+$/, ""), one);
        const note = noteOn(job, one, similar.has(one));
        if (note !== undefined)
          notes.set(note, {
            first: { ...posting, ref: found?.ref ?? posting.ref },
            ...notes.get(note),
            count: 1 + (notes.get(note)?.count ?? 0),
          });
        if (status === "new") addToPlan(plan, { ref, legs: posting.legs });
        if (status === "new" || status === "unknown") sent.push({ ...posting, ref });
      }
      if (sent.length > 0) batches.add(sent);
      progress.add(batch.length);
    }
  }
  if (shared.size === 1) for (const only of shared.values()) refuseOnlyShared(job, only);
  for (const [note, { first, count }] of notes)
    session.context.process.stderr.write(
      `${note}: ${counted(count)}, such as ${visible(quoted(first.ref))} in line ${first.line}.\n`,
    );
  return counts;
}

/** Two equal payments of one day get the same derived reference if they are in two files. */
function refuseOnlyShared({ checked, mistakes }: FileJob, { posting, ref }: Compared): void {
  const remedy = `If it is the same payment, export from an earlier day, or delete the row. If the book has none of the rows, add --allow-similar --prefix ${unusedPrefix([ref])}`;
  const text = `this row equals ${quoted(ref)}, but nothing shows that the files overlap. ${remedy}`;
  addMistake(mistakes, { line: posting.line, column: checked.referenceColumn, text });
}

/** Throws `Stop` if the file allows two readings. Undefined unless it is about one account, whose lines the gateway has. */
async function checkBank(job: FileJob, flags: ImportFlags, file: string): Promise<BankMatch | undefined> {
  const { staging, checked, mistakes } = job;
  const { allowSimilar = false, allowRepeats } = flags;
  if (checked.account === undefined) return undefined;
  try {
    const match = await matchBank(job, checked.account, allowSimilar);
    if (!allowRepeats) checkOuterRows(job, match);
    if (mistakes.count > 0) throw new Stop(showMistakes(file, mistakes));
    reviveReversed(job, match);
    const around = await readSurroundings(job, match);
    const doubts = findDoubts(job, match, around, allowSimilar);
    const message = explainDoubts(job, match, doubts, file);
    if (message !== undefined) throw new Stop(message);
    for (const line of noteNeighbouring(doubts, file)) job.session.context.process.stderr.write(`${visible(line)}\n`);
    reportBalances(job, balancesOf(job, match, around), newRowsOf(match).length > 0);
    return match;
  } catch (error) {
    if (!isGone(error)) throw error;
    const ignoring = checked.balance === undefined ? "" : ` --ignore ${checked.balance.column.position + 1}`;
    if (!allowSimilar || ignoring !== "") throw cannotCompare(error, ignoring);
    if (!checked.showsDirection) throw new Stop(explainDirection(job, staging.postings(), file));
    return undefined;
  }
}

/** The two differ only for an account's first file, and for an old one that brings nothing. */
function reportBalances(job: FileJob, balances: Balances | undefined, hasNewRows: boolean): void {
  if (balances === undefined) return;
  const { session, book, checked } = job;
  const { inBook, inFile } = balances;
  const show = (units: bigint): string => showAmount(units, book.decimals);
  const advice = hasNewRows ? ". If the book lacks an opening balance, enter it with juno books post" : "";
  const verdict =
    inBook === inFile
      ? "which agrees with the file"
      : `and the file gives ${describeFileBalance(job, inFile)}${advice}`;
  const text = `With these rows, ${checked.account} has ${show(inBook)} at the end of ${checked.lastDay}, ${verdict}.`;
  session.context.process.stderr.write(`${visible(text)}\n`);
  // An opening balance that agrees with the book has shown the direction.
  const isProven = inBook === inFile && checked.balance?.opening !== 0n;
  if (checked.balance?.isDebt && !isProven) session.context.process.stderr.write(`${debtWarning}\n`);
}

function conflictOf({ checked }: FileJob, compared: Compared, similar: Similar | undefined): string | undefined {
  const { posting, status, found } = compared;
  if (status === "restored") return whyRestored(compared);
  if (status === "conflict" && found !== undefined) {
    if (checked.account === undefined) return whyConflict(posting, found);
    const remedy =
      "if this row is another payment, add --derive-references. If it is the same one, delete the row, or reverse the posting if the bank has changed it since";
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
      return `Skipped, since ${visible(checked.account)} has this amount on this day under another reference`;
    if (legsKey(found) !== legsKey(posting))
      return "In the book with another counterpart, which stays unless you undo the earlier import";
  }
  if (status === "present")
    return found?.memo === posting.memo ? undefined : "In the book with another memo, which stays";
  if (posting.day <= (book.closed ?? "")) return `Will be refused, since the book is closed up to ${book.closed}`;
  if (checked.account === undefined && ref !== posting.ref && ref !== withoutRevision(ref))
    return "Replacing a reversed posting, with an ending such as ~2 after the reference";
  return hasTwin ? "New, although the book has the same day and legs under another reference and memo" : undefined;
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
    const [first, last] = entries;
    const command = undoCommand(name, file, { first, last }, { ...flags, postings: counts.new });
    process.stderr.write(`To undo the new postings: ${command}\n`);
    if (counts.present > 0)
      process.stderr.write(
        "If an interrupted run has posted some of the others, leave out --entries and --postings to get its command.\n",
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
