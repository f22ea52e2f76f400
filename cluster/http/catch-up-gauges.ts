/** The metrics of catching up, which are the same for nodes and gateways. */
import type { Standing } from "../../consensus/catch-up/catch-up.ts";
import { stages } from "../../consensus/catch-up/protocol.ts";
import type { Sample } from "./metrics-text.ts";

/** By name. */
export type Gauges = Readonly<Record<string, { readonly help: string; readonly samples: readonly Sample[] }>>;

export function catchUpGauges({ stage, knownIndex = 0, isBehind }: Standing): Gauges {
  return {
    juno_catch_up_stage: {
      help: "1 for the method by which it currently fetches entries or a snapshot.",
      samples: stages.map((one) => [{ stage: one }, one === stage ? 1 : 0]),
    },
    juno_known_commit_index: {
      help: "The highest log index that the cluster is known to have committed.",
      samples: [[{}, knownIndex]],
    },
    juno_behind: {
      help: "1 while it lacks entries that were committed seconds ago.",
      samples: [[{}, isBehind ? 1 : 0]],
    },
  };
}
