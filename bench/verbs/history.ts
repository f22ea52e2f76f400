/**
 * `juno bench history`: what a long log costs. It measures a node's start, an audit, and a new gateway's first right balance, on ledgers
 * that differ only in their length. Each is a cluster of one node, and ends the same number of entries after a checkpoint.
 */
import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { ledgerOf } from "../../client/ledger.ts";
import { keptCheckpoints } from "../../cluster/replica/checkpoint-files.ts";
import { at } from "../data/at.ts";
import { junoEntry } from "../data/installation.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { ofMetric, type Row } from "../data/series.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { keepOpen } from "../load/keep-open.ts";
import { balanceExpression, issueCall, moneyPath, payloadOf, transferCall } from "../load/money-accounts.ts";
import { openMoneyAccounts, sendPayloads } from "../load/workloads.ts";
import { barPanel, type Picture, picture } from "../report/charts.ts";
import { type BenchCluster, startBenchCluster } from "../testbed/bench-cluster.ts";
import { startBenchGateway } from "../testbed/bench-gateway.ts";
import { environmentWithoutSettings } from "../testbed/machine.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type HistoryFlags = CommonFlags & {
  readonly entries?: readonly number[];
  readonly tail?: number;
  readonly accounts?: number;
};

/** Without `checkpointEntries`, nodes use their default. */
type Sizes = { readonly tail: number; readonly accounts: number; readonly checkpointEntries?: number };

const full = { entries: [60_000, 600_000], tail: 5000, accounts: 10_000, runs: 3 };
const quick = { entries: [500, 5000], tail: 50, accounts: 100, runs: 1, checkpointEntries: 500 };

export const historyBenchmark: Benchmark<HistoryFlags> = { name: "history", headline: /^time$/, measure, pictures };

/** A running cluster with a long log, and a balance that its last transfers have changed. */
export type LongLedger = {
  readonly cluster: BenchCluster;
  readonly entries: number;
  readonly query: { readonly module: string; readonly expression: string };
  readonly balance: unknown;
};

/** Each returns seconds. `checkout` is the version that runs, by default this one. */
export const tasks: Readonly<Record<string, (ledger: LongLedger, checkout?: string) => Promise<number>>> = {
  "a node's start": ({ cluster }, checkout) => cluster.restart(0, checkout),
  audit: measureAudit,
  "a new gateway's first balance": measureNewGateway,
};

async function measure(flags: HistoryFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const { tail = base.tail, accounts = base.accounts, runs = base.runs } = flags;
  const sizes = { ...base, tail, accounts, runs, entries: (flags.entries ?? base.entries).toSorted((a, b) => a - b) };
  const { engine, signal } = session;
  await using opened = new AsyncDisposableStack();
  const ledgers: LongLedger[] = [];
  for (const entries of sizes.entries) {
    const settings = "checkpointEntries" in sizes ? [`consensus.checkpointEntries=${sizes.checkpointEntries}`] : [];
    const cluster = opened.use(
      await startBenchCluster({
        set: session.set,
        journal: session.journal,
        nodes: 1,
        gateway: true,
        engine,
        settings,
        signal,
      }),
    );
    ledgers.push(await fillLedger(cluster, entries, sizes, session));
  }
  const rows = session.keptRows();
  for (let run = 1; run <= runs; run++) {
    for (const [series, task] of Object.entries(tasks)) {
      const seconds = new Map<LongLedger, number>();
      for (const ledger of session.random.shuffled(ledgers)) seconds.set(ledger, await task(ledger));
      rows.push(
        ...rowsOf(
          { series, run },
          ledgers.map((ledger) => [ledger.entries, seconds.get(ledger) ?? 0]),
        ),
      );
      session.say(
        `run ${run} of ${runs}, ${series}: ${ledgers.map((one) => seconds.get(one)?.toFixed(2)).join(" and ")} s`,
      );
    }
  }
  const notes = [
    `each log ends about ${tail} entries after a checkpoint; a start and a new gateway take longer if more have followed.`,
    "times include the start of the process; the files are in the system's cache.",
  ];
  return { settings: { ...sizes, workload: "money", keys: 1, nodes: 1 }, rows, samples: [], errors: [], notes };
}

