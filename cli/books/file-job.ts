/** The start of `juno books import` and `undo`: a checked file, and the book's present state. */
import { because } from "../../config/files/because.ts";
import { resultCodeOf } from "../../ledger/sqlite.ts";
import { showAmount } from "../../sdk/decimals.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { showTable } from "../text-table.ts";
import type { Comparing } from "./compare.ts";
import { emptyPlan, type Plan } from "./plan.ts";
import { counted } from "./send-all.ts";
import { openSender, type Sender } from "./sender.ts";
import { findBook, type SenderFlags, withSession } from "./session.ts";
import { type CheckedFile, checkFile } from "./sheet/check-file.ts";
import type { Mistakes } from "./sheet/mistakes.ts";
import type { FileOptions } from "./sheet/options.ts";
import { openStaging, type Staging } from "./sheet/staging.ts";

export type FileFlags = SenderFlags & FileOptions & { readonly check: boolean };

export type FileJob = Comparing & {
  readonly staging: Staging;
  readonly checked: CheckedFile;
  readonly plan: Plan;
  /** Those that the comparison with the book finds. */
  readonly mistakes: Mistakes;
  /** Undefined with `--check`. */
  readonly sender: Sender | undefined;
};

export function withFile(
  context: Context,
  flags: FileFlags,
  name: string,
  file: string,
  act: (job: FileJob) => Promise<void>,
): Promise<void> {
  return withSession(context, flags, async (session) => {
    const { stdout, stderr } = context.process;
    const { keeper } = await findBook(session, name);
    await using sender = flags.check ? undefined : await openSender(session, flags);
    // The gateway may still lack the postings of an interrupted run.
    const plan = emptyPlan(await session.books.balances(name, { keeper, atLeast: await sender?.newestIndex() }));
    const { book, before } = plan;
    try {
      using staging = openStaging();
      const checked = await checkFile(staging, file, { ...book, accounts: [...before.keys()] }, flags);
      const { postings, firstDay, lastDay, debits, notes, readings } = checked;
      const summary = `${file} has ${counted(postings)} from ${firstDay} to ${lastDay}, with debits of ${showAmount(debits, book.decimals)} ${book.code}.`;
      for (const note of notes) stderr.write(`${visible(note)}\n`);
      if (flags.check)
        stdout.write(`${visible(summary)}\n\n${showTable([["column", "title", "read as"], ...readings], 0)}\n`);
      else stderr.write(`${visible(summary)}\n`);
      await act({
        session,
        book,
        isInFile: staging.hasPosting,
        staging,
        checked,
        plan,
        sender,
        mistakes: { first: [], count: 0 },
      });
    } catch (error) {
      if (resultCodeOf(error) === undefined) throw error;
      throw new Stop(
        `a temporary file cannot be written (${because(error)}); set TMPDIR to a folder with free space`,
        exitCodes.failed,
      );
    }
  });
}

/** The flags as words of a command line. */
export function wordsOf(flags: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(flags).flatMap(([key, given]) => {
    const flag = `--${key.replaceAll(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`;
    return [given ?? []].flat().flatMap((value) => {
      if (typeof value === "boolean") return value ? [flag] : [];
      const text = typeof value === "object" ? Object.entries(value).flat().join("=") : String(value);
      return text.startsWith("-") ? [`${flag}=${text}`] : [flag, text];
    });
  });
}
