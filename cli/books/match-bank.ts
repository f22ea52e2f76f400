/**
 * Pairs the rows of a bank's export with the book's lines that may be the same payments. `find-doubts.ts` decides whether that is shown.
 *
 * Rule  a row is paired by its day and the bank's own leg, since people edit all else
 * Rule  equal amounts under different identifiers are different payments
 * Rule  each leg in the book stands for at most one row, so equal payments are counted
 */
import { readAmount } from "../../sdk/decimals.ts";
import type { JournalPosting, StatementLine } from "../../sdk/types.ts";
import { type Compared, compare } from "./compare.ts";
import { shiftDay } from "./days.ts";
import type { FileJob } from "./file-job.ts";
import { type Fate, fatesOf, lookUp, type Period, postingsOfAccount } from "./look-up.ts";
import { datedReference, isDerived, legsKey, revisionOf, undoOf, withoutRevision } from "./references.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import type { CheckedPosting } from "./sheet/staging.ts";

/** A book does not record where a posting came from. `either` is subject to the rules for both kinds. */
type Origin = "import" | "hand" | "either";

/** One of the account's legs in the book. `row` is the row of the file that it stands for. */
export type BookLine = {
  readonly posting: JournalPosting;
  readonly amount: string;
  readonly fate: Fate;
  readonly origin: Origin;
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
  /** By the row's line in the file: the reversed posting that a new row would bring back. */
  readonly revived: Map<number, BookLine>;
  /** The references that the new rows have got. */
  readonly chosen: Set<string>;
};

/**
 * The account's lines within `clearingDays` of the file's days. Of the earlier ones, it has only those with the amount of a new row,
 * or all of them if the account begins at 0 and the file does not. `opposite` are lines of the new rows' counterparts that have the amount
 * of such a row's leg, within `settlingDays` of the file's days.
 */
export type Surroundings = Readonly<Record<"earlier" | "later" | "opposite", readonly BookLine[]>>;

type Likeness = (posting: Omit<CheckedPosting, "line">) => string;

/** How long a cheque may take. With a whole month, each rent that was entered by hand would put the next one in doubt. */
export const clearingDays: number = 28;

/** How long a bank takes to settle a pending payment or a transfer. */
export const settlingDays: number = 7;

/** The reference without the endings that have made it unique. An identifier never gets a day as its ending, but may contain one. */
function nameOf({ hasIdentifiers }: CheckedFile, { ref, day }: Pick<CheckedPosting, "ref" | "day">): string {
  const stem = withoutRevision(ref);
  return hasIdentifiers || !stem.includes(`-${day}`) ? stem : stem.replace(new RegExp(`-${day}(-[1-9]\\d*)?$`), "");
}

export function hasSameReference(checked: CheckedFile, row: CheckedPosting, posting: JournalPosting): boolean {
  return nameOf(checked, row) === nameOf(checked, posting);
}

export function hasDerivedReference({ ref }: Pick<JournalPosting, "ref">): boolean {
  return isDerived(withoutRevision(ref));
}

export function amountOf(payment: CheckedPosting | BookLine): string {
  return "amount" in payment ? payment.amount : (payment.legs[0]?.amount ?? "");
}

export function sumOf({ book }: FileJob, payments: readonly (CheckedPosting | BookLine)[]): bigint {
  return payments.reduce((sum, payment) => sum + (readAmount(amountOf(payment), book.decimals) ?? 0n), 0n);
}

export function isStanding({ posting, fate }: BookLine): boolean {
  return posting.reverses === null && fate.isInEffect;
}

export function newRowsOf({ rows, matched }: BankMatch): readonly CheckedPosting[] {
  return rows.filter(({ line }) => !matched.has(line));
}

/** The reversals among `lines` that correct an earlier posting. They count from that posting's day, since the bank has neither of the two. */
export function correctionsOf(lines: readonly BookLine[]): readonly BookLine[] {
  const within = new Set<string>();
  const corrections: BookLine[] = [];
  for (const line of lines) {
    const { ref, reverses } = line.posting;
    if (reverses === null || within.has(reverses)) within.add(ref);
    else if (line.row === undefined) corrections.push(line);
  }
  return corrections;
}

