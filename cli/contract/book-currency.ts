/** Finds the currency of the book that a command names, so that its signer can read the amounts. */
import { openClient, type WhichClient } from "../../client/open-client.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { memberOf } from "../../hopper/json/interface.ts";
import { booksModule } from "../../sdk/books.ts";
import type { Currency } from "../../sdk/readable-outcome.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import type { Context } from "../context.ts";

/** Signing also works offline, so it waits only briefly. */
const answerMs = 5_000;

/**
 * `book` is in Hopper's notation. The validators are asked, because the author of a file could state false decimals.
 * Undefined without a client's files, without an answer in time, or if there is no such book.
 */
export async function askCurrency(context: Context, which: WhichClient, book: string): Promise<Currency | undefined> {
  const opened = await openClient(which, context.process.env);
  if (!opened.ok) return undefined;
  await using client = opened.value.client;
  const question = `${booksModule}\nget books[(${book}).name, (${book}).keeper]`;
  const answer = await client
    .query(question, { signal: AbortSignal.timeout(answerMs * client.timeoutScale) })
    .catch(() => undefined);
  const terms = answer && typedAnswer(showOutcome(answer.outcome)).value;
  const [code, decimals] = [memberOf(terms, "code"), Number(memberOf(terms, "decimals"))];
  return typeof code === "string" && decimals >= 0 && decimals <= 18 ? { code, decimals } : undefined;
}
