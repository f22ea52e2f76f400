/** Says what an import may do with the second export of a generated history. It knows the true payments, and uses none of the import's code. */
import type { History, Row } from "./bank-histories.ts";
import type { Knowledge } from "./follow-advice.ts";

/** True for the kinds that docs/books.md lists under "What no rule can see". */
export function isInvisible(history: History): boolean {
  return hidesChange(history) || splitsEqualPayments(history);
}

/** The newer export does not reach from a shared payment before the changed one to beyond the older export's last day. */
function hidesChange({ files, isNewerFirst, pending }: History): boolean {
  if (pending === undefined) return false;
  const [older = [], newer = []] = isNewerFirst ? files.toReversed() : files;
  const beginsBefore = newer.some((row) => older.includes(row) && row.day <= pending.day);
  const goesOn = newer.some(({ day }) => older.every((row) => row.day < day));
  return !(beginsBefore && goesOn);
}

/** Without identifiers, a cut leaves each export with one of two equal payments of one day. */
function splitsEqualPayments({ files: [book, file], form, cut }: History): boolean {
  if (form === "identifiers" || cut === "whole days") return false;
  const fresh = file.filter((row) => !book.includes(row));
  return book.some(
    (line) => !file.includes(line) && fresh.some((row) => isEqual(row, line) && row.place !== line.place),
  );
}

function isEqual(row: Row, other: Row): boolean {
  return row.day === other.day && row.cents === other.cents;
}

/** True for whole days whose payments never change, unless the overlap is a single payment that nothing identifies. */
export function isOrdinary({ files: [book, file], form, cut, change, isNewerFirst }: History): boolean {
  const shared = file.filter((row) => book.includes(row));
  const isSingle = shared.length > 0 && shared.every((row) => shared.every((other) => isEqual(row, other)));
  if (cut !== "whole days" || change !== "none") return false;
  // The newer export cannot show balances that agree while the book lacks the older one.
  return form === "identifiers" || (form === "balances" ? !isNewerFirst : !isSingle);
}

/** The second export with the marks of `importAsAdvised`, and what its user knows. */
export function knowledgeOf(history: History): Knowledge & { readonly marked: string } {
  const { files, whole, form, change, isNewerFirst, pending, booked } = history;
  const [book, file] = files;
  // A file without identifiers does not show that one has changed.
  const changed = change === "identifier" && form !== "identifiers" ? undefined : pending;
  const markOf = (row: Row): string => {
    if (row === changed) return "!";
    return book.includes(row) || (changed === undefined && (row === pending || row === booked)) ? "=" : "";
  };
  const marked = (rows: readonly Row[]): string => {
    const [titles, ...lines] = history.textOf(rows).split("|");
    // Nobody can tell equal rows apart without identifiers, so the first ones count as those of the book.
    const groups = Map.groupBy(rows, (row) => (form === "identifiers" ? row.id : `${row.day} ${row.cents}`));
    const marks = new Map<Row, string | undefined>();
    for (const equal of groups.values()) {
      const sorted = equal.map(markOf).sort().reverse();
      for (const [i, row] of equal.entries()) marks.set(row, sorted[i]);
    }
    return [titles, ...rows.map((row, i) => `${marks.get(row)}${lines[i]}`)].join("|");
  };
  const describe = ({ id, day, text, cents }: Row): string =>
    form === "identifiers" ? id : `@${10 + day}, "${text}", ${(cents / 100).toFixed(2)}`;
  return {
    marked: marked(file),
    stale: changed === undefined || isNewerFirst ? [] : [describe(changed)],
    longer: marked(whole),
  };
}
