/** The references that Juno makes, and the keys by which it recognises a posting or an account under another spelling. */
import { hash } from "node:crypto";
import type { NewPosting } from "../../sdk/books.ts";
import { limits } from "./limits.ts";

/** 48 bits, which have to differ only among the postings of one day, or among references with the same beginning. */
function shortHash(text: string): string {
  return hash("sha256", text).slice(0, 12);
}

/** A reference without room for the ending is shortened, and stays unique. */
export function withEnding(ref: string, ending: string): string {
  if (Buffer.byteLength(ref + ending) <= limits.nameBytes) return ref + ending;
  return `${[...ref].slice(0, 40).join("")}…${shortHash(ref)}${ending}`;
}

/** A reference takes effect once, so a posting that replaces a reversed one is its revision 2, 3 and so on. */
export function revisionOf(ref: string, revision: number): string {
  return revision === 1 ? ref : withEnding(ref, `~${revision}`);
}

export function withoutRevision(ref: string): string {
  return ref.replace(/~\d+$/, "");
}

/** For a bank's free text, such as RENT, that an earlier payment has taken as its reference. */
export function datedReference(text: string, day: string, count = 1): string {
  return withEnding(text, count === 1 ? `-${day}` : `-${day}-${count}`);
}

/** A value for `--prefix` with which none of these references begins. */
export function unusedPrefix(refs: readonly string[]): string {
  for (let number = 2; ; number++) {
    const prefix = `file${number}-`;
    if (!refs.some((ref) => ref.startsWith(prefix))) return prefix;
  }
}

/** The reference of the reversal by `juno books undo`. */
export function undoOf(ref: string): string {
  return withEnding(ref, "~undo");
}

/** The reference of the reversal by `juno books reverse`, unless `--as` gives one. */
export function reversalOf(ref: string): string {
  return withEnding(ref, "-reversal");
}

/** Lacks the count that tells equal rows apart. Books keep these references forever, so the formula must not change. */
export function derivedStem(day: string, contents: readonly string[]): string {
  return `${day}-${shortHash(JSON.stringify(contents.map(spellingKey)))}-`;
}

export function isDerived(ref: string): boolean {
  return /\d{4}-\d\d-\d\d-[\da-f]{12}-\d+$/.test(ref);
}

/** Names that people would take for the same account have the same key. */
export function spellingKey(name: string): string {
  return name
    .normalize("NFKC")
    .toLowerCase()
    .replaceAll(/\p{Cf}/gu, "")
    .replaceAll(/\s+/g, " ")
    .replaceAll(/ ?: ?/g, ":")
    .trim()
    .replace(/^0+(?=\d+$)/, "");
}

export function whyMisspelt(name: string, first: string): string {
  return `"${name}" differs from the account "${first}" only in case, spaces or leading zeros; use one spelling`;
}

/** A reference's words and numbers, each after a space, without all that spreadsheets change: `INV-007` gives ` inv 7`. */
export function referenceKey(ref: string): string {
  const plain = spellingKey(ref)
    .replace(/^([\d.,'’ ]+)[.,]00?$/, "$1")
    .replace(/^\d{1,3}([.,'’ ]\d{3})+$/, (number) => number.replaceAll(/\D/g, ""));
  return (plain.match(/\d+|[^\d\p{P}\s]+/gu) ?? [plain]).map((part) => ` ${part.replace(/^0+(?=\d)/, "")}`).join("");
}

/** The same for the same legs in any order. Amounts have the book's decimals. */
export function legsKey({ legs }: Pick<NewPosting, "legs">): string {
  return hash(
    "sha256",
    legs
      .map(({ account, amount }) => `${amount} ${account}`)
      .sort()
      .join("\n"),
    "base64",
  );
}

/** Memos do not count: they depend on the order of the rows, and on the columns that were read. */
export function isSamePosting(one: NewPosting, other: NewPosting): boolean {
  return one.day === other.day && legsKey(one) === legsKey(other);
}
