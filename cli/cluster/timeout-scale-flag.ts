/** The flag of `init`, `up` and `found join` for slow networks. */
import { timeoutScaleMax } from "../../config/settings/setting.ts";
import { wholeNumberIn } from "../flags.ts";

export const timeoutScaleFlag = {
  kind: "parsed",
  parse: (text: string): number => wholeNumberIn(1, timeoutScaleMax)(text),
  brief:
    "Multiplies the timeouts by which a leader is judged; 5 suits a cluster across continents (1, or more on shared processors)",
  placeholder: "factor",
  optional: true,
} as const;
