/**
 * `juno bench peers`: Juno next to etcd, which replicates a log by Raft too, but tolerates crashes only. Clusters of four run at the same
 * time and get the same loads in turn, from the same driver, so that load from other processes affects both alike.
 */
import { type Context, fail } from "../cli/context.ts";
import { exitCodes } from "../cli/exit-codes.ts";
import type { JunoClient } from "../client/client.ts";
import { floodCommand } from "../client/flood.ts";
import { saysOk } from "../state-machine/outcome-bytes.ts";
import { type BenchCluster, startBenchCluster } from "./harness/bench-cluster.ts";
import { type Put, put, putAll } from "./harness/etcd-calls.ts";
import { type EtcdCluster, findEtcd, startEtcdCluster } from "./harness/etcd-cluster.ts";
import { keepOpen, type Load } from "./harness/keep-open.ts";
import { openAccounts } from "./harness/measure-flood.ts";
import { type Benchmark, type CommonFlags, runBenchmark, type Session } from "./harness/session.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric, type Row } from "./report/series.ts";

/** In each run: `commands` in each flood, `alone` one at a time. The warm-ups are those of `first`. */
const full = { runs: 7, commands: 12_800, alone: 200, warmUp: 40_000, warmUpAlone: 8000 };
const quick = { runs: 2, commands: 1280, alone: 20, warmUp: 1280, warmUpAlone: 20 };
type Sizes = typeof full;

const members = 4;

/**
 * 128 puts are the most that etcd takes in a transaction by default. A batch of Juno's client waits for room for a full one of a
 * thousand commands; with 32 under way there is always room.
 */
const loads = {
  "singles, 256 open": { open: 256, perMessage: 1 },
  "batches of 128, 32 open": { open: 32, perMessage: 128 },
  "one at a time": { open: 1, perMessage: 1 },
} as const satisfies Record<string, Load>;
type LoadName = keyof typeof loads;
const floods: readonly LoadName[] = ["singles, 256 open", "batches of 128, 32 open"];
const alone: LoadName = "one at a time";
const loadNames: readonly LoadName[] = [...floods, alone];

const systemNames = ["Juno", "etcd"] as const;
type SystemName = (typeof systemNames)[number];

type System = {
  readonly signal: AbortSignal;
  /** Called before each load; returns the function that sends so many commands in one message. */
  readonly prepare: () => Promise<(commands: number) => Promise<void>>;
  readonly cpuMs: () => number | Promise<number>;
};
type Systems = Readonly<Record<SystemName, System>>;

type Figure = { readonly metric: string; readonly unit: string; readonly value: number };

export const peersBenchmark: Benchmark<CommonFlags> = { name: "peers", measure, pictures };

/** Runs the benchmark; without etcd, says how to install it. */
export async function peers(context: Context, flags: CommonFlags): Promise<void> {
  const etcd = findEtcd();
  if (etcd.ok) await runBenchmark(context, peersBenchmark, flags);
  else fail(context, exitCodes.usage, `peers: ${etcd.reason}`);
}

async function measure(flags: CommonFlags, session: Session): Promise<Measured | undefined> {
  const version = findEtcd();
  if (!version.ok) {
    session.say(`peers: skipped, since ${version.reason}`);
    return undefined;
  }
  const base = flags.quick ? quick : full;
  const sizes = { ...base, runs: flags.runs ?? base.runs };
  const { engine, signal } = session;
  await using cluster = await startBenchCluster({ nodes: members, engine, signal });
  const client = await cluster.client();
  await openAccounts(client, cluster.signal);
  await using etcd = await startEtcdCluster(members, signal);
  const rows = await measureInTurn({ Juno: junoSystem(cluster, client), etcd: etcdSystem(etcd) }, sizes, session);
  return { settings: { ...sizes, nodes: members, etcd: version.value }, rows, samples: [], errors: [], notes };
}

const notes = [
  "etcd tolerates crash faults only, and checks no client's signature; each member syncs its log.",
  "Juno tolerates Byzantine faults: every node checks every client's signature and syncs its log, and the client waits for f+1 equal signed answers.",
  "both clusters ran at the same time and got the same loads in turn, in commands of the same size; ratios are of neighbouring runs.",
  "the client is one Node process on the same processors, so its own time limits the rates too.",
];