function rowsOf(
  of: Pick<Row, "series" | "run">,
  measured: readonly (readonly [entries: number, seconds: number])[],
): Row[] {
  const [, shortest] = at(measured, 0);
  return measured.flatMap(([x, seconds], i): Row[] => {
    const row = { ...of, xName: "entries", x, metric: "time", unit: "s", value: seconds };
    return i === 0
      ? [row]
      : [row, { ...row, metric: "time / with the shortest log", unit: "times", value: seconds / shortest }];
  });
}

const differentTransfers = 10_000;
const lookMs = 50;

/** Sends transfers up to the first checkpoint at or after `entries`, and then the tail. */
export async function fillLedger(
  cluster: BenchCluster,
  entries: number,
  { tail, accounts: count }: Sizes,
  { random, bar }: Pick<Session, "random" | "bar">,
): Promise<LongLedger> {
  const { signal, layout } = cluster;
  const { client, owner } = at(await cluster.senders(1), 0);
  const accounts = { owners: [owner], count };
  await openMoneyAccounts(client, accounts, { signal });
  const payloads = Array.from({ length: Math.min(differentTransfers, entries + tail) }, () =>
    payloadOf(transferCall(accounts, 0, random)),
  );
  const draw = bar("entries", entries + tail);
  let sent = 0;
  const send = async (wanted: number): Promise<void> => {
    const perMessage = Math.min(wanted, 100);
    const sendSome = (length: number) => {
      draw(Math.min(sent, entries + tail));
      return sendPayloads(
        client,
        Array.from({ length }, () => at(payloads, sent++)),
      );
    };
    if (wanted > 0) await keepOpen({ open: 32, perMessage }, wanted, sendSome, signal);
  };
  const status = async () => at(await cluster.statuses(), 0);
  const keptIndex = (): number => keptCheckpoints(join(at(layout.nodes, 0).dir, "data"))[0] ?? 0;
  for (let kept = keptIndex(); kept < entries; kept = keptIndex()) {
    const { commitIndex, counters } = await status();
    await send((counters.store?.nextCheckpointIndex ?? 0) - commitIndex);
    // While a checkpoint is being written, the node reports only a lower bound for the index of the next one.
    while (keptIndex() === kept) await sleep(lookMs, undefined, { signal });
  }
  await send(tail);
  const query = { module: moneyPath, expression: balanceExpression(accounts, 0) };
  // The log's last command changes the balance that a new gateway is asked for.
  const ledger = ledgerOf(client);
  await ledger.send(issueCall(accounts, 0), { signal });
  const { value: balance } = await ledger.query(query.module, query.expression, { signal });
  return { cluster, entries: (await status()).commitIndex, query, balance };
}

async function measureAudit({ cluster: { layout, signal } }: LongLedger, checkout?: string): Promise<number> {
  const args = [junoEntry(checkout), "audit", join(at(layout.nodes, 0).dir, "data"), "--genesis", layout.genesis];
  const startedAt = performance.now();
  await promisify(execFile)(process.execPath, args, { signal, env: environmentWithoutSettings() });
  return (performance.now() - startedAt) / 1000;
}

async function measureNewGateway({ cluster, query, balance }: LongLedger, checkout?: string): Promise<number> {
  const startedAt = performance.now();
  const gateway = startBenchGateway(cluster.layout, checkout);
  try {
    const { value } = await gateway.untilAnswered(query, cluster.signal);
    if (value !== balance) throw new Error(`a new gateway answered the balance ${value}, and the node ${balance}`);
    return (performance.now() - startedAt) / 1000;
  } finally {
    await gateway[Symbol.asyncDispose]();
    rmSync(gateway.data, { recursive: true, force: true });
  }
}

function pictures({ setup, summary }: RunFile): Picture[] {
  const panels = Object.keys(tasks).map((task) =>
    barPanel(
      task,
      ofMetric(summary, "time").filter(({ series }) => series === task),
      ({ x }) => `${Number(x).toLocaleString("en")} entries`,
    ),
  );
  return [
    picture(
      "history",
      setup,
      { question: "What takes longer as the log grows?", load: "a cluster of one node" },
      panels,
    ),
  ];
}
