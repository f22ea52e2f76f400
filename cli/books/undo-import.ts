/**
 * `juno books undo`: reverses the postings of an import, from its last to its first, so that floors hold on the way back.
 *
 * Rule  a reversal's reference follows from its posting's, so a second run reverses nothing twice
 */
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { because } from "../../config/files/because.ts";
import { booksModule, gasOfPosting, startOfDay } from "../../sdk/books.ts";
import type { Book, Call } from "../../sdk/types.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { openSpool, type Spool } from "../mirror/spool.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { type BookJob, withBook } from "./file-job.ts";
import { findImported, type Imported, type ImportedFlags } from "./find-imported.ts";
import { fatesOf, lookUp, negated } from "./look-up.ts";
import { addToPlan, changesTable, requireRoom } from "./plan.ts";
import { undoOf } from "./references.ts";
import { batchesOf, counted, sendAll } from "./send-all.ts";
import { reasonOf } from "./sender.ts";
import { quoted } from "./sheet/mistakes.ts";
import { signingFlags, type WriteFlags, writeForSigning } from "./write-books.ts";

export type UndoFlags = ImportedFlags & WriteFlags & { readonly day?: string };

type Reversal = { readonly ref: string; readonly day: string; readonly legs: number };

export function undoImport(this: Context, flags: UndoFlags, name: string, file: string): Promise<void> {
  return withBook(this, flags, name, async (job) => {
    const { stdout, stderr } = this.process;
    const { session, book, plan, sender } = job;
    using opened = new DisposableStack();
    const imported = await findImported(job, flags, file, opened);
    const batches = opened.use(openSpool<readonly Reversal[]>());
    await planReversals(job, flags, imported, batches);
    const { skipped } = imported;
    const total = plan.postings + skipped.before + skipped.absent + skipped.kept;
    const summary = (first: string): string =>
      `${counted(total)}: ${first}, ${skipped.before} reversed before, ${skipped.absent} not in the book, ${skipped.kept} left alone`;
    const preview = `${summary(`${plan.postings} to reverse`)}. Nothing was sent.\n`;
    if (flags.check) stdout.write(changesTable(plan) + preview);
    await requireRoom(session, plan);
    if (sender === undefined) return;
    if ((flags.cosigner ?? flags.out) !== undefined) {
      await writeReversals(job, flags, batches.values());
      return void stdout.write(preview);
    }
    const refused = new Map<string, number>();
    let reversed = 0;
    await sendAll(session, sender, {
      batches: batches.values(),
      count: plan.postings,
      callOf: (reversal) => callOf(book, reversal),
      onResult: (_, sent) => {
        if (sent.ok) reversed++;
        else if (/^Already(Posted|Reversed)$/.test(sent.fault?.name ?? "")) skipped.before++;
        else refused.set(reasonOf(sent), 1 + (refused.get(reasonOf(sent)) ?? 0));
      },
    });
    stdout.write(`${summary(`${reversed} reversed`)}.\n`);
    for (const [reason, count] of refused) stderr.write(`${counted(count)} not reversed, because of ${reason}\n`);
    if (refused.size > 0) this.process.exitCode = exitCodes.failed;
  });
}

function callOf({ keeper, name }: Book, { ref, day, legs }: Reversal): Call {
  const args = { book: { keeper, name }, ref, newRef: undoOf(ref), day: startOfDay(day), memo: `Undoes ${ref}` };
  return { module: booksModule, command: "reverse", args, gas: gasOfPosting(legs) };
}

/** Fills the job's plan, and `batches`. If an earlier undo was reversed, that reversal is now reversed in the posting's place. */
async function planReversals(
  job: BookJob,
  flags: UndoFlags,
  imported: Imported,
  batches: Spool<readonly Reversal[]>,
): Promise<void> {
  for (const batch of batchesOf(imported.postings())) {
    const used = await lookUp(
      job,
      batch.map(({ ref }) => ref),
    );
    const fates = await fatesOf(job, [...used.values()]);
    const reversals: Reversal[] = [];
    for (const found of batch) {
      const fate = fates.get(found.ref);
      if (!fate?.isInEffect) {
        imported.skipped.before++;
        continue;
      }
      const { ref, posting } = fate.last;
      const posted = posting?.day ?? found.day;
      const { day = posted } = flags;
      const place = found.line === undefined ? "" : ` in line ${found.line}`;
      if (day < posted)
        throw new Stop(
          visible(
            `Nothing was sent: ${quoted(ref)}${place} is dated ${posted}, and its reversal cannot be earlier; choose a later --day`,
          ),
        );
      if (day <= (job.book.closed ?? ""))
        throw new Stop(
          `Nothing was sent: the book is closed up to ${job.book.closed}; give the reversals a later day with --day`,
        );
      const legs = found.legs.map(({ account, amount }) => ({ account, amount: negated(amount) }));
      addToPlan(job.plan, { ref: undoOf(ref), legs });
      reversals.push({ ref, day, legs: legs.length });
    }
    if (reversals.length > 0) batches.add(reversals);
  }
}

/** The files' names sort in the order in which they have to be submitted. */
async function writeReversals(
  { session, book, plan }: BookJob,
  flags: UndoFlags,
  batches: Iterable<readonly Reversal[]>,
): Promise<void> {
  const { out: folder } = signingFlags(flags);
  try {
    mkdirSync(folder, { recursive: true });
  } catch (error) {
    throw new Stop(`--out: ${because(error, folder)}; name a new folder`);
  }
  if (readdirSync(folder).length > 0) throw new Stop(`--out: ${folder} is not empty; name a new folder`);
  let count = 0;
  for (const reversal of Iterator.from(batches).flatMap((batch) => batch.values())) {
    const out = join(folder, `${String(++count).padStart(String(plan.postings).length, "0")}.json`);
    await writeForSigning(session, { ...flags, out }, callOf(book, reversal));
  }
}
