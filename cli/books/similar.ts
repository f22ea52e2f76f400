/** Finds the postings of a book that a file repeats under other references. It reads only the days that the file covers. */
import { DatabaseSync } from "node:sqlite";
import { journalPages } from "../../sdk/books.ts";
import { GatewayError } from "../../sdk/errors.ts";
import type { JournalPosting } from "../../sdk/types.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { isGone } from "../with-gateway.ts";
import type { Compared, Comparing } from "./compare.ts";
import { fatesOf, lookUp, postingsOfAccount } from "./look-up.ts";
import { isDerived, legsKey, referenceKey, spellingKey, withoutRevision } from "./references.ts";
import { quoted } from "./sheet/mistakes.ts";

export type Search = Comparing & {
  readonly from: string;
  readonly to: string;
};

/** `isRepeat` is false for an equal posting whose reference and memo both differ. */
export type Similar = { readonly ref: string; readonly isRepeat: boolean };

export type SimilarFinder = Disposable & {
  /** For postings whose status is `new`. */
  readonly find: (fresh: readonly Compared[]) => Promise<Map<Compared, Similar>>;
};

/** For each kind of match. It keeps the search linear on a day with thousands of equal payments. */
const candidatesMax = 8;

export function openSimilarFinder(search: Search): SimilarFinder {
  const db = new DatabaseSync("");
  db.exec(`PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; BEGIN;
    CREATE TABLE other (ref TEXT PRIMARY KEY, day TEXT, key TEXT, legs TEXT, derived INTEGER, memo TEXT, reversed INTEGER);
    CREATE INDEX of_key ON other (day, reversed, key); CREATE INDEX of_legs ON other (day, reversed, legs, derived);
    CREATE INDEX of_memo ON other (day, reversed, legs, memo)`);
  const select = db.prepare(
    ["key = :key", "legs = :legs AND memo = :memo", "legs = :legs AND derived = 1", "legs = :legs"]
      // A reversed posting is in effect again if its reversal was reversed, but must not displace the others.
      .flatMap((match) => [`reversed = 0 AND ${match}`, `reversed = 1 AND ${match}`])
      .map(
        (match) => `SELECT * FROM (SELECT ref, memo FROM other WHERE day = :day AND ${match} LIMIT ${candidatesMax})`,
      )
      .join(" UNION ALL "),
  );
  const candidatesOf = (one: Compared): Similar[] => {
    const key = referenceKey(one.posting.ref);
    const { day, memo } = one.posting;
    return select.all({ day, key, memo, legs: legsKey(one.posting) }).map((other) => ({
      ref: String(other.ref),
      isRepeat: isRepeat(one, withoutRevision(String(other.ref)), String(other.memo)),
    }));
  };
  const keep = keeperOf(db, search);
  const gaps = new Map<string, Error | undefined>();
  let loaded: Promise<boolean> | undefined;
  return {
    find: async (fresh) => {
      if (fresh.length === 0 || search.book.accounts === 0) return new Map();
      loaded ??= loadJournal(search, keep);
      if (!(await loaded)) await loadAccounts(search, fresh, gaps, keep);
      const candidates = fresh.map(candidatesOf);
      const used = await lookUp(search, [...new Set(candidates.flat().map(({ ref }) => ref))]);
      const fates = await fatesOf(search, [...used.values()]);
      return new Map(
        fresh.flatMap((one, i) => {
          const standing = candidates[i]?.filter(({ ref }) => fates.get(ref)?.isInEffect) ?? [];
          const best = standing.find((other) => other.isRepeat) ?? standing[0];
          return best === undefined ? [] : [[one, best] as const];
        }),
      );
    },
    [Symbol.dispose]: () => db.close(),
  };
}

/** True if each memo has a word that the other lacks. A memo to which notes were added is still the same. */
function areOtherMemos(one: string, other: string): boolean {
  const [own, theirs] = [one, other].map((memo) => new Set(spellingKey(memo).match(/[\p{L}\p{N}]+/gu)));
  const all = new Set([...(own ?? []), ...(theirs ?? [])]);
  return all.size !== own?.size && all.size !== theirs?.size;
}

/** `other` and `memo` belong to a posting of the same day, with the same key or the same legs. */
function isRepeat({ posting, ref }: Compared, other: string, memo: string): boolean {
  // An edited memo changes a derived reference, and a reversed posting may have been corrected under any reference.
  if (isDerived(ref) || isDerived(other) || ref !== posting.ref) return true;
  return referenceKey(ref) === referenceKey(other) || !areOtherMemos(posting.memo, memo);
}

type Keep = (posting: JournalPosting) => void;

/** Keeps the postings that the file does not name. */
function keeperOf(db: DatabaseSync, { isInFile }: Search): Keep {
  const add = db.prepare("INSERT OR IGNORE INTO other VALUES (?, ?, ?, ?, ?, ?, 0)");
  const markReversed = db.prepare("UPDATE other SET reversed = 1 WHERE ref = ?");
  return (posting) => {
    const { ref, day, memo, reverses } = posting;
    if (reverses !== null) return void markReversed.run(reverses);
    const stem = withoutRevision(ref);
    if (isInFile(stem) || isInFile(ref)) return;
    add.run(ref, day, referenceKey(stem), legsKey(posting), Number(isDerived(stem)), memo);
  };
}

/** False if the gateway has a gap in these days. */
async function loadJournal({ session, book, from, to }: Search, keep: Keep): Promise<boolean> {
  try {
    for await (const { postings } of journalPages(session.gateway, book.name, { keeper: book.keeper, from, to }))
      postings.forEach(keep);
  } catch (error) {
    if (isGone(error)) return false;
    throw error;
  }
  return true;
}

/** An equal posting is in each of its accounts, so one complete account is enough. `gaps` has the accounts that were tried, with any refusal. */
async function loadAccounts(
  search: Search,
  fresh: readonly Compared[],
  gaps: Map<string, Error | undefined>,
  keep: Keep,
): Promise<void> {
  for (const { legs } of fresh.map(({ posting }) => posting)) {
    for (const { account } of legs.filter((leg) => !gaps.has(leg.account))) {
      gaps.set(account, undefined);
      try {
        for await (const { postings } of postingsOfAccount(search, account, search))
          for (const { posting } of postings) if (posting !== null) keep(posting);
      } catch (error) {
        if (error instanceof GatewayError && error.code === "not-found") continue;
        if (!isGone(error)) throw error;
        gaps.set(account, error);
      }
    }
    const refusals = legs.map(({ account }) => gaps.get(account));
    if (refusals[0] !== undefined && !refusals.includes(undefined)) throw cannotCompare(refusals[0]);
  }
}

/** `moreFlags` follow the advised one. */
export function cannotCompare({ message }: Error, moreFlags = ""): Stop {
  const remedy =
    "If you are sure that the book has none of these postings under another reference, add --allow-similar";
  return new Stop(
    `Nothing was sent, since the book cannot be compared: ${visible(message)}. ${remedy}${moreFlags}`,
    exitCodes.failed,
  );
}

const similarRemedy =
  "use the same references and flags as before, or leave out the repeats. Only if they are different postings, add --allow-similar";

export function whySimilar(ref: string, other: string): string {
  return `${quoted(ref)} seems to be in the book already, as ${quoted(other)} of the same day; ${similarRemedy}`;
}
