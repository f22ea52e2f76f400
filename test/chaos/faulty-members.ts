/**
 * Faulty members in a cluster of four real processes: `node test/chaos/faulty-members.ts [--seconds N] [--runs N] [NAME...]`. It runs in both
 * layouts, or in the one that JUNO_THREADS_LAYOUT names. An honest client must get answers in every five seconds, honest nodes
 * stay below `megabytesMax`, an honest leader stays, and a faulty one is replaced.
 *
 * With `--runs` it is also a benchmark: the faults take turns, and their medians must keep the bounds of clock-bounds.json.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { noiseEveryMs } from "../../bench/faults/client-faults.ts";
import type { RawClient } from "../../bench/faults/raw-client.ts";
import type { JunoClient } from "../../client/client.ts";
import { nodeEnvironment } from "../../cluster/ops/launch/node-environment.ts";
import { makeCluster, type TestCluster } from "../e2e/cluster-processes.ts";
import { openRawClient } from "../e2e/raw-client.ts";
import { type Figures, judgeSpeed } from "./judge-speed.ts";
import { type Fault, faults } from "./member-faults.ts";

const { values, positionals: names } = parseArgs({
  options: { seconds: { type: "string" }, runs: { type: "string" } },
  allowPositionals: true,
});
const runs = Number(values.runs ?? 1);
if (!Number.isInteger(runs) || runs < 1) throw new Error("--runs must be a whole number from 1 on");
const windowMs = 5000;
/** A faulty leader that is still in office after this time counts as staying. */
const reignMsMax = 60_000;
const faultMs = Math.max(1000 * Number(values.seconds ?? 0), 3 * windowMs);
const pauseMs = 30_000;
const inFlight = 256;
const nodes = [0, 1, 2, 3];

/** How far a node may grow beyond its size under the calm flood. That size depends on the checkout and the machine. */
const growthMegabytesMax = (layout: string): number => (layout === "spread" ? 350 : 250);

/** The many threads of `spread` share glibc's arenas, as under `juno up`. Otherwise memory that one thread frees serves no other. */
const environmentOf = (layout: string): Record<string, string> => ({
  ...(layout === "spread" && nodeEnvironment),
  JUNO_THREADS_LAYOUT: layout,
});

/** Keeps transfers in flight until the client closes. The returned list grows by the time of each answer. */
async function startFlood(client: JunoClient): Promise<readonly number[]> {
  const transfer = "transfer(a->b, 1%1)";
  await Promise.all(client.sendBatch(["CreateAccount a", "CreateAccount b", "AdjustAccount a 100000000%1"]));
  const answeredAt: number[] = [];
  const keepSending = async (): Promise<void> => {
    for (;;) {
      await client.send(transfer);
      answeredAt.push(performance.now());
    }
  };
  void Promise.allSettled(Array.from({ length: inFlight }, keepSending));
  return answeredAt;
}

function rateOf(answeredAt: readonly number[], from: number, ms: number): number {
  return (answeredAt.filter((at) => at >= from && at < from + ms).length * 1000) / ms;
}

/** Waits until the rate stops rising: that of cold nodes would hide the harm of a fault. */
async function calmRate(cluster: TestCluster, answeredAt: readonly number[]): Promise<number> {
  await sleep(windowMs);
  for (let before = 0; ;) {
    // The requests for the status cost as much as during the fault.
    await watch(cluster, nodes, 0, windowMs);
    const rate = rateOf(answeredAt, performance.now() - windowMs, windowMs);
    if (rate <= 1.1 * before) return (rate + before) / 2;
    before = rate;
  }
}

/**
 * The most memory of an honest node, the highest term, and the time until one followed another leader. It watches for `msMin`, and
 * with `awaitsChange` also until five seconds after that change.
 */
async function watch(
  cluster: TestCluster,
  honest: readonly number[],
  leader: number,
  msMin: number,
  awaitsChange = false,
) {
  const began = performance.now();
  const seen = { megabytes: 0, term: 0, reignMs: Number.POSITIVE_INFINITY };
  const ms = (): number => Math.max(msMin, awaitsChange ? Math.min(seen.reignMs, reignMsMax) + windowMs : 0);
  do {
    for (const status of await Promise.all(honest.map(cluster.status))) {
      seen.megabytes = Math.max(seen.megabytes, Math.round((status?.rssBytes ?? 0) / 2 ** 20));
      seen.term = Math.max(seen.term, status?.term ?? 0);
      if ((status?.leader ?? leader) !== leader)
        seen.reignMs = Math.min(seen.reignMs, Math.round(performance.now() - began));
    }
    await sleep(500);
  } while (performance.now() < began + ms());
  return { ...seen, ms: ms() };
}

type Result = { readonly isPassed: boolean; readonly figures: Figures };

