/**
 * Pairs the rows of a bank's export with the book's lines that may be the same payments. `check-overlap.ts` decides whether that is shown.
 *
 * Rule  a row is paired by its day and the bank's own leg, since people edit all else
 * Rule  equal amounts under different identifiers are different payments, unless an overlapping file lacks the older one and no cut explains that
 * Rule  each leg in the book stands for at most one row, so equal payments are counted
 */
import { readAmount } from "../../sdk/decimals.ts";
import type { JournalPosting } from "../../sdk/types.ts";
import { isGone } from "../with-gateway.ts";
import { type Compared, compare } from "./compare.ts";
import { dayMs, shiftDay } from "./days.ts";
import type { FileJob } from "./file-job.ts";
import { acrossTest, cutOffTest, type Payment, recurringMs } from "./find-cut-off.ts";
import { type Fate, fatesOf, lookUp, negated, postingsOfAccount } from "./look-up.ts";
import { datedReference, isDerived, legsKey, referenceKey, revisionOf, undoOf, withoutRevision } from "./references.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import type { CheckedPosting } from "./sheet/staging.ts";
import { areOtherMemos } from "./similar.ts";

/** One of the account's legs in the book. `row` is the row of the file that it stands for. */
export type BookLine = {
  readonly posting: JournalPosting;
  readonly amount: string;
  readonly fate: Fate;
  row?: CheckedPosting;
};

export type BankMatch = {
  readonly account: string;
  readonly rows: readonly CheckedPosting[];
  /** The account's balance before the file's first day, and its lines on the file's days. */
  readonly opening: bigint;
  readonly lines: readonly BookLine[];
  readonly byHand: ReadonlySet<BookLine>;
  /** The imported lines of the weeks before and after the file's days. Read only if the file has new rows, and the book has lines on its days. */
  earlier: readonly BookLine[];
  later: readonly BookLine[];
  /** The lines with a recurring price that the file may lack only because of where it was cut. */
  readonly cutOff: Set<BookLine>;
  /** By the row's line in the file. */
  readonly matched: Map<number, BookLine>;
  /** The lines that equal a row, but have an identifier of their own. */
  readonly distinct: Set<BookLine>;
  /** The lines whose reference may be another identifier, or one that was entered by hand. */
  readonly contested: Set<BookLine>;
  /** The references that the new rows have got. */
  readonly chosen: Set<string>;
};

type Likeness = (posting: Omit<CheckedPosting, "line">) => string;

/** Equal amounts occur by chance, but rarely this many different ones. */
export const beyondChance: number = 3;

/** The reference without the endings that have made it unique. An identifier never gets a day as its ending, but may contain one. */
function nameOf({ hasIdentifiers }: CheckedFile, { ref, day }: Pick<CheckedPosting, "ref" | "day">): string {
  const stem = withoutRevision(ref);
  return hasIdentifiers ? stem : stem.replace(new RegExp(`-${day}(-[1-9]\\d*)?$`), "");
}

export function hasSameReference(checked: CheckedFile, row: CheckedPosting, posting: JournalPosting): boolean {
  return nameOf(checked, row) === nameOf(checked, posting);
}

export function hasSameIdentifier(checked: CheckedFile, { row, posting }: BookLine): boolean {
  return checked.hasIdentifiers && row !== undefined && hasSameReference(checked, row, posting);
}

/** A bank's import posts two legs, with the account's own first. The book does not record more about a posting's origin. */
function hasImportedLegs({ account }: BankMatch, { posting: { legs, reverses } }: BookLine): boolean {
  return reverses === null && legs.length === 2 && legs[0]?.account === account;
}

export function mayBeImported(match: BankMatch, line: BookLine): boolean {
  return hasImportedLegs(match, line) && !match.byHand.has(line);
}

