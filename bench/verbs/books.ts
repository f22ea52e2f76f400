/**
 * `juno bench books`: the rate and the memory of `juno books import`, and the time of a month's statement, for a short and a long book.
 * Each import is a process of its own, as users run it. A gateway follows the log during all measurements.
 */
import { execFile } from "node:child_process";
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { createKnownModules, resolveCall } from "../../client/contracts/known-modules.ts";
import { openClient } from "../../client/open-client.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { readTokenFile } from "../../cluster/http/guards.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { type Books, type NewPosting, postingCall } from "../../sdk/books.ts";
import { showAmount } from "../../sdk/decimals.ts";
import { openLedger } from "../../sdk/ledger.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { junoEntry } from "../data/installation.ts";
import { mustHave } from "../data/must-have.ts";
import { startBenchCluster } from "../testbed/bench-cluster.ts";
import { endChild, spawnLogged } from "../testbed/machine.ts";
import { openSession } from "./run-benchmark.ts";

export type BooksBenchFlags = {
  readonly nodes: number;
  readonly postings: number;
  readonly runs: number;
  readonly set?: readonly string[];
};

type Bench = { readonly dir: string; readonly books: Books; readonly signal: AbortSignal };

/** The long book has this many times the postings of the short one, over as many times the days. */
const growth = 10;
const postingsPerDay = 100;
const statementRuns = 101;
const bounds = { rateMin: 0.5, memoryMax: 1.25, statementMax: 2 } as const;

/** Every tenth posting is the bank's, so a month's statement has some 300 lines in a book of any length. */
function postingOf(n: number): Required<NewPosting> {
  const day = new Date(Date.UTC(1990, 0, 1 + Math.floor(n / postingsPerDay))).toISOString().slice(0, 10);
  const units = BigInt(1 + ((n * 7919) % 100_000));
  const legs = [
    { account: n % 10 === 0 ? "Assets:Bank" : `Expenses:Kind ${n % 97}`, amount: showAmount(units, 2) },
    { account: `Income:Customer ${n % 1009}`, amount: showAmount(-units, 2) },
  ];
  return { ref: `INV-${n}`, day, memo: `Invoice ${n}`, legs };
}

function writePostings(file: string, count: number): void {
  writeFileSync(file, "reference,date,account,amount,memo\n");
  for (let from = 0; from < count; from += 10_000) {
    const some = Array.from({ length: Math.min(10_000, count - from) }, (_, i) => postingOf(from + i));
    const rows = some.flatMap(({ ref, day, memo, legs }) =>
      legs.map((leg) => `${ref},${day},${leg.account},${leg.amount},${memo}\n`),
    );
    appendFileSync(file, rows.join(""));
  }
}

const reportMemory = 'data:text/javascript,process.on("exit",()=>console.log("peak",process.resourceUsage().maxRSS))';

async function runBooks({ dir, signal }: Bench, ...args: readonly string[]): Promise<string> {
  const words = ["--import", reportMemory, junoEntry(), "books", ...args, "--dir", dir, "--timeout", "600"];
  return (await promisify(execFile)(process.execPath, words, { signal })).stdout;
}

/** The time includes the start of the process, and the check of the file. */
async function timeImport(bench: Bench, name: string, count: number): Promise<{ rate: number; mebibytes: number }> {
  const file = join(bench.dir, "postings.csv");
  writePostings(file, count);
  await runBooks(bench, "open", name, "--currency", "USD");
  const startedAt = performance.now();
  const output = await runBooks(bench, "import", name, file);
  if (!output.includes(`: ${count} new,`)) throw new Error(`the import has not posted everything: ${output}`);
  // The import waits for the gateway only until its timeout.
  await untilAnswered(() => bench.books.posting(name, postingOf(count - 1).ref), bench.signal);
  return {
    rate: (1000 * count) / (performance.now() - startedAt),
    mebibytes: Number(/peak (\d+)/.exec(output)?.[1]) / 1024,
  };
}

/** The same calls, encoded before the clock starts, from a client that is connected. */
async function rateOfReadyBatches(bench: Bench, name: string, count: number): Promise<number> {
  const { dir, books, signal } = bench;
  await runBooks(bench, "open", name, "--currency", "USD");
  const { book } = await books.balances(name);
  const known = createKnownModules();
  const payloads: Uint8Array[] = [];
  for (let n = 0; n < count; n++)
    payloads.push(encodeContractCommand(mustHave(await resolveCall(known, postingCall(book, postingOf(n))))));
  await using client = mustHave(await openClient({ dir }, {})).client;
  await client.query("std/books\n0", { signal });
  let [posted, last] = [0, 0];
  const startedAt = performance.now();
  await client.flood(payloads, {
    batched: true,
    short: true,
    signal,
    onReceipt: ({ index, outcome }) => {
      if (showOutcome(outcome).ok) posted++;
      last = Math.max(last, index);
    },
  });
  await untilAnswered(() => books.list({ atLeast: last }), signal);
  if (posted < count) throw new Error("the ledger has refused ready calls");
  return (1000 * count) / (performance.now() - startedAt);
}

