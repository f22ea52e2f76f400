/** Compares predictions with clusters on this machine that the model was not fitted to: floods, narrow networks, slow links. */
import { availableParallelism } from "node:os";
import { nodeDefaults } from "../../config/node-config.ts";
import { makeNetworkNamespace } from "../harness/network-namespace.ts";
import type { Session } from "../harness/session.ts";
import type { Row } from "../report/series.ts";
import { messageSizes } from "./message-sizes.ts";
import type { CostModel } from "./model.ts";
import { type Network, type Prediction, predict } from "./prediction.ts";
import { runShapedProcess } from "./shaped-process.ts";
import type { FloodCost, ShapedFigures, ShapedJob } from "./shaped-run.ts";

export type CheckSizes = { readonly syncMs: number; readonly quick: boolean };

/** The loopback of this machine: large packets, and more bandwidth than the nodes can use. */
const loopback: Network = { oneWayMs: 0, bitsPerSecond: 1e11, packetBytesMax: 65_536, shared: true };
const delaysMs = [0, 5, 20];
/** Small batches and a long way, so that the window limits the rate. */
const narrowWindow = { batchCommands: 50, delayMs: 50 };

/** Commands under way on a narrow network; with more, answers would take over 2 s, and the client would send again. */
const openMax = 500;

type Check = { readonly rows: Row[]; readonly notes: string[] };

/** Runs all checks; each gives a row with the prediction and one with the measurement. */
export async function checkModel(model: CostModel, sizes: CheckSizes, session: Session): Promise<Check> {
  const check: Check = { rows: [], notes: [] };
  const report = (what: string, unit: string, predicted: number, measured: number): void => {
    const row = { xName: "check", x: what, run: 1, metric: "check", unit };
    check.rows.push({ ...row, series: "predicted", value: predicted }, { ...row, series: "measured", value: measured });
    const error = Math.round((predicted / measured - 1) * 100);
    session.say(`${what}: predicted ${shown(predicted)} ${unit}, measured ${shown(measured)} (${error} %)`);
  };
  const clientUs = await checkFloods(model, sizes, session, report);
  check.notes.push(...(await checkRates(model, sizes, session, clientUs, report)));
  await checkDelays(sizes, session, report);
  await checkWindow(model, sizes, session, clientUs, report);
  return check;
}

type Report = (what: string, unit: string, predicted: number, measured: number) => void;

/** Checks processor time and rates in floods, on cluster sizes inside and outside the fitted range; returns the client's processor time. */
async function checkFloods(model: CostModel, sizes: CheckSizes, session: Session, report: Report): Promise<number> {
  let clientUs = 0;
  for (const nodes of sizes.quick ? [4] : [4, 7, 13]) {
    const { flood } = await run(session, { nodes, flood: sizes.quick ? 3000 : 8000 });
    clientUs ||= flood.clientUs;
    const predicted = predictHere(model, sizes, nodes, flood, flood.clientUs, loopback);
    const batches = `batches of ${Math.round(flood.commands / flood.batches)}`;
    report(`${nodes} nodes in a flood, ${batches}: leader's processor time`, "µs", predicted.leaderUs, flood.leaderUs);
    report(`${nodes} nodes in a flood, ${batches}: a follower's`, "µs", predicted.followerUs, flood.followerUs);
    report(`${nodes} nodes in a flood: rate`, "commands/s", predicted.commandsPerSecond, flood.commandsPerSecond);
  }
  return clientUs;
}

/** Checks rates on a loopback with limited bandwidth, which all nodes and the client share. */
async function checkRates(
  model: CostModel,
  sizes: CheckSizes,
  session: Session,
  clientUs: number,
  report: Report,
): Promise<string[]> {
  const nodes = 4;
  for (const mbit of sizes.quick ? [20] : [100, 20]) {
    const made = makeNetworkNamespace(mbit);
    if (!made.ok) return [`narrow networks were not tried, since ${made.reason}`];
    using network = made.value;
    const job = { ...jobOf(session, nodes), openMax, flood: sizes.quick ? 3000 : 10_000 };
    const { flood } = await runShapedProcess(job, network, session.signal);
    if (flood?.wireBytes === undefined) throw new Error("nothing was counted");
    const narrow = { ...loopback, bitsPerSecond: mbit * 1e6 };
    const predicted = predictHere(model, sizes, nodes, flood, clientUs, narrow);
    report(
      `${nodes} nodes, ${mbit} Mbit/s: bytes on the wire for a command`,
      "bytes",
      predicted.allBytes,
      flood.wireBytes,
    );
    report(`${nodes} nodes, ${mbit} Mbit/s: rate`, "commands/s", predicted.commandsPerSecond, flood.commandsPerSecond);
  }
  return [];
}

/** Checks that a delay adds three trips. The first measurement has relays without delay, so that their own cost cancels out. */
async function checkDelays(sizes: CheckSizes, session: Session, report: Report): Promise<void> {
  const nodes = 4;
  let withoutMs = Number.NaN;
  for (const delayMs of delaysMs) {
    const job = { ...jobOf(session, nodes), delayMs, alone: sizes.quick ? 40 : 150 };
    const { aloneP50Ms = Number.NaN } = await runShapedProcess(job, undefined, session.signal);
    if (delayMs === 0) withoutMs = aloneP50Ms;
    else
      report(
        `${nodes} nodes, ${delayMs} ms one way: p50 of a command alone`,
        "ms",
        withoutMs + 3 * delayMs,
        aloneP50Ms,
      );
  }
}

/** Checks the rate when the window is full and processors wait. */
async function checkWindow(
  model: CostModel,
  sizes: CheckSizes,
  session: Session,
  clientUs: number,
  report: Report,
): Promise<void> {
  const nodes = 4;
  const { batchCommands, delayMs } = narrowWindow;
  const { flood } = await run(session, { nodes, delayMs, batchCommands, flood: sizes.quick ? 1000 : 4000 });
  const network = { ...loopback, oneWayMs: delayMs };
  const predicted = predictHere(model, sizes, nodes, flood, clientUs, network);
  const what = `${nodes} nodes, ${delayMs} ms one way, batches of ${batchCommands}: rate`;
  report(what, "commands/s", predicted.commandsPerSecond, flood.commandsPerSecond);
}

function jobOf({ engine, set }: Session, nodes: number): Omit<ShapedJob, "ownNetwork"> {
  return { nodes, engine, set, layout: "spread", waves: [], rounds: 0, flood: 0, alone: 0 };
}

async function run(
  session: Session,
  job: Pick<ShapedJob, "nodes" | "flood" | "delayMs" | "batchCommands">,
): Promise<ShapedFigures & { readonly flood: FloodCost }> {
  const figures = await runShapedProcess({ ...jobOf(session, job.nodes), ...job }, undefined, session.signal);
  if (figures.flood === undefined) throw new Error("no flood was measured");
  return { ...figures, flood: figures.flood };
}

/** Predicts for all nodes and the client on this machine, with batches as large as the leader made them. */
function predictHere(
  model: CostModel,
  { syncMs }: CheckSizes,
  nodes: number,
  flood: FloodCost,
  clientUs: number,
  network: Network,
): Prediction {
  return predict(model, {
    nodes,
    machine: { cores: availableParallelism(), nodesHere: nodes, clientUs, syncMs },
    network,
    rules: {
      windowBatches: nodeDefaults(0, "node0").consensus.windowBatches,
      batchCommands: flood.commands / flood.batches,
    },
    sizes: messageSizes(),
  });
}

function shown(value: number): string {
  return value.toFixed(value < 100 ? 1 : 0);
}
