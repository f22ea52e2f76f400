/** A treatment whose turn consists of floods. `flood`, `throughput`, `first` and `hosts` differ only in what they send and record. */

import type { Settings } from "../data/run-file.ts";
import { type Figure, labelled } from "../data/series.ts";
import { nameOf, type Traits } from "../data/traits.ts";
import { batchCommands, commandsInFlight, type Flood, isPromptFlood, openMin } from "../load/generator.ts";
import type { Random } from "../load/random.ts";
import type { Workload } from "../load/workloads.ts";
import { type Sample, watchNodes } from "../testbed/watch-nodes.ts";
import { comparedOf } from "./figures.ts";
import { type Observed, observe } from "./observe.ts";
import { withQuietClient } from "./quiet-client.ts";
import type { Session } from "./session.ts";
import { healthyCluster, type Use, type VariantCluster } from "./start-variant.ts";
import type { Variant } from "./sweep.ts";
import type { Treatment, TreatmentPlan } from "./treatment.ts";

/** The ways of sending: batches, single commands, and one command at a time. */
export type Sending = "batched" | "single" | "alone";

export const sendingTraits: Readonly<Record<Sending, Traits>> = {
  batched: { batching: "client" },
  single: { batching: "leader" },
  alone: { isAlone: true },
};

export type Floods = { readonly [Way in Sending]?: Flood };

export type FloodPreset = {
  readonly variant: Variant;
  readonly use: Use;
  readonly runs: number;
  readonly floods: Floods;
  /** `waits` are those of the quiet client. */
  readonly record: (figures: Observed, sending: Sending, run: number, waits: readonly Figure[]) => void;
  /** Samples the nodes during each flood. */
  readonly sampling?: { readonly everyMs: number; readonly record: (samples: readonly Sample[], run: number) => void };
};

export function floodsOf(floods: Floods): { readonly sending: Sending; readonly flood: Flood }[] {
  return (["batched", "single", "alone"] as const).flatMap((sending) => {
    const flood = floods[sending];
    return flood === undefined ? [] : [{ sending, flood }];
  });
}

/** The first run keeps the order of the ways, which tables then have. */
export function floodsOfRun(floods: Floods, run: number, random: Random): ReturnType<typeof floodsOf> {
  return run === 1 ? floodsOf(floods) : random.shuffled(floodsOf(floods));
}

export function floodTreatment(preset: FloodPreset, session: Session): Treatment<VariantCluster> {
  const { variant, use, floods, runs, record, sampling } = preset;
  const all = floodsOf(floods).map(({ flood }) => flood);
  const watch = sampling && ((cluster: VariantCluster) => watchNodes(cluster, sampling.everyMs));
  const measure = async (cluster: VariantCluster, run: number): Promise<void> => {
    for (const { sending, flood } of floodsOfRun(floods, run, session.random)) {
      const traits = { ...variant.traits, ...(all.length > 1 && sendingTraits[sending]) };
      const name = nameOf(traits);
      if ((flood.seconds ?? 0) >= 60) session.say(`flooding for ${flood.seconds} s`);
      let watching: Awaited<ReturnType<typeof watchNodes>> | undefined;
      const send = async (): Promise<Observed> => {
        watching = await watch?.(cluster);
        return observe(cluster, flood, traits, session.journal).finally(watching?.stop);
      };
      try {
        const { result: figures, waits } = await withQuietClient(cluster.sendQuiet, send, cluster.signal);
        record(figures, sending, run, waits);
        const { side } = variant;
        if (side !== undefined) session.journal.turns.push({ side, name, run, ...comparedOf(figures, "flood", waits) });
        const result = `${Math.round(figures.commandsPerSecond)}/s, p99 ${figures.p99Ms.toFixed(0)} ms`;
        session.say(`${labelled(`run ${run} of ${runs}`, name)}: ${result}`);
      } finally {
        // An interrupted flood keeps its samples too.
        if (watching !== undefined) sampling?.record(await watching.samples, run);
      }
    }
  };
  return { ...healthyCluster(variant, use, session), floods: all, watch, measure };
}

/** A flood of batches and one of single commands, both with `open` commands in flight, rounded up to whole batches. */
export function equalFloods(
  workload: Workload,
  given: Omit<Flood, "batched">,
): Readonly<Record<"batched" | "single", Flood>> {
  if (isPromptFlood(workload, given))
    return { batched: { ...given, batched: true }, single: { ...given, batched: false } };
  const { open = Math.max(openMin, workload.keys), batch = Math.min(batchCommands, open) } = given;
  const batches = Math.ceil(open / batch);
  return {
    batched: { ...given, batched: true, open: batches, batch },
    single: { ...given, batched: false, open: batches * batch },
  };
}

/** The commands in flight, if all floods have the same number. */
export function inFlightSetting(treatments: readonly TreatmentPlan[]): Settings {
  const [inFlight, ...others] = new Set(
    treatments.flatMap(({ workload, floods }) => floods.map((flood) => commandsInFlight(workload, flood))),
  );
  return inFlight === undefined || others.length > 0 ? {} : { inFlight };
}
