/** Programs of a released version that keep using an `OldCluster`, and record what they are told. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import type { DealStep, Result } from "../../sdk/types.ts";
import { eventually } from "../eventually.ts";
import type { OldCluster, Party } from "./old-cluster.ts";

export type User<T> = {
  /** One for each round. */
  readonly answers: readonly T[];
  /** Works while `change` is under way, and for one more round after it. Rejects if a round fails. */
  readonly workThrough: (change: Promise<unknown>) => Promise<void>;
};

export type Answer = Pick<Result, "index" | "request" | "ok" | "text" | "changes">;

export const transfer = "transfer(Acct1->Acct2, 1%1)";
export const postingsPerFile = 20;

/** The pause doubles with each round of a change, so that a slow machine does not get much more work than a fast one. */
function repeat<T>(firstPauseMs: number, act: (round: number) => Promise<T>): User<T> {
  const answers: T[] = [];
  const workThrough = async (change: Promise<unknown>): Promise<void> => {
    answers.push(await act(answers.length));
    for (let pauseMs = firstPauseMs, isOver = false; !isOver; pauseMs *= 2) {
      isOver = await Promise.race([change.then(() => true), sleep(pauseMs, false, { ref: false })]);
      answers.push(await act(answers.length));
    }
  };
  return { answers, workThrough };
}

/** Sends a new request after each that certainly had no effect because a gateway was stopping, down or starting. */
function whenAvailable<T>(send: () => Promise<T>): Promise<T> {
  const attempt = () =>
    send().catch((error) => {
      const isDown = (error.status === 503 && error.effect === "never") || / is not available: /.test(error.message);
      return isDown ? undefined : Promise.reject(error);
    });
  return eventually("a gateway", attempt);
}

/** One sends to the nodes, and one through North's gateway. A third one is of this version. */
export async function startPayers(t: ExecutionContext, { old, at, north }: OldCluster): Promise<User<Answer[]>[]> {
  const direct = await old.client.connect(at("client2/config.toml"));
  t.teardown(() => direct.close());
  for (const command of ["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 1000000%1"])
    await direct.send(command);
  const http = old.sdk.openLedger(north.url);
  const newer = await connect(at("client0/config.toml"));
  t.teardown(() => newer.close());
  return [
    repeat(100, () => newer.sendAll(Array(3).fill(transfer))),
    repeat(50, () => direct.sendAll(Array(10).fill(transfer))),
    repeat(100, async () => [await whenAvailable(() => http.send(transfer))]),
  ];
}

/** Writes the postings with these numbers, each of as many dollars as its number, and returns the file. */
export function writePostings({ at }: OldCluster, first: number, count: number): string {
  const rows = Array.from({ length: count }, (_, i) => `INV-${first + i},2026-03-02,Sales,Bank,${first + i}.00\n`);
  const file = at(`postings-${first}-${count}.csv`);
  writeFileSync(file, `reference,date,from,to,amount\n${rows.join("")}`);
  return file;
}

/** Imports one file after the other into the book `trade`, from the posting `first` on. */
export function importer(running: OldCluster, first: number): User<string> {
  return repeat(1_000, (round) => {
    const file = writePostings(running, first + round * postingsPerFile, postingsPerFile);
    return whenAvailable(() => running.old.juno("books", "import", "trade", file, "--timeout", "120"));
  });
}

/** In turns, North offers tea with a document, and East buys it for 8 of its dollars. */
export async function startDeal({
  old,
  at,
  north,
  east,
}: OldCluster): Promise<User<DealStep> & { readonly id: string }> {
  const contract = join(import.meta.dirname, "0.4/modules/supply.hop");
  await old.juno(
    "contract",
    "call",
    "std/money",
    'issue(Unit(@client1, "USD"), main(@client1), 50000)',
    "--client",
    "1",
  );
  await old.juno("deal", "allow", contract, "--config", east.config);
  const id = await old.juno("deal", "open", contract, "--with", "east", "--config", north.config);
  const dealAt = ({ url }: Party, client: string) =>
    old.sdk.openLedger(url, { token: readFileSync(at(`${client}/deals/token`), "utf8").trim() }).deals.get(id);
  const seller = await dealAt(north, "client3");
  const buyer = await eventually("the deal at East", () => dealAt(east, "client1").catch(() => undefined));
  const attach = [{ name: "terms.txt", content: "Delivery within ten days." }];
  const offer = (after: number) =>
    seller.send({ command: 'offer("tea", Order(@east, @north, Unit(@east, "USD"), 8))' }, { attach, after });
  const buy = (after: number) =>
    buyer.send(
      { command: 'buy("tea", @east, 1)', expect: ['purse[Unit(@east, "USD"), main(@east)] >= -8'] },
      { after },
    );
  const step = async (round: number): Promise<DealStep> => {
    const [deal, send] = round % 2 === 0 ? [seller, offer] : [buyer, buy];
    // A gateway that was down may still lack its partner's step, and the call would be stale.
    const hasRead = async () =>
      (
        await deal
          .steps(round)
          .next()
          .catch(() => undefined)
      )?.value ?? undefined;
    await eventually(`step ${round}`, hasRead);
    return whenAvailable(() => send(round));
  };
  return { id, ...repeat(1_000, step) };
}
