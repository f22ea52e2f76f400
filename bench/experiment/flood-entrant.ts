/** The floods of a variant's turn. `flood`, `throughput`, `first` and `hosts` differ only in what they send and record. */

import type { Settings } from "../data/run-file.ts";
import type { Figure } from "../data/series.ts";
import { labelled } from "../data/series.ts";
import { batchCommands, commandsInFlight, type Flood, isPromptFlood, openMin } from "../load/generator.ts";
import type { Workload } from "../load/workloads.ts";
import { type Sample, watchNodes } from "../testbed/watch-nodes.ts";
import { comparedOf } from "./figures.ts";
import { type Observed, observe } from "./observe.ts";
import { withQuietClient } from "./quiet-client.ts";
import type { Session } from "./session.ts";
import type { Entrant } from "./take-turns.ts";

export type FloodPreset = Pick<Entrant, "name" | "variant" | "use"> & {
  readonly runs: number;
  /** By the name of each way of sending. */
  readonly floods: Readonly<Record<string, Flood>>;
  /** `waits` are those of the quiet client. */
  readonly record: (figures: Observed, sending: string, run: number, waits: readonly Figure[]) => void;
  /** Samples the nodes during each flood. */
  readonly watch?: { readonly everyMs: number; readonly record: (samples: readonly Sample[], run: number) => void };
};

export function floodEntrant({ floods, runs, record, watch, ...entrant }: FloodPreset, session: Session): Entrant {
  const measure: Entrant["measure"] = async (cluster, run) => {
    const all = Object.entries(floods);
    for (const [sending, flood] of run === 1 ? all : session.random.shuffled(all)) {
      const name = labelled(entrant.name, sending);
      const traits = { ...entrant.variant.traits, batching: flood.batched ? "client" : "leader" } as const;
      if ((flood.seconds ?? 0) >= 60) session.say(`flooding for ${flood.seconds} s`);
      let watching: Awaited<ReturnType<typeof watchNodes>> | undefined;
      const send = async (): Promise<Observed> => {
        watching = watch && (await watchNodes(cluster, watch.everyMs));
        return observe(cluster, flood, { name, traits }, session.journal).finally(watching?.stop);
      };
      try {
        const { result: figures, waits } = await withQuietClient(cluster.sendQuiet, send, cluster.signal);
        record(figures, sending, run, waits);
        const { side } = entrant.variant;
        if (side !== undefined) session.journal.turns.push({ side, name, run, ...comparedOf(figures, "flood", waits) });
        const result = `${Math.round(figures.commandsPerSecond)}/s, p99 ${figures.p99Ms.toFixed(0)} ms`;
        session.say(`${labelled(`run ${run} of ${runs}`, name)}: ${result}`);
      } finally {
        // An interrupted flood keeps its samples too.
        if (watching !== undefined) watch?.record(await watching.samples, run);
      }
    }
  };
  return { ...entrant, floods: Object.values(floods), sampleEveryMs: watch?.everyMs, measure };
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
export function inFlightSetting(entrants: readonly Entrant[]): Settings {
  const [inFlight, ...others] = new Set(
    entrants.flatMap(({ use, floods }) => floods.map((flood) => commandsInFlight(use.workload, flood))),
  );
  return inFlight === undefined || others.length > 0 ? {} : { inFlight };
}
