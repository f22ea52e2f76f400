/**
 * Finds the postings that `juno books undo` reverses.
 *
 * Rule  the log decides what an import has posted. The file only has to if the same signer has posted something else meanwhile
 * Rule  without `--entries`, the log has to show that one import has made all of the file's postings
 * Rule  a file that is read otherwise than by its import undoes nothing, since only some of its rows would match
 */
import { DatabaseSync } from "node:sqlite";
import { journalPages } from "../../sdk/books.ts";
import type { JournalPosting } from "../../sdk/types.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { isGone } from "../with-gateway.ts";
import { type Compared, compare } from "./compare.ts";
import { type BookJob, type FileFlags, type FileJob, readFile, undoCommand } from "./file-job.ts";
import { fatesOf, lookUp } from "./look-up.ts";
import {
  amountOf,
  type BankMatch,
  compareBank,
  hasSameReference,
  isStanding,
  matchBank,
  newRowsOf,
} from "./match-bank.ts";
import { revisionOf, withoutRevision } from "./references.ts";
import { batchesOf, counted, startProgress } from "./send-all.ts";
import { addMistake, quoted, showMistakes } from "./sheet/mistakes.ts";
import { splitByRun } from "./split-by-run.ts";

type Entries = { readonly first: number; readonly last: number };

/** `hasCount` is true if `--postings` says how many postings the file has to name. */
type Range = { readonly entries: Entries | undefined; readonly isPrinted: boolean; readonly hasCount: boolean };

/** The log indexes of reversed postings. An index is undefined if the gateway lacks its entry. */
type Reversed = readonly (number | undefined)[];

/** `postings` is the number that the import has made within `entries`. */
export type ImportedFlags = FileFlags & { readonly entries?: Entries; readonly postings?: number };

/** `line` is its place in the file, if the file names it. */
export type Found = JournalPosting & { readonly line?: number };

/** The file's postings that need no reversal. */
export type Skipped = { before: number; absent: number; kept: number };

export type Imported = Disposable & {
  readonly skipped: Skipped;
  readonly add: (posting: Found) => void;
  /** The last in the log comes first. */
  readonly postings: () => IteratorObject<Found>;
};

/** The postings wait in a temporary file. */
function openImported(): Imported {
  const db = new DatabaseSync("");
  db.exec(
    "PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; BEGIN; CREATE TABLE posting (entry INTEGER PRIMARY KEY, json TEXT)",
  );
  const insert = db.prepare("INSERT OR REPLACE INTO posting VALUES (?, ?)");
  const select = db.prepare("SELECT json FROM posting ORDER BY entry DESC");
  return {
    skipped: { before: 0, absent: 0, kept: 0 },
    add: (posting) => void insert.run(posting.index, JSON.stringify(posting)),
    *postings() {
      for (const { json } of select.iterate()) yield JSON.parse(String(json));
    },
    [Symbol.dispose]: () => db.close(),
  };
}

function countOf(postings: IteratorObject<Found>): number {
  return postings.reduce((count) => count + 1, 0);
}

/** Throws `Stop` if it cannot tell which postings are meant. `opened` closes the result. */
export async function findImported(
  job: BookJob,
  flags: ImportedFlags,
  file: string,
  opened: DisposableStack,
): Promise<Imported> {
  const { entries } = flags;
  const wanted = entries && flags.postings;
  const all = opened.use(openImported());
  const hasLog = entries !== undefined && (await addFromLog(job, entries, all));
  const signers = all
    .postings()
    .find(({ index }) => index === entries?.last)
    ?.signers?.join();
  const signed = () => all.postings().filter((posting) => signers === undefined || posting.signers?.join() === signers);
  const count = countOf(signed());
  if (hasLog && wanted === count) return { ...all, postings: signed };
  if (hasLog && count < (wanted ?? 0))
    throw new Stop(
      `Nothing was sent: the book has ${counted(count)} at these entries, not ${wanted}. Use the command that the import has printed`,
    );
  // A range that does not begin and end with a posting is not the one that an import has printed.
  const isPrinted =
    wanted !== undefined ||
    [entries?.first, entries?.last].every((end) => all.postings().some(({ index }) => index === end));
  const fileJob = await readFile(job, flags, file, "undo");
  const reversed = await addFromFile(fileJob, { entries, isPrinted, hasCount: wanted !== undefined }, file, all);
  const named = () => all.postings().filter(({ line }) => line !== undefined);
  if (entries === undefined) {
    await requireOneImport(job, flags, file, named(), reversed);
    return { ...all, postings: named };
  }
  const reversedThere = reversed.filter((index) => index === undefined || isWithin({ index }, entries));
  if (countOf(named()) + reversedThere.length >= (wanted ?? Number.POSITIVE_INFINITY))
    return { ...all, postings: named };
  if (!hasLog && wanted !== undefined)
    throw new Stop(
      "Nothing was sent: the file lacks postings of that import, and this gateway cannot list them. Give the file as it was imported, or use a gateway that has the whole log",
    );
  const unnamed = signed().filter(({ line }) => line === undefined);
  await checkUnnamed(job, unnamed, count, wanted !== undefined);
  return { ...all, postings: named };
}

