/**
 * `juno books import`: checks a whole CSV file, and then sends its postings in the file's order.
 *
 * Rule  it keeps no record of its progress: the ledger recognises each posting that an earlier run has sent
 */
import { because } from "../../config/files/because.ts";
import { commandLine } from "../../config/juno-command.ts";
import { postingCall } from "../../sdk/books.ts";
import { showAmount } from "../../sdk/decimals.ts";
import type { Book } from "../../sdk/types.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { createProgress, progressLine } from "../progress.ts";
import { openSender, reasonOf, type Sender, type SenderFlags, type Sent, untilGatewayHas } from "./sender.ts";
import { findBook, type Session, withSession } from "./session.ts";
import { type CheckedFile, checkFile, type FileOptions } from "./sheet/check-file.ts";
import { appendRefused, createRefusedFile, refusedPathFor } from "./sheet/refused-file.ts";
import { type CheckedPosting, openStaging } from "./sheet/staging.ts";
import { Stop } from "./stop.ts";

export type ImportFlags = SenderFlags & FileOptions & { readonly check: boolean; readonly refused?: string };

type Run = {
  readonly checked: CheckedFile;
  readonly refusedPath: string;
  /** How many postings were refused for each reason. */
  readonly refused: Map<string, number>;
  posted: number;
  repeated: number;
  done: number;
  lastIndex: number;
};

/** A batch stays far below the limits of a gateway's request. */
const batchLimits = { postings: 500, legs: 2_000, characters: 100_000 } as const;
/** Without a terminal, a line reports the progress this often. */
const progressLineMs = 5_000;

export function importPostings(this: Context, flags: ImportFlags, name: string, file: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { stdout, stderr } = this.process;
    const book = await findBook(session, name);
    const { balances } = await session.books.balances(book.name, { keeper: book.keeper });
    using staging = openStaging();
    const checked = await checkFile(
      staging,
      file,
      { ...book, accounts: balances.map(({ account }) => account) },
      flags,
    );
    const { postings, firstDay, lastDay, debits, notes } = checked;
    const summary = `${file} has ${counted(postings)} from ${firstDay} to ${lastDay}, with debits of ${showAmount(debits, book.decimals)} ${book.code}.`;
    for (const note of notes) stderr.write(`${visible(note)}\n`);
    if (flags.check) return void stdout.write(`${visible(summary)} Nothing was sent.\n`);
    stderr.write(`${visible(summary)}\n`);
    const refusedPath = flags.refused ?? refusedPathFor(file);
    const run: Run = { checked, refusedPath, refused: new Map(), posted: 0, repeated: 0, done: 0, lastIndex: 0 };
    await using sender = await openSender(session, flags);
    try {
      await sendAll(session, sender, run, book, staging.postings());
      await untilGatewayHas(session, run.lastIndex);
    } finally {
      report(this, run, [book.name, refusedPath, ...flagsToRepeat(flags)]);
    }
  });
}

function counted(postings: number): string {
  return postings === 1 ? "1 posting" : `${postings.toLocaleString("en")} postings`;
}

function* batchesOf(postings: Iterable<CheckedPosting>): Generator<readonly CheckedPosting[]> {
  let [batch, legs, characters]: [CheckedPosting[], number, number] = [[], 0, 0];
  for (const posting of postings) {
    batch.push(posting);
    legs += posting.legs.length;
    characters += posting.legs.reduce(
      (sum, { account }) => sum + account.length,
      posting.memo.length + posting.ref.length,
    );
    if (batch.length < batchLimits.postings && legs < batchLimits.legs && characters < batchLimits.characters) continue;
    yield batch;
    [batch, legs, characters] = [[], 0, 0];
  }
  if (batch.length > 0) yield batch;
}

async function sendAll(
  { context }: Session,
  sender: Sender,
  run: Run,
  book: Book,
  postings: Iterable<CheckedPosting>,
): Promise<void> {
  const { stderr, env } = context.process;
  const progress = createProgress(stderr, "postings", env.NO_COLOR);
  const startedAt = performance.now();
  const sayProgress = (): void =>
    progress.say(progressLine(run.done, run.checked.postings, "postings", (performance.now() - startedAt) / 1000));
  const ticker = stderr.isTTY ? undefined : setInterval(sayProgress, progressLineMs);
  const open: { readonly batch: readonly CheckedPosting[]; readonly results: Promise<readonly Sent[]> }[] = [];
  const finishUpTo = async (left: number): Promise<void> => {
    for (const { batch, results } of open.splice(0, Math.max(0, open.length - left))) {
      addResults(run, batch, await results);
      progress.update(run.done, run.checked.postings);
    }
  };
  try {
    for (const batch of batchesOf(postings)) {
      const calls = batch.map((posting) => postingCall(book, posting));
      await finishUpTo(sender.openMax - 1);
      const results = sender.send(calls);
      // The first failure ends the import, and the later batches then fail unobserved.
      results.catch(() => undefined);
      open.push({ batch, results });
    }
    await finishUpTo(0);
  } finally {
    clearInterval(ticker);
    progress.finish();
  }
}

function addResults(run: Run, batch: readonly CheckedPosting[], results: readonly Sent[]): void {
  for (const [i, posting] of batch.entries()) {
    const sent = results[i];
    if (sent === undefined) throw new Error("assert: each posting has a result");
    if (sent.ok) run.posted++;
    else if (sent.fault?.name === "AlreadyPosted") run.repeated++;
    else addRefused(run, posting, reasonOf(sent));
    run.done++;
    run.lastIndex = Math.max(run.lastIndex, sent.index);
  }
}

function addRefused({ refused, refusedPath, checked }: Run, posting: CheckedPosting, reason: string): void {
  try {
    if (refused.size === 0) createRefusedFile(refusedPath);
    appendRefused(refusedPath, posting, reason, checked.mark);
  } catch (error) {
    const failure = `the posting in line ${posting.line} was refused (${reason}), and cannot be saved: ${because(error, refusedPath)}`;
    throw new Stop(`${failure}. Name a new file with --refused, and run the import again`, exitCodes.failed);
  }
  refused.set(reason, (refused.get(reason) ?? 0) + 1);
}

/** Without these, the corrected postings could go to another keeper's book of the same name, or to another cluster. */
function flagsToRepeat(flags: ImportFlags): string[] {
  const { dir, gateway, tokenFile, ca, keeper, client, config, decimal, viaGateway, keepReferences } = flags;
  const values = { dir, gateway, "token-file": tokenFile, ca, keeper, client, config, decimal };
  return [
    ...Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, String(value)])),
    ...(viaGateway ? ["--via-gateway"] : []),
    ...(keepReferences ? ["--keep-references"] : []),
  ];
}

/** `nextImport` has the arguments that import the refused postings. */
function report({ process }: Context, run: Run, nextImport: readonly string[]): void {
  const { posted, repeated, done, refused, refusedPath, checked } = run;
  const open = done < checked.postings ? `, ${checked.postings - done} without a result` : "";
  process.stdout.write(
    `${counted(done)}: ${posted} new, ${repeated} already in the book, ${done - posted - repeated} refused${open}.\n`,
  );
  if (refused.size === 0) return;
  for (const [reason, count] of refused) process.stderr.write(`${counted(count)} refused with ${reason}\n`);
  process.stderr.write(`Correct them in ${refusedPath}. Then: ${commandLine("books", "import", ...nextImport)}\n`);
  process.exitCode = exitCodes.failed;
}