/** A word, and then words or short numbers, such as OPEN or CHQ-7. */
const typedReference = /^(\p{L}+)(?:[-_./# ]+(?:\p{L}+|\d{1,4}))*$/u;

/** The lines that have neither the counterpart nor the kind of reference that an import of such a file gives. */
function findPostedByHand(
  checked: CheckedFile,
  rows: readonly CheckedPosting[],
  lines: readonly BookLine[],
): Set<BookLine> {
  const hasFreeText = checked.references !== "made" && !checked.hasIdentifiers;
  // Such a file can give any reference and any counterpart.
  if (hasFreeText && rows.some(({ legs }) => legs[1]?.account !== checked.counterpart)) return new Set();
  const firstWordOf = (ref: string): string | undefined => typedReference.exec(withoutRevision(ref))?.[1];
  const ownWords = new Set(rows.map(({ ref }) => firstWordOf(ref)));
  return new Set(
    lines.filter(({ posting: { ref, legs } }) => {
      const word = firstWordOf(ref);
      return word !== undefined && !ownWords.has(word) && legs[1]?.account !== checked.counterpart;
    }),
  );
}

export function countAmounts(lines: readonly BookLine[]): number {
  return new Set(lines.map(({ amount }) => amount)).size;
}

/** True if the book has the whole file. One amount can recur by chance, as a fare does, so it takes two to show that. */
export function isRepeatedFile(checked: CheckedFile, { rows, lines, matched }: BankMatch): boolean {
  const own = lines.filter(({ row, posting }) => row !== undefined && hasSameReference(checked, row, posting));
  return matched.size === rows.length && countAmounts(own) > 1;
}

export function amountOf({ legs }: CheckedPosting): string {
  return legs[0]?.amount ?? "";
}

export function isStanding({ posting, fate }: BookLine): boolean {
  return posting.reverses === null && fate.isInEffect;
}

/** With `needsReference`, a posting under another reference is another payment. Rejects with `gone` if the gateway lacks lines of these days. */
export async function matchBank(job: FileJob, account: string, needsReference: boolean): Promise<BankMatch> {
  const rows = [...job.staging.postings()];
  const { opening, lines } = await readLines(job, account, job.checked.firstDay, job.checked.lastDay);
  const match: BankMatch = {
    account,
    rows,
    opening,
    lines,
    byHand: findPostedByHand(job.checked, rows, lines),
    earlier: [],
    later: [],
    cutOff: new Set(),
    matched: new Map(),
    distinct: new Set(),
    contested: new Set(),
    chosen: new Set(),
  };
  const { checked } = job;
  const standing = match.lines.filter(isStanding);
  const reversed = match.lines.filter(
    ({ posting, fate }) => posting.reverses === null && !fate.isInEffect && !fate.hasUndo,
  );
  pair(match, standing, (posting) => nameOf(checked, posting));
  pair(match, reversed, (posting) => nameOf(checked, posting) + legsKey(posting));
  if (lines.length > 0 && match.matched.size < rows.length) await addSurroundings(job, match);
  if (needsReference) return match;
  findOtherIdentifiers(checked, match, [...standing, ...reversed]);
  const candidates = standing.filter((line) => !match.distinct.has(line));
  // Among equal payments, texts and accounts decide which one is new.
  for (const likeness of [({ memo }) => memo, legsKey, () => ""] satisfies Likeness[])
    pair(match, candidates, likeness);
  pair(
    match,
    reversed.filter((line) => !match.distinct.has(line)),
    legsKey,
  );
  // The bank lists a returned payment as two rows, and the book may have it as a posting and its reversal.
  const unlisted = new Set(match.lines.filter(({ row }) => row === undefined).map(({ posting }) => posting.ref));
  const returns = match.lines.filter(
    ({ posting: { ref, reverses }, fate }) =>
      reverses !== null && fate.isInEffect && ref !== undoOf(reverses) && !unlisted.has(reverses),
  );
  pair(match, returns, () => "");
  return match;
}

/** Fills `earlier`, `later` and `cutOff` from the imports of the weeks around the file. */
async function addSurroundings(job: FileJob, match: BankMatch): Promise<void> {
  const { checked } = job;
  const { firstDay, lastDay } = checked;
  const importsAround = async (day: string, fromMs: number, toMs: number): Promise<readonly BookLine[]> => {
    try {
      const { lines } = await readLines(job, match.account, shiftDay(day, fromMs), shiftDay(day, toMs));
      const around = { ...match, byHand: findPostedByHand(checked, match.rows, lines) };
      return lines.filter((line) => isStanding(line) && mayBeImported(around, line));
    } catch (error) {
      // A gateway only needs to have the file's own days.
      if (isGone(error)) return [];
      throw error;
    }
  };
  match.earlier = await importsAround(firstDay, -recurringMs, -dayMs);
  match.later = await importsAround(lastDay, dayMs, recurringMs);
  const imported = match.lines.filter((line) => isStanding(line) && mayBeImported(match, line));
  const lacking = imported.filter(({ row }) => row === undefined);
  if (checked.references === "made" || lacking.length === 0) return;
  const paymentOf = ({ posting, amount, row }: BookLine): Payment => ({
    day: posting.day,
    amount,
    isShared: row !== undefined,
  });
  const isCutOff = cutOffTest({
    firstDay,
    lastDay,
    isOlder: lastImportedDay(match) >= lastDay,
    inFile: match.rows.map((row) => ({ day: row.day, amount: amountOf(row), isShared: match.matched.has(row.line) })),
    inBook: [...match.earlier, ...imported, ...match.later].map(paymentOf),
  });
  for (const line of lacking) if (isCutOff(paymentOf(line))) match.cutOff.add(line);
}

/** How far the book's imports reach, as far as the match knows them. */
export function lastImportedDay(match: BankMatch): string {
  return [...match.lines, ...match.later]
    .filter((line) => isStanding(line) && mayBeImported(match, line))
    .reduce((last, { posting }) => (posting.day > last ? posting.day : last), "");
}

async function readLines(
  job: FileJob,
  account: string,
  from: string,
  to: string,
): Promise<Pick<BankMatch, "opening" | "lines">> {
  const lines: BookLine[] = [];
  let opening = 0n;
  if (!job.plan.before.has(account)) return { opening, lines };
  for await (const page of postingsOfAccount(job, account, { from, to })) {
    opening = readAmount(page.opening, job.book.decimals) ?? 0n;
    const fates = await fatesOf(job, page.postings);
    for (const { ref, posting } of page.postings) {
      const fate = fates.get(ref);
      if (posting === null || fate === undefined) throw new Error("assert: a statement's line has its posting");
      for (const leg of posting.legs) if (leg.account === account) lines.push({ posting, amount: leg.amount, fate });
    }
  }
  return { opening, lines };
}

function pair({ rows, matched }: BankMatch, lines: readonly BookLine[], likeness: Likeness): void {
  const free = lines.filter(({ row }) => row === undefined).reverse();
  if (free.length === 0) return;
  const byKey = Map.groupBy(free, ({ posting, amount }) => `${posting.day} ${amount} ${likeness(posting)}`);
  for (const row of rows.filter(({ line }) => !matched.has(line))) {
    const line = byKey.get(`${row.day} ${amountOf(row)} ${likeness(row)}`)?.pop();
    if (line === undefined) continue;
    line.row = row;
    matched.set(row.line, line);
  }
}

/** Fills `distinct` and `contested` from the unpaired lines that an import may have posted under a reference of its file. */
function findOtherIdentifiers(checked: CheckedFile, match: BankMatch, lines: readonly BookLine[]): void {
  if (checked.references === "made") return;
  const open = match.rows.filter(({ line }) => !match.matched.has(line));
  const byLegs = Map.groupBy(open, (row) => row.day + legsKey(row));
  const equalRows = ({ posting }: BookLine): readonly CheckedPosting[] =>
    byLegs.get(posting.day + legsKey(posting)) ?? [];
  const named = lines.filter(
    (line) => line.row === undefined && mayBeImported(match, line) && !isDerived(withoutRevision(line.posting.ref)),
  );
  const others = named.filter(
    (line) => equalRows(line).length > 0 && equalRows(line).every((row) => isOtherPayment(checked, row, line.posting)),
  );
  const alike = others.filter((line) => equalRows(line).some(({ memo }) => memo === line.posting.memo));
  const mayBeRenumbered = countAmounts(alike) >= beyondChance && others.length === named.length;
  // A file that overlaps the book should have these lines too. A bank may change an identifier when it books a pending payment.
  const liesAcross = acrossTest([...match.matched].map(([line, { posting }]) => ({ ...posting, line })));
  const mayBeRebooked = (line: BookLine): boolean =>
    match.matched.size > 0 &&
    !(match.cutOff.has(line) && equalRows(line).every((row) => liesAcross({ ...line.posting, line: row.line })));
  for (const line of others) (mayBeRenumbered || mayBeRebooked(line) ? match.contested : match.distinct).add(line);
  if (checked.hasIdentifiers) for (const line of named) if (!match.distinct.has(line)) match.contested.add(line);
}

/** For a posting with the row's day and legs. It has to look like this import's own, since a reference may also be a voucher's number. */
function isOtherPayment(checked: CheckedFile, row: CheckedPosting, posting: JournalPosting): boolean {
  const own = referenceKey(nameOf(checked, row));
  const theirs = referenceKey(nameOf(checked, posting));
  // A prefix or a spreadsheet may have changed the identifier.
  if (own.endsWith(theirs) || theirs.endsWith(own)) return false;
  const isUnsorted = row.legs[1]?.account === checked.counterpart;
  if (!checked.hasIdentifiers) return isUnsorted && !isDerived(row.ref) && areOtherMemos(row.memo, posting.memo);
  return isUnsorted ? (row.memo === "") === (posting.memo === "") : row.memo !== "" && row.memo === posting.memo;
}

/** A row and its opposite in the book, if the file overlaps the book better with the opposite sign. A refund or two do not show that. */
export function findMirrored(match: BankMatch): BookLine | undefined {
  const standing = match.lines.filter(isStanding);
  const opposite: BookLine[] = standing.map(({ posting, amount, fate }) => ({
    posting,
    fate,
    amount: negated(amount),
  }));
  const matched = new Map<number, BookLine>();
  pair({ ...match, matched }, opposite, () => "");
  const lacksNone = opposite.every((line) => line.row !== undefined || !hasImportedLegs(match, line));
  const isWhole = matched.size > 1 && matched.size === match.rows.length;
  const overlaps = lacksNone || isWhole || countAmounts([...matched.values()]) >= beyondChance;
  return overlaps && matched.size > match.matched.size
    ? opposite.find(({ row }) => row && !match.matched.has(row.line))
    : undefined;
}

/** Like `compare`, for some of the match's rows. */
export async function compareBank(
  job: FileJob,
  match: BankMatch,
  rows: readonly CheckedPosting[],
): Promise<Compared[]> {
  const unmatched = rows.filter(({ line }) => !match.matched.has(line));
  const fresh = await (job.checked.hasIdentifiers
    ? compare(job, unmatched)
    : withFreeReferences(job, match, unmatched));
  const known = rows.flatMap((posting): Compared[] => {
    const line = match.matched.get(posting.line);
    if (line === undefined) return [];
    const { posting: found, fate } = line;
    const status = !fate.isInEffect ? "reversed" : fate.hasUndo ? "restored" : "present";
    return [{ posting, ref: found.ref, found, fate, status }];
  });
  return [...known, ...fresh].sort((a, b) => a.posting.line - b.posting.line);
}

/** A text such as RENT returns each month, and then gets its day. A reference that is taken on the same day gets a revision. */
async function withFreeReferences(
  job: FileJob,
  { chosen }: BankMatch,
  rows: readonly CheckedPosting[],
): Promise<Compared[]> {
  const fresh: Compared[] = [];
  let tries = rows.map((posting) => ({ posting, stem: posting.ref, revision: 1 }));
  while (tries.length > 0) {
    const used = await lookUp(
      job,
      tries.map(({ stem, revision }) => revisionOf(stem, revision)),
    );
    const next: typeof tries = [];
    for (const { posting, stem, revision } of tries) {
      const ref = revisionOf(stem, revision);
      const isTaken = used.has(ref) || chosen.has(ref) || (ref !== posting.ref && job.isInFile(ref));
      if (!isTaken) {
        chosen.add(ref);
        fresh.push({ posting, ref, status: "new" });
      } else if (stem.includes(posting.day) || used.get(ref)?.posting?.day === posting.day)
        next.push({ posting, stem, revision: revision + 1 });
      else next.push({ posting, stem: datedReference(stem, posting.day), revision: 1 });
    }
    tries = next;
  }
  return fresh;
}
