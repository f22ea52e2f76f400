/** Loads benchmarks on demand, so that a verb starts without the imports of all others. */
import type { Context } from "../../../cli/context.ts";
import type { CommonFlags } from "../../experiment/session.ts";
import type { Benchmark } from "../run-benchmark.ts";

export type Loader<Flags> = () => Promise<(this: Context, flags: Flags) => Promise<void>>;

/** Loads a benchmark and its imports when its verb runs. */
export function loaderOf<Flags extends CommonFlags>(load: () => Promise<Benchmark<Flags>>): Loader<Flags> {
  return async () => {
    const [{ runBenchmark }, benchmark] = await Promise.all([import("../run-benchmark.ts"), load()]);
    return async function (flags) {
      await runBenchmark(this, benchmark, flags);
    };
  };
}
