/** Sends many postings or reversals in their order, and shows the progress. */
import type { NewPosting } from "../../sdk/books.ts";
import type { Call } from "../../sdk/types.ts";
import { createProgress, progressLine } from "../progress.ts";
import { type Sender, type Sent, untilGatewayHas } from "./sender.ts";
import type { Session } from "./session.ts";

export type Sending<Item> = {
  readonly batches: Iterable<readonly Item[]>;
  readonly count: number;
  readonly callOf: (item: Item) => Call;
  readonly onResult: (item: Item, sent: Sent) => void;
};

/** A batch stays far below the limits of a gateway's request. */
const batchLimits = { postings: 500, legs: 2_000, characters: 100_000 } as const;
/** Without a terminal, a line reports the progress this often. */
const progressLineMs = 5_000;

export function counted(postings: number): string {
  return postings === 1 ? "1 posting" : `${postings.toLocaleString("en")} postings`;
}

export function* batchesOf<Item extends Required<NewPosting>>(postings: Iterable<Item>): Generator<readonly Item[]> {
  let [batch, legs, characters]: [Item[], number, number] = [[], 0, 0];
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

/** Call `add` with the number of postings that are done. */
export function startProgress(
  { context }: Session,
  what: string,
  count: number,
): Disposable & { readonly add: (more: number) => void } {
  const { stderr } = context.process;
  const progress = createProgress(stderr, what);
  const startedAt = performance.now();
  let done = 0;
  const say = (): void => progress.say(progressLine(done, count, what, (performance.now() - startedAt) / 1000));
  const ticker = stderr.isTTY ? undefined : setInterval(say, progressLineMs);
  return {
    add: (more) => {
      done += more;
      progress.update(done, count);
    },
    [Symbol.dispose]: () => {
      clearInterval(ticker);
      progress.finish();
    },
  };
}

export async function sendAll<Item>(
  session: Session,
  sender: Sender,
  { batches, count, callOf, onResult }: Sending<Item>,
): Promise<void> {
  using progress = startProgress(session, "postings", count);
  const open: { readonly batch: readonly Item[]; readonly results: Promise<readonly Sent[]> }[] = [];
  let lastIndex = 0;
  const finishUpTo = async (left: number): Promise<void> => {
    for (const { batch, results } of open.splice(0, Math.max(0, open.length - left))) {
      const all = await results;
      for (const [i, item] of batch.entries()) {
        const sent = all[i];
        if (sent === undefined) throw new Error("assert: each posting has a result");
        onResult(item, sent);
        lastIndex = Math.max(lastIndex, sent.index);
      }
      progress.add(batch.length);
    }
  };
  for (const batch of batches) {
    const calls = batch.map(callOf);
    await finishUpTo(sender.openMax - 1);
    const results = sender.send(calls);
    // The first failure ends the verb, and the later batches then fail unobserved.
    results.catch(() => undefined);
    open.push({ batch, results });
  }
  await finishUpTo(0);
  await untilGatewayHas(session, lastIndex);
}