/** With `needsReference`, a posting under another reference is another payment. Rejects with `gone` if the gateway lacks lines of these days. */
export async function matchBank(job: FileJob, account: string, needsReference: boolean): Promise<BankMatch> {
  const { checked } = job;
  const rows = [...job.staging.postings()];
  const { opening, lines } = await readLines(job, { account, rows }, { from: checked.firstDay, to: checked.lastDay });
  const match: BankMatch = { account, rows, opening, lines, matched: new Map(), revived: new Map(), chosen: new Set() };
  const standing = lines.filter(isStanding);
  const reversed = lines.filter(({ posting, fate }) => posting.reverses === null && !fate.isInEffect && !fate.hasUndo);
  pair(match, standing, (posting) => nameOf(checked, posting));
  pair(match, reversed, (posting) => nameOf(checked, posting) + legsKey(posting));
  if (needsReference) return match;
  const hasNoIdentifier = (line: BookLine): boolean => lacksIdentifier(checked, line);
  // A file has to have the imported lines of its days, but need not have the others.
  const candidates = standing
    .filter((line) => line.row === undefined && hasNoIdentifier(line))
    .sort((a, b) => Number(a.origin === "hand") - Number(b.origin === "hand"));
  // Among equal payments, texts and accounts decide which one is new.
  for (const likeness of [({ memo }) => memo, legsKey, () => ""] satisfies Likeness[])
    pair(match, candidates, likeness);
  pair(match, reversed.filter(hasNoIdentifier), legsKey);
  // The bank lists a returned payment as two rows, and the book may have it as a posting and its reversal.
  const unlisted = new Set(lines.filter(({ row }) => row === undefined).map(({ posting }) => posting.ref));
  const returns = lines.filter(
    ({ posting: { ref, reverses }, fate }) =>
      reverses !== null && fate.isInEffect && ref !== undoOf(reverses) && !unlisted.has(reverses),
  );
  pair(match, returns, () => "");
  return match;
}

function lacksIdentifier({ hasIdentifiers }: CheckedFile, { origin, posting }: BookLine): boolean {
  return !hasIdentifiers || origin === "hand" || hasDerivedReference(posting);
}

/** The references of the postings whose reversal the file lists as a row. */
export function returnedOf({ lines }: BankMatch): ReadonlySet<string | null> {
  return new Set(lines.filter(({ row }) => row !== undefined).map(({ posting }) => posting.reverses));
}

/**
 * A reversed posting leaves nothing in the account, so its row is new again: the bank may have collected an expired hold after all.
 * The row stays paired if another posting has replaced the reversed one, or if the file has nothing that came after the reversal.
 */
export function reviveReversed({ checked }: FileJob, match: BankMatch): void {
  const { lines, matched, revived } = match;
  const returned = returnedOf(match);
  const imported = lines.filter(({ row, origin }) => row !== undefined && origin !== "hand");
  const newestIndex =
    newRowsOf(match).length > 0
      ? Number.POSITIVE_INFINITY
      : imported.reduce((newest, { posting }) => Math.max(newest, posting.index), 0);
  const keyOf = ({ posting, amount }: BookLine): string => `${posting.day} ${amount}`;
  const unlisted = Map.groupBy(
    lines.filter((line) => line.row === undefined && isStanding(line)),
    keyOf,
  );
  for (const line of lines) {
    const { row, posting, fate } = line;
    if (row === undefined || fate.isInEffect || returned.has(posting.ref)) continue;
    const reversalIndex = fate.last.posting?.index ?? posting.index;
    const replacement = unlisted
      .get(keyOf(line))
      ?.find(
        (other) => other.row === undefined && (lacksIdentifier(checked, other) || other.posting.index > reversalIndex),
      );
    if (replacement !== undefined) replacement.row = row;
    else if (reversalIndex < newestIndex) {
      delete line.row;
      matched.delete(row.line);
      revived.set(row.line, line);
    }
  }
}

