/**
 * One faulty member in a cluster of four real processes: `node test/chaos/faulty-members.ts [NAME...]`. An honest client
 * must keep half of its rate, honest nodes stay below `megabytesMax`, and a faulty leader is replaced within 10 s. Rates are by the
 * clock, so this needs a quiet machine.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { JunoClient } from "../../client/client.ts";
import { layoutOfRun, makeCluster, type TestCluster } from "../e2e/cluster-processes.ts";
import { openRawClient } from "../e2e/raw-client.ts";
import { type Fault, faults } from "./member-faults.ts";

const spanMs = 5000;
const reignMsMax = 10_000;
/** In a checkout, each further thread of `spread` has its own type stripper and code. */
const megabytesMax = layoutOfRun === "spread" ? 700 : 400;
const nodes = [0, 1, 2, 3];

/** Commands a second, with four under way at a time. */
async function rateOf(client: JunoClient, ms: number): Promise<number> {
  const signal = AbortSignal.timeout(ms);
  let count = 0;
  const keepSending = async (): Promise<void> => {
    for (; !signal.aborted; count++) await client.send("ObserveAccount a", { signal });
  };
  await Promise.allSettled(Array.from({ length: 4 }, keepSending));
  return Math.round((count * 1000) / ms);
}

/** The most memory of an honest node, and the time until one followed another leader. */
async function watch(cluster: TestCluster, honest: readonly number[], leader: number, ms: number) {
  const began = performance.now();
  const seen = { megabytes: 0, reignMs: Number.POSITIVE_INFINITY };
  while (performance.now() < began + ms) {
    for (const status of await Promise.all(honest.map(cluster.status))) {
      seen.megabytes = Math.max(seen.megabytes, Math.round((status?.rssBytes ?? 0) / 2 ** 20));
      if ((status?.leader ?? leader) !== leader)
        seen.reignMs = Math.min(seen.reignMs, Math.round(performance.now() - began));
    }
    await sleep(500);
  }
  return seen;
}

async function isHarmless({ name, faulty, withoutQuorum, filler, begin }: Fault): Promise<boolean> {
  await using stack = new AsyncDisposableStack();
  const cluster = stack.adopt(await makeCluster(4, 2), (made) => made.dispose());
  const faultFileOf = (node: number): string => join(cluster.layout.dir, `faulty-${node}`);
  const broken = { NODE_OPTIONS: `--import=${new URL("broken-rules.ts", import.meta.url)}`, JUNO_BROKEN_RULES: name };
  for (const node of nodes) {
    cluster.start(node, {
      JUNO_THREADS_LAYOUT: layoutOfRun,
      JUNO_FAULT_FILE: faultFileOf(node),
      ...(faulty && broken),
    });
  }
  await cluster.leader();
  const client = stack.use(await cluster.client(0));
  const raw = stack.adopt(await openRawClient(cluster, 1), (opened) => opened.close());
  if (filler !== undefined) stack.use(setInterval(() => raw.sendToAll(raw.command(filler)), 20));
  await rateOf(client, spanMs);
  const calm = await rateOf(client, spanMs);
  const leader = await cluster.leader();
  const culprit = faulty && (faulty === "leader" ? leader : (leader + 1) % nodes.length);
  if (culprit !== undefined) writeFileSync(faultFileOf(culprit), "");
  if (withoutQuorum) for (const node of [2, 3]) await cluster.end(node, "SIGKILL");
  const act = await begin?.({ cluster, client, raw, leader });
  if (act !== undefined) stack.use(setInterval(act, 20));
  const watching = watch(
    cluster,
    nodes.filter((node) => node !== culprit),
    leader,
    reignMsMax + spanMs,
  );
  const atFirst = await rateOf(client, reignMsMax);
  const later = await rateOf(client, spanMs);
  const { megabytes, reignMs } = await watching;
  const office = Number.isFinite(reignMs) ? `replaced after ${reignMs} ms` : "stays";
  console.log(`${name}: ${calm}/s before, ${atFirst}/s at first, ${later}/s later; ${megabytes} MB; leader ${office}`);
  const isServed = withoutQuorum === true || 2 * later >= calm;
  return isServed && megabytes < megabytesMax && (faulty !== "leader" || reignMs <= reignMsMax);
}

const names = process.argv.slice(2);
const chosen = faults.filter(({ name }) => names.length === 0 || names.includes(name));
if (chosen.length < names.length) throw new Error(`the faults are: ${faults.map(({ name }) => name).join(", ")}`);
let failed = 0;
for (const fault of chosen) if (!(await isHarmless(fault))) failed++;
console.log(`${chosen.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
