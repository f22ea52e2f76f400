/** The flag of `init`, `up` and `found join` for slow networks. */
import { timeoutScaleMax } from "../../config/settings/setting.ts";
import { wholeNumberIn } from "../flags.ts";

export const timeoutScaleFlag = {
  kind: "parsed",
  parse: (text: string): number => wholeNumberIn(1, timeoutScaleMax)(text),
  brief:
    "Multiplies the waits for a slow leader or other peer; 5 suits a cluster across continents (1, or more on shared processors)",
  placeholder: "factor",
  optional: true,
} as const;
