/** A started cluster with its load generators, wherever they run. */
import type { Generated } from "../load/measure-flood.ts";
import type { Driver } from "../load/workloads.ts";
import type { BenchCluster } from "./bench-cluster.ts";
import type { OtherProgramsByHost } from "./remote/host-usage.ts";

export type SweptCluster = BenchCluster &
  Generated & {
    /** Set if its clients run on this thread. */
    readonly driver?: Driver;
    /** With `--hosts`. Its result gives the use since the call. */
    readonly watchHosts?: () => Promise<() => Promise<OtherProgramsByHost>>;
  };