/** Throws `Stop` with a command for each import. Reversed postings count, or a second undo would go on to the previous export. */
async function requireOneImport(
  { session, book }: BookJob,
  flags: FileFlags,
  file: string,
  postings: IteratorObject<Found>,
  reversed: Reversed,
): Promise<void> {
  const days = new Map(postings.map(({ index, day }) => [index, day]));
  const [last] = days.keys();
  if (last === undefined) return;
  const indexes = new Set([...days.keys(), ...reversed.filter((index) => index !== undefined)]);
  const ranges = await splitByRun(
    session,
    [...indexes].sort((a, b) => a - b),
  );
  if (ranges?.length === 1) return;
  const commands = (ranges ?? []).toReversed().flatMap((range) => {
    const standing = range
      .map((index) => days.get(index))
      .filter((day) => day !== undefined)
      .sort();
    if (standing.length === 0) return [];
    const entries = { first: range[0] ?? 0, last: range.at(-1) ?? 0 };
    return [
      `  ${counted(standing.length)} from ${standing[0]} to ${standing.at(-1)}:`,
      `    ${undoCommand(book.name, file, entries, { ...flags, postings: range.length })}`,
    ];
  });
  const flaw =
    ranges === undefined
      ? "this gateway lacks the entries that show which import has made the file's postings. Use the command that the import has printed."
      : "the file's postings are in several ranges of the log, as when exports overlap. Run the command of each range that you want to undo; the newest is first.";
  // No posting is at entry 1, so this range counts as a wide one, in which postings by hand are left alone.
  const whole = undoCommand(book.name, file, { first: 1, last }, { ...flags, postings: undefined });
  const lines = [`Nothing was sent: ${flaw}`, ...commands, `To undo them whichever import has made them: ${whole}`];
  throw new Stop(lines.map(visible).join("\n"));
}

/** False if the gateway cannot list the book's postings. */
async function addFromLog({ session, book }: BookJob, { first, last }: Entries, all: Imported): Promise<boolean> {
  try {
    for await (const { postings } of journalPages(session.gateway, book.name, { keeper: book.keeper }))
      for (const posting of postings)
        if (first <= posting.index && posting.index <= last && posting.reverses === null) all.add(posting);
    return true;
  } catch (error) {
    if (!isGone(error)) throw error;
    session.context.process.stderr.write(
      `warning: only postings that the file names can be found: ${visible(error.message)}\n`,
    );
    return false;
  }
}

/** Names those of the postings that are in effect, and throws `Stop` if `--postings` was given. `count` is the number of the signer's postings at the entries. */
async function checkUnnamed(job: BookJob, unnamed: Iterable<Found>, count: number, hasCount: boolean): Promise<void> {
  const refs: string[] = [];
  for (const batch of batchesOf(unnamed)) {
    const used = await lookUp(
      job,
      batch.map(({ ref }) => ref),
    );
    for (const [ref, { isInEffect }] of await fatesOf(job, [...used.values()])) if (isInEffect) refs.push(ref);
  }
  if (refs.length === 0) return;
  const listed = `${refs.slice(0, 10).map(quoted).join(", ")}${refs.length > 10 ? ", …" : ""}`;
  const flaw = `these entries also have ${listed}, which the file lacks`;
  if (hasCount)
    throw new Stop(
      visible(`Nothing was sent: ${flaw}. Some may be from that import, so give the file as it was imported`),
    );
  const remedy = `If all postings at these entries are from that import, add --postings ${count}`;
  job.session.context.process.stderr.write(
    `${visible(`warning: ${flaw}. This leaves ${counted(refs.length)} in the book. ${remedy}`)}\n`,
  );
}