/** The books take turns, so that load from other processes affects both. Each statement is of the month in the middle of its book. */
async function timeStatements(
  { books }: Bench,
  sizes: Readonly<Record<string, number>>,
): Promise<{ ms: number; lines: number }[]> {
  const runs = Object.entries(sizes).map(([name, count]) => ({ name, count, times: [] as number[], lines: 0 }));
  for (let run = 0; run < statementRuns; run++) {
    for (const one of runs) {
      const month = `${postingOf(one.count / 2).day.slice(0, 4)}-01`;
      const startedAt = performance.now();
      one.lines = (await books.statement(one.name, "Assets:Bank", { month })).lines.length;
      one.times.push(performance.now() - startedAt);
    }
  }
  return runs.map(({ times, lines }) => ({ ms: medianOf(times), lines }));
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

async function untilAnswered(ask: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
  while ((await ask().catch(() => undefined)) === undefined) await sleep(100, undefined, { signal });
}

async function measure(
  bench: Bench,
  { postings, runs }: BooksBenchFlags,
  say: (line: string) => void,
): Promise<boolean> {
  const whole = (value: number): string => Math.round(value).toLocaleString("en");
  const ratios: number[] = [];
  for (let run = 0, count = Math.ceil(postings / 5); run < runs; run++) {
    const ready = await rateOfReadyBatches(bench, `ready${run}`, count);
    const { rate } = await timeImport(bench, `import${run}`, count);
    ratios.push(rate / ready);
    say(`${whole(count)} postings: imported at ${whole(rate)}/s, ready batches at ${whole(ready)}/s`);
  }
  const memory: number[] = [];
  const aloneMs: number[] = [];
  const sizes = { short: postings, long: growth * postings };
  for (const [name, count] of Object.entries(sizes)) {
    const { rate, mebibytes } = await timeImport(bench, name, count);
    memory.push(mebibytes);
    const [alone] = await timeStatements(bench, { [name]: count });
    aloneMs.push(alone?.ms ?? Number.NaN);
    say(
      `${whole(count)} postings: imported at ${whole(rate)}/s with at most ${whole(mebibytes)} MiB; a statement then takes ${alone?.ms.toFixed(1)} ms`,
    );
  }
  const [short, long] = await timeStatements(bench, sizes);
  say(
    `in turns: ${short?.lines} lines of the short book in ${short?.ms.toFixed(1)} ms, ${long?.lines} of the long one in ${long?.ms.toFixed(1)} ms`,
  );
  const [rate, grown, slower] = [
    medianOf(ratios),
    (memory[1] ?? 0) / (memory[0] ?? 0),
    // In turns, both books are in the large ledger. That would hide a cost that grows with the whole ledger.
    (long?.ms ?? 0) / Math.min(short?.ms ?? 0, aloneMs[0] ?? 0),
  ];
  say(`rate, import / ready batches: ${rate.toFixed(2)} (at least ${bounds.rateMin})`);
  say(`import's memory, long / short: ${grown.toFixed(2)} (at most ${bounds.memoryMax})`);
  say(`statement's time, long / short: ${slower.toFixed(2)} (at most ${bounds.statementMax})`);
  return rate >= bounds.rateMin && grown <= bounds.memoryMax && slower <= bounds.statementMax;
}

export async function benchBooks(this: Context, flags: BooksBenchFlags): Promise<void> {
  await openSession(this, { name: "books" }, { ...flags, seed: 1 }, async (session) => {
    await using cleaning = new AsyncDisposableStack();
    const { layout, signal } = cleaning.use(
      await startBenchCluster({
        nodes: flags.nodes,
        gateway: true,
        engine: session.engine,
        set: session.set,
        signal: session.signal,
      }),
    );
    const command = [process.execPath, junoEntry(), "gateway", "--config", layout.gateway];
    cleaning.adopt(spawnLogged(command, join(layout.dir, "gateway.log")), endChild);
    const { listen, tokenFile } = mustHave(readGatewayConfig(layout.gateway, {}, {})).gateway;
    const { books } = openLedger(listen, tokenFile === undefined ? {} : { token: mustHave(readTokenFile(tokenFile)) });
    try {
      await untilAnswered(books.list, signal);
      const holds = await measure({ dir: layout.dir, books, signal }, flags, (line) =>
        this.process.stdout.write(`${line}\n`),
      );
      if (!holds) fail(this, exitCodes.failed, "A ratio is outside its bound.");
    } catch (error) {
      if (!signal.aborted) throw error;
      fail(this, exitCodes.failed, `stopped: ${signal.reason}`);
    }
    return true;
  });
}
