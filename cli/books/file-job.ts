/** The start of `juno books import` and `undo`: a checked file, and the book's present state. */
import { because } from "../../config/files/because.ts";
import { commandLine } from "../../config/juno-command.ts";
import { resultCodeOf } from "../../ledger/sqlite.ts";
import { showAmount } from "../../sdk/decimals.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { showTable } from "../text-table.ts";
import type { Comparing } from "./compare.ts";
import type { OpenBook } from "./look-up.ts";
import { emptyPlan, type Plan } from "./plan.ts";
import { counted } from "./send-all.ts";
import { openSender, type Sender } from "./sender.ts";
import { findBook, type SenderFlags, untilGatewayIsCurrent, withSession } from "./session.ts";
import { type CheckedFile, checkFile } from "./sheet/check-file.ts";
import type { Mistakes } from "./sheet/mistakes.ts";
import type { FileOptions } from "./sheet/options.ts";
import { openStaging, type Staging } from "./sheet/staging.ts";

export type FileFlags = SenderFlags & Omit<FileOptions, "isUndo"> & { readonly check: boolean };

export type BookJob = OpenBook & {
  readonly staging: Staging;
  readonly plan: Plan;
  /** Undefined with `--check`. */
  readonly sender: Sender | undefined;
};

export type FileJob = BookJob &
  Comparing & {
    readonly checked: CheckedFile;
    /** The user's command line with these further flags, and with `--check`. */
    readonly previewWith: (options: FileOptions) => string;
    /** Those that the comparison with the book finds. */
    readonly mistakes: Mistakes;
  };

export function withBook(
  context: Context,
  flags: FileFlags,
  name: string,
  act: (job: BookJob) => Promise<void>,
): Promise<void> {
  return withSession(context, flags, async (opened) => {
    const session = flags.check ? opened : await untilGatewayIsCurrent(opened);
    const { keeper } = await findBook(session, name);
    await using sender = flags.check ? undefined : await openSender(session, flags);
    // The gateway may still lack the postings of an interrupted run.
    const plan = emptyPlan(await session.books.balances(name, { keeper, atLeast: await sender?.newestIndex() }));
    try {
      using staging = openStaging();
      await act({ session, book: plan.book, staging, plan, sender });
    } catch (error) {
      if (resultCodeOf(error) === undefined) throw error;
      throw new Stop(
        `a temporary file cannot be written (${because(error)}); set TMPDIR to a folder with free space`,
        exitCodes.failed,
      );
    }
  });
}

/** Checks the file, and says how it was read. */
export async function readFile(
  job: BookJob,
  flags: FileFlags,
  file: string,
  verb: "import" | "undo",
): Promise<FileJob> {
  const { session, book, staging, plan } = job;
  const { stdout, stderr } = session.context.process;
  const previewWith = (options: FileOptions): string =>
    commandLine(
      "books",
      verb,
      book.name,
      file,
      ...wordsOf({ ...flags, ...options, timeout: undefined, check: false }),
      "--check",
    );
  const target = { ...book, accounts: [...plan.before.keys()] };
  const checked = await checkFile(staging, file, target, { ...flags, isUndo: verb === "undo" }, previewWith);
  const { postings, firstDay, lastDay, debits, notes, readings } = checked;
  const summary = `${file} has ${counted(postings)} from ${firstDay} to ${lastDay}, with debits of ${showAmount(debits, book.decimals)} ${book.code}.`;
  for (const note of notes) stderr.write(`${visible(note)}\n`);
  if (flags.check)
    stdout.write(`${visible(summary)}\n\n${showTable([["column", "title", "read as"], ...readings], 0)}\n`);
  else stderr.write(`${visible(summary)}\n`);
  return { ...job, isInFile: staging.hasPosting, checked, previewWith, mistakes: { first: [], count: 0 } };
}

/** The command that reverses the postings at these log indexes. `flags` are those of an import or an undo. */
export function undoCommand(
  name: string,
  file: string,
  { first, last }: { readonly first: number; readonly last: number },
  { postings, ...flags }: FileFlags & { readonly postings: number | undefined },
): string {
  const words = wordsOf({ postings, ...flags, refused: undefined, allowSimilar: undefined, timeout: undefined });
  return commandLine("books", "undo", name, file, "--entries", `${first}-${last}`, ...words);
}

/** The flags as words of a command line. */
export function wordsOf(flags: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(flags).flatMap(([key, given]) => {
    const flag = `--${key.replaceAll(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`;
    return [given ?? []].flat().flatMap((value) => {
      if (typeof value === "boolean") return value ? [flag] : [];
      const text = typeof value === "object" ? textOfPair(value) : String(value);
      return text.startsWith("-") ? [`${flag}=${text}`] : [flag, text];
    });
  });
}

/** The value of `--entries` or of `--column`. */
function textOfPair(value: object): string {
  return "first" in value ? Object.values(value).join("-") : Object.entries(value).flat().join("=");
}
