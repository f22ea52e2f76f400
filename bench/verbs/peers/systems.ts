/** The systems of `juno bench peers`, and how each of them gets one load. */

import { once } from "node:events";
import { connect } from "node:http2";
import { floodCommand } from "../../../client/flood.ts";
import { plural } from "../../../wire/plural.ts";
import { at } from "../../data/at.ts";
import type { PeerLoadName } from "../../data/axes.ts";
import type { Journal } from "../../data/journal.ts";
import type { Figure } from "../../data/series.ts";
import type { Traits } from "../../data/traits.ts";
import { observe } from "../../experiment/observe.ts";
import type { Session } from "../../experiment/session.ts";
import type { Subject } from "../../experiment/treatment.ts";
import { generatorOf } from "../../load/generator.ts";
import { createLatencyHistogram, recordMs } from "../../load/hdr.ts";
import { keepOpen, type Load, type LoadFigures, loadFiguresOf, silenceMs } from "../../load/keep-open.ts";
import type { Target } from "../../load/measure-flood.ts";
import { payloadOf, transferCall } from "../../load/money-accounts.ts";
import { runOpenLoop } from "../../load/open-loop.ts";
import type { Random } from "../../load/random.ts";
import type { Driver, Workload } from "../../load/workloads.ts";
import { type BenchCluster, startLoadedCluster } from "../../testbed/bench-cluster.ts";
import { type Put, put, putAll } from "../../testbed/peers/etcd-calls.ts";
import { type EtcdCluster, startEtcdCluster } from "../../testbed/peers/etcd-cluster.ts";
import { putByH2load } from "../../testbed/peers/h2load.ts";
import { type Postgres, type PostgresCluster, startPostgresCluster } from "../../testbed/peers/postgres-cluster.ts";

export const members = 4;
export const byH2load = "etcd by h2load";
export const valueLength = 64;

/** Juno's workload. The others get as many connections as it has keys. With the trait `rate`, commands are sent in an open loop. */
export type PeerLoad = Load & { readonly name: PeerLoadName; readonly traits: Traits; readonly workload: Workload };

/** All systems, ready for one workload. The others get puts of `bytes`, as long as Juno's commands. */
export type Systems = {
  readonly juno: BenchCluster & Target;
  readonly etcd: EtcdCluster;
  readonly postgres: PostgresCluster | undefined;
  readonly bytes: number;
};

type System = BenchCluster | EtcdCluster | PostgresCluster;

/** For the driver, which warms Juno up. */
export type PeersSubject = Subject & { readonly systems: Systems };

type SubjectOf = (load: PeerLoad, postgres: Postgres | undefined) => Promise<PeersSubject>;

/** Each workload gets new systems, without another one's clients, data and compiled code. Those of the previous one stop first. */
export function systemsByWorkload(session: Session): AsyncDisposable & { readonly subjectOf: SubjectOf } {
  let cleaning = new AsyncDisposableStack();
  let current: { readonly workload: Workload; readonly systems: Promise<Systems> } | undefined;
  const subjectOf: SubjectOf = async (load, postgres) => {
    if (current?.workload !== load.workload) {
      await cleaning.disposeAsync();
      cleaning = new AsyncDisposableStack();
      current = { workload: load.workload, systems: startSystems(load, postgres, cleaning, session) };
    }
    const systems = await current.systems;
    const { driver, signal, cpuMs } = systems.juno;
    const generators = [generatorOf(driver, signal)];
    return { systems, generators, signal, cpuMs, [Symbol.asyncDispose]: async () => undefined };
  };
  return { subjectOf, [Symbol.asyncDispose]: () => cleaning.disposeAsync() };
}

async function startSystems(
  { workload, open }: PeerLoad,
  found: Postgres | undefined,
  cleaning: AsyncDisposableStack,
  session: Session,
): Promise<Systems> {
  const etcd = cleaning.use(await startEtcdCluster(members, session.signal));
  const postgres = found && cleaning.use(await startPostgresCluster(found, open, session.signal));
  const juno = cleaning.use(await startLoadedCluster({ nodes: members }, workload, session));
  return { juno, etcd, postgres, bytes: commandBytes(juno.driver, session.random) };
}

function commandBytes({ workload, senders }: Driver, random: Random): number {
  if (workload.application !== undefined) return keyLength + valueLength;
  if (workload.name !== "money") return floodCommand.length;
  return payloadOf(transferCall({ owners: [at(senders, 0).owner], count: workload.accounts }, 0, random)).length;
}

type Measure = (systems: Systems, load: PeerLoad, seconds: number, journal: Journal) => Promise<Figure[]>;

