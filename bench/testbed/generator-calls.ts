/** Load generators that have their own clients: on threads of this process, or on the machines of `--hosts`. */

import { setTimeout as sleep } from "node:timers/promises";
import { scaledLimits } from "../../client/client.ts";
import { findMembers } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { unlessAborted } from "../../pools/unless-aborted.ts";
import { at } from "../data/at.ts";
import { mustHave } from "../data/must-have.ts";
import {
  type Answered,
  generatorOf,
  type LoadGenerator,
  type Offer,
  partOf,
  type Share,
  type Tally,
} from "../load/generator.ts";
import { silenceMs } from "../load/keep-open.ts";
import { ownerOf } from "../load/money-accounts.ts";
import { createRandom } from "../load/random.ts";
import type { RunContext } from "../load/run-context.ts";
import { driverOf, type Prepared, prepareLedger, type Sender, type Workload } from "../load/workloads.ts";
import { type BenchCluster, connectSenders } from "./bench-cluster.ts";
import type { CallThread } from "./called-thread.ts";

type Preparing = { readonly unit: string; readonly total: number; readonly done: number };

/** Arguments and results are plain data. */
export type GeneratorCalls = {
  /** Connects the clients with these names, and waits until the cluster answers. `openMax` limits each one's commands in flight. */
  readonly connect: (names: readonly string[], openMax: number | undefined) => Promise<void>;
  readonly prepare: (owners: readonly string[], workload: Workload) => Promise<Prepared>;
  /** How far `prepare` is, if it reports that. */
  readonly progress: () => Promise<Preparing | undefined>;
  readonly drive: (prepared: Prepared, workload: Workload, seed: number) => Promise<void>;
  readonly offer: (offer: Offer, share: Share) => Promise<Tally>;
  readonly answered: () => Promise<Answered>;
  readonly disconnect: () => Promise<void>;
};

/** Rejects if the generator's thread or host has ended. */
export type CallGenerator = CallThread<GeneratorCalls>;

export type GeneratorPlace = {
  /** Has the cluster's files. */
  readonly dir: string;
  /** Gives a workload the path that its file has here. */
  readonly localOf?: (workload: Workload) => Workload;
  /** As the library chooses unless given. */
  readonly signingThreads?: number | undefined;
};

/** The generator's side. */
export function generatorCalls({ dir, localOf = (same) => same, signingThreads }: GeneratorPlace): GeneratorCalls {
  // Work is cancelled by the end of the thread or process.
  const { signal } = new AbortController();
  let senders: Sender[] = [];
  let generator: LoadGenerator | undefined;
  let preparing: Preparing | undefined;
  const bar: RunContext["bar"] = (unit, total) => (done) => {
    preparing = { unit, total, done };
  };
  return {
    connect: async (names, openMax) => {
      const layout = mustHave(findMembers(dir));
      const clients = layout.clients.filter(({ name }) => names.includes(name));
      senders = await connectSenders({ ...layout, clients }, Infinity, { openMax, signingThreads });
      await at(senders, 0)
        .client.query("demo/juno\n0", { signal: AbortSignal.timeout(silenceMs) })
        .catch(() => {
          throw new Error(
            "the nodes do not answer this generator; with --hosts, check their addresses in the hosts file, and the firewalls",
          );
        });
    },
    prepare: (owners, workload) => prepareLedger(at(senders, 0).client, owners, localOf(workload), { signal, bar }),
    progress: async () => preparing,
    drive: async (prepared, workload, seed) => {
      const driver = await driverOf(senders, localOf(workload), prepared, { signal, random: createRandom(seed) });
      generator = generatorOf(driver, signal);
    },
    offer: (offer, share) => generator?.(offer, share) ?? Promise.reject(new Error("assert: drive comes before offer")),
    answered: () => generator?.answered?.() ?? Promise.reject(new Error("assert: drive comes before answered")),
    disconnect: async () => void (await Promise.all(senders.map(({ client }) => client.close()))),
  };
}

/** The generators get the clients in turn. */
export function clientsOf<Client>(clients: readonly Client[], { place, places }: Share): Client[] {
  return clients.filter((_, key) => key % places === place);
}

const progressMs = 500;

async function prepareThrough(
  call: CallGenerator,
  owners: readonly string[],
  workload: Workload,
  bar: RunContext["bar"],
): Promise<Prepared> {
  const work = call((generator) => generator.prepare(owners, workload));
  let show: ((done: number) => void) | undefined;
  for (;;) {
    const prepared = await Promise.race([work, sleep(progressMs)]);
    if (prepared !== undefined) return prepared;
    const preparing = await call((generator) => generator.progress());
    if (preparing === undefined) continue;
    show ??= bar(preparing.unit, preparing.total);
    show(preparing.done);
  }
}

/** The benchmark's side: connects each generator's clients, and lets the first generator prepare the ledger. */
export async function startGenerators(
  links: readonly CallGenerator[],
  { layout, signal }: BenchCluster,
  workload: Workload,
  { random, bar }: Pick<RunContext, "random" | "bar">,
): Promise<LoadGenerator[]> {
  // A node that ends also ends the wait for the generators.
  const calls = links.map(
    (call): CallGenerator =>
      (work) =>
        unlessAborted(call(work), signal),
  );
  const { genesis } = mustHave(readGenesisFile(layout.genesis));
  const owners = genesis.clients.slice(0, workload.keys).map(({ publicKey }) => ownerOf(publicKey));
  await Promise.all(
    calls.map((call, place) => {
      const share = { place, places: calls.length };
      const names = clientsOf(layout.clients.slice(0, workload.keys), share).map(({ name }) => name);
      const openMax = workload.isOneClient ? partOf(scaledLimits().requestsMax, share) : undefined;
      return call((generator) => generator.connect(names, openMax));
    }),
  );
  const prepared = await prepareThrough(at(calls, 0), owners, workload, bar);
  const seeds = calls.map(() => random.below(2 ** 32));
  await Promise.all(calls.map((call, i) => call((generator) => generator.drive(prepared, workload, at(seeds, i)))));
  return calls.map((call) => {
    const generate: LoadGenerator = (offer, share) => call((generator) => generator.offer(offer, share));
    return Object.assign(generate, { answered: () => call((generator) => generator.answered()) });
  });
}
