/** Floods a cluster in network namespaces, from a process in the namespace of their bridge. */

import type { EngineName } from "../../../pools/engine.ts";
import { moduleFile } from "../../data/installation.ts";
import { appendJournal, type Journal } from "../../data/journal.ts";
import { mustHave } from "../../data/must-have.ts";
import type { Row } from "../../data/series.ts";
import { floodEntrant } from "../../experiment/flood-entrant.ts";
import { type OutsideSizes, outsideFloods, outsideRows } from "../../experiment/measure-from-outside.ts";
import type { Observed } from "../../experiment/observe.ts";
import type { Session } from "../../experiment/session.ts";
import { silentSession } from "../../experiment/session.ts";
import { type Turns, takeTurns } from "../../experiment/take-turns.ts";
import type { Workload } from "../../load/workloads.ts";
import type { Host } from "../../testbed/bench-cluster.ts";
import { bridgeAddress, makeHosts } from "../../testbed/links/network-namespace.ts";
import { answerJob, askProcess } from "../../testbed/measuring-process.ts";
import { sharedLayout } from "../../testbed/shared-layout.ts";

/** The rate of each node's link in each direction (0 is unlimited), and the time one way between any two nodes or clients. */
export type Network = { readonly mbit: number; readonly delayMs: number };

export type HostsJob = {
  readonly nodes: number;
  readonly down?: number;
  /** Only floods of single commands, with the figures of the links. */
  readonly isBySize?: boolean;
  readonly network: Network;
  /** TCP's congestion control; `usualTcp` unless given. */
  readonly tcp?: string;
  readonly workloads: readonly Workload[];
  readonly sizes: OutsideSizes;
};

/** `elections` are the terms that failed after the first leader's election, also in the warm-up; `handOvers` are those that ended as planned. */
export type HostsFigures = { readonly rows: readonly Row[]; readonly elections: number; readonly handOvers: number };

type InnerJob = HostsJob &
  Pick<Session, "set"> & { readonly hosts: readonly Host[]; readonly engine: EngineName; readonly seed: number };

export const busiestMetric = "busiest node's bytes per command";
export const limitMetric = "limit with whole copies";

if (import.meta.main) await answerJob(measureInside);

/** Makes the hosts, measures, and removes them. */
export async function measureOnHosts(job: HostsJob, session: Session): Promise<HostsFigures> {
  const { engine, random, signal, journal } = session;
  const set = withSharedLayout(job.nodes, session);
  using made = mustHave(makeHosts(job.nodes, job.network.mbit, job.tcp));
  const [program = "", ...args] = [...made.bridge.enter, process.execPath, moduleFile("bench/verbs/hosts/hosts-part")];
  const inner: InnerJob = { ...job, hosts: made.hosts, engine, set, seed: random.below(2 ** 32) };
  const reply = await askProcess<InnerJob, Reply>([program, ...args], inner, signal);
  const { errors, clusters } = reply.journal;
  appendJournal(journal, { ...reply.journal, errors: [] });
  if (errors.length > 0) throw new Error(errors.map((error) => error.replace(/^.*?: /, "")).join("; "));
  const sum = (how: "elections" | "handOvers"): number => clusters.reduce((total, cluster) => total + cluster[how], 0);
  return { rows: reply.rows, elections: sum("elections"), handOvers: sum("handOvers") };
}

/** Each node has its own address, so it would choose its threads as if it had this machine to itself. */
function withSharedLayout(nodes: number, { set, settings }: Session): readonly string[] {
  if (settings.has("threads.layout")) return set;
  return [...set, `threads.layout=${sharedLayout(nodes)}`];
}

export function networkName({ mbit, delayMs }: Network): string {
  return `${mbit === 0 ? "unlimited" : `${mbit} Mbit/s`}, ${delayMs} ms`;
}

/** A cluster for each workload. Without a warm-up in `sizes`, it warms up until it is steady. */
export function turnsOf(
  { nodes, down = 0, isBySize, network, workloads, sizes }: HostsJob,
  session: Session,
  hosts: readonly Host[] = [],
  rows: Row[] = [],
): Turns {
  const { runs, warmUp: count, warmUpSeconds: seconds } = sizes;
  const variant = { label: "", nodes, down, set: session.set, delay: network.delayMs };
  const floods = outsideFloods(sizes);
  // On a fast link, a fixed number of lone commands takes a fraction of a second, which is too short to measure.
  if (sizes.seconds !== undefined) floods["one at a time"] = { batched: false, open: 1, seconds: sizes.seconds };
  const entrants = workloads.map((workload) => {
    const name = `${networkName(network)}, ${workload.name}`;
    const use = { workload, network: { hosts, mbit: network.mbit, address: bridgeAddress } };
    const record = (figures: Observed, sending: string, run: number) =>
      rows.push(...outsideRows(figures, workload, sending, run), ...(isBySize ? linkRows(figures, sending, run) : []));
    const linkRows = ({ linkBytes, entryBytes }: Observed, x: string, run: number): Row[] => {
      const same = { series: workload.name, xName: "sending", x, run };
      const limit = (network.mbit * 1e6) / 8 / (entryBytes * (nodes - down - 1));
      return [
        { ...same, metric: busiestMetric, unit: "bytes", value: linkBytes },
        ...(Number.isFinite(limit) ? [{ ...same, metric: limitMetric, unit: "commands/s", value: limit }] : []),
      ];
    };
    const chosen = isBySize ? { singles: floods.singles } : floods;
    return floodEntrant({ name, variant, use, runs, floods: chosen, record }, session);
  });
  return { entrants, runs, warmUp: (count ?? seconds) === undefined ? "steady" : { count, seconds } };
}

type Reply = { readonly rows: readonly Row[]; readonly journal: Journal };

async function measureInside(job: InnerJob, signal: AbortSignal): Promise<Reply> {
  const session: Session = {
    ...silentSession(signal, job.seed),
    engine: job.engine,
    set: job.set,
    settings: new Map(),
  };
  const rows: Row[] = [];
  const turns = turnsOf(job, session, job.hosts, rows);
  // The clusters have the same ports, so only one can exist at a time.
  for (const entrant of turns.entrants) await takeTurns({ ...turns, entrants: [entrant] }, session);
  return { rows, journal: session.journal };
}
