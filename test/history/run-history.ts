/** One run: users work during the faults of a plan, everything heals, and all that they were told is compared with the log. */
import { cpSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { must } from "../e2e/member-changes.ts";
import { eventually } from "../eventually.ts";
import { accountCount, closingMemo, largeAmount } from "./bank.ts";
import { auditedLog, type LogEntry } from "./checker/audited-log.ts";
import { flawsOf } from "./checker/check.ts";
import { type Recorded, readJournals } from "./observations.ts";
import { performAll } from "./perform.ts";
import { describeStep, planOf } from "./plan.ts";
import { end } from "./programs.ts";
import { payByLibrary } from "./users/paying.ts";
import { readMirror } from "./users/reading.ts";
import {
  deathsIn,
  disposeWorld,
  makeWorld,
  programIn,
  startWorld,
  userNames,
  type World,
  whileAlive,
} from "./world.ts";

/** Faults last for `lengthMs`. Each payer's `sendAll` has `waveSize` payments. */
export type Run = {
  readonly seed: number;
  readonly lengthMs: number;
  readonly waveSize: number;
  /** After the faults, the reader asks ever less often while the payers finish. That shortens a run on a busy machine. */
  readonly slowsReader?: boolean;
};

export type Report = {
  readonly flaws: readonly string[];
  readonly log: readonly LogEntry[];
  readonly history: readonly Recorded[];
  /** The folder with the files of a run that failed. */
  readonly kept: string | undefined;
};

/** The founders, and the node that replaces one of them. */
const nodeNames = ["node0", "node1", "node2", "node3", "node4"];

export async function runHistory(
  { seed, lengthMs, waveSize, slowsReader = false }: Run,
  note: (line: string) => void,
): Promise<Report> {
  const plan = planOf(seed, lengthMs);
  const world = await makeWorld(seed, waveSize);
  const flaws: string[] = [];
  const fail = (error: unknown): [] => {
    flaws.push(`${error}`);
    return [];
  };
  try {
    // The log is checked after a failure too, since a false statement may be its cause.
    await startWorld(world)
      .then(() => performAll(world, plan, note))
      .then(() => finish(world, slowsReader, note))
      .catch(fail);
    flaws.push(...deathsIn(world));
    const log = await stopAndAudit(world).catch(fail);
    const history = readJournals(world.operator.journals);
    if (log.length > 0) flaws.push(...flawsOf(log, history));
    const report = [...plan.map(describeStep), ...flaws].join("\n");
    return { flaws, log, history, kept: flaws.length === 0 ? undefined : keep(world, report, log) };
  } finally {
    await disposeWorld(world);
  }
}

/** Waits until all that a run promises has happened, and until every activity has had an answer after the faults. */
async function finish(world: World, slowsReader: boolean, note: (line: string) => void): Promise<void> {
  const { chaos, operator, direct } = world;
  chaos.heal();
  note("all faults are over");
  const users = userNames.map((name) => programIn(world, name));
  const payers = users.filter(({ name }) => name.startsWith("payer"));
  if (slowsReader) programIn(world, "reader").running?.child.stdin.write("slow down\n");
  for (const payer of payers) void end(payer);
  await eventually(
    "the payers to finish",
    whileAlive(world, () => payers.every(({ running }) => running === undefined)),
  );
  await eventually(
    "the new validator",
    whileAlive(world, async () => (await statusesOf(world)).at(-1)?.membership === "validator"),
  );
  await eventually(
    "nodes and gateways to prune",
    whileAlive(world, async () => {
      const first = await fetch(`${direct[0]}/v1/entries?from=1&limit=1`).catch(() => undefined);
      const founders = (await statusesOf(world)).slice(0, -1);
      if (first?.status === 410 && founders.some((one) => (one?.logFrom ?? 1) > 1)) return true;
      await operator.library.sendAll(Array.from({ length: 20 }, () => "ObserveAccount nobody"));
      return false;
    }),
  );
  note("the payers have finished");
  for (const user of users) void end(user);
  await eventually(
    "the reader to finish",
    whileAlive(world, async () => {
      const from = operator.random.between(1, accountCount - 1);
      await payByLibrary(operator, [{ memo: closingMemo, from, to: 0, amount: largeAmount }], true);
      return users.every(({ running }) => running === undefined);
    }),
  );
  await end(programIn(world, "mirror"), "SIGKILL");
  await eventually(
    "the mirror to reach the end",
    whileAlive(world, async () => {
      const { code, stderr } = await runJunoHere([
        "mirror",
        operator.mirror,
        "--once",
        "--skip-missing",
        "--gateway",
        operator.balancer,
      ]);
      programIn(world, "mirror").output += stderr;
      return code === 0 && readMirror(operator.mirror, operator.known).position >= operator.known;
    }),
  );
  operator.record(readMirror(operator.mirror, 0));
  note("the users have finished");
}

function statusesOf({ operator }: World): Promise<(NodeStatus | undefined)[]> {
  return Promise.all(
    nodeNames.map(async (name) => {
      const status = await readStatus(join(operator.dir, name, "data"), 2_000);
      return status.ok && status.value.starting === undefined ? status.value : undefined;
    }),
  );
}

async function stopAndAudit(world: World): Promise<LogEntry[]> {
  const { chaos, operator, programs } = world;
  const others = [...programs.values()].filter(({ name }) => !nodeNames.includes(name));
  await Promise.all(others.map((program) => end(program, "SIGKILL")));
  const warnings = programs.get("mirror")?.output.matchAll(/no longer has entries (\d+) to (\d+)/g) ?? [];
  for (const [, first, last] of warnings)
    operator.record({ kind: "mirrorGap", via: "stderr", first: Number(first), last: Number(last) });
  // A command that is ordered now follows all that anyone was told.
  const { index } = await operator.library.send("CreateAccount last", { signal: AbortSignal.timeout(60_000) });
  const running = chaos.cluster.layout.nodes.filter(({ id }) => chaos.conditionOf(id) !== "down");
  await Promise.all([
    ...running.map(({ id }) => chaos.terminate(id)),
    ...[...programs.values()].map((program) => end(program, "SIGTERM")),
  ]);
  const { genesis } = must(readGenesisFile(chaos.cluster.layout.genesis));
  const folders = nodeNames.map((name) => join(operator.dir, name, "data"));
  return auditedLog(genesis, folders, index - 1);
}

/** JUNO_CHAOS_KEEP names where the folder is made, as for a chaos run. */
function keep({ chaos, operator, programs }: World, report: string, log: readonly LogEntry[]): string {
  const folder = mkdtempSync(join(process.env.JUNO_CHAOS_KEEP ?? tmpdir(), `juno-history-${operator.seed}-`));
  cpSync(operator.dir, folder, { recursive: true, filter: (path) => !path.endsWith(".sock") });
  writeFileSync(join(folder, "failure.txt"), `${report}\n`);
  writeFileSync(join(folder, "log.ndjson"), log.map((entry) => `${JSON.stringify(entry)}\n`).join(""));
  for (const [node, output] of chaos.outputs().entries()) writeFileSync(join(folder, `node${node}.log`), output);
  for (const { name, output } of programs.values()) writeFileSync(join(folder, `${name}.log`), output);
  return folder;
}

/** The number of observations of each kind, with errors by their effect. */
export function tallyOf(history: readonly Recorded[]): string {
  const groups = Map.groupBy(history, (one) => (one.kind === "error" ? `error ${one.effect}` : one.kind));
  return [...groups].map(([name, all]) => `${all.length} ${name}`).join(", ");
}