export const measures: Readonly<Record<"Juno" | "etcd" | "PostgreSQL" | typeof byH2load, Measure>> = {
  Juno: measureJuno,
  etcd: measureEtcd,
  PostgreSQL: measurePostgres,
  [byH2load]: measureByH2load,
};

/** Only Juno's floods get a limit named: the other systems do not report their threads and syncs. */
function measureJuno({ juno }: Systems, load: PeerLoad, seconds: number, journal: Journal): Promise<Figure[]> {
  const { driver } = juno;
  if (load.traits.rate !== undefined) return figuresOf(juno, load, seconds, (count, key) => driver.send(key, count));
  const generators = [generatorOf(driver, juno.signal)];
  const flood = { batched: true, open: load.open, batch: load.perMessage, seconds };
  const traits = { system: "Juno", ...load.traits };
  return withProcessorTime(juno, () => observe({ ...juno, generators }, flood, traits, journal));
}

async function measureEtcd({ etcd, bytes }: Systems, load: PeerLoad, seconds: number): Promise<Figure[]> {
  const url = await etcd.leaderUrl();
  using opened = new DisposableStack();
  // Its calls reject with the same error.
  const open = () =>
    opened.adopt(
      connect(url).on("error", () => undefined),
      (one) => one.destroy(),
    );
  const sessions = Array.from({ length: load.workload.keys }, open);
  await Promise.all(sessions.map((one) => once(one, "remoteSettings", { signal: etcd.signal })));
  const next = () => nextPut(bytes);
  return await figuresOf(etcd, load, seconds, (length, key) =>
    length === 1 ? put(at(sessions, key), next()) : putAll(at(sessions, key), Array.from({ length }, next)),
  );
}

function measurePostgres({ postgres, bytes }: Systems, load: PeerLoad, seconds: number): Promise<Figure[]> {
  if (postgres === undefined) throw new Error("assert: only a running system is measured");
  // A connection runs one transaction at a time, so a client with many under way needs as many connections.
  return figuresOf(postgres, load, seconds, (length, key) =>
    postgres.putAll(
      key,
      Array.from({ length }, () => nextPut(bytes)),
    ),
  );
}

async function measureByH2load(
  { etcd, bytes }: Systems,
  { workload, open }: PeerLoad,
  seconds: number,
): Promise<Figure[]> {
  const value = await putByH2load(etcd, nextPut(bytes), { connections: workload.keys, open, seconds });
  return [["rate", "commands/s", value]];
}

/** Gives a system one load. */
function figuresOf(
  system: System,
  load: PeerLoad,
  seconds: number,
  send: (commands: number, key: number) => Promise<void>,
): Promise<Figure[]> {
  return withProcessorTime(system, () =>
    load.traits.rate === undefined
      ? keepOpen(load, { seconds }, send, system.signal)
      : sendSteadily(load.traits.rate, seconds, send, system.signal),
  );
}

async function withProcessorTime({ cpuMs }: System, sendLoad: () => Promise<LoadFigures>): Promise<Figure[]> {
  const cpuBefore = await cpuMs();
  const clientBefore = process.cpuUsage();
  const { commands, commandsPerSecond, p50Ms, p99Ms } = await sendLoad();
  const { user, system } = process.cpuUsage(clientBefore);
  const cpuUs = ((await cpuMs()) - cpuBefore) * 1000;
  return [
    ["rate", "commands/s", commandsPerSecond],
    ["latency p50", "ms", p50Ms],
    ["latency p99", "ms", p99Ms],
    ["CPU of all members", "µs/command", cpuUs / commands],
    ["CPU of the client", "µs/command", (user + system) / commands],
  ];
}

/** Latencies count from when a command was due. */
async function sendSteadily(
  rate: number,
  seconds: number,
  send: (commands: number, key: number) => Promise<void>,
  signal: AbortSignal,
): Promise<LoadFigures> {
  const options = { rate, seconds, drainSeconds: silenceMs / 1000, signal };
  const { answers, unanswered, refused, endedMs } = await runOpenLoop({ send: (key) => send(1, key) }, options);
  if (unanswered.length + refused > 0)
    throw new Error(`at ${rate}/s, ${plural(unanswered.length + refused, "command")} failed or got no answer`);
  const latencies = createLatencyHistogram();
  for (const { dueMs, answeredMs } of answers) recordMs(latencies, answeredMs - dueMs);
  return loadFiguresOf(answers.length, (answers.length * 1000) / endedMs, latencies);
}

const keyLength = 8;
/** More than all puts under way, so that no transaction has a key twice. */
const keyCount = 100_000;
let lastKey = 0;

/** The next key with a value; together they have `bytes`. */
export function nextPut(bytes: number): Put {
  lastKey = (lastKey + 1) % keyCount;
  return { key: String(lastKey).padStart(keyLength, "0"), value: "v".repeat(bytes - keyLength) };
}