/** Returns the file's postings that are reversed already, and does not add those. */
async function addFromFile(
  job: FileJob,
  { entries, isPrinted, hasCount }: Range,
  file: string,
  all: Imported,
): Promise<Reversed> {
  const { session, staging, checked, mistakes } = job;
  const match =
    checked.account === undefined
      ? undefined
      : await matchBank(job, checked.account, false).catch((error: unknown) =>
          isGone(error) ? undefined : Promise.reject(error),
        );
  if (match !== undefined && !hasCount) checkReading(job, match, entries);
  using progress = startProgress(session, "postings compared", checked.postings);
  const reversed: (number | undefined)[] = [];
  for (const batch of batchesOf(staging.postings())) {
    const rows = await (match === undefined ? compare(job, batch) : compareBank(job, match, batch));
    reversed.push(...(await findReversed(job, rows)));
    for (const compared of rows) {
      const { posting, ref, status, found } = compared;
      const skipped = whySkipped(compared, entries);
      const refuse = (text: string): void =>
        addMistake(mistakes, { line: posting.line, column: checked.referenceColumn, text });
      // A bank's row may have been entered by hand, or have come from another export.
      const isForeign = match !== undefined && found !== undefined && !hasSameReference(checked, posting, found);
      if (skipped !== undefined) all.skipped[skipped]++;
      else if (isForeign && !isPrinted) {
        all.skipped.kept++;
        session.context.process.stderr.write(
          `${visible(`warning: line ${posting.line} is left alone, since the book has it as ${quoted(ref)}`)}\n`,
        );
      } else if (found === undefined)
        refuse(`this gateway lacks the entry of ${quoted(ref)}; use a gateway that has the whole log`);
      else if (status === "conflict" && entries === undefined)
        refuse(
          `${quoted(ref)} has other contents in the book; use the command that the import has printed, or give an export of these postings`,
        );
      else all.add({ ...found, line: posting.line });
    }
    progress.add(batch.length);
  }
  if (mistakes.count > 0) throw new Stop(showMistakes(file, mistakes));
  if (all.skipped.absent === checked.postings)
    throw new Stop(
      "Nothing was sent: the book has none of these references. Give the same file and flags as for the import",
    );
  return reversed;
}

/** Adds a mistake for each row that the book lacks, but may have with another sign or amount. */
function checkReading({ checked, mistakes }: FileJob, match: BankMatch, entries: Entries | undefined): void {
  const keysOf = (day: string, amount: string, memo: string): readonly string[] => [
    `${day} ${amount.replace("-", "")}`,
    `${day}\n${memo}`,
  ];
  const unlisted = match.lines.filter(
    (line) => line.row === undefined && line.origin !== "hand" && isStanding(line) && isWithin(line.posting, entries),
  );
  const byKey = new Map(
    unlisted.flatMap((line) =>
      keysOf(line.posting.day, line.amount, line.posting.memo).map((key) => [key, line] as const),
    ),
  );
  for (const row of newRowsOf(match)) {
    const twin = keysOf(row.day, amountOf(row), row.memo)
      .map((key) => byKey.get(key))
      .find((line) => line !== undefined);
    if (twin === undefined || twin.amount === amountOf(row)) continue;
    const flaw = `these flags read this row as ${amountOf(row)}, but the book has ${twin.amount} on its day, as ${quoted(twin.posting.ref)}`;
    const remedy =
      "give the flags that the import had, even if they were wrong, or use the command that it has printed";
    addMistake(mistakes, { line: row.line, column: checked.referenceColumn, text: `${flaw}; ${remedy}` });
  }
}

function isWithin({ index }: Pick<JournalPosting, "index">, entries: Entries | undefined): boolean {
  return entries === undefined || (entries.first <= index && index <= entries.last);
}

/** A row whose posting was undone has the next revision by now. */
async function findReversed(job: BookJob, rows: readonly Compared[]): Promise<Reversed> {
  const candidates = rows
    .filter((row) => whySkipped(row, undefined) === "before")
    .map(({ ref, status }) => {
      const stem = withoutRevision(ref);
      return status === "new" ? revisionOf(stem, Number(ref.slice(stem.length + 1)) - 1) : ref;
    });
  const used = await lookUp(job, candidates);
  return [...used.values()].filter(({ isReversed }) => isReversed).map(({ posting }) => posting?.index);
}

function whySkipped(
  { ref, posting, status, found }: Compared,
  entries: Entries | undefined,
): keyof Skipped | undefined {
  if (status === "new") return ref !== posting.ref && /~\d+$/.test(ref) ? "before" : "absent";
  if (status === "reversed") return "before";
  if (found === undefined) return undefined;
  // Reversing a reversal would bring its posting back.
  return !isWithin(found, entries) || found.reverses !== null ? "kept" : undefined;
}
