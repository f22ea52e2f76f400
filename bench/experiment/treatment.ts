/** Describes an experiment for run-experiment.ts. A *treatment* is one of the things that it compares: a cluster and its loads. */

import type { Settings } from "../data/run-file.ts";
import type { Flood } from "../load/generator.ts";
import type { WarmUp } from "../load/keep-open.ts";
import type { Generated } from "../load/measure-flood.ts";
import type { Workload } from "../load/workloads.ts";
import type { watchNodes } from "../testbed/watch-nodes.ts";
import type { Variant } from "./sweep.ts";

/** What the driver needs of a started cluster. */
export type Subject = AsyncDisposable &
  Generated & {
    /** Needed for the lifetime `kept`. The cluster takes no processor time until `resume`. */
    readonly suspend?: () => void;
    readonly resume?: () => Promise<void>;
    /** Called after the cluster's last turn, as for an audit. */
    readonly finish?: () => Promise<void>;
  };

/** How a treatment gets its cluster. */
export type ClusterSource<Cluster> = {
  /** Its traits name the treatment. */
  readonly variant: Variant;
  readonly workload: Workload;
  readonly start: () => Promise<Cluster>;
  /**
   * `kept`      serves several runs, if the machine has room for it; it is suspended between its turns
   * `one run`   is new for each run, as after a fault
   * `external`  runs all the time, also during other turns; `start` only connects to it
   */
  readonly lifetime: "kept" | "one run" | "external";
};

/** A treatment apart from its measuring, as estimates see it. */
export type TreatmentPlan = Omit<ClusterSource<unknown>, "start"> & {
  /** The loads that warm the cluster up; without any, there is no warm-up. */
  readonly floods: readonly Flood[];
  /** Replaces the experiment's. */
  readonly warmUp?: WarmUp;
  /** Set if the cluster may be warm from earlier work, so that a short warm-up is no reason for a warning. */
  readonly mayBeWarm?: true;
  /** The estimated time of a turn, if it is not that of `floods`. */
  readonly turnSeconds?: number;
  /** The treatments of a block take turns with each other. Blocks run one after the other, and their clusters never meet. */
  readonly block?: string | undefined;
};

export type Treatment<Cluster extends Subject> = ClusterSource<Cluster> &
  TreatmentPlan & {
    /** If its turns sample the nodes, the warm-up does so too, since that code must be compiled as well. */
    readonly watch?: ((cluster: Cluster) => ReturnType<typeof watchNodes>) | undefined;
    /** Asked before each turn; true if earlier turns have made this treatment pointless. */
    readonly isSkipped?: () => boolean;
    /** One turn. It puts its figures into the session's kept rows. */
    readonly measure: (cluster: Cluster, run: number) => Promise<void>;
  };

export type ExperimentPlan = {
  readonly treatments: readonly TreatmentPlan[];
  readonly runs: number;
  readonly warmUp: WarmUp;
  /** The estimated time of what the verb measures afterwards without a cluster. */
  readonly moreSeconds?: number;
};

export type Experiment<Cluster extends Subject> = Omit<ExperimentPlan, "treatments"> & {
  readonly treatments: readonly Treatment<Cluster>[];
  /** For the run file. */
  readonly settings: Settings;
};

export function blocksOf<Item extends TreatmentPlan>(treatments: readonly Item[]): Item[][] {
  return [...Map.groupBy(treatments, ({ block }) => block).values()];
}
