/** Writes the postings that the ledger has refused to a file that can be corrected and imported. */
import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import { join, parse } from "node:path";
import { csvOf, escapeText } from "../../../gateway/csv.ts";
import type { DecimalMark } from "./amounts.ts";
import type { CheckedPosting } from "./staging.ts";

const reasonTitle = "refused because";

export function isRefusedFile(titles: readonly string[]): boolean {
  return titles.includes(reasonTitle);
}

/** Next to the imported file. It never replaces an earlier one, which may have corrections. */
export function refusedPathFor(imported: string): string {
  const { dir, name } = imported === "-" || imported.startsWith("/dev/") ? parse("import") : parse(imported);
  for (let number = 1; ; number++) {
    const path = join(dir, `${name.replace(/\.refused(-\d+)?$/, "")}.refused${number === 1 ? "" : `-${number}`}.csv`);
    if (!existsSync(path)) return path;
  }
}

export function createRefusedFile(path: string): void {
  const titles = ["reference", "date", "account", "amount", "memo", reasonTitle, "line"];
  writeFileSync(path, csvOf([titles], true), { flag: "wx" });
}

/** Amounts keep the decimal mark of the imported file, so that the same `--decimal` reads both. */
export function appendRefused(path: string, posting: CheckedPosting, reason: string, mark: DecimalMark): void {
  const { ref, day, memo, legs, line } = posting;
  const rows = legs.map(({ account, amount }) => [
    escapeText(ref),
    day,
    escapeText(account),
    { decimal: mark === "comma" ? amount.replace(".", ",") : amount },
    escapeText(memo),
    reason,
    line,
  ]);
  appendFileSync(path, csvOf(rows, false));
}
