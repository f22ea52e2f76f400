/** Opens books in EUR, and imports rows that a test gives as text. */
import { writeFileSync } from "node:fs";
import { openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import type { RunningBooks } from "./running-books.ts";
import { verbsOf } from "./verbs-of.ts";

type Ended = Awaited<ReturnType<typeof runJunoHere>>;

export type BankBook = {
  readonly name: string;
  readonly balance: (search?: string) => Promise<number>;
  readonly post: (day: string, ...words: string[]) => Promise<string>;
  readonly reverse: (day: string, ...words: string[]) => Promise<string>;
  /** `printed` has the words of the undo command that the import has printed, and `undo` runs it. */
  readonly load: (
    rows: string,
    ...flags: string[]
  ) => Promise<Ended & { file: string; printed: string[] | undefined; undo: (...more: string[]) => Promise<Ended> }>;
};

export const bank: readonly string[] = ["--account", "Bank", "--counterpart", "Unsorted"];

/** `@13` stands for a day, and `|` for a line's end. */
export const textOf = (rows: string): string => rows.replaceAll("@", "2025-03-").replaceAll("|", "\n");

export function bookOpener(running: RunningBooks): () => Promise<BankBook> {
  const { at, url } = running;
  const { books, must } = verbsOf(running);
  const reader = openLedger(url()).books;
  let count = 0;
  return async () => {
    const name = `book${++count}`;
    await must("open", name, "--currency", "EUR");
    return {
      name,
      balance: async (search = "Bank") => Number((await reader.balances(name, { search })).balances[0]?.balance ?? 0),
      post: (day: string, ...words: string[]) => must("post", name, ...words, "--day", textOf(day)),
      reverse: (day: string, ...words: string[]) => must("reverse", name, ...words, "--day", textOf(day)),
      load: async (rows: string, ...flags: string[]) => {
        const file = at(`${++count}.csv`);
        writeFileSync(file, textOf(rows));
        const ended = await books("import", name, file, ...flags);
        const printed = /books undo \S+ \S+ --entries.*/.exec(ended.stderr)?.[0].split(" ");
        const undo = (...more: string[]) => runJunoHere([...(printed ?? []), "--timeout", "120", ...more]);
        return { ...ended, file, printed, undo };
      },
    };
  };
}
