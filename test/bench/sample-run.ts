/** A run file for tests. */

import { type SavedRun, withAllFields } from "../../bench/data/convert-run-file.ts";
import { withTraits } from "../../bench/data/old-labels.ts";
import { type Measured, type RunFile, runFileOf } from "../../bench/data/run-file.ts";
import type { Row } from "../../bench/data/series.ts";
import { readSetup } from "../../bench/testbed/read-setup.ts";

export const sampleRows: readonly Row[] = [4, 7].flatMap((x) =>
  ["client batching (batch test)", "leader batching (many test)"].flatMap((series, s) =>
    [1, 2, 3].flatMap((run): Row[] => [
      { series, xName: "nodes", x, run, metric: "throughput", unit: "commands/s", value: 40_000 / x - 500 * s + run },
      { series, xName: "nodes", x, run, metric: "CPU per command and node", unit: "µs", value: 80 + x + s + run },
    ]),
  ),
);

type Changes = Partial<Omit<Measured, "conditions"> & Pick<SavedRun, "conditions">>;

export function sampleRun(benchmark: string, changes: Changes = {}): RunFile {
  // Tests give only labels, in the words of version 0.13.
  return withTraits(unconvertedRun(benchmark, changes));
}

export function unconvertedRun(benchmark: string, { conditions, ...changes }: Changes): RunFile {
  const settings = { nodes: [4, 7], commands: 5000, runs: 3 };
  const measured = { settings, rows: sampleRows, samples: [], errors: [], notes: [], ...changes };
  return withAllFields({
    ...runFileOf(benchmark, readSetup("sodium", 1), measured),
    ...(conditions && { conditions }),
  });
}
