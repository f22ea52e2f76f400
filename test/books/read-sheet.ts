/** Checks a file as the import does, for a book in EUR that has the account "Known". */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { wordsOf } from "../../cli/books/file-job.ts";
import { checkFile } from "../../cli/books/sheet/check-file.ts";
import type { FileOptions } from "../../cli/books/sheet/options.ts";
import { openStaging } from "../../cli/books/sheet/staging.ts";
import { Stop } from "../../cli/stop.ts";
import type { NewPosting } from "../../sdk/books.ts";

/** The postings, or the message. */
export async function read(
  folder: string,
  content: string | Uint8Array,
  options: FileOptions = {},
): Promise<Required<NewPosting>[] | string> {
  const file = join(folder, "in.csv");
  writeFileSync(file, content);
  using staging = openStaging();
  try {
    await checkFile(staging, file, { code: "EUR", decimals: 2, accounts: ["Known"] }, options, (proposed) =>
      wordsOf(proposed).join(" "),
    );
    return [...staging.postings()].map(({ line: _, ...rest }) => rest);
  } catch (error) {
    if (error instanceof Stop) return error.message.replaceAll(`${file}, `, "");
    throw error;
  }
}

export function posting(
  ref: string,
  day: string,
  amount: string,
  memo = "",
  to = "Büro",
  from = "Bank",
): Required<NewPosting> {
  const legs = [
    { account: to, amount },
    { account: from, amount: amount.startsWith("-") ? amount.slice(1) : `-${amount}` },
  ];
  return { ref, day, memo, legs };
}
