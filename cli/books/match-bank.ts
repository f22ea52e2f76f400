/**
 * Finds out which rows of a bank's export a book has already.
 *
 * Rule  a row is recognised by its day and the bank's own leg, since people edit all else
 * Rule  each leg in the book stands for at most one row, so equal payments are counted
 */
import { readAmount } from "../../sdk/decimals.ts";
import type { JournalPosting } from "../../sdk/types.ts";
import { type Compared, compare } from "./compare.ts";
import type { FileJob } from "./file-job.ts";
import { type Fate, fatesOf, lookUp, negated, postingsOfAccount } from "./look-up.ts";
import { datedReference, isDerived, legsKey, referenceKey, revisionOf, undoOf, withoutRevision } from "./references.ts";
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
  /** By the row's line in the file. */
  readonly matched: Map<number, BookLine>;
  /** The references that the new rows have got. */
  readonly chosen: Set<string>;
};

type Likeness = (posting: Omit<CheckedPosting, "line">) => string;

/** The reference without the endings that have made it unique. */
export function nameOf({ ref, day }: Pick<CheckedPosting, "ref" | "day">): string {
  const stem = withoutRevision(ref);
  return isDerived(stem) ? stem : (stem.split(`-${day}`)[0] ?? stem);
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
  const match: BankMatch = { account, rows, ...(await readLines(job, account)), matched: new Map(), chosen: new Set() };
  const standing = match.lines.filter(isStanding);
  const reversed = match.lines.filter(
    ({ posting, fate }) => posting.reverses === null && !fate.isInEffect && !fate.hasUndo,
  );
  pair(match, standing, nameOf);
  if (needsReference) {
    pair(match, reversed, (posting) => nameOf(posting) + legsKey(posting));
    return match;
  }
  // Among equal payments, texts and accounts decide which one is new.
  const candidates = withoutOtherIdentifiers(job, rows, standing);
  for (const likeness of [({ memo }) => memo, legsKey, () => ""] satisfies Likeness[])
    pair(match, candidates, likeness);
  pair(match, reversed, legsKey);
  // The bank lists a returned payment as two rows, and the book may have it as a posting and its reversal.
  const unlisted = new Set(match.lines.filter(({ row }) => row === undefined).map(({ posting }) => posting.ref));
  const returns = match.lines.filter(
    ({ posting: { ref, reverses }, fate }) =>
      reverses !== null && fate.isInEffect && ref !== undoOf(reverses) && !unlisted.has(reverses),
  );
  pair(match, returns, () => "");
  return match;
}

async function readLines(job: FileJob, account: string): Promise<Pick<BankMatch, "opening" | "lines">> {
  const lines: BookLine[] = [];
  let opening = 0n;
  if (!job.plan.before.has(account)) return { opening, lines };
  for await (const page of postingsOfAccount(job, account, { from: job.checked.firstDay, to: job.checked.lastDay })) {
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

/**
 * Leaves out the lines that have another number of the file's own form, if their memos tell them from the rows with the same legs.
 * An export can begin or end within a day, so on those two days another identifier is enough.
 */
function withoutOtherIdentifiers(
  { checked }: FileJob,
  rows: readonly CheckedPosting[],
  lines: readonly BookLine[],
): readonly BookLine[] {
  if (checked.references === "made") return lines;
  const byLegs = Map.groupBy(rows, (row) => row.day + legsKey(row));
  const formOf = (ref: string): string =>
    ref.replaceAll(/[a-z\d]{12,}/gi, ({ length }) => "#".repeat(length)).replaceAll(/[a-f\d]/gi, "#");
  const forms = new Set(rows.map(({ ref }) => formOf(ref)));
  const keys = new Set(rows.map(({ ref }) => referenceKey(ref)));
  return lines.filter(({ posting }) => {
    const isOther = forms.has(formOf(nameOf(posting))) && !keys.has(referenceKey(nameOf(posting)));
    if (!isOther) return true;
    if (checked.hasIdentifiers && [checked.firstDay, checked.lastDay].includes(posting.day)) return false;
    const isNumbered = /\d/.test(nameOf(posting)) && !isDerived(nameOf(posting));
    const equal = byLegs.get(posting.day + legsKey(posting));
    return !(isNumbered && equal?.every(({ memo }) => areOtherMemos(memo, posting.memo)));
  });
}

/** A row and its opposite in the book, if the book has more of the file's rows with the opposite sign than with their own. */
export function findMirrored(match: BankMatch): BookLine | undefined {
  const standing = match.lines.filter(isStanding);
  const opposite: BookLine[] = standing.map(({ posting, amount, fate }) => ({
    posting,
    fate,
    amount: negated(amount),
  }));
  const matched = new Map<number, BookLine>();
  pair({ ...match, matched }, opposite, () => "");
  return matched.size > match.matched.size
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
