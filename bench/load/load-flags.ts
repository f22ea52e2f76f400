/** The parsed flags that describe a load and the clusters that get it. */
import type { Processes } from "../../cluster/ops/launch/process-groups.ts";

export type WorkloadFlags = {
  readonly workload?: string;
  readonly application?: string;
  readonly keys?: number;
  readonly accounts?: number;
};

export type ExtentFlags = {
  readonly seconds?: number | undefined;
  readonly commands?: number | undefined;
  readonly warmUp?: number | undefined;
};

export type SweepFlags = {
  readonly nodes?: readonly number[];
  readonly down?: readonly number[];
  readonly payload?: readonly number[];
  readonly open?: readonly number[];
  readonly batch?: readonly number[];
  readonly delay?: readonly number[];
  readonly threads?: number;
  readonly processes?: Processes;
  readonly generators?: number;
  readonly against?: string;
  readonly otherClient?: boolean;
  readonly hosts?: string;
  readonly regions?: string;
  readonly audit?: boolean;
};