async function runFault(fault: Fault, layout: string): Promise<Result> {
  const { name, faulty, withoutQuorum, hasSecondBurst, overloadsFirst, filler, begin } = fault;
  await using stack = new AsyncDisposableStack();
  const cluster = stack.adopt(await makeCluster(4, 5), (made) => made.dispose());
  const faultFileOf = (node: number): string => join(cluster.layout.dir, `faulty-${node}`);
  const broken = { NODE_OPTIONS: `--import=${new URL("broken-rules.ts", import.meta.url)}`, JUNO_BROKEN_RULES: name };
  for (const node of nodes)
    cluster.start(node, { ...environmentOf(layout), JUNO_FAULT_FILE: faultFileOf(node), ...(faulty && broken) });
  await cluster.leader();
  const client = stack.use(await cluster.client(0));
  const openRaw = async (number: number): Promise<RawClient> =>
    stack.adopt(await openRawClient(cluster, number), (opened) => opened.close());
  const raw = await openRaw(1);
  const others = await Promise.all([2, 3, 4].map(openRaw));
  if (filler !== undefined) stack.use(setInterval(() => raw.sendToAll(raw.command(filler)), noiseEveryMs));
  const answeredAt = await startFlood(client);
  const calm = await calmRate(cluster, answeredAt);
  let leader = await cluster.leader();
  let before = await watch(cluster, nodes, leader, 0);
  const calmMegabytes = before.megabytes;
  const culprit = faulty && (faulty === "leader" ? leader : (leader + 1) % nodes.length);
  if (culprit !== undefined) writeFileSync(faultFileOf(culprit), "");
  // The leader ends last, or the other three could begin a new term between the two kills.
  if (withoutQuorum) for (const node of leader === 2 ? [3, 2] : [2, 3]) await cluster.end(node, "SIGKILL");
  const act = await begin?.({ cluster, client, raw, others, leader });
  if (overloadsFirst) {
    leader = await cluster.leader();
    before = await watch(cluster, nodes, leader, 0);
  }
  const began = performance.now();
  // The first burst is short, so that nodes have read all of it when the second begins.
  const isPaused = (ms: number): boolean => hasSecondBurst === true && ms > 3 * noiseEveryMs && ms < pauseMs;
  stack.use(setInterval(() => isPaused(performance.now() - began) || act?.(), noiseEveryMs));
  const msMin = Math.max(faultMs, overloadsFirst ? 60_000 : 0) + (hasSecondBurst ? pauseMs : 0);
  const honest = nodes.filter((node) => node !== culprit);
  const { megabytes, term, reignMs, ms } = await watch(cluster, honest, leader, msMin, faulty === "leader");

  // A faulty leader may serve nobody until it is replaced.
  const fromMs = faulty === "leader" ? Math.min(reignMs, reignMsMax) : 0;
  const shareOf = (startMs: number, lengthMs: number): number => rateOf(answeredAt, began + startMs, lengthMs) / calm;
  const starts = Array.from({ length: 1 + (ms - windowMs - fromMs) / 500 }, (_, step) => fromMs + 500 * step);
  const worst = Math.min(...starts.map((startMs) => shareOf(startMs, windowMs)));
  const last = shareOf(ms - windowMs, windowMs);
  const mean = shareOf(fromMs, ms - fromMs);
  const terms = term - before.term;
  const isServed = calm > 0 && worst > 0 && last > 0;
  const isLedWell = faulty === "leader" ? reignMs <= reignMsMax : terms === 0;
  const isPassed =
    (withoutQuorum === true || isServed) && isLedWell && megabytes - calmMegabytes < growthMegabytesMax(layout);
  const shares = `${worst.toFixed(2)} at worst, ${mean.toFixed(2)} on average, ${last.toFixed(2)} at last`;
  const office = Number.isFinite(reignMs) ? `replaced after ${reignMs} ms` : "stays";
  const facts = `${Math.round(calm)}/s before, then ${shares}; from ${calmMegabytes} to ${megabytes} MB; ${terms} new terms; leader ${office}`;
  console.log(`${isPassed ? "" : "FAILED: "}${name} in ${layout}: ${facts}`);
  const figures = {
    "share of the calm rate in the worst five seconds": worst,
    "share of the calm rate in the last five seconds": last,
    ...(faulty === undefined && { "share of the calm rate on average": mean }),
    ...(faulty === "leader" && { "ms until the faulty leader is replaced": reignMs }),
  };
  return { isPassed, figures: withoutQuorum ? {} : figures };
}

const chosen = faults.filter(({ name }) => names.length === 0 || names.includes(name));
if (chosen.length < names.length) throw new Error(`the faults are: ${faults.map(({ name }) => name).join(", ")}`);
const layouts =
  process.env.JUNO_THREADS_LAYOUT === undefined ? ["single", "spread"] : [process.env.JUNO_THREADS_LAYOUT];
const cases = layouts.flatMap((layout) => chosen.map((fault) => ({ fault, layout, results: [] as Result[] })));
for (let run = 0; run < runs; run++)
  for (const { fault, layout, results } of cases) results.push(await runFault(fault, layout));
let failed = 0;
for (const { fault, layout, results } of cases) {
  const figures = results.map((result) => result.figures);
  const isFast = values.runs === undefined || judgeSpeed(`${fault.name} in ${layout}`, figures);
  if (!isFast || results.some(({ isPassed }) => !isPassed)) failed++;
}
console.log(`${cases.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
