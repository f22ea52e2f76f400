/** All groups of ratios, by the names that `juno bench check --only` takes. */
import type { RatioGroupName } from "../../routes/flags.ts";
import { applicationRatios } from "./application.ts";
import { libraryRatios, moneyRatios, queryRatios, signedRatios } from "./contracts.ts";
import { dealRatios } from "./deals.ts";
import { batchingRatios, clientRatios, longFloodRatios, sizeRatios } from "./demo.ts";
import { leaderRatios, linkRatios } from "./faults.ts";
import { gatewayRatios } from "./gateway.ts";
import type { RatioGroup } from "./group.ts";
import { messageRatios } from "./messages.ts";
import { overheadRatios } from "./overheads.ts";
import { engineRatios, keyRatios } from "./signatures.ts";

export const ratioGroups: Readonly<Record<RatioGroupName, RatioGroup>> = {
  engines: engineRatios,
  keys: keyRatios,
  batching: batchingRatios,
  overheads: overheadRatios,
  messages: messageRatios,
  size: sizeRatios,
  clients: clientRatios,
  library: libraryRatios,
  gateway: gatewayRatios,
  deals: dealRatios,
  money: moneyRatios,
  signed: signedRatios,
  queries: queryRatios,
  application: applicationRatios,
  leader: leaderRatios,
  links: linkRatios,
  flood: longFloodRatios,
};

/** The groups of `--quick`: short, and steady on a busy machine. */
export const quickGroups: readonly RatioGroupName[] = ["engines", "keys", "batching", "overheads", "library"];
