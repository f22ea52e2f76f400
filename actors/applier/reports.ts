/** The commands in which validators report their clocks and states. The state machine decides how they are encoded. */
import type { Checkpoint } from "./checkpoints.ts";

export type ClockReport = {
  readonly kind: "clock";
  readonly time: number;
  /** The last applied entry, and the outcome tree's root there. */
  readonly applied?: { readonly index: number; readonly root: string };
};

export type Report = ClockReport | ({ readonly kind: "state" } & Checkpoint);

export type ReportCodec = {
  readonly encode: (report: Report) => Uint8Array;
  /** Undefined for any other payload. */
  readonly decode: (payload: Uint8Array) => Report | undefined;
  /** True if the report with this outcome took effect. */
  readonly isAccepted: (outcome: Uint8Array) => boolean;
  /** The latest time that a report may show. */
  readonly timeMax: number;
};
