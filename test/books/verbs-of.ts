/** Runs `juno books` in this process, against a running cluster. */
import { connect } from "../../client/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { waitingForGateway } from "../gateway/until-entry.ts";
import type { RunningBooks } from "./running-books.ts";

export type Verbs = {
  readonly wordsOf: (args: readonly string[]) => string[];
  readonly books: (...args: string[]) => ReturnType<typeof runJunoHere>;
  /** The standard output. Throws unless the verb succeeds. */
  readonly must: (...args: string[]) => Promise<string>;
};

export function verbsOf({ dir, url }: RunningBooks): Verbs {
  const wordsOf: Verbs["wordsOf"] = (args) => ["books", ...args, "--dir", dir, "--gateway", url(), "--timeout", "120"];
  const books: Verbs["books"] = (...args) => runJunoHere(wordsOf(args));
  const must: Verbs["must"] = async (...args) => {
    const { code, stdout, stderr } = await books(...args);
    if (code !== 0) throw new Error(`${args.join(" ")}: ${code} ${stderr}`);
    return stdout;
  };
  return { wordsOf, books, must };
}

/** Opens a book as a program can, also under a name that `juno books open` refuses because it is taken. */
export async function openByCall({ at, url }: RunningBooks, id: number, name: string, code: string): Promise<void> {
  await using client = waitingForGateway(await connect(at(`client${id}/config.toml`)), url);
  const args = { book: { keeper: client.principal(), name }, code, decimals: 2 };
  const { ok, text } = await client.call("std/books", "open", { args });
  if (!ok) throw new Error(text);
}