/** Rejects with `gone` if the gateway lacks lines of these days. */
export async function readSurroundings(job: FileJob, match: BankMatch): Promise<Surroundings> {
  const { firstDay, lastDay, balance } = job.checked;
  const amounts = new Set(newRowsOf(match).map(amountOf));
  const isWanted = (line: StatementLine): boolean => amounts.has(line.amount);
  const to = shiftDay(firstDay, -1);
  // Only its history tells a card that is paid off from a new account.
  const mayBeNew = match.opening === 0n && (balance?.opening ?? 0n) !== 0n;
  const before = mayBeNew ? { to } : { from: shiftDay(firstDay, -clearingDays), to, isWanted };
  const after = { from: shiftDay(lastDay, 1), to: shiftDay(lastDay, clearingDays) };
  return {
    earlier: amounts.size === 0 ? [] : (await readLines(job, match, before)).lines,
    later: (await readLines(job, match, after)).lines,
    opposite: await readOpposite(job, match),
  };
}

async function readOpposite(job: FileJob, match: BankMatch): Promise<readonly BookLine[]> {
  const { firstDay, lastDay } = job.checked;
  const days = { from: shiftDay(firstDay, -settlingDays), to: shiftDay(lastDay, settlingDays) };
  const counterLegs = newRowsOf(match).flatMap(({ legs }) => legs.slice(1));
  const found: (readonly BookLine[])[] = [];
  for (const [account, legs] of Map.groupBy(counterLegs, (leg) => leg.account)) {
    const amounts = new Set(legs.map(({ amount }) => amount));
    const isWanted = ({ amount }: StatementLine): boolean => amounts.has(amount);
    const { lines } = await readLines(job, { account, rows: [] }, { ...days, isWanted });
    // An import of the counterpart's own export names that account first.
    found.push(lines.filter(({ posting }) => posting.legs.length === 2 && posting.legs[0]?.account === account));
  }
  return found.flat();
}

/** An import posts two legs, with the account's own first, and with a derived reference or one of its counterparts. */
function originTest(
  { references, counterpart }: CheckedFile,
  { account, rows }: Pick<BankMatch, "account" | "rows">,
): (posting: JournalPosting) => Origin {
  // A file without references gives only derived ones, so the counterparts in its column add no evidence.
  const named = references === "made" ? [] : rows.map(({ legs }) => legs[1]?.account);
  const counterparts = new Set([...named, ...(counterpart === undefined ? [] : [counterpart])]);
  const givesAnyCounterpart = named.some((name) => name !== counterpart);
  return (posting) => {
    const { legs, reverses } = posting;
    if (reverses !== null || legs.length !== 2 || legs[0]?.account !== account) return "hand";
    if (hasDerivedReference(posting) || counterparts.has(legs[1]?.account)) return "import";
    return givesAnyCounterpart ? "either" : "hand";
  };
}

async function readLines(
  job: FileJob,
  file: Pick<BankMatch, "account" | "rows">,
  period: Period,
): Promise<Pick<BankMatch, "opening" | "lines">> {
  const { account } = file;
  const lines: BookLine[] = [];
  let opening = 0n;
  if (!job.plan.before.has(account)) return { opening, lines };
  const originOf = originTest(job.checked, file);
  for await (const page of postingsOfAccount(job, account, period)) {
    opening = readAmount(page.opening, job.book.decimals) ?? 0n;
    const fates = await fatesOf(job, page.postings);
    for (const { ref, posting } of page.postings) {
      const fate = fates.get(ref);
      if (posting === null || fate === undefined) throw new Error("assert: a statement's line has its posting");
      for (const leg of posting.legs)
        if (leg.account === account) lines.push({ posting, amount: leg.amount, fate, origin: originOf(posting) });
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

/** Like `compare`, for some of the match's rows. */
export async function compareBank(
  job: FileJob,
  match: BankMatch,
  rows: readonly CheckedPosting[],
): Promise<Compared[]> {
  const unmatched = rows.filter(({ line }) => !match.matched.has(line));
  const fresh = await (job.checked.hasIdentifiers
    ? compare({ ...job, revivesReversed: true }, unmatched)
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
