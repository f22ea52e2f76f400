/** Says what an import may do with the second export of a generated history. It knows the true payments, and uses none of the import's code. */
import type { History, Row } from "./bank-histories.ts";

function differences({ files: [book, file] }: History): Record<"lacking" | "fresh" | "shared", readonly Row[]> {
  const days = file.map(({ day }) => day);
  const isCovered = ({ day }: Row): boolean => Math.min(...days) <= day && day <= Math.max(...days);
  return {
    lacking: book.filter((row) => isCovered(row) && !file.includes(row)),
    fresh: file.filter((row) => !book.includes(row)),
    shared: file.filter((row) => book.includes(row)),
  };
}

/** True for the kinds of files that CHANGELOG.md lists under "Imports that now stop", since they can also mean another balance. */
export function mayStop(history: History): boolean {
  const { files, form, cut, change } = history;
  const { lacking, fresh, shared } = differences(history);
  if (form !== "identifiers") return lacking.length > 0;
  const isRecurring = ({ cents }: Row): boolean => {
    const [lines = [], rows = []] = files.map((file) => file.filter((row) => row.cents === cents));
    const hasSeveralDays = [lines, rows].some((equal) => new Set(equal.map(({ day }) => day)).size > 1);
    return hasSeveralDays || lines.length !== rows.length || shared.some((row) => row.cents === cents);
  };
  // A file that is sorted by day hides on which side of the cut a payment of that day was posted.
  const mayHideSide = cut === "day of posting" || change !== "none";
  return lacking.some((line) =>
    fresh.some(
      ({ cents, day }) =>
        cents === line.cents &&
        Math.abs(day - line.day) <= 7 &&
        (!isRecurring(line) || (day === line.day && mayHideSide)),
    ),
  );
}

/** True if the newer export shares a payment with the older one, and lacks the pending one although it covers that day. */
export function showsChange(history: History): boolean {
  const { files, isNewerFirst, pending } = history;
  if (pending === undefined) return false;
  const newer = files[isNewerFirst ? 0 : 1];
  const isAfterShared = differences(history).shared.some(({ day }) => day <= pending.day);
  const older = files[isNewerFirst ? 1 : 0];
  const goesOn = newer.some(({ day }) => older.every((row) => row.day < day));
  return isAfterShared && goesOn;
}

/** True if a warning names a row or a line of the book that has this amount. */
export function namesAmount({ files: [, file] }: History, stderr: string, cents: number): boolean {
  const warnings = stderr.match(/^warning: .*/gm)?.join("\n") ?? "";
  const rows = [...warnings.matchAll(/\bline (\d+)/g)].map(([, line]) => file[Number(line) - 2]);
  return warnings.includes(`${(cents / 100).toFixed(2)})`) || rows.some((row) => row?.cents === cents);
}