function junoSystem({ signal, cpuMs }: BenchCluster, client: JunoClient): System {
  const send = async (commands: number): Promise<void> => {
    let refused = 0;
    await client.flood(Array<string>(commands).fill(floodCommand), {
      batched: commands > 1,
      onReceipt: ({ outcome }) => {
        if (!saysOk(outcome)) refused++;
      },
    });
    if (refused > 0) throw new Error(`Juno refused ${refused} of ${commands} commands`);
  };
  return { signal, cpuMs, prepare: async () => send };
}

function etcdSystem({ signal, cpuMs, leader }: EtcdCluster): System {
  return {
    signal,
    cpuMs,
    prepare: async () => {
      const session = await leader();
      return (commands) =>
        commands === 1 ? put(session, nextPut()) : putAll(session, Array.from({ length: commands }, nextPut));
    },
  };
}

async function measureInTurn(systems: Systems, sizes: Sizes, session: Session): Promise<Row[]> {
  const { runs, commands, warmUp, warmUpAlone } = sizes;
  session.say("warming up both clusters");
  for (const load of loadNames)
    for (const name of systemNames) await figuresOf(systems[name], load, load === alone ? warmUpAlone : warmUp);
  const rows: Row[] = [];
  const bar = session.bar("runs", runs);
  for (let run = 1; run <= runs; run++) {
    for (const load of session.random.shuffled(loadNames)) {
      const figures: Partial<Record<SystemName, readonly Figure[]>> = {};
      for (const name of session.random.shuffled(systemNames))
        figures[name] = await figuresOf(systems[name], load, load === alone ? sizes.alone : commands);
      rows.push(...rowsOf(run, load, figures.Juno ?? [], figures.etcd ?? []));
    }
    bar(run);
  }
  const order: readonly Row["x"][] = loadNames;
  return rows.sort((a, b) => order.indexOf(a.x) - order.indexOf(b.x));
}

/** Gives a system one load. */
async function figuresOf({ prepare, cpuMs, signal }: System, load: LoadName, count: number): Promise<Figure[]> {
  const send = await prepare();
  const cpuBefore = await cpuMs();
  const clientBefore = process.cpuUsage();
  const { commandsPerSecond, p50Ms } = await keepOpen(loads[load], count, send, signal);
  const { user, system } = process.cpuUsage(clientBefore);
  const cpuUs = ((await cpuMs()) - cpuBefore) * 1000;
  return [
    { metric: "rate", unit: "commands/s", value: commandsPerSecond },
    { metric: "latency p50", unit: "ms", value: p50Ms },
    { metric: "CPU of all members", unit: "µs/command", value: cpuUs / count },
    { metric: "CPU of the client", unit: "µs/command", value: (user + system) / count },
  ];
}

/** The figures of both systems and their ratios. */
function rowsOf(run: number, x: LoadName, ours: readonly Figure[], theirs: readonly Figure[]): Row[] {
  return ours.flatMap(({ metric, unit, value }, i): Row[] => {
    const other = theirs[i]?.value ?? Number.NaN;
    const same = { xName: "load", x, run };
    return [
      { ...same, series: "Juno", metric, unit, value },
      { ...same, series: "etcd", metric, unit, value: other },
      { ...same, series: metric, metric: "Juno / etcd", unit: "times", value: value / other },
    ];
  });
}

const keyLength = 8;
/** More than all puts under way, so that no transaction has a key twice. */
const keyCount = 100_000;
let lastKey = 0;

/** The next key with a value; together they are as long as Juno's command. */
export function nextPut(): Put {
  lastKey = (lastKey + 1) % keyCount;
  return { key: String(lastKey).padStart(keyLength, "0"), value: floodCommand.slice(keyLength) };
}

function pictures({ setup, summary }: RunFile): Picture[] {
  const panel = (title: string, metric: string, unit: string, shown: readonly LoadName[]): Panel => {
    const found = shown.flatMap((load) => ofMetric(summary, metric).filter(({ x }) => x === load));
    const points = pointsOf(found.map((one) => ({ ...one, series: `${one.series}, ${one.x}` })));
    const axis = { title: unit };
    return { title, height: 28 * found.length, width: 240, x: axis, y: axis, marks: [{ kind: "bar", points }] };
  };
  const panels = [
    panel("Rate", "rate", "commands/s", floods),
    panel("Processor time of all members", "CPU of all members", "µs/command", floods),
    panel("Latency of a command alone, p50", "latency p50", "ms", [alone]),
  ];
  const title = "Four members each: Juno (Byzantine faults, signed commands) and etcd (crash faults, no signatures)";
  return [picture("peers", setup, title, panels, 2)];
}
