/** Finds the postings of a book that a file repeats under other references. It reads only the days that the file covers. */
import { DatabaseSync } from "node:sqlite";
import { journalPages } from "../../sdk/books.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { OldGateway, Stop } from "../stop.ts";
import { isGone } from "../with-gateway.ts";
import { type Compared, type Comparing, lookUp } from "./compare.ts";
import { isDerived, legsKey, referenceKey, withoutRevision } from "./references.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import { quoted } from "./sheet/mistakes.ts";

export type Search = Comparing & {
  readonly from: string;
  readonly to: string;
  readonly references: CheckedFile["references"];
};

/** `isRepeat` is false for an equal posting with an unrelated reference: two equal payments on one day are common. */
export type Similar = { readonly ref: string; readonly isRepeat: boolean };

export type SimilarFinder = Disposable & {
  /** For postings whose status is `new`. */
  readonly find: (fresh: readonly Compared[]) => Promise<Map<Compared, Similar>>;
};

/** For each kind of match. It keeps the search linear on a day with thousands of equal payments. */
const candidatesMax = 8;

/** A derived reference has no number that another one could share. */
const derived = "";

function endOf(key: string): string {
  return key.slice(key.lastIndexOf(" "));
}

export function openSimilarFinder(search: Search): SimilarFinder {
  const db = new DatabaseSync("");
  db.exec(`PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; BEGIN;
    CREATE TABLE other (ref TEXT PRIMARY KEY, day TEXT, key TEXT, legs TEXT, ending TEXT);
    CREATE INDEX of_key ON other (day, key); CREATE INDEX of_legs ON other (day, legs, ending)`);
  const select = db.prepare(
    ["key = :key", "legs = :legs AND ending = :ending", `legs = :legs AND ending = '${derived}'`, "legs = :legs"]
      .map((match) => `SELECT * FROM (SELECT ref FROM other WHERE day = :day AND ${match} LIMIT ${candidatesMax})`)
      .join(" UNION "),
  );
  const candidatesOf = (one: Compared): Similar[] => {
    const key = referenceKey(one.posting.ref);
    return select.all({ day: one.posting.day, key, legs: legsKey(one.posting), ending: endOf(key) }).map(({ ref }) => ({
      ref: String(ref),
      isRepeat: isRepeat(search, one, withoutRevision(String(ref))),
    }));
  };
  let loaded: Promise<void> | undefined;
  return {
    find: async (fresh) => {
      if (fresh.length === 0 || search.book.accounts === 0) return new Map();
      loaded ??= load(db, search);
      await loaded;
      const candidates = fresh.map(candidatesOf);
      const used = await lookUp(search, [...new Set(candidates.flat().map(({ ref }) => ref))]);
      return new Map(
        fresh.flatMap((one, i) => {
          const standing = candidates[i]?.filter(({ ref }) => used.get(ref)?.isReversed === false) ?? [];
          const best = standing.find((other) => other.isRepeat) ?? standing[0];
          return best === undefined ? [] : [[one, best] as const];
        }),
      );
    },
    [Symbol.dispose]: () => db.close(),
  };
}

/** `other` is the reference of a posting of the same day, with the same key or the same legs. */
function isRepeat({ references }: Search, { posting, ref }: Compared, other: string): boolean {
  // A reversed posting may have been corrected under any reference.
  if (references === "made" || isDerived(other) || ref !== posting.ref) return true;
  const [own, theirs] = [referenceKey(ref), referenceKey(other)];
  if (own.endsWith(theirs) || theirs.endsWith(own)) return true;
  // Spreadsheets keep 15 digits of a number, or show it with an exponent.
  if ([ref, other].some((one) => /^\d{15}0+$|\dE\+\d+$/i.test(one))) return true;
  return references === "composed" && endOf(own) === endOf(theirs);
}

/** Keeps the postings that the file does not name. */
async function load(db: DatabaseSync, { session, book, from, to, isInFile }: Search): Promise<void> {
  const [add, remove] = [
    db.prepare("INSERT INTO other VALUES (?, ?, ?, ?, ?)"),
    db.prepare("DELETE FROM other WHERE ref = ?"),
  ];
  try {
    for await (const { postings } of journalPages(session.gateway, book.name, { keeper: book.keeper, from, to })) {
      for (const posting of postings) {
        const stem = withoutRevision(posting.ref);
        if (posting.reverses !== null) remove.run(posting.reverses);
        if (posting.reverses !== null || isInFile(stem) || isInFile(posting.ref)) continue;
        const key = referenceKey(stem);
        add.run(posting.ref, posting.day, key, legsKey(posting), isDerived(stem) ? derived : endOf(key));
      }
    }
  } catch (error) {
    if (error instanceof OldGateway) {
      const warning = `warning: the book is not searched for the same postings under other references: ${error.message}\n`;
      return void session.context.process.stderr.write(warning);
    }
    if (!isGone(error)) throw error;
    const remedy =
      "If you are sure that the book has none of these postings under another reference, add --allow-similar";
    throw new Stop(
      `Nothing was sent, since the book cannot be compared: ${visible(error.message)}. ${remedy}`,
      exitCodes.failed,
    );
  }
}

export const similarRemedy =
  "use the same references and flags as before, or leave out the repeats. Only if they are different postings, add --allow-similar";

export function whySimilar(ref: string, other: string): string {
  return `${quoted(ref)} seems to be in the book already, as ${quoted(other)} of the same day; ${similarRemedy}`;
}
