import { calm, type Options } from "../../sim/options.ts";

/** Short terms over lossy links. Entries and locks are displaced in most runs, where drawn options take hundreds of seeds. */
export const manyElections: Partial<Options> = {
  ...calm,
  commands: 40,
  faultMs: 3_000,
  loss: 0.4,
  electionTicksMin: 4,
  electionTicksMax: 8,
  heartbeatTicks: 2,
};
