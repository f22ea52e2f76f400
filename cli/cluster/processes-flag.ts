/** The flag `--processes` of `juno up` and of benchmarks. */
import type { Processes } from "../../cluster/ops/launch/process-groups.ts";
import { validatorsMax } from "../../wire/limits.ts";

type ProcessesFlag = {
  readonly kind: "parsed";
  readonly parse: (text: string) => Processes;
  readonly brief: string;
  readonly placeholder: string;
  readonly optional: true;
};

export const processesFlag: ProcessesFlag = {
  kind: "parsed",
  parse: (text) => {
    if (text === "auto") return text;
    if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= validatorsMax) return Number(text);
    throw new RangeError(`must be auto, or a whole number from 1 to ${validatorsMax}`);
  },
  brief: "Let the nodes share so many processes; auto takes one for each processor",
  placeholder: "count|auto",
  optional: true,
};
