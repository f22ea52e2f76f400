/** What a benchmark gets while it measures: the choices of its user, a way to show progress, and a place for results. */

import { StillPending } from "../../client/job.ts";
import type { EngineName } from "../../pools/engine.ts";
import { createJournal, type Journal } from "../data/journal.ts";
import type { Regions } from "../data/regions.ts";
import type { Measured, Settings } from "../data/run-file.ts";
import type { Row } from "../data/series.ts";
import { createRandom } from "../load/random.ts";
import type { RunContext } from "../load/run-context.ts";
import type { NodeSettings } from "../testbed/node-settings.ts";
import type { RemoteHosts } from "../testbed/remote/remote-hosts.ts";

/** Flags of every benchmark. */
export type CommonFlags = {
  /** Measured runs of each series. */
  readonly runs?: number;
  readonly engine?: EngineName;
  readonly set?: readonly string[];
  readonly out?: string;
  readonly seed: number;
  readonly json: boolean;
  readonly quick: boolean;
};

export type Session = RunContext & {
  readonly endBar: () => void;
  /** A list for measured rows. If the benchmark is interrupted, the rows in it are still printed and written. */
  readonly keptRows: (kind?: "rows" | "samples") => Row[];
  /** The contents of all those lists. */
  readonly kept: () => Pick<Measured, "rows" | "samples">;
  /** Announces the estimated duration. An incomplete run is saved with these settings. */
  readonly plan: (settings: Settings, seconds: number) => void;
  /** Writes and draws the kept rows as an incomplete run, unless the run has only just begun. */
  readonly saveSoFar: () => Promise<void>;
  readonly journal: Journal;
  /** The engine of all nodes. */
  readonly engine: EngineName;
  /** The user's settings of all nodes, as KEY=VALUE. */
  readonly set: readonly string[];
  /** The same by key, for benchmarks that sweep. */
  readonly settings: NodeSettings;
  /** With `--hosts`. */
  readonly hosts?: RemoteHosts | undefined;
  /** With `--regions`. */
  readonly regions?: Regions | undefined;
};

/** A session that prints and saves nothing. */
export function silentSession(signal: AbortSignal, seed: number): Omit<Session, "engine" | "set" | "settings"> {
  const ignore = (): void => undefined;
  return {
    signal,
    say: ignore,
    bar: () => ignore,
    endBar: ignore,
    keptRows: () => [],
    kept: () => ({ rows: [], samples: [] }),
    plan: ignore,
    saveSoFar: async () => undefined,
    journal: createJournal(),
    random: createRandom(seed),
  };
}

export function reasonOf(error: unknown): string {
  // A client reports only its pending commands. The cause says why it stopped waiting, such as a node that has ended.
  if (error instanceof StillPending && error.cause instanceof Error) return `${error.cause.message}; ${error.message}`;
  return error instanceof Error ? error.message : String(error);
}
