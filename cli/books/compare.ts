/** Finds out by their references which postings of a file a book has already. */
import type { JournalPosting } from "../../sdk/types.ts";
import { type Fate, fatesOf, lookUp, type OpenBook } from "./look-up.ts";
import { isSamePosting, legsKey, revisionOf, undoOf } from "./references.ts";
import { quoted } from "./sheet/mistakes.ts";
import type { CheckedPosting } from "./sheet/staging.ts";

/**
 *   new       the reference is free, or its posting was undone, or was reversed and has other contents
 *   present   the book has it, with the same day and legs
 *   reversed  the same, but someone has reversed it with intent, so it must not return
 *   restored  it was undone, and someone has reversed the undo
 *   conflict  the reference has other contents in the book
 *   unknown   the reference is used, and the gateway lacks its entry
 */
export type Status = "new" | "present" | "reversed" | "restored" | "conflict" | "unknown";

export type Compared = {
  readonly posting: CheckedPosting;
  readonly status: Status;
  /** The revision of its reference that the status is about. */
  readonly ref: string;
  readonly found?: JournalPosting | undefined;
  readonly fate?: Fate;
};

export type Comparing = OpenBook & {
  /** Whether the file has a posting with this reference. */
  readonly isInFile: (ref: string) => boolean;
  /** True if a posting that would be `reversed` is `new`, under its next revision. */
  readonly revivesReversed?: boolean;
};

/** In the order of `postings`. */
export async function compare(
  comparing: Comparing,
  postings: readonly CheckedPosting[],
  revision = 1,
): Promise<Compared[]> {
  if (postings.length === 0) return [];
  const used = await lookUp(
    comparing,
    postings.map(({ ref }) => revisionOf(ref, revision)),
  );
  const fates = await fatesOf(comparing, [...used.values()]);
  const compared = postings.map((posting): Compared => {
    const ref = revisionOf(posting.ref, revision);
    const { isReversed, posting: found } = used.get(ref) ?? {};
    const fate = fates.get(ref);
    if (found === undefined || fate === undefined) return { posting, ref, status: "new" };
    // An exported journal has the reversals and the revisions as postings of their own.
    const isReplaceable = isReversed && ![undoOf(ref), revisionOf(posting.ref, revision + 1)].some(comparing.isInFile);
    const differs = found !== null && !isSamePosting(posting, found);
    if (isReplaceable && (differs || fate.hasUndo || comparing.revivesReversed))
      return fate.isInEffect
        ? { posting, ref, found: found ?? undefined, fate, status: "restored" }
        : { posting, ref, status: "new" };
    if (found === null) return { posting, ref, status: "unknown" };
    return { posting, ref, found, status: differs ? "conflict" : fate.isInEffect ? "present" : "reversed" };
  });
  const replacing = compared.flatMap(({ posting, ref, status }) => (status === "new" && used.has(ref) ? posting : []));
  const later = new Map((await compare(comparing, replacing, revision + 1)).map((one) => [one.posting, one]));
  return compared.map((one) => later.get(one.posting) ?? one);
}

/** A prefix would post a correction in addition to its original, so it is advised only for a posting that looks unrelated. */
export function whyConflict(posting: CheckedPosting, found: JournalPosting): string {
  const legs = found.legs.slice(0, 4).map(({ account, amount }) => `${account} ${amount}`);
  const has = `${quoted(found.ref)} is in the book with other contents (${found.day}: ${legs.join(", ")}${found.legs.length > 4 ? ", …" : ""})`;
  const year = posting.day.slice(0, 4);
  const remedy = "to correct that posting, reverse it and import this file again";
  if (!found.day.startsWith(year))
    return `${has}; if the numbers start again each year, add --prefix ${year}-; ${remedy}`;
  const isUnrelated = found.day !== posting.day && legsKey(found) !== legsKey(posting);
  const keeping = isUnrelated
    ? "if this file is from another source with its own numbers, add --prefix"
    : "if this is another posting, give it another reference";
  return `${has}; ${keeping}; ${remedy}`;
}

export function whyRestored({ ref, fate }: Compared): string {
  const by = quoted(fate?.last.ref ?? ref);
  return `${quoted(ref)} was taken back, but ${by} has put it into the book again; leave this posting out, or reverse ${by} first`;
}
